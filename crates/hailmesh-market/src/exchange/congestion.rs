//! Congestion control (P12.4): one window for the questions of all searches and quotes of a node.
//!
//! A silent car says nothing about the link, since it may not exist. So only a late answer to a check of the link
//! shrinks the window. Prompt answers let it grow again, as in TCP. Handshakes and rides never wait for it.
//!
//! The retry budgets of gRPC and Finagle would not serve. They count failed or repeated calls, while a crowd fills its
//! line with first questions, and false cars could use such a budget up.

use hailmesh_types::{Duration, Timestamp};

use super::window::{INITIAL_WINDOW, Queue, Slowdown, Window};
use super::{About, Open};
use crate::input::OutboundId;
use crate::path::{ROUND_TRIP_MAX, SLOW_ROUND_TRIP_MIN};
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
/// With this margin, an answer has waited in a queue. As in TCP's HyStart, that warns before the line drops packets.
const QUEUEING_MARGIN: Duration = Duration::from_millis(100);
/// As in CoDel, a queue that has not emptied for so long is congestion, however short it is.
const STANDING_QUEUE_MAX: Duration = Duration::from_secs(2);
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
/// Many nodes share a crowd's line, so each pauses for up to this multiple of the time that its INVITE or REQUEST took.
const CROWD_BACKOFF_FACTOR: u32 = 8;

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
                // Of checks that are sent together, only the first answer is awaited.
                About::LinkCheck => false,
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

    /// The room for the probes and dials ahead of a search. Its user waits, so only a suspected queue holds them back.
    pub(crate) fn search_room(&self) -> usize {
        if self.suspects_queue() { self.quote_room() } else { self.spare_room() }
    }

    /// The window in slow start. Where a round trip is short, the wait for a measurement costs the user nothing.
    pub(crate) fn initial_window(&self) -> usize {
        if self.usual_round_trip() >= SLOW_ROUND_TRIP_MIN { INITIAL_WINDOW } else { 1 }
    }

    /// Whether a relay could measure the link, and no answer has just shown its queue to be empty.
    pub(crate) fn is_in_slow_start(&self) -> bool {
        self.has_relay()
            && !matches!(self.exchanges.window.queue, Queue::EmptyAt(at) if self.now <= at + CHECK_INTERVAL_MIN)
    }

    pub(crate) const fn suspect_queue(&mut self) {
        if !self.suspects_queue() {
            self.exchanges.window.queue = Queue::Suspected;
        }
    }

    const fn suspects_queue(&self) -> bool {
        matches!(self.exchanges.window.queue, Queue::Suspected | Queue::StandingSince(_))
    }

    /// Notes whether an answer has waited in a queue. Returns whether the queue before a relay has stood for too long.
    fn note_queue(&mut self, has_waited: bool, is_check: bool) -> bool {
        let queue = &mut self.exchanges.window.queue;
        match *queue {
            _ if !has_waited => *queue = Queue::EmptyAt(self.now),
            Queue::StandingSince(since) => return self.has_relay() && since + STANDING_QUEUE_MAX <= self.now,
            Queue::Suspected if is_check => *queue = Queue::StandingSince(self.now),
            _ => {}
        }
        false
    }

    /// Whether a check of the link was late, so that silence says nothing about a car.
    pub(crate) fn is_slowed(&self) -> bool {
        self.slowdown().is_some()
    }

    /// Whether the window is smaller than one gap explains. The node then sends only what it needs to get a car.
    pub(crate) fn is_congested(&self) -> bool {
        self.congestion_delay().is_some()
    }

    /// Whether the host's pings are late. They cover every connection to a relay, while a check may take an idle one.
    pub(crate) fn are_pings_late(&self) -> bool {
        self.path.is_some_and(|path| path.has_relay && self.excess_delay(path.round_trip) > LATENESS_MARGIN)
    }

    /// Whether a relay has owed the answer to a check for seconds. A full line and a gap in the signal look alike.
    pub(crate) fn is_link_stalled(&self) -> bool {
        self.has_relay()
            && self.current_checks().any(|sent_at| sent_at + RELAY_CHECK_WAIT_MAX.half() <= self.now)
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

    /// Whether the window rests on a measurement so old that the link may have recovered unseen.
    pub(crate) fn is_window_stale(&self) -> bool {
        self.is_congested()
            && self.exchanges.window.measured_at.is_some_and(|at| at + BACKOFF_MAX.half() <= self.now)
    }

    /// The answer of an exchange has come.
    pub(crate) fn measure_answer(&mut self, id: OutboundId) {
        let Some(open) = self.exchanges.open.get(&id) else { return };
        let took = Duration::between(open.sent_at, self.now);
        let excess = self.excess_delay(took);
        let is_check = matches!(open.about, About::LinkCheck);
        let has_standing_queue = self.note_queue(excess > QUEUEING_MARGIN, is_check);
        if is_check && id.0 < self.exchanges.window.unmeasured_from {
            return;
        }
        if !has_standing_queue && excess <= LATENESS_MARGIN {
            self.grow_window();
        } else if is_check {
            self.shrink_window(took, SIZE_AFTER_GAP / DECREASE_FACTOR);
        }
    }

    /// A rival has got a car first, and the refusal took so long. One question at a time from each rider of a crowd
    /// still keeps their line full, so a congested rider backs off.
    pub(crate) fn note_rival(&mut self, took: Duration) {
        let Some(slowdown) = self.slowdown().filter(|_| self.is_congested()) else { return };
        let backoff = self.jitter(took.saturating_mul(CROWD_BACKOFF_FACTOR).min(BACKOFF_MAX));
        let resumes_at = slowdown.resumes_at.max(self.now + backoff);
        self.exchanges.window.slowdown = Some(Slowdown { resumes_at, ..slowdown });
    }

    /// An exchange has its answer, or has failed.
    pub(super) fn measure_invite(&mut self, id: OutboundId) {
        if let Some(Open { about: About::Invite, sent_at, .. }) = self.exchanges.open.get(&id) {
            let backoff = Duration::between(*sent_at, self.now).saturating_mul(CROWD_BACKOFF_FACTOR);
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

    /// Adds one to the window. An empty queue also ends the backoff.
    fn grow_window(&mut self) {
        let is_empty = matches!(self.exchanges.window.queue, Queue::EmptyAt(at) if at == self.now);
        let grown = self.slowdown().map(|slowdown| Slowdown {
            size: slowdown.size + 1,
            resumes_at: if is_empty { slowdown.resumes_at.min(self.now) } else { slowdown.resumes_at },
            ..slowdown
        });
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

    /// The part of a round trip that the path and its jitter do not explain.
    fn excess_delay(&self, took: Duration) -> Duration {
        let usual = self.usual_round_trip();
        took.saturating_sub(usual.saturating_add(usual.half()))
    }

    fn usual_round_trip(&self) -> Duration {
        self.exchanges.window.base_round_trip.map_or(self.round_trips(1), |(least, _)| least)
    }

    fn awaits_check(&self) -> bool {
        let wait = if self.has_relay() { RELAY_CHECK_WAIT_MAX } else { MESH_CHECK_WAIT_MAX };
        self.current_checks().any(|sent_at| self.now < sent_at + wait)
    }

    /// When the open checks were sent that are newer than the last measurement.
    fn current_checks(&self) -> impl Iterator<Item = Timestamp> {
        let newer =
            self.exchanges.open.iter().filter(|(id, _)| id.0 >= self.exchanges.window.unmeasured_from);
        newer.filter(|(_, open)| matches!(open.about, About::LinkCheck)).map(|(_, check)| check.sent_at)
    }
}
