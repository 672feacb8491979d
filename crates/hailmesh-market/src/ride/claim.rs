//! What the statements of a ride say about money, and the rider's later agreement to a claim (P9.10).
//!
//! The rider's node has answered the VOID with a RELEASE by then, and a COSIGN beside that would be evidence
//! against it (E8). So it agrees by a note.

use hailmesh_types::{Amount, Role, Timestamp};
use hailmesh_wire::{
    BillParts, Complete, EndReason, Kind, NoteContent, Outcome, Release, RideAccount, RideState, StatedSums,
};

use super::agreement::{Agreement, decoded};
use super::boarding::Boarding;
use super::possible::PossibleAction;
use super::{RidesMut, RidesView};
use crate::codes::Refusal;
use crate::journal::SlotRef;

impl Agreement {
    /// The money of this ride.
    pub(crate) fn account(&self) -> RideAccount {
        self.account_in(self.state())
    }

    /// The money of this ride, if it is in this state.
    pub(crate) fn account_in(&self, state: RideState) -> RideAccount {
        RideAccount::new(StatedSums { took_place: took_place(state), ..self.stated_sums() }, &self.money)
    }

    pub(super) fn stated_sums(&self) -> StatedSums {
        StatedSums {
            fare: self.money(self.fare()),
            cash_step: self.request.body().ext.cash_step(),
            is_by_taximeter: self.is_by_taximeter(),
            took_place: took_place(self.state()),
            bill: self.complete.as_ref().map(|bill| self.parts(bill.body())),
            is_cosigned: self.is_cosigned(),
            claim: self.stated_claim().filter(|_| !self.has_claim_lapsed()),
            conceded: self.conceded(),
        }
    }

    /// What the rider's RELEASE concedes, and whether that is the fare and not a fee.
    fn conceded(&self) -> Option<(Amount, bool)> {
        let release = decoded::<Release>(self.last_statement(Kind::Release, self.role() == Role::Rider)?)?;
        let Release { fee, outcome, .. } = *release.body();
        (fee > Amount::ZERO).then_some((fee, outcome == Outcome::CompletedUnilateral))
    }

    /// This driver's bill with an extra, if the rider has left it unanswered and a bill without the extra has followed.
    /// A correction takes its place.
    pub(crate) fn bill_with_dropped_extra(&self) -> Option<BillParts> {
        let last = self.complete.as_ref().filter(|_| self.money.corrections.is_empty())?;
        let bills = self.own_statements().filter(|stored| stored.kind == Kind::Complete);
        let before = bills.take_while(|stored| stored.id != last.id()).last()?;
        let bill = self.parts(decoded::<Complete>(before)?.body());
        let is_dropped = bill.extra.amount > Amount::ZERO
            && self.parts(last.body()).extra.amount == Amount::ZERO
            && !self.disputes(false).any(|dispute| dispute.body().about == before.id)
            && !self.notebook().is_withdrawn(&before.id);
        let has_ridden = self.ended.is_none() || self.state() == RideState::Completed;
        (is_dropped && has_ridden).then_some(bill)
    }

    /// What the driver's VOID names, unless the rider has co-signed a bill after all.
    fn stated_claim(&self) -> Option<Amount> {
        let fee = self.void()?.body().fee;
        (fee > Amount::ZERO && self.ended.is_some() && !self.is_cosigned()).then_some(fee)
    }

    /// P9.13: without a boarding, no claim follows a free cancellation or the rider's no.
    fn has_claim_lapsed(&self) -> bool {
        let was_free = self.cancellation().is_some_and(|release| release.body().fee == Amount::ZERO);
        (was_free || self.void().is_some_and(|void| void.body().ends_unconfirmed_ride()))
            && self.boarding() == Boarding::No
            && self.agreed_claim().is_none()
            && self.corrected_ending().is_none()
    }

    /// The driver's claim, if the rider has agreed to it (P9.10).
    pub(crate) fn agreed_claim(&self) -> Option<Amount> {
        self.money.agreed.filter(|_| self.stated_claim().is_some())
    }

    /// The claim of the VOID, while the rider can agree to it by a note of type 9.
    pub(crate) fn open_claim_of_void(&self) -> Option<Amount> {
        self.stated_sums().open_claim(&self.money)
    }

    /// The sum that only the driver has signed.
    pub(crate) fn open_claim(&self) -> Option<Amount> {
        self.ended.and_then(|_| self.account().claim()).map(|claim| claim.total.amount)
    }

    /// Whether a ride is completed, and neither side has stated what it costs.
    pub(crate) fn lacks_sum(&self) -> bool {
        self.account().lacks_sum()
    }

    /// Whether the rider has signed a bill, a claim or a correction.
    pub(super) fn is_fare_signed(&self) -> bool {
        self.is_cosigned() || self.agreed_claim().is_some() || self.corrected_ending().is_some()
    }

    /// Whether the rider has signed the fare as it ended the ride without its driver (P8.18).
    pub(crate) fn has_conceded_fare(&self) -> bool {
        self.conceded().is_some_and(|(_, is_fare)| is_fare)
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
        if self.rides.agreements.get(&slot).and_then(Agreement::agreed_claim).is_none() {
            self.view().permit_in(slot, PossibleAction::Accept)?;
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
        if agreed.or(agreement.open_claim_of_void()) != Some(total) {
            return Err(Refusal::OtherTotal);
        }
        if agreed.is_some() {
            return Ok(());
        }
        self.send_note(slot, NoteContent::Agreed(total))
    }
}

/// Whether a ride in this state has had its passenger. None while it is open, and if its ending is unknown.
fn took_place(state: RideState) -> Option<bool> {
    (state.is_over() && state != RideState::Unknown).then_some(state == RideState::Completed)
}
