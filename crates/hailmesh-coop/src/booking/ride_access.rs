//! How the rider of a booking reads its ride on the desk's node, and acts in it (P31.14).

use std::collections::BTreeMap;

use hailmesh_market::RideId;
use hailmesh_types::Hash;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::{Complaint, text};

/// Where a rider sends a [`RideQuestion`].
pub const RIDE_PATH: &str = "/coop/booked-ride";

/// The resources below `/v1/rides/{id}` that a rider reads. The first is the ride itself.
pub const RIDE_PARTS: [&str; 10] = [
    "",
    "/details",
    "/itinerary",
    "/payment",
    "/live-link",
    "/messages",
    "/driver",
    "/receipt",
    "/change-proof",
    "/payment-proof",
];

/// One more resource, for a rider that [reads corrections](RideQuestion::reads_corrections).
pub const CORRECTION_PART: &str = "/correction-proof";

/// What a rider may do below `/v1/rides/{id}`. Cancelling goes through the booking, or the desk would send another car.
const RIDE_ACTIONS: [(&str, &str); 18] = [
    ("POST", "/accept"),
    ("POST", "/confirm-boarding"),
    ("POST", "/confirm-refund"),
    ("POST", "/correct"),
    ("POST", "/deny-boarding"),
    ("POST", "/decline"),
    ("POST", "/dispute"),
    ("POST", "/end"),
    ("POST", "/rate"),
    ("POST", "/tip"),
    ("POST", "/messages"),
    ("POST", "/change-quote"),
    ("POST", "/change"),
    ("POST", "/change-message"),
    ("POST", "/passenger-text"),
    ("PUT", "/passed"),
    ("PUT", "/live-link"),
    ("DELETE", "/live-link"),
];

/// Asks how a booked ride stands, after an action or a complaint if there is one.
#[derive(Serialize, Deserialize)]
#[non_exhaustive]
pub struct RideQuestion {
    /// The secret of the booking.
    #[serde(with = "text")]
    pub secret: Hash,
    /// One of the booking's rides.
    #[serde(with = "text")]
    pub ride: RideId,
    /// The tags of the parts that the rider has, by path.
    #[serde(default)]
    pub known: BTreeMap<String, String>,
    /// What the rider does.
    pub action: Option<RideAction>,
    /// A complaint for the desk to sign and file. The desk adds the receipt.
    pub complaint: Option<Complaint>,
    /// Whether the rider keeps [`CORRECTION_PART`]. One that does not would be sent it again with every answer.
    #[serde(default)]
    pub reads_corrections: bool,
}

impl RideQuestion {
    /// Asks for every part of a ride, and does nothing.
    #[must_use]
    pub fn new(secret: Hash, ride: RideId) -> Self {
        Self { secret, ride, known: BTreeMap::new(), action: None, complaint: None, reads_corrections: true }
    }
}

/// A request to the API of the desk's node.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct RideAction {
    /// The HTTP method.
    pub method: String,
    /// The path below `/v1/rides/{id}`.
    pub path: String,
    /// The query, without its question mark.
    pub query: String,
    /// JSON, or nothing.
    pub body: String,
}

impl RideAction {
    /// A request without query and body.
    #[must_use]
    pub fn new(method: &str, path: &str) -> Self {
        Self { method: method.to_owned(), path: path.to_owned(), ..Self::default() }
    }

    /// Whether the desk passes the action on.
    #[must_use]
    pub fn is_allowed(&self) -> bool {
        RIDE_ACTIONS.contains(&(&self.method, &self.path))
    }
}

/// A response of the API of the desk's node.
#[derive(Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RideReply {
    /// The HTTP status.
    pub status: u16,
    /// The document. A file is `{file}`, in base 64.
    pub body: Map<String, Value>,
    /// Changes with the body.
    pub tag: String,
}

/// The answer to a [`RideQuestion`].
#[derive(Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RideAnswer {
    /// The response to the action.
    pub reply: Option<RideReply>,
    /// The parts that have changed, by path.
    pub parts: BTreeMap<String, RideReply>,
    /// Whether the ride has ended, and no changed part was left out for lack of room.
    pub is_over: bool,
    /// Whether the co-op has erased the ride's driver, so that the rider keeps no name or photograph either.
    #[serde(default)]
    pub is_driver_erased: bool,
}
