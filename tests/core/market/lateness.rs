//! A late rider is no attacker (P20.2), and a slow link makes a search ask less (P12.4).

use hailmesh_market::{Action, Config, Input, Origin, RideOrder};
use hailmesh_types::Duration;
use hailmesh_wire::{Kind, RideState};

use crate::deciding::{person, shown};
use crate::paths::set_latency;
use crate::scenarios::{HERE, THERE};
use crate::start_cells::north;
use crate::world::*;

/// Riders at one address, who have heard the car.
fn crowd(world: &mut World, driver: Name, size: usize) -> Vec<Name> {
    let riders: Vec<Name> = (0..size).map(|_| world.rider()).collect();
    for rider in &riders {
        let origin = Origin::Prefix([192, 0, 2, 7, 0, 0, 0, 0]);
        world.input(driver, Input::PeerConnected { peer: world.peer(*rider), origin });
        world.execute(*rider, Action::Move(place(HERE))).unwrap();
    }
    world.run(10_000);
    riders
}

#[test]
fn late_confirmations_close_no_car_to_a_slow_neighbour() {
    let mut world = World::of(9101);
    let driver = world.driver(HERE);
    let riders = crowd(&mut world, driver, 6);
    world.network.latency_ms = (4_500, 4_500);
    for late in &riders[1..] {
        let ride = world.request(*late, HERE, THERE);
        assert!(world.run_until(20_000, |world| world.times_sent(*late, Kind::Confirm) > 0));
        world.execute(*late, Action::Cancel(ride)).unwrap();
        world.run(20_000);
    }
    // Too slow for a short hold.
    world.network.latency_ms = (1_000, 1_000);
    let ride = world.request(riders[0], HERE, THERE);
    assert!(world.run_until(8_000, |world| world.state(riders[0], ride) == Some(RideState::Firm)));
}

#[test]
fn each_rider_of_a_crowd_gets_its_first_car_back_from_a_false_nearer_one() {
    let mut world = World::of(9102);
    let honest = world.driver(&north(1_500.0));
    for rider in crowd(&mut world, honest, 3) {
        let ride = world.request(rider, &north(0.0), THERE);
        world.run(20_000);
        let first = world.view(rider, ride).counterparty;
        let nearer = world.driver(&north(0.0));
        assert!(world.run_until(20_000, |world| world.state(rider, ride) == Some(RideState::Committed)));
        world.crash(nearer);
        world.run(15_000);
        let view = world.view(rider, ride);
        assert_eq!((view.state, view.counterparty), (RideState::EnRoute, first));
        world.execute(rider, Action::Cancel(ride)).unwrap();
        world.run(150_000);
    }
}

#[test]
pub(crate) fn a_rider_on_a_congested_link_blames_no_car_and_gets_one() {
    let mut world = World::of(9103);
    let cars: Vec<Name> = (0..12).map(|number| world.driver(&north(50.0 * f64::from(number)))).collect();
    let rider = crowd(&mut world, cars[0], 1)[0];
    world.network.latency_ms = (2_500, 3_000);
    let ride = world.request(rider, HERE, THERE);
    assert!(world.run_until(60_000, |world| world.state(rider, ride) == Some(RideState::EnRoute)));
    assert_eq!(world.warned(rider, "may not exist"), 0);
    assert!(world.view(rider, ride).asked <= 6, "{}", world.transcript());
}

#[test]
fn congested_riders_pause_after_a_rival_has_got_their_car() {
    let mut world = World::of(9104);
    let cars: Vec<Name> = (0..8).map(|_| world.driver(HERE)).collect();
    let riders = crowd(&mut world, cars[0], 24);
    set_latency(&mut world, 20);
    world.network.latency_ms = (900, 1_000);
    for rider in &riders {
        world.request(*rider, HERE, THERE);
    }
    let are_taken = |world: &World| cars.iter().all(|car| world.last_state(*car) == Some(RideState::EnRoute));
    assert!(world.run_until(60_000, are_taken));
    let requests: usize = riders.iter().map(|rider| world.times_sent(*rider, Kind::Request)).sum();
    assert!(requests <= 70, "{requests}");
}

fn patient_request() -> RideOrder {
    RideOrder { patience: Duration::from_mins(10), ..ride_request(HERE, THERE) }
}

/// Each driver says yes within three seconds of a ring. Returns whether all cars are on their way in time.
fn are_all_taken(world: &mut World, cars: &[Name], within_s: u32) -> bool {
    (0..within_s / 3).any(|_| {
        for car in cars {
            if let Some(ride) = shown(world, *car) {
                world.execute(*car, Action::Accept(ride)).unwrap();
            }
        }
        world.run(3_000);
        cars.iter().all(|car| world.rides(*car).iter().any(|ride| ride.state == RideState::EnRoute))
    })
}

#[test]
fn a_congested_crowd_takes_all_cars_whose_drivers_decide() {
    let mut world = World::of(9105);
    let cars: Vec<Name> =
        (0..6).map(|number| person(&mut world, &north(150.0 * f64::from(number)))).collect();
    let riders = crowd(&mut world, cars[0], 24);
    set_latency(&mut world, 20);
    world.network.latency_ms = (900, 1_500);
    for rider in riders {
        world.ask(rider, patient_request());
    }
    assert!(are_all_taken(&mut world, &cars, 90));
}

#[test]
fn a_rider_gets_a_driver_who_decides_soon_after_long_delays_have_ended() {
    let mut world = World::of(9106);
    world.join(None, Config::default());
    let car = person(&mut world, HERE);
    let rider = crowd(&mut world, car, 1)[0];
    set_latency(&mut world, 20);
    world.network.latency_ms = (8_000, 8_000);
    world.ask(rider, patient_request());
    world.run(40_000);
    world.network.latency_ms = (20, 20);
    assert!(are_all_taken(&mut world, &[car], 30), "{}", world.transcript());
}

#[test]
fn a_car_invites_one_rider_of_a_crowd_at_a_time() {
    let invited = |size| {
        let mut world = World::of(9107);
        let car = world.driver(&north(1_000.0));
        world.network.drops = Some(|kind, _| kind == Kind::Invite);
        for rider in crowd(&mut world, car, size) {
            // No car is near enough for these riders, so they ask none and publish their offers.
            world.ask(rider, RideOrder { pickup_within: Some(Duration::from_secs(1)), ..patient_request() });
        }
        assert!(world.run_until(60_000, |world| world.times_sent(car, Kind::Invite) > 0));
        world.run(1_000);
        world.times_sent(car, Kind::Invite)
    };
    assert!(invited(4) > 1);
    assert_eq!(invited(12), 1);
}
