//! What coins, notes and banks can pay.

use hailmesh_types::{CashStep, Money};

/// The total rounded down to what can be paid in cash, so that a rider never pays more than was signed.
/// A total below the smallest coin stays as it is.
#[must_use]
pub fn cash(total: Money) -> Money {
    Money { amount: CashStep::of(total.currency).round(total.amount), ..total }
}

/// As [`cash`], where the smallest coin is worth `step` minor units.
#[must_use]
pub fn cash_in_steps(total: Money, step: u64) -> Money {
    let step = u32::try_from(step).ok().and_then(CashStep::from_minor).unwrap_or(CashStep::ONE);
    Money { amount: step.round(total.amount), ..total }
}

/// The total rounded down to what a bank sends: whole units of a currency that counts in thousands.
#[must_use]
pub fn transfer(total: Money) -> Money {
    cash_in_steps(total, if total.currency.counts_in_thousands() { total.currency.unit() } else { 1 })
}
