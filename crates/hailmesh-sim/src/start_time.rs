//! When a run begins.

use hailmesh_types::Timestamp;

/// The wall clock at which every run begins: 2027-01-15 08:00 UTC.
pub(crate) const START_MS: u64 = 1_800_000_000_000;

/// Nodes are up this long before the first request, so that they know each other.
pub(crate) const WARM_UP_MS: u64 = 60_000;

/// What an exact clock shows at a time of the scenario.
pub(crate) fn timestamp(t_ms: u64) -> Timestamp {
    Timestamp::from_millis(START_MS + WARM_UP_MS + t_ms).unwrap_or(Timestamp::MIN)
}
