//! Which car the passenger is in, where no code has shown that (P8.21, P8.23).

use hailmesh_types::Text;
use hailmesh_wire::{Dispute, EndReason, RideState};

use super::Rider;
use crate::action::Response;
use crate::codes::{Notice, Refusal};
use crate::handshake::RiderEvent;
use crate::journal::{RideId, SlotRef};
use crate::peers::Responder;
use crate::ride::Agreement;
use crate::ride::boarding::Boarding;
use crate::ride::ending::EndingTerms;
use crate::shared::Shared;

impl Rider {
    /// The passenger is in this car, whose driver has said so or is silent. After the end, only the agreement to the
    /// claim is stored.
    pub(super) fn confirm_boarding(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
    ) -> Result<Response, Refusal> {
        let slot = shared.rides.slot_of_ride(ride)?;
        let is_silent = |agreement: &Agreement| {
            agreement.is_firm() && shared.view().is_silent(shared.context.now(), agreement)
        };
        if shared
            .rides
            .agreement(&slot)
            .is_none_or(|agreement| agreement.boarding() == Boarding::No && !is_silent(agreement))
        {
            return Err(Refusal::NoBoardingToAnswer);
        }
        self.enter_car(shared, &mut Responder::none(), slot, None);
        self.deny_other_cars(shared, slot);
        Ok(Response::Ride(ride))
    }

    /// The passenger is not in this car, or never was.
    pub(super) fn deny_boarding(&mut self, shared: &mut Shared, ride: RideId) -> Result<Response, Refusal> {
        let slot = shared.rides.slot_of_ride(ride)?;
        let agreement = shared.rides.agreement(&slot).ok_or(Refusal::UnknownRide { ride })?;
        match agreement.boarding() {
            Boarding::DriversWord => {}
            Boarding::No if agreement.is_wrong_passenger() => return Ok(Response::Ride(ride)),
            _ => return Err(Refusal::NoBoardingToAnswer),
        }
        self.deny_word(shared, slot).map(|()| Response::Ride(ride))
    }

    /// P8.23: after news of a slot, denies each driver's word that the node knows to be false. A passenger is in one car,
    /// and one who may be in an earlier car has not said a wrong code in this one.
    pub(crate) fn deny_other_cars(&mut self, shared: &mut Shared, slot: SlotRef) {
        let Some(agreement) =
            shared.rides.agreement(&slot).filter(|agreement| agreement.boarding() != Boarding::No)
        else {
            return;
        };
        let of_ride = || (0..).map_while(|number| shared.rides.agreement(&SlotRef { slot: number, ..slot }));
        let is_proven = of_ride().any(|agreement| agreement.boarding() == Boarding::Proven);
        let is_false = |agreement: &&Agreement| {
            agreement.boarding() == Boarding::DriversWord
                && agreement.boarded_at.is_none()
                && (is_proven
                    || agreement.has_only_wrong_codes()
                        && shared.rides.is_car_in_doubt(agreement, &shared.context))
        };
        let false_words: Vec<_> =
            of_ride().filter(is_false).map(|agreement| (agreement.slot(), agreement.plate())).collect();
        let ride = agreement.bound.ride;
        for (slot, plate) in false_words {
            if self.deny_word(shared, slot).is_ok() {
                shared.context.tell(Notice::OtherCarDenied { ride: shared.rides.name_of(ride), plate });
            }
        }
    }

    fn deny_word(&mut self, shared: &mut Shared, slot: SlotRef) -> Result<(), Refusal> {
        shared.signing.signer(&slot.key).ok_or(Refusal::KeyErased)?;
        let is_open = shared.rides.agreement(&slot).is_some_and(Agreement::is_firm);
        let is_disputed =
            shared.rides_mut().dispute(slot, Text::new(Dispute::NOT_ABOARD).unwrap_or_default());
        if is_open {
            let terms = EndingTerms { reason: EndReason::WRONG_PASSENGER, ..EndingTerms::default() };
            self.apply(shared, &mut Responder::none(), slot, RiderEvent::Cancel, None, terms);
        }
        if is_open || is_disputed { Ok(()) } else { Err(Refusal::TooManyDisputes) }
    }

    /// P8.22: a program gives up a search or a car. Unlike a cancellation, that denies no boarding.
    pub(super) fn leave(&mut self, shared: &mut Shared, ride: RideId) -> Result<Response, Refusal> {
        shared.view().check_cancel_fee(ride, hailmesh_types::Amount::ZERO)?;
        match shared.rides.slot_to_cancel(ride, &shared.context)? {
            None => self.stop_search(shared, ride, RideState::Expired, None),
            Some(slot) => {
                let has_failed = |agreement: &&Agreement| {
                    Self::is_delayed(shared.view(), shared.context.now(), agreement)
                        || shared.view().is_out_of_reach(shared.context.now(), agreement)
                };
                if let Some(agreement) = shared.rides.agreement(&slot).filter(has_failed) {
                    self.experience.standings.stalled(shared.context.now(), agreement.counterparty());
                }
                let terms = EndingTerms { reason: EndReason::Late, ..EndingTerms::default() };
                self.apply(shared, &mut Responder::none(), slot, RiderEvent::Cancel, None, terms);
            }
        }
        Ok(Response::Ride(ride))
    }
}
