//! The outbox: a node repeats a statement until it arrives, and remembers that it has arrived.

use std::collections::BTreeSet;

use hailmesh_market::{Action, Config, Record};
use hailmesh_types::{StatementId, Text};
use hailmesh_wire::{Attachment, Confirm, Frame, Kind, Release, RideState};

use crate::scenarios::{HERE, NEAR, THERE, finish, firm_pair};
use crate::world::*;

/// The statements that this host would repeat after a restart.
fn owed(world: &World, name: Name) -> BTreeSet<StatementId> {
    world.hosts[name].journal.outbox.keys().copied().collect()
}

/// The driver of a firm ride cancels it.
fn cancel(world: &mut World, driver: Name) {
    let at_driver = world.last_ride(driver).unwrap().ride;
    world.execute(driver, Action::Cancel(at_driver)).unwrap();
}

#[test]
fn acknowledged_statements_are_not_repeated_after_a_restart() {
    let mut world = World::of(50);
    let (driver, rider, ride) = firm_pair(&mut world);
    cancel(&mut world, driver);
    assert!(world.run_until(2_000, |world| world.state(rider, ride) == Some(RideState::Requested)));
    world.run(1_000);
    assert_eq!(owed(&world, rider).len(), 1, "nothing waits for the record that a RELEASE was heard");
    world.run(40_000);
    for name in [driver, rider] {
        assert_eq!(owed(&world, name), BTreeSet::new(), "host {name}");
    }
}

#[test]
fn a_repeated_void_does_not_show_that_the_release_was_heard() {
    let mut world = World::of(51);
    let (driver, rider, ride) = firm_pair(&mut world);
    // The driver's VOID comes through, again and again; the RELEASE does not.
    world.network.cut.insert((rider, driver));
    cancel(&mut world, driver);
    world.run(10_000);
    assert_eq!(world.state(rider, ride), Some(RideState::Requested));
    // Now the other way round: the driver can only hear of it from the rider.
    world.network.cut = BTreeSet::from([(driver, rider)]);
    world.run(60_000);
    assert_eq!(owed(&world, driver), BTreeSet::new());
    world.network.cut.clear();
    world.run(90_000);
    assert_eq!(owed(&world, rider), BTreeSet::new());
}

#[test]
fn a_rating_is_answered_where_it_comes_from() {
    let mut world = World::of(52);
    let (driver, rider, ride) = firm_pair(&mut world);
    finish(&mut world, driver, rider, ride);
    world.run(40_000);
    let at_driver = world.last_ride(driver).unwrap().ride;
    world.crash(rider);
    // The driver does not learn the rider's new transport identity at its start.
    world.network.cut.insert((rider, driver));
    world.start(rider);
    world.execute(driver, Action::Rate(at_driver, 5, Text::default())).unwrap();
    world.run(40_000);
    assert_eq!(owed(&world, driver).len(), 1);
    world.network.cut.clear();
    world.execute(rider, Action::Rate(ride, 4, Text::default())).unwrap();
    world.run(40_000);
    for name in [driver, rider] {
        assert_eq!(owed(&world, name), BTreeSet::new(), "host {name}");
    }
}

#[test]
fn a_driver_that_starts_again_finds_the_rider_where_it_heard_it_last() {
    for is_over in [false, true] {
        let mut world = World::of(55);
        let (driver, rider, ride) = firm_pair(&mut world);
        world.run(2_000);
        world.network.cut = BTreeSet::from([(driver, rider)]);
        if is_over {
            cancel(&mut world, driver);
        }
        // The rider speaks through another transport identity. The driver hears it, but does not
        // answer.
        world.crash(rider);
        world.start(rider);
        world.run(20_000);
        if !is_over {
            cancel(&mut world, driver);
        }
        // From now on the driver hears nothing, not even messages that are on their way.
        world.network.cut = BTreeSet::from([(rider, driver), (driver, rider)]);
        world.run(1_000);
        world.crash(driver);
        world.network.cut = BTreeSet::from([(rider, driver)]);
        world.start(driver);
        let heard = world.run_until(5_000, |world| world.state(rider, ride) == Some(RideState::Cancelled));
        assert!(heard, "over before the rider moved: {is_over}");
        world.network.cut.clear();
        world.run(60_000);
        assert_eq!(owed(&world, driver), BTreeSet::new());
    }
}

#[test]
fn a_rider_that_moves_all_the_time_costs_its_driver_few_records() {
    let mut world = World::of(56);
    let (driver, rider, _) = firm_pair(&mut world);
    let elsewhere = world.join(None, Config::default());
    let confirm = world.statements::<Confirm>(rider, Whose::Own).remove(0);
    let peers = [world.peer(rider), world.peer(elsewhere)];
    let moves = |world: &World| {
        world.hosts[driver]
            .journal
            .records
            .iter()
            .filter(|record| matches!(record, Record::Peer { .. }))
            .count()
    };
    assert_eq!(moves(&world), 0, "it has not moved yet");
    for peer in peers.iter().cycle().take(40) {
        world.say(*peer, driver, &confirm);
    }
    assert_eq!(moves(&world), 2, "the burst");
    world.run(2_000);
    for peer in peers {
        world.say(peer, driver, &confirm);
    }
    assert_eq!(moves(&world), 3, "one in two seconds");
}

#[test]
fn an_unbound_rider_gets_the_end_of_a_hold_once() {
    let mut world = World::of(53);
    let driver = world.driver(HERE);
    let rider = world.rider();
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(2_000);
    // The ACCEPT is lost, and then the rider forgets that it asked.
    world.network.cut.insert((driver, rider));
    world.request(rider, NEAR, THERE);
    assert!(world.run_until(2_000, |world| world.last_state(driver) == Some(RideState::Held)));
    world.crash(rider);
    cancel(&mut world, driver);
    world.network.cut.clear();
    world.start(rider);
    world.run(90_000);
    assert_eq!((world.times_sent(driver, Kind::Void), owed(&world, driver)), (1, BTreeSet::new()));
}

#[test]
fn a_rider_that_has_signed_an_end_gets_the_drivers_end_when_it_asks() {
    let mut world = World::of(54);
    let (driver, rider, ride) = firm_pair(&mut world);
    world.run(2_000);
    world.network.cut = BTreeSet::from([(rider, driver), (driver, rider)]);
    world.execute(rider, Action::Cancel(ride)).unwrap();
    let confirm = world.statements::<Confirm>(rider, Whose::Own).remove(0);
    let release = world.statements::<Release>(rider, Whose::Own).remove(0);
    // The VOID comes attached to another message, so the rider has nothing to answer.
    let further = Attachment::Statement(release.bytes().to_vec());
    let frame = Frame::statement(confirm.bytes()).with(further).encode();
    world.say_frame(world.peer(rider), driver, frame);
    assert_eq!(world.last_state(driver), Some(RideState::Cancelled));
    assert_eq!(owed(&world, driver), BTreeSet::new());
    world.run(30_000);
    assert_eq!(world.times_sent(driver, Kind::Void), 1, "the rider has not asked again");
    world.network.cut.clear();
    world.run(40_000);
    assert_eq!(owed(&world, rider), BTreeSet::new(), "the RELEASE was answered");
}

#[test]
fn a_firm_rider_gets_the_end_until_it_answers() {
    let mut world = World::of(55);
    let (driver, rider, ride) = firm_pair(&mut world);
    world.run(2_000);
    world.network.cut.insert((driver, rider));
    cancel(&mut world, driver);
    world.run(60_000);
    assert_eq!(owed(&world, driver).len(), 1);
    assert!(world.times_sent(driver, Kind::Void) > 5);
    world.network.cut.clear();
    assert!(world.run_until(60_000, |world| world.state(rider, ride) == Some(RideState::Requested)));
    assert!(world.run_until(1_000, |world| owed(world, driver).is_empty()));
}
