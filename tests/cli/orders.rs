//! Orders and requests on the command line, across the death of their node.

use hailmesh_tests::process::Signal;
use serde_json::Value;

use crate::process::{AT, Node, Place, text, texts};

const TRIP: [&str; 4] = ["--from", "40.7590,-73.9845", "--to", "40.7484,-73.9857"];

pub(crate) fn order(place: &Place, key: &str) -> Value {
    place.json(0, &[&["order", "place", key, "--passenger", &format!("Guest of {key}")], &TRIP[..]].concat())
}

/// Waits for a line of the rider's feed.
pub(crate) fn wait_feed(place: &Place, wanted: &str) {
    place.start(&["order", "feed"]).wait_stdout(|line| line.contains(wanted));
}

#[test]
fn a_desk_that_is_cut_off_during_boarding_signs_the_completed_ride() {
    let place = Place::new("cut-off");
    let car = place.home("driver");
    let _driver = place.driver(&[]);
    let desk = place.rider(&[]);
    order(&place, "a");
    wait_feed(&place, "order a: firm");
    let ride = order(&place, "a")["ride"].take();
    let job = place.newest(&car)["ride_id"].as_str().unwrap().to_owned();
    place.wait_state(&car, &job, "en_route");
    desk.signal(Signal::Stop);
    place.json(
        0,
        &["--home", &text(&car), "ride", "board", "--code", ride["boarding_secret"].as_str().unwrap()],
    );
    desk.kill();

    let _desk = place.rider(&[]);
    wait_feed(&place, "order a: in");
    place.json(0, &["--home", &text(&car), "ride", "complete"]);
    assert_eq!(place.wait_state(&car, &job, "completed")["cost"], ride["fare"]);
    wait_feed(&place, "order a: completed");
}

#[test]
fn a_restart_keeps_a_shift_ended_and_a_car_at_its_last_place() {
    let place = Place::new("shift");
    let driver = place.driver(&[]);
    place.json(0, &["here", "40.7800,-73.9600"]);
    place.json(0, &["offer", "--off"]);
    driver.kill();
    let driver = place.driver(&[]);
    assert_eq!(place.json(0, &["status"])["state"], "offline");
    let (status, _) = texts(&place.run(&["status"]));
    assert!(status.contains("about 40.7797,-73.9591"), "{status}");
    place.json(0, &["offer", "--accept", "auto"]);
    driver.kill();
    let _driver = place.driver(&[]);
    assert_ne!(place.json(0, &["status"])["state"], "offline");
}

#[test]
fn a_known_customer_keeps_the_peer_id_that_a_driver_lists() {
    let place = Place::new("customer");
    let config = place.path("config.toml");
    std::fs::write(&config, "rider.known_customer = true").unwrap();
    let peer_id = || {
        let _hotel = place.node(&["rider", "--config", &text(&config)]);
        place.json(0, &["status"])["peer_id"].take()
    };
    let first = peer_id();
    assert_eq!(peer_id(), first);
    for (customer, is_valid) in [(first, true), ("the hotel".into(), false)] {
        std::fs::write(&config, format!("driver.customers = [{customer}]")).unwrap();
        assert_eq!(place.run(&["config", "check", "--config", &text(&config)]).status.success(), is_valid);
    }
}

#[test]
fn an_order_outlasts_its_node_and_a_cancellation_is_final() {
    let place = Place::new("orders");
    let _driver = place.driver(&[]);
    let rider = place.rider(&[]);
    let order = |key: &str| order(&place, key);
    order("room-1");
    place
        .start(&["order", "feed"])
        .wait_stdout(|line| line.contains("order room-1: firm") && line.contains("code "));
    assert_eq!(order("room-2")["order_state"], "searching");
    assert_eq!(rider.terminate(), Some(0));

    let rider = place.rider(&[]);
    let (table, _) = texts(&place.run(&["order", "list"]));
    assert!(table.contains("firm") && table.contains("searching"), "{table}");
    place.json(0, &["order", "cancel", "room-1"]);
    rider.kill();

    let _rider = place.rider(&[]);
    assert_eq!(order("room-1")["order_state"], "cancelled");
    wait_feed(&place, "order room-2: firm");
    assert!(texts(&place.run(&["order", "show", "room-2"])).0.contains("boarding code"));
}

#[test]
fn a_request_that_is_repeated_after_a_restart_sends_no_second_car() {
    let place = Place::new("repeated");
    let _driver = place.driver(&[]);
    let rider = place.rider(&[]);
    let request = |code| {
        place.json(code, &[&["ride", "request", "--idempotency-key", "17"], &TRIP[..]].concat())["ride_id"]
            .take()
    };
    let first = request(0);
    rider.kill();
    let rider = place.rider(&[]);
    assert_eq!(request(0), first);
    place.json(0, &["--home", &text(&place.home("rider")), "ride", "cancel"]);
    rider.kill();
    let _rider = place.rider(&[]);
    assert_eq!(request(hailmesh::exit::Exit::NoMatch as i32), first);
}

#[test]
fn a_request_goes_on_after_a_restart_and_keeps_its_id() {
    let place = Place::new("interrupted");
    let rider = place.node(&["rider", "--at", TRIP[1]]);
    let request = [&["ride", "request", "--idempotency-key", "#17/a", "--wait", "2m"], &TRIP[..]].concat();
    let asking = place.start(&request);
    asking.wait_line("still looking");
    let id = place.newest(&place.home("rider"))["ride_id"].take();
    assert_eq!(rider.terminate(), Some(0));
    let _driver = place.driver(&[]);
    let _rider = place.rider(&[]);
    wait_feed(&place, ": firm");
    assert_eq!(place.json(0, &request)["ride_id"], id);
}

#[test]
fn a_request_without_a_car_has_the_same_answer_after_a_restart() {
    let place = Place::new("unserved");
    let rider = place.node(&["rider", "--at", TRIP[1]]);
    let request = [&["ride", "request", "--idempotency-key", "17", "--wait", "1s"], &TRIP[..]].concat();
    let first = place.json(4, &request);
    rider.kill();
    let _rider = place.node(&["rider", "--at", TRIP[1]]);
    let again = place.json(4, &request);
    assert_eq!([&again["ride_id"], &again["state"]], [&first["ride_id"], &first["state"]]);
    let other_trip = place.refused(1, &["ride", "request", "--idempotency-key", "17", "--from", TRIP[3]]);
    assert!(other_trip.contains("the key \"17\" belongs to another trip"), "{other_trip}");
}

/// The market itself searches on only after the first driver has cancelled (P8.16).
#[test]
fn a_request_gets_a_third_car_after_two_have_cancelled() {
    let place = Place::new("third-car");
    let mut nodes = vec![place.driver(&[]), place.rider(&[])];
    let (rider, mut car) = (place.home("rider"), place.home("driver"));
    place.wait_offer(&rider);
    place.says(&rider, &[&["ride", "request", "--wait", "2m"], &TRIP[..]].concat());
    let watch = Node::spawn(place.command(&["--home", &text(&rider), "ride", "watch", "--json"]));
    let invite = place.says(&rider, &["invite"]);
    let mut agreements = Vec::new();
    for next in [Some("second"), Some("third"), None] {
        let coming = watch.wait_stdout(|line| {
            let ride: Value = serde_json::from_str(line).unwrap_or_default();
            ride["state"] == "en_route" && !agreements.contains(&ride["agreement"])
        });
        agreements.push(serde_json::from_str::<Value>(&coming).unwrap()["agreement"].take());
        assert_eq!(agreements.last(), Some(&place.newest(&car)["agreement"]));
        let Some(next) = next else { break };
        place.says(&car, &["ride", "cancel"]);
        car = place.path(next);
        nodes.push(place.node(&["--home", &text(&car), "driver", "--at", AT, "--bootstrap", invite.trim()]));
    }
    let orders = place.json(0, &["--home", &text(&rider), "order", "list"]);
    assert_eq!(orders["items"][0]["personal"], true, "{orders}");
}
