//! The place where a shift begins: the time that a rider reads for a car there, and the switch of a driver at a rank.

use serde_json::Value;

use crate::process::{FROM, Node, Place, TO, text, texts};

const TRIP: [&str; 4] = ["--from", FROM, "--to", TO];

fn quote(place: &Place) -> Value {
    place.json(0, &[&["quote"], &TRIP[..]].concat())["items"][0].take()
}

#[test]
fn a_hidden_car_is_quoted_with_a_range_until_it_has_agreed() {
    let place = Place::new("hidden-car");
    let _nodes = [place.node(&["driver", "--at", FROM]), place.rider(&[])];
    place.wait_offer(&place.home("rider"));
    let quote = quote(&place);
    assert!(quote["eta_ms_min"] == 0 && quote["eta_ms_max"].as_u64() > quote["eta_ms"].as_u64(), "{quote}");
    assert!(texts(&place.run(&[&["quote"], &TRIP[..]].concat())).0.contains("0 to "));
    let probed = place.json(0, &[&["quote", "--probe"], &TRIP[..]].concat())["items"][0].take();
    assert!(
        ["eta_ms", "eta_ms_min", "eta_ms_max"].iter().all(|time| probed[time] == quote[time]),
        "{probed}"
    );
    assert_eq!(place.json(0, &[&["ride", "request"], &TRIP[..]].concat())["eta_s"], 0);
}

#[test]
fn a_driver_at_a_rank_switches_the_hiding_off_for_later_shifts_too() {
    let place = Place::new("rank");
    let first = place.driver(&[]);
    assert!(
        place
            .refused(0, &["offer", "--hide-start", "false"])
            .contains("everyone can see where your shift begins")
    );
    first.terminate();
    let _nodes = [place.driver(&[]), place.rider(&[])];
    assert!(place.refused(0, &["offer"]).contains("--hide-start true"));
    let rider = text(&place.home("rider"));
    let watch = Node::spawn(place.command(&["--home", &rider, "offers", "--watch", "--json"]));
    // The index of a cell spells its resolution in its second digit.
    watch.wait_stdout(|line| line.contains(r#""cell":"8a"#));
    watch.kill();
    let quote = quote(&place);
    assert!(quote["eta_ms_min"].is_null() && quote["eta_ms"].as_u64() < Some(60_000), "{quote}");
}
