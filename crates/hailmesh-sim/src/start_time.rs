//! When a run begins.

use hailmesh_types::Timestamp;

/// The length of a day.
pub const DAY_MS: i64 = 86_400_000;
/// The start of the first Monday of 1970, at which a run without dates begins.
pub const FIRST_MONDAY_MS: i64 = 4 * DAY_MS;

/// The wall clock at which every run begins: 2027-01-15 08:00 UTC.
pub(crate) const START_MS: u64 = 1_800_000_000_000;

/// Nodes are up this long before the first request, so that they know each other.
pub(crate) const WARM_UP_MS: u64 = 60_000;

/// What an exact clock shows at a time of the scenario.
pub fn timestamp(t_ms: u64) -> Timestamp {
    Timestamp::from_millis(START_MS + WARM_UP_MS + t_ms).unwrap_or(Timestamp::MIN)
}

/// How far a clock that shows `start_ms` at the start of a run is ahead of the simulated clocks.
pub fn lead_ms(start_ms: i64) -> i64 {
    start_ms - timestamp(0).as_millis().cast_signed()
}
