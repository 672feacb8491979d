//! A driver who takes a next ride with a passenger on board (P34).

use hailmesh_market::route::{ChangeState, RouteCommand};
use hailmesh_market::{Action, Boarding, DriverStep, PlannedRide, Preferences, RideId};
use hailmesh_wire::RideState;

use super::{DriverPerson, Leg, Task, Trip};
use crate::city::host::Host;
use crate::city::messages::OutgoingKind;
use crate::city::shared::Shared;
use crate::roads::Junction;

impl DriverPerson {
    /// The ride of the passenger, with where and when it truly ends.
    pub(in crate::city) fn drop_off(&self) -> Option<(RideId, Junction, u64)> {
        let Task::ToDrop(trip) = &self.task else { return None };
        Some((trip.ride, trip.leg.to, trip.leg.due_ms))
    }
}

impl Host {
    fn prefer_next_ride(&mut self, shared: &Shared, at_ms: u64, is_on: bool) {
        let mut preferences = Preferences::default();
        preferences.next_ride = Some(is_on);
        preferences.taximeter = shared.has_taximeter(self.id);
        if self.market.as_ref().is_some_and(|market| market.preferences() != preferences) {
            self.execute(shared, at_ms, Action::Prefer(preferences));
        }
    }

    /// The driver takes next rides until a break or the end of the shift is due, but not during a hire.
    pub(super) fn choose_next_rides(&mut self, shared: &Shared, at_ms: u64) {
        if shared.options.has_next_rides && !shared.refuses_next_ride(self.id) {
            let (works, _) = shared.shift_at(self.id, at_ms);
            let is_rested = at_ms < self.driver().break_ms;
            let is_hired = self.driver().hire_ms > 0;
            self.prefer_next_ride(shared, at_ms, works && is_rested && !is_hired);
        }
    }

    /// The driver of a town accepts its passenger's new destination, whoever waits, and turns toward it.
    pub(super) fn follow_change(&mut self, shared: &Shared, at_ms: u64) -> Option<()> {
        let Task::ToDrop(trip) = self.driver().task else { return None };
        let is_moving = self.driver().stopped_ms.is_none();
        let market = self.market.as_ref().filter(|_| shared.options.everyday.is_some() && is_moving)?;
        let change = market.itinerary(trip.ride, self.clock.reads(at_ms))?.change?;
        let to = shared.roads().snap(change.to?.point.0);
        if change.state == ChangeState::Pending {
            self.execute(shared, at_ms, RouteCommand::Accept(trip.ride, change.number).into());
        } else if change.state == ChangeState::Accepted && to != trip.leg.to {
            let (from, turn_ms) = trip.leg.next_turn(shared, at_ms);
            self.driver().taximeter.earlier_m += trip.leg.driven_m(turn_ms);
            self.driver().task = Task::ToDrop(Trip { leg: Leg::new(shared, from, to, turn_ms), ..trip });
            self.driver().overlap.iter_mut().for_each(|overlap| overlap.door = to);
        }
        Some(())
    }

    pub(super) fn first_step(&self, at_ms: u64) -> Option<PlannedRide> {
        self.market.as_ref()?.plan(self.clock.reads(at_ms)).into_iter().next()
    }

    /// The ride whose rider waits for this car, once the pickup is known.
    pub(super) fn waiting_ride(&self, at_ms: u64) -> Option<RideId> {
        let plan = self.market.as_ref()?.plan(self.clock.reads(at_ms));
        let ride = plan.iter().find(|planned| planned.step == DriverStep::DriveToPickup)?.ride;
        (self.ride(at_ms, ride)?.state == RideState::EnRoute).then_some(ride)
    }

    /// Tells the checker of a passenger whose boarding is proven.
    pub(in crate::city) fn note_passenger(&mut self, at_ms: u64) -> Option<()> {
        let now = self.clock.reads(at_ms);
        let market = self.market.as_ref()?;
        let ride = market.rides(now).into_iter().find(|view| view.state == RideState::InProgress)?;
        let agreement = ride.agreement?;
        (ride.details.boarding == Boarding::Proven).then(|| self.say(at_ms, OutgoingKind::OnBoard(agreement)))
    }
}
