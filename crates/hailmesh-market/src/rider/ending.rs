//! How the rider's user ends a ride (P7.6, P7.12, P7.17, P7.18).

use hailmesh_wire::{EndReason, FareKind, NoteContent, PassengerState, RideState};

use super::Rider;
use crate::action::Response;
use crate::codes::Refusal;
use crate::handshake::RiderEvent;
use crate::journal::RideId;
use crate::peers::Responder;
use crate::ride::ending::EndingTerms;
use crate::ride::possible::PossibleAction;
use crate::shared::Shared;

impl Rider {
    /// P7.6, P7.12: ends a ride before boarding, or a search.
    pub(super) fn cancel(&mut self, shared: &mut Shared, ride: RideId) -> Result<Response, Refusal> {
        match shared.rides.slot_to_cancel(ride, &shared.context)? {
            None => self.stop_search(shared, ride, RideState::Cancelled, None),
            Some(slot) => {
                let (now, agreement) = (shared.context.now(), shared.rides.agreement(&slot));
                let fee = agreement.map(|agreement| shared.view().fee_to_cancel(now, agreement));
                let terms = EndingTerms { fee: fee.unwrap_or_default(), ..EndingTerms::default() };
                self.apply(shared, &mut Responder::none(), slot, RiderEvent::Cancel, None, terms);
            }
        }
        Ok(Response::Ride(ride))
    }

    /// P7.18: the driver did not come.
    pub(super) fn claim_no_show(&mut self, shared: &mut Shared, ride: RideId) -> Result<Response, Refusal> {
        let (slot, terms) = shared.rides_mut().claim_no_show(ride)?;
        self.apply(shared, &mut Responder::none(), slot, RiderEvent::NoShow, None, terms);
        Ok(Response::Ride(ride))
    }

    /// P7.17: ends a ride after boarding without the driver's signature. With `agrees`, the rider signs a fixed fare.
    pub(super) fn end_alone(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        agrees: bool,
    ) -> Result<Response, Refusal> {
        let slot = shared
            .view()
            .permit(ride, if agrees { PossibleAction::EndAsAgreed } else { PossibleAction::End })?;
        let now = shared.context.now();
        let agreement = shared.rides.agreement(&slot).ok_or(Refusal::UnknownRide { ride })?;
        if agreement.state_after_crossing(now) == Some(RideState::InProgress) {
            // P8.22: the slot has ended, and the rider only waits for the driver's end.
            shared.rides_mut().send_note(slot, NoteContent::Passenger(PassengerState::Alighted))?;
            return Ok(Response::Ride(ride));
        }
        if shared.view().may_confirm_by_ending(now, agreement, agrees) {
            self.confirm_boarding(shared, slot)?;
        }
        let agreement = shared.rides.agreement(&slot).ok_or(Refusal::UnknownRide { ride })?;
        let reason = if agrees { EndReason::Unreachable } else { EndReason::FareDispute };
        let is_fixed = agreement.accept.body().fare_kind == FareKind::Fixed && !agreement.is_by_taximeter();
        let fare = (agrees && is_fixed).then(|| agreement.fare());
        let terms = EndingTerms { reason, fee: fare.unwrap_or_default(), ..EndingTerms::default() };
        // The slot has not learned of a boarding that began on the rider's word.
        for event in [RiderEvent::Boarded { accept: agreement.bound.accept }, RiderEvent::EndAlone] {
            self.apply(shared, &mut Responder::none(), slot, event, None, terms);
        }
        Ok(Response::Ride(ride))
    }
}
