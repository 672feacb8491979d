//! What a rider asks an office, and its answers (P31.1, P31.2).

use hailmesh_market::RideId;
use hailmesh_types::Hash;
use hailmesh_wire::prefixed;
use serde::{Deserialize, Serialize};

use super::alert::RaisedAlert;
use super::order::{Order, Place};
use super::status::{BookingState, BookingStatus};
use super::town_clock::TownClock;
use crate::text::{self, Base64};

/// Where a node gets the [`DeskInfo`].
pub const DESK_PATH: &str = "/coop/desk";

/// Says that a co-op takes bookings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeskInfo {
    /// The town's, by its IANA name.
    pub time_zone: String,
    /// The offsets of that zone by the desk's rules. A stored answer may lack them.
    #[serde(default)]
    pub offsets: TownClock,
}

/// Books a ride, asks how it stands, or cancels it. It can be repeated.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct BookingQuestion {
    /// Random, and the same in all questions about a booking.
    #[serde(with = "text")]
    pub secret: Hash,
    /// Read only if the desk does not know the booking.
    pub order: Order,
    /// Whether the rider cancels.
    #[serde(default)]
    pub cancel: bool,
    /// A push subscription as in P29.3, for the news.
    pub push: Option<serde_json::Value>,
    /// The state that the rider has last heard. A desk that was restored may not know it (P31.12).
    pub known: Option<BookingState>,
    /// Whether the rider will read the ride's messages and bills (P31.14).
    #[serde(default)]
    pub follows: bool,
}

impl BookingQuestion {
    /// The first question about a booking.
    #[must_use]
    pub const fn new(secret: Hash, order: Order) -> Self {
        Self { secret, order, cancel: false, push: None, known: None, follows: false }
    }

    /// The six digits. They follow from the secret, so a desk that has lost the booking gives the same again.
    pub(super) fn boarding_code(&self) -> String {
        let digest = prefixed("hailmesh-booking-code-v1", &[self.secret.as_bytes()]);
        let number = digest.iter().fold(0, |number, byte| (number * 256 + u32::from(*byte)) % 1_000_000);
        format!("{number:06}")
    }
}

/// The answer to a [`BookingQuestion`].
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
    /// What has changed around the booking, the oldest first.
    #[serde(default)]
    pub alerts: Vec<RaisedAlert>,
    /// The order, if a clerk has changed it.
    pub order: Option<Order>,
}

/// What the desk's node knows of a booked ride.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct BookedRide {
    /// The ride's id, if a driver was bound. A stored answer may lack it.
    #[serde(default, with = "text::option")]
    pub id: Option<RideId>,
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
    /// For a clerk, the file of the correction that is in force. A rider reads it as a part of the ride.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub correction: Option<Base64>,
    /// For a clerk, the payment file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment: Option<Base64>,
}
