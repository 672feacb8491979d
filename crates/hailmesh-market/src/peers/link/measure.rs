//! How exchanges change the window. `jitter` draws a time below its argument.

use hailmesh_types::{Duration, Timestamp};

use super::path::ROUND_TRIP_MAX;
use super::{
    BACKOFF_MAX, LATENESS_MARGIN, Link, Queue, SIZE_AFTER_GAP, SLOWDOWN_TTL, Sent, Slowdown, Traffic,
};
use crate::input::OutboundId;
use crate::seeded_bug::ServiceBug;

/// A late check divides the window by this. TCP's two is too little: one check on a full line takes up to ten seconds.
const DECREASE_FACTOR: usize = 4;
/// With this margin, an answer has waited in a queue. As in TCP's HyStart, that warns before the line drops packets.
const QUEUEING_MARGIN: Duration = Duration::from_millis(100);
/// As in CoDel, a queue that has not emptied for so long is congestion, however short it is.
const STANDING_QUEUE_MAX: Duration = Duration::from_secs(2);
/// After this time, a slower path counts as the usual one.
const BASE_ROUND_TRIP_TTL: Duration = Duration::from_mins(3);
/// Many nodes share a crowd's line, so each pauses for up to this multiple of the time that its INVITE or REQUEST took.
const CROWD_BACKOFF_FACTOR: u32 = 8;

impl Link {
    /// The node has begun an exchange.
    pub(crate) fn on_sent(&mut self, now: Timestamp, id: OutboundId, traffic: Traffic) {
        self.note_base_round_trip(now);
        if traffic == Traffic::Check && !self.suspects_queue() {
            self.queue = Queue::Suspected;
        }
        if traffic == Traffic::Invite || !ServiceBug::IgnoresCongestion.is_active() {
            self.in_flight.push(Sent { id, traffic, at: now, is_current: true });
        }
    }

    /// The answer of an exchange has come.
    pub(crate) fn on_answer(
        &mut self,
        now: Timestamp,
        id: OutboundId,
        jitter: impl FnOnce(Duration) -> Duration,
    ) {
        let Some(&sent) = self.in_flight.iter().find(|sent| sent.id == id) else { return };
        let took = Duration::between(sent.at, now);
        let excess = self.excess_delay(now, took);
        let is_check = sent.traffic == Traffic::Check;
        let has_standing_queue = self.note_queue(now, excess > QUEUEING_MARGIN, is_check);
        if is_check && !sent.is_current {
            return;
        }
        if !has_standing_queue && excess <= LATENESS_MARGIN {
            self.grow_window(now);
        } else if is_check {
            self.shrink_window(now, took, SIZE_AFTER_GAP / DECREASE_FACTOR, jitter);
        }
    }

    /// An exchange has its answer, or has failed.
    pub(crate) fn on_ended(&mut self, now: Timestamp, id: OutboundId) {
        let ended = self.in_flight.extract_if(.., |sent| sent.id == id).next();
        if let Some(Sent { traffic: Traffic::Invite, at, .. }) = ended {
            let backoff = Duration::between(at, now).saturating_mul(CROWD_BACKOFF_FACTOR);
            self.invites_resume_at = Some(now + backoff.min(SLOWDOWN_TTL));
        }
    }

    /// No message has come for so long since a check.
    pub(crate) fn on_gap(
        &mut self,
        now: Timestamp,
        took: Duration,
        jitter: impl FnOnce(Duration) -> Duration,
    ) {
        self.shrink_window(now, took, SIZE_AFTER_GAP, jitter);
    }

    /// A rival has got a car first, and the refusal took so long. One question at a time from each rider of a crowd
    /// still keeps their line full, so a congested rider backs off.
    pub(crate) fn on_rival(
        &mut self,
        now: Timestamp,
        took: Duration,
        jitter: impl FnOnce(Duration) -> Duration,
    ) {
        let Some(slowdown) = self.slowdown(now).filter(|_| self.is_congested(now)) else { return };
        let backoff = jitter(took.saturating_mul(CROWD_BACKOFF_FACTOR).min(BACKOFF_MAX));
        self.slowdown = Some(Slowdown { resumes_at: slowdown.resumes_at.max(now + backoff), ..slowdown });
    }

    /// Keeps the recent minimum round trip of the path, which is zero until the first ping has returned.
    fn note_base_round_trip(&mut self, now: Timestamp) {
        let Some(present) = self.path.map(|path| path.round_trip).filter(|time| *time > Duration::ZERO)
        else {
            return;
        };
        if self.base_round_trip.is_none_or(|(least, at)| present <= least || at + BASE_ROUND_TRIP_TTL <= now)
        {
            self.base_round_trip = Some((present, now));
        }
    }

    /// Notes whether an answer has waited in a queue. Returns whether the queue before a relay has stood for too long.
    fn note_queue(&mut self, now: Timestamp, has_waited: bool, is_check: bool) -> bool {
        match self.queue {
            _ if !has_waited => self.queue = Queue::EmptyAt(now),
            Queue::StandingSince(since) => return self.has_relay() && since + STANDING_QUEUE_MAX <= now,
            Queue::Suspected if is_check => self.queue = Queue::StandingSince(now),
            _ => {}
        }
        false
    }

    /// Shrinks the window after a check that took so long. The backoff grows as the window shrinks, and has full jitter.
    fn shrink_window(
        &mut self,
        now: Timestamp,
        took: Duration,
        first_size: usize,
        jitter: impl FnOnce(Duration) -> Duration,
    ) {
        let size = self.slowdown(now).map_or(first_size, |slowdown| (slowdown.size / DECREASE_FACTOR).max(1));
        let delay = took.min(ROUND_TRIP_MAX);
        let backoff = delay.saturating_mul((DECREASE_FACTOR / size).pow(2) as u32).min(BACKOFF_MAX);
        self.set_window(now, Some(Slowdown { size, at: now, delay, resumes_at: now + jitter(backoff) }));
    }

    /// Adds one to the window. An empty queue also ends the backoff.
    fn grow_window(&mut self, now: Timestamp) {
        let is_empty = matches!(self.queue, Queue::EmptyAt(at) if at == now);
        let grown = self.slowdown(now).map(|slowdown| Slowdown {
            size: slowdown.size + 1,
            resumes_at: if is_empty { slowdown.resumes_at.min(now) } else { slowdown.resumes_at },
            ..slowdown
        });
        self.set_window(now, grown.filter(|slowdown| slowdown.size <= SIZE_AFTER_GAP));
    }

    fn set_window(&mut self, now: Timestamp, slowdown: Option<Slowdown>) {
        self.slowdown = slowdown;
        self.measured_at = Some(now);
        self.in_flight.iter_mut().for_each(|sent| sent.is_current = false);
    }
}
