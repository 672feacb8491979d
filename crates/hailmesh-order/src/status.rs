//! What a caller sees of an order.

use hailmesh_market::RideId;
use hailmesh_market::codes::WaitsFor;
use hailmesh_types::Timestamp;
use serde::{Deserialize, Serialize};

/// How far an order has come. After a car is lost, it is `Searching` again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum OrderState {
    /// The node looks for a car.
    Searching,
    /// A car is on its way.
    Firm,
    /// The car is at the pickup.
    Arrived,
    /// The passenger is on board.
    InProgress,
    /// The passenger has had the ride. Its sums may still change.
    Completed,
    /// The caller has cancelled the order, or its ride.
    Cancelled,
    /// The node has given up, for an [`OrderReason`].
    Failed,
}

impl OrderState {
    /// All states.
    pub const ALL: &[Self] = &[
        Self::Searching,
        Self::Firm,
        Self::Arrived,
        Self::InProgress,
        Self::Completed,
        Self::Cancelled,
        Self::Failed,
    ];

    /// Whether the node does nothing more for the order. A late proof of a boarding, or the rider's denial of one, can
    /// still correct the state.
    #[must_use]
    pub const fn is_over(self) -> bool {
        matches!(self, Self::Completed | Self::Cancelled | Self::Failed)
    }

    /// The state's word in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Searching => "searching",
            Self::Firm => "firm",
            Self::Arrived => "arrived",
            Self::InProgress => "in_progress",
            Self::Completed => "completed",
            Self::Cancelled => "cancelled",
            Self::Failed => "failed",
        }
    }
}

/// Why an order is searching again, or has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum OrderReason {
    /// The last driver has cancelled.
    #[error("the driver has cancelled")]
    DriverCancelled,
    /// The node has left the last car, which was silent or did not come.
    #[error("the car was silent, or did not come")]
    CarLost,
    /// No driver has agreed by the deadline.
    #[error("no car was found by the deadline")]
    NoCar,
    /// The driver says that the passenger did not come.
    #[error("the driver says that the passenger did not come")]
    NoShow,
    /// The rider has said that the passenger is not in the last car.
    #[error("the driver has taken another passenger")]
    WrongPassenger,
    /// Drivers refuse this node, because its passengers have kept cars for nothing (P20.2).
    #[error("drivers refuse this node for now, after rides that were not taken; a known customer is exempt")]
    Refused,
    /// The node has started on a moved or restored journal, and can sign nothing for the agreed car (P11.8).
    #[error("the journal was moved or restored: the agreed car may still come, and needs the long code")]
    JournalRestored,
}

impl OrderReason {
    /// The reason's word in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::DriverCancelled => "driver_cancelled",
            Self::CarLost => "car_lost",
            Self::NoCar => "no_car",
            Self::NoShow => "no_show",
            Self::WrongPassenger => "wrong_passenger",
            Self::Refused => "refused",
            Self::JournalRestored => "journal_restored",
        }
    }
}

/// An order at one moment.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct OrderStatus {
    /// The caller's name for the order.
    pub key: String,
    /// How far the order has come.
    pub state: OrderState,
    /// Why the order is searching again, or has failed.
    pub reason: Option<OrderReason>,
    /// What the order's search waits for, while it has no car. Beside a late car, it names a sooner one that needs
    /// consent to its higher fare. The feed does not tell of a change.
    pub waits_for: Option<WaitsFor>,
    /// How much later than promised a delayed car is expected. The feed does not tell of a change.
    pub delay: Option<hailmesh_types::Duration>,
    /// The latest ride or search. Another car may come with another ride.
    pub ride: RideId,
    /// Until when the node looks for cars.
    pub deadline: Timestamp,
    /// Whether the order is the ride of the node's own user.
    pub is_personal: bool,
    /// In the answer to a repeated order: the fields that differ from the first call, and were not applied.
    pub ignored_fields: Vec<String>,
}
