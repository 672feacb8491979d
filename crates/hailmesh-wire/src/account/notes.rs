//! What the notes of a ride say about money.

use hailmesh_types::{Amount, Currency, Money, Role, Timestamp};

use super::{CorrectionLedger, Movement, Signers};
use crate::{CorrectionStep, MovementKind, NoteContent, PaymentTotals};

/// The notes about money of both sides. Nothing here depends on the order between the sides.
#[derive(Debug, Clone, Default)]
pub struct MoneyNotes {
    /// The corrections of the ending.
    pub corrections: CorrectionLedger,
    /// The claim to which the rider has agreed (P9.10).
    pub agreed: Option<Amount>,
    pub(super) tip: Amount,
    pub(super) is_proposed_since_payment: bool,
    records: Vec<(Timestamp, PaymentTotals)>,
    /// Notes of the types 4 and 20 name no tip. If the last record is one, this holds the total of the correction that
    /// the driver had signed by then, if any.
    asked_when_paid: Option<Option<Amount>>,
    refund_confirmed: Amount,
}

impl MoneyNotes {
    /// Takes the next note of a side. A note that says nothing about money changes nothing.
    pub fn add(&mut self, by: Role, issued: Timestamp, content: &NoteContent) {
        match *content {
            _ if !content.may_come_from(by) => {}
            NoteContent::Correction(note) => {
                self.is_proposed_since_payment |= by == Role::Driver && note.step == CorrectionStep::Proposes;
                self.corrections.add(by, note);
            }
            NoteContent::Agreed(sum) => self.agreed = self.agreed.or(Some(sum)),
            NoteContent::Tip(tip) => self.tip = tip,
            NoteContent::RefundConfirmed(total) => self.refund_confirmed = total,
            _ => {
                let Some(totals) = content.payment() else { return };
                let asked = self.corrections.last_signed_by(Role::Driver).map(|ending| ending.total);
                self.asked_when_paid = (!matches!(content, NoteContent::Totals(_))).then_some(asked);
                self.is_proposed_since_payment = false;
                self.records.push((issued, totals));
            }
        }
    }

    /// How many times the driver has recorded or corrected a payment or a refund.
    #[must_use]
    pub const fn record_count(&self) -> usize {
        self.records.len()
    }

    /// The part of the payments that is a tip. `first_sum` is what the ride cost before any correction.
    pub(super) fn tipped(&self, first_sum: Option<Amount>) -> Amount {
        let Some((_, last)) = self.records.last() else { return Amount::ZERO };
        match self.asked_when_paid {
            Some(asked) => {
                asked.or(first_sum).map_or(Amount::ZERO, |asked| last.received.saturating_sub(asked))
            }
            None => last.tipped,
        }
    }

    /// Each movement is the difference between two records.
    pub(super) fn movements(&self, currency: Currency) -> Vec<Movement> {
        let mut movements: Vec<Movement> = Vec::new();
        let mut before = [Amount::ZERO; 2];
        for (at, record) in &self.records {
            let totals = [(MovementKind::Payment, record.received), (MovementKind::Refund, record.returned)];
            for ((kind, total), before) in totals.into_iter().zip(&mut before) {
                if total < *before || kind == record.kind && record.is_correction {
                    movements.retain(|movement| movement.kind != kind);
                    *before = Amount::ZERO;
                }
                let sum = Money { amount: total.saturating_sub(std::mem::replace(before, total)), currency };
                let is_confirmed = kind == MovementKind::Refund && total <= self.refund_confirmed;
                movements.extend((sum.amount > Amount::ZERO).then_some(Movement {
                    kind,
                    sum,
                    method: (kind == record.kind).then_some(record.method),
                    at: *at,
                    signers: if is_confirmed { Signers::Both } else { Signers::Driver },
                }));
            }
        }
        movements
    }
}
