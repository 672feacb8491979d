//! An office that is a plain copy does not start until its operator says whether it was moved or restored.

use std::fs;
use std::process::Command;

use sqlx::{Connection as _, SqliteConnection};

use super::desk::{call, id, shown};
use super::health::doctor;
use super::office::Office;
use super::people::Person;
use crate::process::text;

/// Replaces the office's home by a copy of a folder.
fn put_back(office: &Office, name: &str) {
    let home = office.place.home("relay");
    fs::remove_dir_all(&home).unwrap();
    assert!(Command::new("cp").arg("-a").arg(office.place.path(name)).arg(home).status().unwrap().success());
}

fn keep_copy(office: &Office, name: &str) {
    let mut copy = Command::new("cp");
    assert!(
        copy.arg("-a")
            .arg(office.place.home("relay"))
            .arg(office.place.path(name))
            .status()
            .unwrap()
            .success()
    );
}

fn assert_refused(office: &Office) {
    let store = || fs::read(office.place.home("relay").join("office.sqlite")).unwrap();
    let before = store();
    for command in ["serve", "members"] {
        let said = office.place.refused(1, &["coop", command]);
        assert!(said.contains("hailmesh store adopt") && said.contains("hailmesh store forget"), "{said}");
    }
    assert_eq!(doctor(office, "office"), "failed");
    assert!(store() == before);
}

#[test]
fn a_moved_office_goes_on_and_a_restored_copy_holds_its_bookings() {
    let office = Office::init("copies");
    let serving = office.serve();
    let booking = call(&office, &["--pickup-at", "+3h"]);
    office.place.refused(6, &["store", "forget"]);
    assert_eq!(serving.terminate(), Some(0));
    keep_copy(&office, "copy");

    put_back(&office, "copy");
    assert_refused(&office);
    office.place.refused(0, &["store", "adopt"]);
    let serving = office.serve();
    assert_eq!(office.run(&["desk", "show", id(&booking)])["is_unconfirmed"], false);
    office.run(&["desk", "cancel", id(&booking)]);
    serving.kill();

    put_back(&office, "copy");
    assert_refused(&office);
    office.place.refused(0, &["store", "forget"]);
    let _serving = office.serve();
    assert_eq!(office.run(&["desk", "show", id(&booking)])["is_unconfirmed"], true);
    assert!(office.place.refused(0, &["coop", "members"]).contains("--revocations-repeated"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_copy_of_an_office_of_0_1_9_is_noticed_and_sends_no_second_car() {
    let office = Office::init("old-copy");
    let serving = office.serve();
    let driver = Person::joined(&office.link, "driver");
    driver.enrol(&office);
    let firm = call(&office, &[]);
    serving.kill();
    keep_copy(&office, "copy");
    // That release counted no changes.
    fs::remove_file(office.place.path("copy/last-change")).unwrap();
    let url = format!("sqlite:{}", text(&office.place.path("copy/office.sqlite")));
    let mut store = SqliteConnection::connect(&url).await.unwrap();
    sqlx::query("PRAGMA user_version = 0").execute(&mut store).await.unwrap();
    store.close().await.unwrap();

    put_back(&office, "copy");
    assert_refused(&office);
    office.place.refused(0, &["store", "forget"]);
    let _serving = office.serve();
    let held = shown(&office, &firm, |booking| booking["needs_clerk"] == true).await;
    assert_eq!([&held["car"], &held["alerts"][0]["code"]], [&firm["car"], &"booking_has_car".into()]);
    assert_eq!(office.run(&["desk", "cancel", id(&firm)])["is_ride_lost"], true);
}
