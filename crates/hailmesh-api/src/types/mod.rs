//! The JSON of the API.
//!
//! Server and clients use the same structs. The server refuses unknown fields in requests.
//! Answers may gain fields, and clients ignore those they do not know.

mod accessors;
mod actions;
mod app;
mod bookings;
mod coop;
mod details;
mod directions;
mod extended;
mod history;
mod itinerary;
mod message;
mod money;
mod notes;
mod offer;
mod routes;
mod state;
mod steps;

use std::collections::BTreeMap;

use hailmesh_types::Place;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

pub use actions::{
    AcceptQuery, BoardJson, CancelQuery, CompleteJson, CounterJson, DisputeJson, DisputedJson, EnRouteJson,
    RateJson, ReceiptJson,
};
pub use app::{
    DistrictJson, HoursJson, JoinJson, JoinedJson, LinkJson, LinkRequestJson, MapJson, MeJson, OnlineJson,
    PlaceJson, PlacesJson, PlacesQuery, PointQuery, SavedPlaceJson, SessionJson, SessionsJson, StreetJson,
};
pub(crate) use app::{MapCentre, NextRound, SearchQuery, TileQuery};
pub use bookings::*;
pub use coop::*;
pub use details::{AreaJson, BillJson, CarAreaJson, RideDetailsJson};
pub(crate) use directions::RouteStep;
pub(crate) use extended::Extended;
pub use history::{EraseQuery, ErasedJson, ExportJson, ExportQuery};
pub use itinerary::*;
pub(crate) use message::*;
pub use money::*;
pub use notes::{
    AttendedQuery, DriverCardJson, MessageJson, MessagesJson, OwnPayeeJson, PaidJson, PayeeJson, PaymentJson,
    PlaceLabelsJson, ReceivedJson, SayJson, TipJson,
};
pub use offer::{OfferQuery, OwnOfferJson, ProfileJson, TariffChangeJson, TariffJson, VehicleJson};
pub(crate) use routes::{DirectionsQuery, RouteEstimate};
pub use routes::{Fallback, RouteJson, RouteQuery};
pub use state::AdviceJson;
pub(crate) use state::StateFields;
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

/// The position of this node, and whether the other side of a firm ride may see it.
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
    /// For riders: whether the driver of the firm ride sees the position.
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

/// The rider, shown to the driver once the ride is firm.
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
    /// When.
    pub at: String,
    /// What.
    pub what: String,
    /// What the user can do about it.
    pub hint: String,
}

/// The state of the marketplace of this node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct StateJson {
    /// The state includes every event up to this one; continue with `Last-Event-ID`.
    pub as_of_event: u64,
    /// `free`, `held`, `firm`, `idle`, `shopping`, `committed`, `offline`.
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
    /// Most offers in the answer; 50 by default, at most 500.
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
    /// Time since it was issued.
    pub age_ms: u64,
    /// Time until it expires.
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

/// A ride whose fare is asked for.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct QuoteRequestJson {
    /// The pickup.
    pub from: Point,
    /// The destination; without it the ride is metered, and the fares are caps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<Point>,
    /// Class of vehicle; the default is standard.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<String>,
    /// Seats needed; the default is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 16)]
    pub seats: Option<u8>,
    /// Features required.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub features: Vec<String>,
    /// The longest time to the pickup; the default is 30 min, or the setting of the node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 60000, maximum = 7200000)]
    pub pickup_within_ms: Option<u32>,
}

/// The fares of a ride with each car that this node would ask.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct QuotesJson {
    /// The quotes, in the order in which the node would ask: by fare and time to the
    /// pickup.
    pub items: Vec<QuoteJson>,
    /// The currency of an amount without one: that of the rider, or that of all the cars.
    /// Null if neither is known.
    pub currency: Option<String>,
    /// Why the node would not ask the others.
    pub explain: ExplainJson,
    /// Why the ride is estimated by the straight line. Null if it is by road, or has no destination.
    #[serde(default)]
    pub fallback: Option<Fallback>,
}

/// The quote of a car.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct QuoteJson {
    /// The driver's key.
    pub driver: String,
    /// The fare by the signed tariff, before waiting: exactly the fare of an agreement.
    pub fare: Money,
    /// The tariff, with the price of waiting and the fees.
    pub tariff: TariffJson,
    /// Estimated time to the pickup.
    pub eta_ms: u64,
    /// `auto` or `ask`.
    pub accept: String,
    /// Estimated length of the ride.
    pub dist_m: u32,
    /// Estimated time of the ride.
    pub ride_time_ms: u64,
}

/// A request for a ride.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RideRequestJson {
    /// The pickup.
    pub from: Point,
    /// The destination; without it the ride is metered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<Point>,
    /// The highest fare, waiting included, that the node pays without asking the user,
    /// minor units of `currency`. The default is the usual fare of such a ride, and a
    /// quarter more for waiting.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_fare: Option<u64>,
    /// Currency of `max_fare`; the node does not ask cars with another one. It may be left out
    /// if a quote for this ride names a `currency`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// The longest time to the pickup, from now on. By default each car may take 30 min, or
    /// the setting of the node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 60000, maximum = 7200000)]
    pub pickup_within_ms: Option<u32>,
    /// Class of vehicle; the default is standard.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<String>,
    /// Seats needed; the default is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 16)]
    pub seats: Option<u8>,
    /// Features required.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub features: Vec<String>,
    /// The key of the driver to ask first, from a quote.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver: Option<String>,
    /// How long to search; the default is 30 s, at most 10 min.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1000, maximum = 600000)]
    pub patience_ms: Option<u32>,
    /// Whether to gossip a rider offer when no driver accepts at first; the default is
    /// true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open: Option<bool>,
    /// Whether to change to a nearer car that costs no more, while the first one is on its way and
    /// leaving it is free. The default is true, and false with a `driver`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change_car: Option<bool>,
    /// Name of the passenger; only the chosen driver sees it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// Telephone number; only the chosen driver sees it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub phone: String,
    /// A note; only the chosen driver sees it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub note: String,
}

impl RideRequestJson {
    /// A request for a ride from here, with defaults for the rest.
    #[must_use]
    pub fn at(from: Point) -> Self {
        Self {
            from,
            to: None,
            max_fare: None,
            currency: None,
            pickup_within_ms: None,
            class: None,
            seats: None,
            features: Vec::new(),
            driver: None,
            patience_ms: None,
            open: None,
            change_car: None,
            name: String::new(),
            phone: String::new(),
            note: String::new(),
        }
    }
}

/// Rides, newest first.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct RidesJson {
    /// The rides.
    pub items: Vec<RideSummary>,
    /// The `before` of the next page; null on the last one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// A ride in a list.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct RideSummary {
    /// Its id on this node; the other side has another one.
    pub ride_id: String,
    /// The name that both sides use for it, such as `amber-otter`, once they know of each
    /// other. Two rides of a node may have the same name.
    pub name: Option<String>,
    /// `driver` or `rider`: the role of this node.
    pub role: String,
    /// The state.
    pub state: String,
    /// `driver` or `rider`: the side whose user cancelled it, if it is `cancelled`.
    pub cancelled_by: Option<String>,
    /// The other side's signing key.
    pub counterparty: Option<String>,
    /// The id of the agreement that both have signed.
    pub agreement: Option<String>,
    /// Agreed fare or cap.
    pub fare: Option<Money>,
    /// What the ended ride cost, as far as the rider has signed it: the final fare, or the fee
    /// for cancelling it.
    #[serde(default)]
    pub cost: Option<Money>,
    /// What only the driver of the ended ride has signed.
    #[serde(default)]
    pub claimed: Option<Money>,
    /// Whether a side disputes it.
    #[serde(default)]
    pub disputed: bool,
    /// When it began, milliseconds since 1970.
    pub created_ms: u64,
}

/// A ride with all data that its user may see.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct RideJson {
    /// The same data as in a list.
    #[serde(flatten)]
    pub summary: RideSummary,
    /// Every state of the ride, oldest first.
    pub history: Vec<StepJson>,
    /// When it began.
    pub created: String,
    /// The final fare of the driver.
    pub total: Option<Money>,
    /// Why the user has to decide on the final fare.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub doubt: Option<String>,
    /// What the two sides dispute. A declined bill is settled once the rider has signed a fare.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub disputes: Vec<DisputedJson>,
    /// The driver's binding tariff, with the price of waiting and the fees.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tariff: Option<TariffJson>,
    /// Remaining time to the pickup; null once the car is there.
    pub eta_ms: Option<u64>,
    /// Time from the first request until the ride was firm.
    pub settle_ms: Option<u64>,
    /// Number of drivers asked.
    pub asked: u32,
    /// What the rider tells the driver: six digits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub boarding_code: Option<String>,
    /// The same as 26 characters, for a QR code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub boarding_secret: Option<String>,
    /// Exact pickup. A driver sees it half a second after the ride is firm, when that is `en_route`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pickup: Option<Point>,
    /// Exact destination.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drop: Option<Point>,
    /// The rider, for the driver.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contact: Option<ContactJson>,
    /// The vehicle, for the rider.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vehicle: Option<VehicleJson>,
    /// The last position of the other side.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen_at: Option<Point>,
    /// When the other side was there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen: Option<String>,
    /// Whether the other side sees the position of this node (P8.10).
    #[serde(default)]
    pub sharing: bool,
    /// Whether the node of the other side does not answer now, during an agreed ride.
    #[serde(default)]
    pub silent: bool,
    /// Whether a relay carries what the two nodes say, during an agreed ride.
    #[serde(default)]
    pub relayed: bool,
    /// Whether there is a receipt.
    pub has_receipt: bool,
    /// The fee of cancelling now.
    pub cancel_fee: Option<Money>,
    /// From then on a car that is not there is late, and its rider cancels for nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub late_at: Option<String>,
    /// Why the search found no driver, if so.
    pub no_match: Option<NoMatchJson>,
    /// The request of the rider, while the user of this driver decides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wanted: Option<WantedJson>,
    /// The next step of this node's user, if there is one.
    pub next: Option<NextJson>,
}

/// A change of a ride's state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StepJson {
    /// When.
    pub at: String,
    /// The new state.
    pub state: String,
    /// The reason, if it is not obvious.
    pub reason: Option<String>,
}

/// Why a search found no driver.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NoMatchJson {
    /// The offers in the book.
    #[serde(flatten)]
    pub explain: ExplainJson,
    /// Number of drivers asked.
    pub asked: u32,
    /// Their answers, by reason.
    pub answers: BTreeMap<String, u32>,
    /// The lowest fare that a driver proposed, if it is above the rider's limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub countered: Option<Money>,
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
    /// The addresses of its connections.
    pub addresses: Vec<String>,
    /// Its software, as the peer says.
    pub agent: Option<String>,
    /// How long it has been connected.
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
    /// Its multiaddress, or an invite line.
    pub address: String,
}

/// The invite line of this node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InviteJson {
    /// One line for `--bootstrap` on another machine.
    pub invite: String,
}

/// Tokens of lesser scope for other programs.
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
    /// Its name.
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
    /// When.
    pub at: String,
    /// The type of the event; the document has a schema for each.
    #[serde(rename = "type")]
    pub kind: String,
    /// The fields of this type: `ride_id`, `role`, `state`, `reason` of a ride, and so on.
    #[serde(flatten)]
    pub fields: BTreeMap<String, Value>,
}

/// The client was too slow for the stream: read `/v1/state` and continue from there.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LaggedJson {
    /// Number of lost events.
    pub missed: u64,
}
