//! What the user sees after the other side of a ride has abused its notes (P26).

use std::sync::Arc;

use hailmesh_market::{Config, RideNotes, Role};
use hailmesh_sim::adversary::{Attacker, Behaviour, Setup};
use hailmesh_sim::cluster::Cluster;
use hailmesh_sim::cluster::people::{HERE, place};
use hailmesh_types::{Amount, NetworkName};
use hailmesh_wire::limits::NOTES_MAX;
use hailmesh_wire::{RideState, SimulatedSignatures};

/// The notes of a victim's first ride, once the attacker has cancelled it.
fn suffered(victim: Role, behaviour: Behaviour) -> (RideNotes, Cluster) {
    let mut cluster = Cluster::new(Arc::new(SimulatedSignatures::new([7; 32])), 1);
    let host = cluster.add(Some(victim), Config::default());
    cluster.start(host);
    cluster.act(host);
    cluster.run(1_000);
    let (signatures, place) = (Arc::clone(&cluster.signatures), *place(HERE).expose());
    let setup =
        Setup { network: NetworkName::default(), signatures, seed: [9; 32], place, addrs: Vec::new() };
    cluster.add_attacker(Attacker::new(behaviour, setup, cluster.clock()));
    for _ in 0..120 {
        cluster.run(1_000);
        cluster.let_attackers_act();
        let Some(ride) = cluster.rides(host).pop() else { continue };
        if ride.history.iter().any(|step| step.state == RideState::Cancelled) {
            // S5 compares the journals of both sides, and an attacker has none.
            cluster.checker.violations.retain(|violation| violation.property != "S5");
            assert_eq!(cluster.checker.violations, []);
            return (cluster.notes(host, ride.ride).expect("an agreement"), cluster);
        }
    }
    panic!("{behaviour} had no ride: {:?}", cluster.rides(host));
}

/// Nothing that came early, twice, out of turn, from a stranger or about another ride.
fn assert_only_the_numbers_count(notes: &RideNotes, cluster: &Cluster) {
    let texts: Vec<String> = notes.messages.iter().map(|message| message.text.expose().clone()).collect();
    assert_eq!(texts, (5..NOTES_MAX).map(|counter| counter.to_string()).collect::<Vec<_>>());
    assert!(cluster.heard_by_attackers("answered with REFUSED unknown") >= 2);
}

#[test]
fn a_rider_keeps_the_first_payee_and_no_tip_or_label_of_its_driver() {
    let (notes, cluster) = suffered(Role::Rider, Behaviour::PayeeSwap);
    assert_only_the_numbers_count(&notes, &cluster);
    assert_eq!(notes.payee.map(|code| code.0).as_deref(), Some("first@bank"));
    assert_eq!((notes.account.unwrap().tip.amount, notes.pickup), (Amount::ZERO, None));
}

#[test]
fn a_driver_takes_no_payee_and_no_word_of_payment_from_its_rider() {
    let (notes, cluster) = suffered(Role::Driver, Behaviour::NoteFlood);
    assert_only_the_numbers_count(&notes, &cluster);
    assert_eq!((notes.payee, notes.payment), (None, None));
    // The note before firm, and the one out of turn.
    assert_eq!(cluster.heard_by_attackers("answered with REFUSED busy"), 2);
}
