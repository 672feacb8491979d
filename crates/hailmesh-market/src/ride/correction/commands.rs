//! How a user proposes an ending and answers one, and when a rider's node agrees by itself (P35.3, P35.4).

use hailmesh_types::{Amount, Role};
use hailmesh_wire::{CorrectionNote, CorrectionStep, NoteContent, Proposal, RideEnding, RideState};

use super::Correction;
use crate::codes::{Notice, Refusal};
use crate::context::Context;
use crate::journal::SlotRef;
use crate::matching::desk_pickup_at;
use crate::ride::possible::PossibleAction;
use crate::ride::{Agreement, Rides, RidesMut};

/// The other side's last correction of one input, and the correction that was in force before that input.
pub(crate) struct HeardCorrection {
    slot: SlotRef,
    note: CorrectionNote,
    before: Option<RideEnding>,
}

impl Agreement {
    /// The other side's proposal to which this user can agree: one that waits, or one that stands as the claim.
    pub(crate) fn proposal_to_accept(&self) -> Option<Proposal> {
        let as_claim = || self.claimed_proposal().filter(|_| self.role() == Role::Rider);
        self.ended.and(self.money.corrections.open(self.other_role())).or_else(as_claim)
    }

    /// Whether a correction would first end the ride, which is over but for the signature of its bill.
    pub(crate) fn ends_by_correction(&self) -> bool {
        self.is_firm() && self.is_in_progress() && self.complete.is_some()
    }

    /// The proposal that a no refuses or withdraws.
    pub(crate) fn proposal_to_decline(&self) -> Option<Proposal> {
        self.ended
            .and(self.money.corrections.open(self.other_role()).or(self.money.corrections.open(self.role())))
    }

    /// Whether the rider has signed this ending already, and the driver claims no other.
    fn is_settled_as(&self, ending: &RideEnding) -> bool {
        let is_same = match self.corrected_ending() {
            Some(corrected) => corrected == *ending,
            None => {
                let extras = self.details().bill.map_or(Amount::ZERO, |bill| bill.extra.amount);
                let total = self.signed_sum().unwrap_or_default();
                RideEnding::new(self.state() == RideState::Completed, total, extras) == Some(*ending)
            }
        };
        is_same && self.open_claim_of_void().is_none() && !self.lacks_sum()
    }
}

impl RidesMut<'_> {
    /// The user says how a ride has ended. If the other side has said the same, that settles it.
    pub(crate) fn correct(&mut self, slot: SlotRef, correction: Correction) -> Result<(), Refusal> {
        let agreement = self.rides.agreements.get(&slot).ok_or(Refusal::CorrectionExpired)?;
        if agreement.ended.is_none() || agreement.firm_at.is_none() {
            return Err(Refusal::CorrectionTooEarly);
        }
        if let Some(proposal) = agreement.proposal_to_accept().filter(|(_, ending)| correction.fits(ending)) {
            return self.send_correction(slot, CorrectionStep::Agrees, proposal);
        }
        let ending = agreement.ending_of(correction).ok_or(Refusal::ExtrasAboveTotal)?;
        if agreement.money.corrections.open(agreement.role()).is_some_and(|(_, own)| own == ending) {
            return Ok(());
        }
        if agreement.is_settled_as(&ending) {
            return self.decline_correction(slot);
        }
        let is_claim = agreement.role() == Role::Rider
            && agreement.money.corrections.is_empty()
            && agreement.open_claim_of_void() == Some(ending.total)
            && ending.took_place == (agreement.state() == RideState::Completed);
        if is_claim {
            return self.agree_to_claim(slot, Some(ending.total));
        }
        self.view().permit_in(slot, PossibleAction::Correct)?;
        self.send_correction(
            slot,
            CorrectionStep::Proposes,
            (agreement.money.corrections.next_number(), ending),
        )
    }

    /// The user agrees to the other side's proposal with this total.
    pub(crate) fn accept_correction(&mut self, slot: SlotRef, total: Option<Amount>) -> Result<(), Refusal> {
        let Some(agreement) = self.rides.agreements.get(&slot) else { return Ok(()) };
        let Some((number, ending)) = agreement.proposal_to_accept() else { return Ok(()) };
        self.view().permit_in(slot, PossibleAction::Accept)?;
        if total.ok_or(Refusal::CorrectionNeedsTotal)? != ending.total {
            return Err(Refusal::OtherTotal);
        }
        self.send_correction(slot, CorrectionStep::Agrees, (number, ending))
    }

    /// The user refuses the other side's proposal, or else withdraws its own.
    pub(crate) fn decline_correction(&mut self, slot: SlotRef) -> Result<(), Refusal> {
        let proposal = self.rides.agreements.get(&slot).and_then(Agreement::proposal_to_decline);
        let Some(proposal) = proposal else { return Ok(()) };
        self.view().permit_in(slot, PossibleAction::Decline)?;
        self.send_correction(slot, CorrectionStep::Declines, proposal)
    }

    /// P35.4: a rider's node agrees to a proposal that only lowers a sum which the rider has signed.
    pub(crate) fn agree_to_lower_sum(&mut self, slot: SlotRef) -> Option<()> {
        let agreement =
            self.rides.agreements.get(&slot).filter(|agreement| agreement.role() == Role::Rider)?;
        let (number, ending) = agreement.ended.and(agreement.money.corrections.open(Role::Driver))?;
        let is_lower = Some(ending.total) < agreement.signed_sum();
        let is_same_ride = ending.took_place == (agreement.state() == RideState::Completed);
        let wants_less = agreement
            .money
            .corrections
            .standing(Role::Rider)
            .is_some_and(|(_, own)| own.total < ending.total);
        (is_lower && is_same_ride && !wants_less)
            .then(|| self.send_correction(slot, CorrectionStep::Agrees, (number, ending)).ok())?
    }

    /// Agrees to the corrections of the present input, or tells the user of them. That waits until the end of the input,
    /// because a withdrawal may come in the same frame or letter as its proposal.
    pub(crate) fn take_corrections(&mut self) {
        for HeardCorrection { slot, note, before } in std::mem::take(&mut self.rides.heard_corrections) {
            if self.agree_to_lower_sum(slot).is_none() {
                self.rides.tell_correction(slot, note, before, self.context);
            }
        }
    }

    fn send_correction(
        &mut self,
        slot: SlotRef,
        step: CorrectionStep,
        proposal: Proposal,
    ) -> Result<(), Refusal> {
        let agreement = self.rides.agreements.get(&slot).ok_or(Refusal::CorrectionExpired)?;
        let before = agreement.corrected_ending();
        let (number, ending) = proposal;
        let note = CorrectionNote { step, number, ending };
        self.send_note(slot, NoteContent::Correction(note))?;
        if step == CorrectionStep::Agrees {
            self.rides.tell_correction(slot, note, before, self.context);
        }
        Ok(())
    }
}

impl Rides {
    /// A correction of the other side has come. `before` is the one that was in force.
    pub(crate) fn hear_correction(
        &mut self,
        slot: SlotRef,
        note: CorrectionNote,
        before: Option<RideEnding>,
    ) {
        match self.heard_corrections.iter_mut().find(|heard| heard.slot == slot) {
            Some(heard) => heard.note = note,
            None => self.heard_corrections.push(HeardCorrection { slot, note, before }),
        }
    }

    fn tell_correction(
        &self,
        slot: SlotRef,
        note: CorrectionNote,
        before: Option<RideEnding>,
        context: &mut Context,
    ) {
        let Some(agreement) = self.agreements.get(&slot) else { return };
        let ride = agreement.bound.request.spoken();
        let other = agreement.other_role();
        // The desk signs for its clerks and for the passenger, and the driver cannot tell which of them has acted.
        let is_desk = other == Role::Rider && desk_pickup_at(agreement.request.body()).is_some();
        let by = if is_desk { "coop" } else { other.name() };
        let proposal = Some((note.number, note.ending));
        let sum = agreement.money(note.ending.total);
        let notice =
            if let Some(ending) = agreement.corrected_ending().filter(|ending| Some(*ending) != before) {
                Notice::Corrected { ride, sum: agreement.money(ending.total) }
            } else if agreement.money.corrections.open(other) == proposal && note.ending.took_place {
                Notice::CorrectionAsked { ride, by, sum }
            } else if agreement.money.corrections.open(other) == proposal {
                Notice::NoRideAsked { ride, by, sum }
            } else if note.step == CorrectionStep::Declines
                && agreement.money.corrections.standing(agreement.role()) == proposal
            {
                Notice::CorrectionDeclined { ride, by, sum }
            } else if note.step == CorrectionStep::Declines
                && agreement.money.corrections.last(other) == proposal
                && agreement.money.corrections.signed() != proposal
            {
                Notice::CorrectionWithdrawn { ride, by, sum }
            } else {
                return;
            };
        context.tell(notice);
    }
}
