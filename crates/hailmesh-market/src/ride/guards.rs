//! The guard of each action in a ride. The command calls it before it acts, and the list of possible actions is made of
//! the guards that pass. A command that repeats what is done already succeeds without its guard.

use hailmesh_types::{Amount, Duration, Role, Timestamp};
use hailmesh_wire::RideState::{Arrived, Completed, EnRoute, Firm, InProgress, Requested};
use hailmesh_wire::{
    CorrectionNote, CorrectionStep, Kind, MovementKind, NoteContent, PassengerState, PaymentMethod, Phrase,
    RideEnding, RideState,
};

use super::RidesView;
use super::agreement::Agreement;
use super::notes::Notebook;
use super::position::{IN_SIGHT_M, metres};
use super::possible::PossibleAction;
use crate::codes::{Objection, Refusal};
use crate::journal::{RideId, SlotRef};

type Verdict = Result<(), Refusal>;

fn require(holds: bool, otherwise: Refusal) -> Verdict {
    if holds { Ok(()) } else { Err(otherwise) }
}

impl RidesView<'_> {
    /// What the user can do about an agreement now.
    pub(crate) fn possible_actions(&self, now: Timestamp, agreement: &Agreement) -> Vec<PossibleAction> {
        if self.signing.is_running().is_err() || self.signing.signer(&agreement.slot().key).is_none() {
            return Vec::new();
        }
        let guards = Guards { view: self, now, agreement, book: agreement.notebook() };
        PossibleAction::ALL.iter().copied().filter(|action| guards.check(*action).is_ok()).collect()
    }

    /// The slot of the car that a ride shows, if the action is possible there.
    pub(crate) fn permit(&self, ride: RideId, action: PossibleAction) -> Result<SlotRef, Refusal> {
        let slot = self.rides.slot_of_ride(ride)?;
        self.permit_in(slot, action).map(|()| slot)
    }

    /// Refuses an action that is not possible in a slot now.
    pub(crate) fn permit_in(&self, slot: SlotRef, action: PossibleAction) -> Verdict {
        let agreement = self.rides.agreement(&slot).ok_or(Refusal::UnknownCar)?;
        Guards { view: self, now: self.context.now(), agreement, book: agreement.notebook() }.check(action)
    }

    pub(super) fn may_dispute(&self, agreement: &Agreement) -> bool {
        agreement.disputes(true).count() < usize::from(self.context.config().limits.disputes)
    }

    /// Whether the other side is not connected, or has said nothing for T_unreach.
    pub(crate) fn is_silent(&self, now: Timestamp, agreement: &Agreement) -> bool {
        self.is_out_of_reach(now, agreement) || !self.peers.is_connected(&agreement.peer())
    }
}

struct Guards<'a> {
    view: &'a RidesView<'a>,
    now: Timestamp,
    agreement: &'a Agreement,
    book: Notebook,
}

impl Guards<'_> {
    fn check(&self, action: PossibleAction) -> Verdict {
        use PossibleAction as Action;
        let Self { view, now, agreement, .. } = *self;
        let ride = agreement.bound.ride;
        match action {
            Action::Cancel => match view.rides.slot_to_cancel(ride, view.context)? {
                Some(slot) if slot == agreement.slot() => Ok(()),
                _ => Err(self.wrong_state(&[Firm])),
            },
            Action::Accept if let Some((_, ending)) = agreement.proposal_to_accept() => self
                .check_plate(ending.took_place)
                .and_then(|()| self.check_correction(CorrectionStep::Agrees)),
            Action::Decline if agreement.proposal_to_decline().is_some() => {
                self.check_correction(CorrectionStep::Declines)
            }
            Action::Correct if agreement.ends_by_correction() => Ok(()),
            Action::Correct => self.check_correction(CorrectionStep::Proposes),
            Action::Paid | Action::Refund | Action::CorrectPayment | Action::Tip | Action::ConfirmRefund => {
                self.check_money(action)
            }
            Action::Message => self.check_note(&NoteContent::Phrase(Phrase::Okay)),
            Action::Rate if agreement.state() != Completed => Err(self.wrong_state(&[Completed])),
            Action::Rate => {
                require(agreement.last_statement(Kind::Rating, true).is_none(), Refusal::AlreadyRated)
            }
            Action::Dispute if agreement.firm_at.is_none() => Err(self.wrong_state(&[Firm])),
            Action::Dispute => require(view.may_dispute(agreement), Refusal::TooManyDisputes),
            _ if agreement.role() == Role::Driver => self.check_for_driver(action),
            Action::ConfirmBoarding => {
                require(view.may_confirm_boarding(now, agreement), Refusal::NoBoardingToAnswer)
            }
            Action::DenyBoarding => {
                require(view.may_deny_boarding(now, agreement), Refusal::NoBoardingToAnswer)
            }
            _ => self.check_for_rider(action),
        }
    }

    fn check_for_driver(&self, action: PossibleAction) -> Verdict {
        use PossibleAction as Action;
        let Self { view, agreement, .. } = *self;
        match action {
            Action::Accept | Action::Decline => Err(self.nothing_to_answer(&[Requested])),
            Action::Counter => Err(self.wrong_state(&[Requested])),
            Action::Arrive => self.check_meeting(&[Firm, EnRoute]),
            Action::Board if agreement.drives_without_secret() => self.check_meeting(&[InProgress]),
            Action::Board | Action::BoardUnconfirmed => self.check_meeting(&[Firm, EnRoute, Arrived]),
            Action::NoShow => {
                self.check_phase(&[Arrived])?;
                if agreement.waited_until(self.now) >= agreement.no_show_wait() {
                    return Ok(());
                }
                let since = agreement.waits_since().filter(|_| !agreement.is_car_away());
                let away_m = || view.own_distance_to_pickup(agreement).or(agreement.elsewhere_m);
                match since {
                    Some(since) => self.check_time(agreement.clock_start(since) + agreement.no_show_wait()),
                    None => Err(Refusal::NotAtPickup { away_m: away_m().unwrap_or(metres(IN_SIGHT_M)) }),
                }
            }
            Action::AcceptChange | Action::DeclineChange => {
                require(agreement.awaits_answer_to_change(), Refusal::ChangeNotPending)
            }
            Action::Complete => {
                self.check_phase(&[InProgress])?;
                let bills_max = usize::from(view.context.config().limits.complete);
                require(agreement.completes().len() < bills_max, Refusal::TooManyBills)
            }
            Action::WithdrawBill => {
                self.check_for_driver(Action::Complete)?;
                require(agreement.complete.is_some(), Refusal::NotCompleted)?;
                self.check_note(&NoteContent::BillsWithdrawn(Vec::new()))
            }
            Action::End => self
                .check_phase(&[InProgress])
                .and(require(agreement.complete.is_some(), Refusal::NotCompleted)),
            _ => Err(Refusal::RidersOnly),
        }
    }

    fn check_for_rider(&self, action: PossibleAction) -> Verdict {
        use PossibleAction as Action;
        let Self { view, now, agreement, .. } = *self;
        let ride = agreement.bound.ride;
        match action {
            Action::Accept if agreement.open_claim().is_some() => {
                self.check_plate(true)?;
                require(view.may_sign_notes(agreement, now), Refusal::ClaimExpired)
            }
            Action::Accept => {
                self.check_plate(agreement.ended.is_none()).and_then(|()| self.check_bill())?;
                agreement
                    .fatal_objection()
                    .map_or(Ok(()), |objection| Err(Refusal::BillUnacceptable { objection }))
            }
            Action::Decline => {
                self.check_bill()?;
                require(!agreement.is_declined(), Refusal::NothingToAnswer)?;
                require(view.may_dispute(agreement), Refusal::TooManyDisputes)
            }
            Action::Change => view.check_change(agreement, now),
            Action::End if agreement.state_after_crossing(now) == Some(InProgress) => {
                self.check_note(&NoteContent::Passenger(PassengerState::Alighted))
            }
            Action::End | Action::EndAsAgreed
                if view.may_confirm_by_ending(now, agreement, action != Action::End) =>
            {
                Ok(())
            }
            Action::End | Action::EndAsAgreed => self.check_phase(&[InProgress]),
            Action::Leave if agreement.runs_on_word() => Ok(()),
            Action::Leave => {
                self.check(Action::Cancel).and_then(|()| view.check_cancel_fee(ride, Amount::ZERO))
            }
            Action::NoShow
                if !agreement.is_firm() || agreement.is_in_progress() || agreement.is_car_there() =>
            {
                Err(self.wrong_state(&[Firm, EnRoute]))
            }
            Action::NoShow => {
                self.check_time(agreement.accept.body().pickup_by + view.context.config().timers.no_show_late)
            }
            _ => Err(Refusal::DriversOnly),
        }
    }

    fn check_money(&self, action: PossibleAction) -> Verdict {
        use PossibleAction as Action;
        let account = self.agreement.account();
        let method = PaymentMethod::Cash;
        self.check_note(&match action {
            Action::Paid => NoteContent::Totals(account.after(MovementKind::Payment, Amount::ZERO, method)),
            Action::Refund => NoteContent::Totals(account.after(MovementKind::Refund, Amount::ZERO, method)),
            Action::Tip => NoteContent::Tip(Amount::ZERO),
            Action::ConfirmRefund => NoteContent::RefundConfirmed(Amount::ZERO),
            _ => NoteContent::Totals(account.replacing(MovementKind::Payment, Amount::ZERO, method)),
        })?;
        match action {
            Action::Paid if account.due().is_none_or(|due| due.amount > Amount::ZERO) => Ok(()),
            Action::Paid if account.paid().is_some() => Err(Refusal::AlreadyPaid),
            Action::Paid => Err(Refusal::NothingDue),
            Action::Refund => require(account.balance.to_refund() > Amount::ZERO, Refusal::NothingToRefund),
            Action::Tip
                if !account.owed.is_some_and(|owed| owed.took_place)
                    && account.tip.amount == Amount::ZERO =>
            {
                Err(Refusal::TipTooEarly)
            }
            Action::Tip => require(!account.is_paid(), Refusal::AlreadyPaid),
            Action::ConfirmRefund => require(account.has_unconfirmed_refund(), Refusal::NoRefundToConfirm),
            _ => require(account.paid().is_some(), Refusal::NoPaymentToCorrect),
        }
    }

    fn check_note(&self, content: &NoteContent) -> Verdict {
        self.view.check_note(self.now, self.agreement, &self.book, content)
    }

    fn check_correction(&self, step: CorrectionStep) -> Verdict {
        self.check_note(&NoteContent::Correction(CorrectionNote {
            step,
            number: 1,
            ending: RideEnding::NO_RIDE,
        }))
    }

    /// A rider whose car has changed signs no fare before it has said which car it was in.
    fn check_plate(&self, is_fare: bool) -> Verdict {
        let is_in_doubt = is_fare && self.view.needs_plate_check(self.agreement);
        require(!is_in_doubt, Refusal::BillUnacceptable { objection: Objection::OtherCar })
    }

    /// A ride can have a bill once its trip has begun, if only by the driver's word.
    fn check_bill(&self) -> Verdict {
        if !self.agreement.runs_on_word() && self.check_phase(&[InProgress]).is_err() {
            return Err(self.nothing_to_answer(&[InProgress]));
        }
        require(self.agreement.complete.is_some(), Refusal::NoBill)
    }

    /// A driver meets its next rider only once the ride before has a bill.
    fn check_meeting(&self, phases: &[RideState]) -> Verdict {
        self.check_phase(phases)?;
        let before = self.view.rides.ride_before(self.agreement);
        let unbilled = before.filter(|before| before.is_firm() && before.complete.is_none());
        unbilled.map_or(Ok(()), |before| Err(Refusal::Busy { ride: before.bound.ride }))
    }

    fn check_phase(&self, phases: &[RideState]) -> Verdict {
        let is_in = self.agreement.is_firm() && phases.contains(&self.agreement.phase);
        if is_in { Ok(()) } else { Err(self.wrong_state(phases)) }
    }

    fn check_time(&self, earliest: Timestamp) -> Verdict {
        require(self.now >= earliest, Refusal::TooEarly { time_ms: Duration::between(self.now, earliest) })
    }

    fn nothing_to_answer(&self, allowed: &[RideState]) -> Refusal {
        let has_ended = self.agreement.firm_at.and(self.agreement.ended).is_some();
        if has_ended { Refusal::NothingToAnswer } else { self.wrong_state(allowed) }
    }

    fn wrong_state(&self, allowed: &[RideState]) -> Refusal {
        self.view.rides.wrong_state(self.agreement.bound.ride, allowed)
    }
}
