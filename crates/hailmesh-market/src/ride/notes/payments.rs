//! How a driver records payments and refunds, and a rider confirms a refund (P36.2, P36.3).

use hailmesh_types::{Amount, Role};
use hailmesh_wire::{
    CorrectionNote, CorrectionStep, MovementKind, NoteContent, PaymentMethod, PaymentTotals, RideAccount,
};

use super::notebook::Entry;
use crate::codes::Refusal;
use crate::journal::{RideId, SlotRef};
use crate::ride::correction::Correction;
use crate::ride::possible::PossibleAction;
use crate::ride::{Agreement, RidesMut};

/// A payment that a driver has received, or a refund that it has given.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct MovementEntry {
    /// Which way the money has gone.
    pub kind: MovementKind,
    /// How the money has changed hands.
    pub method: PaymentMethod,
    /// How much has changed hands. The default is all that is open.
    pub amount: Option<Amount>,
    /// The total of the earlier movements of this kind. A further movement needs it, so that a retry never counts twice.
    pub after: Option<Amount>,
}

impl MovementEntry {
    /// The first movement of its kind, for all that is open.
    #[must_use]
    pub const fn new(kind: MovementKind, method: PaymentMethod) -> Self {
        Self { kind, method, amount: None, after: None }
    }

    /// Names how much has changed hands.
    #[must_use]
    pub const fn of(self, amount: Amount) -> Self {
        Self { amount: Some(amount), ..self }
    }

    /// Names the total of the earlier movements of this kind.
    #[must_use]
    pub const fn after(self, total: Amount) -> Self {
        Self { after: Some(total), ..self }
    }

    /// The action that this entry is, or why it does not follow what the account has. None for a retry.
    pub(crate) fn action(&self, account: &RideAccount) -> Result<Option<PossibleAction>, Refusal> {
        let mut total = Amount::ZERO;
        for recorded in account.movements.iter().filter(|movement| movement.kind == self.kind) {
            let is_same = recorded.method == Some(self.method)
                && self.amount.is_none_or(|it| it == recorded.sum.amount);
            if is_same && self.after == Some(total) {
                return Ok(None);
            }
            total = total.saturating_add(recorded.sum.amount);
        }
        let sum = hailmesh_types::Money { amount: total, currency: account.currency() };
        match (self.kind, self.after.unwrap_or_default() == total) {
            (MovementKind::Payment, true) => Ok(Some(PossibleAction::Paid)),
            (MovementKind::Payment, false) if account.is_paid() => Err(Refusal::AlreadyPaid),
            (MovementKind::Payment, false) => Err(Refusal::PaidBefore { sum }),
            (MovementKind::Refund, true) => Ok(Some(PossibleAction::Refund)),
            (MovementKind::Refund, false) => Err(Refusal::RefundedBefore { sum }),
        }
    }
}

impl RidesMut<'_> {
    /// Adds a payment or a refund.
    pub(super) fn record_movement(&mut self, ride: RideId, entry: MovementEntry) -> Result<(), Refusal> {
        let (slot, account) = self.account_of(ride)?;
        let Some(action) = entry.action(&account)? else { return Ok(()) };
        match self.view().permit_in(slot, action) {
            // A program may record the payment of each ride, also of a free one.
            Err(Refusal::NothingDue) if entry.amount.unwrap_or_default() == Amount::ZERO => return Ok(()),
            verdict => verdict?,
        }
        let open = match entry.kind {
            MovementKind::Payment => account.due(),
            MovementKind::Refund => account.balance.amount(),
        };
        let amount = entry.amount.or(open.map(|open| open.amount)).ok_or(Refusal::AmountMissing)?;
        if let Some(sum) = open.filter(|open| entry.kind == MovementKind::Refund && amount > open.amount) {
            return Err(Refusal::RefundTooHigh { sum });
        }
        if amount == Amount::ZERO {
            return Ok(());
        }
        if account.lacks_sum() {
            // P35.5: a payment is no tip for a ride without a sum, so it states that sum.
            self.correct(slot, Correction::new(amount))?;
        }
        self.claim_paid_extra(slot, &account.after(entry.kind, amount, entry.method));
        let (_, account) = self.account_of(ride)?;
        self.send_totals(slot, account.after(entry.kind, amount, entry.method))
    }

    /// Replaces all payments, or all refunds, by one of this total.
    pub(super) fn replace_movements(
        &mut self,
        ride: RideId,
        kind: MovementKind,
        total: Amount,
        method: PaymentMethod,
    ) -> Result<(), Refusal> {
        let (slot, account) = self.account_of(ride)?;
        let verdict = self.view().permit_in(slot, PossibleAction::CorrectPayment);
        if verdict.is_ok() {
            self.claim_paid_extra(slot, &account.replacing(kind, total, method));
            if kind == MovementKind::Payment && self.rides.agreement(&slot).is_some_and(is_sum_of_payment) {
                match total {
                    Amount::ZERO => self.decline_correction(slot)?,
                    _ => self.correct(slot, Correction::new(total))?,
                }
            }
        }
        let (_, account) = self.account_of(ride)?;
        let totals = account.replacing(kind, total, method);
        match verdict {
            Err(Refusal::NoPaymentToCorrect) if kind == MovementKind::Payment => {
                self.record_movement(ride, MovementEntry::new(kind, method).of(total))
            }
            Ok(()) | Err(Refusal::TooManyPaymentCorrections) if account.has_totals(&totals) => Ok(()),
            Ok(()) if kind == MovementKind::Refund => {
                let returned = account.refunded().map_or(Amount::ZERO, |sum| sum.amount);
                let most = returned.saturating_add(account.balance.to_refund());
                if total > most {
                    return Err(Refusal::RefundTooHigh {
                        sum: hailmesh_types::Money { amount: most, ..account.tip },
                    });
                }
                self.send_totals(slot, totals)
            }
            verdict => verdict.and_then(|()| self.send_totals(slot, totals)),
        }
    }

    /// The rider signs that it has got back the total that the driver has recorded.
    pub(super) fn confirm_refund(&mut self, ride: RideId, total: Amount) -> Result<(), Refusal> {
        let (slot, account) = self.account_of(ride)?;
        let is_recorded = account.refunded().is_some_and(|recorded| recorded.amount == total);
        match (self.view().permit_in(slot, PossibleAction::ConfirmRefund), account.refunded()) {
            (Err(Refusal::NoRefundToConfirm), _) if is_recorded => Ok(()),
            (Ok(()), Some(sum)) if !is_recorded => Err(Refusal::OtherRefund { sum }),
            (verdict, _) => verdict.and_then(|()| self.send_note(slot, NoteContent::RefundConfirmed(total))),
        }
    }

    /// P35.5: an extra that has left the bill unanswered is no tip once it is paid, so the driver proposes that bill again.
    fn claim_paid_extra(&mut self, slot: SlotRef, totals: &PaymentTotals) -> Option<()> {
        let agreement = self.rides.agreement(&slot).filter(|_| totals.kind == MovementKind::Payment)?;
        let bill = agreement.bill_with_dropped_extra()?;
        let correction = Correction::new(bill.total.amount).with_extras(bill.extra.amount).took_place(true);
        let is_paid = agreement.account().pays_higher_bill(totals, bill.total.amount);
        is_paid.then(|| self.correct(slot, correction).ok())?
    }

    fn account_of(&self, ride: RideId) -> Result<(SlotRef, RideAccount), Refusal> {
        let slot = self.rides.slot_of_ride(ride)?;
        Ok((slot, self.rides.agreement(&slot).map(Agreement::account).ok_or(Refusal::UnknownRide { ride })?))
    }

    /// The receipt gives the tip of a first payment that no correction precedes, so the short note says it all.
    fn send_totals(&mut self, slot: SlotRef, totals: PaymentTotals) -> Result<(), Refusal> {
        let is_first = |it: &Agreement| it.money.record_count() == 0 && it.money.corrections.is_empty();
        let content = if self.rides.agreement(&slot).is_some_and(is_first) {
            NoteContent::Paid { amount: totals.received, method: totals.method, payee: None }
        } else {
            NoteContent::Totals(totals)
        };
        self.send_note(slot, content)
    }
}

/// Whether the driver's open proposal is only the sum that its payment has stated, and so follows a correction of that
/// payment (P35.5). The node has then signed the two notes at the same moment.
fn is_sum_of_payment(agreement: &Agreement) -> bool {
    let book = agreement.notebook();
    let Some(((number, ending), paid)) = agreement.money.corrections.open(Role::Driver).zip(book.paid())
    else {
        return false;
    };
    let proposal = NoteContent::Correction(CorrectionNote { step: CorrectionStep::Proposes, number, ending });
    let is_with_payment =
        |entry: &Entry| entry.content == proposal && entry.note.body().issued == paid.note.body().issued;
    ending.fare() == ending.total && book.entries.iter().any(is_with_payment)
}
