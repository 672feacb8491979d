//! Next rides with real processes (P34).

use serde_json::Value;

use crate::phones;
use crate::process::{AT, FROM, Node, Place, TO, text, texts};

fn joins(user: &Place, role: &str, other: &Place) -> Node {
    let invite = other.json(0, &["invite"]);
    user.node(&[role, "--at", AT, "--bootstrap", invite["invite"].as_str().expect("a line")])
}

fn id(ride: &Value) -> String {
    ride["ride_id"].as_str().expect("an id").to_owned()
}

/// One car serves three riders without ever being free, and is killed once with two live rides. The last rider's
/// program verifies all receipts.
#[test]
fn one_car_serves_three_riders_in_a_chain() {
    let (relay, last_rider) = (Place::new("chain"), Place::new("chain"));
    let _relay = relay.node(&["relay"]);
    let invite = relay.json(0, &["invite"]);
    let car = Place::new("chain");
    let start = || {
        car.node(&["driver", "--next-ride", "--at", AT, "--bootstrap", invite["invite"].as_str().unwrap()])
    };
    let mut driver = start();
    let riders = [Place::new("chain"), Place::new("chain"), last_rider];
    let _nodes = riders.each_ref().map(|rider| joins(rider, "rider", &relay));
    let drop_off = |rider: &Place| {
        car.json(0, &["ride", "complete"]);
        let ride = id(&rider.newest(&rider.home("rider")));
        // Behind a relay, a ride of seconds needs its rider's word.
        rider.run(&["ride", "accept"]);
        rider.wait_state(&rider.home("rider"), &ride, "completed");
        let file = text(&rider.path("ride.receipt"));
        rider.refused(0, &["ride", "receipt", &ride, "--out", &file]);
        assert!(riders[2].json(0, &["verify", &file])["states"].to_string().contains("completed"));
    };
    for (number, [from, to]) in [[FROM, TO], [TO, FROM], [FROM, TO]].into_iter().enumerate() {
        let rider = &riders[number];
        let ride = id(&rider.json(0, &["ride", "request", "--from", from, "--to", to, "--allow-next-ride"]));
        let coming = rider.wait_state(&rider.home("rider"), &ride, "en_route");
        if number == 1 {
            driver.kill();
            driver = start();
        }
        if let Some(passenger) = riders[..number].last() {
            assert_eq!(car.json(0, &["ride", "show"])["state"], "in_progress");
            let plan = car.json(0, &["status"])["plan"].clone();
            assert_eq!([&plan[0]["step"], &plan[1]["step"]], ["drive_to_destination", "drive_to_pickup"]);
            let first = plan[0]["name"].as_str().unwrap();
            assert!(car.refused_by_any(&["ride", "arrive"]).contains(&format!("ride {first} comes first")));
            let (_, warning) = texts(&car.run(&["ride", "say", "Nearly there"]));
            assert!(
                warning.contains(&format!("you have two rides: first {first} (your passenger)")),
                "{warning}"
            );
            drop_off(passenger);
        }
        car.json(0, &["ride", "arrive"]);
        car.json(0, &["ride", "board", "--code", coming["boarding_code"].as_str().unwrap()]);
    }
    drop_off(&riders[2]);
}

#[test]
fn the_demo_shows_next_rides_when_cars_are_scarce() {
    let place = Place::new("demo");
    let demo = Node::spawn(place.command(&["demo", "--drivers", "3", "--riders", "6"]));
    demo.wait_stdout(|line| line.contains("finishing another ride"));
    assert_eq!(demo.interrupt(), Some(0), "{}", demo.stderr());
}

#[test]
fn the_simulator_reports_how_soon_riders_have_a_car() {
    let run = [
        "sim",
        "run",
        "grid",
        "--fleet",
        "9",
        "--policy",
        "first-come",
        "--next-ride",
        "--search-limit",
        "30s",
    ];
    let place = Place::new("sim");
    let figures = &place.json(0, &run)["runs"][0];
    assert_eq!(figures["first_car"]["served_within_30s"], 1.0);
    assert!(texts(&place.run(&run)).0.contains("car within 30 s"));
}

#[test]
fn the_simulator_reports_what_searches_have_waited_for() {
    let run = ["sim", "run", "grid", "--fleet", "3", "--policy", "p2p", "--search-limit", "30s"];
    let place = Place::new("sim");
    let json = place.json(0, &run);
    let seconds = json["runs"][0]["search_s"].as_object().unwrap();
    let total: f64 = seconds.values().map(|seconds| seconds.as_f64().unwrap()).sum();
    assert!(seconds["car_answering"].as_f64() > Some(0.0), "{seconds:?}");
    assert!(total > 30.0 && total < 35.0 * json["requests"].as_f64().unwrap(), "{total}");
    assert!(texts(&place.run(&run)).0.contains("a search waits for"));
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "phone"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright, deploy/bundle"
)]
fn the_app_asks_a_rider_for_consent_and_remembers_the_answer() {
    phones::play_from("next_ride.py", &phones::place(), &[], &["asked_once"]);
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "phone"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright, deploy/bundle"
)]
fn a_driver_takes_the_next_ride_with_one_tap() {
    phones::play_from("next_ride.py", &phones::place(), &[], &["one_tap"]);
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "phone"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright, deploy/bundle"
)]
fn a_toll_waits_in_the_background_and_is_signed_during_the_next_ride() {
    phones::play_from("next_ride.py", &phones::place(), &[], &["a_toll_in_the_background"]);
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "phone"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright, deploy/bundle"
)]
fn a_ride_by_the_meter_shows_its_sum_and_a_denial_takes_two_taps() {
    phones::play_from("next_ride.py", &phones::place(), &[], &["by_the_meter"]);
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "phone"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright, deploy/bundle"
)]
fn a_rider_whose_car_is_delayed_finds_another() {
    phones::play_from("next_ride.py", &phones::place(), &[], &["a_delayed_car"]);
}
