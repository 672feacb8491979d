//! The route of a ride as its user sees it.

use hailmesh_types::{Duration, Money};
use hailmesh_wire::ChangeProof;

use crate::order::Waypoint;

/// Where a ride goes, and for how much. The default is that of a ride without an agreement.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Itinerary {
    /// How many stops the ride has. A driver knows that before it knows where they are.
    pub stops: usize,
    /// The stops that the car had passed before the change in force. The fare includes them, and they precede `via`.
    pub earlier_stops: Vec<Waypoint>,
    /// The stops in force, with those that are passed.
    pub via: Vec<Waypoint>,
    /// How many stops are behind the car.
    pub passed: usize,
    /// Whether the car is at the next stop.
    pub is_at_stop: bool,
    /// Whether the ride has a destination. A driver knows that before it knows where that is.
    pub has_destination: bool,
    /// The destination in force.
    pub to: Option<Waypoint>,
    /// The fare in force, without waiting.
    pub total: Option<Money>,
    /// Whether the car charges by its taximeter, so that all totals are estimates (P9.15).
    pub is_by_taximeter: bool,
    /// False if the driver's node knows neither stops nor changes.
    pub is_supported: bool,
    /// Whether this side can sign a change now.
    pub can_change: bool,
    /// Whether this rider has asked for the ride for someone else.
    pub is_for_passenger: bool,
    /// The last change.
    pub change: Option<ChangeView>,
    /// The proof of the change in force.
    pub proof: Option<ChangeProof>,
}

impl Itinerary {
    /// The stops that remain, and then the destination.
    pub fn ahead(&self) -> impl Iterator<Item = &Waypoint> {
        self.via.iter().skip(self.passed).chain(&self.to)
    }
}

/// A change that the rider has signed.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ChangeView {
    /// The change's number, counted from 1.
    pub number: u8,
    /// What has become of the change.
    pub state: ChangeState,
    /// The change's stops.
    pub via: Vec<Waypoint>,
    /// The change's destination, until that is erased.
    pub to: Option<Waypoint>,
    /// The fare of the whole ride, without waiting.
    pub total: Money,
    /// The fare without this change.
    pub before: Money,
    /// The length of the whole ride, metres.
    pub dist_m: u32,
    /// The expected time of the whole ride.
    pub ride_time: Duration,
    /// The total by the estimate of a driver who decides, if that is clearly higher.
    pub own_total: Option<Money>,
    /// Whether a driver who decides would be late for a booking that it has promised, or for its next ride.
    pub runs_into_promise: bool,
}

/// What has become of a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ChangeState {
    /// The driver has not answered.
    Pending,
    /// The change is in force.
    Accepted,
    /// The driver has said no.
    Declined,
    /// The bill or the end of the ride came first.
    Lapsed,
}

impl ChangeState {
    /// The state's stable name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Accepted => "accepted",
            Self::Declined => "declined",
            Self::Lapsed => "lapsed",
        }
    }
}
