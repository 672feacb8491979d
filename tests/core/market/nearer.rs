//! A nearer car while the first one is on its way (P7.24).

use std::sync::Arc;

use hailmesh_market::matching::{Spot, StraightLine, TravelTime};
use hailmesh_market::{Action, DriverProfile, RideOrder, Role};
use hailmesh_types::{Amount, Duration, Text};
use hailmesh_wire::{AcceptMode, RideState};

use crate::deciding::{agree, shown};
use crate::scenarios::{HERE, NEAR, THERE, finish, firm_pair, receipt};
use crate::start_cells::north;
use crate::world::*;

fn is_under_way(world: &World, driver: Name) -> bool {
    matches!(world.last_state(driver), Some(RideState::Firm | RideState::EnRoute))
}

#[test]
fn a_rider_takes_a_nearer_car_while_leaving_the_first_one_is_free() {
    let mut world = World::of(1);
    let (first, rider, ride) = firm_pair(&mut world);
    let before = world.view(rider, ride);
    let nearer = world.driver(NEAR);
    assert!(world.run_until(10_000, |world| is_under_way(world, nearer)), "{}", world.transcript());
    world.run(1_000);
    let now = world.view(rider, ride);
    assert_eq!(now.state, RideState::EnRoute, "one ride goes on");
    assert!(now.eta < before.eta && now.fare <= before.fare, "{now:?}");
    let left = world.last_ride(first).unwrap();
    assert_eq!((left.state, left.cancelled_by), (RideState::Cancelled, Some(Role::Rider)));
    let why = left.last_reason().map(ToString::to_string);
    assert!(why.as_ref().is_some_and(|why| why.starts_with("a nearer car took the rider")), "{why:?}");
    finish(&mut world, nearer, rider, ride);
    receipt(&world, rider, ride).verify(&[]).unwrap();
    assert!(world.checker.violations.is_empty(), "{:?}", world.checker.violations);
    // The car that was left is free for others.
    let other = world.rider();
    world.run(500);
    let ride = world.request(other, HERE, THERE);
    assert!(world.run_until(10_000, |world| world.state(other, ride) == Some(RideState::Firm)));
}

#[test]
fn a_car_two_minutes_away_replaces_a_far_one_in_its_turn() {
    let mut world = World::of(6);
    let (far, rider) = (world.driver(THERE), world.rider());
    world.run(500);
    world.request(rider, NEAR, HERE);
    assert!(world.run_until(5_000, |world| is_under_way(world, far)));
    let nearer = world.driver("40.7590,-73.9832");
    assert!(!world.run_until(1_000, |world| is_under_way(world, nearer)));
    assert!(world.run_until(30_000, |world| is_under_way(world, nearer)), "{}", world.transcript());
}

/// A car comes, and then a nearer one goes online. Returns whether the rider changes.
fn changes(later_ms: u64, nearer: fn(&mut DriverProfile), wants: bool) -> bool {
    let mut world = World::of(2);
    let coming = world.driver_with(HERE, |_| {}, |car| car.tariff.cancel_free = Duration::from_secs(30));
    let rider = world.rider();
    world.run(500);
    world.ask(rider, RideOrder { change_car: wants, ..ride_request(NEAR, THERE) });
    assert!(world.run_until(5_000, |world| is_under_way(world, coming)), "{}", world.transcript());
    world.run(later_ms);
    let nearer = world.driver_with(NEAR, |_| {}, nearer);
    world.run(30_000);
    let first = world.last_ride(coming).unwrap();
    assert_eq!((first.conceded, first.claimed), (None, None), "a change never costs a fee");
    let is_left = !is_under_way(&world, coming);
    assert_eq!(is_under_way(&world, nearer), is_left, "one car comes");
    is_left
}

#[test]
fn nobody_pays_for_a_change_and_nobody_has_to_take_part() {
    assert!(changes(1_000, |_| {}, true));
    assert!(!changes(31_000, |_| {}, true), "leaving costs a fee");
    assert!(!changes(1_000, |car| car.tariff.base += 50, true), "the nearer car is dearer");
    assert!(!changes(1_000, |_| {}, false), "the rider does not want it");
}

/// A driver who fishes for fees has a second car turn up just as leaving begins to cost.
#[test]
fn no_moment_of_a_nearer_car_makes_the_rider_owe_a_fee() {
    let changed: Vec<bool> = (29_400..30_100).step_by(10).map(|ms| changes(ms, |_| {}, true)).collect();
    assert!(changed.contains(&true) && changed.contains(&false), "the last free moment is among them");
}

/// A rider at `north(0.0)` whose car has set out from so far north. Returns the car and the rider.
fn awaiting(world: &mut World, north_m: f64, mode: AcceptMode) -> (Name, Name) {
    let car = world.driver_with(&north(north_m), |_| {}, |car| car.accept_mode = mode);
    let rider = world.rider();
    world.run(2_000);
    world.ask(rider, RideOrder { patience: Duration::from_mins(15), ..ride_request(&north(0.0), THERE) });
    if mode == AcceptMode::Ask {
        assert!(world.run_until(60_000, |world| shown(world, car).is_some()));
        agree(world, car, rider);
    }
    assert!(world.run_until(60_000, |world| is_under_way(world, car)), "{}", world.transcript());
    (car, rider)
}

#[test]
fn a_rider_changes_as_often_as_it_gains_and_always_sees_the_present_plate_and_code() {
    let mut world = World::of(12);
    let (_, rider) = awaiting(&mut world, 2_400.0, AcceptMode::Auto);
    for (plate, north_m) in [("B 2", 1_800.0), ("C 3", 1_200.0), ("D 4", 700.0), ("E 5", 100.0)] {
        let car =
            world.driver_with(&north(north_m), |_| {}, |car| car.vehicle.plate = Text::new(plate).unwrap());
        assert!(world.run_until(60_000, |world| is_under_way(world, car)), "{plate}: {}", world.transcript());
        world.run(2_000);
        assert_eq!(world.last_ride(rider).unwrap().vehicle.unwrap().0.plate.as_str(), plate);
    }
    let (last, ride) = (world.hosts.len() - 1, world.last_ride(rider).unwrap().ride);
    finish(&mut world, last, rider, ride);
}

#[test]
fn a_car_that_comes_within_a_minute_is_kept() {
    for (north_m, is_kept) in [(200.0, true), (400.0, false)] {
        let mut world = World::of(13);
        let (first, _) = awaiting(&mut world, north_m, AcceptMode::Auto);
        world.driver(&north(0.0));
        world.run(30_000);
        assert_eq!(is_under_way(&world, first), is_kept, "{north_m} m");
    }
}

#[test]
fn a_driver_who_has_accepted_by_hand_is_not_left_for_a_small_gain_after_minutes() {
    for (mode, is_kept) in [(AcceptMode::Ask, true), (AcceptMode::Auto, false)] {
        let mut world = World::of(14);
        let (first, _) = awaiting(&mut world, 1_900.0, mode);
        for north_m in (1_410..1_900).rev().step_by(40) {
            world.execute(first, Action::Move(place(&north(f64::from(north_m))))).unwrap();
            world.run(10_000);
        }
        world.driver(&north(-900.0));
        world.run(20_000);
        assert_eq!(is_under_way(&world, first), is_kept, "{mode:?}");
    }
}

/// A car whose every drive takes five minutes.
pub(crate) struct Slow;

impl TravelTime for Slow {
    fn drive(&self, _: Spot, _: Spot) -> Duration {
        Duration::from_mins(5)
    }
}

/// An offer can show a false place: what the driver signs in its ACCEPT counts.
#[test]
fn a_car_that_seems_nearer_and_says_that_it_comes_later_is_not_taken() {
    let mut world = World::of(5);
    let (first, ..) = firm_pair(&mut world);
    let slow = world.driver(NEAR);
    let market = world.hosts[slow].market.take().unwrap();
    world.hosts[slow].market = Some(Box::new(market.with_travel_time(Arc::new(Slow))));
    let agreed = |world: &World| world.last_state(slow).is_some();
    assert!(world.run_until(20_000, agreed), "the rider asks it: {}", world.transcript());
    world.run(10_000);
    assert!(is_under_way(&world, first) && !is_under_way(&world, slow), "{}", world.transcript());
}

#[test]
fn a_car_that_is_there_is_not_left() {
    let mut world = World::of(3);
    let (driver, rider, ride) = firm_pair(&mut world);
    let at_driver = world.last_ride(driver).unwrap().ride;
    world.execute(driver, Action::Move(place(NEAR))).unwrap();
    world.execute(driver, Action::Arrive(at_driver)).unwrap();
    let nearer = world.driver(NEAR);
    world.run(30_000);
    assert_eq!(world.view(rider, ride).cancel_fee, Some(Amount::ZERO), "it would be free");
    assert!(!is_under_way(&world, nearer));
}

#[test]
fn a_nearer_car_that_vanishes_costs_seconds_and_the_first_one_comes_back() {
    let mut world = World::of(4);
    let (first, rider, ride) = firm_pair(&mut world);
    let nearer = world.driver(NEAR);
    let agreed = |world: &World| world.state(rider, ride) == Some(RideState::Committed);
    assert!(world.run_until(10_000, agreed), "{}", world.transcript());
    world.crash(nearer);
    let back =
        |world: &World| is_under_way(world, first) && world.state(rider, ride) == Some(RideState::Firm);
    assert!(world.run_until(15_000, back), "{}", world.transcript());
    finish(&mut world, first, rider, ride);
}

/// A rider without a fare limit leaves its car for a nearer and cheaper one, which this returns.
fn change_to_false_car(world: &mut World, honest: Name, rider: Name) -> Name {
    world.run(2_000);
    world.ask(rider, RideOrder { max_fare: None, ..ride_request(&north(0.0), THERE) });
    assert!(world.run_until(20_000, |world| is_under_way(world, honest)));
    let nearer = world.driver_with(&north(100.0), |_| {}, |car| car.tariff.base -= 50);
    world.run(10_000);
    assert!(is_under_way(world, nearer) && !is_under_way(world, honest));
    nearer
}

#[test]
fn the_first_car_comes_back_each_time_that_a_cheaper_nearer_one_cancels() {
    let mut world = World::of(10);
    let honest = world.driver(&north(1_500.0));
    let rider = world.rider();
    for _ in 0..2 {
        let nearer = change_to_false_car(&mut world, honest, rider);
        world.execute(nearer, Action::Cancel(world.last_ride(nearer).unwrap().ride)).unwrap();
        world.run(10_000);
        assert!(is_under_way(&world, honest), "{}", world.transcript());
        world.crash(nearer);
        world.execute(rider, Action::Cancel(world.last_ride(rider).unwrap().ride)).unwrap();
        world.run(150_000);
    }
}

#[test]
fn the_first_car_comes_back_before_a_second_false_one_is_tried() {
    let mut world = World::of(15);
    let honest = world.driver(&north(1_500.0));
    let rider = world.rider();
    let nearer = change_to_false_car(&mut world, honest, rider);
    world.driver_with(&north(120.0), |_| {}, |car| car.tariff.base -= 50);
    world.run(5_000);
    world.execute(nearer, Action::Cancel(world.last_ride(nearer).unwrap().ride)).unwrap();
    assert!(world.run_until(10_000, |world| is_under_way(world, honest)), "{}", world.transcript());
}

#[test]
fn a_nearer_car_that_answers_and_never_comes_is_kept_only_until_the_first_agrees_again() {
    for is_first_free in [true, false] {
        let mut world = World::of(11);
        let honest = world.driver(&north(1_500.0));
        let rider = world.rider();
        let nearer = change_to_false_car(&mut world, honest, rider);
        if !is_first_free {
            world.crash(honest);
        }
        let due = world.last_ride(rider).unwrap().late_at.unwrap();
        world.run(due.millis_since(world.time(rider)) + 200_000);
        assert_eq!(is_under_way(&world, nearer), !is_first_free);
        assert!(is_under_way(&world, rider) && (!is_first_free || is_under_way(&world, honest)));
        assert_eq!(world.last_ride(nearer).unwrap().conceded, None);
    }
}

#[test]
fn a_rider_who_goes_back_to_its_first_car_asks_no_other() {
    let mut world = World::of(14);
    let honest = world.driver(&north(1_500.0));
    let rider = world.rider();
    let nearer = change_to_false_car(&mut world, honest, rider);
    // The first car is taken until the nearer one has stood for so long that any car would beat it.
    let other = world.rider();
    world.run(500);
    let ride = world.request(other, &north(1_500.0), THERE);
    world.run(600_000);
    assert!(is_under_way(&world, nearer) && is_under_way(&world, other));
    world.execute(other, Action::Cancel(ride)).unwrap();
    world.run(500);
    let accomplice = world.driver_with(&north(100.0), |_| {}, |car| car.tariff.base -= 50);
    assert!(world.run_until(60_000, |world| !is_under_way(world, nearer)), "{}", world.transcript());
    assert!(world.run_until(5_000, |world| is_under_way(world, honest)), "{}", world.transcript());
    assert_eq!(world.last_state(accomplice), None);
}

/// The rider changes to a car that reports its arrival at once. Returns that car.
fn change_to_arrived_car(world: &mut World, honest: Name, rider: Name) -> Name {
    let nearer = change_to_false_car(world, honest, rider);
    world.execute(nearer, Action::Arrive(world.last_ride(nearer).unwrap().ride)).unwrap();
    world.run(300_000);
    assert_eq!(world.last_state(rider), Some(RideState::Arrived), "the rider may be on the stairs");
    nearer
}

fn say_that_no_car_is_here(world: &mut World, rider: Name) {
    let text = Text::new("There is no car here").unwrap();
    world.execute(rider, Action::Dispute(world.last_ride(rider).unwrap().ride, text)).unwrap();
}

#[test]
fn the_first_car_comes_back_when_the_rider_disputes_the_arrival_of_a_nearer_one() {
    let mut world = World::of(12);
    let honest = world.driver(&north(1_500.0));
    let rider = world.rider();
    let nearer = change_to_arrived_car(&mut world, honest, rider);
    say_that_no_car_is_here(&mut world, rider);
    world.run(10_000);
    assert!(is_under_way(&world, honest) && is_under_way(&world, rider), "{}", world.transcript());
    assert_eq!(world.last_ride(nearer).unwrap().conceded, None);
}

#[test]
fn a_nearer_car_ends_the_ride_by_a_no_show_only_if_the_rider_has_not_disputed_it() {
    for is_disputed in [true, false] {
        let mut world = World::of(13);
        let honest = world.driver(&north(1_500.0));
        let rider = world.rider();
        let nearer = change_to_arrived_car(&mut world, honest, rider);
        if is_disputed {
            say_that_no_car_is_here(&mut world, rider);
        }
        world.execute(nearer, Action::NoShow(world.last_ride(nearer).unwrap().ride)).unwrap();
        world.run(10_000);
        assert_eq!(is_under_way(&world, honest), is_disputed, "{}", world.transcript());
        assert_eq!(world.last_state(rider) == Some(RideState::NoShow), !is_disputed);
    }
}

/// A map without speeds, on which each node learns its own pace.
struct Unpaced;

impl TravelTime for Unpaced {
    fn drive(&self, from: Spot, to: Spot) -> Duration {
        StraightLine { speed_kmh: 30 }.drive(from, to)
    }

    fn learns(&self) -> bool {
        true
    }
}

#[test]
fn a_near_car_that_expects_slow_traffic_is_not_left_for_a_farther_one() {
    let mut world = World::of(9);
    let near = world.driver(&north(300.0));
    let far = world.driver(&north(1_200.0));
    let rider = world.rider();
    world.hosts[near].market.as_mut().unwrap().set_travel_time(Arc::new(Slow));
    for name in [far, rider] {
        world.hosts[name].market.as_mut().unwrap().set_travel_time(Arc::new(Unpaced));
    }
    world.run(500);
    world.request(rider, &north(0.0), THERE);
    world.run(30_000);
    assert_eq!([near, far].map(|car| is_under_way(&world, car)), [true, false], "{}", world.transcript());
}
