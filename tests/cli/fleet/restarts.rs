//! Kills, damage and copies of a fleet's home.

use std::fs;
use std::process::Command;

use serde_json::{Value, json};
use sqlx::sqlite::{SqliteConnectOptions, SqliteConnection};
use sqlx::{ConnectOptions as _, Connection as _};

use super::{Api, LONG_FIXES, TARIFF, items, start, start_hotel, word};
use crate::coop::people::until;
use crate::process::{Place, text, texts};
use crate::server::Server;
use crate::upgrade::files;

/// Waits until the fleet's feed holds each entry of these cars' own feeds once, and in order. Returns the feed.
pub(super) async fn whole_feed(api: &Api, cars: &[&str]) -> Value {
    let change = |entry: &Value| {
        let mut entry = entry.clone();
        entry
            .as_object_mut()
            .unwrap()
            .retain(|name, _| !["car", "driver", "number", "vehicle"].contains(&name.as_str()));
        entry
    };
    let both = async || {
        let (feed, mut own) = (api.call("GET feed").await, Vec::new());
        for car in cars {
            own.push(
                items(&api.call(&format!("GET cars/{car}/feed")).await)
                    .iter()
                    .map(change)
                    .collect::<Vec<_>>(),
            );
        }
        let of_car =
            |car: &&str| items(&feed).iter().filter(|it| it["car"] == *car).map(change).collect::<Vec<_>>();
        json!({ "own": own, "merged": cars.iter().map(of_car).collect::<Vec<_>>(), "feed": feed })
    };
    let feed = until(both, |both| both["own"] == both["merged"]).await["feed"].take();
    assert!(items(&feed).iter().zip(1..).all(|(entry, number)| entry["number"] == number), "{feed}");
    feed
}

#[tokio::test]
async fn the_feed_tells_each_change_once_although_the_fleet_is_killed_after_every_step() {
    kill_after_every_step(&LONG_FIXES).await;
}

#[tokio::test]
#[cfg_attr(any(lacks = "time", lacks = "initdb"), ignore = "slow; set HAILMESH_TEST_ALL=1; needs Postgres")]
async fn a_fleet_on_postgres_is_killed_after_every_step() {
    let server = Server::private().await;
    kill_after_every_step(&[&["--store", &server.url], &LONG_FIXES[..]].concat()).await;
}

async fn kill_after_every_step(flags: &[&str]) {
    let place = Place::of_new_user("fleet-kills");
    let (mut fleet, mut api) = start(&place, flags);
    let (_hotel, hotel) = start_hotel(&place, &api).await;
    for car in ["a", "b"] {
        api.add_car(car).await;
    }
    api.locate(&["a", "b"]).await;
    hotel.order("1").await;
    hotel.order("2").await;
    let rides = [api.agreed(&hotel, "1").await, api.agreed(&hotel, "2").await];
    let before = api.call("GET feed").await;
    for step in ["arrive", "board", "complete", "paid"] {
        for (ride, code) in &rides {
            let body = match step {
                "board" => json!({ "code": code }),
                "paid" => json!({ "method": "cash" }),
                _ => json!({}),
            };
            if step == "paid" {
                api.until(&format!("GET {ride}"), |ride| ride["state"] == "completed").await;
            }
            api.send(&format!("POST {ride}/{step}"), body).await;
        }
        // The car has stored the step, and its entry is on the way.
        fleet.kill();
        (fleet, api) = start(&place, flags);
        assert_eq!(api.call("GET cars/a").await["offered"], false, "no fix outlasts a restart");
    }
    for car in ["a", "b"] {
        api.wait_item("feed", |entry| entry["car"] == car && entry["paid"].is_object()).await;
    }
    let feed = whole_feed(&api, &["a", "b"]).await;
    assert_eq!(items(&feed)[..items(&before).len()], *items(&before));
    let rest =
        api.call(&format!("GET feed?after={}&feed_id={}", before["next"], word(&before["feed_id"]))).await;
    assert_eq!((&rest["has_gap"], items(&rest)), (&json!(false), &items(&feed)[items(&before).len()..]));
    assert_eq!(api.call("GET events/page?after=7").await["lagged"], json!({ "missed": 0 }));
}

/// Opens the journal of a fleet, as an operator's tool would.
async fn journal(place: &Place) -> SqliteConnection {
    SqliteConnectOptions::new().filename(place.home("fleet").join("hailmesh.db")).connect().await.unwrap()
}

#[tokio::test]
async fn a_restart_keeps_a_cars_own_prices_and_its_ended_shift_and_a_damaged_car_stops_no_other() {
    let place = Place::of_new_user("fleet-damage");
    let (fleet, api) = start(&place, &["--tariff", &format!("{TARIFF},surge=1500")]);
    for car in ["usual", "dear", "damaged"] {
        api.add_car(car).await;
    }
    api.send("PUT cars/dear", json!({ "tariff": { "base": 900 } })).await;
    api.call("DELETE cars/dear/offer").await;
    api.refuses("PUT cars/refused", json!({ "seats": 99 }), 422, "99").await;
    assert_eq!(fleet.terminate(), Some(0));
    let mut journal = journal(&place).await;
    let cars = "SELECT car FROM documents UNION SELECT car FROM keys WHERE car <> '-' ORDER BY car";
    let cars: Vec<String> = sqlx::query_scalar(cars).fetch_all(&mut journal).await.unwrap();
    assert_eq!(cars, ["damaged", "dear", "usual"]);
    let damage = "UPDATE documents SET bytes = CAST('!' || bytes AS BLOB) WHERE car = 'damaged' AND name = 'offer.json'";
    sqlx::query(damage).execute(&mut journal).await.unwrap();
    journal.close().await.unwrap();
    fs::create_dir_all(place.home("fleet").join("cars/usual-backup")).unwrap();

    let (fleet, api) = start(&place, &["--tariff", &TARIFF.replace("2.50,km=1.20", "3.00,km=1.40")]);
    api.locate(&["usual", "dear"]).await;
    let list = api.call("GET cars").await;
    let [damaged, dear, usual] = items(&list) else { panic!("{list}") };
    assert_eq!([damaged, dear, usual].map(|car| word(&car["state"])), ["failed", "offline", "free"]);
    let prices = |car: &Value| {
        ["base", "per_km", "surge"].map(|price| car["offer"]["tariff"][price].as_u64().unwrap())
    };
    assert_eq!([prices(usual), prices(dear)], [[300, 140, 1000], [900, 140, 1000]]);
    assert!(word(&damaged["problem"]).contains("offer.json") && damaged["open_rides"].is_null(), "{list}");
    api.refuses("GET cars/damaged/rides", json!({}), 503, "car damaged does not run").await;
    api.refuses("GET statement", json!({}), 409, "without=damaged").await;
    api.call("GET statement?without=damaged").await;
    let (checks, _) = texts(&place.run(&["--home", &text(&place.home("fleet")), "doctor", "--no-mdns"]));
    assert!(checks.contains("car damaged"), "{checks}");
    assert_eq!(fleet.terminate(), Some(0));

    let repair =
        "UPDATE documents SET bytes = substr(bytes, 2) WHERE car = 'damaged' AND name = 'offer.json'";
    let mut journal = self::journal(&place).await;
    sqlx::query(repair).execute(&mut journal).await.unwrap();
    journal.close().await.unwrap();
    let (_fleet, api) = start(&place, &[]);
    assert_eq!(api.call("GET cars/damaged").await["offer"]["vehicle"]["plate"], "HM damaged");
}

#[tokio::test]
async fn a_fleet_notices_a_copy_or_a_loss_of_its_journal_and_moves_as_a_whole() {
    let place = Place::of_new_user("fleet-copy");
    let (fleet, api) = start(&place, &LONG_FIXES);
    let (_hotel, hotel) = start_hotel(&place, &api).await;
    api.add_car("a").await;
    api.locate(&["a"]).await;
    hotel.order("1").await;
    api.drive(&hotel, &api.agreed(&hotel, "1").await).await;
    api.wait_item("feed", |entry| entry["signed"].is_object()).await;
    let (feed, key) = (whole_feed(&api, &["a"]).await, api.call("GET cars/a/node").await["key"].take());
    assert_eq!(fleet.terminate(), Some(0));
    let home = text(&place.home("fleet"));
    let copy_in_place = || {
        let script = r#"mv "$0" "$0.old" && cp -a "$0.old" "$0" && rm -r "$0.old""#;
        assert!(Command::new("sh").args(["-c", script, &home]).status().unwrap().success());
    };
    let go_on = format!("GET feed?after={}&feed_id={}", feed["next"], word(&feed["feed_id"]));

    copy_in_place();
    place.json(0, &["store", "adopt", "--role", "fleet"]);
    let (fleet, api) = start(&place, &[]);
    assert_eq!(api.call(&go_on).await["has_gap"], false);
    assert_eq!(api.call("GET cars/a/node").await["key"], key);
    assert_eq!(fleet.terminate(), Some(0));

    copy_in_place();
    let before = files(&home);
    let refusal = place.refused(1, &["fleet", "--no-mdns"]);
    assert!(refusal.contains("store adopt") && refusal.contains("store forget"), "{refusal}");
    assert!(files(&home) == before, "the refused start has changed the home");
    place.json(0, &["store", "forget", "--role", "fleet"]);
    let (fleet, api) = start(&place, &[]);
    assert_eq!(api.call(&go_on).await["has_gap"], true);
    assert_ne!(api.call("GET cars/a/node").await["key"], key);
    assert_eq!(whole_feed(&api, &["a"]).await["items"], feed["items"]);
    assert_eq!(fleet.terminate(), Some(0));

    fs::remove_file(place.home("fleet").join("hailmesh.db")).unwrap();
    assert!(place.refused(1, &["fleet", "--no-mdns"]).contains("is missing"));
    place.json(0, &["store", "forget", "--role", "fleet"]);
    let (_fleet, api) = start(&place, &[]);
    assert_eq!(api.call(&go_on).await["has_gap"], true);
    assert_eq!(api.call("GET cars").await["items"], json!([]));
}
