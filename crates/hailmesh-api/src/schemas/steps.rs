//! Requests that a driver decides on, and the next steps of users.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::Money;

/// A rider's request, for a driver who decides. Places are approximate until both have
/// agreed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct WantedJson {
    /// The fare without waiting; the greatest one when there is no destination.
    pub fare: Money,
    /// The fare by the driver's tariff; more than `fare` when the rider offers less.
    pub tariff_fare: Money,
    /// Seats needed.
    pub seats: u8,
    /// Time to the pickup.
    pub pickup_ms: u64,
    /// Length of the ride by road; null when the rider names no destination.
    pub dist_m: Option<u32>,
    /// Time under way.
    pub ride_time_ms: Option<u64>,
    /// Straight distance from the pickup to the destination, roughly.
    pub away_m: Option<u32>,
    /// Direction from the pickup to the destination, such as `north-east`; null when they
    /// are too close.
    pub towards: Option<String>,
    /// How long the rider waits for an answer.
    pub until: String,
    /// The area of the pickup. The scope `read` gets none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pickup_area: Option<super::AreaJson>,
}

/// The next step of this node's user in a ride.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NextJson {
    /// The operation of the ride for this step, the last part of its path: `arrive`,
    /// `board`, `complete`, `accept`, `receipt`. Null if the step needs no operation.
    pub action: Option<String>,
    /// The step as text.
    pub text: String,
}
