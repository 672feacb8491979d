//! One order, as the journal holds it.

use hailmesh_coop::booking::SEARCH_TIME;
use hailmesh_node::market::{RideId, RideOrder, RideView};
use hailmesh_node::orders::OrderKey;
use hailmesh_node::wire::RideState;
use hailmesh_types::{Duration, Hash, PublicKey, Timestamp};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::saved_trip::{SavedTrip, Terms};
use super::status::{OrderReason, OrderState, OrderStatus};
use super::stored;

/// The shortest search that a node begins.
const SEARCH_TIME_MIN: Duration = Duration::from_secs(1);

/// The SHA-256 of a key, and that of the key with what it has ordered.
pub(super) type Digests = [String; 2];

pub(super) fn digest(text: &str) -> Hash {
    Hash::from_bytes(Sha256::digest(text).into())
}

pub(super) fn digests(key: &str, ordered: &str) -> Digests {
    [digest(key), digest(&format!("{key}\n{ordered}"))].map(|digest| digest.to_string())
}

pub(super) fn was_firm(view: &RideView) -> bool {
    view.history.iter().any(|step| step.state == RideState::Firm)
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Order {
    /// The first ride.
    #[serde(with = "stored")]
    pub(super) id: RideId,
    /// None for a single search, which is over with its first car.
    pub(super) key: Option<String>,
    pub(super) digests: Option<Digests>,
    /// Places and names stay only while a car may have to be found.
    pub(super) trip: Option<SavedTrip>,
    #[serde(with = "stored")]
    pub(super) deadline: Timestamp,
    pub(super) state: OrderState,
    pub(super) reason: Option<OrderReason>,
    #[serde(with = "stored")]
    pub(super) ride: RideId,
    /// Whether a restart has ended the search.
    pub(super) is_interrupted: bool,
    /// When the next search begins, if the ride is over.
    #[serde(with = "stored")]
    pub(super) retry_at: Option<Timestamp>,
    /// Rides that have ended before their search ran out. Each doubles the pause, which spares drivers.
    pub(super) setbacks: u32,
    /// The order's other rides that have had a car, which may turn out to have the passenger.
    #[serde(default, with = "stored")]
    pub(super) former_rides: Vec<RideId>,
    /// The drivers who have cancelled. The order does not ask them again.
    #[serde(default, with = "stored", rename = "cancelling_drivers")]
    pub(super) lost_drivers: Vec<PublicKey>,
    #[serde(flatten)]
    pub(super) terms: Terms,
    #[serde(default)]
    pub(super) options: OrderOptions,
    /// Whether the key was cancelled before any order came under it.
    #[serde(default)]
    pub(super) is_tombstone: bool,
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
    /// An order whose deadline is the patience of its trip.
    pub(super) fn new(ride: RideId, digests: Option<Digests>, trip: Option<&RideOrder>) -> Self {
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

    /// The digest of the order's key, or else of its id.
    pub(super) fn row_key(&self) -> OrderKey {
        let of_key = self.digests.as_ref().and_then(|[key, _]| key.parse().ok());
        *of_key.unwrap_or_else(|| digest(&format!("\n{}", self.id))).as_bytes()
    }

    pub(super) fn has_ride(&self, ride: RideId) -> bool {
        self.ride == ride || self.former_rides.contains(&ride)
    }

    pub(super) fn is_open(&self) -> bool {
        if self.key.is_some() { !self.state.is_over() } else { self.state == OrderState::Searching }
    }

    pub(super) fn status(&self) -> Option<OrderStatus> {
        let Self { state, reason, ride, deadline, .. } = *self;
        let key = self.key.clone().filter(|_| !self.is_tombstone)?;
        let is_personal = self.options.is_personal;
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
    pub(super) const fn search_state(&self) -> RideState {
        match self.state {
            OrderState::Searching => RideState::Requested,
            OrderState::Cancelled => RideState::Cancelled,
            _ => RideState::Expired,
        }
    }

    pub(super) fn enter(&mut self, state: OrderState, reason: Option<OrderReason>) {
        self.state = state;
        self.reason = reason;
        if !self.is_open() || state == OrderState::InProgress {
            self.trip = None;
        }
    }

    pub(super) fn give_up(&mut self) {
        match self.state {
            OrderState::InProgress => self.enter(OrderState::Completed, None),
            _ if self.reason == Some(OrderReason::Refused) => self.enter(OrderState::Failed, self.reason),
            _ => self.enter(OrderState::Failed, Some(OrderReason::NoCar)),
        }
    }

    /// The next search; none after the deadline.
    pub(super) fn search(&self, now: Timestamp) -> Option<RideOrder> {
        self.search_beside_car(now).filter(|search| search.patience >= SEARCH_TIME_MIN)
    }

    /// The search for a sooner car than the agreed one, which the deadline does not end.
    pub(super) fn search_beside_car(&self, now: Timestamp) -> Option<RideOrder> {
        let mut search = self.trip.as_ref()?.resumed(Duration::between(self.id.made()?, now))?;
        search.patience = Duration::between(now, self.deadline);
        self.prepare(&mut search);
        Some(search)
    }

    /// Whether the user is the passenger, and so can say whether it sits in a silent car.
    pub(super) const fn asks_about_silent_car(&self, is_for_passenger: bool) -> bool {
        self.options.is_personal && !is_for_passenger
    }

    /// Makes a trip the search for the order's ride.
    pub(super) fn prepare(&self, search: &mut RideOrder) {
        search.id = Some(self.ride);
        search.excluded_drivers.clone_from(&self.lost_drivers);
        search.asks_about_silent_car = self.asks_about_silent_car(search.is_for_passenger);
        search.asks_about_taximeter = self.options.is_personal;
        search.takes_dearer_replacement = self.key.is_some();
        if self.key.is_some() {
            search.patience = search.patience.min(SEARCH_TIME);
        }
        if self.setbacks > 0 {
            search.first = None;
        }
    }
}
