//! When a rider's node believes that its car has come (P8.10), before and after a restart.

use std::assert_matches;
use std::sync::Arc;

use hailmesh_market::codes::Objection;
use hailmesh_market::matching::{Spot, StraightLine, TravelTime};
use hailmesh_market::seeded_bug::ServiceBug;
use hailmesh_market::{Action, Completion, RideDetails};
use hailmesh_types::{Amount, Cell, Duration, Resolution};
use hailmesh_wire::{Arrived, Boarded, Kind, RideState};

use crate::matching::off;
use crate::ride::Pair;
use crate::scenarios::{HERE, NEAR, THERE};
use crate::world::*;

impl Pair {
    fn restart_rider(&mut self) {
        self.world.crash(self.rider);
        self.world.start(self.rider);
        self.world.run(15_000);
    }

    /// What the driver and the rider know of the car.
    fn whereabouts(&self) -> [RideDetails; 2] {
        [(self.driver, self.at_driver), (self.rider, self.ride)].map(|(name, ride)| {
            self.world.hosts[name].market.as_ref().unwrap().ride(ride, self.world.time(name)).unwrap().details
        })
    }

    fn move_car(&mut self, to: &str, then_ms: u64) {
        self.world.execute(self.driver, Action::Move(place(to))).unwrap();
        self.world.run(then_ms);
    }

    /// The driver reports the arrival from afar, and its node counts the waiting all the same, as a dishonest one would.
    pub(crate) fn arrive_falsely(&mut self) {
        ServiceBug::WaitsAnywhere.during(|| {
            self.drive(Action::Arrive).unwrap();
            self.drive(|_| Action::Move(place(HERE))).unwrap();
        });
    }

    /// The driver signs another ARRIVED.
    fn arrive_again(&mut self) {
        let again = self.sign(&self.said::<Arrived>(), |body| body.issued = self.world.time(self.driver));
        self.say(&again);
    }

    /// Ends the ride. Returns why the rider's node does not sign the bill.
    fn bill(&mut self) -> Option<Objection> {
        self.drive(|ride| Action::Complete(ride, Completion::default())).unwrap();
        self.world.run(1_000);
        let [at_driver, objection] = self.both(|view| view.doubt);
        assert_eq!(at_driver, None);
        objection
    }
}

#[test]
fn a_restart_does_not_make_a_false_arrival_true() {
    let mut pair = Pair::under_way(700);
    pair.arrive_falsely();
    pair.world.run(1_000);
    pair.restart_rider();
    pair.world.run(400_000);
    assert!(pair.both(|view| view.contact)[0].is_none(), "a car that is elsewhere gets no name");
    assert_eq!(pair.both(|view| view.cancel_fee)[1], Some(Amount::ZERO));
    pair.board();
    // Nor does a message of the driver once the rider is in the car.
    pair.arrive_again();
    assert_matches!(pair.bill(), Some(Objection::Elsewhere { .. }));
}

#[test]
fn waiting_counts_from_the_first_true_arrival() {
    for (was_there, restarts) in [(true, false), (true, true), (false, false), (false, true)] {
        let mut pair = Pair::under_way(701);
        if was_there {
            pair.arrive_at_pickup();
        } else {
            pair.arrive_falsely();
        }
        pair.world.run(400_000);
        pair.arrive_again();
        if restarts {
            pair.restart_rider();
        }
        pair.board();
        assert_eq!(pair.bill().is_none(), was_there, "restarts: {restarts}");
    }
}

#[test]
fn an_arrival_that_is_told_after_boarding_earns_no_waiting() {
    for restarts in [false, true] {
        let mut pair = Pair::under_way(702);
        pair.world.network.drops = Some(|kind, _| matches!(kind, Kind::Arrived | Kind::Status));
        pair.arrive_at_pickup();
        pair.world.run(400_000);
        pair.board();
        pair.world.network.drops = None;
        pair.say(&pair.said::<Arrived>());
        if restarts {
            pair.restart_rider();
        }
        assert!(pair.bill().is_some(), "restarts: {restarts}");
    }
}

#[test]
fn a_rider_boards_once() {
    let mut pair = Pair::under_way(703);
    pair.board();
    let again = pair.sign(&pair.said::<Boarded>(), |body| body.issued = body.issued + Duration::from_secs(1));
    pair.say(&again);
    assert_eq!(pair.bill(), None);
    assert_eq!((pair.heard::<Boarded>(), pair.came_to(RideState::InProgress)), (1, 1));
}

#[test]
fn a_car_is_seen_where_its_shift_began_only_from_close_by() {
    for (from, is_seen) in [(off(150.0, 0.0), true), (NEAR.to_owned(), false)] {
        let mut pair =
            Pair::of(704, |config| config.hide_start = true, |request| request.from = place(&from));
        pair.world.run(6_000);
        assert_eq!(pair.both(|view| view.seen_at.is_some())[1], is_seen);
    }
}

#[test]
fn a_car_at_its_rank_is_shown_by_its_published_cell_and_its_time_counts_down() {
    let far = off(2_000.0, 0.0);
    let mut pair = Pair::of(708, |config| config.hide_start = true, |request| request.from = place(&far));
    let area = pair.whereabouts()[1].car_area.unwrap();
    assert_eq!(area.centre.0, Cell::at(HERE.parse().unwrap(), Resolution::RIDER).centre());
    assert!(area.centre.0.distance_m(HERE.parse().unwrap()) < f64::from(area.radius_m));
    pair.world.run(2_000);
    let first = pair.eta().unwrap();
    pair.world.run(25_000);
    assert_eq!(pair.eta(), Some(first.saturating_sub(Duration::from_secs(25))));
    assert_eq!(pair.whereabouts().map(|details| details.car_area), [None, Some(area)]);
    assert_eq!(pair.both(|view| view.seen_at)[1], None);

    // A car that does not leave comes no nearer, and its rider learns that no position has come.
    pair.move_car(HERE, 215_000);
    assert!(pair.eta() >= Some(first) && area.until < pair.world.time(pair.rider));

    pair.move_car(&off(1_200.0, 0.0), 1_000);
    assert_eq!(pair.whereabouts()[1].car_area, None);
    assert_eq!(pair.both(|view| view.seen_at)[1].unwrap().0, place(&off(1_200.0, 0.0)));
}

#[test]
fn a_car_that_passes_its_rank_repeats_its_last_position_as_a_rough_one() {
    let (beyond, outside) = (off(-1_200.0, 0.0), off(1_200.0, 0.0));
    let mut pair = Pair::of(709, |config| config.hide_start = true, |request| request.from = place(&beyond));
    // A car that came there at once would have begun its shift there.
    pair.world.run(60_000);
    pair.move_car(&outside, 60_000);
    let seen = pair.both(|view| view.seen_at)[1];
    pair.move_car(HERE, 1_000);
    // So a rider that ignores the accuracy learns nothing new.
    assert_eq!(pair.both(|view| view.seen_at)[1], seen);
    assert_eq!(pair.whereabouts()[1].car_area.unwrap().centre, place(&outside));
    pair.move_car(&off(-10.0, 0.0), 60_000);
    let left_s = pair.eta().unwrap().as_millis() / 1_000;
    assert!(left_s.abs_diff(278) <= 30, "{left_s} s for a drive of 278 s");

    pair.move_car(&beyond, 1_000);
    assert_eq!(pair.whereabouts()[1].car_area, None);
    pair.drive(Action::Arrive).unwrap();
    pair.world.run(1_000);
    assert!(pair.both(|view| view.contact)[0].is_some(), "the car was not elsewhere");
}

#[test]
fn both_know_that_the_car_is_at_the_pickup_before_its_driver_says_so() {
    let mut pair = Pair::under_way(710);
    let is_there = |pair: &Pair| pair.whereabouts().map(|details| details.is_at_pickup);
    assert_eq!(is_there(&pair), [false; 2]);
    pair.move_car(NEAR, 6_000);
    assert_eq!(is_there(&pair), [true; 2]);
    pair.drive(Action::Arrive).unwrap();
    pair.world.run(1_000);
    assert_eq!(is_there(&pair), [false; 2]);
}

#[test]
fn a_car_that_stands_still_comes_no_nearer_and_costs_nothing_to_leave() {
    let mut pair = Pair::under_way(705);
    pair.world.run(30_000);
    let eta = pair.eta();
    pair.world.run(120_000);
    assert_eq!(pair.eta(), eta);
    assert_ne!(pair.both(|view| view.cancel_fee)[1], Some(Amount::ZERO), "a red light is no excuse");
    pair.world.run(35_000);
    assert_eq!(pair.both(|view| view.cancel_fee)[1], Some(Amount::ZERO));
}

#[test]
fn a_cancellation_that_lateness_has_made_free_stays_free() {
    let mut pair = Pair::under_way(708);
    pair.world.run(185_000);
    pair.move_car(NEAR, 1_000);
    assert_eq!(pair.both(|view| view.cancel_fee)[1], Some(Amount::ZERO));
    pair.restart_rider();
    pair.drive(Action::Arrive).unwrap();
    pair.world.run(5_000);
    pair.restart_rider();
    assert_eq!(pair.both(|view| (view.state, view.cancel_fee))[1], (RideState::Arrived, Some(Amount::ZERO)));
}

#[test]
fn one_bad_fix_neither_throws_the_countdown_nor_makes_the_car_late() {
    let mut pair = Pair::under_way(709);
    pair.world.run(110_000);
    pair.move_car(&off(0.0, 0.0), 15_000);
    let before = pair.both(|view| view.eta.unwrap().as_millis());
    pair.move_car(&off(-900.0, -900.0), 15_000);
    let after = pair.both(|view| view.eta.unwrap().as_millis());
    assert!((0..2).all(|side| after[side] <= before[side] + 30_000), "{before:?}, then {after:?}");
    assert_ne!(pair.both(|view| view.cancel_fee)[1], Some(Amount::ZERO));
}

#[test]
fn a_noisy_first_fix_of_a_car_that_has_stood_for_long_adds_no_minutes() {
    /// From 30 m west of the car, the way leads ten minutes round a railway.
    struct Railway;
    impl TravelTime for Railway {
        fn drive(&self, from: Spot, to: Spot) -> Duration {
            let is_beyond = matches!(from, Spot::Point(car) if car.lon() < place(&off(0.0, -30.0)).0.lon());
            let detour = Duration::from_secs(if is_beyond { 600 } else { 0 });
            StraightLine { speed_kmh: 20 }.drive(from, to).saturating_add(detour)
        }
    }
    let mut world = World::of(711);
    let car = world.driver(&off(0.0, 0.0));
    let rider = world.rider();
    for name in [car, rider] {
        world.hosts[name].market.as_mut().unwrap().set_travel_time(Arc::new(Railway));
    }
    world.run(900_000);
    world.request(rider, NEAR, THERE);
    world.run(6_000);
    let etas =
        |world: &World| [car, rider].map(|name| world.last_ride(name).unwrap().eta.unwrap().as_millis());
    let before = etas(&world);
    world.execute(car, Action::Move(place(&off(0.0, -50.0)))).unwrap();
    world.run(6_000);
    let after = etas(&world);
    assert!((0..2).all(|side| after[side] <= before[side] + 30_000), "{before:?}, then {after:?}");
}

#[test]
fn the_name_comes_when_a_car_that_said_so_too_early_is_there() {
    let mut pair = Pair::under_way(706);
    pair.drive(Action::Arrive).unwrap();
    pair.world.run(60_000);
    assert!(pair.both(|view| view.contact)[0].is_none());
    pair.world.execute(pair.driver, Action::Move(place(NEAR))).unwrap();
    pair.world.run(60_000);
    assert!(pair.both(|view| view.contact)[0].is_some());
}

#[test]
fn a_toll_that_stays_unanswered_does_not_cost_the_signature_of_the_fare() {
    let mut pair = Pair::new(707, |_| {});
    pair.board();
    let toll = Completion { extra: Amount::from_minor(700).ok(), ..Completion::default() };
    pair.drive(|ride| Action::Complete(ride, toll).confirmed()).unwrap();
    assert!(
        pair.world.run_until(3_600_000, |world| world.last_state(pair.driver) != Some(RideState::InProgress))
    );
    let view = pair.world.view(pair.driver, pair.at_driver);
    assert_eq!((view.signed, view.total), (true, view.fare.map(|(fare, _)| fare)));
}
