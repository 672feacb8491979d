//! Fares by the taximeter on the terminal, alone and in a co-op.

use std::path::Path;

use serde_json::{Value, json};

use crate::coop::office::Office;
use crate::coop::people::{Person, path_of, until};
use crate::itinerary::FARTHER;
use crate::process::{FROM, Node, Place, TO, text, texts};

const REQUEST: [&str; 6] = ["ride", "request", "--from", FROM, "--to", TO];

fn with<'a>(command: &[&'a str], more: &[&'a str]) -> Vec<&'a str> {
    [command, more].concat()
}

#[test]
fn a_rider_who_has_read_about_signs_the_sum_and_every_record_names_the_taximeter() {
    let mut place = Place::new("taximeter");
    place.go_through(&["env", "HAILMESH_DRIVER__VEHICLE__PLATE=HM 7"]);
    let period = "[driver]\ntime_zone = 'America/New_York'\n[[driver.periods]]\nname = 'all day'\ntariff.base = '4.00'";
    std::fs::write(place.path("driver.toml"), period).unwrap();
    let nodes = [place.driver(&["--taximeter", "--config", "driver.toml"]), place.rider(&[])];
    let (driver, rider) = (place.home("driver"), place.home("rider"));
    for terms in [nodes[0].stderr(), place.says(&driver, &["offer"])] {
        assert!(terms.contains("as an estimate for the taximeter"), "{terms}");
    }
    place.wait_offer(&rider);
    assert!(place.says(&rider, &["offers"]).contains("by the taximeter"));

    let quote = ["quote", "--from", FROM, "--to", TO];
    let car = place.json(0, &with(&quote, &["--allow-taximeter"]))["items"][0].take();
    assert_eq!((&car["taximeter"], &car["tariff"]["base"]), (&json!(true), &json!(400)));
    let cents = car["fare"]["amount"].as_u64().unwrap();
    let about = format!("about {}.{:02} USD, by the taximeter", cents / 100, cents % 100);
    assert!(place.says(&rider, &quote).contains(&about));
    assert_eq!(place.json(4, &quote)["items"], json!([]), "a script would take the estimate for a price");
    let told = place.refused(4, &with(&REQUEST, &["--wait", "3s"]));
    assert!(told.contains("add --allow-taximeter"), "{told}");

    assert!(place.says(&rider, &with(&REQUEST, &["--allow-taximeter"])).contains(&about));
    place.board(&place);
    for home in [&driver, &rider] {
        for command in [&["ride", "show"][..], &["ride", "list"], &["status"]] {
            let shown = place.says(home, command);
            assert!(shown.contains(&about) && !shown.contains("agreed price"), "{shown}");
        }
    }
    let change = place.refused(2, &["ride", "change", "--to", FARTHER]);
    assert!(change.contains("then costs about ") && change.contains(", by the taximeter"), "{change}");
    assert!(place.refused(1, &["ride", "complete"]).contains("--meter"));
    assert!(place.refused(1, &["ride", "complete", "--meter", "143.00"]).contains("add --sure"));
    place.json(0, &["ride", "complete", "--meter", "14.30"]);
    let bill = place.wait_bill(&rider);
    for part in ["14.30 USD", "HM 7", &about, "over one and a half times"] {
        assert!(bill.contains(part), "{part}: {bill}");
    }
    assert_eq!(place.json(0, &["ride", "accept", "--total", "14.30"])["cost"]["amount"], 1_430);

    place.wait_state(&driver, place.newest(&driver)["ride_id"].as_str().unwrap(), "completed");
    place.says(&rider, &["ride", "receipt", "--out", "receipt"]);
    let facts = place.json(0, &["verify", "receipt"]);
    assert_eq!((&facts["taximeter"], &facts["total"]["amount"]), (&json!(true), &json!(1_430)));
    assert!(texts(&place.run(&["verify", "receipt"])).0.contains("taximeter"));
    assert_eq!(place.json(0, &["earnings"])["items"][0]["by_taximeter"]["amount"], 1_430);
    for (command, mark) in [(&["export"][..], "true"), (&["statement", "--from", "2020-01-01"], "yes")] {
        let table = place.says(&driver, command);
        assert_eq!(crate::account::cell(&table, "taximeter"), mark, "{table}");
    }
}

#[test]
fn a_change_of_route_is_asked_and_answered_as_an_estimate() {
    let place = Place::new("taximeter-change");
    let (driver, rider) = (place.driver(&["--taximeter", "--accept", "ask"]), place.rider(&[]));
    let (drivers_home, riders_home) = (place.home("driver"), place.home("rider"));
    place.wait_offer(&riders_home);
    let request = Node::spawn(place.command(&with(&REQUEST, &["--allow-taximeter"])));
    driver.wait_line("hailmesh ride accept");
    place.says(&drivers_home, &["ride", "accept"]);
    assert_eq!(request.ended(), Some(0), "{}", request.stderr());
    place.board(&place);

    let change = ["ride", "change", "--to", FARTHER];
    let total = serde_json::from_value(place.json(2, &change)["total"].take()).unwrap();
    let total = &hailmesh::output::money(&total);
    for (answer, notice) in
        [(&["decline"][..], "the fare stays about "), (&["accept", "--total", total], "is now about ")]
    {
        let asking = Node::spawn(place.command(&with(&change, &["--total", total])));
        assert!(driver.wait_line("asks for another route").contains("for about "));
        driver.wait_line("answer the change: `hailmesh ride accept");
        place.says(&drivers_home, &with(&["ride"], answer));
        assert!(rider.wait_line(notice).contains(", by the taximeter"));
        asking.ended();
    }
    driver.wait_line("is now about ");
    // The driver's terminal then shows the route in force.
    driver.wait_line("change: accepted");
}

impl Place {
    /// Waits for a bill that the rider's node leaves to its user, and returns what `ride show` prints.
    fn wait_bill(&self, rider: &Path) -> String {
        let home = text(rider);
        let events = self.command(&["--home", &home, "events", "--after", "0", "--json"]);
        Node::spawn(events).wait_stdout(|line| line.contains("fare_disputed"));
        self.says(rider, &["ride", "show"])
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_coop_switches_a_class_and_a_booking_needs_consent() {
    let office = Office::init("taximeters");
    let draft = office.place.home("relay").join("coop.toml");
    let written = std::fs::read_to_string(&draft).unwrap();
    std::fs::write(draft, written.replace("# taximeter = true", "taximeter = true")).unwrap();
    let warned = office.place.refused(0, &["coop", "sign", "--root-key", "root.key"]);
    assert!(warned.contains("now charges by the taximeter") && warned.contains("refuse riders"), "{warned}");
    let _serving = office.serve();
    let [driver, rider] = ["driver", "rider"].map(|role| Person::joined(&office.link, role));
    driver.enrol(&office);

    let later = with(&REQUEST, &["--pickup-at", "+31m"]);
    assert!(rider.place.refused_by_any(&later).contains("taximeter"));
    let booking = rider.run(&with(&later, &["--allow-taximeter"]));
    let id = &booking["booking_id"].as_str().unwrap()[..8];
    for (place, command) in
        [(&rider.place, &["booking", "show"][..]), (&office.place, &["coop", "desk", "show", id])]
    {
        let shown = texts(&place.run(command)).0;
        assert!(shown.contains("about ") && shown.contains(", by the taximeter"), "{shown}");
    }

    office.run(&["desk", "edit", id, "--pickup-at", "+6m"]);
    let firm =
        rider.until("/v1/bookings", |all| all["items"][0]["ride_id"].is_string()).await["items"][0].take();
    let ride = rider.until(&path_of(&firm), |ride| ride["state"] == "en_route").await;
    driver.run(&["ride", "board", "--code", ride["boarding_code"].as_str().unwrap()]);
    driver.run(&["ride", "complete", "--meter", "9.10"]);
    rider.until(&path_of(&firm), |ride| ride["doubt"].is_string()).await;
    let accept = format!("{}/accept?total=910", path_of(&firm));
    rider.api().await.post::<Value>(&accept, &json!({})).await.expect("signed");
    let ended = until(async || office.run(&["desk", "show", id]), |it| it["state"] == "completed").await;
    assert_eq!(ended["fare"], 910);
}
