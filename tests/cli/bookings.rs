//! A rider books and a member promises on the terminal, with the real office of a co-op.

use std::time::Duration;

use hailmesh_coop::Base64;
use hailmesh_coop::booking::RIDE_PATH;
use reqwest::Method;
use serde_json::{Value, json};

use crate::coop::office::Office;
use crate::coop::people::{PLATE, Person, path_of, until};
use crate::itinerary::STOP;
use crate::process::{FROM, Node, TO, texts};

fn request<'a>(time: &'a str, more: &[&'a str]) -> Vec<&'a str> {
    [&["ride", "request", "--from", FROM, "--to", TO, "--pickup-at", time], more].concat()
}

fn short_id(booking: &Value) -> &str {
    &booking["booking_id"].as_str().expect("an id")[..8]
}

/// Waits for an event with this code or type.
fn wait_event(person: &Person, word: &str) {
    let events = Node::spawn(person.place.command(&["events", "--after", "0", "--json"]));
    events.wait_stdout(|line| line.contains(&format!("\"{word}\"")));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_booking_is_promised_and_ridden_while_its_rider_is_off() {
    let office = Office::init("booked");
    let serving = office.serve();
    let [mut driver, mut rider] = ["driver", "rider"].map(|role| Person::joined(&office.link, role));
    assert!(driver.place.refused(1, &["booking", "list"]).contains("only members"));
    driver.enrol(&office);
    driver.run(&["offer", "--accept", "ask"]);
    assert!(rider.place.refused(2, &request("+10m", &[])).contains("30 minutes"));
    assert!(
        rider
            .place
            .refused(2, &request("+31m", &["--passenger", "P", "--passenger-phone", "abc"]))
            .contains("digits")
    );
    let passenger = ["--via", STOP, "--passenger", "Passenger One", "--passenger-phone", "5550123"];
    let told = rider.place.refused(0, &request("+31m", &passenger));
    assert!(told.contains("the co-op reads") && told.contains("30 days"), "{told}");
    let booking = rider.run(&["booking", "show"]);
    assert_eq!(booking["state"], "noted");
    let (listed, _) = texts(&rider.place.run(&["booking", "list"]));
    assert!(listed.contains("at most "), "{listed}");
    rider.node.kill();

    serving.kill();
    office.shift_bookings(12 * 60_000);
    let _serving = office.serve();
    driver.node.kill();
    driver.resume();
    let open = driver.run(&["booking", "list"])["open"][0].take();
    assert_eq!((&open["stops"], &open["obstacle"]), (&json!(1), &Value::Null));
    driver.run(&["booking", "promise", short_id(&open)]);
    // A member near the pickup would stay free for another eight minutes. A far car is hailed at once, promised or not.
    driver.run(&["here", "40.7900,-73.9600"]);
    wait_event(&driver, "asked");
    driver.run(&["ride", "accept"]);
    wait_event(&driver, "promise_kept");
    assert!(driver.place.refused(1, &["booking", "withdraw"]).contains("ride cancel"));
    let shown = driver.place.wait_shown(&driver.place.home("driver"), "Passenger One");
    assert!(shown.contains("min from now") && shown.contains("5550123"), "{shown}");
    driver.run(&["ride", "board", "--code", booking["boarding_code"].as_str().expect("six digits")]);
    driver.run(&["ride", "complete"]);
    // The ride has ended long before its time, so a clerk decides on its bill.
    let billed =
        until(async || office.run(&["desk", "show", short_id(&open)]), |it| it["bill"].is_object()).await;
    let total = billed["bill"]["total"].as_u64().expect("a total");
    office.run(&["desk", "accept", short_id(&open), &format!("{}.{:02}", total / 100, total % 100)]);

    rider.resume();
    wait_event(&rider, "booking_completed");
    let ended = rider.run(&["booking", "show", short_id(&booking)]);
    assert_eq!((&ended["fare"], &ended["vehicle"]["plate"]), (&open["fare"], &json!(PLATE)));
    let ride =
        rider.until("/v1/rides?booked=true", |page| page["items"][0].is_object()).await["items"][0].take();
    assert_eq!(ride["cost"], open["fare"]);
    rider.run(&["booking", "receipt", "--out", "receipt"]);
    assert_eq!(rider.run(&["verify", "receipt"])["total"], open["fare"]);
    let time = (jiff::Timestamp::now() + jiff::SignedDuration::from_hours(9)).to_string();
    let warned =
        [(); 2].map(|()| rider.place.refused(0, &request(&time, &[])).contains("another car for that time"));
    assert_eq!(warned, [false, true]);
    for log in [rider.log(), driver.log()] {
        assert!(["Passenger One", "5550123", "40.765"].iter().all(|private| !log.contains(private)));
    }
}

/// The status of the office's answer to an action in a ride, with the secret of one of a rider's bookings.
async fn status_of(office: &Office, rider: &Person, booking: usize, ride: &Value, action: Value) -> u16 {
    let stored = std::fs::read(rider.place.home("rider").join("bookings.json")).expect("read");
    let stored: Value = serde_json::from_slice(&stored).expect("JSON");
    let secret = &stored[office.link.root.to_string()]["bookings"][booking]["question"]["secret"];
    let question = json!({ "secret": secret, "ride": ride["ride_id"], "action": action });
    office.request(Method::POST, RIDE_PATH).json(&question).send().await.expect("an answer").status().as_u16()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_booked_ride_has_the_routes_of_any_ride_and_outlasts_the_desk() {
    let office = Office::init("booked-ride");
    let serving = office.serve();
    let [driver, mut rider] = ["driver", "rider"].map(|role| Person::joined(&office.link, role));
    driver.enrol(&office);
    let [booking, _] = ["+31m", "+9h"].map(|time| rider.run(&request(time, &[])));
    office.run(&["desk", "edit", short_id(&booking), "--pickup-at", "+6m"]);
    let firm =
        rider.until("/v1/bookings", |all| all["items"][0]["ride_id"].is_string()).await["items"][0].take();
    let (api, drivers_api, ride) = (rider.api().await, driver.api().await, path_of(&firm));
    let own = path_of(&driver.place.newest(&driver.place.home("driver")));
    let post = async |path: &str, body| api.post::<Value>(&format!("{ride}{path}"), &body).await;
    let drive =
        async |path: &str, body| drivers_api.post::<Value>(&format!("{own}{path}"), &body).await.expect(path);
    let shown = rider.until(&ride, |it| it["state"] == "en_route").await;
    let followed = driver.until("/v1/open-bookings", |_| true).await["followed"].take();
    assert_eq!(followed[shown["agreement"].as_str().expect("an id")], false, "a terminal shows no messages");
    assert_eq!(rider.until("/v1/rides", |_| true).await["items"], json!([]));

    assert_eq!(status_of(&office, &rider, 0, &firm, Value::Null).await, 200);
    assert_eq!(status_of(&office, &rider, 1, &firm, Value::Null).await, 404, "the ride of another booking");
    for (method, path) in [("POST", "/cancel"), ("PUT", "/push-token"), ("GET", "/../../tokens")] {
        assert_eq!(
            status_of(&office, &rider, 0, &firm, json!({ "method": method, "path": path })).await,
            422
        );
    }

    assert!(post("/messages", json!({})).await.is_err_and(|it| it.message.contains("exactly one")));
    post("/messages", json!({ "text": "At the gate" })).await.expect("sent");
    driver.until(&format!("{own}/messages"), |it| it["items"][0]["text"] == "At the gate").await;
    drive("/board", json!({ "code": shown["boarding_code"] })).await;
    drive("/complete", json!({ "extra": 200 })).await;
    let total = rider.until(&ride, |it| it["doubt"].is_string()).await["total"].take();
    assert_eq!(
        post(&format!("/accept?total={}", total["amount"]), json!({})).await.expect("signed")["cost"],
        total
    );
    assert_eq!(post("/tip", json!({ "amount": 100 })).await.expect("a tip")["tip"]["amount"], 100);
    let vouched = post("/complaint", json!({ "text": "Too fast" })).await.expect("filed");
    assert!(vouched["complaint"] == "sent" && vouched["coop"].is_string() && vouched["name"].is_string());

    until(async || office.run(&["desk", "show", short_id(&booking)]), |it| it["state"] == "completed").await;
    rider.run(&["booking", "show", short_id(&booking)]);
    office.run(&["backup", "backup"]);
    serving.kill();
    let serving = office.serve();
    until(async || json!(post("/messages", json!({ "text": "Thanks" })).await.is_ok()), |it| *it == true)
        .await;
    let kept = rider.until(&format!("{ride}/driver"), |_| true).await;
    assert_eq!([&kept["name"], &kept["photo"]], [&vouched["name"], &vouched["photo"]]);
    office.run(&["desk", "erase", short_id(&booking)]);
    assert_eq!(post("/complaint", json!({ "text": "And rude" })).await.expect("filed")["complaint"], "sent");
    serving.kill();
    rider.node.kill();
    rider.resume();
    let api = rider.api().await;
    assert_eq!(rider.until("/v1/rides?booked=true", |_| true).await["items"][0]["cost"], total);
    let receipt = api.receipt(firm["ride_id"].as_str().expect("an id")).await.expect("a receipt");
    std::fs::write(rider.place.path("receipt"), receipt).expect("written");
    assert_eq!(rider.run(&["verify", "receipt"])["total"], total);
    api.delete::<Value>("/v1/contacts").await.expect("erased");
    let kept = std::fs::read_to_string(rider.place.home("rider").join("booked-rides.json")).expect("read");
    assert!(!kept.contains(PLATE) && !kept.contains("At the gate"));

    std::fs::remove_dir_all(office.place.home("relay")).expect("removed");
    std::fs::rename(office.place.path("backup"), office.place.home("relay")).expect("restored");
    let _serving = office.serve();
    office.run(&["desk", "show", short_id(&booking), "--receipt", "receipt"]);
    assert_eq!(office.place.json(0, &["verify", "receipt"])["total"], total);
}

/// The texts of a document, with its files decoded.
fn readable(document: &Value) -> String {
    match document {
        Value::Object(fields) => fields.values().map(readable).collect(),
        Value::Array(items) => items.iter().map(readable).collect(),
        Value::String(text) => {
            let file = serde_json::from_value(document.clone()).map_or_default(|Base64(bytes)| bytes);
            format!("{text}\n{}\n", String::from_utf8_lossy(&file))
        }
        _ => String::new(),
    }
}

/// Each personal text of the ride below.
const MARKS: &str = "MARKname MARKnote MARKfrom MARKstop MARKto MARKnewstop MARKnewto MARKasked MARKanswered MARKdriver \
    MARK1 MARKmodel MARKcolour MARKpayee MARKphoto MARKearlier MARKother 55501771 55501772";

#[tokio::test(flavor = "multi_thread")]
async fn erasing_a_booked_ride_leaves_none_of_its_personal_texts() {
    let office = Office::init("marked-ride");
    let serving = office.serve();
    let [driver, mut rider] = ["driver", "rider"].map(|role| Person::joined(&office.link, role));
    let enrol = "enrol --name MARKdriver --licence L1 --plate MARK1 --model MARKmodel --colour MARKcolour";
    let asked = driver.run(&Vec::from_iter(enrol.split(' ')));
    office.approve(asked["member"]["application"]["code"].as_str().expect("a code"));
    driver.run(&["member", "--refresh"]);
    driver.run(&["payee", "--code", "MARKpayee@examplebank", "--phone", "55501771"]);

    let (api, drivers_api) = (rider.api().await, driver.api().await);
    let place = |lat: f64, label: &str| json!({ "lat": lat, "lon": -73.9845, "label": label });
    let order = json!({
        "pickup_at": (jiff::Timestamp::now() + jiff::SignedDuration::from_mins(31)).to_string(),
        "from": place(40.759, "MARKfrom"), "via": [place(40.755, "MARKstop")], "to": place(40.748, "MARKto"),
        "name": "MARKname", "phone": "55501772", "note": "MARKnote",
    });
    let booking: Value =
        api.post_once("/v1/bookings", &order, "marked", Duration::ZERO).await.expect("booked");
    rider.until("/v1/bookings", |all| all["items"][0]["state"] == "noted").await;
    office.run(&["desk", "edit", short_id(&booking), "--pickup-at", "+6m"]);
    let firm =
        rider.until("/v1/bookings", |all| all["items"][0]["ride_id"].is_string()).await["items"][0].take();
    let (ride, own) = (path_of(&firm), path_of(&driver.place.newest(&driver.place.home("driver"))));
    let post = async |path: &str, body| api.post::<Value>(&format!("{ride}{path}"), &body).await.expect(path);
    let drive =
        async |path: &str, body| drivers_api.post::<Value>(&format!("{own}{path}"), &body).await.expect(path);
    let code = rider.until(&ride, |it| it["state"] == "en_route").await["boarding_code"].take();
    post("/messages", json!({ "text": "MARKasked" })).await;
    drive("/messages", json!({ "text": "MARKanswered" })).await;
    drive("/board", json!({ "code": code })).await;
    rider.until(&format!("{ride}/itinerary"), |it| it["can_change"] == true).await;
    let mut change = json!({ "via": [place(40.754, "MARKnewstop")], "to": place(40.745, "MARKnewto") });
    change["total"] = post("/change-quote", change.clone()).await["total"]["amount"].take();
    post("/change", change).await;
    rider.until(&format!("{ride}/itinerary"), |it| it["change"]["state"] == "accepted").await;
    drive("/complete", json!({ "extra": 200 })).await;
    let total = rider.until(&ride, |it| it["doubt"].is_string()).await["total"].take();
    post(&format!("/accept?total={}", total["amount"]), json!({})).await;
    driver.until(&own, |it| it["state"] == "completed").await;
    driver.run(&["ride", "paid", "--transfer"]);
    rider.until(&format!("{ride}/payment"), |it| it["paid"].is_object()).await;
    rider.until("/v1/bookings", |all| all["items"][0]["state"] == "completed").await;
    serving.kill();
    rider.node.kill();

    // A photograph and other cars would take further people, so they go into the stored copy.
    let home = rider.place.home("rider");
    let read = |file: &str| -> Value {
        serde_json::from_slice(&std::fs::read(home.join(file)).expect("read")).expect("JSON")
    };
    let (id, mut copies) = (firm["ride_id"].as_str().expect("an id"), read("booked-rides.json"));
    let parts = &mut copies[id]["parts"];
    parts["/driver"]["body"]["photo"] = json!("data:MARKphoto");
    parts["/details"]["body"]["earlier_car"] = json!({ "vehicle": { "plate": "MARKearlier" } });
    parts["/details"]["body"]["other_cars"] = json!([{ "vehicle": { "plate": "MARKother" } }]);
    std::fs::write(home.join("booked-rides.json"), copies.to_string()).expect("written");
    let found = || {
        let stored = readable(&json!([read("booked-rides.json"), read("bookings.json")])).to_lowercase();
        MARKS.split_whitespace().filter(|mark| stored.contains(&mark.to_lowercase())).collect::<Vec<_>>()
    };
    assert_eq!(found(), Vec::from_iter(MARKS.split_whitespace()));

    rider.resume();
    let api = rider.api().await;
    api.delete::<Value>(&format!("/v1/contacts?ride_id={id}")).await.expect("erased");
    assert_eq!(found(), [""; 0]);
    rider.run(&["booking", "show", short_id(&booking)]);
    rider.run(&["booking", "receipt", "--out", "receipt"]);
    let proof = serde_json::from_value(
        read("booked-rides.json")[id]["parts"]["/payment-proof"]["body"]["file"].take(),
    );
    std::fs::write(rider.place.path("payment"), proof.map(|Base64(bytes)| bytes).expect("a file"))
        .expect("written");
    assert_eq!(rider.run(&["verify", "receipt", "--payment", "payment"])["payment"]["amount"], total);
}

#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
async fn nothing_is_lost_or_called_done_while_the_desk_is_off() {
    let office = Office::init("desk-off");
    let serving = office.serve();
    let [mut driver, mut rider] = ["driver", "rider"].map(|role| Person::joined(&office.link, role));
    driver.enrol(&office);
    let first = rider.run(&request("+31m", &[]));
    driver.run(&["booking", "promise", short_id(&first)]);
    serving.kill();

    // After a crash, and without the desk, the promise still keeps its driver from a long ride.
    driver.node.kill();
    driver.resume();
    wait_event(&driver, "promise_reminder");
    rider.run(&["peers", "add", driver.run(&["invite"])["invite"].as_str().expect("a line")]);
    rider.sees(&[driver.shift_key()]).await;
    let long =
        rider.place.json(4, &["ride", "request", "--from", FROM, "--to", "40.68,-73.98", "--wait", "3s"]);
    assert!(long["reasons"]["asked"].as_u64() > Some(0), "{long}");

    assert_eq!(driver.place.json(1, &["booking", "withdraw"])["state"], "withdrawing");
    assert_eq!(rider.place.json(1, &["booking", "cancel"])["cancelling"], true);
    assert_eq!(rider.place.json(1, &request("+2h", &[]))["state"], "unsent");
    assert!(rider.place.refused(0, &["booking", "list"]).contains("the desk has not answered since"));
    rider.node.kill();
    rider.resume();
    wait_event(&rider, "booking_desk_silent");
    let _serving = office.serve();
    wait_event(&driver, "promise_withdrawn");
    wait_event(&rider, "booking_cancelled");
    wait_event(&rider, "booking_noted");

    // A booking that cannot be stored is not sent.
    let file = rider.place.home("rider").join("bookings.json");
    std::fs::remove_file(&file).and_then(|()| std::fs::create_dir(&file)).expect("a folder in its place");
    assert!(rider.place.refused(1, &request("+3h", &[])).contains("bookings.json"));
    assert_eq!(driver.run(&["booking", "list"])["open"].as_array().map(Vec::len), Some(1));

    // A damaged document is left as it is.
    rider.node.kill();
    std::fs::remove_dir(&file).and_then(|()| std::fs::write(&file, "{")).expect("written");
    assert!(rider.place.refused(7, &["rider"]).contains("repair or remove"));
    assert_eq!(std::fs::read(&file).expect("read"), b"{");
}
