//! Offers of drivers that are gone: a withdrawal does not reach every rider.

use hailmesh_market::{Action, RideOrder};
use hailmesh_types::Duration;
use hailmesh_wire::{Kind, RideState};

use crate::scenarios::{HERE, NEAR, THERE, finish};
use crate::world::*;

#[test]
fn a_rider_that_missed_a_withdrawal_asks_a_busy_driver_only_once() {
    for seed in 400..406 {
        let mut world = World::of(seed);
        let driver = world.driver(HERE);
        let (first, second) = (world.rider(), world.rider());
        for rider in [first, second] {
            world.execute(rider, Action::Move(place(NEAR))).unwrap();
        }
        let drivers = |world: &World, rider: Name| {
            world.hosts[rider].market.as_ref().unwrap().snapshot(world.time(rider)).drivers
        };
        assert!(
            world.run_until(15_000, |world| [first, second].iter().all(|rider| drivers(world, *rider) == 1))
        );
        let ride = world.request(first, NEAR, THERE);
        // From here on the second rider hears nothing: the offer is a ghost to it.
        world.network.deaf.insert(second);
        assert!(world.run_until(20_000, |world| world.state(first, ride) == Some(RideState::EnRoute)));
        let request = RideOrder { patience: Duration::from_mins(10), ..ride_request(NEAR, THERE) };
        let waiting = world.ask(second, request);
        world.run(90_000);
        assert_eq!(world.times_sent(second, Kind::Request), 1, "{}", world.transcript());
        // A newer offer is worth a REQUEST at once, however long the old one was to be left.
        world.network.deaf.remove(&second);
        finish(&mut world, driver, first, ride);
        let is_taken = |world: &World| {
            matches!(world.state(second, waiting), Some(RideState::Firm | RideState::EnRoute))
        };
        assert!(world.run_until(5_000, is_taken), "{}", world.transcript());
    }
}

#[test]
fn a_rider_that_missed_the_end_of_a_shift_asks_only_once() {
    let mut world = World::of(410);
    let driver = world.driver(HERE);
    let rider = world.rider();
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(2_000);
    world.network.deaf.insert(rider);
    world.execute(driver, Action::GoOffline).unwrap();
    world.run(1_000);
    world.request(rider, NEAR, THERE);
    world.run(60_000);
    assert_eq!(world.times_sent(rider, Kind::Request), 1, "{}", world.transcript());
}
