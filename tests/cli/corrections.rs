//! Corrections on the terminal, and in every record of a ride.

use serde_json::json;

use crate::account::cell;
use crate::process::{FROM, Node, Place, TO, text, texts};

/// A ride by the taximeter whose passenger is on board.
fn on_board(network: &str) -> (Place, [Node; 2]) {
    let place = Place::new(network);
    let nodes = [place.driver(&["--taximeter"]), place.rider(&[])];
    place.wait_offer(&place.home("rider"));
    place.json(0, &["ride", "request", "--from", FROM, "--to", TO, "--allow-taximeter"]);
    place.board(&place);
    (place, nodes)
}

#[test]
fn a_mistyped_sum_and_payment_are_corrected_and_every_record_says_so() {
    let (place, nodes) = on_board("corrections");
    let (driver, rider) = (place.home("driver"), place.home("rider"));
    let correct = ["ride", "correct", "--total", "7"];
    assert!(place.refused(2, &correct).contains("/driver (driver)"), "it does not guess its side");
    assert!(
        place.refused(1, &[&["--home", &text(&rider)], &correct[..]].concat()).contains("once it is billed")
    );
    place.says(&driver, &["ride", "complete", "--meter", "8,30", "--extra", "2,50"]);
    let billed = texts(&place.run(&["ride", "complete", "--meter", "6,30"])).1;
    assert!(billed.contains("your bill is 8.80 USD") && billed.contains("extra 2.50 USD"), "{billed}");
    place.wait_shown(&rider, "8.80 USD");
    place.json(0, &["ride", "accept", "--total", "8.80"]);
    place.wait_shown(&driver, "completed");

    place.says(&driver, &["ride", "correct", "--total", "9.80"]);
    nodes[1].wait_line("costs 9.80 USD: accept or decline this correction");
    for home in [&driver, &rider] {
        assert!(place.says(home, &["ride", "list"]).contains("9.80 USD claimed"));
    }
    assert!(place.says(&rider, &["ride", "show"]).contains("accept, decline"));
    assert!(place.refused(2, &["ride", "accept"]).contains("add --total 9.80USD"));
    let signed = place.json(0, &["ride", "accept", "--total", "9.80"]);
    assert_eq!((&signed["cost"]["amount"], &signed["price"]["basis"]), (&json!(980), &json!("correction")));
    place.wait_shown(&driver, "9.80 USD, corrected");

    place.says(&driver, &["ride", "paid", "--amount", "980", "--sure"]);
    assert_eq!(place.json(0, &["ride", "correct", "--paid", "9.80"])["paid"]["amount"]["amount"], 980);
    let day = place.json(0, &["earnings"])["items"][0].take();
    assert_eq!(
        [&day["total"], &day["corrected"], &day["tips"]].map(|sum| sum["amount"].clone()),
        [980, 980, 0]
    );

    place.says(&rider, &["ride", "receipt", "--out", "receipt"]);
    let facts = place.json(0, &["verify", "receipt"]);
    assert_eq!([&facts["total"], &facts["corrected"]["total"]].map(|sum| sum["amount"].clone()), [880, 980]);
    assert!(
        texts(&place.run(&["verify", "receipt"]))
            .0
            .contains("corrected that ending: the ride took place, for 9.80")
    );
    for (command, mark) in [(&["export"][..], "true"), (&["statement", "--from", "2020-01-01"], "yes")] {
        let table = place.says(&driver, command);
        assert!(cell(&table, "corrected") == mark && table.contains(",9.80,"), "{table}");
    }
    let statement = place.says(&driver, &["statement", "--from", "2020-01-01"]);
    let reading = hailmesh_coop::StatementReading::of(statement.as_bytes());
    assert!(reading.faults.is_empty() && reading.rides[0].1.is_corrected);
}

#[test]
fn a_ride_that_ends_before_its_bill_shows_an_estimate_until_the_driver_states_the_sum() {
    let (place, nodes) = on_board("no-sum");
    let (driver, rider) = (place.home("driver"), place.home("rider"));
    place.says(&rider, &["ride", "end"]);
    nodes[0].wait_line("state what it costs");
    for home in [&driver, &rider] {
        let shown = place.says(home, &["ride", "show"]);
        let cost = shown.lines().find(|line| line.starts_with("cost")).unwrap();
        assert!(cost.contains("about ") && cost.ends_with("by the taximeter"), "{shown}");
    }
    place.says(&driver, &["offer", "--seats", "3"]);
    place.wait_offer(&rider);
    place.json(0, &["ride", "request", "--from", FROM, "--to", TO, "--allow-taximeter"]);
    place.board(&place);
    place.says(&rider, &["ride", "end"]);
    let first =
        place.json(0, &["ride", "list"])["items"].as_array().unwrap().last().unwrap()["ride_id"].clone();
    let rides = place.refused(2, &["ride", "receipt", &first.as_str().unwrap()[..3]]);
    assert_eq!(rides.matches("by the taximeter").count(), 2, "{rides}");
}

#[test]
fn a_driver_who_decides_reads_no_estimate_as_a_fare() {
    let place = Place::new("asked-estimate");
    let nodes = [place.driver(&["--taximeter", "--accept", "ask"]), place.rider(&[])];
    place.wait_offer(&place.home("rider"));
    let _request = Node::spawn(place.command(&["ride", "request", "--from", FROM, "--allow-taximeter"]));
    let asked = nodes[0].wait_line("a rider requests ride");
    assert!(
        asked.contains("by the taximeter, without a destination") && !asked.contains("at most"),
        "{asked}"
    );
}
