//! One order, and what it does next.
//!
//! As at a co-op's desk, each step compares the order with what the node shows, and says what the node still has to
//! do. So a crash between any two steps needs no rule of its own.

use hailmesh_coop::booking::{ATTEMPT_INTERVAL_MIN, RideReport, SEARCH_TIME};
use hailmesh_node::market::codes::Reason;
use hailmesh_node::market::{Action, RideId, RideOrder, RideView, Role};
use hailmesh_node::wire::RideState;
use hailmesh_types::{Amount, Duration, Hash, Timestamp};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::saved_trip::SavedTrip;
use super::status::{OrderReason, OrderState, OrderStatus};
use super::stored;

/// The shortest search that a node begins.
const SEARCH_TIME_MIN: Duration = Duration::from_secs(1);
/// A car that is out of reach for so long after its arrival is replaced. Before that it may be leaving a garage with
/// its passenger.
const SILENCE_AT_PICKUP_MAX: Duration = Duration::from_secs(600);
/// A no-show ends an order only if the order has shown the arrival for so long. The node may have been down.
const ARRIVAL_NOTICE_MIN: Duration = Duration::from_secs(30);

/// The SHA-256 of a key, and that of the key with what it has ordered.
pub(super) type Digests = [String; 2];

pub(super) fn digest(text: &str) -> String {
    Hash::from_bytes(Sha256::digest(text).into()).to_string()
}

pub(super) fn digests(key: &str, ordered: &str) -> Digests {
    [digest(key), digest(&format!("{key}\n{ordered}"))]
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
    deadline: Timestamp,
    pub(super) state: OrderState,
    pub(super) reason: Option<OrderReason>,
    #[serde(with = "stored")]
    pub(super) ride: RideId,
    /// Whether a restart has ended the search.
    pub(super) is_interrupted: bool,
    /// When the next search begins, if the ride is over.
    #[serde(with = "stored")]
    retry_at: Option<Timestamp>,
    /// Rides that have ended before their search ran out. Each doubles the pause, which spares drivers.
    setbacks: u32,
    /// Why the order cancels its ride. It is stored first, or a restart would take that for the caller's doing.
    leaving: Option<OrderReason>,
    /// The last ride whose car the order has left.
    #[serde(with = "stored")]
    pub(super) replaced_ride: Option<RideId>,
    #[serde(with = "stored")]
    arrived_at: Option<Timestamp>,
    #[serde(skip)]
    silent_since: Option<Timestamp>,
}

/// What an order needs of its node.
pub(super) enum Step {
    /// An id for [`Order::begin_ride`].
    NewRide,
    /// This search, once the order is stored and it is its turn.
    Search(Box<RideOrder>),
    /// This action, once the order is stored.
    Execute(Box<Action>),
}

impl Order {
    /// An order whose deadline is the patience of its trip.
    pub(super) fn new(ride: RideId, digests: Option<Digests>, trip: Option<&RideOrder>) -> Self {
        let time = trip.map_or(Duration::ZERO, |trip| trip.request.patience);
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
            leaving: None,
            replaced_ride: None,
            arrived_at: None,
            silent_since: None,
        }
    }

    pub(super) fn is_open(&self) -> bool {
        if self.key.is_some() { !self.state.is_over() } else { self.state == OrderState::Searching }
    }

    pub(super) fn status(&self) -> Option<OrderStatus> {
        let Self { state, reason, ride, deadline, .. } = *self;
        Some(OrderStatus { key: self.key.clone()?, state, reason, ride, deadline })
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
            self.replaced_ride = None;
        }
    }

    pub(super) const fn begin_ride(&mut self, ride: RideId) {
        self.ride = ride;
        self.retry_at = None;
        self.leaving = None;
        self.arrived_at = None;
    }

    /// One step. `report` is that of the order's ride, if the node knows it.
    pub(super) fn advance(&mut self, now: Timestamp, report: Option<&RideReport>) -> Option<Step> {
        if let Some(report) = report.filter(|_| self.retry_at.is_none()) {
            if report.view.state.is_open() {
                self.take_state(now, report);
                return self.watch(now, report).map(Box::new).map(Step::Execute);
            }
            self.conclude(now, report);
            self.retry_at?;
        }
        // The node knows no search after a restart.
        let Some(search) = self.search(now) else {
            self.give_up();
            self.is_interrupted = report.is_none();
            return None;
        };
        match self.retry_at {
            Some(at) => (now >= at).then_some(Step::NewRide),
            None => Some(Step::Search(Box::new(search))),
        }
    }

    pub(super) fn give_up(&mut self) {
        match self.state {
            OrderState::InProgress => self.enter(OrderState::Completed, None),
            _ => self.enter(OrderState::Failed, Some(OrderReason::NoCar)),
        }
    }

    /// The next search; none after the deadline.
    fn search(&self, now: Timestamp) -> Option<RideOrder> {
        let mut search = self.trip.as_ref()?.resumed(Duration::between(self.id.made()?, now))?;
        self.prepare(&mut search);
        (search.request.patience >= SEARCH_TIME_MIN).then_some(search)
    }

    /// Makes a trip the search for the order's ride.
    pub(super) fn prepare(&self, search: &mut RideOrder) {
        search.id = Some(self.ride);
        if self.key.is_some() {
            search.request.patience = search.request.patience.min(SEARCH_TIME);
        }
        if self.setbacks > 0 {
            search.request.first = None;
        }
    }

    fn take_state(&mut self, now: Timestamp, RideReport { view, details, .. }: &RideReport) {
        let state = match view.state {
            RideState::Firm | RideState::EnRoute if view.vehicle.is_some() => OrderState::Firm,
            RideState::Arrived => OrderState::Arrived,
            RideState::InProgress => OrderState::InProgress,
            _ => OrderState::Searching,
        };
        // The node searches on by itself after one driver (P8.15, P8.16).
        let reason = match details.reasons.last() {
            Some(Some(Reason::DriverCancelled)) => Some(OrderReason::DriverCancelled),
            Some(Some(Reason::DriverSilent)) => Some(OrderReason::CarLost),
            _ => self.reason,
        };
        self.enter(state, reason.filter(|_| state == OrderState::Searching));
        self.arrived_at = (state == OrderState::Arrived).then(|| self.arrived_at.unwrap_or(now));
    }

    /// Ends a ride that leads nowhere, if that is free.
    fn watch(&mut self, now: Timestamp, report: &RideReport) -> Option<Action> {
        self.key.as_ref()?;
        let RideReport { view, details, .. } = report;
        let silence = report.count_silence(now, &mut self.silent_since);
        let is_silent_and_late = details.is_out_of_reach && view.late_at.is_some_and(|at| now > at);
        let is_overdue = report.is_overdue(now, view.created) && now < self.deadline;
        self.leaving = match view.state {
            RideState::Requested if now > self.deadline => Some(OrderReason::NoCar),
            RideState::Firm | RideState::EnRoute if is_silent_and_late || is_overdue => {
                Some(OrderReason::CarLost)
            }
            RideState::Arrived if silence >= SILENCE_AT_PICKUP_MAX => Some(OrderReason::CarLost),
            RideState::InProgress => {
                let ride_time = Duration::between(view.history.last()?.at, details.overdue_at?);
                return RideReport::is_abandoned(silence, ride_time).then_some(Action::EndAlone(view.ride));
            }
            _ => None,
        };
        self.leaving.map(|_| Action::CancelWithin(view.ride, Amount::ZERO))
    }

    /// The ride is over. So is the order, or it gets a time for its next search.
    fn conclude(&mut self, now: Timestamp, RideReport { view, details, .. }: &RideReport) {
        let why = details.reasons.last().and_then(Option::as_ref);
        let is_search_cancelled = view.state == RideState::Cancelled && view.no_match.is_some();
        let is_cancelled = is_search_cancelled || details.is_cancelled_by_user;
        let was_told = self.arrived_at.is_some_and(|at| now >= at + ARRIVAL_NOTICE_MIN);
        // A rider can claim a no-show too, of a car that has not arrived.
        let is_no_show = view.state == RideState::NoShow
            && (why == Some(&Reason::NoShowClaimed) || self.arrived_at.is_some());
        if view.state == RideState::Completed || details.has_boarded {
            self.enter(OrderState::Completed, None);
        } else if is_cancelled && self.leaving.is_none() {
            self.enter(OrderState::Cancelled, None);
        } else if is_no_show && was_told {
            self.enter(OrderState::Failed, Some(OrderReason::NoShow));
        } else if self.key.is_none() {
            self.give_up();
        } else {
            let has_run_out = view.no_match.is_some() && why != Some(&Reason::DriverCountered);
            let reason = match view.cancelled_by {
                _ if view.no_match.is_some() || !was_firm(view) => self.reason,
                _ if is_no_show => Some(OrderReason::NoShow),
                Some(Role::Driver) => Some(OrderReason::DriverCancelled),
                _ => Some(OrderReason::CarLost),
            };
            self.enter(OrderState::Searching, reason);
            self.replaced_ride = self.leaving.map(|_| view.ride).or(self.replaced_ride);
            self.retry_at = Some(if has_run_out { now } else { now + self.count_setback() });
        }
    }

    /// Returns the pause before the next search, which is none after the first setback.
    fn count_setback(&mut self) -> Duration {
        let factor = 2_u32.saturating_pow(self.setbacks) / 2;
        self.setbacks = self.setbacks.saturating_add(1);
        ATTEMPT_INTERVAL_MIN.saturating_mul(factor).min(SEARCH_TIME)
    }
}
