//! What a rider does about the order that the app shows: it orders, orders again, answers, and cancels.

use hailmesh_market::{Action, RideId};
use hailmesh_order::{Order, OrderReason};

use super::Phase;
use crate::city::host::Host;
use crate::city::shared::Shared;

/// How long a rider takes to order again after its own cancellation, milliseconds.
const REORDER_DELAY_MS: u64 = 1_000;
/// How long a rider reads why its order has ended, milliseconds.
const READING_MS: u64 = 5_000;
/// How long a rider takes to look at the app when that has a question, or calls a needless car, milliseconds.
const NOTICE_DELAY_MS: u64 = 30_000;

impl Host {
    fn open_order(&mut self) -> Option<&Order> {
        self.rider().orders.iter().rfind(|order| order.is_open())
    }

    /// Whether the app shows neither a ride nor an order that still looks for one.
    pub(super) fn needs_order(&mut self) -> bool {
        self.rider().ride.is_none()
            && self.open_order().is_none_or(|order| order.reason == Some(OrderReason::JournalRestored))
    }

    /// The rider orders with the patience that it has left, and tries again if its node refuses.
    pub(super) fn order_car(&mut self, shared: &Shared, at_ms: u64) {
        self.cancel_order(shared, at_ms);
        let Some(trip) = self.trip_at(shared, at_ms).filter(|_| self.market.is_some()) else { return };
        if self.open_order().is_some() || self.place_order(shared, at_ms, trip).is_none() {
            self.rider().act_by(at_ms + READING_MS);
        }
    }

    /// Cancels the open order, or else a ride that the node has kept without one.
    pub(super) fn cancel_order(&mut self, shared: &Shared, at_ms: u64) {
        if let Some(ride) = self.open_order().map(|order| order.ride).or(self.rider().ride) {
            self.cancel_ride(shared, at_ms, ride);
        }
    }

    /// The rider wants another car than its order has found, or on other terms.
    pub(super) fn replace_order(&mut self, shared: &Shared, at_ms: u64, ride: RideId) {
        self.cancel_ride(shared, at_ms, ride);
        self.rider().act_by(at_ms + REORDER_DELAY_MS);
    }

    /// The orders have taken their steps. A rider who waits turns to the ride that the app shows now.
    pub(super) fn see_order(&mut self, at_ms: u64) {
        if self.rider().mood == Phase::Waiting {
            let shown = self.open_order().map(|order| order.ride).or(self.rider().ride);
            let Some(market) = &self.market else { return };
            let is_open = market.ride_index().any(|(ride, state, _)| Some(ride) == shown && state.is_open());
            self.rider().ride = shown.filter(|_| is_open);
            if self.needs_order() {
                self.rider().act_by(at_ms + READING_MS);
            }
        }
        let wants_answer = self.is_asked_about_silent_car() || self.has_needless_order();
        let person = self.rider();
        person.notice_ms = wants_answer.then(|| person.notice_ms.unwrap_or(at_ms + NOTICE_DELAY_MS));
    }

    /// A rider at the kerb says that it is not in the silent car. One who no longer waits stops the search for another.
    pub(super) fn answer_app(&mut self, shared: &Shared, at_ms: u64) {
        self.rider().notice_ms = None;
        if self.has_needless_order() {
            self.cancel_order(shared, at_ms);
        } else if self.is_asked_about_silent_car()
            && let Some(ride) = self.rider().ride
        {
            self.execute(shared, at_ms, Action::Leave(ride));
        }
    }

    fn is_asked_about_silent_car(&mut self) -> bool {
        self.rider().mood == Phase::Waiting && self.rider().is_car_silent && self.open_order().is_some()
    }

    /// Whether the rider has got into a car or has given up, and its order has gone on to another.
    fn has_needless_order(&mut self) -> bool {
        let (mood, own) = (self.rider().mood, self.rider().ride);
        mood != Phase::Waiting
            && self.open_order().is_some_and(|order| Some(order.ride) != own || order.retry_at.is_some())
    }
}
