//! A booked ride is settled after its end: by a clerk, and by its rider's node.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use reqwest::Method;
use serde_json::{Value, json};

use super::office::{Office, answer};
use super::people::{Person, path_of, until};
use crate::process::{DEADLINE, FROM, Node, TO, text, texts};

const TRIP: [&str; 5] = ["--from", FROM, "--to", TO, "--allow-taximeter"];

/// A serving office whose cars charge by the taximeter, and its one member.
fn taximeter_coop(network: &str) -> (Office, Node, Person) {
    let office = Office::init(network);
    office.prescribe_taximeters();
    let serving = office.serve();
    let driver = Person::joined(&office.link, "driver");
    driver.enrol(&office);
    (office, serving, driver)
}

async fn shown(office: &Office, id: &str, wanted: impl Fn(&Value) -> bool) -> Value {
    until(async || office.run(&["desk", "show", id]), wanted).await
}

fn printed(office: &Office, args: &[&str]) -> String {
    texts(&office.place.run(&[&["coop", "desk"], args].concat())).0
}

/// The driver takes the passenger, and types 8.30. Returns the path of the driver's ride.
async fn bill(office: &Office, driver: &Person, id: &str) -> String {
    let firm = shown(office, id, |it| it["state"] == "firm" || it["state"] == "arrived").await;
    let early = office.place.refused(1, &["coop", "desk", "correct", id, "--total", "5.30"]);
    assert!(early.contains("can be corrected"), "{early}");
    let job = path_of(&driver.place.newest(&driver.place.home("driver")));
    driver.until(&job, |ride| ride["state"] == "en_route").await;
    driver.run(&["ride", "board", "--code", firm["boarding_code"].as_str().unwrap()]);
    post(driver, &job, "complete?meter=830").await;
    shown(office, id, |it| it["bill"]["total"] == 830).await;
    job
}

/// Gives the rider's copy of its one ride a car that the desk's node has left.
fn add_other_car(rider: &Person) {
    let file = rider.place.home("rider").join("booked-rides.json");
    let mut copies: Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
    let copy = copies.as_object_mut().unwrap().values_mut().next().unwrap();
    copy["parts"]["/details"]["body"]["other_cars"] = json!([{ "vehicle": { "plate": "HM 2" } }]);
    std::fs::write(file, copies.to_string()).unwrap();
}

async fn post(person: &Person, ride: &str, action: &str) {
    person.api().await.post::<Value>(&format!("{ride}/{action}"), &json!({})).await.expect(action);
}

async fn accept_when_asked(driver: &Person, job: &str, total: u64) {
    driver.until(&format!("{job}/details"), |it| it["correction"]["asked"]["total"]["amount"] == total).await;
    post(driver, job, &format!("accept?total={total}")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_claim_waits_for_a_clerk_who_corrects_the_mistyped_sum() {
    let (office, _serving, driver) = taximeter_coop("clerk-corrects");
    let call = office.run(&[&["desk", "book", "--no-wait"], &TRIP[..]].concat());
    let id = &call["id"].as_str().unwrap()[..8];
    let job = bill(&office, &driver, id).await;

    post(&driver, &job, "end").await;
    let claimed = shown(&office, id, |it| it["state"] == "completed").await;
    assert_eq!((&claimed["fare"], &claimed["settlement"]["basis"]), (&json!(830), &json!("claim")));
    assert_eq!(office.run(&["desk", "acknowledge", id])["needs_clerk"], true);
    assert!(printed(&office, &["list"]).contains("8.30 USD, unsigned; NEEDS A CLERK"));
    assert_eq!(office.run(&["desk", "decline", id])["needs_clerk"], false);
    assert!(printed(&office, &["show", id]).contains("8.30 USD, unsigned"));

    office.place.refused(1, &["coop", "desk", "correct", id, "--total", "1.00", "--extra", "2.00"]);
    let proposed = office.run(&["desk", "correct", id, "--total", "5.30", "--extra", "2.00"]);
    assert_eq!(proposed["settlement"]["proposed"]["extras"], 200);
    driver.until(&job, |ride| ride["correction_asked"]["by_coop"] == true).await;
    accept_when_asked(&driver, &job, 530).await;
    // A list shows what the desk has stored, so the desk has followed the ride by itself.
    let listed = async || json!(printed(&office, &["list"]));
    until(listed, |list| list.as_str().unwrap().contains("completed; 5.30 USD, corrected")).await;
    office.run(&["desk", "show", id, "--receipt", "ride.receipt"]);
    assert!(texts(&office.place.run(&["verify", "ride.receipt"])).0.contains("5.30"));

    for (total, answer) in [(630, &["decline", id][..]), (730, &["accept", id, "7.30"])] {
        post(&driver, &job, &format!("correct?total={total}")).await;
        let asked = shown(&office, id, |it| it["bill"]["total"] == total && it["needs_clerk"] == true).await;
        assert_eq!(asked["fare"], 530);
        assert_eq!(office.run(&[&["desk"], answer].concat())["needs_clerk"], false);
    }
    assert!(printed(&office, &["show", id]).contains("7.30 USD, corrected"));

    assert!(
        office
            .place
            .refused(1, &["coop", "desk", "correct", id, "--total", "0", "--extra", "0"])
            .contains("--sure")
    );
    office.run(&["desk", "correct", id, "--total", "6.80"]);
    office.run(&["desk", "decline", id]);
    let log = office.run(&["audit"])["items"].take();
    let with_sums = log.as_array().unwrap().iter().rev().filter_map(|entry| {
        Some((entry["action"].as_str()?, entry["message"]["args"]["sum"]["amount"].as_u64()?))
    });
    assert_eq!(
        with_sums.collect::<Vec<_>>(),
        [
            ("declined_bill", 830),
            ("proposed_correction", 530),
            ("declined_correction", 630),
            ("accepted_correction", 730),
            ("proposed_correction", 680),
            ("withdrew_correction", 680)
        ]
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_clerk_answers_a_waiting_bill_with_another_sum() {
    let (office, _serving, driver) = taximeter_coop("clerk-answers");
    let call = office.run(&[&["desk", "book", "--no-wait"], &TRIP[..]].concat());
    let id = &call["id"].as_str().unwrap()[..8];
    let job = bill(&office, &driver, id).await;
    let ended = office.run(&["desk", "correct", id, "--total", "5.30"]);
    assert_eq!((&ended["state"], &ended["settlement"]["basis"]), (&json!("completed"), &json!("claim")));
    assert_eq!(
        (&ended["needs_clerk"], &ended["settlement"]["proposed"]["total"]),
        (&json!(false), &json!(530))
    );
    accept_when_asked(&driver, &job, 530).await;
    shown(&office, id, |it| it["fare"] == 530 && it["settlement"]["basis"] == "correction").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "browser", ignore = "needs chromium, playwright")]
async fn a_clerk_corrects_and_agrees_on_the_staff_page() {
    let (office, _serving, driver) = taximeter_coop("page-corrects");
    let call = office.run(&[&["desk", "book", "--no-wait"], &TRIP[..]].concat());
    let job = bill(&office, &driver, &call["id"].as_str().unwrap()[..8]).await;
    post(&driver, &job, "end").await;
    let (link, _) = texts(&office.place.run(&["coop", "clerk", "link", "One"]));
    let mut python = Command::new(env!("PYTHON"));
    python.arg("-B").arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("web/desk_corrections.py"));
    let mut clerk = python.arg(link.trim()).spawn().expect("Python is installed");
    accept_when_asked(&driver, &job, 530).await;
    post(&driver, &job, "correct?total=730").await;
    assert!(clerk.wait().unwrap().success());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rider_corrects_a_booked_ride_through_its_own_node() {
    let (office, serving, driver) = taximeter_coop("rider-corrects");
    let mut rider = Person::joined(&office.link, "rider");
    let booked = rider.run(&[&["ride", "request", "--pickup-at", "+31m"], &TRIP[..]].concat());
    let id = &booked["booking_id"].as_str().unwrap()[..8];
    let booking = format!("/v1/bookings/{}?refresh=true", booked["booking_id"].as_str().unwrap());
    office.run(&["desk", "edit", id, "--pickup-at", "+6m"]);
    let job = bill(&office, &driver, id).await;
    office.run(&["desk", "accept", id, "8.30"]);
    let ended = rider.until(&booking, |it| it["state"] == "completed" && it["ride_id"].is_string()).await;
    assert_eq!(ended["fare_basis"], "agreed");

    let ride = path_of(&ended);
    post(&rider, &ride, "correct?total=530").await;
    assert_eq!(rider.until(&booking, |it| it["proposed"]["amount"] == 530).await["fare"]["amount"], 830);
    accept_when_asked(&driver, &job, 530).await;
    rider.until(&booking, |it| it["fare_basis"] == "correction" && it["fare"]["amount"] == 530).await;
    assert!(texts(&rider.place.run(&["booking", "list"])).0.contains("5.30 USD, corrected"));
    rider.run(&["booking", "receipt", id, "--out", "ride.receipt"]);
    assert!(texts(&rider.place.run(&["verify", "ride.receipt"])).0.contains("5.30"));

    // Erased contact details stay erased, and booking and copy still follow the ride.
    rider.node.kill();
    add_other_car(&rider);
    rider.resume();
    let other_car = async || rider.until(&format!("{ride}/details"), |_| true).await["other_cars"][0].take();
    assert_eq!(other_car().await["vehicle"]["plate"], "HM 2");
    rider.api().await.delete::<Value>("/v1/contacts").await.expect("erased");
    assert_eq!(other_car().await, json!({ "vehicle": null }));
    office.run(&["desk", "correct", id, "--total", "0", "--took-place", "no"]);
    accept_when_asked(&driver, &job, 0).await;
    rider.until(&booking, |it| it["state"] == "cancelled" && it["fare"].is_null()).await;
    assert!(rider.until(&ride, |it| it["state"] == "cancelled").await["vehicle"].is_null());
    let (api, path) = (rider.api().await, format!("{ride}/correction-proof"));
    let proof = api.file_at(&path, "application/octet-stream", DEADLINE).await.expect("a file");
    assert!(hailmesh_wire::CorrectionProof::decode(&proof).is_ok());

    office.run(&["backup", "backup"]);
    serving.kill();
    std::fs::remove_dir_all(office.place.home("relay")).unwrap();
    std::fs::rename(office.place.path("backup"), office.place.home("relay")).unwrap();
    let _serving = office.serve();
    let refusal = api.post::<Value>(&format!("{ride}/confirm-refund"), &json!({})).await.unwrap_err();
    assert!(refusal.message.contains("no longer has this ride"), "{}", refusal.message);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_correction_outlasts_an_erasure_a_restart_and_a_backup() {
    let (office, serving, driver) = taximeter_coop("correction-stays");
    let call = office.run(&[&["desk", "book", "--no-wait"], &TRIP[..]].concat());
    let id = &call["id"].as_str().unwrap()[..8];
    let job = bill(&office, &driver, id).await;
    office.run(&["desk", "accept", id, "8.30"]);
    driver.until(&job, |ride| ride["state"] == "completed").await;
    driver.run(&["ride", "paid"]);
    assert!(office.place.refused(1, &["coop", "desk", "correct", id, "--total", "630"]).contains("--sure"));
    office.run(&["desk", "correct", id, "--total", "5.30"]);
    driver.until(&job, |ride| ride["correction_asked"].is_object()).await;
    post(&driver, &job, "decline").await;
    shown(&office, id, |it| it["settlement"]["declined"]["total"] == 530 && it["needs_clerk"] == true).await;
    office.run(&["desk", "correct", id, "--total", "6.30"]);
    accept_when_asked(&driver, &job, 630).await;
    shown(&office, id, |it| it["settlement"]["balance"]["state"] == "driver_owes").await;

    let is_kept = || {
        let card = printed(&office, &["show", id]);
        assert!(card.contains("6.30 USD, corrected") && card.contains("owes the rider 2.00 USD"), "{card}");
    };
    office.run(&["revoke", "HM 1"]);
    office.run(&["erase", "HM 1"]);
    shown(&office, id, |it| it["car"].is_null()).await;
    serving.kill();
    let serving = office.serve();
    is_kept();

    office.run(&["backup", "backup"]);
    serving.kill();
    std::fs::remove_dir_all(office.place.home("relay")).unwrap();
    std::fs::rename(office.place.path("backup"), office.place.home("relay")).unwrap();
    let _serving = office.serve();
    is_kept();
    assert!(printed(&office, &["show", id]).contains("restored without this ride"));
    let late = office.place.refused(1, &["coop", "desk", "correct", id, "--total", "5.30"]);
    assert!(late.contains("settle it with the driver"), "{late}");
    office.run(&["desk", "show", id, "--receipt", "ride.receipt"]);
    let proven = office.place.json(0, &["verify", "ride.receipt"]);
    assert_eq!([&proven["owed"]["amount"], &proven["balance"]["sum"]["amount"]], [630, 200]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rider_with_the_app_is_asked_about_a_clerks_higher_sum_and_its_complaint_follows() {
    let (office, _serving, driver) = taximeter_coop("clerk-asks");
    let rider = Person::joined(&office.link, "rider");
    let pickup_at = jiff::Timestamp::now() + jiff::SignedDuration::from_mins(31);
    let order = json!({ "from": point(FROM), "to": point(TO), "pickup_at": pickup_at.to_string(), "allow_taximeter": true, "follows": true });
    let booked: Value =
        rider.api().await.post_once("/v1/bookings", &order, "asks", Duration::ZERO).await.expect("booked");
    let id = &booked["booking_id"].as_str().unwrap()[..8];
    let booking = format!("/v1/bookings/{}?refresh=true", booked["booking_id"].as_str().unwrap());
    office.run(&["desk", "edit", id, "--pickup-at", "+6m"]);
    let job = bill(&office, &driver, id).await;
    office.run(&["desk", "accept", id, "8.30"]);
    let ride =
        path_of(&rider.until(&booking, |it| it["state"] == "completed" && it["ride_id"].is_string()).await);
    rider
        .api()
        .await
        .post::<Value>(&format!("{ride}/complaint"), &json!({ "text": "too dear" }))
        .await
        .expect("sent");
    let details = format!("{ride}/details");

    for (total, answer) in [("9.30", "decline"), ("9.80", "accept?total=980")] {
        let held = office.run(&["desk", "correct", id, "--total", total]);
        assert_eq!(
            (&held["settlement"]["riders_answer"], &held["settlement"]["proposed"]),
            (&json!("awaited"), &Value::Null)
        );
        rider.until(&booking, |it| it["asked_by_coop"].is_object()).await;
        rider.until(&details, |it| it["correction"]["asked"]["by_coop"] == true).await;
        post(&rider, &ride, answer).await;
        assert_eq!(
            office.run(&["desk", "show", id])["settlement"]["riders_answer"] == "declined",
            answer == "decline"
        );
    }
    accept_when_asked(&driver, &job, 980).await;
    rider.until(&details, |it| it["correction"]["signed"]["by_coop"] == true).await;
    let complaints = async || office.run(&["complaints"])["complaints"][0].take();
    let complaint = until(complaints, |it| it["corrected"] == true).await;
    assert_eq!(
        (&complaint["total"], &complaint["balance"]["state"]),
        (&json!("9.80 USD"), &json!("rider_owes"))
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_complaint_about_a_riders_own_ride_shows_a_later_correction() {
    let office = Office::init("complaint");
    let _serving = office.serve();
    let (driver, mut rider) = (Person::joined(&office.link, "driver"), Person::joined(&office.link, "rider"));
    driver.enrol(&office);
    rider.sees(&[driver.shift_key()]).await;
    let ride = rider.order();
    driver.drive(&rider, &ride).await;
    rider.run(&["ride", "complain", "too dear"]);
    let complaints = async || office.run(&["complaints"])["complaints"][0].take();
    until(complaints, |it| it["corrected"] == false).await;
    driver.run(&["ride", "correct", "--total", "4.00"]);
    rider.until(&path_of(&ride), |it| it["corrected"] == true).await;
    // A node syncs with its co-op at its start, and then regularly.
    rider.node.kill();
    rider.resume();
    until(complaints, |it| it["corrected"] == true && it["total"] == "4.00 USD").await;

    let request = office.request(Method::GET, "/staff/api/complaints/1/proof").bearer_auth(office.token());
    let saved = office.place.path("complaint-1.json");
    std::fs::write(&saved, answer::<Value>(request).await.to_string()).unwrap();
    assert_eq!(office.place.json(0, &["verify", &text(&saved)])["corrected"]["total"]["amount"], 400);
}

fn point(place: &str) -> Value {
    let (lat, lon) = place.split_once(',').unwrap();
    json!({ "lat": lat.parse::<f64>().unwrap(), "lon": lon.parse::<f64>().unwrap() })
}
