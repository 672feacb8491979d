//! A budget for riders that hold a driver and take no ride (P20.2).
//!
//! An ACCEPT binds the driver until the rider confirms, and a ride until the rider cancels, which is free at first.
//! Keys are free, so one person could hold a car for ever. But thousands of honest riders may share an address, and a
//! congested line makes all of them late. So the driver answers in steps:
//!
//! 1. A hold that ends without an agreement delays the next one for its address. It never leads to a refusal.
//! 2. A rider who was silent or has left goes to the end of the queue. It is refused after leaving two firm rides.
//! 3. An address is refused once so many of its riders have left that they may all be one person.
//!
//! A late answer shows a slow link, and undoes what silence has cost its address. Real rides offset wasted time.

use std::collections::{BTreeSet, VecDeque};

use hailmesh_types::{Duration, PeerKey, Timestamp};

use crate::input::Origin;
use crate::journal::SlotRef;
use crate::tables::sorted::SortedMap;

/// Longest hold that counts as short: an honest rider that takes another car says so within this time, or within
/// the time that its answer needs on a slow link.
const SHORT_HOLD_MAX: Duration = Duration::from_secs(1);
/// Burst allowance for short holds. It refills by one second in [`PENALTY_FACTOR`].
const BURST_ALLOWANCE: Duration = Duration::from_secs(3);
/// Each second of a wasted hold costs this many seconds: of time in the car, or else of delay or refusal.
const PENALTY_FACTOR: u32 = 6;
/// The maximum cost of one hold without an agreement, and the cost that an address may have without a delay.
const HOLD_COST_MAX: Duration = Duration::from_secs(36);
const DELAY_ALLOWANCE: Duration = Duration::from_secs(24);
/// The maximum delay after such a hold.
const DELAY_MAX: Duration = Duration::from_secs(24);
/// For how long the nodes of an address may keep a car that they then leave by themselves, as for a nearer one.
const CHANGE_ALLOWANCE: Duration = Duration::from_mins(5);
/// How long a wasted hold counts.
const ENTRY_TTL: Duration = Duration::from_mins(10);
/// Maximum time in the car that counts: it pays for 10 min.
const RIDDEN_MAX: Duration = Duration::from_hours(1);
/// Maximum number of wasted holds, and of addresses with rides, that are remembered.
const ENTRIES_MAX: usize = 1_024;
/// Maximum number of riders at one address that leave a ride and answer only for themselves.
const LEAVERS_PER_ADDRESS_MAX: usize = 3;
/// Maximum number of late answers that count for an address. An attacker can be late on purpose.
const LATE_ANSWERS_MAX: usize = 6;

/// Why a hold has led to no ride.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Waste {
    /// The rider has not answered the ACCEPT.
    Lapsed,
    /// The rider has taken another car's ACCEPT.
    NotChosen,
    /// The rider has said nothing since the agreement.
    Vanished,
    /// The rider's node has left the ride without its user.
    Changed,
    /// The rider has cancelled, or has not come.
    Cancelled,
    /// The rider seemed silent, and has answered after the end.
    Late,
}

/// A rider that has kept the driver without a ride.
#[derive(Clone, Copy)]
pub(super) struct WastedHold {
    pub(super) slot: SlotRef,
    pub(super) from: Option<Origin>,
    pub(super) peer: PeerKey,
    pub(super) kept: Duration,
    pub(super) waste: Waste,
}

impl WastedHold {
    const fn is_silence(&self) -> bool {
        matches!(self.waste, Waste::Lapsed | Waste::Vanished)
    }

    const fn is_left_ride(&self) -> bool {
        matches!(self.waste, Waste::Vanished | Waste::Cancelled)
    }

    const fn cost(&self) -> Duration {
        self.kept.saturating_mul(PENALTY_FACTOR)
    }
}

struct Entry {
    hold: WastedHold,
    at: Timestamp,
    /// Until when the driver refuses the rider for this hold, or its whole address.
    refused_until: Timestamp,
    refuses_address: bool,
}

#[derive(Default)]
pub(super) struct HoldBudget {
    /// The oldest first.
    entries: VecDeque<Entry>,
    /// What is left of the time that the riders of each address have spent in the car.
    ridden: SortedMap<Option<Origin>, Duration>,
    /// When the burst allowance is full again. Short holds are common, so one allowance serves all addresses.
    refilled_at: Option<Timestamp>,
}

impl HoldBudget {
    /// Counts a wasted hold. Returns for how long the driver refuses all riders at its address.
    pub(super) fn note(&mut self, now: Timestamp, mut hold: WastedHold, answer_time: Duration) -> Duration {
        let is_short = hold.kept <= SHORT_HOLD_MAX.max(answer_time);
        if is_short && self.is_within_burst(now, &hold) || self.is_paid_by_rides(&hold) {
            return Duration::ZERO;
        }
        let earlier = self.recent(now, hold.from).map(|entry| &entry.hold);
        let changes = earlier.clone().filter(|hold| hold.waste == Waste::Changed);
        let changed = changes.fold(hold.kept, |sum, hold| sum.saturating_add(hold.kept));
        if hold.waste == Waste::Changed && changed > CHANGE_ALLOWANCE {
            hold.waste = Waste::Cancelled;
        }
        let mut leavers: BTreeSet<PeerKey> =
            earlier.filter(|hold| hold.is_left_ride()).map(|hold| hold.peer).collect();
        let is_repeated = !leavers.insert(hold.peer);
        // Few honest riders vanish for good, so their address is refused one sooner.
        let refuses_address = leavers.len() + usize::from(hold.is_silence()) > LEAVERS_PER_ADDRESS_MAX;
        // Several riders take turns, and together get no more than one rider would.
        let turns = if hold.is_left_ride() && (is_repeated || refuses_address) { leavers.len() } else { 0 };
        let refusal = hold.cost().saturating_mul(u32::try_from(turns).unwrap_or(u32::MAX));
        self.entries.retain(|entry| now < entry.refused_until.max(entry.at + ENTRY_TTL));
        if self.entries.len() >= ENTRIES_MAX {
            self.entries.pop_front();
        }
        self.entries.push_back(Entry { hold, at: now, refused_until: now + refusal, refuses_address });
        if refuses_address { refusal } else { Duration::ZERO }
    }

    /// The rider of an ended slot has answered. Returns whether that undoes the silence of its address.
    pub(super) fn note_answer(&mut self, now: Timestamp, slot: SlotRef) -> bool {
        let silent = self.entries.iter().position(|entry| entry.hold.slot == slot && entry.hold.is_silence());
        let Some(index) = silent else { return false };
        let from = self.entries[index].hold.from;
        if self.count(now, from, Waste::Late) >= LATE_ANSWERS_MAX {
            return false;
        }
        self.entries[index].hold.waste = Waste::Late;
        self.entries[index].refused_until = now;
        self.entries.retain(|entry| entry.hold.from != from || !entry.hold.is_silence());
        true
    }

    /// Credits an address with the time `took` of a ride whose bill both sides have signed.
    pub(super) fn ridden(&mut self, from: Option<Origin>, took: Duration) {
        if self.ridden.len() >= ENTRIES_MAX {
            let least = self.ridden.iter().min_by_key(|(_, time)| **time).map(|(from, _)| *from);
            least.and_then(|from| self.ridden.remove(&from));
        }
        let ridden = self.ridden.get_or_insert_with(from, Duration::default);
        *ridden = ridden.saturating_add(took).min(RIDDEN_MAX);
    }

    /// Whether the riders at an address get only a short hold: one has let a hold lapse, and none has a slow link.
    pub(super) fn shortens_hold(&self, now: Timestamp, from: Option<Origin>) -> bool {
        self.count(now, from, Waste::Lapsed) > 0 && self.count(now, from, Waste::Late) == 0
    }

    /// Until when the REQUESTs of an address wait, so that the car is free for others. It is a leaky bucket.
    /// One hold may be bad luck.
    pub(super) fn delayed_until(&self, now: Timestamp, from: Option<Origin>) -> Timestamp {
        let unagreed = self
            .recent(now, from)
            .filter(|entry| matches!(entry.hold.waste, Waste::Lapsed | Waste::NotChosen));
        let Some(last) = unagreed.clone().skip(1).last() else { return now };
        let paid_at = unagreed
            .fold(Timestamp::MIN, |at, entry| at.max(entry.at) + entry.hold.cost().min(HOLD_COST_MAX));
        (paid_at - DELAY_ALLOWANCE).min(last.at + DELAY_MAX)
    }

    /// Whether a rider goes to the end of the queue.
    pub(super) fn suspects(&self, now: Timestamp, from: Option<Origin>, peer: PeerKey) -> bool {
        self.recent(now, from)
            .any(|entry| entry.hold.peer == peer && (entry.hold.is_left_ride() || entry.hold.is_silence()))
    }

    /// Until when this rider is refused, if it is. A driver seldom refuses any, and then asks for no address.
    pub(super) fn refused_until(
        &self,
        now: Timestamp,
        from: impl Fn() -> Option<Origin>,
        peer: Option<PeerKey>,
    ) -> Option<Timestamp> {
        let refusals =
            self.entries.iter().filter(|entry| now < entry.refused_until && entry.hold.from == from());
        let own = refusals.filter(|entry| entry.refuses_address || Some(entry.hold.peer) == peer);
        own.map(|entry| entry.refused_until).max()
    }

    /// Counts a short hold, and says whether it is within the allowance. Many of them are as bad as a long one.
    fn is_within_burst(&mut self, now: Timestamp, hold: &WastedHold) -> bool {
        let refilled_at = self.refilled_at.unwrap_or(now).clamp(now, now + ENTRY_TTL) + hold.cost();
        self.refilled_at = Some(refilled_at);
        refilled_at <= now + BURST_ALLOWANCE.saturating_mul(PENALTY_FACTOR)
    }

    /// Takes the cost of a hold from the time that its address has spent in the car, if that is enough.
    fn is_paid_by_rides(&mut self, hold: &WastedHold) -> bool {
        let credit = self.ridden.get_mut(&hold.from).filter(|ridden| hold.cost() <= **ridden);
        credit.map(|ridden| *ridden = ridden.saturating_sub(hold.cost())).is_some()
    }

    fn recent(&self, now: Timestamp, from: Option<Origin>) -> impl Iterator<Item = &Entry> + Clone {
        self.entries
            .iter()
            .filter(move |entry| entry.hold.from == from && (entry.at..entry.at + ENTRY_TTL).contains(&now))
    }

    fn count(&self, now: Timestamp, from: Option<Origin>, waste: Waste) -> usize {
        self.recent(now, from).filter(|entry| entry.hold.waste == waste).count()
    }
}
