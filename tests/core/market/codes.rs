//! Messages as codes with arguments.

use std::collections::BTreeSet;

use hailmesh_market::Update;
use hailmesh_market::codes::{BoardingRefusal, Notice, Objection, Reason, Refusal, WaitsFor};
use hailmesh_types::{Arg, Duration, Money};
use hailmesh_wire::RideState;

#[test]
fn codes_are_unique_and_in_snake_case() {
    let mut seen = BTreeSet::new();
    let lists = [
        Notice::CODES,
        Reason::CODES,
        Refusal::CODES,
        BoardingRefusal::CODES,
        Objection::CODES,
        WaitsFor::CODES,
    ];
    for (code, _) in lists.into_iter().flatten() {
        assert!(code.bytes().all(|letter| letter.is_ascii_lowercase() || letter == b'_'), "{code}");
        assert!(seen.insert(code), "{code} is used twice");
    }
}

#[test]
fn a_notice_has_typed_arguments_and_its_english() {
    let sum = Money::read("12.50 USD", None).unwrap();
    let notice =
        Notice::EndedUnsigned { ride: "amber-otter".to_owned(), sum, time_ms: Duration::from_secs(90) };
    let update = Update::from(notice);
    let message = update.message().unwrap();
    assert_eq!(message.code, "ended_unsigned");
    assert_eq!(message.args["sum"], Arg::Money { amount: 1_250, currency: "USD".to_owned() });
    assert_eq!(message.args["time_ms"], Arg::Number(90_000));
    let english = "amber-otter: the rider ended the ride without signing a bill, and the receipt claims 12.50 USD; \
                   your next offer goes out in at most 90 s, or as soon as you offer rides again";
    assert_eq!(message.text, english);
}

#[test]
fn a_refusal_never_asks_for_the_state_that_it_has() {
    let ride = "01J00000000000000000000000".parse().unwrap();
    let refused =
        |state| Refusal::of_state(ride, state, vec![RideState::Arrived, RideState::InProgress]).to_string();
    assert_eq!(
        refused(RideState::EnRoute),
        "the ride is en route: this can only be done when it is at the pickup or in progress"
    );
    assert_eq!(refused(RideState::InProgress), "the ride is in progress: another step comes before this one");
}
