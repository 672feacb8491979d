//! The JSON of the API.
//!
//! Server and clients use the same structs. The server refuses unknown fields in requests.
//! Answers may gain fields, and clients ignore those they do not know.

mod accessors;
mod account;
mod actions;
mod app;
mod bookings;
mod coop;
mod details;
mod directions;
mod fleet;
mod heading;
mod history;
mod itinerary;
mod message;
mod money;
mod notes;
mod offer;
mod orders;
mod plan;
mod price;
mod problem;
mod rides;
mod routes;
mod state;
mod steps;

use std::collections::BTreeMap;

use hailmesh_types::Place;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

pub use account::{AccountJson, BalanceJson, MovementJson, SumJson, TotalJson};
pub use actions::{
    BoardJson, CancelQuery, CompleteJson, CounterJson, DisputeJson, DisputedJson, EnRouteJson, RateJson,
    ReceiptJson,
};
pub use app::{
    DistrictJson, HoursJson, JoinJson, JoinedJson, LinkJson, LinkRequestJson, MapJson, MeJson, OnlineJson,
    PlaceJson, PlacesJson, PointQuery, SavedPlaceJson, SessionJson, SessionsJson, StreetJson,
};
pub(crate) use app::{SearchQuery, TileQuery};
pub use bookings::*;
pub use coop::*;
pub use details::{AreaJson, BillJson, CarAreaJson, EarlierCarJson, HandoverJson, RideDetailsJson};
pub(crate) use directions::RouteStep;
pub use fleet::*;
pub(crate) use heading::NewHeadingJson;
pub use heading::{HeadingJson, OwnHeadingJson};
pub use history::{EraseQuery, ErasedJson, ExportJson, ExportQuery};
pub use itinerary::*;
pub(crate) use message::*;
pub use money::*;
pub use notes::{
    CorrectedPaymentJson, DriverCardJson, LateEntryJson, MessageJson, MessagesJson, OwnPayeeJson, PaidJson,
    PayeeJson, PaymentJson, PlaceLabelsJson, ReceivedJson, SayJson, TipJson,
};
pub use offer::{
    OfferQuery, OwnOfferJson, ProfileJson, TariffChangeJson, TariffJson, TariffPeriodJson, TariffPeriodsJson,
    VehicleJson,
};
pub use orders::*;
pub use plan::{AllOffersJson, FinishingCarJson, PlanJson, PlannedRideJson};
pub use price::{CorrectionJson, EndingJson, ListedRideJson, ListedRidesJson, OtherCarJson, PriceJson};
pub use problem::{Code, Problem};
pub use rides::*;
pub(crate) use routes::DirectionsQuery;
pub use routes::{Fallback, RouteJson};
pub use state::AdviceJson;
pub use steps::{NextJson, WantedJson};

/// A position in degrees.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({"lat": 40.758, "lon": -73.9855}))]
pub struct Point {
    /// Latitude, −90 to 90.
    #[schema(minimum = -90, maximum = 90)]
    pub lat: f64,
    /// Longitude, −180 to 180.
    #[schema(minimum = -180, maximum = 180)]
    pub lon: f64,
    /// Whether the position is certainly right. Otherwise the node refuses one whose
    /// latitude and longitude look exchanged.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sure: bool,
}

impl From<Place> for Point {
    fn from(Place { point, sure }: Place) -> Self {
        Self { lat: point.lat(), lon: point.lon(), sure }
    }
}

/// The position of this node, and whether the other side of a confirmed ride may see it.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({"lat": 40.758, "lon": -73.9855, "share": true}))]
pub struct PositionJson {
    /// Latitude, −90 to 90.
    #[schema(minimum = -90, maximum = 90)]
    pub lat: f64,
    /// Longitude, −180 to 180.
    #[schema(minimum = -180, maximum = 180)]
    pub lon: f64,
    /// Whether the position is certainly right, as in a `Point`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sure: bool,
    /// For riders: whether the driver of the confirmed ride sees the position.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub share: Option<bool>,
}

/// An amount of money.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(example = json!({"amount": 958, "currency": "USD"}))]
pub struct Money {
    /// Minor units, such as cents.
    pub amount: u64,
    /// ISO 4217.
    pub currency: String,
}

/// The rider, shown to the driver once the ride is confirmed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ContactJson {
    /// Name.
    pub name: String,
    /// Telephone number.
    pub phone: String,
    /// A note for the driver.
    pub note: String,
}

/// This node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct NodeJson {
    /// Version of the program.
    pub version: String,
    /// `driver`, `rider` or `relay`.
    pub role: String,
    /// Name of the network.
    pub network: String,
    /// libp2p peer id.
    pub peer_id: String,
    /// The key that signs now, hexadecimal.
    pub key: Option<String>,
    /// Multiaddresses the node listens on.
    pub listen: Vec<String>,
    /// Multiaddresses at which others have seen it.
    pub addresses: Vec<String>,
    /// How others reach it: `nowhere`, `this machine`, `this network`, `directly`, `through 1 relay`,
    /// `through 2 relays`, or `public address` until another node has dialled it.
    pub reachability: String,
    /// Why connections with others behind routers stay on relays, if they do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hindrance: Option<String>,
    /// Peers connected.
    pub peers: u64,
    /// Number of them that exchange gossip directly with this node.
    pub mesh_peers: u64,
    /// How long the node has had at least one peer.
    pub connected_ms: Option<u64>,
    /// How long the process has run.
    pub uptime_ms: u64,
    /// The kind of store that holds the journal.
    pub store: String,
    /// Whether the store works.
    pub store_healthy: bool,
    /// What others can link through the transport identity, if anything.
    pub transport_note: Option<String>,
    /// The last error.
    pub last_error: Option<ErrorJson>,
    /// Hints for the user.
    pub hints: Vec<String>,
}

/// An error of the node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ErrorJson {
    /// When the error happened.
    pub at: String,
    /// What.
    pub what: String,
    /// What the user can do about it.
    pub hint: String,
}

/// The state of the marketplace of this node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct StateJson {
    /// The state includes every event up to this one; continue with `Last-Event-ID`.
    pub as_of_event: u64,
    /// `free`, `held`, `firm`, `idle`, `shopping`, `committed`, `offline`, `relay`.
    pub state: String,
    /// The open or bound slot.
    pub slot: u64,
    /// The published offer of this node.
    pub offer: Option<OwnOfferJson>,
    /// Published cell of a driver, searched cell of a rider; H3 index. A token with the
    /// scope `read` does not get it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cell: Option<String>,
    /// Where many riders wait who are too far away to ask this free driver. A token with the scope `read` does not
    /// get it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub advice: Option<AdviceJson>,
    /// Live driver offers in the book.
    pub drivers: u64,
    /// Live rider offers in the book.
    pub riders: u64,
    /// Offers heard since the start.
    pub heard: u64,
    /// How many of them each admission step stopped.
    pub stopped: BTreeMap<String, u64>,
    /// Time since the last offer of another node.
    pub last_offer_ms: Option<u64>,
    /// Topics joined.
    pub topics: u64,
    /// Peers connected.
    pub peers: u64,
    /// Statements that still wait for an answer.
    pub outbox: u64,
    /// Keys banned.
    pub bans: u64,
    /// Why the node signs nothing, if that is so.
    pub halted: Option<String>,
    /// Rides that have not ended.
    pub rides: Vec<RideSummary>,
    /// Deprecated, and always absent: see `advice`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub busy_area: Option<AdviceJson>,
    /// How many times as long as by its map this node expects a drive to take (P14.10). The times that a driver tells
    /// its rider include this factor; those of `/v1/route` do not.
    #[serde(default = "unknown_pace")]
    #[schema(required)]
    pub pace: f64,
}

/// The default pace, for responses that omit it.
const fn unknown_pace() -> f64 {
    1.0
}

/// A search in the offer book.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct OffersQuery {
    /// `LAT,LON`; the default is the position of the node.
    pub near: Option<String>,
    /// Radius in metres.
    pub radius_m: Option<u32>,
    /// `drivers` (default) or `riders`.
    pub side: Option<String>,
    /// Class of vehicle.
    pub class: Option<String>,
    /// Least number of seats.
    #[param(minimum = 1, maximum = 16)]
    pub seats: Option<u8>,
    /// Maximum number of offers in the answer; 50 by default, at most 500.
    #[param(minimum = 1, maximum = 500)]
    pub limit: Option<u32>,
}

/// Offers in the book.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct OffersJson {
    /// Nearest first.
    pub items: Vec<OfferJson>,
    /// Why other offers are missing.
    pub explain: ExplainJson,
    /// What the user can do if there are none.
    pub hint: Option<String>,
}

/// An offer of another node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct OfferJson {
    /// The key that signed it.
    pub author: String,
    /// `driver` or `rider`.
    pub side: String,
    /// Published cell, H3 index.
    pub cell: String,
    /// The middle of the cell.
    pub centre: Point,
    /// Least distance from the place of the search to the cell.
    pub distance_min_m: u64,
    /// Greatest distance from the place of the search to the cell.
    pub distance_max_m: u64,
    /// Driving time over that distance; null for two hours or more.
    pub eta_ms: Option<u64>,
    /// Class of vehicle.
    pub class: String,
    /// Seats offered or wanted.
    pub seats: u8,
    /// Features offered or required.
    pub features: Vec<String>,
    /// `auto` or `ask`, of a driver.
    pub accept: Option<String>,
    /// The tariff, of a driver.
    pub tariff: Option<TariffJson>,
    /// The highest fare, of a rider.
    pub max_fare: Option<Money>,
    /// Time since the offer was issued.
    pub age_ms: u64,
    /// Time until the offer expires.
    pub expires_ms: u64,
}

/// Why a search skipped offers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ExplainJson {
    /// Offers in the search.
    pub heard: u64,
    /// Number of them within range.
    pub in_range: u64,
    /// Number of skipped offers, by reason.
    pub excluded: BTreeMap<String, u64>,
    /// Peers connected.
    pub peers: u64,
    /// Time since the last offer; null without any.
    pub last_offer_ms: Option<u64>,
    /// Distance of the nearest offer, in range or not.
    #[serde(default)]
    pub nearest_m: Option<u64>,
    /// The lowest fare that was skipped because of its amount or currency.
    #[serde(default)]
    pub passed_over: Option<Money>,
}

/// Peers connected.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PeersJson {
    /// The peers.
    pub items: Vec<PeerJson>,
}

/// A peer.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PeerJson {
    /// libp2p peer id.
    pub peer_id: String,
    /// The addresses of the peer's connections.
    pub addresses: Vec<String>,
    /// The peer's software, as the peer says.
    pub agent: Option<String>,
    /// How long the peer has been connected.
    pub connected_ms: u64,
    /// Whether the peer dialled.
    pub inbound: bool,
    /// Number of topics in which it exchanges gossip directly with this node.
    pub mesh_topics: u64,
}

/// A peer to dial.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AddPeerJson {
    /// The peer's multiaddress, or an invite line.
    pub address: String,
}

/// The invite line of this node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InviteJson {
    /// One line for `--bootstrap` on another machine.
    pub invite: String,
}

/// Returns tokens with narrower scopes for other programs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TokensJson {
    /// Allows reading.
    pub read: String,
    /// Allows the actions of a rider.
    pub ride: String,
    /// Allows the actions of a driver.
    pub drive: String,
}

/// The results of the diagnostics.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DiagnosticsJson {
    /// Whether there is no problem.
    pub ok: bool,
    /// All checks.
    pub checks: Vec<CheckJson>,
}

/// A check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CheckJson {
    /// The check's name.
    pub name: String,
    /// `ok`, `warning` or `failed`.
    pub result: String,
    /// The finding.
    pub detail: String,
    /// What the user can do, unless the result is ok.
    pub hint: Option<String>,
}

/// An answer without content.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DoneJson {}

/// An event, as in the `data` of the stream.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct EventJson {
    /// Rises by one from event to event.
    pub id: u64,
    /// When the event happened.
    pub at: String,
    /// The type of the event; the document has a schema for each.
    #[serde(rename = "type")]
    pub kind: String,
    /// The fields of this type: `ride_id`, `role`, `state`, `reason` of a ride, and so on.
    #[serde(flatten)]
    pub fields: BTreeMap<String, Value>,
}

/// The client was too slow, or the node has restarted: read `/v1/state` and continue from there.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LaggedJson {
    /// Number of lost events; 0 if unknown, as after a restart.
    pub missed: u64,
}
