//! A bill that is still open when the car reaches its next rider (P34.2).

use hailmesh_market::{Action, Completion, DriverStep, RideId};
use hailmesh_types::Amount;
use hailmesh_wire::RideState;

use super::{Party, Taxi};
use crate::scenarios::{HERE, THERE, receipt};
use crate::world::*;

impl Taxi {
    fn plan(&self) -> Vec<(RideId, DriverStep)> {
        let market = self.world.hosts[self.driver].market.as_ref().unwrap();
        market.plan(self.world.time(self.driver)).iter().map(|planned| (planned.ride, planned.step)).collect()
    }

    /// The passenger has a bill with a toll, and the next rider is on board.
    fn after_a_toll() -> (Self, Party, Party) {
        let (mut taxi, first) = Self::with_passenger();
        let next = taxi.agree(THERE, HERE, None);
        assert_eq!(
            taxi.plan(),
            [(first.job, DriverStep::DriveToDestination), (next.job, DriverStep::DriveToPickup)]
        );
        taxi.world.run(300_000);
        taxi.drive_to(THERE, 10);
        let toll = Completion { extra: Some(usd(250).amount), ..Completion::default() };
        taxi.act(Action::Complete(first.job, toll), 5);
        assert_eq!(
            taxi.plan(),
            [(next.job, DriverStep::DriveToPickup), (first.job, DriverStep::AwaitSignature)]
        );
        taxi.board(next);
        assert_eq!(
            taxi.plan(),
            [(next.job, DriverStep::DriveToDestination), (first.job, DriverStep::AwaitSignature)]
        );
        (taxi, first, next)
    }

    /// What the passenger has signed, as each side shows it.
    fn signed(&self, party: Party) -> [Option<Amount>; 2] {
        [self.view(party), self.world.view(self.driver, party.job)]
            .map(|view| view.total.filter(|_| view.signed))
    }

    fn restart(&mut self, party: Party) {
        self.world.crash(party.rider);
        self.world.start(party.rider);
    }
}

#[test]
fn a_toll_is_signed_after_the_next_rider_has_boarded() {
    for restarts in [false, true] {
        let (mut taxi, first, next) = Taxi::after_a_toll();
        if restarts {
            taxi.restart(first);
        }
        let view = taxi.view(first);
        let total = view.fare.unwrap().0.checked_add(usd(250).amount);
        assert_eq!((view.state, view.total, view.claimed), (RideState::InProgress, total, None));
        taxi.world.execute(first.rider, Action::AcceptFare(first.ride, total.unwrap())).unwrap();
        taxi.world.run(200_000);
        assert_eq!(taxi.signed(first), [total; 2]);
        assert!(receipt(&taxi.world, taxi.driver, first.job).verify(&[]).unwrap().cosigned);
        assert_eq!(taxi.plan(), [(next.job, DriverStep::DriveToDestination)]);
        assert_eq!(taxi.world.warned(taxi.driver, "only the fare is owed"), 0);
    }
}

#[test]
fn an_unanswered_toll_leaves_the_fare_signed_and_its_driver_told() {
    for restarts in [false, true] {
        let (mut taxi, first, next) = Taxi::after_a_toll();
        if restarts {
            taxi.restart(first);
        }
        taxi.world.run(200_000);
        assert_eq!(taxi.signed(first), [taxi.view(first).fare.map(|(fare, _)| fare); 2]);
        assert_eq!(taxi.world.warned(taxi.driver, "only the fare is owed"), 1);
        assert_eq!(taxi.plan(), [(next.job, DriverStep::DriveToDestination)]);
    }
}

#[test]
fn a_declined_toll_leaves_a_claim_that_its_rider_has_not_signed() {
    let (mut taxi, first, _) = Taxi::after_a_toll();
    taxi.world.execute(first.rider, Action::Decline(first.ride)).unwrap();
    taxi.world.run(5_000);
    let view = taxi.view(first);
    assert_eq!((view.state, view.claimed), (RideState::Completed, view.fare.map(|(fare, _)| fare)));
    assert_eq!(taxi.signed(first), [None; 2]);
}

#[test]
fn a_toll_is_corrected_while_the_next_rider_is_on_board() {
    let (mut taxi, first, next) = Taxi::after_a_toll();
    let total = taxi.view(first).total.unwrap().saturating_sub(usd(100).amount);
    let correction = hailmesh_market::Correction::new(total).with_extras(usd(150).amount);
    taxi.act(Action::Correct(first.job, correction), 130);
    taxi.world.execute(first.rider, Action::AcceptFare(first.ride, total)).unwrap();
    taxi.world.run(5_000);
    assert_eq!(taxi.signed(first), [Some(total); 2]);
    assert_eq!(taxi.plan(), [(next.job, DriverStep::DriveToDestination)]);
}
