//! Congestion control (P12.4): what a node knows of its own link, and one window for the questions of all its searches
//! and quotes.
//!
//! A silent car says nothing about the link, since it may not exist. So only a late answer to a check of the link
//! shrinks the window. Prompt answers let it grow again, as in TCP. Handshakes and rides never wait for it.
//!
//! The retry budgets of gRPC and Finagle would not serve. They count failed or repeated calls, while a crowd fills its
//! line with first questions, and false cars could use such a budget up.

mod measure;
mod path;
#[cfg(test)]
mod tests;

use hailmesh_types::{Duration, Timestamp};

use crate::input::OutboundId;
use crate::seeded_bug::ServiceBug;

pub use self::path::NetworkPath;

/// The largest window for a quote until the link is measured, as in TCP's slow start. A search also dials so many cars
/// ahead.
pub(crate) const INITIAL_WINDOW: usize = 3;
/// The size of the window on a quick link, and after a gap in the signal. Below that, the link is congested.
const SIZE_MAX: usize = 48;
const SIZE_AFTER_GAP: usize = 8;
/// From this round trip on, a search saves round trips at the cost of spare connections and holds (P12.2).
const LONG_ROUND_TRIP_MIN: Duration = Duration::from_millis(750);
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
const SLOWDOWN_TTL: Duration = Duration::from_mins(1);

/// A node's link. It is told of each exchange that the node begins, and of its end.
#[derive(Default)]
pub(crate) struct Link {
    pub(crate) path: Option<NetworkPath>,
    in_flight: Vec<Sent>,
    slowdown: Option<Slowdown>,
    /// The recent minimum round trip, and when it held. Pings alone would soon take a full queue for usual.
    base_round_trip: Option<(Duration, Timestamp)>,
    measured_at: Option<Timestamp>,
    queue: Queue,
    /// The end of a driver's backoff after its last INVITE.
    invites_resume_at: Option<Timestamp>,
}

/// The kinds of exchanges that the window tells apart.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Traffic {
    Request,
    Dial,
    Near,
    Check,
    Invite,
    Other,
}

/// An exchange without an answer.
#[derive(Clone, Copy)]
struct Sent {
    id: OutboundId,
    traffic: Traffic,
    at: Timestamp,
    /// Whether it began after the last measurement. Of checks that are sent together, one counts.
    is_current: bool,
}

/// What the node knows of the queue on its link.
#[derive(Clone, Copy, Default)]
enum Queue {
    #[default]
    Unknown,
    /// The node has sent a check.
    Suspected,
    /// A check has waited in the queue at this time, and so has every answer since.
    StandingSince(Timestamp),
    /// An answer has come without a wait at this time.
    EmptyAt(Timestamp),
}

/// A window that is smaller than [`SIZE_MAX`].
#[derive(Clone, Copy)]
struct Slowdown {
    size: usize,
    /// When the last late check ended, and how long it took.
    at: Timestamp,
    delay: Duration,
    /// The end of the backoff.
    resumes_at: Timestamp,
}

/// How well a link works.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LinkState {
    Clear,
    /// A check was late, so silence says nothing about a car.
    Slowed,
    /// The window is smaller than one gap explains. The node sends only what it needs to get a car.
    Congested,
}

/// A link at one moment.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LinkSnapshot {
    pub(crate) state: LinkState,
    /// Whether the node may have no signal: nothing has come since it sent a check (P8.17).
    pub(crate) is_doubted: bool,
    pub(crate) round_trip: Duration,
    /// How many further questions the node may send.
    pub(crate) room: usize,
    /// How many of them may be such as only improve a choice or save time.
    pub(crate) spare_room: usize,
}

impl LinkSnapshot {
    pub(crate) fn is_congested(self) -> bool {
        self.state == LinkState::Congested
    }

    pub(crate) fn has_long_round_trip(self) -> bool {
        self.round_trip >= LONG_ROUND_TRIP_MIN
    }
}

impl Link {
    /// The link as a search sees it. Its user waits, so only a suspected queue holds its spare questions back.
    pub(crate) fn snapshot(&self, now: Timestamp, is_doubted: bool) -> LinkSnapshot {
        LinkSnapshot {
            state: self.state(now),
            is_doubted,
            round_trip: self.round_trip(now),
            room: self.room(now),
            spare_room: if self.suspects_queue() { self.slow_start_room(now) } else { self.spare_room(now) },
        }
    }

    pub(crate) fn state(&self, now: Timestamp) -> LinkState {
        match self.slowdown(now) {
            None => LinkState::Clear,
            Some(Slowdown { size: SIZE_AFTER_GAP.., .. }) => LinkState::Slowed,
            Some(_) => LinkState::Congested,
        }
    }

    pub(crate) fn is_congested(&self, now: Timestamp) -> bool {
        self.state(now) == LinkState::Congested
    }

    /// Whether a relay forwards this node's gossip.
    pub(crate) fn has_relay(&self) -> bool {
        self.path.is_some_and(|path| path.has_relay)
    }

    /// The time to another node and back (P12.2).
    pub(crate) fn round_trip(&self, now: Timestamp) -> Duration {
        self.path.map(|path| path.round_trip).max(self.congestion_delay(now)).unwrap_or_default()
    }

    /// The round trip of a congested link.
    pub(crate) fn congestion_delay(&self, now: Timestamp) -> Option<Duration> {
        self.slowdown(now).filter(|_| self.is_congested(now)).map(|slowdown| slowdown.delay)
    }

    /// How many further questions the node may send.
    pub(crate) fn room(&self, now: Timestamp) -> usize {
        let slowdown = self.slowdown(now);
        let check_wait = if self.has_relay() { RELAY_CHECK_WAIT_MAX } else { MESH_CHECK_WAIT_MAX };
        let awaits_check = self.current_checks().any(|sent_at| now < sent_at + check_wait);
        if awaits_check || slowdown.is_some_and(|slowdown| now < slowdown.resumes_at) {
            return 0;
        }
        let takes_room = |sent: &&Sent| {
            let is_recent = now < sent.at + IN_FLIGHT_TIME;
            match sent.traffic {
                Traffic::Request | Traffic::Dial => is_recent || slowdown.is_some(),
                // On a quick link, silent peers of a mesh must not take the room of REQUESTs.
                Traffic::Near => slowdown.is_some(),
                // Of checks that are sent together, only the first answer is awaited.
                Traffic::Check => false,
                Traffic::Invite | Traffic::Other => is_recent && self.is_congested(now),
            }
        };
        let taken = self.in_flight.iter().filter(takes_room).count();
        slowdown.map_or(SIZE_MAX, |slowdown| slowdown.size).saturating_sub(taken)
    }

    /// The room for questions that only improve a choice or save time: probes, dials ahead and repeated lists of cars.
    pub(crate) fn spare_room(&self, now: Timestamp) -> usize {
        if self.is_congested(now) { 0 } else { self.room(now) }
    }

    /// The room in the slow start. A crowd orders before any of its nodes has seen a late answer.
    fn slow_start_room(&self, now: Timestamp) -> usize {
        let open = self.in_flight.iter().filter(|sent| sent.traffic == Traffic::Request).count();
        let limit = self.slow_start_window(now).map_or(usize::MAX, |size| size.saturating_sub(open));
        self.spare_room(now).min(limit)
    }

    /// The window while a relay could measure the link, and no answer has just shown its queue to be empty. Where a round
    /// trip is short, the wait for a measurement costs the user nothing.
    pub(crate) fn slow_start_window(&self, now: Timestamp) -> Option<usize> {
        let is_measured = matches!(self.queue, Queue::EmptyAt(at) if now <= at + CHECK_INTERVAL_MIN);
        let size = if self.usual_round_trip(now) >= LONG_ROUND_TRIP_MIN { INITIAL_WINDOW } else { 1 };
        (self.has_relay() && !is_measured).then_some(size)
    }

    /// Whether the user is to hear of a poor link: it is congested, or a relay has owed the answer to a check for seconds.
    /// Once a search has met a delay, late pings count too. They cover every connection, while a check may take an idle one.
    pub(crate) fn is_poor(&self, now: Timestamp, has_met_delay: bool) -> bool {
        let is_stalled = self.current_checks().any(|sent_at| sent_at + RELAY_CHECK_WAIT_MAX.half() <= now);
        let are_pings_late =
            self.path.is_some_and(|path| self.excess_delay(now, path.round_trip) > LATENESS_MARGIN);
        self.is_congested(now) || self.has_relay() && (is_stalled || has_met_delay && are_pings_late)
    }

    /// When the link is to be measured because of an answer that was due at this time; none if it has been.
    pub(crate) fn next_measurement(&self, now: Timestamp, answer_due: Timestamp) -> Option<Timestamp> {
        let Some(measured_at) = self.measured_at else { return Some(answer_due) };
        let earliest = measured_at + CHECK_INTERVAL_MIN;
        match self.slowdown(now) {
            Some(slowdown) => {
                Some(earliest.max(slowdown.resumes_at + self.congestion_delay(now).unwrap_or_default()))
            }
            None => (earliest < answer_due).then_some(answer_due),
        }
    }

    /// Whether the window rests on a measurement so old that the link may have recovered unseen.
    pub(crate) fn needs_measurement(&self, now: Timestamp) -> bool {
        self.is_congested(now) && self.measured_at.is_some_and(|at| at + BACKOFF_MAX.half() <= now)
    }

    /// P5.11: whether the last INVITE and its backoff are over.
    pub(crate) fn may_invite_crowd(&self, now: Timestamp) -> bool {
        let is_backing_off = |at: Timestamp| (at - SLOWDOWN_TTL..at).contains(&now);
        !self.invites_resume_at.is_some_and(is_backing_off)
            && self.in_flight.iter().all(|sent| sent.traffic != Traffic::Invite)
    }

    fn slowdown(&self, now: Timestamp) -> Option<Slowdown> {
        let slowdown = self.slowdown.filter(|_| !ServiceBug::IgnoresCongestion.is_active());
        slowdown.filter(|slowdown| (slowdown.at..slowdown.at + SLOWDOWN_TTL).contains(&now))
    }

    const fn suspects_queue(&self) -> bool {
        matches!(self.queue, Queue::Suspected | Queue::StandingSince(_))
    }

    /// The part of a round trip that the path and its jitter do not explain.
    fn excess_delay(&self, now: Timestamp, took: Duration) -> Duration {
        let usual = self.usual_round_trip(now);
        took.saturating_sub(usual.saturating_add(usual.half()))
    }

    fn usual_round_trip(&self, now: Timestamp) -> Duration {
        self.base_round_trip.map_or_else(|| self.round_trip(now), |(least, _)| least)
    }

    /// When the open checks were sent that are newer than the last measurement.
    fn current_checks(&self) -> impl Iterator<Item = Timestamp> {
        let checks = self.in_flight.iter().filter(|sent| sent.traffic == Traffic::Check && sent.is_current);
        checks.map(|check| check.at)
    }
}
