//! What a search says that it waits for.

use std::assert_matches;

use hailmesh_market::codes::WaitsFor;
use hailmesh_market::{Action, RideId, RideOrder};
use hailmesh_types::{Duration, Seats};
use hailmesh_wire::{AcceptMode, RideState};

use crate::matching::off;
use crate::scenarios::{HERE, NEAR, THERE};
use crate::world::*;

fn search(world: &mut World, change: impl FnOnce(&mut RideOrder)) -> (Name, RideId) {
    let rider = world.rider();
    let mut request = RideOrder { patience: Duration::from_mins(10), ..ride_request(HERE, THERE) };
    change(&mut request);
    let ride = world.ask(rider, request);
    world.run(4_000);
    (rider, ride)
}

fn reason(world: &World, (rider, ride): (Name, RideId)) -> Option<WaitsFor> {
    world.hosts[rider].market.as_ref().unwrap().ride(ride, world.time(rider)).unwrap().details.waits_for
}

#[test]
fn a_search_tells_unknown_cars_from_unfit_and_busy_ones() {
    let mut world = World::of(1);
    world.rider();
    let party = search(&mut world, |request| request.party = Seats::new(7).unwrap());
    assert_matches!(reason(&world, party), Some(WaitsFor::NoCarKnown | WaitsFor::NoConnection));
    world.driver(NEAR);
    world.run(6_000);
    assert_eq!(reason(&world, party), Some(WaitsFor::NoFittingCar));

    let served = search(&mut world, |_| {});
    assert_eq!((world.state(served.0, served.1), reason(&world, served)), (Some(RideState::EnRoute), None));
    world.run(10_000);
    assert_eq!(reason(&world, party), Some(WaitsFor::CarsBusy));
}

#[test]
fn a_search_names_the_fare_with_which_it_would_have_a_car() {
    let mut world = World::of(2);
    world.driver(NEAR);
    let thrifty = search(&mut world, |request| request.max_fare = Some(usd(100)));
    let Some(WaitsFor::CarTooDear { sum, time_ms }) = reason(&world, thrifty) else { panic!("no dear car") };
    assert!(time_ms <= Duration::from_mins(5), "{time_ms:?}");
    let (rider, ride) = search(&mut world, |request| request.max_fare = Some(sum));
    assert_eq!(world.view(rider, ride).fare, Some((sum.amount, sum.currency)));
}

#[test]
fn a_search_names_the_drive_with_which_it_would_have_a_car() {
    let mut world = World::of(3);
    world.driver(&off(1_200.0, 0.0));
    let hurried = search(&mut world, |request| request.pickup_within = Some(Duration::from_mins(2)));
    // The car's next offer brings it into the rider's book.
    world.run(50_000);
    let Some(WaitsFor::CarTooFar { time_ms, .. }) = reason(&world, hurried) else { panic!("no far car") };
    let (rider, ride) = search(&mut world, |request| request.pickup_within = Some(time_ms.saturating_mul(2)));
    world.run(50_000);
    assert_eq!(world.state(rider, ride), Some(RideState::EnRoute));
}

#[test]
fn a_search_follows_a_driver_who_decides_and_declines() {
    let mut world = World::of(4);
    let driver = world.driver(NEAR);
    world.go_online_at(
        driver,
        NEAR,
        hailmesh_market::DriverProfile { accept_mode: AcceptMode::Ask, ..profile() },
    );
    world.run(5_000);
    let party = search(&mut world, |_| {});
    assert_eq!(reason(&world, party), Some(WaitsFor::DriverDeciding));
    let request = world.last_ride(driver).unwrap().ride;
    world.execute(driver, Action::Decline(request)).unwrap();
    world.run(1_000);
    assert_eq!(reason(&world, party), Some(WaitsFor::DriversDeclined));
}

#[test]
fn a_search_says_that_its_only_car_does_not_answer() {
    let mut world = World::of(5);
    let driver = world.driver(NEAR);
    let rider = world.rider();
    world.execute(rider, Action::Move(place(HERE))).unwrap();
    world.run(5_000);
    world.crash(driver);
    let ride = world.request(rider, HERE, THERE);
    assert!(world.run_until(20_000, |world| reason(world, (rider, ride)) == Some(WaitsFor::NoCarAnswers)));
}
