//! What an office adds to the desk's own documents (P31.2, P31.9).

use serde::{Deserialize, Serialize};

use super::order::Place;
use super::status::BookingStatus;
use crate::text::Base64;

/// Where a node gets the [`DeskInfo`]. An office of an earlier release answers 404.
pub const DESK_PATH: &str = "/coop/desk";

/// Says that a co-op takes bookings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeskInfo {
    /// The town's, by its IANA name.
    pub time_zone: String,
}

/// The answer to a [`BookingQuestion`](super::BookingQuestion).
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct BookingAnswer {
    /// How the booking stands.
    #[serde(flatten)]
    pub status: BookingStatus,
    /// Whether the office will push its news.
    #[serde(default)]
    pub pushes: bool,
    /// Its ride, from when that is firm.
    #[serde(default)]
    pub ride: BookedRide,
}

/// What the desk's node knows of a booked ride.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct BookedRide {
    /// The name on the driver's card.
    pub driver_name: Option<String>,
    /// The driver's number.
    pub driver_phone: Option<String>,
    /// What is left of the drive to the pickup.
    pub eta_ms: Option<u32>,
    /// Where the car is.
    pub car_at: Option<Place>,
    /// What cancelling costs now, minor units.
    pub cancel_fee: Option<u64>,
    /// It boards the passenger even while the desk is off (P8.6).
    pub boarding_secret: Option<String>,
    /// See P29.6.
    pub live_link: Option<String>,
    /// The receipt, once the ride is over.
    pub receipt: Option<Base64>,
}
