//! How a ride and the next one of its car bear on each other (P34). Neither rider sees the other's part of the way.

use hailmesh_types::{Cell, Duration, GeoPoint, Role, Timestamp};

use super::departure::Departure;
use super::{Agreement, Rides, RidesView};
use crate::context::Context;
use crate::estimator::STOP_TIME;
use crate::journal::SlotRef;
use crate::matching::{Spot, free_at};

impl Agreement {
    /// Whether the ride was agreed on a marked offer, and its car has not come yet.
    pub(crate) fn is_next_ride(&self) -> bool {
        free_at(self.offer.body()).is_some() && self.arrived_at.or(self.boarded_at).is_none()
    }

    /// Whether the driver has sent a bill that the rider has not declined.
    pub(crate) fn has_standing_bill(&self) -> bool {
        self.complete.is_some() && !self.is_declined()
    }
}

impl Rides {
    /// Until then a passenger that has ended its ride may still be in this driver's car.
    pub(crate) fn occupied_until(&self) -> Timestamp {
        self.occupied_until.unwrap_or(Timestamp::MIN)
    }

    pub(crate) const fn set_occupied_until(&mut self, until: Timestamp) {
        self.occupied_until = Some(until);
    }

    /// The ride of this driver during which a next ride was agreed.
    pub(crate) fn ride_before(&self, next: &Agreement) -> Option<&Agreement> {
        let own = (next.role() == Role::Driver && next.is_next_ride()).then(|| next.slot())?;
        let mut earlier =
            (0..own.slot).rev().filter_map(|slot| self.agreements.get(&SlotRef { slot, ..own }));
        earlier.find(|agreement| agreement.boarded_at.is_some())
    }

    /// The firm ride that this driver has agreed to after one on board.
    pub(crate) fn ride_after(&self, agreement: &Agreement) -> Option<&Agreement> {
        let is_next = |next: &&Agreement| {
            next.role() == Role::Driver && next.is_firm() && next.slot() != agreement.slot()
        };
        self.agreements.values().find(is_next)
    }

    /// Whether the car of this driver's next ride may still have its earlier passenger.
    pub(crate) fn is_behind_passenger(&self, next: &Agreement, context: &Context) -> bool {
        self.ride_before(next).is_some_and(|before| {
            before.is_firm() && !before.has_standing_bill() || context.now() < self.occupied_until()
        })
    }

    /// P34.6: whether the car's place could tell this next rider where the passenger gets out, or has got out.
    pub(crate) fn hides_drop_off(&self, next: &Agreement, context: &Context) -> bool {
        self.is_behind_passenger(next, context)
            || next.departure != Departure::Clear && self.ride_before(next).is_some()
    }

    /// A driver's car is, or has just been, at this place. A bill may come early, so only the way shows the drop-off.
    pub(super) fn follow_departure(&mut self, car: GeoPoint, context: &Context) -> Option<()> {
        let next =
            self.agreements.values().find(|agreement| agreement.is_firm() && agreement.is_next_ride())?;
        let door =
            self.ride_before(next).filter(|_| !self.is_behind_passenger(next, context))?.destination()?;
        let cell = Cell::at(door, next.offer.body().cell.resolution());
        let departure = next.departure.after(car, door, cell);
        self.agreements.get_mut(&next.slot())?.departure = departure;
        Some(())
    }

    /// Whether the car is finishing another ride, as far as this side can tell.
    pub(super) fn is_finishing_another(&self, agreement: &Agreement, context: &Context) -> bool {
        let is_unseen =
            agreement.role() == Role::Rider && agreement.is_next_ride() && agreement.seen.is_none();
        agreement.ended.is_none() && (is_unseen || self.is_behind_passenger(agreement, context))
    }
}

impl RidesView<'_> {
    /// When this driver expects to drop off its passenger: by its position, or without one by the agreed time.
    pub(crate) fn expected_drop_off(&self, agreement: &Agreement) -> Option<Timestamp> {
        let boarded = agreement.boarded_at?;
        if agreement.has_standing_bill() {
            return Some(self.context.now());
        }
        let Some(here) = self.whereabouts.here().filter(|here| here.at > boarded) else {
            return Some(self.context.now().max(boarded + agreement.ride_time()));
        };
        let drive = |from, to| {
            self.estimator.drive_by(self.estimator.class(), Spot::Point(from), Spot::Point(to), self.context)
        };
        let stops =
            agreement.stops().iter().skip(agreement.progress().passed.into()).map(|stop| stop.point.0);
        let (last, left_at) = stops.fold((here.point.0, self.context.now()), |(from, at), stop| {
            (stop, at + drive(from, stop) + STOP_TIME)
        });
        Some(left_at + drive(last, agreement.destination()?))
    }

    /// Whether a ride that ends then and there would bring the car to its next rider later than that one expects.
    pub(crate) fn delays_next_ride(&self, agreement: &Agreement, end: Timestamp, place: Cell) -> bool {
        self.rides.ride_after(agreement).is_some_and(|next| {
            let expected =
                self.context.now() + self.eta_left(self.context.now(), next).unwrap_or(Duration::ZERO);
            end + self.estimator.drive(place, next.request.body().pickup_cell, self.context) > expected
        })
    }
}
