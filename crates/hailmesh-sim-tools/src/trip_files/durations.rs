//! The cells of a column of durations.

use jiff::{Span, SpanRelativeTo};

use super::values;
use crate::fit::median;

/// The time of a car in a town for one metre of the straight line, seconds.
const USUAL_PACE_S_PER_M: f64 = 0.2;
/// The units that a plain number can have, seconds.
const UNITS_S: [f64; 5] = [1.0, 60.0, 3_600.0, 86_400.0, 0.001];

/// How long a trip took.
#[derive(Debug, Clone, Copy)]
pub(super) enum WrittenDuration {
    /// Seconds, from a cell that names its units: `0 h 12 m`, `PT12M`, `0 days 00:12:00`.
    Exact(f64),
    /// A number of a unit that only the column shows.
    Count(f64),
    /// Likewise, with colons: `12:30` counts 750.
    Sixtieths(f64),
}

impl WrittenDuration {
    pub(super) fn read(text: &str) -> Option<Self> {
        let exact = || {
            let span: Span =
                text.parse().or_else(|_| text.to_lowercase().trim_end_matches('.').parse()).ok()?;
            Some(span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?.as_secs_f64())
        };
        let count = || {
            let mut sixtieths = text.trim_end_matches(char::is_alphabetic).split(':');
            sixtieths.try_fold(0.0, |sum, part| Some(sum * 60.0 + values::number(part.trim())?))
        };
        text.contains(char::is_alphabetic)
            .then(exact)
            .flatten()
            .map(Self::Exact)
            .or_else(|| count().map(if text.contains(':') { Self::Sixtieths } else { Self::Count }))
    }

    pub(super) fn seconds(self, unit_s: f64) -> f64 {
        match self {
            Self::Exact(seconds) => seconds,
            Self::Count(count) | Self::Sixtieths(count) => count * unit_s,
        }
    }
}

/// The unit with which cars have about a town's speed, from durations with their straight lines in metres.
pub(super) fn unit_s(trips: impl Iterator<Item = (WrittenDuration, f64)>) -> f64 {
    let unit = |(duration, distance_m)| match duration {
        WrittenDuration::Count(count) | WrittenDuration::Sixtieths(count) => {
            Some(distance_m * USUAL_PACE_S_PER_M / count)
        }
        WrittenDuration::Exact(_) => None,
    };
    let fitting = median(trips.filter_map(unit)).unwrap_or(1.0);
    let error = |unit: &f64| (unit / fitting).ln().abs();
    UNITS_S.into_iter().min_by(|left, right| error(left).total_cmp(&error(right))).unwrap_or(1.0)
}
