//! The time of day.

use hailmesh_rt::clock::SystemTime;
use hailmesh_types::Timestamp;

/// The time by the clock of the platform.
#[must_use]
pub fn now() -> Timestamp {
    let since = hailmesh_rt::clock::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    Timestamp::from_millis(u64::try_from(since.as_millis()).unwrap_or(0)).unwrap_or(Timestamp::MIN)
}
