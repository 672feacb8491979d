//! The driver's part of the check *true ending*: only the person at the wheel knows who is in the car.

use hailmesh_market::{Action, RideId};
use hailmesh_wire::RideState;

use super::Trip;
use crate::city::host::Host;
use crate::city::messages::OutgoingKind;
use crate::city::shared::Shared;

/// The digits that a wrong passenger says.
const WRONG_CODE: &str = "000000";

impl Host {
    /// Now and then, drives off with another person than the rider. Returns whether the driver has.
    pub(super) fn board_wrong_passenger(&mut self, shared: &Shared, at_ms: u64, trip: Trip) -> bool {
        shared.takes_wrong_passenger(self.id, at_ms) && self.drive_off_with_stranger(shared, at_ms, trip)
    }

    /// In a town with wrong passengers, a driver whose rider has gone takes whoever waves. Returns whether it has.
    pub(super) fn board_passer_by(&mut self, shared: &Shared, at_ms: u64, trip: Trip) -> bool {
        shared.options.everyday.is_some_and(|everyday| everyday.wrong_passengers > 0.0)
            && self.drive_off_with_stranger(shared, at_ms, trip)
    }

    fn drive_off_with_stranger(&mut self, shared: &Shared, at_ms: u64, trip: Trip) -> bool {
        self.execute(shared, at_ms, Action::Board(trip.ride, WRONG_CODE.to_owned()));
        let Some(Ok(_)) = self.execute(shared, at_ms, Action::BoardUnconfirmed(trip.ride)) else {
            return false;
        };
        self.driver().wrong_passengers.insert(trip.agreement);
        self.driver().direction = Some(trip.leg.from);
        self.depart(shared, at_ms, trip);
        true
    }

    /// The node has ended a ride. In a town, none is completed before its driver has billed it.
    pub(super) fn check_true_ending(&mut self, shared: &Shared, at_ms: u64, ride: RideId) {
        let has_billed = self.driver().billed_ms.is_some();
        let is_under_way = shared.options.everyday.is_some() && !has_billed;
        if is_under_way && self.ride(at_ms, ride).is_some_and(|view| view.state == RideState::Completed) {
            let what = format!("the ride of driver {} is completed in mid-trip", self.id);
            self.say(at_ms, OutgoingKind::Violation("true ending", what));
        }
    }
}
