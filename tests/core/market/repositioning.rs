//! Advice to reposition, and what fake demand can do with it (P20.5).

use hailmesh_market::{Action, Repositioning, RideOrder};
use hailmesh_types::{Cell, Duration, Resolution};

use crate::matching::off;
use crate::scenarios::{HERE, THERE};
use crate::world::*;

/// Adds riders who wait for 100 s and ask no car: none is within their pickup limit.
fn crowd(world: &mut World, count: usize, north_m: f64) {
    let (patience, pickup_within) = (Duration::from_secs(100), Some(Duration::from_secs(1)));
    for _ in 0..count {
        let rider = world.rider();
        world.ask(rider, RideOrder { patience, pickup_within, ..ride_request(&off(north_m, 0.0), THERE) });
    }
}

fn advice(world: &World, driver: Name) -> Option<Repositioning> {
    world.hosts[driver].market.as_ref().unwrap().repositioning(world.time(driver))
}

#[test]
fn a_car_that_stands_beyond_a_large_shortage_is_sent_there_once() {
    let mut world = World::of(59);
    let driver = world.driver(HERE);
    crowd(&mut world, 100, 3_000.0);
    assert!(!world.run_until(55_000, |world| advice(world, driver).is_some()), "it has just become free");
    world.run(15_000);
    let Repositioning { cell, riders, .. } = advice(&world, driver).unwrap();
    assert_eq!((cell, riders), (Cell::at(off(3_000.0, 0.0).parse().unwrap(), Resolution::RIDER), 100));
    for (north_m, is_advised) in [(2_800.0, false), (1_000.0, true)] {
        world.execute(driver, Action::Move(place(&off(north_m, 0.0)))).unwrap();
        assert_eq!(advice(&world, driver).is_some(), is_advised, "at {north_m} m");
    }
    world.run(35_000);
    crowd(&mut world, 100, -2_200.0);
    assert!(!world.run_until(20_000, |world| advice(world, driver).is_some()), "not twice in an hour");
}

#[test]
fn a_small_shortage_moves_no_car_and_neither_do_riders_nearby_who_do_not_ask() {
    for (far, far_m, near) in [(99, 3_000.0, 0), (100, 3_000.0, 4), (100, 1_500.0, 0)] {
        let mut world = World::of(59);
        let driver = world.driver(HERE);
        world.run(60_000);
        crowd(&mut world, near, 300.0);
        crowd(&mut world, far, far_m);
        assert!(
            !world.run_until(20_000, |world| advice(world, driver).is_some()),
            "{far} at {far_m} m and {near}"
        );
    }
}
