//! The superseded names still work.
#![expect(deprecated, reason = "released programs use them")]

use hailmesh_market::codes::{Objection, Reason, Refusal};
use hailmesh_market::{
    Command, CommandError, Config, Effect, Event, Keys, Marketplace, Output, Response, Role, Update,
};
use hailmesh_types::Duration;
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

#[test]
fn an_error_has_the_english_of_its_refusal() {
    let (ride, time_ms) = ("01J00000000000000000000000".parse().unwrap(), Duration::from_millis(1_500));
    let of_node =
        [Refusal::StoreUnavailable, Refusal::Cloned, Refusal::ShuttingDown, Refusal::UnknownRide { ride }];
    let of_ride = [Refusal::TooEarly { time_ms }, Refusal::BillUnacceptable { objection: Objection::Sum }];
    for refusal in of_node.into_iter().chain(of_ride) {
        assert_eq!(refusal.to_string(), CommandError::from(refusal).to_string());
    }
    assert_eq!(
        CommandError::from(Refusal::AlreadyRated),
        CommandError::Boarding("this ride is rated already")
    );
}

#[test]
fn the_reach_and_the_worth_are_still_computed() {
    use hailmesh_market::matching::{Reach, worth};
    assert_eq!(Config::default().reach(), Reach::default());
    assert_eq!(worth(Duration::from_secs(60), Some(Duration::from_secs(90))), 30_000);
}
