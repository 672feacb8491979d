//! Orders and the feed in the journal of a real node: earlier files, another home, damage and erasure.

use std::fs;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::Path;
use std::process::Command;

use hailmesh::client::Client;
use serde_json::Value;
use sqlx::{Connection as _, PgConnection};

use crate::orders::{order, wait_feed};
use crate::process::{FROM, Place, TO, get, text, texts};
use crate::server::Server;
use crate::store_moves::shell;
use crate::upgrade::{assert_holds, fixture, unpack};

async fn read(home: &Path, path: &str) -> Value {
    let (client, _) = Client::open(home).await.expect("the node runs");
    client.get(path).await.expect("an answer")
}

#[tokio::test]
async fn order_files_are_taken_over_once_although_the_node_dies_before_it_removes_them() {
    let place = Place::new("fixture");
    unpack(&place, "5c3be22", "orders");
    let expected: Value =
        serde_json::from_slice(&fs::read(place.path("orders/expected.json")).unwrap()).unwrap();
    let home = place.path("orders/hotel");
    let mut feed_ids = Vec::new();
    for _ in 0..2 {
        let node = place.node(&["--home", &text(&home), "rider"]);
        let feed = read(&home, "/v1/feed").await;
        assert_eq!(feed["has_gap"], false);
        for (index, entry) in expected["feeds"]["hotel"].as_array().unwrap().iter().enumerate() {
            for field in ["number", "at", "ride_id", "order_key", "order_state", "boarding_code", "signed"] {
                assert_holds(&feed["items"][index][field], &entry[field], field);
            }
        }
        feed_ids.push(feed["feed_id"].clone());
        for (key, stored) in expected["orders"].as_object().unwrap() {
            let found = read(&home, &format!("/v1/orders/{key}")).await;
            assert_eq!(found["deadline"], stored["deadline"], "{key}");
            // The recorded deadlines of the two open orders have passed.
            if !["firm", "searching"].contains(&key.as_str()) {
                assert_eq!(found["order_state"], stored["order_state"], "{key}");
            }
        }
        node.kill();
        assert_eq!(fs::read_dir(home.join("orders")).into_iter().flatten().count(), 0);
        let mut tar = Command::new("tar");
        tar.args(["--no-same-owner", "-xpzf"])
            .arg(fixture("5c3be22", "orders.tar.gz"))
            .arg("orders/hotel/orders");
        assert!(tar.current_dir(place.path("")).status().unwrap().success());
    }
    assert_eq!(feed_ids[0], feed_ids[1]);
}

#[tokio::test]
async fn damaged_orders_fail_the_health_checks_and_are_kept() {
    let place = Place::new("fixture");
    unpack(&place, "5c3be22", "orders");
    let home = place.path("orders/hotel");
    fs::write(home.join("orders/current.json"), "{").unwrap();
    let _node = place.node(&["--home", &text(&home), "rider"]);
    let (client, _) = Client::open(&home).await.unwrap();
    assert!(get(&client.file().url, "", "/readyz").contains("these checks fail: orders"));
    let (report, _) = texts(&place.run(&["--home", &text(&home), "doctor", "--no-mdns"]));
    assert!(report.contains("current.json"), "{report}");
    assert!(home.join("orders/feed-0.json").exists());
    let token = fs::read_to_string(home.join("api-token")).unwrap();
    let refusal = get(&client.file().url, token.trim(), "/v1/orders/any");
    assert!(refusal.contains(r#""code":"store_unavailable""#), "{refusal}");
    // A request still reaches the market, which refuses it because of the home's open ride.
    let (_, error) =
        texts(&place.run(&["--home", &text(&home), "ride", "request", "--from", "40.7590,-73.9845"]));
    assert!(error.contains("another ride is under way"), "{error}");
}

#[test]
fn an_older_journal_takes_no_order_until_its_loss_is_accepted() {
    let place = Place::new("lost-order");
    place.node(&["rider"]).terminate();
    shell(&place, "mkdir old && cp data/hailmesh/rider/hailmesh.db* old");
    let rider = place.node(&["rider"]);
    order(&place, "guest");
    rider.terminate();
    shell(&place, "rm data/hailmesh/rider/hailmesh.db* && cp old/* data/hailmesh/rider");
    assert!(place.refused(1, &["rider", "--no-mdns"]).contains("store forget"));
    place.json(0, &["store", "forget"]);
    let _rider = place.node(&["rider"]);
    assert_eq!(order(&place, "guest")["order_state"], "searching");
}

#[test]
fn the_key_of_an_order_whose_write_is_lost_is_refused() {
    let place = Place::new("lost-write");
    let rider = place.node(&["rider"]);
    shell(&place, "mkdir old && cp data/hailmesh/rider/hailmesh.db* old");
    order(&place, "guest");
    rider.kill();
    shell(&place, "cp old/* data/hailmesh/rider");
    let _rider = place.node(&["rider"]);
    let again = ["order", "place", "guest", "--from", FROM, "--to", TO];
    assert!(place.refused(1, &again).contains("has lost the newest state of the order"));
    assert_eq!(order(&place, "other")["order_state"], "searching");
}

#[tokio::test]
#[cfg_attr(lacks = "initdb", ignore = "needs initdb and postgres")]
async fn a_new_home_on_postgres_knows_every_order_and_sends_no_second_car() {
    let server = Server::private().await;
    let place = Place::new("moved");
    let home = place.home("rider");
    let _driver = place.driver(&[]);
    let rider = place.rider(&["--store", &server.url]);
    order(&place, "firm");
    wait_feed(&place, "order firm: firm");
    let ride = order(&place, "firm")["ride"]["ride_id"].take();
    order(&place, "cancelled");
    place.json(0, &["order", "cancel", "cancelled"]);
    order(&place, "searching");
    let feed = read(&home, "/v1/feed").await;
    rider.kill();

    fs::rename(&home, place.path("lost")).unwrap();
    fs::DirBuilder::new().mode(0o700).create(&home).unwrap();
    fs::copy(place.path("lost/identity.key"), home.join("identity.key")).unwrap();
    let _rider = place.rider(&["--store", &server.url]);
    let invite = place.json(0, &["--home", &text(&home), "invite"])["invite"].take();
    let _free_cars = ["second", "third"].map(|name| {
        place.driver(&["--home", &text(&place.path(name)), "--bootstrap", invite.as_str().unwrap()])
    });
    wait_feed(&place, "order searching: firm");
    let kept = order(&place, "firm");
    assert_eq!([&kept["order_state"], &kept["order_reason"]], ["firm", "journal_restored"]);
    assert_eq!(kept["ride"]["ride_id"], ride);
    assert_eq!(order(&place, "cancelled")["order_state"], "cancelled");
    for (feed_id, has_gap) in [(feed["feed_id"].as_str().unwrap(), false), ("another", true)] {
        let page = read(&home, &format!("/v1/feed?after={}&feed_id={feed_id}", feed["next"])).await;
        assert_eq!(page["has_gap"], has_gap);
    }
}

#[tokio::test]
#[cfg_attr(lacks = "initdb", ignore = "needs initdb and postgres")]
async fn a_database_in_latin_1_keeps_any_name_over_a_restart() {
    const NAME: &str = "Łukasz 王 🚕";
    let server = Server::private().await;
    let mut admin = PgConnection::connect(&server.url).await.unwrap();
    let create = "CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0";
    sqlx::raw_sql(create).execute(&mut admin).await.unwrap();
    let url = format!("{}&dbname=latin", server.url);
    let place = Place::new("latin");
    let rider = place.node(&["rider", "--store", &url]);
    place.json(0, &["order", "place", "guest", "--passenger", NAME, "--from", FROM, "--to", TO]);
    rider.kill();

    let _driver = place.driver(&[]);
    let _rider = place.rider(&["--store", &url]);
    wait_feed(&place, "order guest: firm");
    assert!(place.json(0, &["order", "show", "guest"]).to_string().contains(NAME));
}

#[test]
fn orders_outlast_a_journal_in_memory_and_call_no_second_car() {
    let place = Place::new("memory");
    let _driver = place.driver(&[]);
    let rider = place.rider(&["--store", "memory"]);
    order(&place, "firm");
    wait_feed(&place, "order firm: firm");
    order(&place, "cancelled");
    place.json(0, &["order", "cancel", "cancelled"]);
    let searching = order(&place, "searching");
    rider.kill();

    let _rider = place.rider(&["--store", "memory"]);
    wait_feed(&place, "order firm: failed");
    assert_eq!(order(&place, "firm")["order_reason"], "journal_restored");
    assert_eq!(order(&place, "cancelled")["order_state"], "cancelled");
    assert_eq!(order(&place, "searching")["deadline"], searching["deadline"]);
}

#[test]
fn a_journal_in_memory_takes_over_order_files_once() {
    let place = Place::new("fixture");
    unpack(&place, "5c3be22", "orders");
    let home = text(&place.path("orders/hotel"));
    fs::remove_file(place.path("orders/hotel/hailmesh.db")).unwrap();
    let _unless_absent = fs::remove_file(place.path("orders/hotel/hailmesh.db-wal"));
    for _ in 0..2 {
        let node = place.node(&["--home", &home, "rider", "--store", "memory"]);
        assert_eq!(
            place.json(0, &["--home", &home, "order", "show", "cancelled-3"])["order_state"],
            "cancelled"
        );
        node.kill();
        assert_eq!(fs::read_dir(place.path("orders/hotel/orders")).into_iter().flatten().count(), 0);
    }
}

#[tokio::test]
async fn order_files_outlast_a_refused_run_in_memory() {
    let place = Place::new("fixture");
    unpack(&place, "5c3be22", "orders");
    let home = text(&place.path("orders/hotel"));
    place.refused(7, &["--home", &home, "rider", "--store", "memory"]);
    let _node = place.node(&["--home", &home, "rider"]);
    assert_eq!(place.json(0, &["--home", &home, "order", "show", "cancelled-3"])["order_state"], "cancelled");
}

#[test]
fn a_damaged_file_of_orders_stops_the_start_and_is_kept() {
    let place = Place::new("damaged");
    place.node(&["rider", "--store", "memory"]).terminate();
    let file = place.home("rider").join("orders.db");
    fs::write(&file, "damaged").unwrap();
    assert!(place.refused(1, &["rider", "--store", "memory"]).contains("orders.db is damaged"));
    let report = place.json(1, &["doctor", "--no-mdns"]).to_string();
    assert!(report.contains("orders.db is damaged") && fs::read(file).unwrap() == b"damaged", "{report}");
}

#[test]
fn erasing_leaves_no_passengers_name_in_the_home() {
    for store in [&[][..], &["--store", "memory"]] {
        let place = Place::new("erased");
        let home = text(&place.home("rider"));
        let _driver = place.driver(&[]);
        let _rider = place.rider(store);
        let is_stored = || Command::new("grep").args(["-rqa", "Guest of", &home]).status().unwrap().success();
        order(&place, "firm");
        wait_feed(&place, "order firm: firm");
        order(&place, "searching");
        assert!(is_stored());
        for key in ["searching", "firm"] {
            place.json(0, &["order", "cancel", key]);
        }
        place.json(0, &["--home", &home, "erase", "--all"]);
        assert!(!is_stored(), "{store:?}");
    }
}
