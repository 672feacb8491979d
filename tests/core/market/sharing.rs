//! Live positions (P8.10): who sees whom, when, and how often.

use std::assert_matches;

use hailmesh_market::codes::Refusal;
use hailmesh_market::{Action, Input, Origin};
use hailmesh_types::{Duration, GeoPoint, PeerKey};
use hailmesh_wire::{Frame, FrameContent, Position, RideState};

use crate::scenarios::{finish, firm_pair};
use crate::world::*;

fn here(text: &str) -> Action {
    Action::Move(hailmesh_sim::cluster::people::place(text))
}

/// The positions that a host has sent.
fn told(world: &World, name: Name) -> Vec<Position> {
    let of = |(from, _, frame): &(Name, PeerKey, Vec<u8>)| match Frame::decode(frame) {
        Ok(Frame { content: FrameContent::Position(position), .. }) if *from == name => Some(position),
        _ => None,
    };
    world.sent.iter().filter_map(of).collect()
}

fn place(text: &str) -> GeoPoint {
    text.parse().unwrap()
}

#[test]
fn a_riders_position_is_told_only_when_its_user_says_so() {
    let mut world = World::of(61);
    let (driver, rider, ride) = firm_pair(&mut world);
    let at_driver = world.last_ride(driver).unwrap().ride;
    let seen = |world: &World| world.view(driver, at_driver).seen_at.map(|(point, _)| point.0);
    world.execute(rider, here("40.7612,-73.9770")).unwrap();
    world.run(12_000);
    assert!(told(&world, rider).is_empty());
    assert_eq!(seen(&world), None, "the user has not agreed");
    assert!(!world.view(rider, ride).sharing);
    assert!(world.view(driver, at_driver).sharing, "a driver of a firm ride is seen");

    world.execute(rider, Action::SharePosition(true)).unwrap();
    world.run(100);
    assert_eq!(seen(&world), Some(place("40.7612,-73.9770")));
    assert!(world.view(rider, ride).sharing);
    // At most one position every five seconds, and the last one is not lost.
    for metre in 0..30 {
        world.execute(rider, here(&format!("40.76{:02},-73.9770", 20 + metre))).unwrap();
        world.run(250);
    }
    world.run(6_000);
    let said = told(&world, rider);
    assert_eq!(said.len(), 3, "at once, and after five and ten seconds: {said:?}");
    assert_eq!(seen(&world), Some(place("40.7649,-73.9770")));

    world.execute(rider, Action::SharePosition(false)).unwrap();
    world.execute(rider, here("40.7650,-73.9770")).unwrap();
    world.run(10_000);
    assert_eq!(seen(&world), Some(place("40.7649,-73.9770")), "consent is taken back");

    // Consent ends with the ride, and so does what was seen.
    world.execute(rider, Action::SharePosition(true)).unwrap();
    finish(&mut world, driver, rider, ride);
    let after = told(&world, rider).len();
    world.execute(rider, here("40.7660,-73.9770")).unwrap();
    world.run(10_000);
    assert_eq!(told(&world, rider).len(), after);
    assert_eq!((seen(&world), world.view(rider, ride).seen_at), (None, None));
    assert!(!world.view(rider, ride).sharing && !world.view(driver, at_driver).sharing);
}

#[test]
fn the_time_to_the_pickup_follows_the_car() {
    let mut world = World::of(63);
    let (driver, rider, ride) = firm_pair(&mut world);
    let at_driver = world.last_ride(driver).unwrap().ride;
    world.run(2_000);
    let eta = |world: &World| (world.view(rider, ride).eta, world.view(driver, at_driver).eta);
    let (first, own) = eta(&world);
    assert!(first.is_some() && first == own, "both know it: {first:?}, {own:?}");
    world.run(20_000);
    let before = Some(first.unwrap().saturating_sub(Duration::from_secs(14)));
    assert_eq!(eta(&world), (before, before), "it counts down for 15 s after the car was heard of");
    // A hundred metres short of it, and then on a detour.
    world.execute(driver, here("40.7606,-73.9776")).unwrap();
    world.run(1_000);
    let (near, own) = eta(&world);
    assert!(near < before && near == own, "{near:?}, {own:?}");
    world.run(10_000);
    world.execute(driver, here("40.7700,-73.9776")).unwrap();
    world.run(1_000);
    assert!(eta(&world).0 > near);
    world.execute(driver, Action::Arrive(at_driver)).unwrap();
    world.run(1_000);
    assert_eq!(eta(&world), (None, None), "it is there");
}

#[test]
fn a_driver_that_does_not_move_is_seen_from_firm_on() {
    let mut world = World::of(62);
    let (driver, rider, ride) = firm_pair(&mut world);
    assert!(told(&world, driver).is_empty(), "before that nothing finer than the cell is known");
    world.run(2_000);
    let (point, at) = world.view(rider, ride).seen_at.unwrap();
    assert_eq!(point.0, place("40.7580,-73.9855"));
    assert!(at < world.time(rider), "it says when it was measured");
    world.run(30_000);
    assert_eq!(told(&world, driver).len(), 1, "no news, no frame");
    let refused = world.execute(driver, Action::SharePosition(true));
    assert_matches!(refused, Err(Refusal::DriverAlwaysShares));
    // The node stores no positions: after a restart it has seen none.
    world.crash(rider);
    world.start(rider);
    assert_eq!(world.view(rider, ride).seen_at, None);
}

#[test]
fn whoever_books_a_car_does_not_see_where_its_shift_began() {
    let mut world = World::of(64);
    let driver = world.driver_with("40.7580,-73.9855", |config| config.hide_start = true, |_| {});
    let rider = world.rider();
    let ride = world.request(rider, "40.7600,-73.9840", "40.7484,-73.9857");
    assert!(world.run_until(10_000, |world| world.state(rider, ride) == Some(RideState::EnRoute)));
    world.execute(driver, here("40.7582,-73.9853")).unwrap();
    world.run(10_000);
    assert!(told(&world, driver).is_empty());
    assert!(world.view(rider, ride).eta.is_some(), "the time is known all the same");
    world.execute(driver, here("40.7599,-73.9841")).unwrap();
    world.run(10_000);
    assert_eq!(told(&world, driver).len(), 1, "beside the rider");
}

#[test]
fn positions_go_through_relays_less_often() {
    let mut world = World::of(63);
    let (driver, rider, ride) = firm_pair(&mut world);
    let relay = PeerKey::from_bytes([7; 32]);
    let peer = world.peer(rider);
    world.input(driver, Input::PeerConnected { peer, origin: Origin::Relay(relay) });
    let mut places = 0;
    let mut in_a_minute = |world: &mut World| {
        let before = told(world, driver).len();
        for _ in 0..60 {
            places += 1;
            world.execute(driver, here(&format!("40.75{places:03},-73.9855"))).unwrap();
            world.run(1_000);
        }
        told(world, driver).len() - before
    };
    assert!((4..=5).contains(&in_a_minute(&mut world)));
    assert!(world.view(rider, ride).relayed || world.view(rider, ride).seen_at.is_some());
    // A direct connection has come about.
    world.input(driver, Input::PeerConnected { peer, origin: Origin::Loopback });
    assert!((11..=13).contains(&in_a_minute(&mut world)));
}

#[test]
fn too_many_positions_and_those_of_strangers_are_refused() {
    let mut world = World::of(64);
    let (driver, rider, ride) = firm_pair(&mut world);
    world.run(20_000);
    let agreement_id = world.view(rider, ride).agreement.unwrap();
    let (driver_peer, seen) = (world.peer(driver), world.view(rider, ride).seen_at);
    let time = world.time(rider);
    let frame = |point| {
        let position = Position { agreement_id, point, heading: 0, speed: 0, accuracy: 1, time };
        Frame::new(FrameContent::Position(position)).encode()
    };
    let say = |world: &mut World, peer, point| {
        let exchange = hailmesh_market::InboundId(u64::MAX);
        world.input(rider, Input::Request { exchange, peer, frame: frame(point) });
    };
    say(&mut world, PeerKey::from_bytes([9; 32]), place("1.0,1.0"));
    assert_eq!(world.view(rider, ride).seen_at, seen, "not the driver");
    for step in 1..=3 {
        say(&mut world, driver_peer, place(&format!("40.758{step},-73.9855")));
    }
    let (point, _) = world.view(rider, ride).seen_at.unwrap();
    assert_eq!(point.0, place("40.7582,-73.9855"), "two at once are as many as P20 allows");
}
