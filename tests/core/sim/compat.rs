//! The superseded names still work.
#![expect(deprecated, reason = "released programs use them")]

use std::sync::Arc;

use hailmesh_market::Role;
use hailmesh_sim::adversary::{Attacker, Player};
use hailmesh_sim::city::{Broken, City, FaultCounts, Mischief, SeededBug, Trial, fault};
use hailmesh_sim::judge::{AttackTally, Attacks, Bindings, EXPOSED_WITHIN_MS};
use hailmesh_sim::promises::{Ledger, Slot, Violation, Watch, agree, by_accept, cast, sides};
use hailmesh_sim::{Policy, checker};
use hailmesh_wire::{AcceptMode, Ed25519};

#[test]
fn deprecated_names_equal_their_replacements() {
    assert!(matches!("first-come".parse(), Ok(Policy::FirstCome)));
    for name in ["p2p:nearest", "p2p:nearest-pair", "p2p:assignment"] {
        assert_eq!(name.parse(), Ok(Policy::PeerToPeer));
    }
    let bug = |broken: fault::Broken| Trial::of(1).broken(broken).settings.faults.unwrap().bug;
    assert_eq!(bug(Broken::LosesLastBatch), Some(SeededBug::LosesLastBatch));
    assert_eq!(bug(Broken::KeepsKeysOfBackup), Some(SeededBug::KeepsLostKeys));
    assert_eq!(bug(Broken::SendsWhatWasNotKept), Some(SeededBug::IgnoresFailure));
    let counts: FaultCounts = Mischief { crashes: 2, ..fault::Mischief::default() };
    assert_eq!(counts.crashes, 2);
    let cities = [City::grid().restart_everybody(3), City::grid().restart_all(3)];
    assert_eq!(format!("{:?}", cities[0]), format!("{:?}", cities[1]));
    let _: fn(Player, Attacks, AttackTally) -> (Attacker, checker::Attacks, checker::AttackTally) =
        |a, b, c| (a, b, c);
    assert_eq!((Bindings::default().firm(), EXPOSED_WITHIN_MS), (0, checker::EXPOSED_WITHIN_MS));
}

#[test]
fn a_watch_checks_ledgers() {
    let mut ledger = Ledger::of(Vec::new());
    ledger.append(Vec::new());
    assert!(ledger.rebound.is_empty() && ledger.records.is_empty() && ledger.live().count() == 0);
    let (drivers, riders) = sides([(Role::Driver, &ledger)]);
    assert_eq!((drivers.len(), riders.len(), by_accept(&drivers).len()), (1, 0, 0));
    assert!(!agree(None::<&Slot>, None));
    let mut watch = Watch::new(Arc::new(Ed25519));
    watch.keep(0, &ledger.records);
    watch.look(&drivers, &riders);
    watch.look_at_ends(&drivers, &riders);
    watch.look_for_evidence(|_| true);
    assert_eq!(watch.violations, Vec::<Violation>::new());
    watch.send(0, &ledger, b"no frame");
    assert!(watch.sign(0, &Arc::from(&b"no statement"[..])).is_none());
    assert_eq!(watch.violations.len(), 2);
}

#[test]
fn deprecated_adversary_names_still_work() {
    let request = cast::wish(Some(900), false);
    assert_eq!((request.max_fare.unwrap().to_string().as_str(), request.open), ("9.00 USD", false));
    assert_eq!((request.from, request.to), (cast::place(cast::NEAR), Some(cast::place(cast::THERE))));
    assert_ne!(cast::HERE, cast::NEAR);
    assert_eq!(cast::profile(AcceptMode::Auto).accept_mode, AcceptMode::Auto);
    assert_eq!(cast::randomness(7, 1)[..11], [3, 7, 1, 0, 0, 0, 0, 0, 0, 0, 3]);
    assert_eq!(cast::keys(7, Role::Rider, 1).identity.to_bytes()[..3], [1, 7, 0]);
}
