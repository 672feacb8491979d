//! The part of a file's times that a run covers.

use std::ops::Range;

use hailmesh_sim::start_time::DAY_MS;
use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;

use super::dates::{Days, RUN_DAYS_MAX};

pub(super) const HOUR_MS: u64 = 3_600_000;
pub(super) const SPAN_MAX_MS: i64 = RUN_DAYS_MAX * DAY_MS;
/// How many days run of a file that is longer than a run may be.
const EXCERPT_DAYS: i64 = 30;
/// A trip is *stray* if such a gap parts it, and at most a few others, from the rest.
const STRAY_GAP_MS: i64 = 7 * DAY_MS;
const STRAY_ROWS_MIN: usize = 2;
const ROWS_PER_STRAY_ROW: usize = 50;

/// The time of a trip.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Instant {
    /// Milliseconds since 1970, or since 0 in a file of seconds.
    pub(super) ms: i64,
    /// The offset of the writer's clock.
    pub(super) offset_ms: i64,
}

impl Instant {
    /// The time on the writer's clock.
    pub(super) fn local(self) -> Option<DateTime> {
        Timestamp::from_millisecond(self.ms + self.offset_ms).ok().map(|at| Offset::UTC.to_datetime(at))
    }

    pub(super) fn written(self, format: &str) -> String {
        self.local().map_or_default(|at| at.strftime(format).to_string())
    }

    pub(super) const fn full_hour(self) -> Self {
        Self { ms: self.ms - (self.ms + self.offset_ms).rem_euclid(HOUR_MS as i64), ..self }
    }
}

/// The time from the first to the last trip of a run.
#[derive(Default)]
pub(super) struct Period {
    span_ms: Range<i64>,
    /// What is expected of a trip that lies outside the period.
    pub(super) expected: String,
}

impl Period {
    /// The period of the chosen days, or else of all trips that belong together and fit into a run.
    pub(super) fn of(mut trips: Vec<Instant>, days: Option<Days>) -> Self {
        trips.sort_unstable();
        if let Some(days) = days {
            trips.retain(|trip| trip.local().is_some_and(|at| days.contains(at.date())));
            return Self::spanning(&trips, format!("a time on the days {days}"));
        }
        match without_strays(&trips) {
            kept @ [first, .., last] if last.ms - first.ms > SPAN_MAX_MS => Self::spanning(
                busiest_excerpt(kept),
                format!("a time in the busiest {EXCERPT_DAYS} days, because the trips span over a year"),
            ),
            kept => Self::spanning(kept, "a time within a week of the other trips".to_owned()),
        }
    }

    fn spanning(trips: &[Instant], expected: String) -> Self {
        match trips.first().zip(trips.last()) {
            Some((first, last)) => Self { span_ms: first.ms..last.ms + 1, expected },
            None => Self { expected, ..Self::default() },
        }
    }

    pub(super) fn contains(&self, trip: Instant) -> bool {
        self.span_ms.contains(&trip.ms)
    }
}

/// Sorted trips without the few at either end that lie far from all others.
fn without_strays(trips: &[Instant]) -> &[Instant] {
    let groups: Vec<usize> =
        trips.chunk_by(|trip, next| next.ms - trip.ms <= STRAY_GAP_MS).map(<[_]>::len).collect();
    let largest = groups.iter().copied().max().unwrap_or_default();
    let few = STRAY_ROWS_MIN.max(trips.len() / ROWS_PER_STRAY_ROW);
    let is_stray = |rows: &&usize| **rows <= few && **rows * 4 <= largest;
    let before: usize = groups.iter().take_while(is_stray).sum();
    let after: usize = groups.iter().rev().take_while(is_stray).sum();
    &trips[before..trips.len() - after]
}

/// The most sorted trips that lie within [`EXCERPT_DAYS`]. Of equal excerpts, the latest counts.
fn busiest_excerpt(trips: &[Instant]) -> &[Instant] {
    let excerpts = trips.iter().enumerate().map(|(index, first)| {
        &trips[index..trips.partition_point(|trip| trip.ms - first.ms < EXCERPT_DAYS * DAY_MS)]
    });
    excerpts.max_by_key(|excerpt| excerpt.len()).unwrap_or_default()
}
