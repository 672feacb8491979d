//! The car that a passenger had before the present one (P8.23). If it has fallen silent, the passenger may sit in it.

use hailmesh_types::{AgreementId, Duration, Private, Role, Timestamp};
use hailmesh_wire::VehicleCard;

use super::agreement::Agreement;
use super::boarding::Boarding;
use super::{Rides, RidesView};
use crate::codes::Notice;
use crate::context::Context;
use crate::journal::{RideId, SecretPurpose, SlotRef};
use crate::matching::desk_pickup_at;

/// Maximum time between the end of one car and the agreement with the car that replaces it.
const REPLACEMENT_TIME_MAX: Duration = Duration::from_hours(1);

/// The car that a rider's present one has replaced.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct EarlierCar {
    /// None if its driver has not shown it.
    pub vehicle: Option<Private<VehicleCard>>,
    /// Whether the passenger may be in that car: its driver has not been heard since it was left, or says so.
    pub may_have_passenger: bool,
    /// The ride of that car, which is the present ride unless an order has begun another.
    pub ride: RideId,
    /// The agreement with that car, for [`Action::ForCar`](crate::Action::ForCar).
    pub agreement: AgreementId,
}

impl Agreement {
    /// Whether this car was agreed in place of an earlier one. An order or a booking replaces a car by a ride of its own,
    /// which is known by its places and its passenger.
    fn replaces(&self, earlier: &Self) -> bool {
        let was_just_before = earlier.firm_at.is_some()
            && earlier.counterparty() != self.counterparty()
            && earlier.bound.at < self.bound.at
            && earlier.ended.is_some_and(|ended| self.bound.at < ended.at + REPLACEMENT_TIME_MAX)
            && earlier.request.body().pickup_cell == self.request.body().pickup_cell;
        let trip = |agreement: &Self| {
            (agreement.pickup().map(|pickup| pickup.point), agreement.destination(), agreement.contact())
        };
        let was_lost = || {
            !earlier.is_cancelled_by_user()
                && (earlier.boarding() == Boarding::No || earlier.cancellation().is_some())
        };
        was_just_before
            && (earlier.bound.ride == self.bound.ride || was_lost() && trip(earlier) == trip(self))
    }

    fn may_have_passenger(&self, now: Timestamp) -> bool {
        self.boarding() != Boarding::No
            || !self.is_denied() && self.awaits_void_until().is_some_and(|until| now < until)
    }

    /// Whether the trip has begun after the driver has typed the code with a single slip. That proves no boarding, but
    /// only the passenger can have said that code.
    pub(crate) fn has_begun_on_mistyped_code(&self) -> bool {
        self.is_code_mistyped() && self.boarding() != Boarding::No
    }

    pub(crate) fn plate(&self) -> String {
        let plate = self.vehicle().map(|vehicle| vehicle.plate.to_string()).filter(|plate| !plate.is_empty());
        plate.unwrap_or_else(|| "(no plate)".to_owned())
    }
}

impl Rides {
    /// The latest car that this one has replaced. One that may have the passenger comes first.
    fn replaced_by(&self, now: Timestamp, agreement: &Agreement) -> Option<&Agreement> {
        let earlier = self.agreements.values().take_while(|_| agreement.role() == Role::Rider);
        earlier
            .filter(|earlier| agreement.replaces(earlier))
            .max_by_key(|it| (it.may_have_passenger(now), it.bound.at))
    }

    /// The cars that may have had the passenger of this one: those of its ride, and those that it has replaced or that
    /// have replaced it. Rides that run beside others look alike, so only their orders know which belong together.
    pub(crate) fn cars_of_passenger<'a>(
        &'a self,
        car: &'a Agreement,
    ) -> impl Iterator<Item = &'a Agreement> + Clone {
        let is_personal =
            |car: &Agreement| !car.is_parallel() && desk_pickup_at(car.request.body()).is_none();
        let is_own_trip = is_personal(car);
        self.agreements().filter(move |other| {
            other.bound.ride == car.bound.ride
                || is_own_trip && is_personal(other) && (car.replaces(other) || other.replaces(car))
        })
    }

    /// What the user must know of an earlier car until the fare is signed.
    pub(super) fn earlier_car(&self, now: Timestamp, agreement: &Agreement) -> Option<EarlierCar> {
        let earlier = (!agreement.is_fare_signed()).then(|| self.replaced_by(now, agreement))??;
        let may_have_passenger = earlier.may_have_passenger(now) && agreement.boarding() != Boarding::Proven;
        Some(EarlierCar {
            vehicle: earlier.vehicle().map(Private),
            may_have_passenger,

            ride: earlier.bound.ride,
            agreement: earlier.bound.agreement,
        })
    }

    /// Whether only the driver says that the passenger is in this car, while an earlier car may have the passenger.
    /// The user's confirmation ends the doubt.
    pub(crate) fn is_car_in_doubt(&self, agreement: &Agreement, context: &Context) -> bool {
        agreement.boarding() == Boarding::DriversWord
            && agreement.boarded_at.is_none()
            && self
                .replaced_by(context.now(), agreement)
                .is_some_and(|earlier| earlier.may_have_passenger(context.now()))
    }

    /// Tells the user if a wrong code in this car is the right one of the car before it.
    pub(crate) fn name_earlier_code(
        &self,
        slot: SlotRef,
        typed: [u8; 6],
        context: &mut Context,
    ) -> Option<()> {
        let agreement = self.agreements.get(&slot)?;
        let earlier = self.replaced_by(context.now(), agreement)?;
        let ride = self.name_of(agreement.bound.ride);
        (*earlier.secrets.get(&SecretPurpose::Code)?.expose() == typed).then(|| {
            context.tell(Notice::EarlierCode {
                ride,
                plate: agreement.plate(),
                earlier_plate: earlier.plate(),
            });
        })
    }

    /// Tells the user that the car of a slot that has just become firm is not the one that it knows.
    pub(crate) fn announce_other_car(&self, slot: SlotRef, context: &mut Context) -> Option<()> {
        let agreement = self.agreements.get(&slot)?;
        let earlier = self.replaced_by(context.now(), agreement)?;
        let ride = self.name_of(agreement.bound.ride);
        context.tell(Notice::CarChanged { ride, plate: agreement.plate(), earlier_plate: earlier.plate() });
        Some(())
    }
}

impl RidesView<'_> {
    /// Whether the user has to confirm the plate before it can sign for this car. A desk's clerk sees no plate.
    pub(crate) fn needs_plate_check(&self, agreement: &Agreement) -> bool {
        desk_pickup_at(agreement.request.body()).is_none()
            && self.rides.is_car_in_doubt(agreement, self.context)
    }
}
