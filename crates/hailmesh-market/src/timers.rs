//! Timers as values: when to be called again, and why (P12).

use hailmesh_types::{StatementId, Timestamp};

use crate::journal::{RideId, SlotRef};

/// Why a marketplace wants to be called. At most one of each value is set.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Timer {
    /// A driver's hold ends (P6.10).
    Hold(SlotRef),
    /// A rider's ACK timeout ends (P7.11).
    Doubt(SlotRef),
    /// The outbox has something due (P11.3), or mail is to be posted or fetched (P33.4).
    Outbox,
    /// STATUS to the other side of an agreement (P8.8).
    Status(SlotRef),
    /// The rider did not co-sign in time (P6.18).
    Cosign(SlotRef),
    /// EN_ROUTE is due after FIRM (P8.2).
    EnRoute(SlotRef),
    /// A BOARD_ASK that did not get through is repeated (P8.6).
    Code,
    /// This node may send its position to the other side of a firm ride (P8.10).
    Share,
    /// A REQUEST was not answered in time (P7.4).
    Ask(StatementId),
    /// The rider evaluates the market again.
    Decide,
    /// The rider publishes its offer (P5.13).
    OpenAfter,
    /// The rider's patience is over (P7.6).
    Patience,
    /// The driver turns to the REQUESTs that wait in its queue (P5.17), or for a route.
    Collect,
    /// A ride that waits for its user's answer is too old (P5.9).
    Pending(RideId),
    /// The driver looks for waiting riders (P5.11).
    Invite,
    /// This node's offer is to be published (P13.9).
    Publish,
    /// This node's offer is to be withdrawn (P6.21).
    Withdraw,
    /// The published cell may have to change (P14.3).
    Position,
    /// A topic is to be left (P13.2).
    Ring,
    /// A peer is to be asked which offers are near (P15.4).
    CatchUp,
    /// A driver listens again, or checks whether it has to listen at all.
    Listen,
    /// Offers in the book expire.
    Expiry,
    /// Evidence is to be gossiped (P18.3).
    Evidence,
    /// The shift key ends its life (P17.4).
    Rotate,
    /// Small records that no output waits for are to be stored.
    Flush,
    /// A rider's confirmation of a boarding may have to end the ride's other cars (P8.23).
    RidersWord(SlotRef),
}

/// A timer, and what it belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TimerKey {
    pub(crate) timer: Timer,
    pub(crate) owner: Owner,
}

/// What has deadlines of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Owner {
    Node,
    Search(RideId),
    WideSearch,
    LinkCheck,
    Quote,
}

impl TimerKey {
    /// A peer is to be asked for far cars (P15.17).
    pub(crate) const WIDE_SEARCH: Self = Self { timer: Timer::CatchUp, owner: Owner::WideSearch };
    /// A driver's answer is due, so the rider may have to check its own link (P8.17).
    pub(crate) const LINK_CHECK: Self = Self { timer: Timer::CatchUp, owner: Owner::LinkCheck };
    /// The connections to the best cars of a quote are to be kept open (P12.3).
    pub(crate) const QUOTE: Self = Self { timer: Timer::CatchUp, owner: Owner::Quote };
}

impl Timer {
    /// This timer of the search for a ride.
    pub(crate) const fn of(self, ride: RideId) -> TimerKey {
        TimerKey { timer: self, owner: Owner::Search(ride) }
    }
}

impl From<Timer> for TimerKey {
    fn from(timer: Timer) -> Self {
        Self { timer, owner: Owner::Node }
    }
}

/// A table of timers: a handful.
#[derive(Debug, Clone, Default)]
pub(crate) struct Timers {
    /// The timers that are set, with the one due next at the end.
    set: Vec<(Timestamp, TimerKey)>,
    /// A copy of the next timer, so that most checks need not look into the table.
    next: Option<(Timestamp, Timer)>,
    /// Whether [`Timer::Expiry`] is set: every message asks for it.
    expiry: bool,
}

impl Timers {
    /// Whether [`Timer::Expiry`] is set.
    pub(crate) const fn has_expiry(&self) -> bool {
        self.expiry
    }

    /// Updates the cached `next` and `expiry`. Call it after every change of the table.
    fn note(&mut self, timer: TimerKey, is_set: bool) {
        self.next = self.set.last().map(|(at, key)| (*at, key.timer));
        if timer.timer == Timer::Expiry {
            self.expiry = is_set;
        }
    }

    /// Sets a timer; one of the same value is replaced.
    pub(crate) fn set(&mut self, timer: impl Into<TimerKey>, at: Timestamp) {
        let timer = timer.into();
        if let Some(position) = self.set.iter().position(|(_, set)| *set == timer) {
            if self.set[position].0 == at {
                return;
            }
            self.set.remove(position);
        }
        let position = self.set.partition_point(|later| *later > (at, timer));
        if self.set.len() == self.set.capacity() {
            self.set.reserve_exact(2);
        }
        self.set.insert(position, (at, timer));
        self.note(timer, true);
    }

    /// Sets a timer unless it is set for an earlier time.
    pub(crate) fn set_by(&mut self, timer: impl Into<TimerKey>, at: Timestamp) {
        let timer = timer.into();
        if self.set.iter().all(|(earlier, set)| *set != timer || *earlier > at) {
            self.set(timer, at);
        }
    }

    /// Makes the search for a ride evaluate the market by this time. Each evaluation sets the time of the next.
    pub(crate) fn wake_search(&mut self, ride: RideId, at: Timestamp) {
        self.set_by(Timer::Decide.of(ride), at);
    }

    /// Sets a timer, or clears it if `at` is none.
    pub(crate) fn set_or_clear(&mut self, timer: impl Into<TimerKey>, at: Option<Timestamp>) {
        match at {
            Some(at) => self.set(timer, at),
            None => self.clear(timer),
        }
    }

    /// Clears a timer.
    pub(crate) fn clear(&mut self, timer: impl Into<TimerKey>) {
        let timer = timer.into();
        if let Some(position) = self.set.iter().position(|(_, set)| *set == timer) {
            self.set.remove(position);
            self.note(timer, false);
        }
    }

    /// The next timer.
    pub(crate) const fn next(&self) -> Option<(Timestamp, Timer)> {
        self.next
    }

    /// Takes the next timer that is due.
    pub(crate) fn pop_due(&mut self, now: Timestamp) -> Option<TimerKey> {
        if self.next?.0 > now {
            return None;
        }
        let (_, timer) = self.set.pop()?;
        self.note(timer, false);
        Some(timer)
    }
}
