//! The check *settled*: once both sides of a ride have been online again, they show one ending and the same sums.
//! Where a sum was mistyped or missing, they show the true one.

use hailmesh_market::{RideNotes, RideView};
use hailmesh_types::{Amount, Money};
use hailmesh_wire::{Balance, Dispute, RideAccount, RideState};

/// How long mail may take to settle a ride: a letter, its answer and the answer to that, milliseconds.
pub(crate) const SETTLING_MS: u64 = 240_000;

/// What one side shows of a ride. Sums are in minor units.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Settlement {
    is_under_way: bool,
    is_completed: bool,
    is_denied: bool,
    signed: u64,
    claimed: u64,
    paid: u64,
    balance: Balance,
}

impl Settlement {
    /// Whether the rider is shown a trip, or a claim.
    pub(crate) const fn charges_rider(&self) -> bool {
        self.is_completed || self.claimed > 0
    }

    /// Whether the rider's side says that the passenger never was in the car.
    pub(crate) const fn is_denied(&self) -> bool {
        self.is_denied
    }

    /// Whether both have signed this sum, and no claim or payment names another.
    pub(crate) fn costs(&self, sum: Amount) -> bool {
        self.is_completed
            && self.signed == sum.minor()
            && self.claimed == 0
            && [0, self.signed].contains(&self.paid)
    }

    pub(crate) fn of(view: &RideView, notes: &RideNotes) -> Self {
        let minor = |sum: Option<Money>| sum.map_or(0, |sum| sum.amount.minor());
        let account = notes.account.as_ref();
        Self {
            is_under_way: view.state.is_open() && view.state != RideState::Requested,
            is_completed: view.state == RideState::Completed,
            is_denied: view.disputes.iter().any(|dispute| dispute.text == Dispute::NOT_ABOARD),
            signed: minor(account.and_then(|account| Some(account.owed?.total))),
            claimed: minor(account.and_then(|account| Some(account.claim()?.total))),
            paid: minor(account.and_then(RideAccount::paid)),
            balance: account
                .map(|account| account.balance)
                .filter(|it| it.amount().is_some())
                .unwrap_or_default(),
        }
    }
}
