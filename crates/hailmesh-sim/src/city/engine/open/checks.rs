//! The checks of safety and service, with the application's cars and orders.

use hailmesh_market::RideId;
use hailmesh_types::Duration;
use hailmesh_wire::RideState;

use super::rides::RideLog;
use super::{ExternalId, OpenRun};
use crate::checker::{Car, Order, RestOfDrive, Violation};
use crate::start_time::WARM_UP_MS;

/// A car that is down and late by so much no longer counts as the car of an order, which should replace it.
const LOST_CAR_DELAY: Duration = Duration::from_mins(1);
/// An order whose cars fail in a row backs off exponentially between these times, milliseconds.
const BACKOFF_MIN_MS: u64 = 10_000;
const BACKOFF_MAX_MS: u64 = 20_000;

/// What the checks have found so far. Times count from the opening.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Findings {
    /// Broken guarantees.
    pub violations: Vec<Violation>,
    /// Riders who could have been served better.
    pub service_faults: Vec<Violation>,
    /// Agreements that both sides have come to hold.
    pub agreements: u64,
    /// A hash of all that has happened, as hexadecimal digits.
    pub trace: String,
    /// The stories of the application's rides that a failure is likely about.
    pub stories: String,
}

/// An order of the application that is not over.
pub(super) struct OpenOrder {
    /// The ride that it follows now.
    ride: RideId,
    placed_ms: u64,
    /// How many of its rides and searches have ended before that one.
    earlier_rides: u32,
}

impl OpenOrder {
    /// How long the order may wait before its next search, once its present ride has failed.
    fn backoff_ms(&self) -> u64 {
        (BACKOFF_MIN_MS * (2_u64.pow(self.earlier_rides.min(16)) / 2)).min(BACKOFF_MAX_MS)
    }
}

impl OpenRun {
    /// Says which ride an order follows now; none once the order is over.
    pub fn observe_order(&mut self, id: ExternalId, key: String, ride: Option<RideId>) {
        let Some(ride) = ride else {
            self.open_orders.remove(&(id, key));
            return;
        };
        let new = OpenOrder { ride, placed_ms: self.now_ms, earlier_rides: 0 };
        let order = self.open_orders.entry((id, key)).or_insert(new);
        order.earlier_rides += u32::from(std::mem::replace(&mut order.ride, ride) != ride);
    }

    /// The ride of each order whose passenger has not boarded, and the milliseconds since that order was placed.
    pub fn waiting_orders(&self) -> impl Iterator<Item = (RideId, u64)> {
        let is_waiting = |id, ride| self.ride_state(id, ride) != Some(RideState::InProgress);
        let waiting = self.open_orders.iter().filter(move |((id, _), order)| is_waiting(*id, order.ride));
        waiting.map(|(_, order)| (order.ride, self.now_ms - order.placed_ms))
    }

    /// Runs the checks of service if they are due.
    pub(super) fn check_service(&mut self, at_ms: u64) {
        let engine = &self.engine;
        let Some(service) = engine.service.as_ref().filter(|_| engine.is_look_due(at_ms)) else { return };
        let cars = self.nodes.iter().filter_map(|node| {
            let (terms, cell, has_taximeter) = service.terms.get(&node.host)?.clone();
            let car = Car {
                at: node.odometer.at,
                terms,
                has_taximeter,
                cell,
                is_idle: engine.has_live_offer(node.host) && !node.odometer.has_passenger,
                finishing: None,
                rest_of_drive: RestOfDrive::none(node.odometer.at),
                is_bound: engine.checker.bookings.is_bound(node.host),
                reachable_ms: node.link.reachable_ms(),
            };
            Some((node.host, car))
        });
        let cars = cars.collect();
        let is_open = |log: &RideLog| log.entered.last().is_some_and(|(state, _)| state.is_open());
        self.watched.retain(|key| self.rides.get(key).is_some_and(is_open));
        self.watched.extend(self.open_orders.iter().map(|((id, _), order)| (*id, order.ride)));
        let waiting = |&(id, ride): &_| self.waiting_order(id, ride, self.rides.get(&(id, ride))?);
        let orders = self.watched.iter().filter_map(waiting).collect();
        self.engine.check_service(&self.shards, at_ms, cars, orders);
    }

    /// The order of a ride whose passenger still waits. An order with a key waits also between two rides, after its
    /// backoff.
    fn waiting_order(&self, id: ExternalId, ride: RideId, log: &RideLog) -> Option<Order> {
        let order = log.order.as_ref()?;
        let node = &self.nodes[id.0];
        let (state, entered_ms) = *log
            .entered
            .last()
            .filter(|(state, _)| !matches!(state, RideState::InProgress | RideState::Completed))?;
        let follower = self.open_orders.values().find(|order| order.ride == ride);
        let is_followed = follower.is_some();
        if state.is_over() && follower.is_some_and(|order| self.now_ms < entered_ms + order.backoff_ms()) {
            return None;
        }
        let is_current = log.open_state(node.link.connected_ms).is_some();
        let is_late = log
            .view
            .as_ref()
            .and_then(|view| view.late_at)
            .is_some_and(|at| self.now() > at + LOST_CAR_DELAY);
        let has_listened =
            self.now_ms.saturating_sub(node.link.reachable_ms()) > LOST_CAR_DELAY.as_millis().into();
        let is_lost = |car: &u32| is_followed && is_late && has_listened && self.engine.down.contains(car);
        let car = log.bound.and_then(|agreement| self.engine.service.as_ref()?.cars.get(&agreement).copied());
        let placed_ms = log.entered.first()?.1;
        ((is_followed || is_current) && self.contains(order.from.0)).then(|| Order {
            is_congested: false,
            host: node.host,
            placed_ms,
            first_placed_ms: follower.map_or(placed_ms, |order| order.placed_ms.min(placed_ms)),
            request: order.clone(),
            allows_taximeter: order.allows_taximeter,
            parallel_id: log.own_host,
            reachable_ms: node.link.reachable_ms(),
            car: car.filter(|car| !is_lost(car)),
            awaited: None,
            signed_tariff: log.view.as_ref().and_then(|view| view.tariff),
            waits_for: None,
        })
    }

    /// Counts something that a node has done as a violation.
    pub fn violate(&mut self, id: ExternalId, property: &'static str, what: &str) {
        self.engine.checker.now_ms = self.now_ms;
        self.engine.checker.violation(property, format!("{}: {what}", self.nodes[id.0].name));
    }

    /// Counts a panic in one of the application's tasks as a violation.
    pub fn note_panic(&mut self, message: &str) {
        self.engine.checker.now_ms = self.now_ms;
        self.engine.checker.violation("panic", format!("a task has {message}"));
    }

    /// What the checks have found so far.
    #[must_use]
    pub fn findings(&self) -> Findings {
        let since_opening = |violation: &Violation| Violation {
            at_ms: violation.at_ms.saturating_sub(WARM_UP_MS),
            what: self.nodes.iter().fold(violation.what.clone(), |what, node| {
                what.replace(&format!("host {} ", node.host), &format!("{} ", node.name))
            }),
            ..*violation
        };
        let engine = &self.engine;
        Findings {
            violations: engine.checker.violations.iter().map(since_opening).collect(),
            service_faults: engine
                .service
                .iter()
                .flat_map(|log| &log.checks.violations)
                .map(since_opening)
                .collect(),
            agreements: engine.checker.bookings.firm(),
            trace: engine.trace.finalize().to_string(),
            stories: self.stories_around(self.now_ms),
        }
    }
}
