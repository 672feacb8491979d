//! Clocks that jump and lost journals: which certificates a driver has, and what the outbox does.

use hailmesh_market::{Action, Record, Update};
use hailmesh_sim::checker::Journal;
use hailmesh_wire::{AnyStatement, Receipt, Replacement, RideState, ShiftCert, Verified};

use crate::scenarios::{HERE, NEAR, THERE, board, firm_pair};
use crate::world::*;

const DAY_MS: i64 = 86_400_000;

/// The driver starts from its journal and offers rides again.
fn restart(world: &mut World, driver: Name, lost: bool) {
    world.hosts[driver].is_restored = lost;
    world.start(driver);
    world.go_online_at(driver, HERE, profile());
}

fn certs(world: &World, driver: Name) -> Vec<Verified<ShiftCert>> {
    let of_key = |record: &Record| match record {
        Record::Key(key) => key.cert.clone(),
        _ => None,
    };
    let certs = world.hosts[driver].journal.records.iter().filter_map(of_key);
    let read = |bytes: std::sync::Arc<[u8]>| match AnyStatement::decode(bytes) {
        Ok(AnyStatement::ShiftCert(cert)) => cert.verify().unwrap(),
        other => panic!("a certificate: {other:?}"),
    };
    certs.map(read).collect()
}

fn assert_no_accusation(world: &World) {
    for host in &world.hosts {
        let accused = host.events.iter().find(|event| matches!(event, Update::Evidence { .. }));
        assert_eq!(accused, None);
    }
}

#[test]
fn after_the_loss_of_a_journal_two_certificates_are_no_evidence() {
    let mut world = World::of(90);
    let driver = world.driver(HERE);
    let rider = world.rider();
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(20_000);
    world.crash(driver);
    // A backup from before the first start: the start mark tells that keys are lost.
    world.hosts[driver].journal = Journal::default();
    restart(&mut world, driver, true);
    world.run(20_000);
    let [cert] = certs(&world, driver).try_into().unwrap();
    let replaces = cert.body().replaces.clone().expect("it replaces all that were issued before");
    assert_eq!((replaces.cert, replaces.how), (None, Replacement::Lost));
    assert_no_accusation(&world);
    // The lost one lasts for some seconds more than the next planned replacement: that one
    // must not speak against it either.
    let heard = world.hosts[rider].events.len();
    world.run(12 * 3_600_000 - 1_000_000);
    let certs = certs(&world, driver);
    assert_eq!(certs.len(), 2, "replaced half an hour before its end");
    assert_eq!(certs[1].body().replaces.as_ref().map(|replaces| replaces.cert), Some(None));
    assert!(world.hosts[rider].events.len() >= heard);
    assert_no_accusation(&world);
}

#[test]
fn a_ride_that_is_open_in_a_restored_journal_has_an_unknown_ending_also_after_a_restart() {
    let mut world = World::of(93);
    let (driver, rider, ride) = firm_pair(&mut world);
    board(&mut world, driver, rider, ride);
    for host in [driver, rider] {
        for is_restored in [true, false] {
            world.crash(host);
            world.hosts[host].is_restored = is_restored;
            world.start(host);
            let view = world.last_ride(host).unwrap();
            assert_eq!((view.state, view.cancelled_by, &view.account), (RideState::Unknown, None, &None));
            assert!(view.state.is_over() && view.details.fare.is_none());
            assert!(view.history.iter().all(|step| step.state != RideState::Cancelled), "{view:?}");
        }
    }
}

#[test]
fn a_key_made_while_the_clock_was_a_day_ahead_signs_nothing_later() {
    let mut world = World::of(91);
    let driver = world.driver(HERE);
    let rider = world.rider();
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(20_000);
    world.hosts[driver].skew_ms += DAY_MS;
    // The shift key is past its life by this clock, and is replaced.
    world.run(120_000);
    assert_eq!(certs(&world, driver).len(), 2);
    world.hosts[driver].skew_ms -= DAY_MS;
    // A node whose clock goes back returns to its journal.
    world.crash(driver);
    restart(&mut world, driver, false);
    world.run(20_000);
    let ride = world.request(rider, NEAR, THERE);
    assert!(world.run_until(20_000, |world| world.state(rider, ride) == Some(RideState::Firm)));
    let bytes = world.hosts[rider].market.as_ref().unwrap().receipt(ride).unwrap();
    assert!(Receipt::decode(&bytes).unwrap().verify(&[]).unwrap().firm);
    assert_no_accusation(&world);
}

#[test]
fn a_key_from_the_future_is_replaced_as_soon_as_its_ride_is_over() {
    let mut world = World::of(93);
    let driver = world.driver(HERE);
    world.hosts[driver].skew_ms += DAY_MS;
    world.run(120_000);
    let early = world.rider();
    world.hosts[early].skew_ms += DAY_MS;
    let ride = world.request(early, NEAR, THERE);
    assert!(world.run_until(60_000, |world| world.state(early, ride) == Some(RideState::EnRoute)));
    world.hosts[driver].skew_ms -= DAY_MS;
    world.crash(driver);
    restart(&mut world, driver, false);
    world.run(5_000);
    let keys = certs(&world, driver).len();
    world.execute(driver, Action::Cancel(world.last_ride(driver).unwrap().ride)).unwrap();
    world.run(2_000);
    assert_eq!(certs(&world, driver).len(), keys + 1);
}

#[test]
fn a_clock_that_jumps_by_a_day_does_not_silence_the_outbox() {
    let mut world = World::of(92);
    let (driver, rider, ride) = firm_pair(&mut world);
    world.network.cut.insert((driver, rider));
    world.network.cut.insert((rider, driver));
    world.execute(rider, Action::Cancel(ride)).unwrap();
    world.run(5_000);
    world.hosts[rider].skew_ms += DAY_MS;
    world.run(60_000);
    // The driver's STATUS, which would ask for it, does not come through.
    world.network.cut.remove(&(rider, driver));
    let heard = world.run_until(60_000, |world| world.last_state(driver) == Some(RideState::Cancelled));
    assert!(heard, "{}", world.transcript());
}
