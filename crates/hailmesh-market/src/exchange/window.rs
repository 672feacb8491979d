//! The state of congestion control (P12.4).

use hailmesh_types::{Duration, Timestamp};

/// The largest window for a quote until the link is measured, as in TCP's slow start. A search also dials so many cars
/// ahead.
pub(crate) const INITIAL_WINDOW: usize = 3;

#[derive(Default)]
pub(super) struct Window {
    pub(super) slowdown: Option<Slowdown>,
    /// The recent minimum round trip, and when it held. Pings alone would soon take a full queue for usual.
    pub(super) base_round_trip: Option<(Duration, Timestamp)>,
    pub(super) measured_at: Option<Timestamp>,
    pub(super) queue: Queue,
    /// The number of the first exchange after that measurement. Of checks that are sent together, one counts.
    pub(super) unmeasured_from: u64,
    /// The end of a driver's backoff after its last INVITE.
    pub(super) invites_resume_at: Option<Timestamp>,
}

/// What the node knows of the queue on its link.
#[derive(Clone, Copy, Default)]
pub(super) enum Queue {
    #[default]
    Unknown,
    /// The node has sent a check.
    Suspected,
    /// A check has waited in the queue at this time, and so has every answer since.
    StandingSince(Timestamp),
    /// An answer has come without a wait at this time.
    EmptyAt(Timestamp),
}

#[derive(Clone, Copy)]
pub(super) struct Slowdown {
    pub(super) size: usize,
    /// When the last late check ended, and how long it took.
    pub(super) at: Timestamp,
    pub(super) delay: Duration,
    /// The end of the backoff.
    pub(super) resumes_at: Timestamp,
}
