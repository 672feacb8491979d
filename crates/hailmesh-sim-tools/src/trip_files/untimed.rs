//! Trips whose recorded time is not used, and why.

use std::collections::BTreeMap;
use std::fmt;

use hailmesh_sim::quoted::counted;
use serde::Serialize;

use super::recorded::TRIPS_MAX;

/// The steps to which programs round times, seconds. Whole minutes do no harm.
const ROUNDING_STEPS_S: [u64; 5] = [3_600, 1_800, 900, 600, 300];
/// Times are rounded if there are so many, of so many values, and this share of them are multiples of a step.
const ROUNDED_TIMES_MIN: usize = 10;
const ROUNDED_VALUES_MIN: usize = 3;
const ROUNDED_SHARE_MIN: f64 = 0.9;

/// Why a trip tells nothing about driving times.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Untimed {
    NoTime,
    Unreadable,
    OutOfOrder,
    TooFast,
    Rounded,
    LeavesMap,
    NoRoute,
    Unlikely,
    Surplus,
}

impl Untimed {
    /// Whether the file is at fault.
    pub(super) const fn is_fault(self) -> bool {
        !matches!(self, Self::NoTime | Self::LeavesMap | Self::Surplus)
    }
}

impl fmt::Display for Untimed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NoTime => "without a recorded time",
            Self::Unreadable => "whose recorded time cannot be read",
            Self::OutOfOrder => "whose arrival is before the pickup",
            Self::TooFast => "too fast for a car",
            Self::Rounded => "whose recorded time is rounded too far",
            Self::LeavesMap => "with a place beyond the map",
            Self::NoRoute => "without a route",
            Self::Unlikely => "whose time is far from that of the route",
            Self::Surplus => return write!(f, "beyond the {TRIPS_MAX} that a fit takes"),
        })
    }
}

/// For each cause, the number of trips and the line of the first.
#[derive(Debug, Default)]
pub struct UntimedTrips(BTreeMap<Untimed, (u64, u64)>);

impl UntimedTrips {
    pub(super) fn add(&mut self, cause: Untimed, line: u64) {
        let (trips, first_line) = self.0.entry(cause).or_insert((0, line));
        *trips += 1;
        *first_line = line.min(*first_line);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn has_fault(&self) -> bool {
        self.0.keys().any(|cause| cause.is_fault())
    }
}

impl Serialize for UntimedTrips {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(cause, (trips, _))| (cause, trips)))
    }
}

impl fmt::Display for UntimedTrips {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let part = |(cause, (trips, line)): (&Untimed, &(u64, u64))| {
            format!(
                "{} {cause} ({}line {line})",
                counted(*trips, "trip"),
                if *trips > 1 { "first in " } else { "" }
            )
        };
        f.write_str(&self.0.iter().map(part).collect::<Vec<_>>().join(", "))
    }
}

/// The step in seconds to which these milliseconds are rounded, if they are.
pub(super) fn rounding_step_s(mut times_ms: Vec<u64>) -> Option<u64> {
    let count = times_ms.len();
    let is_step = |step_s: &u64| {
        let multiples = times_ms.iter().filter(|ms| ms.is_multiple_of(step_s * 1_000)).count();
        count >= ROUNDED_TIMES_MIN && multiples as f64 >= ROUNDED_SHARE_MIN * count as f64
    };
    let step_s = ROUNDING_STEPS_S.into_iter().find(is_step)?;
    times_ms.sort_unstable();
    times_ms.dedup();
    (times_ms.len() >= ROUNDED_VALUES_MIN).then_some(step_s)
}
