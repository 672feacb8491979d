//! A rider's orders when its store changes, is gone, or restarts.

use std::fs;
use std::process::Command;

use hailmesh::client::Client;
use serde_json::Value;
use sqlx::{Connection as _, PgConnection};

use crate::orders::{order, wait_feed};
use crate::process::{FROM, Node, Place, TO, text};
use crate::server::{PASSWORD, Server};

async fn feed(place: &Place) -> Value {
    let (client, _) = Client::open(&place.home("rider")).await.expect("the node runs");
    client.get("/v1/feed").await.expect("an answer")
}

fn state(place: &Place, key: &str) -> Value {
    place.json(0, &["order", "show", key])["order_state"].take()
}

fn refusal(place: &Place, key: &str) -> String {
    place.refused_by_any(&[
        "order",
        "place",
        key,
        "--passenger",
        &format!("Guest of {key}"),
        "--from",
        FROM,
        "--to",
        TO,
    ])
}

fn doctor(place: &Place) -> String {
    crate::process::texts(&place.run(&["doctor", "--no-mdns"])).0
}

fn rider(place: &Place, store: &str) -> Node {
    place.node(&["rider", "--store", store])
}

fn has_name(place: &Place, path: &str) -> bool {
    let found =
        Command::new("sh").args(["-c", "grep -rqa 'Guest of' \"$0\"*"]).arg(place.path(path)).status();
    found.unwrap().success()
}

/// Restarts a rider with each of these stores, which all must have its orders and its feed.
async fn assert_orders_follow(place: &Place, stores: &[&str]) {
    let mut feed_ids = Vec::new();
    for (run, store) in stores.iter().enumerate() {
        let rider = rider(place, store);
        if run == 0 {
            order(place, "cancelled");
            place.json(0, &["order", "cancel", "cancelled"]);
            order(place, "searching");
        }
        assert_eq!(order(place, "cancelled")["order_state"], "cancelled", "{store}");
        assert_eq!(state(place, "searching"), "searching", "{store}");
        feed_ids.push(feed(place).await["feed_id"].take());
        if run + 1 == stores.len() {
            place.json(0, &["order", "cancel", "searching"]);
            place.json(0, &["erase", "--all"]);
        }
        rider.kill();
    }
    assert!(feed_ids.iter().all(|id| *id == feed_ids[0]), "{feed_ids:?}");
    assert!(!has_name(place, "data"));
    place.json(0, &["store", "clear"]);
    assert!(!has_name(place, ""));
}

#[tokio::test]
async fn orders_follow_each_change_of_the_store_and_leave_no_name_in_the_home() {
    let place = Place::new("moving");
    let journal = format!("sqlite:{}", text(&place.home("rider").join("hailmesh.db")));
    let same_file = "sqlite:data/../other.db";
    assert_orders_follow(&place, &["memory", &journal, "memory", "sqlite:other.db", same_file, &journal])
        .await;
}

#[tokio::test]
#[cfg_attr(lacks = "initdb", ignore = "needs initdb and postgres")]
async fn orders_move_into_postgres_and_out_of_it() {
    let server = Server::private().await;
    let mut place = Place::new("moving");
    place.go_through(&["env", &format!("PGPASSWORD={PASSWORD}")]);
    assert_orders_follow(&place, &["memory", &server.url, "memory", &server.url, "sqlite:other.db"]).await;
}

#[tokio::test]
#[cfg_attr(lacks = "initdb", ignore = "needs initdb and postgres")]
async fn another_spelling_of_a_server_needs_no_second_password_and_leaving_it_does() {
    let server = Server::private().await;
    let place = Place::new("spelling");
    let first = rider(&place, &server.url);
    order(&place, "a");
    first.kill();
    let second = rider(&place, &format!("{}&sslmode=disable", server.url));
    assert!(!second.stderr().contains("copied"), "{}", second.stderr());
    assert_eq!(state(&place, "a"), "searching");
    second.kill();

    let refused = place.start(&["rider"]);
    assert!(refused.ended() != Some(0) && refused.stderr().contains("PGPASSWORD"), "{}", refused.stderr());
    let record = fs::read_to_string(place.home("rider").join("stores.jsonl")).unwrap();
    assert!(!record.contains(PASSWORD));
}

#[test]
fn a_copy_of_a_home_takes_no_order_from_the_original_and_cannot_clear_a_store_in_use() {
    let place = Place::new("copy");
    let original = rider(&place, "sqlite:shared.db");
    order(&place, "a");
    original.terminate();
    let copy = text(&place.path("copy"));
    assert!(Command::new("cp").args(["-a", &text(&place.home("rider")), &copy]).status().unwrap().success());
    let trial = place.node(&["--home", &copy, "rider", "--store", "memory"]);
    assert!(
        trial.stderr().contains("copied from") && trial.stderr().contains("shared.db"),
        "{}",
        trial.stderr()
    );
    trial.terminate();

    rider(&place, "sqlite:shared.db").terminate();
    assert_eq!(place.json(0, &["--home", &copy, "store", "clear"])["items"][0]["cleared"], false);
    let _original = rider(&place, "sqlite:shared.db");
    assert_eq!(state(&place, "a"), "searching");
}

#[test]
fn a_return_to_an_earlier_store_brings_the_newer_state_and_the_copy_stays_until_it_is_cleared() {
    let place = Place::new("return");
    let first = rider(&place, "sqlite:first.db");
    order(&place, "a");
    order(&place, "b");
    first.kill();
    let second = rider(&place, "sqlite:second.db");
    place.json(0, &["order", "cancel", "a"]);
    assert!(place.refused_by_any(&["store", "clear"]).contains("in use"));
    second.kill();

    let first = rider(&place, "sqlite:first.db");
    assert_eq!([state(&place, "a"), state(&place, "b")], ["cancelled", "searching"]);
    assert!(doctor(&place).contains("second.db has an earlier copy") && has_name(&place, "second.db"));
    first.terminate();
    assert_eq!(place.json(0, &["store", "clear"])["items"][0]["cleared"], true);
    assert!(!doctor(&place).contains("earlier copy") && !has_name(&place, "second.db"));
}

#[tokio::test]
async fn a_deleted_trial_store_costs_only_the_orders_that_were_open_and_sends_no_second_car() {
    let place = Place::new("trial");
    let _driver = place.driver(&[]);
    let first = place.node(&["rider"]);
    order(&place, "cancelled");
    place.json(0, &["order", "cancel", "cancelled"]);
    order(&place, "open");
    first.terminate();
    let trial = place.rider(&["--store", "sqlite:try.db"]);
    wait_feed(&place, "order open: firm");
    let read = feed(&place).await;
    trial.terminate();
    fs::remove_file(place.path("try.db")).unwrap();
    assert!(doctor(&place).contains("try.db, is gone"));
    assert!(place.refused_by_any(&["store", "clear", "--role", "rider"]).contains("its copies are kept"));

    let again = place.rider(&[]);
    assert!(
        again.stderr().contains("try.db, is gone or replaced, so 1 order is missing"),
        "{}",
        again.stderr()
    );
    assert_eq!(order(&place, "cancelled")["order_state"], "cancelled");
    assert!(refusal(&place, "open").contains("earlier store that is gone"));
    assert_ne!(feed(&place).await["feed_id"], read["feed_id"]);
    assert!(doctor(&place).contains("1 order is missing"));
    again.terminate();

    place.json(0, &["store", "forget", "--role", "rider"]);
    let forgetful = place.node(&["rider"]);
    assert!(!forgetful.stderr().contains("missing") && !doctor(&place).contains("missing"));
    assert_eq!(order(&place, "open")["order_state"], "searching");
}

#[tokio::test]
async fn the_orders_of_an_unmounted_disk_are_taken_over_when_it_returns() {
    for (meanwhile, afterwards) in [("sqlite:disk/a.db", "sqlite:disk/a.db"), ("memory", "memory")] {
        let place = Place::new("unmounted");
        let first = rider(&place, "sqlite:disk/a.db");
        order(&place, "a");
        place.json(0, &["order", "cancel", "a"]);
        first.kill();
        fs::rename(place.path("disk"), place.path("away")).unwrap();
        let second = rider(&place, meanwhile);
        assert!(second.stderr().contains("1 order is missing"), "{}", second.stderr());
        assert!(refusal(&place, "a").contains("is gone"));
        second.kill();

        let _unless_absent = fs::remove_dir_all(place.path("disk"));
        fs::rename(place.path("away"), place.path("disk")).unwrap();
        let third = rider(&place, afterwards);
        assert!(!third.stderr().contains("missing"), "{}", third.stderr());
        assert_eq!(order(&place, "a")["order_state"], "cancelled");
    }
}

/// The record is put back as a kill leaves it between the copy and its own replacement.
#[tokio::test]
async fn a_start_that_dies_after_the_copy_loses_nothing_with_either_store() {
    for next in ["sqlite:first.db", "sqlite:second.db"] {
        let place = Place::new("interrupted");
        let first = rider(&place, "sqlite:first.db");
        order(&place, "a");
        let before = feed(&place).await;
        first.kill();
        let path = place.home("rider").join("stores.jsonl");
        let record = fs::read(&path).unwrap();
        rider(&place, "sqlite:second.db").kill();
        fs::write(path, record).unwrap();

        let again = rider(&place, next);
        assert!(!again.stderr().contains("missing"), "{}", again.stderr());
        assert_eq!((state(&place, "a"), feed(&place).await), ("searching".into(), before));
    }
}

/// Release 0.1.6 began a second feed in `orders.db`, and kept no record of its stores.
#[tokio::test]
async fn a_file_of_orders_beside_a_journal_gives_its_orders_and_none_of_its_feed() {
    let [place, other] = ["live", "old"].map(Place::new);
    let old = rider(&other, "memory");
    order(&other, "old");
    other.json(0, &["order", "cancel", "old"]);
    old.terminate();
    let live = place.node(&["rider"]);
    order(&place, "live");
    let before = feed(&place).await;
    live.terminate();
    fs::copy(other.home("rider").join("orders.db"), place.home("rider").join("orders.db")).unwrap();
    fs::remove_file(place.home("rider").join("stores.jsonl")).unwrap();

    let _live = place.node(&["rider"]);
    assert_eq!(state(&place, "old"), "cancelled");
    assert_eq!(feed(&place).await, before);
}

#[test]
fn the_last_store_that_0_1_7_has_named_is_copied_or_missed() {
    for is_there in [true, false] {
        let place = Place::new("released");
        let first = rider(&place, "sqlite:a.db");
        order(&place, "a");
        first.terminate();
        let home = place.home("rider");
        fs::remove_file(home.join("stores.jsonl")).unwrap();
        let url = format!("sqlite:{}", text(&place.path(if is_there { "a.db" } else { "gone.db" })));
        fs::write(home.join("last-store.json"), serde_json::json!({ "version": 1, "url": url }).to_string())
            .unwrap();
        let second = place.node(&["rider"]);
        let expected = if is_there { "copied from" } else { "its orders and its feed are missing" };
        assert!(second.stderr().contains(expected), "{}", second.stderr());
        assert_eq!(place.run(&["order", "show", "a"]).status.success(), is_there);
    }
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
