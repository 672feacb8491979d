//! What clerks change in a booking stays changed, and the audit log names it.

use std::fs;

use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

use super::desk::{call, id, shown};
use super::office::{Office, answer};
use super::people::{Person, path_of, until};

/// What the staff page sends about a booking.
fn of_clerk(office: &Office, booking: &Value, path: &str, body: &Value) -> RequestBuilder {
    let path = format!("/staff/api/desk/bookings/{}{path}", booking["id"].as_str().expect("an id"));
    office.request(Method::POST, &path).bearer_auth(office.token()).json(body)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_edit_from_a_stale_form_undoes_no_other_edit() {
    let office = Office::init("two-clerks");
    let _serving = office.serve();
    let booked = call(&office, &["--pickup-at", "tomorrow 09:00"]);
    let earlier = office.run(&["desk", "edit", id(&booked), "--pickup-at", "tomorrow 07:15"]);
    let stale = |field: &str, value: Value| {
        let mut order = booked["order"].clone();
        order[field] = value;
        of_clerk(&office, &booked, "", &json!({ "action": "edit", "seen": booked["order"], "order": order }))
    };

    let noted: Value = answer(stale("note", json!("the side door"))).await;
    assert_eq!(
        [&noted["pickup_at"], &noted["order"]["note"]],
        [&earlier["pickup_at"], &json!("the side door")]
    );
    let later = json!(booked["pickup_at"].as_u64().unwrap() + 60_000);
    let refusal: Value = stale("pickup_at", later).send().await.unwrap().json().await.unwrap();
    assert_eq!(refusal["message"]["code"], "edited_meanwhile");

    let log = office.run(&["audit"])["items"].take();
    assert_eq!(log[0]["detail"], format!("booking {}: note", id(&booked)));
    let of_time = log[1]["detail"].as_str().unwrap();
    assert!(of_time.contains(" 09:00 to ") && of_time.ends_with(" 07:15"), "{log}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_changed_destination_outlasts_the_ride_and_a_restore() {
    let office = Office::init("new-destination");
    let serving = office.serve();
    let driver = Person::joined(&office.link, "driver");
    driver.enrol(&office);
    let booking = call(&office, &[]);
    let job = path_of(&driver.place.newest(&driver.place.home("driver")));
    driver.until(&job, |ride| ride["state"] == "en_route").await;
    driver.run(&["ride", "board", "--code", booking["boarding_code"].as_str().unwrap()]);
    shown(&office, &booking, |booking| booking["can_change"] == true).await;
    let to = json!({ "lat": 40.7700, "lon": -73.9800, "label": "Corge Park" });
    let total = answer::<Value>(of_clerk(&office, &booking, "/quote", &to)).await["total"].take();
    answer::<Value>(of_clerk(
        &office,
        &booking,
        "",
        &json!({ "action": "change", "to": to, "total": total }),
    ))
    .await;
    driver.until(&format!("{job}/itinerary"), |route| route["change"].is_object()).await;
    driver.run(&["ride", "accept"]);
    until(async || office.run(&["desk", "list", "Corge"]), |found| found["total"] == 1).await;
    driver.api().await.post::<Value>(&format!("{job}/complete"), &json!({})).await.expect("a bill");
    let billed =
        shown(&office, &booking, |booking| booking["state"] == "completed" || booking["bill"].is_object())
            .await;
    if billed["state"] != "completed" {
        let signature = json!({ "action": "accept_bill", "total": billed["bill"]["total"] });
        answer::<Value>(of_clerk(&office, &booking, "", &signature)).await;
    }
    let listed = async || office.run(&["desk", "list", "Corge"])["items"][0].take();
    until(listed, |booking| booking["state"] == "completed").await;

    office.run(&["backup", "backup"]);
    serving.kill();
    fs::remove_dir_all(office.place.home("relay")).unwrap();
    fs::rename(office.place.path("backup"), office.place.home("relay")).unwrap();
    let _serving = office.serve();
    assert_eq!(listed().await["order"]["to"]["label"], "Corge Park");
}
