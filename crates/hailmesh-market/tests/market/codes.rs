//! Messages as codes with arguments, and the closed types that are derived from them.

use std::collections::BTreeSet;

use hailmesh_market::codes::{BoardingRefusal, Notice, Objection, Reason, Refusal};
use hailmesh_market::{
    Command, CommandError, Config, Effect, Event, Keys, Marketplace, Output, Response, Role, Update,
};
use hailmesh_types::{Arg, Duration, Money};
use hailmesh_wire::RideState;

use crate::common::{key, start};
use crate::world::ride_request;

fn rider() -> Marketplace {
    let keys =
        Keys { role: Some(Role::Rider), identity: key(1), transport: None, lost: false, new_host: false };
    Marketplace::new(Config::default(), keys, [1; 32], start()).unwrap()
}

fn request() -> Command {
    Command::RequestRide(Box::new(ride_request("40.7580,-73.9855", "40.7484,-73.9857")))
}

#[test]
fn codes_are_unique_and_in_snake_case() {
    let mut seen = BTreeSet::new();
    let lists = [Notice::CODES, Reason::CODES, Refusal::CODES, BoardingRefusal::CODES, Objection::CODES];
    for (code, _) in lists.into_iter().flatten() {
        assert!(code.bytes().all(|letter| letter.is_ascii_lowercase() || letter == b'_'), "{code}");
        assert!(seen.insert(code), "{code} is used twice");
    }
}

#[test]
fn a_notice_has_typed_arguments_and_its_event_has_the_english() {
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
    assert_eq!(Event::from(update), Event::Notice(english.to_owned()));
}

#[test]
fn a_refusal_has_a_code_and_the_same_error_without_it() {
    let mut rider = rider();
    let Ok(Response::Ride(ride)) = rider.execute(start(), request()) else { panic!("no ride") };
    for (command, code, error) in [
        (request(), "busy", CommandError::Busy(ride)),
        (Command::GoOffline, "rider_cannot_drive", CommandError::WrongRole("this node does not drive")),
        (
            Command::Rate(ride, 6, Default::default()),
            "stars_out_of_bounds",
            CommandError::BadValue { what: "stars", value: "6".to_owned(), expected: "1 to 5" },
        ),
    ] {
        let message = rider.execute(start(), command.clone()).unwrap_err().message();
        assert_eq!((message.code.as_str(), message.text), (code, error.to_string()));
        assert_eq!(rider.command(start(), command), Err(error));
    }
}

#[test]
fn the_reason_of_an_end_is_in_the_update_the_event_and_the_details() {
    let [(mut typed, ride), (mut plain, _)] = [(); 2].map(|()| {
        let mut rider = rider();
        let Ok(Response::Ride(ride)) = rider.execute(start(), request()) else { panic!("no ride") };
        rider.execute(start(), Command::Shutdown).unwrap();
        (rider, ride)
    });
    let (role, state) = (Role::Rider, RideState::Cancelled);
    let effects: Vec<Effect> = std::iter::from_fn(|| typed.poll_effect()).collect();
    assert!(effects.contains(&Effect::Notify(Update::Ride {
        ride,
        role,
        state,
        reason: Some(Reason::NodeStopped)
    })));
    let outputs: Vec<Output> = std::iter::from_fn(|| plain.poll_output()).collect();
    let reason = Some("the node stopped".to_owned());
    assert!(outputs.contains(&Output::Notify(Event::Ride { ride, role, state, reason: reason.clone() })));
    assert_eq!(outputs.len(), effects.len());

    assert_eq!(typed.details(ride, start()).unwrap().reasons, [None, Some(Reason::NodeStopped)]);
    assert_eq!(typed.ride(ride, start()).unwrap().history[1].reason, reason);
}
