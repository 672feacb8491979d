//! Whether some spans of time can be the driving times of their trips.

use jiff::civil::DateTime;
use jiff::tz::TimeZone;

use super::dates::{DateOrder, Written, seconds_of_day};
use super::durations::{self, WrittenDuration};

/// No trip covers its straight line faster, metres a second.
pub(super) const SPEED_MAX_MPS: f64 = 36.0;
/// A trip is slow if it takes longer than a walk along its straight line, and a margin.
const SPEED_MIN_MPS: f64 = 1.5;
const SLOW_MARGIN_S: f64 = 900.0;
/// Fewer trips may all be hires.
const SLOW_TRIPS_MIN: usize = 5;
/// The usual and the longest straight line of trips whose places are addresses, metres.
const USUAL_DISTANCE_M: f64 = 3_000.0;
const LONG_DISTANCE_M: f64 = 10_000.0;
/// Times grow with distances if so many trips show this correlation of their logarithms, with this t-statistic.
const CORRELATED_TRIPS_MIN: usize = 10;
const CORRELATION_MIN: f64 = 0.4;
const T_STATISTIC_MIN: f64 = 3.5;
/// Times that are rounded to minutes differ from the true ones by up to so many seconds.
pub(super) const ROUNDING_S: f64 = 60.0;
const DAY_S: f64 = 86_400.0;

/// A cell's time, to compare it with the other cells of its row.
#[derive(Clone, Copy)]
pub(super) struct Moment {
    seconds: f64,
    has_date: bool,
}

impl Moment {
    pub(super) fn read(text: &str) -> Option<Self> {
        let time_of_day = seconds_of_day(text).map(|seconds| Self { seconds, has_date: false });
        time_of_day.or_else(|| Self::of(Written::read_day(text)?))
    }

    /// A time on the clocks of a zone.
    pub(super) fn read_in(text: &str, zone: &TimeZone) -> Option<Self> {
        Self::of(Written::read(text)?.in_zone(zone))
    }

    fn of(written: Written) -> Option<Self> {
        let local = written.local(DateOrder::DayFirst).or(written.local(DateOrder::MonthFirst))?;
        let offset_s = written.offset.map_or(0, jiff::tz::Offset::seconds);
        let seconds = local.duration_since(DateTime::ZERO).as_secs_f64() - f64::from(offset_s);
        Some(Self { seconds, has_date: true })
    }

    /// The seconds until another time. Without both dates, the two lie within half a day.
    pub(super) fn until(self, later: Self) -> f64 {
        let span = later.seconds - self.seconds;
        if self.has_date && later.has_date {
            span
        } else {
            (span + DAY_S / 2.0).rem_euclid(DAY_S) - DAY_S / 2.0
        }
    }

    pub(super) fn is_multiple_of(self, step_s: f64) -> bool {
        self.seconds.round() % step_s == 0.0
    }
}

/// What the values say about a reading, the worst first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Evidence {
    /// Most trips end before they begin, or are far too fast.
    Refuted,
    /// Most trips are far too slow for a drive. They may be hires.
    Slow,
    /// The speeds are possible, but longer trips do not take longer.
    Unrelated,
    /// The speeds are possible, and too few distances are known to say more.
    Possible,
    /// The speeds are possible, and longer trips take longer.
    Confirmed,
}

impl Evidence {
    /// Judges the seconds of each row by its straight line.
    pub(super) fn of(spans_s: &[Option<f64>], distances_m: &[Option<f64>]) -> Self {
        let trips =
            spans_s.iter().zip(distances_m).filter_map(|(span, distance)| Some(((*span)?, *distance)));
        // A clock that is rounded gives many trips no time.
        let is_fast = |(span_s, distance_m): &(f64, Option<f64>)| {
            *span_s != 0.0 && span_s * SPEED_MAX_MPS < distance_m.unwrap_or(0.0)
        };
        let is_slow = |(span_s, distance_m): &(f64, Option<f64>)| {
            *span_s > SLOW_MARGIN_S + distance_m.unwrap_or(LONG_DISTANCE_M) / SPEED_MIN_MPS
        };
        let fast = trips.clone().filter(is_fast).count();
        let slow = trips.clone().filter(is_slow).count();
        if 2 * fast > trips.clone().count() {
            return Self::Refuted;
        }
        // A file may record the arrivals of its hires alone.
        if slow >= SLOW_TRIPS_MIN && 2 * (fast + slow) > spans_s.len() {
            return Self::Slow;
        }
        let drives = trips.filter(|trip| !is_fast(trip) && !is_slow(trip));
        let logarithms = drives.filter_map(|(span_s, distance_m)| Some([span_s.ln(), distance_m?.ln()]));
        match are_correlated(&Vec::from_iter(
            logarithms.filter(|pair| pair.iter().all(|log| log.is_finite())),
        )) {
            Some(true) => Self::Confirmed,
            Some(false) => Self::Unrelated,
            None => Self::Possible,
        }
    }
}

/// The seconds of a column of durations.
pub(super) fn seconds_of(
    cells: &[Option<WrittenDuration>],
    distances_m: &[Option<f64>],
    named_unit_s: Option<f64>,
) -> Vec<Option<f64>> {
    in_unit(cells, unit_s(cells, distances_m, named_unit_s))
}

fn in_unit(cells: &[Option<WrittenDuration>], unit_s: f64) -> Vec<Option<f64>> {
    cells.iter().map(|cell| Some((*cell)?.seconds(unit_s))).collect()
}

/// The unit of a column of durations: that of its name unless the values disprove it, or else the one that suits the
/// straight lines.
pub(super) fn unit_s(
    cells: &[Option<WrittenDuration>],
    distances_m: &[Option<f64>],
    named_s: Option<f64>,
) -> f64 {
    let trips = cells.iter().zip(distances_m);
    let fitting_s = durations::unit_s(
        trips.filter_map(|(cell, distance)| Some(((*cell)?, distance.unwrap_or(USUAL_DISTANCE_M)))),
    );
    let evidence = |unit_s| Evidence::of(&in_unit(cells, unit_s), distances_m);
    let has_colons = mostly(cells, |cell| matches!(cell, WrittenDuration::Sixtieths(_)));
    let is_disproved = |named_s: &f64| match evidence(*named_s) {
        Evidence::Refuted => true,
        Evidence::Slow => evidence(fitting_s) == Evidence::Confirmed,
        _ => false,
    };
    named_s.filter(|named_s| !has_colons && !is_disproved(named_s)).unwrap_or(fitting_s)
}

/// None for too few pairs, or if one side does not vary.
fn are_correlated(pairs: &[[f64; 2]]) -> Option<bool> {
    const VARIANCE_MIN: f64 = 1e-4;
    let count = pairs.len() as f64;
    let means = [0, 1].map(|side| pairs.iter().map(|pair| pair[side]).sum::<f64>() / count);
    let covariance = |left: usize, right: usize| {
        pairs.iter().map(|pair| (pair[left] - means[left]) * (pair[right] - means[right])).sum::<f64>()
            / count
    };
    if pairs.len() < CORRELATED_TRIPS_MIN || covariance(0, 0).min(covariance(1, 1)) < VARIANCE_MIN {
        return None;
    }
    let correlation = covariance(0, 1) / (covariance(0, 0) * covariance(1, 1)).sqrt();
    let t_statistic = correlation * ((count - 2.0) / (1.0 - correlation.powi(2)).max(0.0)).sqrt();
    Some(correlation >= CORRELATION_MIN && t_statistic >= T_STATISTIC_MIN)
}

/// Whether most of the known values meet a condition.
pub(super) fn mostly<T: Copy>(values: &[Option<T>], condition: impl Fn(T) -> bool) -> bool {
    2 * values.iter().flatten().filter(|value| condition(**value)).count() > values.iter().flatten().count()
}
