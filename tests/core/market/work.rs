//! Networks that ask strangers for a proof of work (P16.6).

use std::assert_matches;

use ed25519_dalek::SigningKey;
use hailmesh_market::{Action, Config, Role, Verdict};
use hailmesh_types::{PublicKey, StatementId};
use hailmesh_wire::{AnyStatement, Frame, FrameContent, Kind, RejectReason, Request, RideState, pow_search};

use crate::ride::changed;
use crate::scenarios::{HERE, NEAR, THERE};
use crate::world::*;

fn laborious(config: &mut Config) {
    config.pow_bits = 6;
}

/// A driver and a rider who have no credential, on such a network.
fn strangers(world: &mut World) -> (Name, Name) {
    let driver = world.driver_with(HERE, laborious, |_| {});
    let mut config = Config::default();
    laborious(&mut config);
    let rider = world.join(Some(Role::Rider), config);
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    (driver, rider)
}

fn offers_heard(world: &World, name: Name) -> usize {
    let market = world.hosts[name].market.as_ref().unwrap();
    market.snapshot(world.time(name)).drivers
}

fn has_sent(world: &World, name: Name, kind: Kind) -> bool {
    let own = world.sent.iter().filter(|(from, ..)| *from == name);
    let mut statements = own.filter_map(|(.., frame)| match Frame::decode(frame).unwrap().content {
        FrameContent::Statement(bytes) => Some(AnyStatement::decode(bytes).unwrap()),
        _ => None,
    });
    statements.any(|statement| statement.kind() == kind)
}

#[test]
fn a_node_sends_nothing_before_the_work_is_done() {
    let mut world = World::of(71);
    let (driver, rider) = strangers(&mut world);
    world.run(5_000);
    assert_eq!(offers_heard(&world, rider), 0, "an offer without the work");
    assert_eq!(world.work(driver), 1, "one order, for the topic that it stands in");
    world.run(5_000);
    assert_eq!(offers_heard(&world, rider), 1);

    let ride = world.request(rider, NEAR, THERE);
    world.run(2_000);
    assert_eq!(world.state(rider, ride), Some(RideState::Requested));
    let asked = |world: &World| has_sent(world, rider, Kind::Request);
    assert!(!asked(&world), "a REQUEST without the work");
    assert!(world.work(rider) >= 1);
    let firm = world.run_until(5_000, |world| world.state(rider, ride) == Some(RideState::Firm));
    assert!(firm, "{}", world.transcript());
    assert!(asked(&world));
}

#[test]
fn the_same_work_serves_for_an_hour_and_no_longer() {
    let mut world = World::of(72);
    let (driver, rider) = strangers(&mut world);
    assert_eq!(world.work(driver), 1);
    world.run(50 * 60_000);
    assert_eq!(world.work(driver), 0, "offers of this hour need no other");
    assert_eq!(offers_heard(&world, rider), 1);
    world.run(20 * 60_000);
    assert_eq!(world.work(driver), 1, "the next hour does");
    world.run(60_000);
    assert_eq!(offers_heard(&world, rider), 1);
}

#[test]
fn the_work_of_the_next_hour_is_done_before_it_begins() {
    let mut world = World::of(74);
    let (driver, rider) = strangers(&mut world);
    assert_eq!(world.work(driver), 1);
    assert!(
        world.run_until(60 * 60_000 - 1_000, |world| !world.hosts[driver].work.is_empty()),
        "none in the first hour"
    );
    assert_eq!(offers_heard(&world, rider), 1);
    assert_eq!(world.work(driver), 1);
    // Over the hour the offer is heard all the time, and nothing more is ordered for now.
    let gap = world.run_until(10 * 60_000, |world| offers_heard(world, rider) == 0);
    assert!(!gap, "the offer is gone at {}", world.now_ms);
    assert_eq!(world.work(driver), 0);
}

#[test]
fn offers_without_the_required_work_are_ignored() {
    let mut world = World::of(73);
    let (driver, rider) = strangers(&mut world);
    let idler = world.driver(HERE);
    assert_eq!(world.work(driver), 1);
    world.run(10_000);
    assert_eq!(offers_heard(&world, rider), 1, "of two drivers");
    assert_eq!(world.work(idler), 0);
    assert!(world.hosts[rider].verdicts.get(&Verdict::Ignore).is_some_and(|ignored| *ignored > 0));
    assert!(!world.hosts[rider].verdicts.contains_key(&Verdict::Reject), "no peer is blamed for it");
}

#[test]
fn a_certificate_without_an_issuer_replaces_no_work() {
    let mut world = World::of(75);
    let (driver, rider) = strangers(&mut world);
    world.work(driver);
    world.run(10_000);
    let ride = world.request(rider, NEAR, THERE);
    world.run(100);
    world.work(rider);
    assert!(world.run_until(5_000, |world| world.last_state(driver) == Some(RideState::Firm)));
    world.execute(rider, Action::Cancel(ride)).unwrap();
    world.run(1_000);

    let like = world.statements::<Request>(rider, Whose::Own).remove(0);
    let stranger = SigningKey::from_bytes(&[9; 32]);
    let (peer, issued) = (world.peer(rider), world.time(driver));
    let mut answer = |pow| {
        let request = changed(&stranger, &like, |body| {
            (body.issued, body.pow) = (issued, pow);
            body.cert_id = Some(StatementId::from_bytes([7; 32]));
        });
        world.say(peer, driver, &request).map(|frame| frame.content)
    };
    assert_eq!(answer(None), Some(FrameContent::Refused(RejectReason::Credential)));
    let signer = PublicKey::from(stranger.verifying_key());
    let pow = pow_search(like.network(), &signer, 0, issued, 6, 0, u64::MAX);
    assert_matches!(answer(pow), Some(FrameContent::Statement(_)), "with the work, it gets an ACCEPT");
}

#[test]
fn a_rider_has_all_its_work_before_it_asks_also_after_an_hour() {
    for idle_minutes in [1, 70] {
        let mut world = World::of(76);
        let (driver, rider) = strangers(&mut world);
        assert_eq!(world.work(rider), 2, "for its REQUESTs and for its offer");
        for _ in 0..idle_minutes {
            world.work(driver);
            world.run(60_000);
            world.work(rider);
        }
        let ride = world.request(rider, NEAR, THERE);
        assert!(world.run_until(5_000, |world| world.state(rider, ride) == Some(RideState::Firm)));
    }
}
