//! Which car the passenger is in, where no code has shown that (P8.21, P8.23, P35.7).

use hailmesh_types::{Amount, Text};
use hailmesh_wire::{Dispute, EndReason, NoteContent, PassengerState, RideState};

use super::Rider;
use crate::action::Response;
use crate::codes::{Notice, Refusal};
use crate::handshake::RiderEvent;
use crate::journal::{RideId, SlotRef};
use crate::peers::Responder;
use crate::ride::Agreement;
use crate::ride::boarding::Boarding;
use crate::ride::correction::Correction;
use crate::ride::ending::EndingTerms;
use crate::ride::possible::PossibleAction;
use crate::shared::Shared;
use crate::timers::Timer;

impl Rider {
    /// The passenger is, or was, in this car. Every slot stays as it is, so that the user can take that back.
    pub(crate) fn confirm_boarding(&mut self, shared: &mut Shared, slot: SlotRef) -> Result<(), Refusal> {
        let agreement = shared.rides.agreement(&slot).ok_or(Refusal::NoBoardingToAnswer)?;
        if agreement.boarding() == Boarding::Proven {
            return Ok(());
        }
        shared.view().permit_in(slot, PossibleAction::ConfirmBoarding)?;
        let is_open = agreement.is_firm();
        shared.rides_mut().send_note(slot, NoteContent::Passenger(PassengerState::Aboard))?;
        if is_open {
            Self::begin_trip(&mut shared.rides_mut(), slot, None);
        }
        shared.context.set_timer(Timer::RidersWord(slot), shared.context.now());
        Ok(())
    }

    /// The passenger is not in this car, and never was. What the rider alone cannot undo, it proposes as a correction.
    pub(crate) fn deny_boarding(&mut self, shared: &mut Shared, slot: SlotRef) -> Result<(), Refusal> {
        let agreement = shared.rides.agreement(&slot).ok_or(Refusal::NoBoardingToAnswer)?;
        if agreement.boarding() == Boarding::No
            && (agreement.is_wrong_passenger() || agreement.is_word_taken_back())
        {
            return Ok(());
        }
        shared.view().permit_in(slot, PossibleAction::DenyBoarding)?;
        if agreement.boarding() == Boarding::DriversWord {
            return self.deny_word(shared, slot);
        }
        self.take_confirmation_back(shared, slot)?;
        if shared
            .rides
            .agreement(&slot)
            .is_some_and(|agreement| agreement.boarding() == Boarding::DriversWord)
        {
            self.deny_word(shared, slot)?;
        }
        let still_counts =
            |agreement: &Agreement| agreement.ended.is_some() && agreement.boarding() != Boarding::No;
        if shared.rides.agreement(&slot).is_some_and(still_counts) {
            return shared.rides_mut().correct(slot, Correction::new(Amount::ZERO).took_place(false));
        }
        Ok(())
    }

    /// An open ride goes back to waiting for its car. If the driver has had the code meanwhile, the ride ends instead.
    fn take_confirmation_back(&mut self, shared: &mut Shared, slot: SlotRef) -> Result<(), Refusal> {
        let agreement = shared.rides.agreement(&slot).ok_or(Refusal::NoBoardingToAnswer)?;
        let ride = agreement.bound.ride;
        let is_open = agreement.is_firm();
        let is_reversible = agreement.rests_on_riders_word();
        shared.rides_mut().send_note(slot, NoteContent::Passenger(PassengerState::NotAboard))?;
        if is_open && is_reversible {
            shared.rides.undo_boarding(slot, &mut shared.context);
            shared.context.wake_search(ride, shared.context.now());
        } else if is_open {
            self.end_alone(shared, ride, false)?;
        }
        Ok(())
    }

    /// P8.23: a passenger is in one car. After news of a slot, a proven boarding denies the word of each other driver. A
    /// trip that has begun on a mistyped code denies that of each driver who has typed no such code.
    pub(crate) fn deny_other_cars(&mut self, shared: &mut Shared, slot: SlotRef) {
        let Some(car) = shared.rides.agreement(&slot) else { return };
        let ride = car.bound.ride;
        let has_passenger = |agreement: &Agreement| {
            agreement.boarding() == Boarding::Proven
                && !agreement.is_denied_after_signing()
                && agreement.word_is_fresh_until(&shared.context).is_none()
        };
        let is_proven = shared.rides.cars_beside(slot).any(has_passenger);
        let cars = shared.rides.cars_of_passenger(car);
        let is_mistyped = cars.clone().any(Agreement::has_begun_on_mistyped_code);
        let is_false = |agreement: &&Agreement| {
            let is_refuted =
                is_proven && agreement.bound.ride == ride || is_mistyped && !agreement.is_code_mistyped();
            is_refuted && agreement.boarding() == Boarding::DriversWord && agreement.boarded_at.is_none()
        };
        let false_words: Vec<_> =
            cars.filter(is_false).map(|agreement| (agreement.slot(), agreement.plate())).collect();
        for (slot, plate) in false_words {
            if self.deny_word(shared, slot).is_ok() {
                shared.context.tell(Notice::OtherCarDenied { ride: shared.rides.name_of(ride), plate });
            }
        }
    }

    /// The user has settled with a car. If that car has the passenger, the ride needs neither a search nor another car.
    /// Leaving cannot be undone, so it waits while the user's word is fresh, unless the wait would cost a fee.
    /// A car that costs a fee to leave stays until the user cancels it.
    pub(crate) fn leave_other_cars(&mut self, shared: &mut Shared, slot: SlotRef) -> Option<()> {
        let agreement =
            shared.rides.agreement(&slot).filter(|agreement| agreement.boarding() == Boarding::Proven)?;
        let (ride, has_ended) = (agreement.bound.ride, agreement.ended.is_some());
        let (now, period) = (shared.context.now(), shared.context.config().timers.status);
        if let Some(until) = agreement.word_is_fresh_until(&shared.context) {
            shared.context.set_timer(Timer::RidersWord(slot), until.min(now + period.half()));
            let is_about_to_cost = |car: &Agreement| {
                car.is_firm() && shared.view().fee_to_cancel(now + period, car) > Amount::ZERO
            };
            shared.rides.agreement_of(ride).filter(|car| is_about_to_cost(car))?;
        } else {
            self.take_earlier_words_back(shared, slot);
            self.deny_other_cars(shared, slot);
        }
        (has_ended && !shared.rides.get(&ride)?.state.is_over())
            .then(|| self.leave(shared, ride).ok())?
            .map(drop)
    }

    /// After a start, each confirmation does to the other cars what it has not done yet.
    pub(super) fn resume_riders_words(shared: &mut Shared) {
        for agreement in shared.rides.agreements().filter(|agreement| agreement.said_aboard_at().is_some()) {
            shared.context.set_timer(Timer::RidersWord(agreement.slot()), shared.context.now());
        }
    }

    /// Of the cars that the user has confirmed, the last one counts.
    fn take_earlier_words_back(&mut self, shared: &mut Shared, slot: SlotRef) {
        let said_at = shared.rides.agreement(&slot).and_then(Agreement::said_aboard_at);
        let is_earlier = |other: &&Agreement| {
            other.slot() != slot && other.rests_on_riders_word() && other.said_aboard_at() <= said_at
        };
        let others: Vec<SlotRef> =
            shared.rides.cars_beside(slot).filter(is_earlier).map(Agreement::slot).collect();
        for other in others {
            let _unless_too_late = self.deny_boarding(shared, other);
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
        let live = shared.rides.agreement_of(ride).filter(|agreement| agreement.ended.is_none());
        let slot = match live {
            Some(_) => Some(shared.view().permit(ride, PossibleAction::Leave)?),
            None => shared.rides.slot_to_cancel(ride, &shared.context)?,
        };
        match slot {
            None => self.stop_search(shared, ride, RideState::Expired, None),
            Some(slot) => {
                let has_failed = |agreement: &&Agreement| {
                    Self::delay(shared.view(), shared.context.now(), agreement).is_some()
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
