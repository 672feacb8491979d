//! The clock of a node, and the only code that reads the machine's clock.
//!
//! Time runs on the monotonic clock, anchored to the wall clock at the start, so that a
//! step of the wall clock moves no timer. The node compares the two regularly. If they
//! differ by more than two seconds (the machine slept, or its clock was set), the clock
//! makes up the difference gradually, or [`Clock::check`] gives it a new anchor.
#![expect(clippy::disallowed_methods, reason = "this is the place that the ban points to")]

use std::time::Duration;

use hailmesh_rt::clock::{Instant, SystemTime, of_timers};
use hailmesh_types::Timestamp;

/// Differences up to this are drift, not a jump, milliseconds.
const JUMP_MS_MIN: i64 = 2_000;
/// A clock that makes up a step gains or loses one millisecond in so many.
const SLEW_PERIOD_MS: i64 = 10;

/// The clock of a node.
#[derive(Debug)]
pub struct Clock {
    started: Instant,
    anchor: Instant,
    anchor_ms: i64,
    /// What this clock gradually adds from the anchor on, milliseconds; negative if it is ahead.
    slew_ms: i64,
    /// How far this clock is ahead of the machine's, milliseconds.
    offset_ms: i64,
    /// Whether the time is that of a simulation, which ignores the wall clock.
    is_simulated: bool,
    #[cfg(test)]
    faults: std::sync::Arc<crate::faults::Faults>,
}

/// The wall clock has jumped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Jump {
    /// How far time has moved, milliseconds; forward is positive.
    pub by_ms: i64,
}

impl Clock {
    /// A clock that begins now.
    #[must_use]
    pub fn start() -> Self {
        let now = of_timers();
        Self {
            started: now,
            anchor: now,
            anchor_ms: wall_ms(),
            slew_ms: 0,
            offset_ms: 0,
            is_simulated: false,
            #[cfg(test)]
            faults: std::sync::Arc::default(),
        }
    }

    /// A clock that is `ms` milliseconds ahead of the machine's, or behind it when negative. Simulations
    /// and tests use it for wrong skew. See [`Node::start_with_clock`](crate::Node::start_with_clock).
    #[must_use]
    pub fn with_offset(ms: i64) -> Self {
        let right = Self::start();
        Self { anchor_ms: right.anchor_ms.saturating_add(ms), offset_ms: ms, ..right }
    }

    /// A clock that shows this time now, and follows the timers alone.
    pub(crate) fn simulated(now: Timestamp) -> Self {
        Self { anchor_ms: now.as_millis().cast_signed(), is_simulated: true, ..Self::start() }
    }

    /// This clock with a wall clock that tests can set.
    #[cfg(test)]
    pub(crate) fn faulty(self, faults: &std::sync::Arc<crate::faults::Faults>) -> Self {
        Self { faults: std::sync::Arc::clone(faults), ..self }
    }

    /// The current time. Never steps back except by [`Clock::check`]. A wall clock outside the range of the
    /// protocol reads as the nearest time inside.
    #[must_use]
    pub fn now(&self) -> Timestamp {
        in_range(self.anchored_ms(of_timers()))
    }

    /// The monotonic time at which the clock shows `at`; now if that has passed.
    #[must_use]
    pub fn instant_of(&self, at: Timestamp) -> Instant {
        let now = of_timers();
        let ahead = i64::try_from(at.as_millis()).unwrap_or(i64::MAX) - self.anchored_ms(now);
        now + Duration::from_millis(u64::try_from(ahead).unwrap_or(0))
    }

    /// Time since the clock was started.
    #[must_use]
    pub fn uptime(&self) -> Duration {
        of_timers().saturating_duration_since(self.started)
    }

    /// Compares the clock with the wall clock, and follows it after a jump.
    pub fn check(&mut self) -> Option<Jump> {
        self.follow(of_timers(), self.wall_ms()?)
    }

    /// Compares the clock with the wall clock, and begins to make up a new step of that. Returns the step.
    pub(crate) fn slew(&mut self) -> Option<Jump> {
        self.slew_towards(of_timers(), self.wall_ms()?)
    }

    /// How much this clock has still to make up, milliseconds; negative if it is ahead.
    pub(crate) fn lag_ms(&self) -> i64 {
        self.slew_ms - self.slewed_ms(of_timers())
    }

    /// Whether the clock lags or leads by more than a tolerance, beside its drift.
    pub(crate) fn is_off_by_more_than(&self, tolerance: hailmesh_types::Duration) -> bool {
        self.lag_ms().abs() > i64::from(tolerance.as_millis()) + JUMP_MS_MIN
    }

    /// The time that this clock should show; none in a simulation.
    fn wall_ms(&self) -> Option<i64> {
        if self.is_simulated {
            return None;
        }
        let wall_ms = wall_ms().saturating_add(self.offset_ms);
        #[cfg(test)]
        let wall_ms = wall_ms + self.faults.clock_ms.load(std::sync::atomic::Ordering::SeqCst);
        Some(wall_ms)
    }

    fn follow(&mut self, now: Instant, wall_ms: i64) -> Option<Jump> {
        let by_ms = wall_ms - self.anchored_ms(now);
        if by_ms.abs() <= JUMP_MS_MIN {
            return None;
        }
        (self.anchor, self.anchor_ms, self.slew_ms) = (now, wall_ms, 0);
        Some(Jump { by_ms })
    }

    fn slew_towards(&mut self, now: Instant, wall_ms: i64) -> Option<Jump> {
        let own_ms = self.anchored_ms(now);
        let by_ms = wall_ms - own_ms - (self.slew_ms - self.slewed_ms(now));
        if by_ms.abs() <= JUMP_MS_MIN {
            return None;
        }
        (self.anchor, self.anchor_ms, self.slew_ms) = (now, own_ms, wall_ms - own_ms);
        Some(Jump { by_ms })
    }

    fn anchored_ms(&self, now: Instant) -> i64 {
        self.anchor_ms.saturating_add(self.passed_ms(now)).saturating_add(self.slewed_ms(now))
    }

    fn slewed_ms(&self, now: Instant) -> i64 {
        let most = self.passed_ms(now) / SLEW_PERIOD_MS;
        self.slew_ms.clamp(-most, most)
    }

    fn passed_ms(&self, now: Instant) -> i64 {
        i64::try_from(now.saturating_duration_since(self.anchor).as_millis()).unwrap_or(i64::MAX)
    }
}

/// Measures how long something takes.
#[derive(Debug, Clone, Copy)]
pub struct Stopwatch(Instant);

impl Stopwatch {
    /// Starts the stopwatch.
    #[must_use]
    pub fn start() -> Self {
        Self(Instant::now())
    }

    /// Time since the stopwatch was started.
    #[must_use]
    pub fn elapsed(&self) -> Duration {
        self.0.elapsed()
    }
}

/// Milliseconds since 1970 by the wall clock; negative before.
fn wall_ms() -> i64 {
    let ms = |span: Duration| i64::try_from(span.as_millis()).unwrap_or(i64::MAX);
    match hailmesh_rt::clock::now().duration_since(SystemTime::UNIX_EPOCH) {
        Ok(since) => ms(since),
        Err(before) => -ms(before.duration()),
    }
}

fn in_range(ms: i64) -> Timestamp {
    let ms = u64::try_from(ms).unwrap_or(0);
    Timestamp::from_millis(ms).unwrap_or(if ms < Timestamp::MIN.as_millis() {
        Timestamp::MIN
    } else {
        Timestamp::MAX
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn follows_jumps_and_ignores_drift() {
        let mut clock = Clock::start();
        let later = clock.anchor + Duration::from_secs(10);
        let expected = clock.anchor_ms + 10_000;
        assert_eq!(clock.follow(later, expected + 1_900), None);
        assert_eq!(clock.follow(later, expected - 2_000), None);
        assert_eq!(clock.anchored_ms(later), expected);
        assert_eq!(clock.follow(later, expected + 3_600_000), Some(Jump { by_ms: 3_600_000 }));
        assert_eq!(clock.anchored_ms(later), expected + 3_600_000);
        assert_eq!(clock.follow(later, expected), Some(Jump { by_ms: -3_600_000 }));
    }

    #[test]
    fn a_step_is_reported_once_and_made_up_without_going_back() {
        for step_ms in [-30_000, -3_000, 3_000, 30_000] {
            let mut clock = Clock::start();
            let (start, start_ms) = (clock.anchor, clock.anchor_ms);
            assert_eq!(clock.slew_towards(start, start_ms + step_ms), Some(Jump { by_ms: step_ms }));
            let mut shown_ms = start_ms;
            for second in 1..=310_u32 {
                let now = start + Duration::from_secs(second.into());
                assert_eq!(clock.slew_towards(now, start_ms + step_ms + 1_000 * i64::from(second)), None);
                assert!((900..=1_100).contains(&(clock.anchored_ms(now) - shown_ms)));
                shown_ms = clock.anchored_ms(now);
            }
            assert_eq!(shown_ms, start_ms + step_ms + 310_000);
        }
    }

    #[test]
    fn an_offset_is_no_jump() {
        let (right, mut ahead) = (Clock::start(), Clock::with_offset(120_000));
        let by = ahead.now().millis_since(right.now());
        assert!((119_000..=121_000).contains(&by), "{by}");
        assert_eq!(ahead.check(), None);
    }

    #[test]
    fn instants_of_the_past_are_now() {
        let clock = Clock::start();
        let now = Instant::now();
        assert!(clock.instant_of(Timestamp::MIN) >= now);
        let ahead = clock.instant_of(clock.now() + hailmesh_types::Duration::from_mins(1));
        assert!(ahead > now + Duration::from_secs(59) && ahead < now + Duration::from_secs(62));
    }

    #[test]
    fn a_mad_wall_clock_reads_as_the_nearest_time() {
        assert_eq!(in_range(-5), Timestamp::MIN);
        assert_eq!(in_range(i64::MAX), Timestamp::MAX);
    }
}
