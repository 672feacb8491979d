//! Several riders want one driver who decides (P5.9, P5.17).

use std::sync::Arc;

use hailmesh_market::limits::Limits;
use hailmesh_market::matching::StraightLine;
use hailmesh_market::{Action, RideOrder};
use hailmesh_types::{Duration, Seats};
use hailmesh_wire::{Request, RideState};

use crate::deciding::{person, rings, shown};
use crate::matching::off;
use crate::scenarios::{HERE, THERE};
use crate::world::*;

/// A rider so far north of [`HERE`]. The driver tells riders apart by the size of their party.
fn rider(world: &mut World, north_m: f64, party: u8) -> Name {
    let rider = world.rider();
    ask(world, rider, north_m, party);
    rider
}

fn ask(world: &mut World, rider: Name, north_m: f64, party: u8) {
    let (patience, party) = (Duration::from_mins(15), Seats::new(party).unwrap());
    world.ask(rider, RideOrder { patience, party, ..ride_request(&off(north_m, 0.0), THERE) });
}

/// The party on the driver's screen.
fn party(world: &World, driver: Name) -> Option<u8> {
    Some(world.view(driver, shown(world, driver)?).wanted?.seats.get())
}

fn decline(world: &mut World, driver: Name) {
    world.execute(driver, Action::Decline(shown(world, driver).unwrap())).unwrap();
    world.run(100);
}

/// A driver with a party of four on the screen.
fn deciding() -> (World, Name) {
    let mut world = World::of(46);
    let driver = person(&mut world, HERE);
    rider(&mut world, 0.0, 4);
    assert!(world.run_until(5_000, |world| party(world, driver) == Some(4)));
    (world, driver)
}

#[test]
pub(crate) fn the_driver_sees_one_request_at_a_time_and_the_nearest_next() {
    let (mut world, driver) = deciding();
    for (north_m, party) in [(1_800.0, 3), (400.0, 1), (1_000.0, 2)] {
        rider(&mut world, north_m, party);
        world.run(2_000);
    }
    assert_eq!(rings(&world, driver), 1);
    for next in [Some(1), Some(2), Some(3), None] {
        decline(&mut world, driver);
        assert_eq!(party(&world, driver), next);
    }
}

#[test]
fn a_near_rider_finds_room_in_a_full_queue() {
    let (mut world, driver) = deciding();
    for _ in 1..Limits::default().pending_asks {
        rider(&mut world, 1_500.0, 2);
    }
    world.run(3_000);
    assert!(!world.transcript().contains("REJECT busy"));
    rider(&mut world, 300.0, 1);
    world.run(2_000);
    assert_eq!(world.transcript().matches("REJECT busy").count(), 1);
    decline(&mut world, driver);
    assert_eq!(party(&world, driver), Some(1));
}

#[test]
fn a_queued_request_whose_rider_gives_up_never_rings() {
    let (mut world, driver) = deciding();
    let other = rider(&mut world, 300.0, 1);
    world.run(3_000);
    let ride = world.last_ride(other).unwrap();
    assert_eq!(ride.asked, 1);
    world.execute(other, Action::Cancel(ride.ride)).unwrap();
    world.run(500);
    decline(&mut world, driver);
    assert_eq!(rings(&world, driver), 1);
}

#[test]
pub(crate) fn after_an_unanswered_request_the_next_one_leaves_time_to_decide() {
    let (mut world, driver) = deciding();
    let other = rider(&mut world, 300.0, 1);
    assert!(world.run_until(20_000, |world| party(world, driver) == Some(1)));
    let ride = shown(&world, driver).unwrap();
    world.run(10_000);
    world.execute(driver, Action::Accept(ride)).unwrap();
    assert!(world.run_until(2_000, |world| world.last_state(other) == Some(RideState::Firm)));
}

#[test]
fn the_nearer_rider_comes_first_however_long_another_has_waited() {
    for waited_ms in [0, 400_000] {
        let mut world = World::of(46);
        rider(&mut world, 900.0, 2);
        world.run(waited_ms);
        rider(&mut world, 600.0, 1);
        rider(&mut world, 0.0, 4);
        world.run(20_000);
        let driver = person(&mut world, HERE);
        world.run(5_000);
        assert_eq!(party(&world, driver), Some(4));
        decline(&mut world, driver);
        assert_eq!(party(&world, driver), Some(1), "after {waited_ms} ms");
    }
}

#[test]
fn a_far_rider_cannot_claim_to_be_next_door() {
    let mut world = World::of(46);
    let liar = world.rider();
    world.hosts[liar].market.as_mut().unwrap().set_travel_time(Arc::new(StraightLine { speed_kmh: 200 }));
    let request = ride_request(&off(3_500.0, 0.0), &off(3_600.0, 0.0));
    world.ask(liar, RideOrder { patience: Duration::from_mins(15), ..request });
    rider(&mut world, 600.0, 2);
    rider(&mut world, 0.0, 4);
    world.run(20_000);
    let driver = person(&mut world, HERE);
    world.run(5_000);
    for next in [2, 1] {
        decline(&mut world, driver);
        assert_eq!(party(&world, driver), Some(next));
    }
}

#[test]
fn a_rider_without_competition_tells_no_more_than_the_cell_of_its_pickup() {
    let mut world = World::of(46);
    let driver = person(&mut world, HERE);
    let alone = rider(&mut world, 700.0, 1);
    assert!(world.run_until(5_000, |world| party(world, driver).is_some()));
    world.execute(driver, Action::Accept(shown(&world, driver).unwrap())).unwrap();
    world.run(1_000);
    assert_eq!(world.statements::<Request>(alone, Whose::Own)[0].body().ext.get(0x0052), None);
}

/// The weighted drive that a rider tells among so many others after a wait of 75 s, milliseconds.
fn weighted_drive_among(others: usize) -> u32 {
    let mut world = World::of(46);
    // These parties fit no car, so they only count.
    for _ in 0..others {
        rider(&mut world, 400.0, 16);
    }
    let asking = rider(&mut world, 400.0, 1);
    world.run(75_000);
    let driver = person(&mut world, HERE);
    assert!(world.run_until(10_000, |world| party(world, driver).is_some()));
    world.execute(driver, Action::Accept(shown(&world, driver).unwrap())).unwrap();
    world.run(1_000);
    let requests = world.statements::<Request>(asking, Whose::Own);
    let told = requests[0].body().ext.get(0x0052).unwrap();
    u32::from_be_bytes(told.try_into().unwrap())
}

#[test]
fn the_weighted_drive_does_not_depend_on_the_size_of_the_crowd() {
    let [few, many] = [5, 120].map(weighted_drive_among);
    assert!(few.abs_diff(many) < 1_500, "{few}, {many}");
}
