//! A phone loses its signal for a moment, and its connections show no sign of it (P8.17).

use hailmesh_market::{Action, Config, Input, Origin, RideOrder};
use hailmesh_sim::cluster::Arrival;
use hailmesh_types::{Cell, Duration, PeerKey, Resolution};
use hailmesh_wire::{Frame, FrameContent, Kind, RideState, Topic};

use crate::deciding::{agree, person};
use crate::scenarios::THERE;
use crate::start_cells::north;
use crate::world::*;

/// A relay, cars at these distances, and a rider who has heard them. Returns the first car and the rider.
fn street(metres: &[f64]) -> (World, Name, Name) {
    let mut world = World::of(820);
    world.join(None, Config::default());
    let cars: Vec<Name> = metres.iter().map(|metres| world.driver(&north(*metres))).collect();
    let rider = world.rider();
    world.execute(rider, Action::Move(place(&north(0.0)))).unwrap();
    world.run(30_000);
    (world, cars[0], rider)
}

fn order(world: &mut World, rider: Name) {
    world.ask(
        rider,
        RideOrder {
            change_car: false,
            patience: Duration::from_mins(10),
            ..ride_request(&north(0.0), THERE)
        },
    );
}

pub(crate) fn cut_off(world: &mut World, name: Name) {
    world.network.cut.extend((0..world.hosts.len()).flat_map(|other| [(name, other), (other, name)]));
}

fn assert_comes(world: &mut World, car: Name, within_ms: u64) {
    let comes = |world: &World| world.last_state(car) == Some(RideState::EnRoute);
    assert!(world.run_until(within_ms, comes), "{}", world.transcript());
}

#[test]
fn a_rider_without_a_signal_as_it_orders_gets_the_nearest_car() {
    for gap_ms in [3_000, 6_000, 9_000, 30_000] {
        let (mut world, near, rider) = street(&[100.0, 1_700.0, 2_500.0]);
        cut_off(&mut world, rider);
        order(&mut world, rider);
        world.run(gap_ms);
        world.network.cut.clear();
        assert_comes(&mut world, near, 10_000);
    }
}

#[test]
fn a_search_that_two_gaps_interrupt_keeps_to_its_near_driver() {
    let (mut world, far, rider) = street(&[2_500.0]);
    let near = person(&mut world, &north(100.0));
    world.run(30_000);
    cut_off(&mut world, rider);
    order(&mut world, rider);
    for _ in 0..2 {
        cut_off(&mut world, rider);
        world.run(9_000);
        world.network.cut.clear();
        world.run(1_500);
    }
    agree(&mut world, near, rider);
    assert_eq!(world.last_state(near), Some(RideState::EnRoute), "{}", world.transcript());
    assert!(world.rides(far).iter().all(|ride| ride.state.is_over()));
}

#[test]
fn a_rider_checks_its_link_with_a_neighbour_that_listens_only_to_riders() {
    let (mut world, _, rider) = street(&[100.0]);
    let peer = PeerKey::from_bytes([9; 32]);
    let topic = Topic::riders(&Config::default().network, Cell::at(place(&north(0.0)).0, Resolution::TOPIC));
    world.input(rider, Input::PeerConnected { peer, origin: Origin::Loopback });
    world.input(rider, Input::PeerSubscribed { peer, topic });
    cut_off(&mut world, rider);
    order(&mut world, rider);
    world.run(5_000);
    assert!(world.sent.contains(&(rider, peer, Frame::new(FrameContent::None).encode())));
}

#[test]
fn a_nearer_car_that_leaves_a_tunnel_replaces_the_far_one() {
    let (mut world, near, rider) = street(&[100.0, 2_500.0]);
    cut_off(&mut world, near);
    world.request(rider, &north(0.0), THERE);
    assert_comes(&mut world, near + 1, 10_000);
    world.run(50_000);
    world.network.cut.clear();
    assert_comes(&mut world, near, 25_000);
}

#[test]
fn a_request_that_fails_with_its_connection_is_sent_again_at_once() {
    let (mut world, near, rider) = street(&[100.0, 1_700.0]);
    order(&mut world, rider);
    while let Some(flight) = world.network.take(0) {
        if let Arrival::Request { run, ask, .. } = flight.arrival {
            let failed = Arrival::Failed { run, ask, peer: world.peer(flight.to) };
            world.network.put(world.now_ms, rider, failed);
        }
    }
    assert_comes(&mut world, near, 1_000);
    assert_eq!(world.times_sent(rider, Kind::Request), 2);
}

#[test]
fn a_rider_that_has_missed_the_accept_gets_it_when_it_asks_again() {
    let (mut world, near, rider) = street(&[100.0]);
    order(&mut world, rider);
    cut_off(&mut world, rider);
    world.run(4_000);
    world.network.cut.clear();
    // The offer of a new car is the first sign of the signal.
    world.driver(&north(1_700.0));
    assert_comes(&mut world, near, 4_000);
    assert_eq!(world.rides(near).len(), 1);
}

#[test]
fn the_only_car_is_asked_again_soon_after_its_tunnel() {
    let (mut world, car, rider) = street(&[100.0]);
    cut_off(&mut world, car);
    order(&mut world, rider);
    world.run(60_000);
    world.network.cut.clear();
    world.network.deaf.insert(car);
    assert_comes(&mut world, car, 18_000);
}

#[test]
fn the_yes_of_a_far_car_waits_for_a_near_one_that_was_heard_meanwhile() {
    let (mut world, _, rider) = street(&[2_500.0]);
    world.network.latency_ms = (100, 100);
    order(&mut world, rider);
    world.network.latency_ms = (5, 5);
    let near = world.driver(&north(100.0));
    assert_comes(&mut world, near, 3_000);
}

#[test]
fn a_far_automatic_car_does_not_overtake_a_near_driver_while_the_nearest_car_is_silent() {
    let (mut world, silent, rider) = street(&[100.0, 2_500.0]);
    let near = person(&mut world, &north(700.0));
    world.run(30_000);
    cut_off(&mut world, silent);
    order(&mut world, rider);
    agree(&mut world, near, rider);
    assert_eq!(world.rides(silent + 1).len(), 0, "{}", world.transcript());
}

#[test]
fn ten_near_cars_without_a_signal_delay_an_order_by_seconds() {
    let metres: Vec<f64> = [1_500].into_iter().chain((100..=1_000).step_by(100)).map(f64::from).collect();
    let (mut world, car, rider) = street(&metres);
    (car + 1..rider).for_each(|silent| cut_off(&mut world, silent));
    order(&mut world, rider);
    assert_comes(&mut world, car, 6_000);
}

#[test]
fn a_near_car_on_the_slowest_link_is_not_passed_over() {
    let (mut world, near, rider) = street(&[100.0, 2_500.0]);
    world.network.latency_ms = (2_900, 2_900);
    order(&mut world, rider);
    world.network.latency_ms = (5, 20);
    assert_comes(&mut world, near, 4_000);
}

fn look_at_a_price(world: &mut World, rider: Name) {
    world.execute(rider, Action::Probe(Box::new(ride_request(&north(0.0), THERE)))).unwrap();
}

/// How many empty frames each of these cars gets in the next two minutes.
fn keepalive_counts(world: &mut World, cars: [Name; 4]) -> [usize; 4] {
    let empty = Frame::new(FrameContent::None).encode();
    let mut receivers = Vec::new();
    for _ in 0..30_000 {
        let mut held = Vec::new();
        while let Some(flight) = world.network.take(0) {
            if matches!(&flight.arrival, Arrival::Request { frame, .. } if *frame == empty) {
                receivers.push(flight.to);
            }
            held.push(flight);
        }
        // All arrive within this step, so each counts once.
        held.into_iter().for_each(|flight| world.network.put(world.now_ms, flight.to, flight.arrival));
        world.run(4);
    }
    cars.map(|car| receivers.iter().filter(|receiver| **receiver == car).count())
}

#[test]
fn a_rider_that_looks_at_a_price_stays_connected_to_the_three_best_cars_for_a_minute() {
    let (mut world, near, rider) = street(&[100.0, 900.0, 1_700.0, 2_500.0]);
    look_at_a_price(&mut world, rider);
    assert_eq!(keepalive_counts(&mut world, [near, near + 1, near + 2, near + 3]), [8, 8, 8, 0]);
}

#[test]
fn a_car_that_becomes_the_best_after_the_quote_takes_the_place_of_the_third() {
    let (mut world, near, rider) = street(&[900.0, 1_700.0, 2_500.0]);
    look_at_a_price(&mut world, rider);
    let nearer = world.driver(&north(100.0));
    assert_eq!(keepalive_counts(&mut world, [nearer, near, near + 1, near + 2]), [7, 8, 8, 1]);
}
