//! The orders of a rider's node, which it follows as `hailmesh-account` does. They are as durable as its journal.
//!
//! A real node also looks at its orders every few seconds. Here it skips the looks that cannot lead to a step.

use std::time::Duration;

use hailmesh_market::codes::Refusal;
use hailmesh_market::{Action, RideId, RideOrder};
use hailmesh_order::{
    LOOK_INTERVAL, Order, OrderOptions, Reports, RideReport, SearchRateLimiter, Step,
    leaves_nothing_to_cancel,
};

use crate::city::host::{Host, Person};
use crate::city::shared::Shared;

/// The rider's app names a class.
const OPTIONS: OrderOptions = OrderOptions { is_personal: true, is_class_open: false };

impl Host {
    /// Places a personal order. Returns its ride; none if the node is down, or refuses.
    pub(super) fn place_order(&mut self, shared: &Shared, at_ms: u64, mut trip: RideOrder) -> Option<RideId> {
        let ride = self.market.as_mut()?.new_ride_id(self.clock.reads(at_ms));
        let order = Order::new(ride.to_string(), ride, &trip, OPTIONS);
        order.prepare(&mut trip);
        self.rider().orders.push(order);
        if self.execute(shared, at_ms, trip.into()).is_none_or(|answer| answer.is_err()) {
            self.rider().orders.pop();
            return None;
        }
        self.note_ride_change(at_ms);
        Some(ride)
    }

    /// Cancels a ride together with the order that follows it. Returns whether the ride was still open.
    pub(super) fn cancel_ride(&mut self, shared: &Shared, at_ms: u64, ride: RideId) -> bool {
        let Some(answer) = self.execute(shared, at_ms, Action::Cancel(ride)) else { return false };
        if answer.as_ref().err().is_none_or(leaves_nothing_to_cancel) {
            let orders = self.rider().orders.iter_mut();
            orders.filter(|order| order.is_open() && order.ride == ride).for_each(Order::cancel);
            self.note_ride_change(at_ms);
        }
        answer.is_ok()
    }

    /// A node starts on an older copy of its journal only without its orders.
    pub(in crate::city) fn forget_orders(&mut self) {
        if let Person::Rider(person) = &mut self.person {
            person.orders.clear();
        }
    }

    /// The orders take their steps once the node has dealt with its present input.
    pub(super) fn note_ride_change(&mut self, at_ms: u64) {
        self.look_by(at_ms);
    }

    /// Takes the steps that are due. A node that is down takes them at its next start.
    pub(super) fn follow_orders(&mut self, shared: &Shared, at_ms: u64) {
        self.rider().look_ms = None;
        let mut place = 0;
        while place < self.rider().orders.len() {
            self.advance_order(shared, at_ms, place);
            place += 1;
        }
    }

    fn advance_order(&mut self, shared: &Shared, at_ms: u64, place: usize) -> Option<()> {
        let now = self.clock.reads(at_ms);
        loop {
            let (Some(market), Person::Rider(person)) = (&mut self.market, &mut self.person) else {
                return None;
            };
            let order = person.orders.get_mut(place)?;
            let views = order
                .former_rides
                .iter()
                .chain([&order.ride])
                .filter_map(|ride| market.ride_without_actions(*ride, now));
            let reports: Reports = views.map(|view| (view.ride, RideReport { view, driver: None })).collect();
            let step = order.advance(now, &reports);
            let next_at = match step {
                None => order.next_step_at(now, &reports, market.verdicts_hold_until(order.ride)),
                // The next look sees what has come of it.
                Some(_) => Some(now),
            };
            if order.is_open() {
                person.is_car_silent =
                    reports.get(&order.ride).is_some_and(|report| report.view.details.is_silent_near_pickup);
            }
            let endings = order.tidy_up(&reports);
            if let Some(Step::NewRide) = step {
                order.begin_ride(market.new_ride_id(now), &reports);
            }
            if let Some(next_at) = next_at {
                let look_ms = self.clock.when(next_at).max(at_ms + 1);
                self.look_by(self.look_from(look_ms));
            }
            for ending in endings {
                self.execute(shared, at_ms, ending);
            }
            let action = match step? {
                Step::NewRide => continue,
                Step::Search(_) if !self.rider().rate_limiter.take_turn(Duration::from_millis(at_ms)) => {
                    self.look_by(at_ms + SearchRateLimiter::INTERVAL.as_millis() as u64);
                    return None;
                }
                Step::Search(search) => Action::Order(search),
                Step::Execute(action) => *action,
            };
            let Err(Refusal::Busy { .. }) = self.execute(shared, at_ms, action)? else { return None };
            self.rider().orders.get_mut(place)?.give_up();
        }
    }

    /// The first of the node's regular looks that is not before a time.
    fn look_from(&self, at_ms: u64) -> u64 {
        self.started_ms + (at_ms - self.started_ms).next_multiple_of(LOOK_INTERVAL.as_millis().into())
    }

    fn look_by(&mut self, at_ms: u64) {
        let look_ms = &mut self.rider().look_ms;
        *look_ms = Some(look_ms.map_or(at_ms, |planned_ms| planned_ms.min(at_ms)));
    }
}
