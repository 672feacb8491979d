//! How a driver presents its credential, and what becomes of it (P27.1, P27.2, P27.6).

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_market::coop::{CoopCommand, Ineligibility, Rules};
use hailmesh_market::{Action, Config, DriverProfile, Input, Origin, Role, StoredRide, Update, Verdict};
use hailmesh_types::{Class, NetworkName, SURGE_MAX, Tariff};
use hailmesh_wire::limits::{ADDR_BYTES_MAX, STATEMENT_BYTES_MAX};
use hailmesh_wire::{
    Address, AnyStatement, Credential, CredentialMode, DriverOffer, Ed25519, FrameContent, Receipt,
    RejectReason, Request, Roles, ShiftCert, Signed,
};

use crate::common::{key, public, secs};
use crate::coop::*;
use crate::history::of_ride;
use crate::scenarios::{HERE, NEAR, THERE, finish, receipt};
use crate::world::*;

/// The two certificates that an offer carries.
fn chain(offer: &Signed<DriverOffer>) -> (ShiftCert, Signed<Credential>) {
    let [cert, credential] = &offer.body().certs[..] else { panic!("two certificates in {offer:?}") };
    let cert = Signed::<ShiftCert>::decode(cert.clone()).unwrap();
    let credential = Signed::<Credential>::decode(credential.clone()).unwrap();
    assert_eq!((offer.body().cert_id, cert.body().cred_id), (Some(cert.id()), Some(credential.id())));
    (cert.body().clone(), credential)
}

fn restart(world: &mut World, driver: Name) {
    world.crash(driver);
    world.start(driver);
    world.go_online_at(driver, HERE, profile());
}

/// Nothing that any host has signed is evidence against it, such as two certificates that overlap (E7).
fn assert_blameless(world: &mut World) {
    world.checker.check_evidence(|_| true);
    assert_eq!(world.checker.violations, []);
}

#[test]
fn enrolment_replaces_the_key_by_one_that_names_the_credential_and_ends_with_it() {
    let mut world = World::of(4000);
    let driver = world.join_coop(Some(Role::Driver));
    world.go_online_at(driver, HERE, profile());
    let rider = world.coop_rider();
    let before = *world.offer(driver).signer();
    assert_eq!(world.would_ask(rider), []);

    let until = world.clock() + secs(600);
    let given = world.present(driver, ISSUER, Credential { until, ..world.credential(driver, &profile()) });
    world.run(1_000);
    let offer = world.offer(driver);
    let (cert, credential) = chain(&offer);
    assert_ne!(*offer.signer(), before);
    assert_eq!((credential.id(), cert.until), (given.id(), until));
    assert_eq!(world.would_ask(rider), [*offer.signer()]);

    // The key lasts to the very end, also over a restart.
    restart(&mut world, driver);
    world.run(590_000);
    assert_eq!(world.would_ask(rider), [*offer.signer()]);
    world.run(10_000);
    assert_eq!((world.would_ask(rider), world.coop_view(driver).flaw), (vec![], Some(Ineligibility::Ended)));
    assert_blameless(&mut world);
}

#[test]
fn restarts_renewals_and_another_car_leave_no_evidence() {
    let mut world = World::of(4001);
    let (driver, rider) = (world.member(HERE), world.coop_rider());
    // The first two keys are of one millisecond, and the third overlaps with both.
    world.present(driver, ISSUER, world.credential(driver, &with_plate("HM 2")));
    for _ in 0..3 {
        world.run(1_000);
        world.enrol(driver);
        restart(&mut world, driver);
        world.run(1_000);
        let in_use = *world.offer(driver).signer();
        assert!(world.would_ask(rider).contains(&in_use));

        world.enrol(driver);
        world.run(61_000);
        assert_eq!(*world.offer(driver).signer(), in_use, "a renewal waits for the next key");
        world.execute(driver, Action::GoOffline).unwrap();
        world.run(u64::from(DAY_S) * 1_000);
    }
    assert_blameless(&mut world);
}

#[test]
fn a_renewal_and_a_restart_during_a_ride_keep_the_key_that_signs_for_its_payment() {
    let mut world = World::of(4002);
    let (driver, rider) = (world.member(HERE), world.coop_rider());
    let before = world.offer(driver);
    let ride = world.book(rider);
    world.enrol(driver);
    restart(&mut world, driver);
    finish(&mut world, driver, rider, ride);
    world.run(70_000);
    let after = world.offer(driver);
    assert_eq!((after.signer(), chain(&after).1.id()), (before.signer(), chain(&before).1.id()));
    assert_eq!(world.would_ask(rider), [*after.signer()]);
    assert_blameless(&mut world);
}

#[test]
fn a_credential_that_ends_during_a_ride_ends_the_offers_and_a_renewed_one_follows_after_it() {
    for is_renewed in [false, true] {
        let mut world = World::of(4003);
        let driver = world.join_coop(Some(Role::Driver));
        let until = world.clock() + secs(30);
        world.present(driver, ISSUER, Credential { until, ..world.credential(driver, &profile()) });
        world.go_online_at(driver, HERE, profile());
        let rider = world.coop_rider();
        let ride = world.book(rider);
        let renewed = is_renewed.then(|| world.enrol(driver));
        world.run(40_000);
        finish(&mut world, driver, rider, ride);
        world.run(5_000);
        if let Some(renewed) = renewed {
            assert_eq!(chain(&world.offer(driver)).1.id(), renewed.id());
        }
        assert_eq!(world.would_ask(rider).len(), usize::from(is_renewed));
        assert_eq!(
            world.hosts[rider].verdicts.get(&Verdict::Reject),
            None,
            "an offer beyond its certificate"
        );
        assert_blameless(&mut world);
    }
}

#[test]
fn every_offer_carries_both_certificates_within_its_size() {
    let mut world = World::of(4004);
    let (driver, rider) = (world.member(HERE), world.coop_rider());
    // After a ride an offer has a head.
    let ride = world.book(rider);
    finish(&mut world, driver, rider, ride);
    let classes = (u16::MAX - 7..=u16::MAX).map(Class::from_code).collect();
    let longest = Credential { serial: u64::MAX, classes, ..world.credential(driver, &profile()) };
    let price = 4_000_000_000;
    let fees = Tariff::usual_fees(price, price, price);
    let tariff =
        Tariff { base: price, per_km: price, per_min: price, minimum: price, surge: SURGE_MAX, ..fees };
    let addresses = (0..3).map(|byte| Address::new([byte; ADDR_BYTES_MAX]).unwrap());
    world.input(driver, Input::Addresses(addresses.clone().collect()));
    world.go_online_at(
        driver,
        HERE,
        DriverProfile { class: Class::from_code(u16::MAX), tariff, ..profile() },
    );
    let mut sizes = BTreeMap::new();
    for round in 0..12 {
        if round == 6 {
            world.present(driver, ISSUER, longest.clone());
            world.run(1);
            world.input(driver, Input::Addresses(addresses.clone().collect()));
        }
        world.run(61_000);
        let offer = world.offer(driver);
        chain(&offer);
        assert!(offer.bytes().len() <= STATEMENT_BYTES_MAX && offer.body().addrs.len() >= 2, "{offer:?}");
        sizes.insert(offer.id(), (offer.bytes().len(), offer.body().addrs.len()));
    }
    println!("bytes and addresses: {:?}", sizes.values());
    assert_eq!((sizes.len(), world.hosts[rider].verdicts.get(&Verdict::Reject)), (12, None));
}

#[test]
fn a_newcomer_gets_the_newest_revocation_with_the_offers_and_keeps_it() {
    let mut world = World::of(4005);
    let (relay, honest, revoked) = (world.join_coop(None), world.member(HERE), world.member(NEAR));
    world.run(1_000);
    let (older, newest) = (world.revocation(1, &[honest]), world.revocation(2, &[revoked]));
    // The revoked driver hears nothing, and so answers with its offer alone.
    world.network.cut.extend([(relay, revoked), (honest, revoked)]);
    for bytes in [&newest, &older] {
        world.tell_coop(relay, CoopCommand::Revocation(Arc::clone(bytes))).unwrap();
    }
    world.run(1_000);
    let newcomer = world.coop_rider();
    assert_eq!(world.would_ask(newcomer), [*world.offer(honest).signer()]);
    world.crash(newcomer);
    world.start(newcomer);
    assert_eq!(world.coop_view(newcomer).revocations, [newest]);
}

/// A stranger asks a driver and never confirms. Returns the hold that it got, milliseconds.
fn hold(
    world: &mut World,
    driver: Name,
    like: &Request,
    stranger: u32,
    is_vouched: bool,
) -> Result<u32, RejectReason> {
    let (offer, peer) = (world.offer(driver), public(&key(stranger)).to_peer_key());
    let credential = Credential {
        mode: CredentialMode::Pseudonymous,
        subject: public(&key(stranger)),
        roles: Roles::BOTH,
        until: world.clock() + secs(3_600),
        ..world.credential(driver, &profile())
    };
    let credential = is_vouched.then(|| signed(ISSUER, Credential { serial: 1_000, ..credential }));
    let request = Request {
        issued: world.clock(),
        offer_id: offer.id(),
        driver_slot: offer.body().slot,
        cert_id: credential.as_ref().map(|credential| credential.id()),
        certs: credential.iter().map(|credential| credential.bytes().to_vec()).collect(),
        ..like.clone()
    };
    world.input(
        driver,
        Input::PeerConnected { peer, origin: Origin::Prefix(u64::from(stranger).to_le_bytes()) },
    );
    let answer = world.say(peer, driver, &signed(stranger, request)).unwrap().content;
    world.run(20_000);
    let FrameContent::Statement(bytes) = answer else { panic!("{answer:?}") };
    match AnyStatement::decode(bytes).unwrap() {
        AnyStatement::Accept(accept) => Ok(accept.body().hold.as_millis()),
        AnyStatement::Reject(reject) => Err(reject.body().reason),
        other => panic!("{other:?}"),
    }
}

#[test]
fn riders_share_a_small_budget_of_holds_only_once_one_has_shown_a_credential() {
    let mut world = World::of(4006);
    let (driver, rider) = (world.member(HERE), world.coop_rider());
    let ride = world.book(rider);
    finish(&mut world, driver, rider, ride);
    world.run(5_000);
    let like = world.statements::<Request>(rider, Whose::Own)[0].body().clone();
    for stranger in 1..=3 {
        assert_eq!(hold(&mut world, driver, &like, stranger, false), Ok(8_000));
    }
    assert_eq!(hold(&mut world, driver, &like, 4, true), Ok(8_000));
    assert_eq!(hold(&mut world, driver, &like, 5, false), Err(RejectReason::Rate));
}

#[test]
fn the_receipts_of_both_sides_name_identity_and_issuer_also_from_the_store() {
    let mut world = World::of(4007);
    let (driver, rider) = (world.member(HERE), world.coop_rider());
    // Not one of the first offers.
    world.run(120_000);
    let ride = world.book(rider);
    finish(&mut world, driver, rider, ride);
    let (issuer, identity) = (public(&key(ISSUER)), world.identity(driver));
    for (name, ride) in [(rider, ride), (driver, world.last_ride(driver).unwrap().ride)] {
        let stored = StoredRide::read(of_ride(&world, name, ride), &Ed25519).unwrap().unwrap();
        assert_eq!(stored.vouched().map(|it| (it.identity, it.issuer)), Some((identity, issuer)));
        let stored = Receipt::decode(&stored.receipt(&NetworkName::default()).unwrap()).unwrap();
        for receipt in [receipt(&world, name, ride), stored] {
            let facts = receipt.verify(&[issuer]).unwrap();
            assert_eq!((facts.driver_identity, facts.driver_issuer), (Some(identity), Some(issuer)));
            assert_eq!(receipt.certs.len(), 2);
        }
    }
}

#[test]
fn a_driver_knows_why_riders_do_not_take_it() {
    let mut world = World::of(4008);
    let outside = world.driver(HERE);
    assert_eq!(world.coop_view(outside).flaw, None, "no issuer");
    let driver = world.join_coop(Some(Role::Driver));
    assert_eq!(world.coop_view(driver).flaw, Some(Ineligibility::NoCredential));
    world.present(driver, ISSUER + 1, world.credential(driver, &profile()));
    assert_eq!(world.coop_view(driver).flaw, Some(Ineligibility::NoCredential), "of another issuer");
    let until = world.enrol(driver).body().until;
    for (offered, flaw) in [
        (DriverProfile { class: Class::LARGE, ..profile() }, Some(Ineligibility::OtherClass)),
        (with_plate("HM 2"), Some(Ineligibility::OtherVehicle)),
        (DriverProfile { tariff: tariff(130), ..profile() }, Some(Ineligibility::OutsideBand)),
        (profile(), None),
    ] {
        world.go_online_at(driver, HERE, offered);
        assert_eq!(world.coop_view(driver).flaw, flaw);
    }
    assert_eq!(
        world.hosts[driver].market.as_ref().unwrap().own_flaw(until + secs(1)),
        Some(Ineligibility::Ended)
    );
    let relay = world.join_coop(None);
    world.tell_coop(relay, CoopCommand::Revocation(world.revocation(1, &[driver]))).unwrap();
    world.run(100);
    assert_eq!(world.coop_view(driver).flaw, Some(Ineligibility::Revoked));
}

#[test]
fn a_rider_with_a_configured_issuer_knows_that_a_car_lacks_its_credential() {
    let mut world = World::of(4009);
    world.driver(HERE);
    let rider = world.join(Some(Role::Rider), Config { issuers: rules(ISSUER).issuers, ..Config::default() });
    world.request(rider, NEAR, THERE);
    world.run(1_000);
    assert_eq!(world.coop_view(rider).passed_over, BTreeMap::from([(Ineligibility::NoCredential, 1)]));
}

#[test]
fn a_new_issuer_ends_the_credentials_of_the_old_one() {
    let mut world = World::of(4010);
    let (renewed, left, rider) = (world.member(HERE), world.member(NEAR), world.coop_rider());
    assert_eq!(world.would_ask(rider).len(), 2);
    // With the stolen key, the list of the old issuer could not be replaced.
    world.tell_coop(rider, CoopCommand::Revocation(world.revocation(u64::MAX, &[renewed]))).unwrap();
    world.run(100);
    for name in [renewed, rider] {
        world.tell_coop(name, CoopCommand::Rules(Rules { bands: Vec::new(), ..rules(ISSUER + 1) })).unwrap();
    }
    assert_eq!((world.would_ask(rider), world.coop_view(rider).revocations), (vec![], vec![]));
    world.present(renewed, ISSUER + 1, world.credential(renewed, &profile()));
    world.run(61_000);
    assert_eq!(world.would_ask(rider), [*world.offer(renewed).signer()]);
    let ride = world.book(rider);
    assert_eq!(world.vouched(rider, ride).issuer, public(&key(ISSUER + 1)));
    assert!(!world.hosts[left].events.iter().any(|event| matches!(event, Update::Ride { .. })));
    assert_blameless(&mut world);
}
