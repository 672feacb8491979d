//! The parts of a bill as people read them.

use hailmesh_types::{Amount, Money};

use crate::{Complete, FareKind, ItemCode};

/// A bill as people read it: `ride` + `waiting` + `extra` − `discount` is its total.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct BillParts {
    /// The agreed fare, that of the meter, or a taximeter's sum.
    pub ride: Money,
    /// The charge for waiting at the pickup.
    pub waiting: Money,
    /// Tolls and other additions.
    pub extra: Money,
    /// What the driver takes off.
    pub discount: Money,
    /// What the driver asks.
    pub total: Money,
}

impl BillParts {
    /// The parts of a bill for an agreed fare of this kind. A taximeter's fare has no kind.
    ///
    /// Items 7 and 8 also bring the figures to the agreed fare (P9.3), so extra and discount are differences.
    #[must_use]
    pub fn new(bill: &Complete, fare: Money, kind: Option<FareKind>) -> Self {
        let money = |amount| Money { amount, ..fare };
        let sum = |codes: &[ItemCode]| {
            let items = bill.items.iter().filter(|item| codes.contains(&item.code));
            items.fold(Amount::ZERO, |sum, item| sum.saturating_add(item.amount))
        };
        let metered = sum(&[
            ItemCode::Base,
            ItemCode::Distance,
            ItemCode::Time,
            ItemCode::Surge,
            ItemCode::MinimumTopUp,
        ]);
        let ride = match kind {
            None => metered,
            Some(FareKind::Fixed) => fare.amount,
            Some(FareKind::Metered) => metered.min(fare.amount),
        };
        let waiting = sum(&[ItemCode::Waiting]);
        let plain = ride.saturating_add(waiting);
        let extra = sum(&[ItemCode::Extra]).saturating_sub(ride.saturating_sub(metered));
        let extra = extra.max(bill.total.saturating_sub(plain));
        Self {
            ride: money(ride),
            waiting: money(waiting),
            extra: money(extra),
            discount: money(plain.saturating_add(extra).saturating_sub(bill.total)),
            total: money(bill.total),
        }
    }
}
