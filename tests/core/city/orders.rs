//! When an order begins its next search.

use hailmesh_market::codes::Reason;
use hailmesh_market::{RideId, RideOrder, RideView};
use hailmesh_order::{Order, OrderKind, OrderOptions, Reports, RideReport, Step};
use hailmesh_types::{Duration, GeoPoint, Timestamp};
use hailmesh_wire::RideState;

const SECOND: Duration = Duration::from_secs(1);

/// An order with its clock.
struct Wait {
    order: Order,
    now: Timestamp,
}

impl Wait {
    fn new(options: OrderOptions) -> Self {
        let now = Timestamp::from_millis(1_800_000_000_000).unwrap();
        let mut trip = RideOrder::new(GeoPoint::from_degrees(40.0, -74.0).unwrap(), None);
        trip.patience = Duration::from_hours(2);
        Self { order: Order::new("a".to_owned(), RideId::new(now, 0), &trip, options), now }
    }

    /// The order's ride ends now, after these states.
    fn end(&self, states: [RideState; 2], reason: Option<Reason>) -> Reports {
        let mut view = RideView::of_ended_search(self.order.ride, states[1]);
        view.history =
            states.map(|state| hailmesh_market::Step { at: self.now, state, reason: reason.clone() }).into();
        Reports::from([(view.ride, RideReport { view, driver: None })])
    }

    /// Loses a car after so many seconds, and returns the seconds until the next search.
    fn lose_car(&mut self, after_s: u32) -> u32 {
        self.now = self.now + SECOND.saturating_mul(after_s);
        self.pause_s(&self.end([RideState::Firm, RideState::Cancelled], None))
    }

    fn pause_s(&mut self, reports: &Reports) -> u32 {
        let mut pause_s = 0;
        while !matches!(self.order.advance(self.now, reports), Some(Step::NewRide)) {
            assert!(self.order.is_open());
            (self.now, pause_s) = (self.now + SECOND, pause_s + 1);
        }
        self.order.begin_ride(RideId::new(self.now, self.order.former_rides.len() as u128 + 1), reports);
        pause_s
    }
}

#[test]
fn cars_that_fail_at_once_slow_the_searches_down_but_one_that_has_cost_time_is_replaced_at_once() {
    let mut wait = Wait::new(OrderOptions::default());
    assert_eq!([1, 1, 1, 1, 1, 180].map(|after_s| wait.lose_car(after_s)), [0, 9, 19, 19, 19, 0]);
}

#[test]
fn a_driver_who_wants_more_is_asked_ever_less_often() {
    let mut wait = Wait::new(OrderOptions::default());
    let states = [RideState::Requested, RideState::Declined];
    let pauses_s = [(); 8].map(|()| wait.pause_s(&wait.end(states, Some(Reason::DriverCountered))));
    assert_eq!(pauses_s, [10, 10, 20, 40, 80, 160, 300, 300]);
}

#[test]
fn a_clock_that_is_set_back_prolongs_no_pause() {
    let mut wait = Wait::new(OrderOptions::default());
    wait.lose_car(1);
    let lost = wait.end([RideState::Firm, RideState::Cancelled], None);
    assert!(wait.order.advance(wait.now, &lost).is_none());
    wait.now = wait.now - Duration::from_hours(1);
    assert_eq!(wait.pause_s(&lost), 0);
}

#[test]
fn a_stored_order_keeps_its_kind() {
    let personal = Wait::new(OrderOptions { is_personal: true, is_class_open: false }).order;
    let single = Order::single_search(personal.ride, None, None);
    let kinds = [personal, Wait::new(OrderOptions::default()).order, single]
        .map(|order| serde_json::from_str::<Order>(&serde_json::to_string(&order).unwrap()).unwrap().kind());
    assert_eq!(kinds, [OrderKind::Personal, OrderKind::Parallel, OrderKind::SingleSearch]);
}
