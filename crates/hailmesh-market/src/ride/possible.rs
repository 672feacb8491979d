//! The actions that a user can take in a ride now. Screens and hints offer these, and decide none themselves.

use hailmesh_types::{Amount, Role, Timestamp};
use hailmesh_wire::{
    CorrectionNote, CorrectionStep, Kind, NoteContent, PassengerState, PaymentMethod, Phrase, RideEnding,
    RideState,
};

use super::RidesView;
use super::agreement::Agreement;
use super::route::ChangeState;

macro_rules! possible_actions {
    ($($(#[$doc:meta])* $variant:ident = $name:literal,)*) => {
        /// Something that the user can do in a ride. A wrong sum or code can still be refused.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[non_exhaustive]
        pub enum PossibleAction {
            $($(#[$doc])* $variant,)*
        }

        impl PossibleAction {
            /// All actions.
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            /// The action's word in JSON, which is the last part of its path in the API.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }
        }
    };
}

possible_actions! {
    /// Agree to a request, a bill, a claim or a correction.
    Accept = "accept",
    /// Refuse a request, a bill or a correction, or withdraw one's own correction.
    Decline = "decline",
    /// Propose another fare for a request.
    Counter = "counter",
    /// Say that the car is at the pickup.
    Arrive = "arrive",
    /// Type the rider's boarding code.
    Board = "board",
    /// Begin the ride without the code.
    BoardUnconfirmed = "board-unconfirmed",
    /// Say that the passenger is, or was, in this car.
    ConfirmBoarding = "confirm-boarding",
    /// Say that the passenger is not in this car, and never was.
    DenyBoarding = "deny-boarding",
    /// Ask for other stops or another destination.
    Change = "change",
    /// Agree to the rider's change of the route.
    AcceptChange = "accept-change",
    /// Refuse the rider's change of the route.
    DeclineChange = "decline-change",
    /// Send the bill, or another one.
    Complete = "complete",
    /// Take the bill back.
    WithdrawBill = "withdraw-bill",
    /// End the ride without the other side's signature.
    End = "end",
    /// End the ride without its driver, and sign its fixed fare.
    EndAsAgreed = "end-as-agreed",
    /// Stop the search, or end the ride before the boarding.
    Cancel = "cancel",
    /// Leave the car at no cost, so that the order looks for another.
    Leave = "leave",
    /// Claim that the other side did not come.
    NoShow = "no-show",
    /// Sign that the ride is paid.
    Paid = "paid",
    /// Propose how a billed or ended ride has really ended.
    Correct = "correct",
    /// Replace the record of the payment.
    CorrectPayment = "correct-payment",
    /// Add a tip to the sum that the rider has signed.
    Tip = "tip",
    /// Rate the other side.
    Rate = "rate",
    /// Dispute the ride in one's own words.
    Dispute = "dispute",
    /// Send a message.
    Message = "messages",
}

impl RidesView<'_> {
    /// What the user can do about an agreement now.
    pub(crate) fn possible_actions(&self, now: Timestamp, agreement: &Agreement) -> Vec<PossibleAction> {
        let is_possible = |action: &PossibleAction| {
            self.is_possible_for_both(now, agreement, *action).unwrap_or_else(|| match agreement.role() {
                Role::Driver => self.is_possible_for_driver(now, agreement, *action),
                Role::Rider => self.is_possible_for_rider(now, agreement, *action),
            })
        };
        let can_sign =
            self.signing.is_running().is_ok() && self.signing.signer(&agreement.slot().key).is_some();
        PossibleAction::ALL.iter().copied().filter(|action| can_sign && is_possible(action)).collect()
    }

    /// None for an action whose condition depends on the role.
    fn is_possible_for_both(
        &self,
        now: Timestamp,
        agreement: &Agreement,
        action: PossibleAction,
    ) -> Option<bool> {
        let may_send = |content: NoteContent| self.may_send_note(now, agreement, &content);
        let may_correct = |step| {
            let ending = RideEnding::new(false, Amount::ZERO, Amount::ZERO)?;
            Some(may_send(NoteContent::Correction(CorrectionNote { step, number: 1, ending })))
        };
        let paid = NoteContent::Paid { amount: Amount::ZERO, method: PaymentMethod::Cash, payee: None };
        let paid_again =
            NoteContent::PaymentCorrected { amount: Amount::ZERO, method: PaymentMethod::Cash, payee: None };
        Some(match action {
            PossibleAction::Cancel => self.may_cancel(agreement),
            PossibleAction::Accept if let Some((_, ending)) = agreement.proposal_to_accept() => {
                may_correct(CorrectionStep::Agrees)?
                    && !(ending.took_place && self.needs_plate_check(agreement))
            }
            PossibleAction::Decline if agreement.proposal_to_decline().is_some() => {
                may_correct(CorrectionStep::Declines)?
            }
            PossibleAction::Correct => {
                agreement.ends_by_correction() || may_correct(CorrectionStep::Proposes)?
            }
            PossibleAction::Paid => {
                agreement.paid_amount().is_none()
                    && (may_send(paid) || agreement.has_payment() && may_send(paid_again))
            }
            PossibleAction::CorrectPayment => agreement.paid_amount().is_some() && may_send(paid_again),
            PossibleAction::Tip => {
                agreement.signed_cost().is_some() && may_send(NoteContent::Tip(Amount::ZERO))
            }
            PossibleAction::Message => may_send(NoteContent::Phrase(Phrase::Okay)),
            PossibleAction::Rate => {
                agreement.state() == RideState::Completed
                    && agreement.last_statement(Kind::Rating, true).is_none()
            }
            PossibleAction::Dispute => agreement.firm_at.is_some() && self.may_dispute(agreement),
            _ => return None,
        })
    }

    fn is_possible_for_driver(&self, now: Timestamp, agreement: &Agreement, action: PossibleAction) -> bool {
        let is_in = |phases: &[RideState]| agreement.is_firm() && phases.contains(&agreement.phase);
        let can_meet = || {
            !self
                .rides
                .ride_before(agreement)
                .is_some_and(|before| before.is_firm() && before.complete.is_none())
        };
        let is_coming = is_in(&[RideState::Firm, RideState::EnRoute]);
        let is_waiting = is_in(&[RideState::Arrived]);
        let is_driving = is_in(&[RideState::InProgress]);
        let may_bill =
            is_driving && agreement.completes().len() < usize::from(self.context.config().limits.complete);
        match action {
            PossibleAction::Arrive => is_coming && can_meet(),
            PossibleAction::Board => {
                (is_coming || is_waiting || agreement.drives_without_secret()) && can_meet()
            }
            PossibleAction::BoardUnconfirmed => (is_coming || is_waiting) && can_meet(),
            PossibleAction::NoShow => {
                is_waiting
                    && agreement.waits_since().is_some_and(|since| now >= since + agreement.no_show_wait())
            }
            PossibleAction::AcceptChange | PossibleAction::DeclineChange => {
                is_driving
                    && agreement.itinerary().change.is_some_and(|change| change.state == ChangeState::Pending)
            }
            PossibleAction::Complete => may_bill,
            PossibleAction::WithdrawBill => {
                may_bill
                    && agreement.complete.is_some()
                    && self.may_send_note(now, agreement, &NoteContent::BillsWithdrawn(Vec::new()))
            }
            PossibleAction::End => is_driving && agreement.complete.is_some(),
            _ => false,
        }
    }

    fn is_possible_for_rider(&self, now: Timestamp, agreement: &Agreement, action: PossibleAction) -> bool {
        let is_riding = agreement.is_firm() && agreement.is_in_progress();
        let has_bill = (is_riding || agreement.runs_on_word()) && agreement.complete.is_some();
        match action {
            PossibleAction::Accept => {
                let has_claim = agreement.open_claim().is_some() && self.may_sign_notes(agreement, now);
                (has_claim || has_bill && agreement.fatal_objection().is_none())
                    && !self.needs_plate_check(agreement)
            }
            PossibleAction::Decline => has_bill && !agreement.is_declined() && self.may_dispute(agreement),
            PossibleAction::ConfirmBoarding => self.may_confirm_boarding(now, agreement),
            PossibleAction::DenyBoarding => self.may_deny_boarding(now, agreement),
            PossibleAction::Change => self.itinerary(agreement.bound.ride, agreement, now).can_change,
            PossibleAction::End if agreement.state_after_crossing(now) == Some(RideState::InProgress) => {
                self.may_send_note(now, agreement, &NoteContent::Passenger(PassengerState::Alighted))
            }
            PossibleAction::End => is_riding || self.may_confirm_by_ending(now, agreement, false),
            PossibleAction::EndAsAgreed => is_riding || self.may_confirm_by_ending(now, agreement, true),
            PossibleAction::Leave => {
                agreement.runs_on_word()
                    || self.may_cancel(agreement) && self.fee_to_cancel(now, agreement) == Amount::ZERO
            }
            PossibleAction::NoShow => {
                let late_at = agreement.accept.body().pickup_by + self.context.config().timers.no_show_late;
                agreement.is_firm() && !is_riding && !agreement.is_car_there() && now >= late_at
            }
            _ => false,
        }
    }

    fn may_cancel(&self, agreement: &Agreement) -> bool {
        self.rides.slot_to_cancel(agreement.bound.ride, self.context) == Ok(Some(agreement.slot()))
    }

    pub(super) fn may_dispute(&self, agreement: &Agreement) -> bool {
        agreement.disputes(true).count() < usize::from(self.context.config().limits.disputes)
    }

    /// Whether the other side is not connected, or has said nothing for T_unreach.
    pub(crate) fn is_silent(&self, now: Timestamp, agreement: &Agreement) -> bool {
        self.is_out_of_reach(now, agreement) || !self.peers.is_connected(&agreement.peer())
    }
}
