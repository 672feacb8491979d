//! Processes that are killed during a ride: after a restart the ride has the same state and
//! continues.

use std::path::Path;

use crate::process::{AT, FROM, Node, Place, TO, text, texts};

/// Kills the process of one side in every phase of a ride, and still completes the ride.
fn survives(network: &str, victim: &str) {
    let place = Place::new(network);
    // The driver needs a fixed port: after a restart at another port, others could find it
    // only through mDNS, which these tests do not use.
    let listen = free_address();
    let listen = ["--listen", listen.as_str()];
    let mut driver = place.driver(&listen);
    let mut rider = place.rider(&[]);
    let (driver_home, rider_home) = (place.home("driver"), place.home("rider"));
    place.wait_offer(&rider_home);
    let firm = place.json(0, &["ride", "request", "--from", FROM, "--to", TO]);
    let theirs = firm["ride_id"].as_str().expect("an id").to_owned();
    let ours = place.newest(&driver_home)["ride_id"].as_str().expect("an id").to_owned();
    let agreement = place.newest(&rider_home)["agreement"].clone();
    let name = firm["name"].as_str().expect("a name").to_owned();
    let code =
        place.json(0, &["ride", "show", &theirs])["boarding_code"].as_str().expect("a code").to_owned();
    place.wait_state(&driver_home, &ours, "firm");

    let check = |home: &Path, ride: &str, state: &str| {
        let found = place.newest(home);
        let now = found["state"].as_str().unwrap_or_default();
        // A driver's node sets out automatically a moment after the ride is firm.
        let is_same = now == state || (state == "firm" && now == "en_route");
        assert!(is_same, "{now} after the restart, {state} before");
        assert_eq!((found["ride_id"].as_str(), &found["agreement"]), (Some(ride), &agreement));
    };
    let mut strike = |state: &str| {
        if victim == "driver" {
            driver.kill();
            // Without `--at`: the ride knows where the car has to go.
            driver = place.node(&[&["driver"], &listen[..]].concat());
            check(&driver_home, &ours, state);
        } else {
            rider.kill();
            rider = place.rider(&[]);
            check(&rider_home, &theirs, state);
            // A restarted node shows the current ride and the next step.
            let banner = rider.stderr();
            let next = banner.contains(&name) && banner.contains("tell the driver");
            assert_eq!(next, ["firm", "arrived"].contains(&state), "{state}: {banner}");
            assert_eq!(banner.contains("is at the pickup"), state == "arrived", "{banner}");
        }
    };
    strike("firm");
    place.json(0, &["ride", "arrive", &ours]);
    place.wait_state(&rider_home, &theirs, "arrived");
    strike("arrived");
    // The driver's node has to find the rider again first: if it cannot check the code yet,
    // it does so later.
    place.run(&["ride", "board", &ours, "--code", &code]);
    place.wait_state(&driver_home, &ours, "in_progress");
    place.wait_state(&rider_home, &theirs, "in_progress");
    strike("in_progress");
    place.run(&["ride", "complete", &ours]);
    place.wait_state(&driver_home, &ours, "completed");
    place.wait_state(&rider_home, &theirs, "completed");
    strike("completed");

    let file = text(&place.path("x.receipt"));
    for ride in [&ours, &theirs] {
        assert!(place.run(&["ride", "receipt", ride, "--out", &file]).status.success());
        let facts = place.json(0, &["verify", &file]);
        assert_eq!(facts["agreement"], agreement);
        assert_eq!(facts["facts"]["cosigned"], true);
    }
    // Both sides are free again: the car drives back, and the next ride is agreed at once.
    place.json(0, &["here", AT]);
    place.wait_offer(&rider_home);
    let next = place.json(0, &["ride", "request", "--from", FROM, "--to", TO]);
    assert_eq!(next["state"], "firm");
}

/// An address that was free a moment ago.
fn free_address() -> String {
    let bound = std::net::TcpListener::bind("127.0.0.1:0").and_then(|listener| listener.local_addr());
    format!("/ip4/127.0.0.1/tcp/{}", bound.expect("a free port").port())
}

#[test]
fn a_driver_that_is_killed_in_every_phase() {
    survives("kill-driver", "driver");
}

#[test]
fn a_rider_that_is_killed_in_every_phase() {
    survives("kill-rider", "rider");
}

#[test]
fn the_latest_price_survives_a_restart() {
    let place = Place::new("kill-price");
    let starts_with = |flags: &[&str], offered: &str| {
        let driver = place.driver(flags);
        let banner = driver.stderr();
        assert!(banner.contains(&format!("{offered} USD per km")), "{offered}: {banner}");
        driver
    };
    let driver = starts_with(&["--tariff", "km=1.10"], "1.10");
    driver.kill();
    let driver = starts_with(&[], "1.10");
    assert_eq!(place.json(0, &["offer", "--tariff", "km=1.30USD"])["tariff"]["per_km"], 130);
    driver.kill();
    let driver = starts_with(&[], "1.30");
    let config = place.run(&["config", "show", "--role", "driver"]);
    let (config, _) = texts(&config);
    let line = config.lines().find(|line| line.starts_with("driver.tariff.per_km")).expect("the key");
    assert!(line.contains("1.30") && line.contains("offer.json"), "{line}");
    driver.kill();
    let driver = starts_with(&["--tariff", "km=140"], "1.40");
    driver.kill();
    // Fees that are not set follow the prices.
    let driver = starts_with(&["--tariff", "base=0,km=0,min=0,minimum=0,sure"], "0.00");
    assert_eq!(driver.terminate(), Some(0));
}

#[test]
fn a_relay_that_is_killed_is_found_where_it_was() {
    let place = Place::new("kill-relay");
    let listen = free_address();
    let listen = ["relay", "--listen", listen.as_str()];
    let relay = place.node(&listen);
    let home = text(&place.home("relay"));
    let invite =
        || place.json(0, &["--home", &home, "invite"])["invite"].as_str().expect("a line").to_owned();
    let before = invite();
    relay.kill();
    let relay = place.node(&listen);
    assert_eq!(invite(), before, "the line that others have in their configuration holds");
    assert_eq!(relay.terminate(), Some(0));
}

#[test]
fn a_rider_that_is_killed_while_it_searches_binds_neither_side() {
    let place = Place::new("kill-search");
    let _driver = place.driver(&["--accept", "ask", "--json"]);
    let rider = place.rider(&[]);
    let home = place.home("rider");
    place.wait_offer(&home);
    let args = ["ride", "request", "--from", FROM, "--to", TO, "--wait", "2m", "--json"];
    let request = Node::spawn(place.command(&args));
    _driver.wait_stdout(|line| line.contains("\"asked\""));
    rider.kill();
    assert_eq!(request.ended(), Some(3), "its node is gone");
    let rider = place.rider(&[]);
    let orders = place.json(0, &["--home", &text(&home), "order", "list"]);
    let order = &orders["items"][0];
    assert!(order["order_state"] == "searching" && order["ride"]["agreement"].is_null(), "{orders}");
    assert_eq!(rider.terminate(), Some(0));
}
