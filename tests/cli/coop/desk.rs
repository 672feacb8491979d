//! The desk of `hailmesh coop serve`. `tests/web/desk.py` has its page, its promises and its pushes.

use std::fs;
use std::io::Write as _;
use std::path::Path;

use hailmesh_coop::Sealed;
use hailmesh_coop::booking::{BOOKINGS_PATH, BoardQuestion, DESK_PATH, PROMISES_PATH};
use hailmesh_node::clock::Clock;
use hailmesh_wire::SigningKey;
use reqwest::Method;
use serde_json::{Value, json};

use super::health::doctor;
use super::office::{Office, answer};
use super::people::{Person, path_of, until};
use crate::phones::{place, play_from};
use crate::process::{FROM, Place, TO, text, texts};

/// A name, a number, a note, and the names of two places.
const DETAILS: [&str; 5] = ["Caller Quux", "2125550177", "the xyzzy door", "Plugh Lane", "Thud Square"];

fn call(office: &Office, more: &[&str]) -> Value {
    let caller = ["--name", DETAILS[0], "--phone", DETAILS[1], "--note", DETAILS[2]];
    office.run(&[&["desk", "book", "--from", FROM, "--to", TO], &caller[..], more].concat())
}

fn id(booking: &Value) -> &str {
    &booking["id"].as_str().expect("an id")[..8]
}

async fn shown(office: &Office, booking: &Value, wanted: impl Fn(&Value) -> bool) -> Value {
    until(async || office.run(&["desk", "show", id(booking)]), wanted).await
}

/// What a rider's node sends for a pickup in so many minutes.
fn question(secret: u8, minutes: u64) -> Value {
    let place = |lat: f64, label| json!({ "lat": lat, "lon": -73.9855, "label": label });
    let order = json!({
        "pickup_at": Clock::start().now().as_millis() + minutes * 60_000,
        "from": place(40.758, DETAILS[3]), "via": [place(40.77, DETAILS[4])], "to": place(40.86, DETAILS[4]),
        "class": "standard", "seats": 1, "name": DETAILS[0], "phone": DETAILS[1], "note": DETAILS[2],
    });
    json!({ "secret": format!("{secret:064x}"), "order": order })
}

/// The status, and the state or the code of the refusal.
async fn post(office: &Office, path: &str, body: &Value) -> String {
    let response = office.request(Method::POST, path).json(body).send().await.expect("an answer");
    let (status, body) = (response.status().as_u16(), response.json::<Value>().await.expect("JSON"));
    format!("{status} {}", body["state"].as_str().or(body["message"]["code"].as_str()).unwrap_or_default())
}

/// From the boarding code to a receipt that verifies.
async fn drive(office: &Office, driver: &Person, booking: &Value) {
    let own = path_of(&driver.place.newest(&driver.place.home("driver")));
    driver.until(&own, |ride| ride["state"] == "en_route").await;
    driver.run(&["ride", "board", "--code", booking["boarding_code"].as_str().expect("a code")]);
    driver.run(&["ride", "complete"]);
    // The ride has ended long before its time.
    let billed = shown(office, booking, |one| one["state"] == "completed" || one["bill"].is_object()).await;
    if let Some(total) = billed["bill"]["total"].as_u64() {
        assert_eq!(billed["needs_clerk"], true);
        office.place.refused(1, &["coop", "desk", "accept", id(booking), "0.01"]);
        office.run(&["desk", "accept", id(booking), &format!("{}.{:02}", total / 100, total % 100)]);
    }
    assert_eq!(shown(office, booking, |one| one["state"] == "completed").await["fare"], booking["fare"]);
    office.run(&["desk", "show", id(booking), "--receipt", id(booking)]);
    office.place.json(0, &["verify", id(booking)]);
}

/// The files below a folder that hold one of the details.
fn files_with_details(path: &Path) -> Vec<String> {
    if let Ok(entries) = fs::read_dir(path) {
        return entries.flatten().flat_map(|entry| files_with_details(&entry.path())).collect();
    }
    let has_one = has_details(&String::from_utf8_lossy(&fs::read(path).unwrap_or_default()));
    has_one.then(|| text(path)).into_iter().collect()
}

fn has_details(text: &str) -> bool {
    DETAILS.iter().any(|detail| text.contains(detail))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn callers_ride_at_once_through_a_kill_of_the_office() {
    let office = Office::init("calls");
    assert!(office.place.refused(3, &["coop", "desk", "list"]).contains("coop serve"));
    let first = office.serve();
    let plates = ["HM 1", "HM 2", "HM 3"];
    let drivers = plates.map(|plate| {
        let driver = Person::joined(&office.link, "driver");
        driver.enrol_with(&office, plate);
        driver
    });
    let mut firm = Vec::new();
    for booking in plates.map(|_| call(&office, &["--no-wait"])) {
        firm.push(shown(&office, &booking, |one| one["ride"]["live_link"].is_string()).await);
    }
    firm.sort_by_key(|one| one["car"]["plate"].to_string());
    assert!(firm.iter().map(|one| &one["car"]["plate"]).eq(plates));
    let (waiting, ahead) =
        (call(&office, &["--no-wait"]), call(&office, &["--pickup-at", "+3h", "--return"]));

    first.kill();
    let second = office.serve();
    for (driver, booking) in drivers.iter().zip(&firm) {
        let (said, _) = texts(&office.place.run(&["coop", "desk", "show", id(booking)]));
        let parts = [&booking["car"]["plate"], &booking["boarding_code"], &booking["ride"]["live_link"]];
        assert!(parts.iter().all(|part| said.contains(part.as_str().expect("a text"))), "{said}");
        drive(&office, driver, booking).await;
    }
    shown(&office, &waiting, |one| one["state"] == "firm").await;
    for booking in [&waiting, &ahead] {
        assert_eq!(office.run(&["desk", "cancel", id(booking)])["state"], "cancelled");
    }
    assert!(office.place.refused(1, &["coop", "desk", "cancel", id(&firm[0])]).contains("has ended"));
    assert!(!has_details(&format!("{}{}{}", first.stderr(), second.stderr(), office.run(&["audit"]))));
    assert_eq!(second.terminate(), Some(0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(any(lacks = "time", lacks = "faketime"), ignore = "slow; set HAILMESH_TEST_ALL=1; needs faketime")]
async fn after_30_days_no_file_has_the_details() {
    let mut office = Office::init("erasure");
    let (home, serving) = (office.place.home("relay"), office.serve());
    let driver = Person::joined(&office.link, "driver");
    driver.enrol(&office);
    let mut now = question(1, 0);
    now["order"]["pickup_at"].take();
    let booking = answer(
        office.request(Method::POST, "/staff/api/desk/bookings").bearer_auth(office.token()).json(&now),
    )
    .await;
    drive(&office, &driver, &shown(&office, &booking, |one| one["state"] == "firm").await).await;
    serving.kill();
    driver.node.kill();

    let preload = format!("LD_PRELOAD={}", crate::machine::faketime());
    office.place.go_through(&["env", &preload, "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME=+29d"]);
    let serving = office.serve();
    assert!(has_details(&office.run(&["desk", "list"]).to_string()));
    assert!(!files_with_details(&home.join("desk")).is_empty());
    serving.kill();
    office.place.go_through(&["env", &preload, "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME=+30d"]);
    let serving = office.serve();
    until(async || json!(files_with_details(&home)), |files| *files == json!([])).await;
    serving.kill();
    let _serving = office.serve();
    assert_eq!(office.run(&["desk", "list"])["total"], 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bookings_are_checked_and_outlast_a_restore_and_a_damaged_journal() {
    let office = Office::init("bookings");
    let (home, serving) = (office.place.home("relay"), office.serve());
    let book = async |question: &Value| post(&office, BOOKINGS_PATH, question).await;
    assert_eq!(book(&question(0, 10)).await, "422 booking_too_soon");
    assert!(book(&json!("x".repeat(17 << 10))).await.starts_with("413"));
    for secret in [2, 3, 3] {
        assert_eq!(book(&question(secret, 600)).await, "200 noted");
    }
    assert_eq!(book(&question(4, 45)).await, "200 noted");
    let (coop, at) = (office.link.root, Clock::start().now());
    let board = BoardQuestion { coop, at, promises: Vec::new(), area: None, skip: 0, push: None };
    let stranger = json!(Sealed::new(&SigningKey::from_bytes(&[7; 32]), &board));
    assert_eq!(post(&office, PROMISES_PATH, &stranger).await, "403 not_a_member");
    assert_eq!(post(&office, "/staff/api/desk/bookings", &question(20, 600)).await, "401 sign_in_needed");

    office.run(&["backup", "backup"]);
    serving.kill();
    fs::remove_dir_all(&home).unwrap();
    fs::rename(office.place.path("backup"), &home).unwrap();
    let journal = hailmesh_node::home::Home::open(home.join("desk")).unwrap().store();
    fs::write(&journal, [7; 8_192]).unwrap();
    let _serving = office.serve();
    assert_eq!(doctor(&office, "desk"), "failed");
    assert_eq!(book(&question(3, 600)).await, "200 noted");
    assert_eq!(book(&question(20, 600)).await, "503 office_failed");
    assert_eq!(book(&question(4, 45)).await, "503 office_failed", "its rider must not count on a car");
    fs::remove_file(journal).unwrap();
    until(async || json!(doctor(&office, "desk")), |result| result == "ok").await;
    assert_eq!(office.run(&["desk", "list"])["total"], 3);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_time_zone_is_that_of_the_file_or_else_the_machines() {
    let mut office = Office::init("zones");
    office.place.go_through(&["env", "TZ=Asia/Jakarta"]);
    let (file, _serving) = (office.place.home("relay").join("coop.toml"), office.serve());
    let without = fs::read_to_string(&file).unwrap().replace("\ntime_zone", "\n# time_zone");
    for (line, zone) in
        [("", "Asia/Jakarta"), ("\u{feff}time_zone = 'europe/lisbon' # ours\r\n", "Europe/Lisbon")]
    {
        fs::write(&file, format!("{line}{without}")).unwrap();
        assert_eq!(answer::<Value>(office.request(Method::GET, DESK_PATH)).await["time_zone"], zone);
    }
    fs::write(&file, format!("time_zone = \"Lisbon\"\n{without}")).unwrap();
    assert!(office.place.refused(7, &["coop", "desk", "list"]).contains("such as Europe/Lisbon"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "namespaces", ignore = "needs unshare, nsenter and user namespaces")]
async fn a_full_disk_refuses_a_change_and_loses_no_booking() {
    let mut office = Office::init("full-desk");
    let (_serving, home) = office.serve_on_small_disk();
    let booked = call(&office, &["--pickup-at", "+3h"]);
    let mut filler = fs::File::create(home.join("filler")).unwrap();
    while filler.write_all(&[7; 4096]).is_ok() {}
    drop(filler);
    assert_eq!(post(&office, BOOKINGS_PATH, &question(1, 600)).await, "503 office_failed");
    assert!(office.place.refused(1, &["coop", "desk", "cancel", id(&booked)]).contains("disk is full"));
    assert_eq!(office.run(&["desk", "list"])["items"], json!([booked]));
    fs::remove_file(home.join("filler")).unwrap();
    assert_eq!(post(&office, BOOKINGS_PATH, &question(1, 600)).await, "200 noted");
}

pub(crate) async fn serves_a_call_and_is_told_a_booked_time(release: &Path) {
    let (office, mut theirs) = (Office::init("released"), Place::new("unused"));
    theirs.go_through(&["sh", "-c", "shift; exec \"$0\" \"$@\"", &text(release)]);
    let serving = office.serve();
    let driver = Person::joined_at(theirs, &office.link, "driver");
    driver.enrol(&office);
    let booking = call(&office, &["--return"]);
    assert_eq!(booking["stops_unsupported"], true);
    drive(&office, &driver, &booking).await;

    let ahead = call(&office, &["--pickup-at", "+31m"]);
    serving.kill();
    office.shift_bookings(30 * 60_000);
    let _serving = office.serve();
    shown(&office, &ahead, |one| one["state"] == "firm").await;
    let messages = path_of(&driver.place.newest(&driver.place.home("driver"))) + "/messages";
    driver.until(&messages, |all| all.to_string().contains("Booked for")).await;
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "phone"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright, deploy/bundle"
)]
fn a_clerk_books_by_keyboard_and_a_promise_is_kept() {
    play_from("desk.py", &place(), &[], &[]);
}
