//! Trackers that report seldom, repeat themselves, jump, and die.

use serde_json::{Value, json};

use super::backend::open_city;
use super::{Api, LONG_FIXES, start, word};
use crate::process::Place;

async fn advance(city: &Api, seconds: u32) {
    city.send("POST clock/advance", json!({ "ms": seconds * 1_000 })).await;
}

async fn now_ms(city: &Api) -> i64 {
    word(&city.call("GET clock").await["now"]).parse::<jiff::Timestamp>().unwrap().as_millisecond()
}

fn fix(car: &str, lat: f64, at_ms: i64) -> Value {
    json!({ "car": car, "lat": lat, "lon": -73.965, "at_ms": at_ms })
}

#[tokio::test]
async fn a_slow_and_a_parked_tracker_keep_their_cars_on_offer_and_a_dead_one_does_not() {
    let place = Place::new("fleet-trackers");
    let (_server, [city, fleet, _]) = open_city(&place, &["--no-riders"]).await;
    let began_ms = now_ms(&city).await;
    for car in ["slow", "parked", "dead"] {
        fleet.add_car(car).await;
        fleet.takes_fix(fix(car, 40.018, began_ms)).await;
    }
    fleet.add_car("mute").await;
    for _ in 0..5 {
        advance(&city, 60).await;
        for car in ["slow", "parked"] {
            let car = fleet.call(&format!("GET cars/{car}")).await;
            assert!(car["offered"] == true && car["problem"].is_null(), "{car}");
        }
        fleet.takes_fix(fix("slow", 40.018, now_ms(&city).await)).await;
        fleet.takes_fix(fix("parked", 40.018, began_ms)).await;
    }
    for (car, words) in [("dead", " s old"), ("mute", "no fix since the fleet's start")] {
        let car = fleet.call(&format!("GET cars/{car}")).await;
        assert!(car["offered"] == false && word(&car["problem"]).contains(words), "{car}");
    }

    // This car was parked before its first report.
    fleet.refuses_fix(fix("mute", 40.018, began_ms), "is older than").await;
    advance(&city, 10).await;
    fleet.takes_fix(fix("mute", 40.018, began_ms)).await;
    assert_eq!(fleet.call("GET cars/mute").await["state"], "free");
}

#[tokio::test]
async fn a_jump_counts_only_once_a_second_fix_confirms_it() {
    let place = Place::new("fleet-jumps");
    let (_server, [city, fleet, _]) = open_city(&place, &["--no-riders"]).await;
    fleet.add_car("17").await;
    let (here, there) = (40.01, 40.03);
    for (lat, is_taken, shown) in [
        (here, true, here),
        (there, false, here),
        (here, true, here),
        (there, false, here),
        (there, true, there),
    ] {
        advance(&city, 5).await;
        let fix = fix("17", lat, now_ms(&city).await);
        if is_taken {
            fleet.takes_fix(fix).await;
        } else {
            fleet.refuses_fix(fix, "jump").await;
        }
        let car = fleet.call("GET cars/17").await;
        assert!((car["position"]["lat"].as_f64().unwrap() - shown).abs() < 1e-6, "{car}");
    }
}

#[tokio::test]
async fn a_car_that_loses_its_position_during_a_ride_is_reported() {
    let place = Place::new("fleet-lost");
    let (_server, [city, fleet, hotel]) = open_city(&place, &["--no-riders"]).await;
    fleet.add_car("17").await;
    fleet.takes_fix(fix("17", 40.018, now_ms(&city).await)).await;
    let trip = json!({ "from": { "lat": 40.018, "lon": -73.965 }, "to": { "lat": 40.019, "lon": -73.965 } });
    hotel.send("PUT orders/1", json!({ "trip": trip })).await;
    advance(&city, 60).await;
    fleet.agreed(&hotel, "1").await;
    advance(&city, 100).await;
    fleet.wait_item("events/page", |event| event["type"] == "problem" && event["car"] == "17").await;
}

#[tokio::test]
async fn a_slip_in_a_fix_is_named() {
    let place = Place::of_new_user("fleet-slips");
    let (_fleet, api) = start(&place, &LONG_FIXES);
    for car in ["a", "b"] {
        api.add_offered(car).await;
    }
    api.add_car("c").await;
    api.refuses_fix(json!({ "car": "c", "lat": -73.9845, "lon": 40.759 }), "did you mean 40.7590,-73.9845")
        .await;
    api.refuses_fix(json!({ "car": "c", "lat": 40.759, "lon": 73.9845 }), "sign").await;
    assert_eq!(api.call("GET cars/c").await["offered"], false);
    api.takes_fix(json!({ "car": "c", "lat": 40.759, "lon": 73.9845, "sure": true })).await;
    api.refuses("PUT positions", json!([]), 400, "items").await;

    // Python writes both a fraction and NaN.
    let at_ms = jiff::Timestamp::now().as_millisecond() + 1;
    let body = format!(
        r#"{{"items":[{{"car":"a","lat":NaN,"lon":NaN}},{{"car":"b","lat":40.759,"lon":-73.9845,"at_ms":{at_ms}.25}}]}}"#
    );
    let request = api.request("PUT positions").header("content-type", "application/json").body(body);
    let taken: Value = request.send().await.unwrap().json().await.unwrap();
    assert!(taken["accepted"] == 1 && taken["refused"][0]["index"] == 0, "{taken}");
    let latin_1 = b"{\"items\":[{\"car\":\"\xe4\",\"lat\":40.759,\"lon\":-73.9845}]}".as_slice();
    let request = api.request("PUT positions").header("content-type", "application/json").body(latin_1);
    assert!(request.send().await.unwrap().text().await.unwrap().contains("invalid utf-8"));
    let reader = api.with_token(&api.call("GET tokens").await["read"]);
    assert_eq!(reader.call("GET cars/b").await["position"], Value::Null);
}

#[tokio::test]
async fn exchanged_coordinates_are_named_and_do_not_block_the_right_fix() {
    let place = Place::of_new_user("fleet-exchanged");
    let (_fleet, api) = start(&place, &LONG_FIXES);
    for car in ["17", "18"] {
        api.add_car(car).await;
    }
    api.takes_fix(json!({ "car": "17", "lat": 41.8931, "lon": 12.4828 })).await;
    api.refuses_fix(json!({ "car": "18", "lat": 12.5011, "lon": 41.9009 }), "exchanged").await;
    api.takes_fix(json!({ "car": "18", "lat": 41.9009, "lon": 12.5011 })).await;
}

/// Whether a car at a latitude shows only the cell of 0.7 km², whose H3 index begins with its resolution, 8.
async fn hides(api: &Api, car: &str, lat: f64) -> bool {
    api.takes_fix(json!({ "car": car, "lat": lat, "lon": -73.965 })).await;
    word(&api.call(&format!("GET cars/{car}/state")).await["cell"]).starts_with("88")
}

#[tokio::test]
async fn neither_a_depot_nor_a_restart_hides_a_car() {
    let place = Place::of_new_user("fleet-depot");
    let (fleet, api) = start(&place, &["--depot", "40.018,-73.965"]);
    for (car, lat, is_hidden) in [("at-depot", 40.019, false), ("at-home", 40.05, true)] {
        api.add_car(car).await;
        assert_eq!(hides(&api, car, lat).await, is_hidden, "{car}");
        api.until(&format!("GET cars/{car}/hours"), |hours| !super::items(hours).is_empty()).await;
    }
    assert_eq!(fleet.terminate(), Some(0));
    let (_fleet, api) = start(&place, &[]);
    assert!(!hides(&api, "at-depot", 40.08).await);
    assert!(hides(&api, "at-home", 40.05).await);
}

#[tokio::test]
async fn a_car_hides_where_it_resumes_after_an_hour_and_counts_no_hours_meanwhile() {
    let place = Place::new("fleet-resume");
    let (_server, [city, fleet, _]) = open_city(&place, &["--no-riders"]).await;
    fleet.add_car("17").await;
    assert!(hides(&fleet, "17", 40.002).await);
    advance(&city, 600).await;
    assert!(!hides(&fleet, "17", 40.018).await);
    advance(&city, 3_900).await;
    assert!(hides(&fleet, "17", 40.034).await);
    let hours = fleet.call("GET cars/17/hours").await;
    let length = |it: &Value| it["to_ms"].as_u64().unwrap() - it["from_ms"].as_u64().unwrap();
    assert!(super::items(&hours).iter().map(length).sum::<u64>() <= 300_000, "{hours}");
}
