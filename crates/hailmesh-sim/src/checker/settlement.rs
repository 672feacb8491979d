//! The check *settled*: once both sides of a ride have been online again, they show one ending and the same sums.

use hailmesh_market::{RideNotes, RideView};
use hailmesh_types::Money;
use hailmesh_wire::RideState;

/// How long mail may take to settle a ride: a letter, its answer and the answer to that, milliseconds.
pub(crate) const SETTLING_MS: u64 = 240_000;

/// What one side shows of a ride. Sums are in minor units.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Settlement {
    is_under_way: bool,
    is_completed: bool,
    signed: u64,
    claimed: u64,
    paid: u64,
}

impl Settlement {
    /// Whether the rider is shown a trip, or a claim.
    pub(crate) const fn charges_rider(&self) -> bool {
        self.is_completed || self.claimed > 0
    }

    pub(crate) fn of(view: &RideView, notes: &RideNotes) -> Self {
        let minor = |sum: Option<Money>| sum.map_or(0, |sum| sum.amount.minor());
        Self {
            is_under_way: view.state.is_open() && view.state != RideState::Requested,
            is_completed: view.state == RideState::Completed,
            signed: minor(notes.total),
            claimed: minor(notes.claimed),
            paid: minor(notes.paid.as_ref().map(|paid| paid.amount)),
        }
    }
}
