//! The backend of the guide runs unchanged against a real fleet and a simulated one.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use sqlx::ConnectOptions as _;
use sqlx::sqlite::SqliteConnectOptions;

use super::{Api, LONG_FIXES, items, start, start_hotel, word};
use crate::process::{Node, Place};
use crate::store_moves::shell;

const BACKEND: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/examples/fleet/backend.py");

/// Starts the backend, perhaps through another program.
pub(super) fn spawn(place: &Place, through: &[String], url: &str, token: &Path, trackers: &Value) -> Node {
    fs::write(place.path("trackers.json"), trackers.to_string()).unwrap();
    let words = [through, &[env!("PYTHON").to_owned()]].concat();
    let mut python = Command::new(&words[0]);
    python.args(&words[1..]).args([BACKEND, url]).arg(token);
    python.args(["trackers.json", "books.sqlite"].map(|name| place.path(name)));
    Node::spawn(python)
}

/// A guest at `door` gets the nearer of two cars. The test plays the drivers' app.
async fn serve_a_guest(place: &Place, fleet: &Api, hotel: &Api, [lat, lon]: [f64; 2]) {
    let (door, far) = (json!({ "lat": lat, "lon": lon }), json!({ "lat": lat + 0.012, "lon": lon }));
    let trackers = json!({ "17": { "plate": "HM 17", "fix": door }, "18": { "plate": "HM 18", "fix": far } });
    fs::write(place.path("token"), &fleet.token).unwrap();
    let backend = spawn(place, &[], &fleet.url, &place.path("token"), &trackers);
    hotel.until("GET offers", |offers| items(offers).len() == 2).await;
    let trip = json!({ "from": door, "to": { "lat": lat + 0.001, "lon": lon } });
    hotel.send("PUT orders/guest", json!({ "trip": trip })).await;
    fleet.drive(hotel, &fleet.agreed(hotel, "guest").await).await;
    backend.wait_stdout(|line| line.starts_with("car 17: ride") && line.ends_with("is completed"));
    let statement = fleet.call("GET statement").await;
    assert_eq!((items(&statement).len(), word(&statement["items"][0]["plate"])), (1, "HM 17"));
}

#[tokio::test]
async fn the_backend_serves_a_guest_with_a_real_fleet() {
    let place = Place::of_new_user("fleet-backend");
    let (_fleet, api) = start(&place, &[]);
    let (_hotel, hotel) = start_hotel(&place, &api).await;
    serve_a_guest(&place, &api, &hotel, [40.759, -73.9845]).await;
}

#[tokio::test]
async fn a_restored_fleet_does_not_know_how_a_ride_has_ended_and_the_backend_keeps_its_own_row() {
    let place = Place::of_new_user("fleet-restored");
    let (fleet, api) = start(&place, &LONG_FIXES);
    let (_hotel, hotel) = start_hotel(&place, &api).await;
    api.add_car("17").await;
    api.locate(&["17"]).await;
    hotel.order("1").await;
    let ride = api.agreed(&hotel, "1").await;
    assert_eq!(fleet.terminate(), Some(0));
    shell(&place, "cp -a data/hailmesh/fleet backup");
    let read_feed_until = |api: &Api, state: &str| {
        let backend = spawn(&place, &[], &api.url, &place.home("fleet").join("api-token"), &json!({}));
        backend.wait_stdout(|line| line.ends_with(state));
        backend.kill();
    };
    let (fleet, api) = start(&place, &[]);
    api.drive(&hotel, &ride).await;
    read_feed_until(&api, "is completed");
    assert_eq!(fleet.terminate(), Some(0));

    shell(&place, "rm -r data/hailmesh/fleet; mv backup data/hailmesh/fleet");
    place.json(0, &["store", "forget", "--role", "fleet"]);
    let (fleet, api) = start(&place, &[]);
    assert!(fleet.stderr().contains("journal is not that of the last run"), "{}", fleet.stderr());
    let entry = api.wait_item("feed", |entry| entry["state"] == "unknown").await;
    assert!(entry["agreement"].is_string() && entry["signed"].is_null(), "{entry}");
    let statement = api.call("GET statement").await;
    let [row] = items(&statement) else { panic!("{statement}") };
    assert!(row["state"] == "unknown" && row["total"].is_null() && row["tip"].is_null(), "{row}");
    read_feed_until(&api, "is unknown");
    let books = SqliteConnectOptions::new().filename(place.path("books.sqlite")).connect().await;
    let rows = sqlx::query_as("SELECT state, signed FROM rides").fetch_all(&mut books.unwrap()).await;
    let rows: Vec<(String, i64)> = rows.unwrap();
    assert_eq!(rows, [("completed".to_owned(), 500)]);
}

pub(super) async fn open_city(place: &Place, flags: &[&str]) -> (Node, [Api; 3]) {
    let server = place.start(&[&["sim", "serve", "--json", "--fleet=0", "--loss=0"], flags].concat());
    let city = Api::of_json(&serde_json::from_str(&server.wait_stdout(|_| true)).unwrap());
    let add = async |role: &str| {
        let node = json!({ "name": role, "role": role, "at": { "lat": 40.018, "lon": -73.965 } });
        Api::of_json(&city.send("POST nodes", node).await)
    };
    let (fleet, hotel) = (add("fleet").await, add("rider").await);
    (server, [city, fleet, hotel])
}

#[tokio::test]
async fn the_backend_serves_a_guest_with_a_simulated_fleet() {
    let place = Place::new("fleet-simulated");
    let (_server, [city, fleet, hotel]) = open_city(&place, &["--no-riders", "--speed=2"]).await;
    serve_a_guest(&place, &fleet, &hotel, [40.018, -73.965]).await;
    assert_eq!(city.call("GET report").await["safety_faults"], json!([]));
}

#[tokio::test]
async fn a_simulated_fleet_pauses_by_the_clock_of_the_city_and_carries_its_riders_through_a_restart() {
    let place = Place::new("fleet-city");
    let (_server, [city, fleet, _]) = open_city(&place, &[]).await;
    let advance = async |ms: u32| city.send("POST clock/advance", json!({ "ms": ms })).await;
    let fix = json!({ "items": [{ "car": "17", "lat": 40.02, "lon": -73.96 }] });
    fleet.add_car("17").await;
    advance(60_000).await;
    let types: Vec<_> =
        items(&fleet.call("GET events/page").await).iter().map(|it| it["type"].clone()).collect();
    assert!(!types.contains(&json!("offer_published")), "{types:?}");
    fleet.send("PUT cars/17", json!({ "accept": "ask" })).await;
    fleet.send("PUT positions", fix.clone()).await;
    advance(149_000).await;
    let car = fleet.call("GET cars/17").await;
    assert_eq!((&car["offered"], &car["position_age_ms"]), (&json!(true), &json!(149_000)), "{car}");
    advance(2_000).await;
    let car = fleet.call("GET cars/17").await;
    assert_eq!((&car["state"], &car["offered"]), (&json!("paused"), &json!(false)), "{car}");

    fleet.send("PUT cars/17", json!({ "accept": "auto" })).await;
    let mut feed = Value::Null;
    for _ in 0..200 {
        fleet.send("PUT positions", fix.clone()).await;
        advance(5_000).await;
        feed = fleet.call("GET feed").await;
        if items(&feed).last().is_some_and(|entry| entry["state"] == "en_route") {
            break;
        }
    }
    let id = word(&items(&feed).last().expect("a rider comes")["ride_id"]);
    city.call("POST nodes/fleet/restart").await;
    let pickup = fleet.call(&format!("GET cars/17/rides/{id}")).await["pickup"].take();
    let drive = city.send("POST nodes/fleet.17/drive", json!({ "to": pickup })).await;
    city.send("POST clock/advance", drive).await;
    fleet.call(&format!("POST cars/17/rides/{id}/arrive")).await;
    let code = city.call(&format!("POST nodes/fleet.17/rides/{id}/ask-code")).await["code"].take();
    fleet.send(&format!("POST cars/17/rides/{id}/board"), json!({ "code": code })).await;
    let whole = super::restarts::whole_feed(&fleet, &["17"]).await;
    assert_eq!(
        (&whole["feed_id"], &items(&whole).last().unwrap()["state"]),
        (&feed["feed_id"], &json!("in_progress"))
    );
    assert_eq!(city.call("GET report").await["safety_faults"], json!([]));
}

#[tokio::test]
async fn a_real_and_a_simulated_fleet_refuse_the_prices_that_the_terminal_refuses() {
    let place = Place::of_new_user("fleet-prices");
    let (_fleet, real) = start(&place, &[]);
    let (_server, [_, simulated, _]) = open_city(&place, &["--no-riders"]).await;
    for fleet in [real, simulated] {
        let usual = fleet.add_car("17").await["offer"].take();
        let whole_units = json!({ "base": 4, "per_km": 2, "per_min": 0, "minimum": 6 });
        for (tariff, status, words) in [
            (whole_units.clone(), 422, "base is 0.04 USD"),
            (json!({ "minimum": 60 }), 422, "counts the smallest unit: minimum is 0.60 USD"),
            (json!({ "cancel_fee": 5 }), 422, "cancel_fee is 0.05 USD"),
            (
                json!({ "base": 3.9 }),
                400,
                "tariff.base: expected a whole number of the currency's smallest unit",
            ),
        ] {
            for line in ["PUT cars/17", "PUT cars/17/offer", "PUT cars/18"] {
                fleet.refuses(line, json!({ "tariff": tariff }), status, words).await;
            }
        }
        let cars = fleet.call("GET cars").await;
        assert_eq!(Vec::from_iter(items(&cars).iter().map(|car| &car["offer"])), [&usual]);
        let confirmed =
            fleet.send("PUT cars/17?sure=true", json!({ "tariff": whole_units })).await["offer"].take();
        assert_eq!(confirmed["tariff"]["base"], 4);
        assert_eq!(
            fleet.send("PUT cars/17", confirmed.clone()).await["offer"],
            confirmed,
            "it can be sent back"
        );
    }
}
