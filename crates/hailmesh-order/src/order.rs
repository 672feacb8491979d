//! One order, as the journal holds it.

use hailmesh_market::{RideId, RideOrder};
use hailmesh_types::{Duration, Hash, PublicKey, Timestamp};
use hailmesh_wire::RideState;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::saved_trip::{SavedTrip, Terms};
use crate::status::{OrderReason, OrderState, OrderStatus};
use crate::stored;

/// The shortest search that a node begins.
const SEARCH_TIME_MIN: Duration = Duration::from_secs(1);
/// The longest search of an order. It begins the next one at once.
const SEARCH_TIME_MAX: Duration = Duration::from_mins(5);

/// The SHA-256 of a key, and that of the key with what it has ordered.
pub type Digests = [String; 2];

/// The SHA-256 of a text, such as a key.
pub fn digest(text: &str) -> Hash {
    Hash::from_bytes(Sha256::digest(text).into())
}

/// The digests of a key, and of what it has ordered.
pub fn digests(key: &str, ordered: &str) -> Digests {
    [digest(key), digest(&format!("{key}\n{ordered}"))].map(|digest| digest.to_string())
}

/// For whom an order looks for cars, and for how long.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OrderKind {
    /// One search, which is over with its first car.
    SingleSearch,
    /// The ride of the node's own user, as [`OrderOptions::is_personal`] describes it.
    Personal,
    /// A ride that a program has ordered for a passenger. It runs beside the node's other orders.
    Parallel,
}

/// An order, as the journal holds it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    /// The first ride.
    #[serde(with = "stored")]
    pub id: RideId,
    /// The caller's name for the order. A single search keeps only its digest.
    pub key: Option<String>,
    /// What finds the order by its key, and tells a repeated call from another order.
    pub digests: Option<Digests>,
    /// Places and names stay only while a car may have to be found.
    pub trip: Option<SavedTrip>,
    #[serde(with = "stored")]
    pub(crate) deadline: Timestamp,
    /// How far the order has come.
    pub state: OrderState,
    /// Why the order is searching again, or has failed.
    pub reason: Option<OrderReason>,
    /// The latest ride or search.
    #[serde(with = "stored")]
    pub ride: RideId,
    /// Whether a restart has ended the search.
    pub is_interrupted: bool,
    /// When the next search begins, if the ride is over.
    #[serde(with = "stored")]
    pub retry_at: Option<Timestamp>,
    /// Rides that have ended before their search ran out. Each doubles the backoff, which spares drivers.
    pub(crate) setbacks: u32,
    /// The order's other rides that have had a car, which may turn out to have the passenger.
    #[serde(default, with = "stored")]
    pub former_rides: Vec<RideId>,
    /// The drivers who have cancelled. The order does not ask them again.
    #[serde(default, with = "stored", rename = "cancelling_drivers")]
    pub(crate) lost_drivers: Vec<PublicKey>,
    /// What a repeated call is compared with.
    #[serde(flatten)]
    pub terms: Terms,
    /// What the caller has said beyond the trip.
    #[serde(default)]
    pub options: OrderOptions,
    /// Whether the key was cancelled before any order came under it.
    #[serde(default)]
    pub is_tombstone: bool,
}

/// What a caller says of an order beyond its trip.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderOptions {
    /// Whether the order is the ride of the node's own user. There is one at a time, and its deadline moves on for as
    /// long as the node follows a car. A car that falls silent near the pickup is replaced only once the user leaves it.
    /// The user signs every taximeter's sum, and no taximeter replaces an agreed fixed fare.
    pub is_personal: bool,
    /// Whether the caller has named no class, so that a large party may get a large car.
    pub is_class_open: bool,
}

impl Order {
    /// An order under a key. It looks for cars as long as its trip's patience and latest pickup allow.
    pub fn new(key: String, ride: RideId, trip: &RideOrder, options: OrderOptions) -> Self {
        let saved = SavedTrip::of(trip);
        let patience = trip.pickup_within.map_or(trip.patience, |within| within.min(trip.patience));
        let trip = RideOrder { patience, is_parallel: !options.is_personal, ..trip.clone() };
        let search = Self::single_search(ride, Some(digests(&key, &saved.identity())), Some(&trip));
        Self { key: Some(key), terms: Terms::of(&saved), options, ..search }
    }

    /// What stands for a key that was cancelled before any order came under it.
    pub fn tombstone(key: String, ride: RideId) -> Self {
        let empty = Self::single_search(ride, Some(digests(&key, "")), None);
        Self { key: Some(key), state: OrderState::Cancelled, is_tombstone: true, ..empty }
    }

    /// A single search. With its trip, it goes on after a restart until the trip's patience ends.
    pub fn single_search(ride: RideId, digests: Option<Digests>, trip: Option<&RideOrder>) -> Self {
        let time = trip.map_or(Duration::ZERO, |trip| trip.patience);
        Self {
            id: ride,
            key: None,
            digests,
            trip: trip.map(SavedTrip::of),
            deadline: ride.made().unwrap_or(Timestamp::MIN) + time,
            state: OrderState::Searching,
            reason: None,
            ride,
            retry_at: None,
            is_interrupted: false,
            setbacks: 0,
            former_rides: Vec::new(),
            lost_drivers: Vec::new(),
            terms: Terms::default(),
            options: OrderOptions::default(),
            is_tombstone: false,
        }
    }

    /// The kind, which follows from the fields that every release has stored.
    pub const fn kind(&self) -> OrderKind {
        match (&self.key, self.options.is_personal) {
            (None, _) => OrderKind::SingleSearch,
            (Some(_), true) => OrderKind::Personal,
            (Some(_), false) => OrderKind::Parallel,
        }
    }

    /// The digest of the order's key, or else of its id.
    pub fn row_key(&self) -> [u8; 32] {
        let of_key = self.digests.as_ref().and_then(|[key, _]| key.parse().ok());
        *of_key.unwrap_or_else(|| digest(&format!("\n{}", self.id))).as_bytes()
    }

    /// Whether the order follows this ride.
    pub fn has_ride(&self, ride: RideId) -> bool {
        self.ride == ride || self.former_rides.contains(&ride)
    }

    /// Whether the node still has to look after the order.
    pub fn is_open(&self) -> bool {
        match self.kind() {
            OrderKind::SingleSearch => self.state == OrderState::Searching,
            OrderKind::Personal | OrderKind::Parallel => !self.state.is_over(),
        }
    }

    /// What a caller sees; none for a single search or a tombstone.
    pub fn status(&self) -> Option<OrderStatus> {
        let Self { state, reason, ride, deadline, .. } = *self;
        let key = self.key.clone().filter(|_| !self.is_tombstone)?;
        let is_personal = self.kind() == OrderKind::Personal;
        Some(OrderStatus {
            key,
            state,
            reason,
            waits_for: None,
            delay: None,
            ride,
            deadline,
            is_personal,
            ignored_fields: Vec::new(),
        })
    }

    /// The state of the order's search, where the node does not know it.
    pub const fn search_state(&self) -> RideState {
        match self.state {
            OrderState::Searching => RideState::Requested,
            OrderState::Cancelled => RideState::Cancelled,
            _ => RideState::Expired,
        }
    }

    /// Ends the order at its caller's wish, once the node has ended its ride.
    pub fn cancel(&mut self) {
        self.enter(OrderState::Cancelled, None);
    }

    pub(crate) fn enter(&mut self, state: OrderState, reason: Option<OrderReason>) {
        self.state = state;
        self.reason = reason;
        if !self.is_open() || state == OrderState::InProgress {
            self.trip = None;
        }
    }

    /// Ends an order that can get no further car.
    pub fn give_up(&mut self) {
        match self.state {
            OrderState::InProgress => self.enter(OrderState::Completed, None),
            _ if self.reason == Some(OrderReason::Refused) => self.enter(OrderState::Failed, self.reason),
            _ => self.enter(OrderState::Failed, Some(OrderReason::NoCar)),
        }
    }

    /// The next search; none after the deadline.
    pub fn search(&self, now: Timestamp) -> Option<RideOrder> {
        self.search_beside_car(now).filter(|search| search.patience >= SEARCH_TIME_MIN)
    }

    /// The search for a sooner car than the agreed one, which the deadline does not end.
    pub(crate) fn search_beside_car(&self, now: Timestamp) -> Option<RideOrder> {
        let mut search = self.trip.as_ref()?.resumed(Duration::between(self.id.made()?, now))?;
        search.patience = Duration::between(now, self.deadline);
        self.prepare(&mut search);
        Some(search)
    }

    /// Whether the user is the passenger, and so can say whether it sits in a silent car.
    pub(crate) fn asks_about_silent_car(&self, is_for_passenger: bool) -> bool {
        self.kind() == OrderKind::Personal && !is_for_passenger
    }

    /// Makes a trip the search for the order's ride.
    pub fn prepare(&self, search: &mut RideOrder) {
        search.id = Some(self.ride);
        search.excluded_drivers.clone_from(&self.lost_drivers);
        search.asks_about_silent_car = self.asks_about_silent_car(search.is_for_passenger);
        search.asks_about_taximeter = self.kind() == OrderKind::Personal;
        search.takes_dearer_replacement = self.kind() != OrderKind::SingleSearch;
        if self.kind() != OrderKind::SingleSearch {
            search.is_parallel = self.kind() == OrderKind::Parallel;
            let whole_time = Duration::between(self.id.made().unwrap_or(Timestamp::MIN), self.deadline);
            search.patience = search.patience.min(whole_time).min(SEARCH_TIME_MAX);
        }
        if self.setbacks > 0 {
            search.first = None;
        }
    }
}
