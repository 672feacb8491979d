//! Who drives a car, and which plate it has.

use serde_json::{Value, json};

use super::backend::open_city;
use super::{LONG_FIXES, items, start, start_hotel, word};
use crate::process::{Place, get};
use crate::upgrade::assert_holds;

#[tokio::test]
async fn the_token_of_a_shift_drives_one_car_until_the_shift_ends() {
    let place = Place::of_new_user("fleet-token");
    let (_fleet, api) = start(&place, &LONG_FIXES);
    for car in ["17", "18"] {
        api.add_offered(car).await;
    }
    api.call("DELETE cars/17/offer").await;
    for label in [String::new(), "a".repeat(65)] {
        api.refuses("PUT cars/17/shift", json!({ "driver": label }), 422, "64").await;
    }
    let shift = api.send("PUT cars/17/shift", json!({ "driver": "Ana" })).await;
    assert_eq!(api.send("PUT cars/17/shift", json!({ "driver": "Ana" })).await, shift);
    assert!(word(&shift["link"]).ends_with(&format!("/#join={}", word(&shift["token"]))), "{shift}");
    assert_holds(&api.call("GET cars/17").await, &json!({ "driver": "Ana", "state": "free" }), "car");

    let ana = api.with_token(&shift["token"]);
    assert_eq!(ana.call("GET offer").await, api.call("GET cars/17/offer").await);
    ana.call("GET cars/17/state").await;
    let others = ["GET cars/18/state", "DELETE cars/18/offer", "GET cars", "PUT positions", "DELETE cars/17"];
    for line in others.into_iter().chain(["GET feed", "GET peers", "GET invite", "GET backup"]) {
        assert_eq!(ana.answer(line, json!({})).await.0, 403, "{line}");
    }
    for (line, body) in [
        ("PUT payee", json!({ "code": "ana@examplebank" })),
        ("PUT offer", json!({ "tariff": { "base": 900 } })),
        ("PUT offer", json!({ "vehicle": { "plate": "ANA 1" } })),
        ("PUT cars/17/shift", json!({ "driver": "Ben" })),
    ] {
        assert_eq!(ana.answer(line, body).await.0, 403, "{line}");
    }
    assert!(get(&ana.url, &ana.token, "/metrics").starts_with("HTTP/1.1 403"));
    for line in ["GET cars/17/tokens", "POST cars/17/links", "GET cars/17/sessions"] {
        assert_eq!(api.answer(line, json!({})).await.0, 404, "{line}");
    }

    let stream = ana.request("GET events").send().await.unwrap().error_for_status().unwrap();
    api.call("DELETE cars/17/shift").await;
    stream.text().await.expect("the stream ends");
    assert_eq!(ana.answer("GET state", json!({})).await.0, 401);
    let car = api.call("GET cars/17").await;
    assert!(car["state"] == "offline" && car["driver"].is_null(), "{car}");
}

#[tokio::test]
async fn a_ride_carries_its_driver_and_the_next_driver_does_not_see_it() {
    let place = Place::of_new_user("fleet-drivers");
    let (_fleet, api) = start(&place, &LONG_FIXES);
    let (_hotel, hotel) = start_hotel(&place, &api).await;
    api.add_offered("17").await;
    let begin = async |driver: &str| {
        api.with_token(&api.send("PUT cars/17/shift", json!({ "driver": driver })).await["token"])
    };
    let ana = begin("Ana").await;
    hotel.order("1").await;
    let ride = api.agreed(&hotel, "1").await;
    api.refuses("PUT cars/17/shift", json!({ "driver": "Ben" }), 409, "open ride").await;
    ana.drive(&hotel, &ride).await;
    assert_eq!(api.wait_item("feed", |entry| entry["signed"].is_object()).await["driver"], "Ana");
    assert_eq!(items(&ana.call("GET rides").await).len(), 1);

    let ben = begin("Ben").await;
    assert_eq!(ana.answer("GET state", json!({})).await.0, 401);
    assert_eq!(ben.answer(&format!("GET {}", ride.0), json!({})).await.0, 404);
    assert_eq!(ben.call("GET rides").await["items"], json!([]));
    assert_eq!(ben.call("GET earnings").await["rides"], json!([]));
    assert!(items(&ben.call("GET hours").await).iter().all(|period| period["driver"] == "Ben"));
    for line in ["GET statement", "GET rides"] {
        assert_holds(&api.call(line).await["items"], &json!([{ "car": "17", "driver": "Ana" }]), line);
    }
}

#[tokio::test]
async fn hours_carry_their_driver_and_a_paused_car_counts_none() {
    let place = Place::new("fleet-hours");
    let (_server, [city, fleet, _]) = open_city(&place, &["--no-riders"]).await;
    fleet.add_car("17").await;
    fleet.send("PUT cars/17/shift", json!({ "driver": "Ana" })).await;
    fleet.takes_fix(json!({ "car": "17", "lat": 40.018, "lon": -73.965 })).await;
    city.send("POST clock/advance", json!({ "ms": 900_000 })).await;
    let hours = fleet.call("GET cars/17/hours").await;
    let length_ms = |it: &Value| it["to_ms"].as_u64().unwrap() - it["from_ms"].as_u64().unwrap();
    let of_ana = items(&hours).iter().filter(|period| period["driver"] == "Ana").map(length_ms).sum::<u64>();
    assert!((60_000..=240_000).contains(&of_ana), "{hours}");
}

#[tokio::test]
async fn a_plate_belongs_to_one_car_and_a_reused_name_inherits_nothing() {
    let place = Place::of_new_user("fleet-plates");
    let (_fleet, api) = start(&place, &LONG_FIXES);
    let plate = |plate: &str| json!({ "vehicle": { "plate": plate } });
    api.add_car("17").await;
    api.send("PUT cars/17", json!({ "tariff": { "base": 900 } })).await;
    api.send("PUT cars/17/payee", json!({ "code": "ana@examplebank" })).await;
    api.refuses("PUT cars/18", plate("hm-17"), 409, "car 17").await;
    api.add_car("18").await;
    api.refuses("PUT cars/18/offer", plate("HM17"), 409, "car 17").await;

    for (returns_as, base, payee) in
        [("HM 17", 900, "upi://pay?pa=ana@examplebank&pn=ana@examplebank"), ("NEW 1", 250, "")]
    {
        api.call("DELETE cars/17").await;
        assert_eq!(api.send("PUT cars/17", plate(returns_as)).await["offer"]["tariff"]["base"], base);
        assert_eq!(api.call("GET cars/17/payee").await["code"], payee);
    }
    api.send("PUT cars/18", plate("HM 17")).await;
}
