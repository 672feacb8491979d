//! A home's one store: moving it, and what happens when it is copied, swapped or lost.

use std::fs;
use std::process::Command;

use hailmesh::client::Client;
use hailmesh_tests::process::Signal;
use serde_json::{Value, json};
use sqlx::{Connection as _, PgConnection};

use crate::orders::order;
use crate::process::{FROM, Node, Place, TO, text, texts};
use crate::server::{PASSWORD, Server};
use crate::store_copies::list_earlier_store;

pub(crate) const TARIFF: [&str; 2] = ["--tariff", "base=3.25,km=0.95,min=0.20,minimum=12.00,currency=EUR"];

/// Runs a line of the shell in the place's folder. `$D` is the driver's home.
pub(crate) fn shell(place: &Place, line: &str) {
    let mut shell = Command::new("sh");
    shell.args(["-c", line]).env("D", place.home("driver")).current_dir(place.path(""));
    assert!(shell.status().unwrap().success(), "{line}");
}

/// A new rider orders this driver. Returns its place, its node and its ride.
pub(crate) fn book(driver: &Place) -> (Place, Node, Value) {
    let invite = driver.json(0, &["--home", &text(&driver.home("driver")), "invite"])["invite"].take();
    let place = Place::new("stores");
    let rider = place.node(&["rider", "--at", FROM, "--bootstrap", invite.as_str().unwrap()]);
    place.wait_offer(&place.home("rider"));
    place.json(0, &["ride", "request", "--from", FROM, "--to", TO, "--passenger", "Guest of honour"]);
    let ride = place.newest(&place.home("rider"));
    assert!(ride["agreement"].is_string() && ride["counterparty"].is_string(), "{ride}");
    (place, rider, ride)
}

/// Takes the booked ride to its end, for 12.00.
pub(crate) fn finish(driver: &Place, rider: &Place) {
    driver.board(rider);
    driver.json(0, &["ride", "complete"]);
    rider.accept_bill();
    let home = driver.home("driver");
    driver.wait_state(&home, driver.newest(&home)["ride_id"].as_str().unwrap(), "completed");
    driver.json(0, &["here", FROM]);
}

/// The driver's fares of all time in cents, or its refusal.
pub(crate) fn earned(place: &Place) -> Result<usize, String> {
    let output = place.run(&["statement", "--from", "2020-01-01"]);
    let (table, refusal) = texts(&output);
    let export = place.run(&["--home", &text(&place.home("driver")), "export", "--from", "2020-01-01"]);
    assert_eq!(export.status.success(), output.status.success(), "an export is whole or refused too");
    if output.status.success() { Ok(1_200 * table.matches(",fare,").count()) } else { Err(refusal) }
}

pub(crate) fn driver(place: &Place, more: &[&str]) -> Node {
    place.driver(&[&TARIFF, more].concat())
}

/// A place whose driver has had one ride, and runs.
pub(crate) fn after_a_ride(more: &[&str]) -> (Place, Node) {
    let place = Place::new("stores");
    let node = driver(&place, more);
    finish(&place, &book(&place).0);
    (place, node)
}

pub(crate) fn is_open(place: &Place) -> bool {
    place.newest(&place.home("driver"))["state"] == "en_route"
}

pub(crate) fn doctor(place: &Place) -> String {
    texts(&place.run(&["doctor", "--no-mdns"])).0
}

fn has_name(place: &Place, path: &str) -> bool {
    let found =
        Command::new("sh").args(["-c", "grep -rqsa 'Guest of' \"$0\"*"]).arg(place.path(path)).status();
    found.unwrap().success()
}

/// Moves a driver with an ended and an open ride through these stores, and then home.
fn assert_journal_follows(mut place: Place, stores: &[&str]) {
    place.go_through(&["env", &format!("PGPASSWORD={PASSWORD}")]);
    let mut node = driver(&place, &[]);
    finish(&place, &book(&place).0);
    let _open = book(&place);
    place.wait_state(
        &place.home("driver"),
        place.newest(&place.home("driver"))["ride_id"].as_str().unwrap(),
        "en_route",
    );
    for store in stores.iter().chain(&["home"]) {
        node.kill();
        let flag: &[&str] = if *store == "home" { &[] } else { &["--store", store] };
        assert!(place.refused(7, &[&["driver"], flag].concat()).contains("hailmesh store move"));
        assert!(place.refused(0, &["store", "move", store]).contains("copied 2 of 2"));
        node = driver(&place, flag);
        assert!(!node.stderr().contains("keys") && is_open(&place), "{}", node.stderr());
        assert_eq!(earned(&place), Ok(1_200));
    }
    assert!(has_name(&place, "data") && !has_name(&place, "disk"));
}

#[test]
fn a_journal_moves_between_files_with_its_rides_and_keys() {
    assert_journal_follows(Place::new("stores"), &["sqlite:disk/a.db", "sqlite:disk/b.db"]);
}

#[tokio::test]
#[cfg_attr(lacks = "initdb", ignore = "needs initdb and postgres")]
async fn a_journal_moves_into_postgres_and_out_of_it() {
    let server = Server::private().await;
    assert_journal_follows(Place::new("stores"), &[&server.url, "sqlite:disk/a.db", &server.url]);
}

#[tokio::test]
async fn orders_and_the_feed_move_out_of_memory() {
    let place = Place::new("stores");
    let feed = async || {
        let (client, _) = Client::open(&place.home("rider")).await.unwrap();
        client.get::<Value>("/v1/feed").await.unwrap()["items"].take()
    };
    let first = place.node(&["rider", "--store", "memory"]);
    order(&place, "a");
    place.json(0, &["order", "cancel", "a"]);
    let before = feed().await;
    first.kill();
    place.json(0, &["store", "move", "home"]);
    let _second = place.node(&["rider"]);
    assert_eq!((order(&place, "a")["order_state"].take(), feed().await), (json!("cancelled"), before));
}

#[test]
fn a_start_waits_for_its_disk_and_creates_nothing() {
    let store = ["--store", "sqlite:disk/a.db"];
    let (place, node) = after_a_ride(&store);
    node.kill();
    assert!(doctor(&place).contains("a.db") && place.refused(7, &["driver"]).contains("--store sqlite:"));
    shell(&place, "mv disk away; mkdir disk");
    assert!(place.refused(1, &[&["driver"][..], &store].concat()).contains("store forget"));
    assert!(doctor(&place).contains("is missing"));
    shell(&place, "rmdir disk; mv away disk");
    let _node = driver(&place, &store);
    assert_eq!(earned(&place), Ok(1_200));
}

#[test]
fn an_older_journal_is_refused_until_its_loss_is_accepted_and_then_gives_new_keys() {
    for slip in [
        "rm -r $D; cp -a copy $D",
        "rm $D/*-wal; cp -a copy/. $D",
        "cp copy/hailmesh.db $D; rm $D/*-wal",
        "rm $D/*-wal",
    ] {
        let (place, node) = after_a_ride(&[]);
        node.terminate();
        shell(&place, "cp -a $D copy");
        let node = driver(&place, &[]);
        let (rider, _node, ride) = book(&place);
        finish(&place, &rider);
        node.kill();
        shell(&place, slip);

        assert!(place.refused(1, &["driver", "--no-mdns"]).contains("store forget"), "{slip}");
        place.json(0, &["store", "forget"]);
        let node = driver(&place, &[]);
        assert!(node.stderr().contains("takes new keys"), "{slip}: {}", node.stderr());
        assert_eq!(earned(&place), Ok(1_200), "{slip}");
        assert_ne!(book(&place).2["counterparty"], ride["counterparty"]);
    }
}

#[test]
fn the_newest_journal_can_be_put_back_after_an_older_one_was_refused() {
    let place = Place::new("stores");
    driver(&place, &[]).terminate();
    shell(&place, "cp $D/hailmesh.db older.db");
    let node = driver(&place, &[]);
    let (rider, _node, ride) = book(&place);
    rider.wait_state(&rider.home("rider"), ride["ride_id"].as_str().unwrap(), "en_route");
    node.terminate();
    shell(&place, "cp $D/hailmesh.db newest.db; cp older.db $D/hailmesh.db");
    assert!(place.refused(1, &["driver", "--no-mdns"]).contains("Put the newest files back"));
    shell(&place, "cp newest.db $D/hailmesh.db");
    let _node = driver(&place, &[]);
    assert!(is_open(&place));
}

#[test]
fn a_renamed_or_adopted_home_keeps_its_open_ride() {
    let place = Place::new("stores");
    let node = driver(&place, &[]);
    let (rider, _node, ride) = book(&place);
    rider.wait_state(&rider.home("rider"), ride["ride_id"].as_str().unwrap(), "en_route");
    node.kill();
    shell(&place, "mv $D renamed");
    let node = place.node(&["--home", "renamed", "driver"]);
    assert!(!node.stderr().contains("keys"), "{}", node.stderr());
    node.kill();
    shell(&place, "cp -a renamed $D; rm -r renamed");
    assert!(doctor(&place).contains("store adopt"));
    assert!(place.refused(1, &["store", "move", "sqlite:a.db"]).contains("is a copy"));
    place.json(0, &["store", "adopt"]);
    let _node = driver(&place, &[]);
    assert!(is_open(&place));
}

async fn assert_stops_signing(place: &Place) {
    let (client, _) = Client::open(&place.home("driver")).await.unwrap();
    assert!(client.get::<Value>("/readyz").await.unwrap_err().message.contains("lost its journal"));
    assert!(texts(&place.run(&["status"])).0.contains("lost its journal"));
    assert!(!place.run(&["doctor", "--no-mdns"]).status.success());
}

#[tokio::test]
async fn a_node_whose_files_are_deleted_stops_signing() {
    let place = Place::new("stores");
    let node = driver(&place, &[]);
    shell(&place, "rm $D/hailmesh.db*");
    node.wait_line("is missing");
    assert_stops_signing(&place).await;
}

#[tokio::test]
#[cfg_attr(lacks = "initdb", ignore = "needs initdb and postgres")]
async fn a_node_creates_nothing_in_a_server_that_has_come_back_empty() {
    let (server, place) = (Server::private().await, Place::new("stores"));
    let node = driver(&place, &["--store", &server.url]);
    let mut admin = PgConnection::connect(&server.url).await.unwrap();
    let schemas = "SELECT nspname::text FROM pg_namespace WHERE nspname LIKE 'hailmesh%'";
    let schema: String = sqlx::query_scalar(schemas).fetch_one(&mut admin).await.unwrap();
    let empty = format!(
        "DROP SCHEMA {schema} CASCADE; SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'hailmesh'"
    );
    sqlx::raw_sql(sqlx::AssertSqlSafe(empty)).execute(&mut admin).await.unwrap();
    node.wait_line("is missing");
    assert_stops_signing(&place).await;
    node.kill();
    assert!(place.refused(1, &["driver", "--store", &server.url]).contains("is missing"));
    assert!(sqlx::query(schemas).fetch_all(&mut admin).await.unwrap().is_empty());
}

#[tokio::test]
#[cfg_attr(lacks = "initdb", ignore = "needs initdb and postgres")]
async fn a_node_whose_journal_another_has_taken_stops_signing() {
    let (server, place) = (Server::private().await, Place::new("stores"));
    let node = driver(&place, &["--store", &server.url]);
    node.signal(Signal::Stop);
    shell(&place, "cp -a $D copy");
    let mut admin = PgConnection::connect(&server.url).await.unwrap();
    let cut =
        "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE application_name = 'hailmesh'";
    sqlx::raw_sql(cut).execute(&mut admin).await.unwrap();
    place.json(0, &["store", "adopt", "--home", "copy"]);
    driver(&place, &["--home", "copy", "--store", &server.url]).terminate();
    node.signal(Signal::Continue);
    node.wait_line("another node has used it");
    assert_stops_signing(&place).await;
}

/// The record is rewritten in version 1, as it is after a change of the store.
#[test]
fn the_rides_in_an_earlier_store_are_taken_in() {
    let (place, node) = after_a_ride(&["--store", "sqlite:disk/a.db"]);
    let _open = book(&place);
    node.terminate();
    shell(&place, "mv disk away");
    place.json(0, &["store", "forget"]);
    let node = driver(&place, &[]);
    finish(&place, &book(&place).0);
    node.terminate();
    list_earlier_store(&place, "disk/a.db");

    let node = driver(&place, &[]);
    assert!(earned(&place).is_err() && place.refused(1, &["erase", "--all"]).contains("store clear"));
    node.terminate();
    shell(&place, "mv away disk");
    let node = driver(&place, &[]);
    assert_eq!(earned(&place), Ok(2_400));
    assert!(place.refused(1, &["erase", "--all"]).contains("store clear"));
    node.terminate();
    place.json(0, &["store", "clear"]);
    let _node = driver(&place, &[]);
    place.json(0, &["erase", "--all"]);
    assert!(!has_name(&place, ""));
}

#[test]
fn a_damaged_file_stops_the_start_and_stays() {
    let place = Place::new("stores");
    driver(&place, &[]).terminate();
    let names = "me payee hours preferences start shift heading drivers revocations member complaints bookings sessions";
    for name in names
        .split(' ')
        .map(|name| format!("{name}.json"))
        .chain(["stores.jsonl", "host-mark", "ports"].map(str::to_owned))
    {
        let path = place.home("driver").join(&name);
        fs::write(&path, "{\"secret").unwrap();
        let refusal = place.refused_by_any(&["driver"]);
        assert!(
            refusal.contains(&name) && refusal.contains("move it") && !refusal.contains("secret"),
            "{refusal}"
        );
        assert!(doctor(&place).contains(&name));
        assert_eq!(fs::read(&path).unwrap(), b"{\"secret");
        fs::remove_file(path).unwrap();
    }
    driver(&place, &[]);
}

#[test]
fn a_map_that_cannot_be_read_stops_the_start() {
    let place = Place::new("stores");
    driver(&place, &[]).terminate();
    fs::write(place.home("driver").join("town.map"), "half a map").unwrap();
    let refusal = place.refused(7, &["driver"]);
    assert!(refusal.contains("town.map") && refusal.contains("map import"), "{refusal}");
}

#[tokio::test]
async fn a_restart_keeps_the_hidden_home_and_the_limit_of_a_heartbeat() {
    let place = Place::new("stores");
    let client = async || Client::open(&place.home("driver")).await.unwrap().0;
    let state = async || client().await.get::<Value>("/v1/state").await.unwrap();
    let node = driver(&place, &[]);
    place.json(0, &["here", TO]);
    let hidden = || {
        serde_json::from_slice::<Value>(&fs::read(place.home("driver").join("shift.json")).unwrap()).unwrap()
            ["starts"]
            .take()
    };
    let first = hidden()[0].take();
    node.kill();
    let node = place.node(&["driver", "-v", "--at", "40.70,-74.01"]);
    place.json(0, &["here", "40.70,-74.01"]);
    assert!(first.is_array() && hidden()[0] != first && hidden().as_array().unwrap().contains(&first));

    client().await.post::<Value>("/v1/offer/attended?within_ms=1500", &json!({})).await.unwrap();
    node.kill();
    let node = place.node(&["driver", "-v"]);
    if state().await["state"] != "offline" {
        node.wait_line("app is silent");
    }
    node.kill();
    let _node = place.node(&["driver"]);
    assert_eq!(state().await["state"], "offline");
}

#[test]
fn a_block_without_issuers_is_refused() {
    let place = Place::new("stores");
    let _node = driver(&place, &[]);
    let (rider, _node, ride) = book(&place);
    assert!(
        rider.refused(1, &["drivers", "block", ride["counterparty"].as_str().unwrap()]).contains("no effect")
    );
}

#[tokio::test]
#[cfg_attr(lacks = "initdb", ignore = "needs initdb and postgres")]
async fn the_first_order_works_after_the_server_has_restarted_or_ended_an_idle_session() {
    let mut server = Server::private().await;
    let place = Place::new("restart");
    let rider = place.node(&["rider", "-v", "--store", &server.url]);
    order(&place, "before");
    place.json(0, &["order", "cancel", "before"]);
    server.crash();
    server.restart().await;
    assert_eq!(order(&place, "restarted")["order_state"], "searching");
    place.json(0, &["order", "cancel", "restarted"]);

    let mut admin = PgConnection::connect(&server.url).await.unwrap();
    let end =
        "SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE application_name = 'hailmesh'";
    sqlx::raw_sql(end).execute(&mut admin).await.unwrap();
    assert_eq!(order(&place, "idle")["order_state"], "searching");
    rider.kill();
}

#[tokio::test]
#[cfg_attr(lacks = "initdb", ignore = "needs initdb and postgres")]
async fn an_idle_node_takes_its_lock_again_after_a_restart_of_the_server() {
    let mut server = Server::private().await;
    let place = Place::new("idle");
    let rider = place.node(&["rider", "-v", "--store", &server.url]);
    server.crash();
    server.restart().await;
    rider.wait_line("connected again");
}
