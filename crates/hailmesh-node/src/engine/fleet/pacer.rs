//! A token bucket, as the time at which it is full again.

use hailmesh_rt::time::{Duration, Instant};

/// One event in each `interval`, and `burst` at once.
#[derive(Clone, Copy)]
pub(super) struct Pace {
    pub(super) interval: Duration,
    pub(super) burst: u32,
}

#[derive(Default)]
pub(super) struct Pacer {
    full_at: Option<Instant>,
}

impl Pacer {
    /// How long the next event has to wait.
    pub(super) fn delay(&self, pace: Pace, now: Instant) -> Duration {
        self.full_at
            .map_or(Duration::ZERO, |at| at.saturating_duration_since(now + pace.interval * pace.burst))
    }

    /// Counts an event if its time has come, and returns whether it has.
    pub(super) fn take(&mut self, pace: Pace, now: Instant) -> bool {
        let is_due = self.delay(pace, now).is_zero();
        if is_due {
            self.full_at = Some(self.full_at.map_or(now, |at| at.max(now)) + pace.interval);
        }
        is_due
    }

    pub(super) fn is_full(&self, now: Instant) -> bool {
        self.full_at.is_none_or(|at| at <= now)
    }
}
