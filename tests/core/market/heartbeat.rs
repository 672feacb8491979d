//! Positions stand in for STATUS while the car drives (P8.8).

use hailmesh_market::Action;
use hailmesh_wire::Kind;

use crate::matching::off;
use crate::scenarios::{board, firm_pair};
use crate::world::*;

/// The car drives north for so many seconds, with a fix every two.
fn drive(world: &mut World, driver: Name, seconds: u32) {
    for second in (0..seconds).step_by(2) {
        world.execute(driver, Action::Move(place(&off(f64::from(second) * 5.0, 0.0)))).unwrap();
        world.run(2_000);
    }
}

#[test]
fn with_a_passenger_on_board_a_status_goes_once_a_minute_and_the_rider_sees_the_car_move() {
    let mut world = World::of(1);
    let (driver, rider, ride) = firm_pair(&mut world);
    board(&mut world, driver, rider, ride);
    world.run(20_000);
    let before = world.times_sent(driver, Kind::Status);
    drive(&mut world, driver, 300);
    let sent = world.times_sent(driver, Kind::Status) - before;
    assert!((4..=6).contains(&sent), "{sent} in five minutes");
    let view = world.view(rider, ride);
    let (car, _) = view.seen_at.unwrap();
    assert!(car.0.distance_m(place(&off(1_490.0, 0.0)).0) < 50.0 && !view.details.is_out_of_reach);
}

#[test]
fn a_car_that_falls_silent_before_the_pickup_is_out_of_reach_a_minute_after_its_last_position() {
    for seconds in [30, 44, 58, 72] {
        let mut world = World::of(2);
        let (driver, rider, ride) = firm_pair(&mut world);
        drive(&mut world, driver, seconds);
        world.freeze(driver);
        let is_missed = |world: &World| world.view(rider, ride).details.is_out_of_reach;
        assert!(!world.run_until(50_000, is_missed), "after {seconds} s");
        assert!(world.run_until(12_000, is_missed), "after {seconds} s");
    }
}
