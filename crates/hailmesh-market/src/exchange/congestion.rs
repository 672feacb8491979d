//! Congestion control (P12.4): one window for the questions of all searches and quotes of a node.
//!
//! A silent car says nothing about the link, since it may not exist. So only a late answer to a check of the link
//! shrinks the window. Prompt answers let it grow again, as in TCP. Handshakes and rides never wait for it.
//!
//! The retry budgets of gRPC and Finagle would not serve. They count failed or repeated calls, while a crowd fills its
//! line with first questions, and false cars could use such a budget up.

use hailmesh_types::{Duration, Timestamp};

use super::window::{INITIAL_WINDOW, Slowdown, Window};
use super::{About, Open};
use crate::input::OutboundId;
use crate::path::ROUND_TRIP_MAX;
use crate::seeded_bug::ServiceBug;
use crate::shared::Shared;

/// The size of the window on a quick link, and after a gap in the signal. Below that, the link is congested.
const SIZE_MAX: usize = 48;
const SIZE_AFTER_GAP: usize = 8;
/// A late check divides the window by this. TCP's two is too little: one check on a full line takes up to ten seconds.
const DECREASE_FACTOR: usize = 4;
/// An exchange takes room for this long. On a slowed link, a question takes it until it ends.
const IN_FLIGHT_TIME: Duration = Duration::from_secs(2);
/// An answer is late after this margin and one and a half usual round trips.
const LATENESS_MARGIN: Duration = Duration::from_millis(700);
/// The maximum wait for a check's answer. A relay always answers, while all peers of a mesh may be gone.
const RELAY_CHECK_WAIT_MAX: Duration = Duration::from_secs(10);
const MESH_CHECK_WAIT_MAX: Duration = Duration::from_secs(1);
/// The minimum time from one measurement of the link to the next check.
const CHECK_INTERVAL_MIN: Duration = Duration::from_secs(1);
const BACKOFF_MAX: Duration = Duration::from_secs(20);
/// The window is whole again so long after the last late check.
const SLOWDOWN_TTL: Duration = Duration::from_secs(60);
/// After this time, a slower path counts as the usual one.
const BASE_ROUND_TRIP_TTL: Duration = Duration::from_secs(180);
/// Many cars invite one crowd, so each pauses for this multiple of the time that its INVITE took.
const INVITE_BACKOFF_FACTOR: u32 = 8;

impl Shared {
    /// How many further questions the node may send now.
    pub(crate) fn window_room(&self) -> usize {
        let slowdown = self.slowdown();
        if ServiceBug::IgnoresCongestion.is_active() {
            return SIZE_MAX;
        }
        if self.awaits_check() || slowdown.is_some_and(|slowdown| self.now < slowdown.resumes_at) {
            return 0;
        }
        let takes_room = |open: &&Open| {
            let is_recent = self.now < open.sent_at + IN_FLIGHT_TIME;
            match open.about {
                About::Request(_) | About::Keepalive => is_recent || slowdown.is_some(),
                // On a quick link, silent peers of a mesh must not take the room of REQUESTs.
                About::Near(_) => slowdown.is_some(),
                _ => is_recent && self.is_congested(),
            }
        };
        let in_flight = self.exchanges.open.values().filter(takes_room).count();
        slowdown.map_or(SIZE_MAX, |slowdown| slowdown.size).saturating_sub(in_flight)
    }

    /// The room for questions that only improve a choice or save time: probes, dials ahead and repeated lists of cars.
    pub(crate) fn spare_room(&self) -> usize {
        if self.is_congested() { 0 } else { self.window_room() }
    }

    /// The room for the probes of a quote. A crowd asks for prices before any of its nodes has seen a late answer.
    pub(crate) fn quote_room(&self) -> usize {
        let open = self.exchanges.open.values().filter(|open| matches!(open.about, About::Request(_)));
        let room = self.spare_room();
        if self.is_in_slow_start() {
            room.min(self.initial_window().saturating_sub(open.count()))
        } else {
            room
        }
    }

    /// The window in slow start. Where a round trip is short, the wait for a measurement costs the user nothing.
    pub(crate) fn initial_window(&self) -> usize {
        if self.is_link_slow() { INITIAL_WINDOW } else { 1 }
    }

    /// Whether a relay could measure the link, and has not just done so.
    pub(crate) fn is_in_slow_start(&self) -> bool {
        self.path.is_some_and(|path| path.has_relay)
            && self.exchanges.window.measured_at.is_none_or(|at| at + CHECK_INTERVAL_MIN < self.now)
    }

    /// Whether a check of the link was late, so that silence says nothing about a car.
    pub(crate) fn is_slowed(&self) -> bool {
        self.slowdown().is_some()
    }

    /// Whether the window is smaller than one gap explains. The node then sends only what it needs to get a car.
    pub(crate) fn is_congested(&self) -> bool {
        self.congestion_delay().is_some()
    }

    /// The round trip of a congested link.
    pub(crate) fn congestion_delay(&self) -> Option<Duration> {
        self.slowdown().filter(|slowdown| slowdown.size < SIZE_AFTER_GAP).map(|slowdown| slowdown.delay)
    }

    /// When the link is to be measured because of an answer that was due at this time; none if it has been.
    pub(crate) fn next_measurement(&self, answer_due: Timestamp) -> Option<Timestamp> {
        let Some(measured_at) = self.exchanges.window.measured_at else { return Some(answer_due) };
        let earliest = measured_at + CHECK_INTERVAL_MIN;
        match self.slowdown() {
            Some(slowdown) => {
                Some(earliest.max(slowdown.resumes_at + self.congestion_delay().unwrap_or_default()))
            }
            None => (earliest < answer_due).then_some(answer_due),
        }
    }

    /// The answer of an exchange has come.
    pub(crate) fn measure_answer(&mut self, id: OutboundId) {
        let Some(open) = self.exchanges.open.get(&id) else { return };
        let took = Duration::between(open.sent_at, self.now);
        let usual = self.exchanges.window.base_round_trip.map_or(self.round_trips(1), |(least, _)| least);
        let is_late = took > LATENESS_MARGIN.saturating_add(usual).saturating_add(usual.half());
        match open.about {
            About::LinkCheck if id.0 < self.exchanges.window.unmeasured_from => {}
            About::LinkCheck if is_late => self.shrink_window(took, SIZE_AFTER_GAP / DECREASE_FACTOR),
            _ if is_late => {}
            _ => self.grow_window(),
        }
    }

    /// An exchange has its answer, or has failed.
    pub(super) fn measure_invite(&mut self, id: OutboundId) {
        if let Some(Open { about: About::Invite, sent_at, .. }) = self.exchanges.open.get(&id) {
            let backoff = Duration::between(*sent_at, self.now).saturating_mul(INVITE_BACKOFF_FACTOR);
            self.exchanges.window.invites_resume_at = Some(self.now + backoff.min(SLOWDOWN_TTL));
        }
    }

    /// P5.11: whether the last INVITE and its backoff are over.
    pub(crate) fn may_invite_crowd(&self) -> bool {
        let is_backing_off = |at: Timestamp| (at - SLOWDOWN_TTL..at).contains(&self.now);
        !self.exchanges.window.invites_resume_at.is_some_and(is_backing_off)
            && !self.exchanges.open.values().any(|open| matches!(open.about, About::Invite))
    }

    /// No message has come for so long since a check.
    pub(crate) fn note_gap(&mut self, took: Duration) {
        self.shrink_window(took, SIZE_AFTER_GAP);
    }

    /// Keeps the recent minimum round trip of the path, which is zero until the first ping has returned.
    pub(super) fn note_base_round_trip(&mut self) {
        let Some(present) = self.path.map(|path| path.round_trip).filter(|time| *time > Duration::ZERO)
        else {
            return;
        };
        let base = &mut self.exchanges.window.base_round_trip;
        if base.is_none_or(|(least, at)| present <= least || at + BASE_ROUND_TRIP_TTL <= self.now) {
            *base = Some((present, self.now));
        }
    }

    /// Shrinks the window after a check that took so long. The backoff grows as the window shrinks, and has full jitter.
    fn shrink_window(&mut self, took: Duration, first_size: usize) {
        let size = self.slowdown().map_or(first_size, |slowdown| (slowdown.size / DECREASE_FACTOR).max(1));
        let delay = took.min(ROUND_TRIP_MAX);
        let backoff = delay.saturating_mul((DECREASE_FACTOR / size).pow(2) as u32).min(BACKOFF_MAX);
        let resumes_at = self.now + self.jitter(backoff);
        self.set_window(Some(Slowdown { size, at: self.now, delay, resumes_at }));
    }

    fn grow_window(&mut self) {
        let grown = self.slowdown().map(|slowdown| Slowdown { size: slowdown.size + 1, ..slowdown });
        self.set_window(grown.filter(|slowdown| slowdown.size <= SIZE_AFTER_GAP));
    }

    fn set_window(&mut self, slowdown: Option<Slowdown>) {
        self.exchanges.window = Window {
            slowdown,
            measured_at: Some(self.now),
            unmeasured_from: self.exchanges.next,
            ..self.exchanges.window
        };
    }

    fn slowdown(&self) -> Option<Slowdown> {
        let slowdown = self.exchanges.window.slowdown.filter(|_| !ServiceBug::IgnoresCongestion.is_active());
        slowdown.filter(|slowdown| (slowdown.at..slowdown.at + SLOWDOWN_TTL).contains(&self.now))
    }

    fn awaits_check(&self) -> bool {
        let has_relay = self.path.is_some_and(|path| path.has_relay);
        let wait = if has_relay { RELAY_CHECK_WAIT_MAX } else { MESH_CHECK_WAIT_MAX };
        let mut checks =
            self.exchanges.open.iter().filter(|(_, open)| matches!(open.about, About::LinkCheck));
        checks.any(|(id, check)| {
            id.0 >= self.exchanges.window.unmeasured_from && self.now < check.sent_at + wait
        })
    }
}
