//! Queries to the offer book and their answers.

use hailmesh_market::Quote;
use hailmesh_market::Role;
use hailmesh_market::matching::Explain;
use hailmesh_types::{
    Amount, Bounds, Cell, Class, Currency, Duration, Features, GeoPoint, PublicKey, Seats, Tariff, Timestamp,
};
use hailmesh_wire::AcceptMode;

/// A search in the offer book.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SearchRequest {
    /// The centre of the search; without it the position of this node.
    pub near: Option<GeoPoint>,
    /// Leaves out offers that are certainly farther away than this, metres.
    pub radius_m: Option<u32>,
    /// The side whose offers are searched: drivers or riders.
    pub side: Role,
    /// Maximum number of results, 1 to 500.
    pub limit: usize,
    /// Only this class of vehicle.
    pub class: Option<Class>,
    /// Drivers with at least this many seats; riders who need at most this many.
    pub seats: Option<Seats>,
}

impl Default for SearchRequest {
    /// The 50 nearest drivers.
    fn default() -> Self {
        Self { near: None, radius_m: None, side: Role::Driver, limit: 50, class: None, seats: None }
    }
}

/// The result of a search.
#[derive(Debug, Clone, PartialEq)]
pub struct SearchAnswer {
    /// The offers found, the nearest first.
    pub items: Vec<SearchItem>,
    /// How many offers were heard, in range and excluded, with the reasons.
    pub explain: Explain,
    /// The number of connected peers.
    pub peers: usize,
    /// The time of the search.
    pub now: Timestamp,
    /// The problem that keeps this node from finding others, if the search found nothing
    /// because of it.
    pub hint: Option<String>,
}

/// An offer of another node.
#[derive(Debug, Clone, PartialEq)]
pub struct SearchItem {
    /// The key that signed the offer.
    pub author: PublicKey,
    /// Whether the offer is a driver's or a rider's.
    pub side: Role,
    /// The cell of the offer's author.
    pub cell: Cell,
    /// The bounds of the distance from the centre of the search to the offer's author.
    pub bounds: Bounds,
    /// Driving time over the distance to the offer's author; none for two hours or more.
    pub eta: Option<Duration>,
    /// Class of vehicle.
    pub class: Class,
    /// Seats offered or wanted.
    pub seats: Seats,
    /// Features offered or required.
    pub features: Features,
    /// The tariff of a driver.
    pub tariff: Option<Tariff>,
    /// Whether a driver's node or its user accepts requests.
    pub accept_mode: Option<AcceptMode>,
    /// The highest fare of a rider.
    pub max_fare: Option<(Amount, Currency)>,
    /// Milliseconds since the offer was issued.
    pub age_ms: u64,
    /// Milliseconds until the offer expires.
    pub expires_ms: u64,
}

/// The fares of a ride.
#[derive(Debug, Clone, PartialEq)]
pub struct QuoteAnswer {
    /// The quotes of the cars that this node would ask, in the order of asking.
    pub items: Vec<Quote>,
    /// Why this node would not ask the cars that have no quote.
    pub explain: Explain,
    /// The number of connected peers.
    pub peers: usize,
    /// The time of the answer.
    pub now: Timestamp,
}
