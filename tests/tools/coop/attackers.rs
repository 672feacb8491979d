//! Attacks on a co-op. Each runs with its defence, and without it to show that the attack is real.

use std::sync::Arc;

use hailmesh_coop::{
    Application, PassError, ProfileError, Question, Sealed, WAITING_MAX, eviction_candidate,
};
use hailmesh_market::coop::{CoopCommand, Ineligibility, Membership};
use hailmesh_market::{Action, Role, Verdict};
use hailmesh_sim::adversary::{Attacker, Behaviour, Setup};
use hailmesh_sim::cluster::people::{HERE, NEAR, place, profile};
use hailmesh_sim::cluster::{Arrival, Name};
use hailmesh_types::{Duration, NetworkName, Text};
use hailmesh_wire::{
    AcceptMode, Credential, DriverOffer, Extensions, Heard, NetworkId, RideState, ShiftCert, Signed, Topic,
    Verified,
};

use super::town::{ISSUER_KEY, ROOT_KEY, Town, coop_profile, key, public};

/// The number of an attacker's key.
const THIEF_KEY: u8 = 66;

#[test]
fn a_forged_or_old_profile_brings_no_rider_to_an_impostor() {
    // Profile 2 has replaced an issuer whose key was stolen.
    let (current, wanted) = (coop_profile(2, ISSUER_KEY), coop_profile(3, THIEF_KEY));
    let mut altered = Sealed::new(&key(ROOT_KEY), &current);
    altered.text = Sealed::new(&key(THIEF_KEY), &wanted).text;
    let attacks = [
        (Sealed::new(&key(THIEF_KEY), &wanted), Err(ProfileError::OtherKey)),
        (altered, Err(ProfileError::Altered)),
        (
            Sealed::new(&key(ROOT_KEY), &coop_profile(1, THIEF_KEY)),
            Err(ProfileError::Older { offered: 1, known: 2 }),
        ),
        (
            Sealed::new(&key(ROOT_KEY), &coop_profile(2, THIEF_KEY)),
            Err(ProfileError::Older { offered: 2, known: 2 }),
        ),
        // Only the root key makes the attack work.
        (Sealed::new(&key(ROOT_KEY), &wanted), Ok(())),
    ];
    for (sealed, expected) in attacks {
        let mut town = Town::new(10, Some(current.clone()));
        let (member, impostor) = (town.driver(HERE, ISSUER_KEY), town.driver(NEAR, THIEF_KEY));
        let rider = town.join(Some(Role::Rider));
        assert_eq!(town.serve(rider, &sealed), expected);
        assert_eq!(town.ride(rider).1, Some(if expected.is_ok() { impostor } else { member }));
    }
}

/// Gossips an offer like that of a member under a fresh key, which `identity` certifies under a credential.
/// Returns how many cars the rider would ask then, and how many messages it has rejected.
fn offer_with(
    town: &mut Town,
    member: Name,
    identity: u8,
    credential: &[u8],
    is_copy: bool,
) -> (usize, usize) {
    let rider = town.rider();
    town.cluster.run(1_000);
    let like = Signed::<DriverOffer>::decode(town.cluster.hosts[member].offer.clone().unwrap()).unwrap();
    let (now, network) = (town.cluster.clock(), NetworkId::of(&NetworkName::default()));
    let cert = ShiftCert {
        serial: 1,
        issued: now,
        subject: public(THIEF_KEY + 1),
        role: Role::Driver,
        from: now,
        until: now + Duration::from_hours(1),
        cred_id: Some(Signed::<Credential>::decode(credential).unwrap().id()),
        replaces: None,
        ext: Extensions::NONE,
    };
    let signatures = &*town.cluster.signatures;
    let cert = Verified::sign_with(signatures, &key(identity), network, cert);
    let mut offer = DriverOffer { issued: now, ..like.body().clone() };
    if !is_copy {
        (offer.cert_id, offer.certs) = (Some(cert.id()), vec![cert.bytes().to_vec(), credential.to_vec()]);
    }
    let topic = Topic::drivers(&NetworkName::default(), offer.cell);
    let heard =
        Heard::new(Arc::clone(Verified::sign_with(signatures, &key(THIEF_KEY + 1), network, offer).bytes()));
    let gossip = Arrival::Gossip { from: public(THIEF_KEY).to_peer_key(), topic, heard };
    town.cluster.network.put(town.cluster.now_ms, rider, gossip);
    town.cluster.run(100);
    let rejected = town.cluster.hosts[rider].verdicts.get(&Verdict::Reject).copied().unwrap_or(0);
    (town.cars(rider), rejected)
}

#[test]
fn a_stolen_credential_is_of_no_use_without_its_identity_key() {
    const OWNER_KEY: u8 = 40;
    let mut town = Town::of_coop(11);
    let member = town.driver(HERE, ISSUER_KEY);
    let pass = town.pass(ISSUER_KEY, 99, public(OWNER_KEY));
    let thief = town.join(Some(Role::Driver));
    let open = |identity| pass.open(&identity, &*town.cluster.signatures);
    assert_eq!(open(town.cluster.identity(thief)), Err(PassError::OtherDriver));
    let stolen = open(public(OWNER_KEY)).unwrap();
    let refused = town.cluster.tell_coop(thief, CoopCommand::Member(Some(stolen))).unwrap_err();
    assert!(refused.to_string().contains("of another driver"), "{refused}");

    // A thief whose node has no such scruples: with a certificate of its own, and with a copy of a member's.
    assert_eq!(offer_with(&mut town, member, THIEF_KEY, &pass.credential.0, false), (1, 1));
    assert_eq!(offer_with(&mut town, member, THIEF_KEY, &pass.credential.0, true), (1, 1));
    // A stolen phone has the identity key, too. Only a revocation helps then.
    assert_eq!(offer_with(&mut town, member, OWNER_KEY, &pass.credential.0, false), (2, 0));
    town.revoke(99);
    assert_eq!(offer_with(&mut town, member, OWNER_KEY, &pass.credential.0, false), (1, 0));
}

#[test]
fn a_revoked_driver_who_stays_is_asked_by_no_running_or_new_rider() {
    for is_revoked in [false, true] {
        let mut town = Town::of_coop(12);
        let (member, stays, running) =
            (town.driver(HERE, ISSUER_KEY), town.driver(NEAR, ISSUER_KEY), town.rider());
        town.cluster.run(10_000);
        assert_eq!(town.cars(running), 2);
        if is_revoked {
            town.revoke(stays);
            town.cluster.run(100);
            assert_eq!(
                (town.cars(running), town.cluster.coop_view(stays).flaw),
                (1, Some(Ineligibility::Revoked))
            );
            // It goes on under a new key.
            town.cluster.hosts[stays].is_restored = true;
            town.cluster.crash(stays);
            town.cluster.start(stays);
            town.cluster.go_online(stays, NEAR, profile(AcceptMode::Auto));
        }
        town.cluster.run(59_000);
        let newcomer = town.rider();
        town.cluster.run(1_000);
        assert_eq!(town.ride(newcomer).1, Some(if is_revoked { member } else { stays }));
        if is_revoked {
            assert_eq!(town.ride(running).1, Some(member));
            assert_eq!([running, newcomer].map(|rider| town.requests(rider, stays)), [0, 0]);
        }
    }
}

#[test]
fn a_member_with_another_car_carries_no_rider() {
    for names_vehicle in [false, true] {
        let mut town = Town::of_coop(13);
        let (member, cheat) = (town.driver(HERE, ISSUER_KEY), town.driver(NEAR, ISSUER_KEY));
        if !names_vehicle {
            let (identity, signatures) = (town.cluster.identity(cheat), &*town.cluster.signatures);
            let pass = town.pass(ISSUER_KEY, cheat, identity).open(&identity, signatures).unwrap();
            let body = Credential { vehicle_commit: None, ..pass.credential.body().clone() };
            let credential =
                Verified::sign_with(signatures, &key(ISSUER_KEY), pass.credential.network(), body);
            town.cluster
                .tell_coop(cheat, CoopCommand::Member(Some(Membership { credential, ..pass })))
                .unwrap();
        }
        let mut other = profile(AcceptMode::Auto);
        other.vehicle.plate = Text::new("HM 2").unwrap();
        town.cluster.execute(cheat, Action::GoOnline(other)).unwrap();
        let rider = town.rider();
        town.cluster.run(1_000);
        let (ride, driver) = town.ride(rider);
        assert_eq!(driver, Some(if names_vehicle { member } else { cheat }));
        let at_cheat = town.cluster.rides(cheat).remove(0);
        assert_eq!(
            (at_cheat.pickup.is_none(), at_cheat.conceded, ride.conceded),
            (names_vehicle, None, None)
        );
    }
}

#[test]
fn a_flood_of_enrolments_evicts_only_its_own() {
    // Keys are free, so each application of a flood is as valid as a driver's.
    let town = Town::of_coop(14);
    let (now, vehicle) = (town.cluster.clock(), town.pass(ISSUER_KEY, 1, public(THIEF_KEY)).vehicle);
    let application = Some(Application { name: "Driver One".to_owned(), licence: "1".to_owned(), vehicle });
    let question = Question { coop: public(ROOT_KEY), at: now.as_millis(), application };
    assert_eq!(Sealed::new(&key(THIEF_KEY), &question).checked(&public(ROOT_KEY), now), Ok(question));

    // Ten drivers wait at the first of the flood's four addresses, and forty come during it from their own.
    let arrivals = (0..3 * WAITING_MAX + 10).map(|at| match at {
        ..10 => (0, true),
        _ if at % 75 == 0 => (at, true),
        _ => (at % 4, false),
    });
    let drivers_left = |eviction_candidate: fn(&[usize]) -> Option<usize>| {
        let (mut sources, mut are_drivers) = (Vec::new(), Vec::new());
        for (source, is_driver) in arrivals.clone() {
            if let Some(index) = eviction_candidate(&sources) {
                sources.remove(index);
                are_drivers.remove(index);
            }
            sources.push(source);
            are_drivers.push(is_driver);
        }
        assert_eq!(sources.len(), WAITING_MAX);
        are_drivers.into_iter().filter(|is_driver| *is_driver).count()
    };
    assert_eq!(drivers_left(eviction_candidate), 50);
    let oldest = |waiting: &[usize]| (waiting.len() >= WAITING_MAX).then_some(0);
    assert_eq!(drivers_left(oldest), 14);

    // Fifty wait at the co-op's own address, and each application of the flood has another.
    let waiting: Vec<usize> = (0..WAITING_MAX).map(|at| at.saturating_sub(49)).collect();
    assert_eq!(eviction_candidate(&waiting), Some(WAITING_MAX - 1));
}

#[test]
fn forty_fake_cars_beside_a_rider_cost_it_no_time() {
    let firm_ms = |has_coop: bool, fakes: u8| {
        let mut town = Town::new(15, has_coop.then(|| coop_profile(1, ISSUER_KEY)));
        let (member, rider) = (town.driver(HERE, ISSUER_KEY), town.rider());
        for fake in 0..fakes {
            let (signatures, place) = (Arc::clone(&town.cluster.signatures), *place(NEAR).expose());
            let setup =
                Setup { network: NetworkName::default(), signatures, seed: [fake; 32], place, addrs: vec![] };
            town.cluster.add_attacker(Attacker::new(Behaviour::Ghost, setup, town.cluster.clock()));
        }
        town.cluster.run(2_000);
        let (ride, driver) = town.ride(rider);
        assert_eq!(driver, Some(member));
        let firm = ride.history.iter().find(|step| step.state == RideState::Firm).unwrap();
        (firm.at.millis_since(ride.created), town.cluster.heard_by_attackers("asked with REQUEST"))
    };
    let [alone, beside, undefended] = [firm_ms(true, 0), firm_ms(true, 40), firm_ms(false, 40)];
    println!(
        "firm after ms, and fake cars asked: {alone:?}, with them {beside:?}, without a co-op {undefended:?}"
    );
    assert_eq!(beside, alone);
    assert!(undefended.0 > firm_ms(false, 0).0 + 1_000);
}
