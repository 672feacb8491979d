//! Attackers against real nodes: every program of [`hailmesh_sim::adversary`] over real
//! connections, beside honest people with real stores and clocks who go on riding.
//!
//! * `host`: runs an attacker on a raw peer.
//! * `checker`: collects what happens in a town and asks [`hailmesh_sim::checker`] about it.
//! * `town`, `people`: honest nodes and what their users do.
//! * `eclipse`, `slow`: two attacks on connections themselves, which a simulated city cannot
//!   show. `fakes`: offers of cars that do not exist.
//! * `proof`: that the checker finds something.

mod checker;
mod eclipse;
mod fakes;
mod host;
mod people;
mod proof;
mod slow;
mod town;

use futures::{StreamExt as _, stream};
use hailmesh_node::market::admission::Stop;
use hailmesh_sim::adversary::{Behaviour, Exposure};
use rand::RngExt as _;

use self::town::Town;

/// More attackers beside so few honest people would get in each other's way, more towns would take more time.
const TOWNS: usize = 6;
/// Attackers keep their pace on a busy machine, and six towns need a whole core. With less, answers take longer
/// than nodes wait, and no handshake succeeds.
const CONCURRENT_TOWNS_MAX: usize = 2;
/// Steps of admission that everybody meets with.
const COMMON: [&str; 2] = [Stop::None.name(), Stop::Banned.name()];
/// Attacks that exhaust the rate limit of a cell for unknown keys: a dropped offer yields no evidence.
const FLOODS: [Behaviour; 2] = [Behaviour::Sybils, Behaviour::SignatureFlood];

/// Whether two attacks must not come to one town, because it could not be told what was
/// made of which.
fn conflict(one: Behaviour, other: Behaviour) -> bool {
    let steps = |behaviour: Behaviour| behaviour.met_with().iter().filter(|met| !met.contains(' '));
    let alike = steps(one).any(|step| !COMMON.contains(step) && steps(other).any(|met| met == step));
    let drowned = |flood: Behaviour, other: Behaviour| {
        FLOODS.contains(&flood)
            && (FLOODS.contains(&other) || matches!(other.exposure(), Exposure::Proof(_)))
            && steps(other).next().is_some()
    };
    alike || drowned(one, other) || drowned(other, one)
}

/// Whether honest riders have to come to it.
fn lies_in_wait(behaviour: Behaviour) -> bool {
    behaviour.met_with().iter().any(|met| met.starts_with("asked with"))
}

/// Who comes to which town: every attack to one, each kind spread evenly.
fn towns() -> Vec<Vec<Behaviour>> {
    let mut towns = vec![Vec::new(); TOWNS];
    let (cars, others): (Vec<Behaviour>, Vec<Behaviour>) =
        Behaviour::ALL.iter().copied().partition(|behaviour| lies_in_wait(*behaviour));
    for behaviour in cars.into_iter().chain(others) {
        let bears = |town: &&mut Vec<Behaviour>| !town.iter().any(|other| conflict(behaviour, *other));
        match towns.iter_mut().filter(bears).min_by_key(|town| town.len()) {
            Some(town) => town.push(behaviour),
            None => towns.push(vec![behaviour]),
        }
    }
    towns
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_attack_meets_real_nodes_and_harms_none() {
    let seed: [u8; 32] = rand::rng().random();
    println!("seed of the attackers: {seed:?}");
    let mut towns = towns();
    assert_eq!(towns.iter().map(Vec::len).sum::<usize>(), Behaviour::ALL.len(), "everybody comes to town");
    if std::env::var_os("HAILMESH_TEST_ALL").is_none() {
        towns.truncate(1);
    }
    let lived = stream::iter(towns.iter().enumerate()).map(|(number, behaviours)| {
        Box::pin(async move { (number, Town::start().await.suffer(seed, behaviours).await) })
    });
    let outcomes: Vec<_> = lived.buffer_unordered(CONCURRENT_TOWNS_MAX).collect().await;
    let mut wrong = Vec::new();
    for (number, outcome) in outcomes {
        for tally in &outcome.tallies {
            let met_ms = outcome.met_ms.get(&tally.behaviour).copied().unwrap_or(u64::MAX);
            println!("town {number}, after {met_ms} ms: {tally}");
        }
        println!(
            "town {number}: {} attackers, {} honest rides, {} agreements, {} s",
            outcome.tallies.len(),
            outcome.completed,
            outcome.agreements,
            outcome.seconds
        );
        wrong.extend(outcome.wrong.into_iter().map(|wrong| format!("town {number}, {wrong}")));
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "loopback-range", ignore = "needs the address 127.0.0.2")]
async fn forty_silent_cars_hide_no_honest_one() {
    fakes::silent_cars_hide_no_honest_one().await;
}

/// In parallel, because each mostly waits for timeouts.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn attacks_on_connections_harm_no_honest_node() {
    tokio::join!(
        Box::pin(eclipse::a_surrounded_node_is_bound_to_no_attacker_and_served_once_it_gets_out()),
        Box::pin(slow::unfinished_streams_are_closed_and_delay_no_one()),
        Box::pin(slow::a_peer_that_reads_a_few_bytes_a_second_is_closed_and_delays_no_one()),
    );
}
