//! Stops, changes on the way, and rides for someone else.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Money, Point, VehicleJson};

/// A pickup, a stop or a destination, with its name.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WaypointJson {
    /// Latitude, −90 to 90.
    #[schema(minimum = -90, maximum = 90)]
    pub lat: f64,
    /// Longitude, −180 to 180.
    #[schema(minimum = -180, maximum = 180)]
    pub lon: f64,
    /// As in a `Point`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sure: bool,
    /// The place's name; may be empty.
    #[serde(default)]
    pub label: String,
}

impl WaypointJson {
    /// A position with a name.
    #[must_use]
    pub fn new(Point { lat, lon, sure }: Point, label: &str) -> Self {
        Self { lat, lon, sure, label: label.to_owned() }
    }

    /// The place's position.
    #[must_use]
    pub const fn point(&self) -> Point {
        Point { lat: self.lat, lon: self.lon, sure: self.sure }
    }
}

/// What the booker of a ride passes on to its passenger.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PassengerTextJson {
    /// The other fields in English sentences.
    pub text: String,
    /// The car, once it is known.
    pub vehicle: Option<VehicleJson>,
    /// The fare without waiting.
    pub fare: Option<Money>,
    /// Whether the car charges by its taximeter, so that `fare` is only an estimate.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub taximeter: bool,
    /// What the passenger tells the driver.
    pub boarding_code: String,
    /// The boarding code as 26 characters, which work while the booker's node is off.
    pub boarding_secret: Option<String>,
    /// A link that shows the car to anyone who opens it. Null before the ride is confirmed, and if no site takes it.
    pub live_link: Option<String>,
}

/// The route of a ride as it is in force, and its last change.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ItineraryJson {
    /// The number of stops, which a driver knows from the request on.
    pub stops: usize,
    /// When the passenger is ready, if a desk has booked the ride.
    pub pickup_at: Option<String>,
    /// The stops that the car had passed before the change in force. The fare includes them, and they precede `via`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier_stops: Vec<WaypointJson>,
    /// The stops, also those that are passed. A driver has them from boarding on.
    pub via: Vec<WaypointJson>,
    /// How many of them are passed.
    pub passed: usize,
    /// Whether the car is at the next one.
    pub at_stop: bool,
    /// The destination.
    pub to: Option<WaypointJson>,
    /// The fare without waiting.
    pub total: Option<Money>,
    /// False if the driver's node knows neither stops nor changes.
    pub supported: bool,
    /// Whether this node can ask for a change now.
    pub can_change: bool,
    /// Whether the ride is for someone else.
    pub for_passenger: bool,
    /// Whether there is a change file.
    pub has_proof: bool,
    /// Whether the car charges by its taximeter, so that all totals are estimates.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub taximeter: bool,
    /// The last change.
    pub change: Option<ChangeJson>,
}

/// A change that the rider has signed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ChangeJson {
    /// From 1.
    pub number: u8,
    /// `pending`, `accepted`, `declined` or `lapsed`.
    pub state: String,
    /// The changed ride's stops.
    pub via: Vec<WaypointJson>,
    /// The changed ride's destination; null once that is erased.
    pub to: Option<WaypointJson>,
    /// The fare of the whole ride with it, without waiting.
    pub total: Money,
    /// The total without the change.
    pub before: Money,
    /// Length of the whole ride.
    pub dist_m: u32,
    /// The changed ride's time.
    pub ride_time_ms: u32,
    /// For a driver who decides: its own estimate, if that is clearly higher.
    pub own_total: Option<Money>,
    /// For a driver who decides: whether it would be late for a promise.
    pub runs_into_promise: bool,
}

/// The rest of a ride. What is left out stays.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewRouteJson {
    /// The stops that are still ahead.
    #[schema(max_items = 3)]
    pub(crate) via: Option<Vec<WaypointJson>>,
    /// The destination.
    pub(crate) to: Option<WaypointJson>,
}

/// The rest of a ride, and what the rider signs for it.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ChangeRequestJson {
    /// The stops, as in the change's quote.
    #[schema(max_items = 3)]
    pub(crate) via: Option<Vec<WaypointJson>>,
    /// The destination, as in the change's quote.
    pub(crate) to: Option<WaypointJson>,
    /// The total that the user has seen, minor units.
    pub(crate) total: u64,
}

/// What a ride would cost with a change, by the agreed tariff.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChangeQuoteJson {
    /// The fare of the whole ride, without waiting.
    pub total: Money,
    /// The total without the change.
    pub before: Money,
    /// Length of the whole ride.
    pub dist_m: u32,
    /// The changed ride's time.
    pub ride_time_ms: u32,
    /// False if the driver's node takes no change. It can be sent as a message then.
    pub supported: bool,
}

/// How far a ride with stops is.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PassedJson {
    /// How many of its stops are passed.
    pub(crate) count: u8,
}
