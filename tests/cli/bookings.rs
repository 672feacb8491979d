//! A rider books and a member promises on the terminal, with the real office of a co-op.

use serde_json::{Value, json};

use crate::coop::office::Office;
use crate::coop::people::{PLATE, Person, until};
use crate::itinerary::STOP;
use crate::process::{FROM, Node, TO};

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
    rider.node.kill();

    serving.kill();
    office.shift_bookings(12 * 60_000);
    let _serving = office.serve();
    driver.node.kill();
    driver.resume();
    let open = driver.run(&["booking", "list"])["open"][0].take();
    assert_eq!((&open["stops"], &open["obstacle"]), (&json!(1), &Value::Null));
    driver.run(&["booking", "promise", short_id(&open)]);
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
    rider.resume();
    assert!(rider.place.refused(1, &request("+3h", &[])).contains("repair or remove"));
    assert_eq!(std::fs::read(&file).expect("read"), b"{");
}
