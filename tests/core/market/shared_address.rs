//! Honest riders behind one carrier's address (P20).

use hailmesh_market::{Action, Origin, RideId};
use hailmesh_wire::RideState;

use crate::scenarios::{HERE, NEAR, THERE};
use crate::world::*;

/// A new rider at the carrier's address orders a ride.
fn order(world: &mut World, driver: Name) -> (Name, RideId) {
    let rider = world.rider();
    world.run(100);
    let peer = world.peer(rider);
    world.hosts[driver]
        .market
        .as_mut()
        .unwrap()
        .peer_comes_from(peer, Origin::Prefix([192, 0, 2, 1, 0, 0, 0, 0]));
    (rider, world.request(rider, NEAR, THERE))
}

#[test]
fn three_free_cancellations_do_not_close_a_car_to_the_next_rider() {
    let mut world = World::of(8230);
    let driver = world.driver(HERE);
    for _ in 0..4 {
        let (rider, ride) = order(&mut world, driver);
        assert!(world.run_until(15_000, |world| world.state(rider, ride) == Some(RideState::EnRoute)));
        world.run(40_000);
        world.execute(rider, Action::Cancel(ride)).unwrap();
    }
}

#[test]
fn a_car_answers_two_hundred_riders_in_a_minute() {
    let mut world = World::of(8231);
    let driver = crate::deciding::person(&mut world, HERE);
    for _ in 0..200 {
        let (rider, _) = order(&mut world, driver);
        world.run(150);
        world.crash(rider);
    }
    let transcript = world.transcript();
    assert!(
        transcript.matches("REQUEST").count() >= 200 && !transcript.contains("Refused(Rate)"),
        "{transcript}"
    );
}
