//! Bookings and promises, at a desk in this process that can fail.

use std::sync::Mutex;

use hailmesh_account::HttpAnswer;
use hailmesh_account::now;
use hailmesh_coop::booking::{
    BOOKINGS_PATH, BoardQuestion, BookedCar, BookingId, BookingQuestion, BookingRefusal, DESK_PATH, Desk,
    Member, Quote, Source,
};
use hailmesh_coop::{Profile, Refusal, Sealed};
use hailmesh_types::{Class, Duration, Timestamp};
use serde_json::{Value, json};

use crate::story::Party;

const BOOKING: &str = "/v1/bookings/{booking_id}";
const CANCEL: &str = "/v1/bookings/{booking_id}/cancel";
const PROMISE: &str = "/v1/promises/{booking_id}";

#[derive(Debug, Clone, Copy, Default, PartialEq)]
enum Condition {
    #[default]
    LosesAnswers,
    Working,
    Full,
}

#[derive(Default)]
pub(crate) struct TestDesk {
    desk: Desk,
    condition: Condition,
    questions: Vec<String>,
}

impl std::fmt::Debug for TestDesk {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.condition.fmt(f)
    }
}

impl TestDesk {
    pub(crate) fn answer(&mut self, profile: &Profile, path: &str, body: Option<String>) -> HttpAnswer {
        let body = body.unwrap_or_default();
        self.questions.push(body.clone());
        let (status, answer) = match path {
            DESK_PATH => (200, json!({ "time_zone": "America/New_York" })),
            BOOKINGS_PATH => self.book(profile, &serde_json::from_str(&body).unwrap()),
            _ => {
                let sealed: Sealed<BoardQuestion> = serde_json::from_str(&body).unwrap();
                let car = BookedCar { plate: "T 1".to_owned(), ..BookedCar::default() };
                let member = Member {
                    identity: sealed.signer,
                    class: Class::STANDARD,
                    car,
                    papers_end: Timestamp::MAX,
                };
                (200, json!(self.desk.answer(now(), &member, &sealed.open().unwrap().unwrap())))
            }
        };
        if self.condition == Condition::LosesAnswers {
            Err("lost".to_owned())
        } else {
            Ok((status, answer.to_string().into_bytes()))
        }
    }

    fn book(&mut self, profile: &Profile, question: &BookingQuestion) -> (u16, Value) {
        let id = BookingId::of(&question.secret);
        if self.condition == Condition::Full && self.desk.get(id).is_none() {
            return (429, json!(Refusal::from(BookingRefusal::Full.message())));
        }
        let quote =
            Quote::new(&profile.into(), &question.order, now(), (5_000, Duration::from_mins(10))).unwrap();
        if let Err(refusal) = self.desk.book(now(), question, quote, Source::Clerk) {
            return (422, json!(Refusal::from(refusal)));
        }
        self.desk.hear_rider(now(), question);
        (200, json!(self.desk.get(id).unwrap().status))
    }
}

fn order(minutes: i64) -> Value {
    json!({
        "pickup_at": (jiff::Timestamp::now() + jiff::SignedDuration::from_mins(minutes)).to_string(),
        "from": { "lat": 40.759, "lon": -73.984, "label": "Elm Street 4" },
        "to": { "lat": 40.72, "lon": -74.0 },
        "name": "Passenger One",
    })
}

async fn book(rider: &mut Party<'_>, key: &str, order: &Value, status: u16) -> Value {
    rider
        .call_with("POST", "/v1/bookings", "", "", &[("idempotency-key", key)], Some(order.clone()), status)
        .await
        .json()
}

async fn refreshed(party: &mut Party<'_>, path: &str, id: &str) -> Value {
    party.call_with("GET", path, id, "?refresh=true", &[], None, 200).await.json()
}

pub(crate) async fn story<'d>(desk: &Mutex<TestDesk>, driver: &mut Party<'d>, rider: &mut Party<'d>) {
    let set = |condition| desk.lock().unwrap().condition = condition;
    let subscription =
        json!({ "endpoint": "https://push.example/1", "keys": { "p256dh": "a", "auth": "b" } });
    for (party, path) in [(&mut *rider, "/v1/bookings"), (&mut *driver, "/v1/promises")] {
        party.call("PUT", "/v1/desk/push", "", Some(json!({ "subscription": subscription })), 200).await;
        assert_eq!(refreshed(party, path, "").await["items"], json!([]));
    }
    assert!(desk.lock().unwrap().questions.is_empty(), "a node without bookings does not ask");
    let soon = &order(45);
    assert_eq!(book(rider, "a", soon, 409).await["message"]["code"], "coop_unreachable");
    set(Condition::Working);
    rider.call("GET", "/v1/desk", "", None, 200).await;
    for (minutes, code) in [(20, "booking_too_soon"), (31 * 24 * 60, "booking_too_far_ahead")] {
        assert_eq!(book(rider, "a", &order(minutes), 422).await["message"]["code"], code);
    }

    // A lost answer makes no second booking.
    set(Condition::LosesAnswers);
    let first = book(rider, "a", soon, 201).await;
    let id = first["booking_id"].as_str().unwrap();
    assert!(first["state"] == "unsent" && first["desk_silent_since"].is_string(), "{first}");
    assert_eq!(rider.notice("booking_desk_silent").await["args"]["booking"], id);
    set(Condition::Working);
    let again = book(rider, "a", soon, 201).await;
    assert!(again["booking_id"] == id && again["state"] == "noted" && again["desk_silent_since"].is_null());
    book(rider, "a", &order(50), 409).await;
    let second = book(rider, "b", &order(50), 201).await;
    let second = second["booking_id"].as_str().unwrap();

    let open = driver.call("GET", "/v1/open-bookings", "", None, 200).await.json();
    assert!(open["items"].as_array().unwrap().len() == 2 && !open.to_string().contains("Elm"), "{open}");
    set(Condition::LosesAnswers);
    assert_eq!(driver.call("PUT", PROMISE, id, None, 200).await.json()["state"], "pending");
    driver.notice("promise_reminder").await;
    assert_eq!(
        driver.call("PUT", PROMISE, second, None, 409).await.json()["message"]["code"],
        "promise_overlaps"
    );
    set(Condition::Working);
    assert_eq!(refreshed(driver, "/v1/promises", "").await["items"][0]["state"], "promised");
    let promised = refreshed(rider, BOOKING, id).await;
    assert_eq!((&promised["state"], &promised["fare"]), (&json!("promised"), &open["items"][0]["fare"]));
    assert_eq!(driver.call("DELETE", PROMISE, id, None, 200).await.json()["state"], "withdrawn");

    set(Condition::LosesAnswers);
    let cancelling = rider.call("POST", CANCEL, id, None, 200).await.json();
    assert!(cancelling["cancelling"] == true && cancelling["over"] == false, "{cancelling}");
    set(Condition::Full);
    assert_eq!(refreshed(rider, BOOKING, id).await["state"], "cancelled");
    for code in ["booking_noted", "booking_promised", "booking_driver_withdrew", "booking_cancelled"] {
        rider.notice(code).await;
    }
    assert_eq!(book(rider, "c", soon, 201).await["refusal"]["code"], "bookings_full");
    desk.lock().unwrap().desk = Desk::default();
    assert_eq!(refreshed(rider, BOOKING, second).await["refusal"]["code"], "booking_lost");
    assert!(
        desk.lock().unwrap().questions.iter().all(|body| body.is_empty() || body.contains("push.example"))
    );

    rider.call("DELETE", "/v1/contacts", "", None, 200).await;
    assert!(!refreshed(rider, "/v1/bookings", "").await.to_string().contains("Passenger One"));
}
