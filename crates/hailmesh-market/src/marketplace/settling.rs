//! The actions that settle with one car of a ride: answers about the boarding, and corrections (P35).

use hailmesh_types::AgreementId;

use super::{Marketplace, Side};
use crate::action::{Action, Response};
use crate::codes::Refusal;
use crate::journal::{RideId, SlotRef};
use crate::ride::Agreement;

impl Marketplace {
    /// Carries out an action about a car of a ride, which is the present one unless the action names another.
    pub(super) fn on_car_action(
        &mut self,
        car: Option<AgreementId>,
        action: Action,
    ) -> Result<Response, Refusal> {
        let (Action::Correct(ride, _)
        | Action::Accept(ride)
        | Action::AcceptFare(ride, _)
        | Action::Decline(ride)
        | Action::AnswerBoarding(ride, _)) = action
        else {
            return if car.is_some() { Err(Refusal::UnknownCar) } else { self.on_side_action(action) };
        };
        self.shared.signing.is_running()?;
        let slot = match self.shared.rides.slot_of_car(ride, car) {
            Ok(slot) => slot,
            Err(refusal) if car.is_some() || matches!(action, Action::Correct(..)) => return Err(refusal),
            Err(_) => return self.on_side_action(action),
        };
        if let Action::Correct(_, correction) = action
            && self.shared.rides.agreement(&slot).is_some_and(Agreement::ends_by_correction)
        {
            if correction.extras > Some(correction.total) {
                return Err(Refusal::ExtrasAboveTotal);
            }
            self.on_side_action(Action::EndAlone(ride))?;
        }
        let Some(result) = self.settle(ride, slot, &action) else { return self.on_side_action(action) };
        if let (Ok(()), Side::Rider(rider)) = (&result, &mut self.side) {
            rider.leave_other_cars(&mut self.shared, slot);
        }
        self.run_timers();
        result.map(|()| Response::Ride(ride))
    }

    /// None for an answer to a request or a bill, which the side handles.
    fn settle(&mut self, ride: RideId, slot: SlotRef, action: &Action) -> Option<Result<(), Refusal>> {
        let shared = &mut self.shared;
        let agreement = shared.rides.agreement(&slot)?;
        let is_shown = shared.rides.agreement_of(ride).map(Agreement::slot) == Some(slot);
        let total = if let Action::AcceptFare(_, total) = action { Some(*total) } else { None };
        let is_acceptance = matches!(action, Action::Accept(_) | Action::AcceptFare(..));
        Some(match (action, &mut self.side) {
            (Action::Correct(_, correction), _) => shared.rides_mut().correct(slot, *correction),
            (Action::AnswerBoarding(_, true), Side::Rider(rider)) => rider.confirm_boarding(shared, slot),
            (Action::AnswerBoarding(_, false), Side::Rider(rider)) => rider.deny_boarding(shared, slot),
            (Action::Decline(_), _) if agreement.proposal_to_decline().is_some() => {
                shared.rides_mut().decline_correction(slot)
            }
            _ if is_acceptance && agreement.proposal_to_accept().is_some() => {
                shared.rides_mut().accept_correction(slot, total)
            }
            // A repeated yes finds its correction in force.
            _ if total.is_some() && agreement.corrected_ending().map(|ending| ending.total) == total => {
                Ok(())
            }
            (_, Side::Rider(_))
                if is_acceptance && agreement.agreed_claim().or(agreement.open_claim()).is_some() =>
            {
                shared.rides_mut().accept_claim(slot, total)
            }
            _ if agreement.firm_at.and(agreement.ended).is_some() => Err(Refusal::NothingToAnswer),
            _ if !is_shown => Err(Refusal::NoBill),
            _ => return None,
        })
    }

    /// A note has come, which may confirm a boarding or take that back.
    pub(super) fn follow_riders_word(&mut self, agreement: &AgreementId) {
        if let (Side::Driver(driver), Some(slot)) =
            (&mut self.side, self.shared.rides.slot_by_agreement(agreement))
        {
            driver.follow_riders_word(&mut self.shared.market_mut(), slot);
        }
    }
}
