//! The cars of one ride. A rider's node may change its car, and the passenger may then turn out to sit in an earlier one.

use hailmesh_types::{AgreementId, Private, Role};
use hailmesh_wire::{RideAccount, RideState, VehicleCard};

use super::Step;
use super::agreement::Agreement;
use super::boarding::Boarding;
use super::correction::Corrections;
use super::fare::Fare;
use super::possible::PossibleAction;
use super::{Ride, Rides, RidesView};
use crate::codes::Refusal;
use crate::journal::{RideId, SlotRef};

/// A car that was firm for a ride, and is not the one that the ride shows. [`Action::ForCar`](crate::Action::ForCar)
/// settles with it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct OtherCar {
    /// The agreement with this car.
    pub agreement: AgreementId,
    /// The name by which this car's driver knows the ride.
    pub name: String,
    /// None if its driver has not shown it.
    pub vehicle: Option<Private<VehicleCard>>,
    /// How the agreement has ended.
    pub state: RideState,
    /// Whether the passenger has boarded this car.
    pub boarding: Boarding,
    /// What this car costs.
    pub fare: Fare,
    /// What is owed to this car, and what has changed hands.
    pub account: RideAccount,
    /// The corrections of this car's ending.
    pub corrections: Corrections,
    /// What the user can do about this car now.
    pub actions: Vec<PossibleAction>,
}

/// The car that an ended ride shows: the one that most certainly had the passenger, or else the last.
pub(super) fn car_with_passenger<'a>(cars: impl Iterator<Item = &'a Agreement>) -> Option<&'a Agreement> {
    cars.max_by_key(|agreement| {
        (agreement.boarding(), !agreement.is_denied_after_signing(), agreement.slot())
    })
}

impl Agreement {
    pub(super) fn as_other_car(&self) -> OtherCar {
        OtherCar {
            agreement: self.bound.agreement,
            name: self.bound.request.spoken(),
            vehicle: self.vehicle().map(Private),
            state: self.state(),
            boarding: self.boarding(),
            fare: self.fare_shown(),
            account: self.account(),
            corrections: self.corrections_shown(),
            actions: Vec::new(),
        }
    }
}

impl Ride {
    /// Makes an ended ride show this car, as it does after its records are read.
    pub(super) fn show_car(&mut self, agreement: &Agreement) {
        if self.slot.replace(agreement.slot()) != Some(agreement.slot()) {
            self.request = Some(agreement.bound.request);
            self.state = agreement.state();
            let at = self.history.last().map_or(self.created, |step| step.at);
            self.history.push(Step { at, state: self.state, reason: None });
        }
    }
}

impl Rides {
    /// All agreements of the ride that a slot belongs to. A rider's ride has a key of its own.
    pub(crate) fn cars_beside(&self, slot: SlotRef) -> impl Iterator<Item = &Agreement> {
        let own = self.agreements.get(&slot);
        let has_several = own.is_some_and(|agreement| agreement.role() == Role::Rider);
        let at = move |number| self.agreements.get(&SlotRef { slot: number, ..slot });
        let earlier = (0..slot.slot).take_while(move |_| has_several).filter_map(at);
        earlier.chain(own).chain((slot.slot + 1..).take_while(move |_| has_several).map_while(at))
    }

    /// The slot of one of a ride's cars, or without one that of the car that the ride shows.
    pub(crate) fn slot_of_car(&self, ride: RideId, car: Option<AgreementId>) -> Result<SlotRef, Refusal> {
        let shown = self.slot_of_ride(ride)?;
        let Some(car) = car else { return Ok(shown) };
        let agreement = self.cars_beside(shown).find(|agreement| agreement.bound.agreement == car);
        agreement.map(Agreement::slot).ok_or(Refusal::UnknownCar)
    }

    /// The agreement that a ride shows once it is over.
    pub(super) fn counted_car(&self, ride: RideId) -> Option<&Agreement> {
        car_with_passenger(self.cars_beside(self.by_id.get(&ride)?.slot?))
    }

    /// Lets each ride that is over show the car that had its passenger, after a start.
    pub(crate) fn show_counted_cars(&mut self) {
        let over: Vec<RideId> =
            self.by_id.iter().filter(|(_, ride)| ride.state.is_over()).map(|(id, _)| *id).collect();
        for ride in over {
            let agreement =
                self.counted_car(ride).map(Agreement::slot).and_then(|slot| self.agreements.get(&slot));
            if let Some((entry, agreement)) = self.by_id.get_mut(&ride).zip(agreement) {
                entry.show_car(agreement);
            }
        }
    }
}

impl RidesView<'_> {
    /// The firm cars of a ride that it does not show. A search shows none.
    pub(super) fn other_cars(&self, shown: &Agreement, is_searching: bool) -> Vec<OtherCar> {
        let is_other =
            |car: &&Agreement| car.firm_at.is_some() && (is_searching || car.slot() != shown.slot());
        self.rides.cars_beside(shown.slot()).filter(is_other).map(Agreement::as_other_car).collect()
    }
}
