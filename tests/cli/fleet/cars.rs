//! Cars, their positions, and the books.

use serde_json::{Value, json};

use super::{Api, LONG_FIXES, items, start, start_hotel, word};
use crate::account::cell;
use crate::process::{Place, text, texts};

#[tokio::test]
async fn a_car_is_offered_only_while_its_position_is_fresh_and_never_while_it_is_offline() {
    let place = Place::of_new_user("fleet-fresh");
    let (_fleet, api) = start(&place, &LONG_FIXES);
    let (_hotel, hotel) = start_hotel(&place, &api).await;
    let new = api.add_car("a").await;
    assert_eq!((&new["state"], &new["offered"]), (&json!("paused"), &json!(false)));
    assert_eq!(new["offer"]["tariff"]["base"], 250);
    assert_eq!(api.add_car("a").await["offer"], new["offer"]);
    let offers = async |count: usize| hotel.until("GET offers", |offers| items(offers).len() == count).await;
    api.locate(&["a"]).await;
    offers(1).await;
    assert_eq!(api.call("GET cars/a").await["offered"], true);

    // A fix that has two seconds left.
    api.add_car("b").await;
    let at_ms = jiff::Timestamp::now().as_millisecond() - 598_000;
    let late = json!({ "items": [{ "car": "b", "lat": 40.759, "lon": -73.9845, "at_ms": at_ms }] });
    api.send("PUT positions", late).await;
    api.until("GET cars/b", |car| car["state"] == "paused" && car["offered"] == false).await;
    api.send("PUT cars/b/position", json!({ "lat": 40.759, "lon": -73.9845 })).await;
    offers(2).await;

    api.call("DELETE cars/a/offer").await;
    api.locate(&["a"]).await;
    assert_eq!(api.add_car("a").await["state"], "offline");
    offers(1).await;
    let (status, _) = texts(&place.run(&["status"]));
    let row = |car: &str| status.lines().find(|line| line.contains(car)).unwrap_or_default();
    assert!(row("HM a").contains("offline") && row("HM b").contains("free"), "{status}");
    assert!(status.contains("2 in service, 1 on offer"), "{status}");
    api.call("PUT cars/a/offer").await;
    assert_eq!(api.call("GET cars/a").await["state"], "free");
}

#[tokio::test]
async fn bad_input_is_named_and_stops_nothing_else() {
    let place = Place::of_new_user("fleet-input");
    let (fleet, api) = start(&place, &LONG_FIXES);
    api.add_car("a").await;
    let now_ms = jiff::Timestamp::now().as_millisecond();
    let fix = |car: &str, at_ms: i64| json!({ "car": car, "lat": 40.759, "lon": -73.9845, "at_ms": at_ms });
    let refusals = [
        (fix("a", now_ms - 1), "later fix"),
        (fix("a", now_ms / 1_000), "seconds"),
        (fix("a", now_ms - 700_000), "is older than"),
        (fix("a", now_ms + 3_600_000), "future"),
        (fix("b", now_ms), "no car b"),
        (json!({ "car": "a", "lat": 0, "lon": 0 }), "without a fix"),
        (json!({ "car": "a", "lat": 91, "lon": 1 }), "91"),
        (json!({ "car": "a", "lat": "40", "lon": 1 }), "lat"),
        (json!(["a", 40, 1]), "an object"),
    ];
    let all: Vec<_> =
        [fix("a", now_ms)].into_iter().chain(refusals.iter().map(|(fix, _)| fix.clone())).collect();
    let taken = api.send("PUT positions", json!({ "items": all })).await;
    assert_eq!(taken["accepted"], 1, "{taken}");
    for (index, (_, words)) in refusals.iter().enumerate() {
        let refused = &taken["refused"][index];
        assert!(refused["index"] == index + 1 && word(&refused["detail"]).contains(words), "{refused}");
    }
    let many = |count: usize| json!({ "items": vec![fix("b", now_ms); count] });
    assert_eq!(api.send("PUT positions", many(5_000)).await["refused"][4_999]["car"], "b");
    for (line, body, status, words) in [
        ("PUT positions", many(5_001), 422, "at most 5000"),
        ("PUT cars/..%2Fout", json!({}), 422, "name"),
        ("PUT cars/-1", json!({}), 422, "name"),
        ("PUT cars/A", json!({}), 422, "capitals"),
        ("PUT cars/b", json!({ "seats": 99 }), 422, "99"),
        ("GET cars/b/rides", json!({}), 404, "no car b"),
        ("DELETE cars/b", json!({}), 404, "no car b"),
        ("GET offer", json!({}), 404, "/v1/cars/{car}"),
        ("GET statement?without=b", json!({}), 400, "no car"),
    ] {
        api.refuses(line, body, status, words).await;
    }
    assert_eq!(items(&api.call("GET cars").await).len(), 1);

    let reader = api.with_token(&api.call("GET tokens").await["read"]);
    for line in ["PUT cars/a", "PUT positions", "DELETE cars/a/offer", "GET feed"] {
        reader.refuses(line, json!({}), 403, "scope").await;
        api.with_token(&json!("none")).refuses(line, json!({}), 401, "token").await;
    }
    assert_eq!(reader.call("GET cars/a/state").await["state"], "free");

    let home = text(&place.home("fleet"));
    assert!(place.refused(6, &["fleet", "--no-mdns"]).contains("runs here already"));
    assert_eq!(fleet.terminate(), Some(0));
    assert!(place.refused(7, &["--home", &home, "driver", "--no-mdns"]).contains("home of a fleet"));
    assert!(place.refused(7, &["fleet", "--no-mdns", "--store", "memory"]).contains("Postgres"));
    assert!(place.refused(7, &["fleet", "--no-mdns", "--tariff", "base=2.50"]).contains("lacks"));
}

#[tokio::test]
async fn the_streams_of_many_cars_leave_room_for_the_backend() {
    let place = Place::of_new_user("fleet-streams");
    let (_fleet, api) = start(&place, &LONG_FIXES);
    let mut streams = Vec::new();
    for car in 0..70 {
        api.add_car(&car.to_string()).await;
        streams.push(api.request(&format!("GET cars/{car}/events")).send().await.unwrap());
    }
    assert!(streams.iter().all(|stream| stream.status() == 200));
    assert_eq!(api.call("GET feed?after=0&wait=1s").await["items"], json!([]));
}

#[tokio::test]
async fn the_books_of_a_firm_and_a_hotel_join_and_keep_a_retired_car() {
    let place = Place::of_new_user("fleet-books");
    let (_fleet, api) = start(&place, &["--accept", "ask", "--next-ride", "--pause-after", "10m"]);
    let (_hotel, hotel) = start_hotel(&place, &api).await;
    api.send("PUT cars/17", json!({ "vehicle": { "plate": "=HM 17" } })).await;
    assert_eq!(api.call("GET cars/17/preferences").await["next_ride"], true);
    api.locate(&["17"]).await;
    hotel.order("room-12").await;
    let asked = api.wait_item("events/page", |event| event["type"] == "asked").await;
    let ride = format!("cars/{}/rides/{}", word(&asked["car"]), word(&asked["ride_id"]));
    assert!((asked["pickup_area"]["centre"]["lat"].as_f64().unwrap() - 40.759).abs() < 0.01, "{asked}");
    assert_eq!(api.call(&format!("GET {ride}")).await["wanted"]["pickup_area"], asked["pickup_area"]);
    api.call(&format!("POST {ride}/accept")).await;
    let (_, code) = api.agreed(&hotel, "room-12").await;
    api.refuses("DELETE cars/17", json!({}), 409, "open ride").await;
    api.send(&format!("POST {ride}/board"), json!({ "code": code })).await;
    api.send(&format!("POST {ride}/complete"), json!({ "extra": 150 })).await;
    hotel.sign_bill().await;
    api.wait_item("feed", |entry| entry["signed"].is_object()).await;
    api.send(&format!("POST {ride}/paid"), json!({ "method": "account" })).await;
    hotel.wait_item("feed", |entry| entry["paid"].is_object()).await;
    api.send("PUT cars/17", json!({ "vehicle": { "plate": "NEW 1" } })).await;
    for _repeated in 0..2 {
        api.call("DELETE cars/17").await;
    }
    assert_eq!(api.call("GET cars").await["items"], json!([]));

    let table = async |api: &Api, line: &str| api.request(line).send().await.unwrap().text().await.unwrap();
    let (ours, theirs) =
        (table(&api, "GET statement?from=2020-01-01T00:00:00Z").await, table(&hotel, "GET export").await);
    for heading in "agreement total earned claimed extras tip paid refunded balance open currency".split(' ')
    {
        assert_eq!(cell(&ours, heading), cell(&theirs, heading), "{heading}\n{ours}{theirs}");
    }
    let cells = ["car", "plate", "total", "extras", "paid", "balance"].map(|heading| cell(&ours, heading));
    assert_eq!(cells, ["17", "\"'=HM 17\"", "6.50", "1.50", "6.50", "settled"], "{ours}");
    assert_eq!((cell(&theirs, "order_key"), cell(&theirs, "agreement").len()), ("room-12", 64));
    let rows = api.call("GET statement").await;
    let mut headings: Vec<_> = ours.lines().next().unwrap().split(',').collect();
    headings.sort_unstable();
    let mut fields: Vec<_> = rows["items"][0].as_object().unwrap().keys().collect();
    fields.sort_unstable();
    assert_eq!(fields, headings);
    assert_eq!(rows["items"][0]["paid"], json!({ "amount": 650, "currency": "USD" }));
    let empty = table(&api, "GET statement?to=2020-01-01T00:00:00Z").await;
    assert_eq!(empty.lines().collect::<Vec<_>>(), [ours.lines().next().unwrap()]);
    let exported =
        |flags: &[&str]| -> Value { place.json(0, &[&["export"], flags].concat())["items"].take() };
    assert_eq!(exported(&["--from", "2020-01-01"])[0]["order_key"], "room-12");
    assert_eq!(exported(&["--to", "2020-01-01"]), json!([]));
    assert_eq!(exported(&["--anonymous"])[0]["order_key"], Value::Null);

    assert_eq!(api.call("PUT cars/17").await["state"], "free");
    assert_eq!(api.call(&format!("GET {ride}")).await["state"], "completed");
}

#[tokio::test]
async fn the_statement_has_no_row_for_a_request_or_a_free_cancellation() {
    let place = Place::of_new_user("fleet-no-rows");
    let (_fleet, api) = start(&place, &super::LONG_FIXES);
    let (_hotel, hotel) = start_hotel(&place, &api).await;
    api.add_car("17").await;
    api.locate(&["17"]).await;
    hotel.order("room-12").await;
    let (ride, _) = api.agreed(&hotel, "room-12").await;
    api.call(&format!("POST {ride}/cancel")).await;
    api.until(&format!("GET {ride}"), |ride| ride["state"] == "cancelled").await;
    assert_eq!(api.call("GET statement").await["items"], json!([]));
}

#[test]
fn the_committed_document_is_the_programs() {
    let (printed, _) = texts(&Place::new("fleet-document").run(&["fleet", "--openapi"]));
    let committed =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/fleet-openapi.json"));
    assert!(printed == committed.unwrap(), "run: hailmesh fleet --openapi > docs/fleet-openapi.json");
}
