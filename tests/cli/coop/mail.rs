//! A ride whose two nodes do not run at the same time after boarding, and the books that follow from it.

use std::fs;

use serde_json::{Value, json};

use super::office::Office;
use super::people::{Person, path_of, until};
use crate::machine::wait_metric;
use crate::process::{FROM, TO, text, texts};

/// Waits until the relay's folder holds other letters than `known`, and returns them.
async fn new_letters(office: &Office, known: &Value) -> Value {
    let folder = office.place.home("relay").join("mail");
    let letters = async || {
        let files = fs::read_dir(&folder).into_iter().flatten().flatten();
        let letters = files.filter(|file| file.path().extension().is_none());
        letters.filter_map(|file| fs::read(file.path()).ok()).collect::<Value>()
    };
    until(letters, |letters| letters != known && *letters != json!([])).await
}

/// The totals of the driver's statement, which the co-op's report and the earnings must repeat.
fn books(office: &Office, driver: &Person, name: &str) -> Value {
    let file = text(&office.place.path(name));
    let totals = driver.run(&["statement", "--from", "2020-01-01", "--out", &file])["totals"].take();
    let report = office.run(&["report", name]);
    assert_eq!((&report["totals"], &report["faults"]), (&totals, &json!([])));
    assert_eq!(driver.run(&["earnings"])["items"][0]["total"]["amount"], totals[0]["amount"]);
    totals[0].clone()
}

/// A driver and a rider whose node has died after boarding, each with the path of the ride.
async fn boarded(office: &Office) -> ((Person, String), (Person, String)) {
    let driver = Person::joined(&office.link, "driver");
    driver.enrol(office);
    let rider = Person::joined(&office.link, "rider");
    rider.sees(&[driver.shift_key()]).await;
    let theirs = path_of(&rider.order());
    let own = path_of(&driver.place.newest(&driver.place.home("driver")));
    driver.until(&own, |ride| ride["state"] == "en_route").await;
    let code = rider.until(&theirs, |ride| ride["boarding_code"].is_string()).await["boarding_code"].take();
    driver.run(&["ride", "board", code.as_str().expect("a code")]);
    rider.until(&theirs, |ride| ride["state"] == "in_progress").await;
    rider.node.kill();
    ((driver, own), (rider, theirs))
}

#[tokio::test]
async fn a_toll_in_cash_stays_in_the_books_when_the_rider_agrees_to_the_fare() {
    let office = Office::init("toll");
    let _serving = office.serve();
    let ((driver, own), (mut rider, theirs)) = boarded(&office).await;
    let fare = driver.until(&own, |_| true).await["fare"]["amount"].as_u64().expect("a fare");
    let dollars = |cents: u64| format!("{}.{:02}USD", cents / 100, cents % 100);
    driver.place.run(&["ride", "complete", "--extra", "2USD"]);
    driver.run(&["ride", "end"]);
    driver.run(&["ride", "paid", "--amount", &dollars(fare + 200)]);
    assert_eq!(books(&office, &driver, "before.csv")["amount"], fare + 200);

    rider.resume();
    rider.until(&theirs, |ride| ride["state"] == "completed").await;
    rider.run(&["ride", "accept", theirs.trim_start_matches("/v1/rides/"), "--total", &dollars(fare)]);
    driver.until(&own, |ride| !ride["cost"].is_null()).await;
    assert_eq!(books(&office, &driver, "after.csv")["amount"], fare + 200);
}

#[tokio::test]
async fn a_ride_ends_by_mail_through_a_restart_of_the_relay() {
    let office = Office::init("mail");
    let serving = office.serve();
    let ((mut driver, own), (mut rider, theirs)) = boarded(&office).await;
    driver.place.run(&["ride", "complete"]);
    driver.run(&["ride", "end"]);
    driver.run(&["ride", "paid"]);
    let (shown, _) = texts(&driver.place.run(&["ride", "show", own.trim_start_matches("/v1/rides/")]));
    assert!(shown.contains("by cash") && shown.contains("settled"), "{shown}");
    let alone = books(&office, &driver, "alone.csv");
    assert_eq!((&alone["rides"], &alone["driver_signed"]), (&json!(1), &json!(1)));
    assert_eq!(driver.node.terminate(), Some(0));
    let drivers_letter = new_letters(&office, &json!([])).await;
    serving.kill();

    let _serving = office.serve();
    let count = drivers_letter.as_array().expect("letters").len();
    wait_metric(&office.place.home("relay"), "hailmesh_mail_letters", count).await;
    rider.resume();
    let payment = rider.until(&format!("{theirs}/payment"), |payment| !payment["paid"].is_null()).await;
    assert_eq!(payment["paid"]["amount"]["amount"], alone["amount"]);
    let ride = rider.until(&theirs, |ride| ride["state"] == "completed").await;
    let id = ride["ride_id"].as_str().expect("an id");
    let (shown, _) = texts(&rider.place.run(&["ride", "show", id]));
    assert!(!shown.contains("pay the driver") && shown.contains("settled"), "{shown}");
    // The ride took seconds, so the node has left the signature to its user.
    rider.run(&[
        "ride",
        "accept",
        id,
        "--total",
        &format!("{}USD", alone["amount"].as_f64().expect("a sum") / 100.0),
    ]);
    rider.run(&["ride", "rate", id, "5"]);
    assert_eq!(rider.node.terminate(), Some(0));
    new_letters(&office, &drivers_letter).await;

    driver.resume();
    driver.until("/v1/earnings", |earnings| earnings["rides"][0]["stars"] == 5).await;
    driver.until(&own, |ride| !ride["cost"].is_null()).await;
    let signed = books(&office, &driver, "signed.csv");
    assert_eq!((&signed["amount"], &signed["driver_signed"]), (&alone["amount"], &json!(0)));
    assert_eq!(office.run(&["report", "alone.csv", "signed.csv"])["totals"][0], signed);

    rider.resume();
    rider.sees(&[driver.shift_key()]).await;
    assert_eq!(rider.run(&["ride", "request", "--from", FROM, "--to", TO])["state"], "firm");
}
