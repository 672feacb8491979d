//! The rule of a driver who is going somewhere (P32.6).

use hailmesh_types::{Cell, Duration, GeoPoint, Resolution, Timestamp};

use super::{DriverRule, Request, Surroundings};

/// How long a heading lasts without an arrival.
const HEADING_TTL: Duration = Duration::from_hours(2);
/// How much nearer to the goal a ride must end: in metres, and as a share of the way to the pickup and on board.
const GAIN_MIN_M: f64 = 1_000.0;
const GAIN_MIN_SHARE: f64 = 0.25;

/// Where a driver is going, for [`Action::Head`](crate::Action::Head). It holds only the goal's cell of 5 km², so no
/// answer can reveal more.
#[derive(Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Heading {
    goal: Cell,
    /// When it ends without an arrival.
    pub until: Timestamp,
    /// Whether the car goes offline at its end.
    pub goes_offline: bool,
}

impl Heading {
    /// A heading toward a place for two hours, after which the car stays online.
    #[must_use]
    pub fn toward(place: GeoPoint, now: Timestamp) -> Self {
        Self { goal: Cell::at(place, Resolution::TOPIC), until: now + HEADING_TTL, goes_offline: false }
    }

    /// The middle of the goal's cell.
    #[must_use]
    pub fn goal(&self) -> GeoPoint {
        self.goal.centre()
    }

    /// Whether a car at this place has arrived.
    #[must_use]
    pub fn is_reached_at(&self, place: GeoPoint) -> bool {
        Cell::at(place, self.goal.resolution()) == self.goal
    }
}

impl DriverRule for Heading {
    fn takes(&self, request: &Request, around: &Surroundings<'_>) -> bool {
        let Some(destination) = request.destination else { return false };
        let gain_m = around.here().distance_m(self.goal()) - destination.distance_m(self.goal());
        let driven_m = around.here().distance_m(request.pickup) + f64::from(request.dist_m);
        gain_m >= GAIN_MIN_M.max(GAIN_MIN_SHARE * driven_m)
    }
}

/// The goal is often the driver's home, and stays out of logs.
impl std::fmt::Debug for Heading {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Heading").field("until", &self.until).finish_non_exhaustive()
    }
}
