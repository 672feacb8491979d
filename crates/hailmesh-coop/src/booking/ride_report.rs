//! How a ride is watched without a person: by a co-op's desk, and by the orders of a rider's node.

use hailmesh_market::{RideDetails, RideView};
use hailmesh_types::{Duration, PublicKey, Timestamp};

use super::times::minutes;

/// A car that is overdue by this long is replaced (P9.5).
const OVERDUE_MAX: Duration = minutes(10);
/// A ride whose car is out of reach from the pickup on ends so long after it should have.
const ABANDONED_TIME: Duration = minutes(60);

/// What a rider's node shows of a ride.
#[derive(Debug, Clone)]
pub struct RideReport {
    /// The ride.
    pub view: RideView,
    /// The warnings about the ride.
    pub details: RideDetails,
    /// The identity for which the co-op vouches, once a driver is bound.
    pub driver: Option<PublicKey>,
}

impl RideReport {
    /// For how long the car has been out of reach. The caller keeps `since` from one report to the next.
    pub fn count_silence(&self, now: Timestamp, since: &mut Option<Timestamp>) -> Duration {
        *since = self.details.is_out_of_reach.then(|| since.unwrap_or(now).min(now));
        Duration::between(since.unwrap_or(now), now)
    }

    /// Whether the car is so late for a passenger who is ready since `ready_at` that another should come.
    #[must_use]
    pub fn is_overdue(&self, now: Timestamp, ready_at: Timestamp) -> bool {
        self.view.late_at.is_some_and(|at| now > at.max(ready_at) + OVERDUE_MAX)
    }

    /// Whether a ride should end without its driver, who has been out of reach for so long.
    #[must_use]
    pub fn is_abandoned(silence: Duration, ride_time: Duration) -> bool {
        silence > ride_time.saturating_add(ABANDONED_TIME)
    }
}
