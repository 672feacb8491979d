//! Orders and requests on the command line, across the death of their node.

use crate::process::{Place, text, texts};

const TRIP: [&str; 4] = ["--from", "40.7590,-73.9845", "--to", "40.7484,-73.9857"];

#[test]
fn an_order_outlasts_its_node_and_a_cancellation_is_final() {
    let place = Place::new("orders");
    let _driver = place.driver(&[]);
    let rider = place.rider(&[]);
    let order =
        |key: &str| place.json(0, &[&["order", "place", key, "--passenger", key], &TRIP[..]].concat());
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
    place.start(&["order", "feed"]).wait_stdout(|line| line.contains("order room-2: firm"));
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
fn a_search_that_a_restart_has_ended_keeps_its_id() {
    let place = Place::new("interrupted");
    let rider = place.node(&["rider", "--at", TRIP[1]]);
    let request = [&["ride", "request", "--idempotency-key", "17"], &TRIP[..]].concat();
    let asking = place.start(&request);
    asking.wait_line("still looking");
    let id = place.newest(&place.home("rider"))["ride_id"].take();
    assert_eq!(rider.terminate(), Some(0));
    let _driver = place.driver(&[]);
    let _rider = place.rider(&[]);
    assert_eq!(place.json(0, &["ride", "show", id.as_str().unwrap()])["state"], "expired");
    assert_eq!(place.json(0, &request)["ride_id"], id);
}
