//! A budget for riders that hold a driver and take no ride (P20.2).
//!
//! An ACCEPT binds the driver until the rider confirms, and a ride until the rider cancels, which is free
//! at first. Keys are free, so one person could hold it for ever. The driver counts the time that each
//! address has cost it, and keeps the rest for others.
//!
//! Thousands of honest riders may share an address, and some of them cancel, too. So the time of real rides
//! from an address offsets the time that it has wasted. A stranger cannot fake those: the driver drove them.
//!
//! Each rider's node has an account of its own, until several at one address have kept the driver: then they may
//! all be one person.

use hailmesh_types::{Duration, PeerKey, Timestamp};

use crate::input::Origin;
use crate::tables::sorted::SortedMap;

/// Longest hold that counts as short: an honest rider that takes another car says so within this time, or within
/// the time that its answer needs on a slow link.
const SHORT_HOLD_MAX: Duration = Duration::from_secs(1);
/// Burst allowance for short holds. It refills by one second in [`PENALTY_FACTOR`].
const BURST_ALLOWANCE: Duration = Duration::from_secs(3);
/// Each second of a wasted hold costs an address this many seconds: of time that its riders have spent in the
/// car, or else of being refused.
const PENALTY_FACTOR: u32 = 6;
/// How long an address is remembered for what it has cost.
const ACCOUNT_TTL: Duration = Duration::from_secs(600);
/// Most time in the car that counts: it pays for 10 min.
const RIDDEN_MAX: Duration = Duration::from_secs(3_600);
/// Most addresses remembered.
const KNOWN_MAX: usize = 1_024;
/// Most riders at one address with an account of their own. Further ones are charged to the address.
const ACCOUNTS_PER_ADDRESS_MAX: usize = 3;

/// A rider that has kept the driver without a ride.
#[derive(Clone, Copy)]
pub(super) struct WastedHold {
    pub(super) from: Option<Origin>,
    pub(super) peer: PeerKey,
    pub(super) kept: Duration,
    /// Whether the rider fell silent after the agreement. Few honest riders do, so their address is charged one sooner.
    pub(super) has_vanished: bool,
}

/// An address, and one rider there or all riders.
type Payer = (Option<Origin>, Option<PeerKey>);

/// Addresses whose riders did not confirm or did not board, and those whose riders came along.
#[derive(Default)]
pub(super) struct HoldBudget {
    known: SortedMap<Payer, Account>,
    /// When the burst allowance is full again. Short holds are common, so one allowance serves all addresses.
    refilled_at: Option<Timestamp>,
}

#[derive(Clone, Copy, Default)]
struct Account {
    /// When riders of this account have last kept the driver for longer than they had paid for.
    at: Option<Timestamp>,
    /// Until when the driver refuses riders of this account.
    until: Option<Timestamp>,
    /// What is left of the time that riders of this account have spent in the car.
    ridden: Duration,
}

impl HoldBudget {
    /// Charges a rider or its address for the time that it held the driver without a ride. The
    /// first time may be bad luck. Returns for how long the driver refuses all riders at the address.
    pub(super) fn note(&mut self, now: Timestamp, hold: WastedHold, answer_time: Duration) -> Duration {
        let WastedHold { from, peer, kept, has_vanished } = hold;
        if kept <= SHORT_HOLD_MAX.max(answer_time) && self.is_within_burst(now, kept) {
            return Duration::ZERO;
        }
        let rider = Some(peer);
        let costs = kept.saturating_mul(PENALTY_FACTOR);
        let address = self.of((from, None));
        if costs <= address.ridden {
            address.ridden = address.ridden.saturating_sub(costs);
            return Duration::ZERO;
        }
        let there =
            self.known.iter().filter(|((origin, _), account)| *origin == from && account.is_recent(now));
        let (is_known, others) = there.fold((false, 0), |(_, others), ((_, peer), _)| {
            (true, others + usize::from(peer.is_some() && *peer != rider))
        });
        // Several riders take turns, and together get no more than one rider would.
        let turns = u32::try_from(others + 1).unwrap_or(u32::MAX);
        let refused = if is_known { costs.saturating_mul(turns) } else { Duration::ZERO };
        let rider = rider.filter(|_| others + usize::from(has_vanished) < ACCOUNTS_PER_ADDRESS_MAX);
        let account = self.of((from, rider));
        account.at = Some(now);
        account.until = is_known.then(|| now + refused);
        if rider.is_none() { refused } else { Duration::ZERO }
    }

    /// Counts a short hold, and says whether it is within the allowance. Many of them are as bad as a long
    /// one.
    fn is_within_burst(&mut self, now: Timestamp, kept: Duration) -> bool {
        let refilled_at = self.refilled_at.unwrap_or(now).clamp(now, now + ACCOUNT_TTL)
            + kept.saturating_mul(PENALTY_FACTOR);
        self.refilled_at = Some(refilled_at);
        refilled_at <= now + BURST_ALLOWANCE.saturating_mul(PENALTY_FACTOR)
    }

    /// Credits an address with the time `took` of a ride whose bill both sides have signed.
    pub(super) fn ridden(&mut self, from: Option<Origin>, took: Duration) {
        let account = self.of((from, None));
        account.ridden = account.ridden.saturating_add(took).min(RIDDEN_MAX);
    }

    /// The account of a payer. A full table evicts the account that has done no harm for the longest
    /// time.
    fn of(&mut self, from: Payer) -> &mut Account {
        if self.known.len() >= KNOWN_MAX && !self.known.contains_key(&from) {
            let oldest = self.known.iter().min_by_key(|(_, account)| account.at).map(|(from, _)| *from);
            oldest.and_then(|from| self.known.remove(&from));
        }
        self.known.get_or_insert_with(from, Account::default)
    }

    /// Whether riders at this address get only a short hold, which is enough to confirm.
    pub(super) fn is_known(&self, now: Timestamp, from: Option<Origin>) -> bool {
        self.known.iter().any(|((origin, _), account)| *origin == from && account.is_recent(now))
    }

    /// Until when this rider has to wait, if it has to. Most drivers remember no address, and ask for none.
    pub(super) fn refused_until(
        &self,
        now: Timestamp,
        from: impl Fn() -> Option<Origin>,
        peer: Option<PeerKey>,
    ) -> Option<Timestamp> {
        if self.known.is_empty() {
            return None;
        }
        self.accounts(from(), peer).filter_map(|account| account.until).max().filter(|until| now < *until)
    }

    fn accounts(&self, from: Option<Origin>, peer: Option<PeerKey>) -> impl Iterator<Item = &Account> {
        [(from, None), (from, peer)].into_iter().filter_map(|payer| self.known.get(&payer))
    }
}

impl Account {
    fn is_recent(&self, now: Timestamp) -> bool {
        self.at.is_some_and(|at| now < at + ACCOUNT_TTL)
    }
}
