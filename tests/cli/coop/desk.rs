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

use super::health::{doctor, with_map_in_utc};
use super::office::{Office, answer};
use super::people::{Person, path_of, until};
use crate::far_car::{VILLAGE, import_region};
use crate::phones::{place, play_from};
use crate::process::{FROM, TO, text, texts};

/// A name, a number, a note, and the names of two places.
const DETAILS: [&str; 5] = ["Caller Quux", "2125550177", "the xyzzy door", "Plugh Lane", "Thud Square"];

pub(super) fn call(office: &Office, more: &[&str]) -> Value {
    let caller = ["--name", DETAILS[0], "--phone", DETAILS[1], "--note", DETAILS[2]];
    office.run(&[&["desk", "book", "--from", FROM, "--to", TO], &caller[..], more].concat())
}

pub(super) fn id(booking: &Value) -> &str {
    &booking["id"].as_str().expect("an id")[..8]
}

pub(super) async fn shown(office: &Office, booking: &Value, wanted: impl Fn(&Value) -> bool) -> Value {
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
    // The desk may question the bill: the ride has ended long before its time.
    let is_signed = driver.place.newest(&driver.place.home("driver"))["state"] == "completed";
    let billed =
        shown(office, booking, |one| is_signed || one["state"] == "completed" || one["bill"].is_object())
            .await;
    if let Some(total) = billed["bill"]["total"].as_u64().filter(|_| !is_signed) {
        assert_eq!(billed["needs_clerk"], true);
        office.place.refused(1, &["coop", "desk", "accept", id(booking), "0.01"]);
        office.run(&["desk", "accept", id(booking), &format!("{}.{:02}", total / 100, total % 100)]);
    }
    office.run(&["desk", "show", id(booking), "--receipt", id(booking)]);
    assert_eq!(shown(office, booking, |one| one["state"] == "completed").await["fare"], booking["fare"]);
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
async fn a_caller_gets_the_only_car_from_15_km_away() {
    let office = Office::init("far-call");
    import_region(&office.place, &[]);
    office.run(&["sign", "--root-key", "root.key"]);
    let _serving = office.serve();
    let driver = Person::joined(&office.link, "driver");
    driver.run(&["here", VILLAGE]);
    driver.enrol_with(&office, "HM 15");
    let firm = shown(&office, &call(&office, &["--no-wait"]), |one| one["state"] == "firm").await;
    assert_eq!(firm["car"]["plate"], "HM 15");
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
    office.place.refused(0, &["coop", "desk", "trips", "trips.csv"]);
    let trips = fs::read_to_string(office.place.path("trips.csv")).expect("written");
    assert!(trips.matches(&format!("Z,{FROM},{TO},")).count() == 3 && !has_details(&trips), "{trips}");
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
    let board =
        BoardQuestion { coop, at, promises: Vec::new(), kept: Vec::new(), area: None, skip: 0, push: None };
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
    until(async || json!(doctor(&office, "desk")), |result| result == "warning").await;
    assert_eq!(office.run(&["desk", "list"])["total"], 3);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(any(lacks = "time", lacks = "faketime"), ignore = "slow; set HAILMESH_TEST_ALL=1; needs faketime")]
async fn a_clock_that_jumps_a_year_and_back_ends_and_erases_nothing() {
    let mut office = Office::init("jump");
    let (file, preload) = (office.place.path("clock"), format!("LD_PRELOAD={}", crate::machine::faketime()));
    let set_clock = |offset: &str| {
        let next = file.with_extension("next");
        fs::write(&next, offset).and_then(|()| fs::rename(next, &file)).unwrap();
    };
    set_clock("+0");
    let source = format!("FAKETIME_TIMESTAMP_FILE={}", text(&file));
    office.place.go_through(&[
        "env",
        &preload,
        "FAKETIME_DONT_FAKE_MONOTONIC=1",
        "FAKETIME_NO_CACHE=1",
        &source,
    ]);
    let serving = office.serve();
    let driver = Person::joined(&office.link, "driver");
    driver.enrol(&office);
    let [ahead, ended] = ["+3h", "+9h"].map(|time| call(&office, &["--pickup-at", time]));
    driver.run(&["booking", "promise", id(&ahead)]);
    office.run(&["desk", "cancel", id(&ended)]);
    let firm = call(&office, &[]);
    // The relay and the desk's node each log a jump.
    for (offset, jumps) in [("+365d", 2), ("+0", 4)] {
        set_clock(offset);
        until(async || json!(serving.stderr().matches("has moved by").count()), |count| *count == jumps)
            .await;
    }
    drive(&office, &driver, &firm).await;
    assert_eq!(office.run(&["desk", "show", id(&ahead)])["news"], json!(["noted", "promised"]));
    assert_eq!(office.run(&["desk", "list"])["total"], 3);
    assert_eq!(call(&office, &[])["state"], "firm");
}

fn codes(messages: &Value) -> Vec<&str> {
    messages.as_array().expect("a list").iter().filter_map(|one| one["code"].as_str()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_desk_holds_its_bookings_and_learns_what_riders_know() {
    let office = Office::init("restored");
    let (home, serving) = (office.place.home("relay"), office.serve());
    let rider = Person::joined(&office.link, "rider");
    let book = |time| rider.run(&["ride", "request", "--from", FROM, "--to", TO, "--pickup-at", time]);
    let (called, _cancelled) = (call(&office, &["--pickup-at", "in 20 minutes"]), book("+3h"));
    let distant = call(&office, &["--pickup-at", "+6h"]);
    office.run(&["backup", "backup"]);
    rider.run(&["booking", "cancel"]);
    let later = book("+5h");
    serving.kill();
    assert_eq!(doctor(&office, "desk"), "failed", "a booking is due");
    fs::remove_dir_all(&home).unwrap();
    fs::rename(office.place.path("backup"), &home).unwrap();
    let serving = office.serve();

    assert_eq!(rider.run(&["booking", "show"])["boarding_code"], later["boarding_code"]);
    let all = office.run(&["desk", "list"])["items"].take();
    let seen = |at: usize| json!([all[at]["state"], all[at]["needs_clerk"], all[at]["is_unconfirmed"]]);
    assert_eq!(
        json!([0, 1, 2, 3].map(seen)),
        json!([
            ["noted", true, true],
            ["noted", true, false],
            ["noted", false, true],
            ["cancelled", false, false]
        ])
    );
    let (list, _) = texts(&office.place.run(&["coop", "desk", "list"]));
    assert!(list.lines().any(|line| line.contains(id(&distant)) && line.contains("NEEDS A CLERK")), "{list}");
    until(async || doctor(&office, "desk"), |result| result == "warning").await;
    assert!(crate::machine::api_answer(&home, "/metrics").contains("\nhailmesh_bookings_waiting "));
    assert!(serving.stderr().contains("booking_may_have_car"));
    assert_eq!(office.run(&["desk", "acknowledge", id(&called)])["is_unconfirmed"], false);
}

#[test]
fn erasing_a_caller_names_the_bookings_with_a_shorter_or_longer_form_of_its_number() {
    let office = Office::init("short-match");
    let _serving = office.serve();
    for (stored, typed) in
        [("+54 9 11 2345-6781", "+54 11 2345-6781"), ("+52 55 1234 5678", "+52 1 55 1234 5678")]
    {
        let booking =
            office.run(&["desk", "book", "--from", FROM, "--to", TO, "--phone", stored, "--no-wait"]);
        office.run(&["desk", "cancel", id(&booking)]);
        let said = office.place.refused(1, &["coop", "desk", "erase", typed]);
        assert!(said.contains(&format!("are not erased: {};", id(&booking))), "{said}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_revoked_driver_loses_a_firm_booking_whose_caller_is_then_erased() {
    let office = Office::init("revoked-desk");
    let (home, _serving) = (office.place.home("relay"), office.serve());
    let driver = Person::joined(&office.link, "driver");
    driver.enrol_with(&office, "HM 1");
    let ridden = call(&office, &[]);
    drive(&office, &driver, &ridden).await;
    let firm = call(&office, &[]);
    assert!(office.place.refused(0, &["coop", "revoke", "HM 1"]).contains(id(&firm)));
    let replaced = shown(&office, &firm, |one| one["state"] == "searching").await;
    assert!(replaced["alerts"][0]["text"].as_str().unwrap().contains("HM 1 is revoked"), "{replaced}");
    office.run(&["erase", "HM 1"]);
    shown(&office, &ridden, |one| one["car"].is_null() && one["ride"]["driver_name"].is_null()).await;
    // The plate of the replaced ride is erased too, so the warning can no longer name it.
    shown(&office, &firm, |one| codes(&one["alerts"]) == ["booking_driver_revoked"]).await;

    assert!(office.place.refused(1, &["coop", "desk", "erase", "+1 212 555 0177"]).contains(id(&firm)));
    office.run(&["desk", "cancel", id(&firm)]);
    assert_eq!(office.run(&["desk", "erase", "+1 212 555 0177"])["erased"], 2);
    assert_eq!(files_with_details(&home), [""; 0]);
    let log = office.run(&["audit"])["items"].take();
    let about = log.as_array().unwrap().iter().filter(|one| one["message"]["args"]["booking"] == id(&firm));
    assert!(about.clone().all(|one| one["by"]["code"] == "by_terminal"));
    assert!(about.map(|one| &one["action"]).eq(["erased_booking", "cancelled_booking", "booked"]), "{log}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_clerk_hears_of_odd_numbers_duplicates_and_new_prices_and_can_correct_a_booking() {
    let office = Office::init("clerks");
    let file = office.place.home("relay").join("coop.toml");
    let _serving = office.serve();
    let set = |key: &str, value: &str| {
        let text = fs::read_to_string(&file).unwrap();
        fs::write(&file, text.replace(&format!("\n{key} = "), &format!("\n{key} = {value} # "))).unwrap();
    };
    set("time_zone", "'Asia/Jakarta'");
    let args = |phone, time| {
        ["coop", "desk", "book", "--from", FROM, "--to", TO, "--phone", phone, "--pickup-at", time]
    };
    let book = |phone, time| office.run(&args(phone, time)[1..]);
    let first = book("+62 812 5550 0188", "tomorrow 17h30");
    assert_eq!(first["pickup_at"].as_u64().unwrap() % 86_400_000, 630 * 60_000);
    let second = book("0812/5550-0188 ext 12", "tomorrow 5:30 p.m.");
    assert_eq!(codes(&second["remarks"]), ["remark_duplicate", "remark_same_time"]);
    assert_eq!([&second["order"]["phone"], &second["order"]["note"]], ["0812/5550-0188", "☎ ext 12"]);
    for number in ["081255500188", "+6281255500188"] {
        assert_eq!(office.run(&["desk", "list", number])["total"], 2);
    }
    let edited = office.run(&[
        "desk",
        "edit",
        id(&second),
        "--pickup-at",
        "+99h",
        "--phone",
        "0812555",
        "--seats",
        "9",
    ]);
    assert_eq!(codes(&edited["remarks"]), ["remark_phone", "remark_seats"]);
    assert_eq!(edited["boarding_code"], second["boarding_code"]);

    // An editor is in the middle of saving the file.
    let whole = fs::read(&file).unwrap();
    fs::write(&file, "").unwrap();
    office.run(&["desk", "edit", id(&second), "--seats", "2"]);
    fs::write(&file, whole).unwrap();

    set("per_km", "'9.00'");
    assert!(office.place.refused(0, &["coop", "sign", "--root-key", "root.key"]).contains(id(&first)));
    shown(&office, &first, |one| one["alert_count"] != 0).await;
    set("time_zone", "'Asia/Makassar'");
    let warned = shown(&office, &first, |one| one["alert_count"] != 1).await;
    assert_eq!(codes(&warned["alerts"]), ["booking_prices_risen", "booking_zone_changed"]);
    office.place.refused(1, &["coop", "desk", "requote", id(&first), "1.00"]);
    assert_eq!(office.run(&["desk", "requote", id(&first), "999.00"])["quote"], warned["new_quote"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_call_is_booked_whatever_its_phone_number_looks_like() {
    let office = Office::init("odd-numbers");
    let _serving = office.serve();
    let odd =
        ["room 12", "22123", "2125550177, 2125550188", "+1 212 555 0177, +1 212 555 0188", "0812555O177"];
    for phone in odd {
        let line = ["desk", "book", "--from", FROM, "--to", TO, "--note", "gate", "--pickup-at", "+2h"];
        let booked = office.run(&[&line[..], &["--phone", phone]].concat());
        let edited = office.run(&["desk", "edit", id(&booked), "--seats", "2"]);
        for booking in [booked, edited] {
            assert_eq!(booking["order"]["note"], format!("☎ {phone} gate"));
            assert!(codes(&booking["remarks"]).contains(&"remark_phone"), "{booking}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_number_that_begins_like_its_country_code_is_whole() {
    let office = Office::init("country-codes");
    let file = office.place.home("relay").join("coop.toml");
    let _serving = office.serve();
    let draft = fs::read_to_string(&file).unwrap();
    for (zone, code, number) in [
        ("Asia/Kolkata", 91, "9123456789"),
        ("America/Sao_Paulo", 55, "55991234567"),
        ("Europe/Rome", 39, "3931234567"),
        ("Europe/Oslo", 47, "47123456"),
        ("Asia/Singapore", 65, "65123456"),
    ] {
        fs::write(&file, draft.replace("\ntime_zone = ", &format!("\ntime_zone = '{zone}' # "))).unwrap();
        let booking = office.run(&[
            "desk",
            "book",
            "--from",
            FROM,
            "--to",
            TO,
            "--phone",
            number,
            "--pickup-at",
            "+2h",
        ]);
        assert!(!codes(&booking["remarks"]).contains(&"remark_phone"), "{number}");
        assert_eq!(office.run(&["desk", "list", &format!("+{code}{number}")])["total"], 1, "{number}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_time_zone_is_that_of_the_file_or_else_the_machines() {
    let mut office = Office::init("zones");
    office.place.go_through(&["env", "TZ=Asia/Jakarta"]);
    let file = office.place.home("relay").join("coop.toml");
    let _serving = office.serve();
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
async fn times_of_day_are_refused_while_the_zone_does_not_fit_the_map() {
    let office = with_map_in_utc("misfit");
    assert_eq!(doctor(&office, "time zone"), "failed");
    let serving = office.serve();
    serving.wait_line("does not fit the town");
    let at_nine = ["coop", "desk", "book", "--from", FROM, "--to", TO, "--pickup-at", "tomorrow 09:00"];
    assert!(office.place.refused(1, &at_nine).contains("set time_zone in coop.toml"));
    assert_eq!(post(&office, BOOKINGS_PATH, &question(1, 600)).await, "422 booking_zone_misfit");
    assert_eq!(call(&office, &["--pickup-at", "+3h"])["state"], "noted");
    office.move_to_new_york();
    assert_eq!(office.place.json(0, &at_nine)["state"], "noted");
    assert_eq!(post(&office, BOOKINGS_PATH, &question(1, 600)).await, "200 noted");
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

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "phone"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright, deploy/bundle"
)]
fn a_clerk_books_by_keyboard_and_a_promise_is_kept() {
    play_from("desk.py", &place(), &[], &[]);
}
