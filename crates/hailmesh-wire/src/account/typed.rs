//! The sums that users type: which of them are unusual, and how a payment or a refund changes the totals.

use hailmesh_types::{Amount, Money};

use super::RideAccount;
use crate::{MovementKind, PaymentMethod, PaymentTotals, RideEnding};

/// A sum that differs from the expected one by more than this factor is taken for a typing error.
const UNUSUAL_FACTOR: u64 = 2;

/// A sum that a user is about to sign.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TypedSum {
    /// A taximeter's sum or a bill's total.
    Bill {
        /// What the driver has typed, or what follows from that.
        sum: Amount,
        /// The estimate, or the total without extras and discount.
        expected: Amount,
    },
    /// A further payment or refund.
    Movement(MovementKind, Amount),
    /// All payments, in place of those that are recorded.
    PaidInAll(Amount),
    /// A tip.
    Tip(Amount),
    /// A correction of the ending.
    Correction(RideEnding),
}

impl RideAccount {
    /// The typed sum and the expected one, if the user should be asked again. A zero is questioned only as the total of a
    /// ride that took place.
    #[must_use]
    pub fn question(&self, typed: TypedSum) -> Option<[Money; 2]> {
        let present = self.price().map_or(self.stated.fare, |(price, _)| price).amount;
        let (sum, expected) = match typed {
            TypedSum::Bill { sum, expected } => (sum, vec![expected]),
            TypedSum::Movement(MovementKind::Payment, sum) => {
                (sum, vec![self.due().map_or(present, |due| due.amount)])
            }
            TypedSum::Movement(MovementKind::Refund, sum) => (sum, vec![self.balance.to_refund()]),
            TypedSum::PaidInAll(sum) => {
                let paid = self.total_of(MovementKind::Payment);
                (sum, vec![present, present.saturating_add(self.promised_tip), paid])
            }
            TypedSum::Tip(tip) => return (tip > present).then(|| [tip, present].map(|sum| self.money(sum))),
            TypedSum::Correction(fee) if !fee.took_place && fee.total <= self.stated.fare.amount => {
                return None;
            }
            TypedSum::Correction(ending) => {
                let proposed = self.proposals.iter().map(|sum| sum.total.amount);
                let known =
                    [present, self.owed_amount(), self.stated.fare.amount].into_iter().chain(proposed);
                (ending.total, known.filter(|sum| *sum > Amount::ZERO).collect())
            }
        };
        let is_near = |expected: &Amount| {
            sum.minor() <= expected.minor() * UNUSUAL_FACTOR
                && sum.minor() * UNUSUAL_FACTOR >= expected.minor()
        };
        let is_questioned = sum > Amount::ZERO || matches!(typed, TypedSum::Correction(_));
        let first = *expected.first().filter(|_| is_questioned && !expected.iter().any(is_near))?;
        Some([sum, first].map(|sum| self.money(sum)))
    }

    /// The totals after a further movement. What a payment has beyond all that the driver asks now is a tip.
    #[must_use]
    pub fn after(&self, kind: MovementKind, amount: Amount, method: PaymentMethod) -> PaymentTotals {
        let mut totals = self.totals(kind, method);
        if kind == MovementKind::Refund {
            totals.returned = totals.returned.saturating_add(amount).min(totals.received);
        } else {
            let rest = self.asked().saturating_sub(self.held().saturating_sub(self.tipped));
            totals.received = totals.received.saturating_add(amount);
            let surplus =
                if self.is_first_sum(totals.received) { Amount::ZERO } else { amount.saturating_sub(rest) };
            totals.tipped = totals.tipped.saturating_add(surplus);
        }
        totals
    }

    /// The totals with all movements of a kind replaced by one. What was paid as the fare does not become a tip, even
    /// if the fare is lower now.
    #[must_use]
    pub fn replacing(&self, kind: MovementKind, total: Amount, method: PaymentMethod) -> PaymentTotals {
        let before = self.totals(kind, method);
        let mut totals = PaymentTotals { is_correction: true, ..before };
        if kind == MovementKind::Refund {
            totals.returned = total.min(totals.received);
            return totals;
        }
        let keeps_method = self.movements.iter().all(|it| it.kind != kind || it.method == Some(method));
        if total != before.received || keeps_method {
            let fare = self.asked().max(before.received.saturating_sub(before.tipped));
            totals.tipped = if fare > Amount::ZERO && !self.is_first_sum(total) {
                total.saturating_sub(fare)
            } else {
                Amount::ZERO
            };
        }
        PaymentTotals { received: total, returned: before.returned.min(total), ..totals }
    }

    /// Whether these totals pay for all of an earlier bill that is above what the driver asks now, beside the promised tip.
    #[must_use]
    pub fn pays_higher_bill(&self, totals: &PaymentTotals, bill: Amount) -> bool {
        let for_ride = totals.received.saturating_sub(totals.returned).saturating_sub(self.promised_tip);
        self.asked() < bill && bill <= for_ride
    }

    /// The one payment that would settle the ride: all that the driver asks, the promised tip, and what it has given back.
    #[must_use]
    pub fn whole_payment(&self) -> Amount {
        self.asked().saturating_add(self.promised_tip).saturating_add(self.total_of(MovementKind::Refund))
    }

    /// Whether these totals say nothing new.
    #[must_use]
    pub fn has_totals(&self, totals: &PaymentTotals) -> bool {
        let present =
            PaymentTotals { is_correction: totals.is_correction, ..self.totals(totals.kind, totals.method) };
        present == *totals
            && self.movements.iter().all(|it| it.kind != totals.kind || it.method == Some(totals.method))
    }

    fn totals(&self, kind: MovementKind, method: PaymentMethod) -> PaymentTotals {
        let [received, returned] =
            [MovementKind::Payment, MovementKind::Refund].map(|kind| self.total_of(kind));
        PaymentTotals {
            kind,
            is_correction: false,
            method,
            received,
            tipped: self.tipped,
            returned,
            payee: None,
        }
    }

    /// The most that the driver has signed as the present fare or fee.
    fn asked(&self) -> Amount {
        let claim = self.claim().map_or(Amount::ZERO, |claim| claim.total.amount);
        self.owed_amount().max(claim).max(self.collectible)
    }

    /// A driver may record the payment of a bill only after that bill is corrected. Its surplus is then no tip.
    fn is_first_sum(&self, received: Amount) -> bool {
        self.stated.first_sum() == Some(received)
    }
}
