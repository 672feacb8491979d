//! Towns whose roads are far faster than their nodes expect (P14.10).

use std::sync::Arc;

use hailmesh_market::matching::{Spot, StraightLine, TravelTime};
use hailmesh_market::{Action, Completion, RideOrder};
use hailmesh_types::{Cell, Class, Duration, GeoPoint, Resolution};
use hailmesh_wire::{Accept, Request, RideState};

use crate::deciding::{agree, rings};
use crate::probes::{listening, starting};
use crate::scenarios::{THERE, board};
use crate::start_cells::north;
use crate::world::*;

/// A map with one speed. If that is only a guess, its node learns the town's pace.
struct Map {
    speed_kmh: u16,
    is_guess: bool,
}

const SLOW_GUESS: Map = Map { speed_kmh: 20, is_guess: true };

impl TravelTime for Map {
    fn drive(&self, from: Spot, to: Spot) -> Duration {
        StraightLine { speed_kmh: self.speed_kmh }.drive(from, to)
    }

    fn ride(&self, from: GeoPoint, to: GeoPoint, _: Class) -> Option<(u32, Duration)> {
        Some(((from.distance_m(to) * 1.3) as u32, self.drive(Spot::Point(from), Spot::Point(to))))
    }

    fn learns(&self) -> bool {
        self.is_guess
    }
}

fn give(world: &mut World, name: Name, map: Map) {
    world.hosts[name].market.as_mut().unwrap().set_travel_time(Arc::new(map));
}

fn pace(world: &World, name: Name) -> f64 {
    world.hosts[name].market.as_ref().unwrap().pace()
}

/// A driver who decides and a rider, who have ridden so far, so often, in a quarter of their map's time.
fn after_fast_rides(metres: f64, count: usize) -> (World, Name, Name) {
    let mut world = World::of(362);
    let car = starting(&mut world, &north(0.0));
    let rider = listening(&mut world, &north(0.0));
    for name in [car, rider] {
        give(&mut world, name, SLOW_GUESS);
    }
    for _ in 0..count {
        world.execute(car, Action::Move(place(&north(0.0)))).unwrap();
        world.run(40_000);
        let ride = world.request(rider, &north(0.0), &north(metres));
        agree(&mut world, car, rider);
        board(&mut world, car, rider, ride);
        let planned = world.statements::<Request>(rider, Whose::Own).pop().unwrap().body().ride_time;
        let boarding_ms = 30_000;
        world.run(boarding_ms + u64::from(planned.as_millis()) / 4);
        let job = world.last_ride(car).unwrap().ride;
        world.execute(car, Action::Complete(job, Completion::default())).unwrap();
        world.run(1_000);
        // A node asks its user about a ride that ends minutes before its time.
        if world.view(rider, ride).doubt.is_some() {
            world.execute(rider, Action::Accept(ride)).unwrap();
        }
        assert!(world.run_until(5_000, |world| world.state(car, job) == Some(RideState::Completed)));
    }
    (world, car, rider)
}

#[test]
fn a_town_that_is_four_times_as_fast_as_its_map_is_learned_in_three_rides() {
    let (world, car, _) = after_fast_rides(4_000.0, 3);
    assert!((0.24..0.3).contains(&pace(&world, car)), "{}", pace(&world, car));
}

#[test]
fn one_short_ride_teaches_half_of_a_fast_pace() {
    let (world, car, _) = after_fast_rides(600.0, 1);
    assert!((0.4..0.55).contains(&pace(&world, car)), "{}", pace(&world, car));
}

#[test]
fn a_near_car_that_has_not_learned_the_pace_rings_before_a_far_one_that_has() {
    let (mut world, far, rider) = after_fast_rides(4_000.0, 3);
    world.execute(far, Action::Move(place(&north(-1_900.0)))).unwrap();
    let near = starting(&mut world, &north(900.0));
    give(&mut world, near, SLOW_GUESS);
    world.run(60_000);
    assert!(pace(&world, near) > 3.0 * pace(&world, far));
    let earlier_rings = rings(&world, far);
    world.request(rider, &north(0.0), THERE);
    world.run(4_000);
    assert_eq!([rings(&world, near), rings(&world, far) - earlier_rings], [1, 0], "{}", world.transcript());
}

/// A search whose only car is in time at the rider's pace, and has named too long a drive at its own.
fn search_with_slow_car() -> (World, Name, Name) {
    let (mut world, gone, rider) = after_fast_rides(4_000.0, 3);
    world.crash(gone);
    let car = starting(&mut world, &north(3_000.0));
    give(&mut world, car, SLOW_GUESS);
    world.run(180_000);
    let patience = Duration::from_mins(9);
    world.ask(
        rider,
        RideOrder { pickup_within: Some(patience), patience, ..ride_request(&north(0.0), THERE) },
    );
    world.run(10_000);
    assert_eq!(rings(&world, car), 0);
    (world, car, rider)
}

#[test]
fn a_car_that_was_too_far_at_its_old_pace_rings_at_its_new_one() {
    let (mut world, car, _) = search_with_slow_car();
    give(&mut world, car, Map { speed_kmh: 80, is_guess: true });
    assert!(world.run_until(60_000, |world| rings(world, car) == 1), "{}", world.transcript());
}

#[test]
fn a_car_that_stays_too_far_at_its_pace_is_asked_once_a_minute() {
    let (mut world, car, rider) = search_with_slow_car();
    let asked = |world: &World| world.last_ride(rider).unwrap().asked;
    let before = asked(&world);
    world.run(140_000);
    assert_eq!((asked(&world) - before, rings(&world, car)), (2, 0), "{}", world.transcript());
}

#[test]
fn a_drive_at_over_twice_the_usual_speed_is_believed() {
    let mut world = World::of(363);
    let car = starting(&mut world, &north(3_500.0));
    let rider = listening(&mut world, &north(0.0));
    for name in [car, rider] {
        give(&mut world, name, Map { speed_kmh: 110, is_guess: false });
    }
    let request =
        RideOrder { pickup_within: Some(Duration::from_mins(4)), ..ride_request(&north(0.0), THERE) };
    world.ask(rider, request);
    agree(&mut world, car, rider);
    assert_eq!(world.last_state(car), Some(RideState::EnRoute));
}

#[test]
fn a_car_whose_own_cell_is_cut_off_from_it_publishes_its_block() {
    /// The streets of one cell lie across a railway.
    struct Railway(Cell);
    impl TravelTime for Railway {
        fn drive(&self, from: Spot, to: Spot) -> Duration {
            let is_across = [from, to].iter().any(|spot| matches!(spot, Spot::Cell(cell) if *cell == self.0));
            if is_across { Duration::from_secs(1_100) } else { SLOW_GUESS.drive(from, to) }
        }
    }
    let mut world = World::of(363);
    let door = north(0.0);
    let car = world.driver_with(&door, |_| {}, |profile| profile.precision = Resolution::DRIVER);
    let rider = listening(&mut world, &door);
    for name in [car, rider] {
        let map = Railway(Cell::at(place(&door).0, Resolution::DRIVER));
        world.hosts[name].market.as_mut().unwrap().set_travel_time(Arc::new(map));
    }
    world.execute(car, Action::Move(place(&door))).unwrap();
    world.run(70_000);
    world.request(rider, &north(300.0), THERE);
    world.run(10_000);
    let accept = world.statements::<Accept>(rider, Whose::Theirs).pop().unwrap();
    assert!(accept.body().eta < Duration::from_mins(5), "{:?}", accept.body().eta);
}

#[test]
fn a_near_car_that_has_not_learned_the_pace_replaces_a_far_one_that_has() {
    let (mut world, far, rider) = after_fast_rides(4_000.0, 3);
    world.execute(far, Action::Move(place(&north(-3_000.0)))).unwrap();
    world.run(70_000);
    world.request(rider, &north(0.0), THERE);
    agree(&mut world, far, rider);
    let near = starting(&mut world, &north(1_000.0));
    give(&mut world, near, SLOW_GUESS);
    // A sure car is left only for one that has shown its proof of work, which comes with its second offer.
    assert!(world.run_until(15_000, |world| rings(world, near) == 1), "{}", world.transcript());
}
