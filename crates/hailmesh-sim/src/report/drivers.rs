//! The figures of drivers who decide by hand.

use serde::{Deserialize, Serialize};

use super::figures::{count, ratio};
use crate::driver_model::DriverCounts;
use crate::outcome::RunOutcome;

/// What a run asked of its drivers, for each ride that led to a pickup; none without such a ride.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DriverFigures {
    /// The most drivers to whom a dispatcher offered a ride at once; none for nodes.
    pub offered_to: Option<u8>,
    /// Requests that came on a driver's screen.
    pub requests_shown_per_ride: Option<f64>,
    /// Yeses that led to no pickup.
    pub yeses_in_vain_per_ride: Option<f64>,
    /// Those of them after which the rider changed to another car.
    pub yeses_lost_to_changes_per_ride: Option<f64>,
}

impl DriverFigures {
    /// The figures of a run.
    #[must_use]
    pub fn of(run: &RunOutcome, counts: &DriverCounts) -> Self {
        let served = run.rides.iter().filter(|ride| ride.picked_up_ms.is_some()).count() as u64;
        let changes = run.rides.iter().map(|ride| u64::from(ride.changes)).sum();
        let per_ride = |n: u64| ratio(count(n), count(served), 3);
        Self {
            offered_to: counts.offered_to,
            requests_shown_per_ride: per_ride(counts.shown),
            yeses_in_vain_per_ride: per_ride(counts.yeses.saturating_sub(served)),
            yeses_lost_to_changes_per_ride: per_ride(changes),
        }
    }
}
