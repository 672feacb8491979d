//! The rider's answer to a driver who has begun the ride without the code (P8.21).

use hailmesh_types::Text;
use hailmesh_wire::{Dispute, EndReason, RideState};

use super::Rider;
use crate::action::Response;
use crate::codes::Refusal;
use crate::exchange::Responder;
use crate::handshake::RiderEvent;
use crate::journal::RideId;
use crate::ride::boarding::Boarding;
use crate::ride::ending::EndingTerms;
use crate::shared::Shared;

impl Rider {
    /// The passenger is in this car. After the end, the rider says that by agreeing to the claim.
    pub(super) fn confirm_boarding(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
    ) -> Result<Response, Refusal> {
        let slot = shared.slot_of_ride(ride)?;
        if shared.agreements.get(&slot).is_none_or(|one| one.boarding() == Boarding::No) {
            return Err(Refusal::NoBoardingToAnswer);
        }
        self.enter_car(shared, &mut Responder::none(), slot, None);
        Ok(Response::Ride(ride))
    }

    /// The passenger is not in this car, or never was.
    pub(super) fn deny_boarding(&mut self, shared: &mut Shared, ride: RideId) -> Result<Response, Refusal> {
        let slot = shared.slot_of_ride(ride)?;
        let one = shared.agreements.get(&slot).ok_or(Refusal::UnknownRide { ride })?;
        match one.boarding() {
            Boarding::DriversWord => {}
            Boarding::No if one.is_wrong_passenger() => return Ok(Response::Ride(ride)),
            _ => return Err(Refusal::NoBoardingToAnswer),
        }
        shared.keys.signer(&slot.key).ok_or(Refusal::KeyErased)?;
        let is_open = one.is_firm();
        let is_disputed = shared.dispute(slot, Text::new(Dispute::NOT_ABOARD).unwrap_or_default());
        if is_open {
            let terms = EndingTerms { reason: EndReason::WRONG_PASSENGER, ..EndingTerms::default() };
            self.apply(shared, &mut Responder::none(), slot, RiderEvent::Cancel, None, terms);
        }
        if is_open || is_disputed { Ok(Response::Ride(ride)) } else { Err(Refusal::TooManyDisputes) }
    }

    /// P8.22: a program gives up a search or a car. Unlike a cancellation, that denies no boarding.
    pub(super) fn leave(&mut self, shared: &mut Shared, ride: RideId) -> Result<Response, Refusal> {
        shared.check_cancel_fee(ride, hailmesh_types::Amount::ZERO)?;
        match shared.slot_to_cancel(ride)? {
            None => self.stop_search(shared, ride, RideState::Expired, None),
            Some(slot) => {
                let terms = EndingTerms { reason: EndReason::Late, ..EndingTerms::default() };
                self.apply(shared, &mut Responder::none(), slot, RiderEvent::Cancel, None, terms);
            }
        }
        Ok(Response::Ride(ride))
    }
}
