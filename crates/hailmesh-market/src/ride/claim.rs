//! What only the driver has signed at the end of a ride, and the rider's later agreement to it (P9.10).
//!
//! The rider's node has answered the VOID with a RELEASE by then, and a COSIGN beside that would be evidence
//! against it (E8). So it agrees by a note.

use hailmesh_types::{Amount, Role, Timestamp};
use hailmesh_wire::{EndReason, Kind, NoteContent, Outcome, Release, RideEnding, RideState};

use super::agreement::{Agreement, decoded};
use super::boarding::Boarding;
use super::{RidesMut, RidesView};
use crate::codes::{Objection, Refusal};
use crate::journal::SlotRef;

impl Agreement {
    /// What the driver's VOID names, unless the rider has co-signed a bill after all.
    pub(crate) fn stated_claim(&self) -> Option<Amount> {
        let fee = self.void()?.body().fee;
        (fee > Amount::ZERO && self.ended.is_some() && !self.is_cosigned()).then_some(fee)
    }

    /// The claim of the driver's VOID, unless a correction has replaced it. Without a boarding, none follows a free
    /// cancellation or the rider's no (P9.13).
    pub(crate) fn claim(&self) -> Option<Amount> {
        let claim = self.stated_claim().filter(|_| self.corrected_ending().is_none())?;
        let was_free = self.cancellation().is_some_and(|release| release.body().fee == Amount::ZERO);
        let has_lapsed =
            (was_free || self.void()?.body().ends_unconfirmed_ride()) && self.boarding() == Boarding::No;
        (!has_lapsed || self.agreed_claim().is_some()).then_some(claim)
    }

    /// That claim, while the rider has not agreed to it.
    pub(crate) fn open_claim_of_void(&self) -> Option<Amount> {
        self.claim().filter(|claim| self.agreed_claim().is_none() && Some(*claim) > self.conceded_fare())
    }

    /// The driver's proposal that takes the place of that claim (P35.5). A refusal does not bring a higher claim back.
    pub(crate) fn claimed_proposal(&self) -> Option<(u8, RideEnding)> {
        let (number, ending) = self.ended.and(self.corrections.standing(Role::Driver))?;
        let counts =
            self.corrections.open(Role::Driver).is_some() || Some(ending.total) <= self.open_claim_of_void();
        counts.then_some((number, ending))
    }

    /// The sum that only the driver has signed.
    pub(crate) fn open_claim(&self) -> Option<Amount> {
        match self.claimed_proposal() {
            Some((_, ending)) => {
                Some(ending.total).filter(|total| *total != self.signed_cost().unwrap_or_default())
            }
            None => self.open_claim_of_void(),
        }
    }

    /// Whether a ride is completed, and neither side has stated what it costs.
    pub(crate) fn lacks_sum(&self) -> bool {
        self.state() == RideState::Completed
            && !self.is_fare_signed()
            && self.conceded_fare().or(self.claim()).is_none()
            && self.claimed_proposal().is_none()
            && self.total() != Some(Amount::ZERO)
    }

    /// Whether the rider has signed a bill, a claim or a correction.
    pub(super) fn is_fare_signed(&self) -> bool {
        self.is_cosigned() || self.agreed_claim().is_some() || self.corrected_ending().is_some()
    }

    /// What the rider's RELEASE concedes.
    pub(super) fn conceded(&self) -> Option<Amount> {
        let release = self.last_statement(Kind::Release, self.role() == Role::Rider)?;
        let fee = decoded::<Release>(release)?.body().fee;
        (fee > Amount::ZERO).then_some(fee)
    }

    /// The fare that a rider has signed as it ended the ride without its driver (P8.18).
    pub(crate) fn conceded_fare(&self) -> Option<Amount> {
        let release = decoded::<Release>(self.last_statement(Kind::Release, self.role() == Role::Rider)?)?;
        self.conceded().filter(|_| release.body().outcome == Outcome::CompletedUnilateral)
    }

    /// What the rider has signed last: a correction, the final fare, a claim, or a fee.
    pub(super) fn signed_sum(&self) -> Option<Amount> {
        let corrected = self.corrected_ending().map(|ending| ending.total);
        let cosigned = || self.total().filter(|_| self.is_cosigned());
        corrected.or_else(cosigned).or_else(|| self.agreed_claim()).or_else(|| self.conceded())
    }

    /// What the rider has signed to pay, unless the driver has proposed less since.
    pub(crate) fn signed_cost(&self) -> Option<Amount> {
        self.signed_sum().filter(|sum| self.claimed_proposal().is_none_or(|(_, ending)| *sum <= ending.total))
    }

    /// P34.2: whether the driver has ended the ride for its next one, and the rider has yet to answer the bill.
    pub(crate) fn has_bill_after_void(&self) -> bool {
        let is_answered =
            self.is_cosigned() || self.last_statement(Kind::Release, self.role() == Role::Rider).is_some();
        self.has_standing_bill()
            && !is_answered
            && self.void().is_some_and(|void| void.body().reason == EndReason::NEXT_RIDE)
    }
}

impl RidesView<'_> {
    /// Until when a driver expects the answer to the bill of a ride that has ended.
    pub(crate) fn awaits_signature_until(&self, agreement: &Agreement) -> Option<Timestamp> {
        agreement
            .ended
            .filter(|_| agreement.has_bill_after_void())
            .map(|ended| ended.at + self.context.config().timers.cosign)
    }
}

impl RidesMut<'_> {
    /// The rider's user agrees to the claim that it has seen.
    pub(crate) fn accept_claim(&mut self, slot: SlotRef, total: Option<Amount>) -> Result<(), Refusal> {
        if self.rides.agreements.get(&slot).is_some_and(|agreement| self.view().needs_plate_check(agreement))
        {
            return Err(Refusal::BillUnacceptable { objection: Objection::OtherCar });
        }
        self.agree_to_claim(slot, total)
    }

    /// Signs the claim with this total.
    pub(crate) fn agree_to_claim(&mut self, slot: SlotRef, total: Option<Amount>) -> Result<(), Refusal> {
        let Some(agreement) = self.rides.agreements.get(&slot) else { return Ok(()) };
        let agreed = agreement.agreed_claim();
        let Some(total) = total else {
            return Err(Refusal::ClaimNeedsTotal);
        };
        if agreed.or(agreement.claim()) != Some(total) {
            return Err(Refusal::OtherTotal);
        }
        if agreed.is_some() {
            return Ok(());
        }
        if !self.view().may_sign_notes(agreement, self.context.now()) {
            return Err(Refusal::ClaimExpired);
        }
        self.send_note(slot, NoteContent::Agreed(total))
    }
}
