//! Riders that keep a driver for nothing (P20.2).
//!
//! An ACCEPT binds the driver until the rider confirms, and a ride until the rider cancels, which is free
//! at first. Keys are free, so one person could hold it for ever. The driver counts the time that each
//! address has cost it, and keeps the rest for others.
//!
//! Thousands of honest riders may share an address, and some of them cancel, too. So time that riders from
//! there have spent in the car pays for it. A stranger cannot make that up: the driver was there.

use hailmesh_types::{Duration, Timestamp};

use crate::input::Origin;
use crate::tables::sorted::SortedMap;

/// An honest rider that takes another car says so within this.
const BRIEF: Duration = Duration::from_secs(1);
/// So much of brief holds in a row is free, and from then on one second in [`TIMES`].
const FREE: Duration = Duration::from_secs(3);
/// How many times as long as it was kept for nothing a driver refuses the address, or wants to have driven
/// riders from there.
const TIMES: u32 = 6;
/// How long an address is remembered for what it has cost.
const REMEMBERED: Duration = Duration::from_secs(600);
/// Most time in the car that counts: it pays for 10 min.
const RIDDEN_MAX: Duration = Duration::from_secs(3_600);
/// Most addresses remembered.
const KNOWN_MAX: usize = 1_024;

/// Addresses whose riders did not confirm or did not board, and those whose riders came along.
#[derive(Default)]
pub(super) struct HoldBudget {
    known: SortedMap<Option<Origin>, Idle>,
    /// When the brief holds so far will be made up for. They are common, so one count serves all addresses.
    made_up: Option<Timestamp>,
}

#[derive(Clone, Copy, Default)]
struct Idle {
    /// When riders from there have last kept the driver for longer than they had paid for.
    at: Option<Timestamp>,
    /// The driver refuses riders from there until then.
    until: Option<Timestamp>,
    /// What is left of the time that riders from there have spent in the car.
    ridden: Duration,
}

impl HoldBudget {
    /// A rider from there has kept the driver for so long and taken no ride. The first time may be bad
    /// luck. Returns for how long the driver refuses riders from there.
    pub(super) fn note(&mut self, now: Timestamp, from: Option<Origin>, kept: Duration) -> Duration {
        if kept <= BRIEF && self.is_free(now, kept) {
            return Duration::ZERO;
        }
        let is_known = self.is_known(now, from);
        let idle = self.of(from);
        let costs = kept.saturating_mul(TIMES);
        if costs <= idle.ridden {
            idle.ridden = idle.ridden.saturating_sub(costs);
            return Duration::ZERO;
        }
        idle.at = Some(now);
        idle.until = is_known.then(|| now + costs);
        if is_known { costs } else { Duration::ZERO }
    }

    /// Counts a brief hold, and says whether there have been few. Many of them are as bad as a long one.
    fn is_free(&mut self, now: Timestamp, kept: Duration) -> bool {
        let made_up = self.made_up.unwrap_or(now).clamp(now, now + REMEMBERED) + kept.saturating_mul(TIMES);
        self.made_up = Some(made_up);
        made_up <= now + FREE.saturating_mul(TIMES)
    }

    /// A rider from there has been in the car for so long, and both have signed the bill.
    pub(super) fn ridden(&mut self, from: Option<Origin>, took: Duration) {
        let idle = self.of(from);
        idle.ridden = idle.ridden.saturating_add(took).min(RIDDEN_MAX);
    }

    /// What is known of an address. Where there is no room, the one goes that did no harm for the longest
    /// time.
    fn of(&mut self, from: Option<Origin>) -> &mut Idle {
        if self.known.len() >= KNOWN_MAX && !self.known.contains_key(&from) {
            let oldest = self.known.iter().min_by_key(|(_, idle)| idle.at).map(|(from, _)| *from);
            oldest.and_then(|from| self.known.remove(&from));
        }
        self.known.get_or_insert_with(from, Idle::default)
    }

    /// Whether riders from there get only a short hold.
    pub(super) fn is_known(&self, now: Timestamp, from: Option<Origin>) -> bool {
        let at = self.known.get(&from).and_then(|idle| idle.at);
        at.is_some_and(|at| now < at + REMEMBERED)
    }

    /// Whether riders from there have to wait. Most drivers remember no address, and ask for none.
    pub(super) fn is_refused(&self, now: Timestamp, from: impl Fn() -> Option<Origin>) -> bool {
        let until =
            (self.known.len() > 0).then(|| self.known.get(&from())).flatten().and_then(|idle| idle.until);
        until.is_some_and(|until| now < until)
    }
}
