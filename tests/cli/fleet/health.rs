//! A fleet that cannot take rides says so.

use serde_json::{Value, json};

use super::{LONG_FIXES, items, start, word};
use crate::machine::{api_answer, wait_metric};
use crate::process::{Place, text, texts};

/// The check of this name, or null.
fn check<'a>(diagnostics: &'a Value, name: &str) -> &'a Value {
    diagnostics["checks"].as_array().unwrap().iter().find(|it| it["name"] == name).unwrap_or(&Value::Null)
}

fn readiness(place: &Place) -> u16 {
    api_answer(&place.home("fleet"), "/readyz").split(' ').nth(1).unwrap().parse().unwrap()
}

#[tokio::test]
async fn every_report_of_a_fleet_says_that_its_only_relay_is_down() {
    let place = Place::of_new_user("fleet-no-relay");
    let relay = place.node(&["relay"]);
    let invite = place.json(0, &["--home", &text(&place.home("relay")), "invite"]);
    let (_fleet, api) = start(&place, &[&["--bootstrap", word(&invite["invite"])], &LONG_FIXES[..]].concat());
    api.add_offered("17").await;
    api.until("GET peers", |peers| !items(peers).is_empty()).await;
    assert_eq!(readiness(&place), 200);

    relay.kill();
    let found = api.until("GET diagnostics", |it| check(it, "peers")["result"] == "failed").await;
    assert!(
        found["ok"] == false && word(&check(&found, "peers")["detail"]).contains("does not answer"),
        "{found}"
    );
    assert_eq!(readiness(&place), 503);
    assert!(word(&api.call("GET cars/17").await["problem"]).contains("does not answer"));
    let home = place.home("fleet");
    wait_metric(&home, "hailmesh_check_status{check=\"peers\"}", 2).await;
    for command in [&["status"][..], &["doctor", "--no-mdns"]] {
        let (said, _) = texts(&place.run(&[&["--home", &text(&home)], command].concat()));
        assert!(said.contains("does not answer"), "{said}");
    }
}

#[tokio::test]
async fn a_refused_fix_is_a_warning_for_one_car_and_a_failure_for_all() {
    let place = Place::of_new_user("fleet-refused");
    let (_fleet, api) = start(&place, &LONG_FIXES);
    for car in ["van-a", "van-b"] {
        api.add_offered(car).await;
    }
    let in_seconds =
        |car: &str| json!({ "car": car, "lat": 40.759, "lon": -73.9845, "at_ms": 1_800_000_000 });
    api.refuses_fix(in_seconds("van-a"), "seconds").await;
    let car = api.call("GET cars/van-a").await;
    assert!(car["offered"] == true && word(&car["problem"]).contains("its last fix was refused"), "{car}");
    let found = api.call("GET diagnostics").await;
    assert_eq!(
        ["store", "cars", "car van-a"].map(|name| word(&check(&found, name)["result"])),
        ["ok", "warning", "warning"]
    );
    assert!(check(&found, "car van-b").is_null() && readiness(&place) == 200, "{found}");
    let home = place.home("fleet");
    for (name, value) in [
        ("hailmesh_fleet_cars{state=\"free\"}", 2),
        ("hailmesh_fleet_cars_offered", 2),
        ("hailmesh_fleet_cars_with_problem", 1),
        ("hailmesh_fleet_rides_open", 0),
        ("hailmesh_check_status{check=\"cars\"}", 1),
    ] {
        wait_metric(&home, name, value).await;
    }
    assert!(!api_answer(&home, "/metrics").contains("van-"), "no car has a series of its own");

    api.add_car("van-c").await;
    api.refuses_fix(in_seconds("van-c"), "seconds").await;
    assert_eq!(readiness(&place), 200);
    for car in ["van-a", "van-b"] {
        api.call(&format!("DELETE cars/{car}/offer")).await;
    }
    assert_eq!(check(&api.call("GET diagnostics").await, "cars")["result"], "failed");
    assert_eq!(readiness(&place), 503);
    api.locate(&["van-c"]).await;
    assert_eq!(check(&api.call("GET diagnostics").await, "cars")["result"], "ok");
    assert_eq!(readiness(&place), 200);
}

#[tokio::test]
#[cfg_attr(lacks = "faketime", ignore = "needs faketime")]
async fn a_fleet_whose_clock_is_two_minutes_ahead_is_not_ready() {
    let mut place = Place::new("fleet-clock");
    let _other = place.driver(&["--store", "memory"]);
    let invite = place.json(0, &["invite"]);
    place.go_through(&[
        "env",
        &format!("LD_PRELOAD={}", crate::machine::faketime()),
        "FAKETIME_DONT_FAKE_MONOTONIC=1",
        "FAKETIME=+2m",
    ]);
    let (_fleet, api) = start(&place, &[&["--bootstrap", word(&invite["invite"])], &LONG_FIXES[..]].concat());
    api.add_car("17").await;
    api.locate(&["17"]).await;
    api.until("GET diagnostics", |it| check(it, "clock")["result"] == "failed").await;
    let car = api.call("GET cars/17").await;
    assert!(car["offered"] == false && word(&car["problem"]).contains("clock"), "{car}");
    assert_eq!(readiness(&place), 503);
}
