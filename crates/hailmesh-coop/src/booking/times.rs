//! The times of a booking (P31), and how they stand in JSON.

use hailmesh_market::matching::{Spot, StraightLine, TravelTime as _};
use hailmesh_types::{Cell, Duration, Timestamp};
use serde::{Deserialize as _, Deserializer, Serializer};

pub(super) const fn minutes(count: u32) -> Duration {
    Duration::from_secs(count * 60)
}

/// The earliest pickup of a booking ahead.
pub const LEAD_TIME_MIN: Duration = minutes(30);
/// The latest one.
pub const LEAD_TIME_MAX: Duration = minutes(30 * 24 * 60);
/// So long before the pickup both sides are reminded.
pub const REMINDER_LEAD_TIME: Duration = minutes(60);
/// So long before it, the member who has promised is online. The desk asks one that is not.
pub const HAIL_LEAD_TIME: Duration = minutes(20);
/// So long before it at the latest, the desk asks a member who is online, and has taken other rides until then. A
/// rider's node warns ten minutes before the pickup if no car is bound or sought.
pub(super) const LATE_HAIL_LEAD_TIME: Duration = minutes(11);
/// So long before it the desk gives that member up.
pub(super) const LATE_SEARCH_LEAD_TIME: Duration = minutes(9);
/// So long before it the desk asks any driver, if none has promised or that member has not answered.
pub(super) const SEARCH_LEAD_TIME: Duration = minutes(15);
/// A car that is there so soon after the booked time is on time.
pub const ON_TIME_TOLERANCE: Duration = minutes(5);
/// So long after it the desk gives up.
pub const LATE_MAX: Duration = minutes(15);
/// How long the desk searches for a caller, or after a car has fallen through.
pub const SEARCH_TIME: Duration = minutes(5);
/// The least time between two searches for a booking.
pub const ATTEMPT_INTERVAL_MIN: Duration = Duration::from_secs(10);
/// So long after its end a booking is erased.
pub const RETENTION_TIME: Duration = minutes(30 * 24 * 60);

/// The speed that plans assume: nobody knows tomorrow's traffic.
const PLANNING_SPEED: StraightLine = StraightLine { speed_kmh: 20 };
/// Longer drives are on faster roads.
const PLANNED_DRIVE_MAX: Duration = minutes(60);

pub(super) fn drive_between(from: Cell, to: Cell) -> Duration {
    PLANNING_SPEED.drive(Spot::Cell(from), Spot::Cell(to)).min(PLANNED_DRIVE_MAX)
}

pub(super) fn serialize<S: Serializer>(time: &Timestamp, out: S) -> Result<S::Ok, S::Error> {
    out.serialize_u64(time.as_millis())
}

pub(super) fn deserialize<'de, D: Deserializer<'de>>(input: D) -> Result<Timestamp, D::Error> {
    Timestamp::from_millis(u64::deserialize(input)?).map_err(serde::de::Error::custom)
}
