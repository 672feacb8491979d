//! Since when this node could have heard from others (P8.17). A phone or a laptop sleeps, and loses its
//! connections or its signal; the silence of that time counts against no peer.

use hailmesh_types::{Duration, Timestamp};

/// A timer that is so late shows that the node did not run.
const TIMER_DELAY_MAX: Duration = Duration::from_secs(1);
/// How long a node that is back listens before it judges: enough to dial through a relay and get an answer.
const GRACE_PERIOD: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(crate) struct Presence {
    /// When the node last woke, or got a peer after it had lost all.
    pub(super) back_at: Option<Timestamp>,
    /// When the node got its first peer.
    joined_at: Option<Timestamp>,
    /// Whether the node has lost its last peer.
    is_cut_off: bool,
    /// When the last message of any peer came.
    pub(super) heard_at: Option<Timestamp>,
    /// When the node began to check its link, if no message has come since.
    pub(super) checked_at: Option<Timestamp>,
    /// Whether a gap may have hidden offers that the node has not asked for yet.
    pub(super) is_catch_up_due: bool,
}

impl Presence {
    /// Takes the time of an input, and that of the first timer.
    pub(crate) fn runs(&mut self, now: Timestamp, due: Option<Timestamp>) {
        if due.is_some_and(|due| now >= due + TIMER_DELAY_MAX) {
            self.back_at = Some(now);
        }
    }

    pub(crate) const fn is_cut_off(&self) -> bool {
        self.is_cut_off
    }

    pub(crate) const fn lost_last_peer(&mut self) {
        self.is_cut_off = true;
    }

    pub(crate) fn got_peer(&mut self, now: Timestamp) {
        self.joined_at.get_or_insert(now);
        if std::mem::take(&mut self.is_cut_off) {
            self.back_at = Some(now);
        }
    }

    /// Since when the node has run with a peer, without a gap.
    pub(crate) fn online_since(&self) -> Option<Timestamp> {
        self.joined_at.filter(|_| !self.is_cut_off).map(|at| at.max(self.back_at.unwrap_or(at)))
    }

    /// The end of the grace, if the node has only just come back.
    pub(crate) fn grace_until(&self, now: Timestamp) -> Option<Timestamp> {
        self.back_at.filter(|at| *at <= now).map(|at| at + GRACE_PERIOD).filter(|until| now < *until)
    }

    /// Whether silence says something about the other side.
    pub(crate) fn can_judge(&self, now: Timestamp) -> bool {
        !self.is_cut_off && !self.doubts_link(now) && self.grace_until(now).is_none()
    }

    /// Whether the node waits for the answer to a check. The checked peers may be silent too, so that wait is bounded.
    pub(crate) fn doubts_link(&self, now: Timestamp) -> bool {
        self.checked_at.is_some_and(|at| (at..at + GRACE_PERIOD).contains(&now))
    }
}
