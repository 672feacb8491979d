//! Which car serves a ride: a company hands it to another, and an order insists on one.

use hailmesh_tests::process::Signal;
use serde_json::{Value, json};

use super::{Api, LONG_FIXES, items, start, start_hotel, word};
use crate::process::{FROM, Place, TO, text};
use crate::upgrade::assert_holds;

/// Adds a car three kilometres from the hotel, and returns it once it is on offer.
async fn add_far(api: &Api, car: &str) -> Value {
    api.add_car(car).await;
    api.takes_fix(json!({ "car": car, "lat": 40.786, "lon": -73.9845 })).await;
    api.until(&format!("GET cars/{car}"), |car| car["offered"] == true).await
}

async fn hand_to_18(api: &Api, ride: &str, cause: &str) -> Value {
    api.send(&format!("POST {ride}/hand-over"), json!({ "car": "18", "cause": cause })).await
}

/// Waits until both feeds say that car 18 continues a ride at no higher fare. Returns what `Api::agreed` does.
async fn continued(api: &Api, hotel: &Api, old: &str, cause: &str) -> (String, Value) {
    let new = api.wait_item("feed", |it| it["car"] == "18" && it["state"] == "en_route").await;
    let first = api.wait_item("feed", |it| it["car"] == "17" && it["state"] == "en_route").await;
    let link = json!({ "handover": cause, "replaces": first["agreement"] });
    assert_holds(&new, &link, "the fleet's entry");
    let fare = |entry: &Value| entry["fare"]["amount"].as_u64().unwrap();
    assert!(fare(&new) <= fare(&first), "{new}\n{first}");
    assert_eq!(api.call(&format!("GET {old}")).await["state"], "cancelled");

    let is_new = |it: &Value| it["agreement"] == new["agreement"] && it["boarding_secret"].is_string();
    let mut theirs = hotel.wait_item("feed", is_new).await;
    assert_holds(&theirs, &link, "the hotel's entry");
    let details = hotel.call(&format!("GET rides/{}/details", word(&theirs["ride_id"]))).await;
    assert_eq!(details["handover"], json!({ "cause": cause, "replaces": first["agreement"] }));
    hotel.wait_item("feed", |it| it["vehicle"]["plate"] == "HM 18").await;
    (format!("cars/18/rides/{}", word(&new["ride_id"])), theirs["boarding_secret"].take())
}

#[tokio::test]
async fn after_a_breakdown_a_dearer_car_comes_unasked_at_the_old_fare() {
    let place = Place::of_new_user("fleet-breakdown");
    let (_fleet, api) = start(&place, &[&["--accept", "ask"], &LONG_FIXES[..]].concat());
    let (_hotel, hotel) = start_hotel(&place, &api).await;
    api.add_offered("17").await;
    hotel.order("1").await;
    let asked = api.wait_item("events/page", |event| event["type"] == "asked").await;
    api.call(&format!("POST cars/17/rides/{}/accept", word(&asked["ride_id"]))).await;
    let (old, _) = api.agreed(&hotel, "1").await;
    api.add_car("18").await;
    api.send("PUT cars/18", json!({ "tariff": { "base": 900 } })).await;
    let to = |car: &str| json!({ "car": car, "cause": "breakdown" });
    api.refuses(&format!("POST {old}/hand-over"), to("18"), 409, "car 18 cannot take").await;
    assert_eq!(api.call(&format!("GET {old}")).await["state"], "en_route");

    api.add_offered("18").await;
    let answer = hand_to_18(&api, &old, "breakdown").await;
    assert_eq!(answer["outcome"], "taken", "{answer}");
    let (new, code) = continued(&api, &hotel, &old, "breakdown").await;
    assert!(new.ends_with(word(&answer["ride_id"])), "{answer}");
    assert_eq!(api.call("GET cars/17").await["state"], "offline");

    api.add_offered("19").await;
    api.send(&format!("POST {new}/board"), json!({ "code": code })).await;
    api.refuses(&format!("POST {new}/hand-over"), to("19"), 409, "boarded").await;
    api.call(&format!("POST {new}/complete")).await;
    hotel.sign_bill().await;
    api.wait_item("feed", |entry| entry["signed"].is_object()).await;
    let rows = json!([{ "car": "18", "total": { "amount": 500 } }]);
    assert_holds(&api.call("GET statement").await["items"], &rows, "statement");
}

#[tokio::test]
async fn a_nearer_car_takes_the_ride_and_the_first_one_is_free_again() {
    let place = Place::of_new_user("fleet-nearer");
    let (_fleet, api) = start(&place, &[&["--depot", FROM], &LONG_FIXES[..]].concat());
    let (_hotel, hotel) = start_hotel(&place, &api).await;
    add_far(&api, "17").await;
    hotel.order("1").await;
    let (old, _) = api.agreed(&hotel, "1").await;
    api.add_offered("18").await;
    assert_eq!(hand_to_18(&api, &old, "nearer").await["outcome"], "taken");
    api.drive(&hotel, &continued(&api, &hotel, &old, "nearer").await).await;
    api.until("GET cars/17", |car| car["state"] == "free").await;
    assert_eq!(items(&api.call("GET statement").await).len(), 1, "the first car charges no fee");
}

#[tokio::test]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
async fn a_rider_that_forbids_changes_keeps_its_car() {
    let place = Place::of_new_user("fleet-kept");
    let (_fleet, api) = start(&place, &LONG_FIXES);
    let (_hotel, hotel) = start_hotel(&place, &api).await;
    add_far(&api, "17").await;
    hotel.order_with("1", json!({ "change_car": false })).await;
    let (ride, _) = api.agreed(&hotel, "1").await;
    api.add_offered("18").await;
    assert_eq!(hand_to_18(&api, &ride, "nearer").await, json!({ "outcome": "kept", "ride_id": null }));
    assert_eq!(api.call(&format!("GET {ride}")).await["state"], "en_route");
    hotel.order("2").await;
    assert!(api.agreed(&hotel, "2").await.0.starts_with("cars/18/"));
}

#[tokio::test]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
async fn a_rider_that_sleeps_through_a_breakdown_gets_the_new_car_when_it_wakes() {
    let place = Place::of_new_user("fleet-asleep");
    let (_fleet, api) = start(&place, &LONG_FIXES);
    let (rider, hotel) = start_hotel(&place, &api).await;
    api.add_offered("17").await;
    hotel.order("1").await;
    let (old, _) = api.agreed(&hotel, "1").await;
    api.add_offered("18").await;
    api.send("PUT cars/18", json!({ "tariff": { "base": 900 } })).await;
    rider.signal(Signal::Stop);
    assert_eq!(hand_to_18(&api, &old, "breakdown").await, json!({ "outcome": "waiting", "ride_id": null }));
    rider.signal(Signal::Continue);
    api.drive(&hotel, &continued(&api, &hotel, &old, "breakdown").await).await;
}

#[tokio::test]
async fn an_order_takes_only_the_cars_that_it_names() {
    let place = Place::of_new_user("fleet-only");
    let (_fleet, api) = start(&place, &LONG_FIXES);
    let (_hotel, hotel) = start_hotel(&place, &api).await;
    api.add_offered("near").await;
    let key = add_far(&api, "far").await["key"].take();
    hotel.until("GET offers", |offers| items(offers).len() == 2).await;
    hotel.order_with("1", json!({ "only_drivers": [key] })).await;
    assert!(api.agreed(&hotel, "1").await.0.starts_with("cars/far/"));

    // The named car is busy, so the free one goes to a later order.
    let home = text(&place.home("rider"));
    let trip = ["--from", FROM, "--to", TO, "--only-driver", word(&key)];
    place.json(0, &[&["--home", &home, "order", "place", "2"], &trip[..]].concat());
    hotel.order("3").await;
    assert!(api.agreed(&hotel, "3").await.0.starts_with("cars/near/"));
    assert_eq!(hotel.call("GET orders/2").await["order_state"], "searching");
}
