//! Three marketplaces in a [cluster](hailmesh_sim::cluster), driven by bytes: they say in which
//! order messages arrive, which are lost, doubled or broken, when timers fire, what people want,
//! which host crashes and which store fails. The promises of P1.5 hold for all bytes.

mod people;

use std::sync::Arc;

use hailmesh_market::{Config, Input as Told, Role};
use hailmesh_sim::checker::Violation;
use hailmesh_sim::cluster::{Arrival, Cluster, SeededBug, StoreFault};
use hailmesh_types::Duration;
use hailmesh_wire::SimulatedSignatures;

use crate::{Checked, Finding, Input, mutated};

/// The most steps of one input.
const STEPS_MAX: usize = 600;
/// How much simulated time the troubled part of an input may take, milliseconds.
const TROUBLE_MS: u64 = 1_200_000;
/// The most events that one step lets happen in their order.
const CALM_MAX: usize = 24;
/// How long a host is down, milliseconds.
const DOWN_MS: u64 = 1_000;
/// How often people look at their nodes at the end, milliseconds.
const LOOK_MS: u64 = 2_000;
/// How long the end may take, milliseconds: a lost exchange, the longest pause of an outbox, and
/// every timeout of the protocol, one after the other.
const END_MS: u64 = 900_000;

/// Drives three marketplaces.
///
/// # Errors
/// The promises that were broken, in the order in which the checker noticed.
pub fn run(bytes: &[u8]) -> Checked {
    run_with(bytes, None)
}

/// As [`run`], with a bug in the code that drives the marketplaces.
///
/// # Errors
/// The promises that were broken.
pub fn run_with(bytes: &[u8], bug: Option<SeededBug>) -> Checked {
    match drive(bytes, bug, false).violations.as_slice() {
        [] => Ok(()),
        violations => {
            let lines: Vec<String> = violations.iter().map(ToString::to_string).collect();
            Err(Finding(lines.join("; ")))
        }
    }
}

/// What came of an input.
#[derive(Debug, Clone, Default)]
pub struct Driven {
    /// The promises that were broken.
    pub violations: Vec<Violation>,
    /// What happened, line by line, if that was wanted.
    pub log: Vec<String>,
}

/// Drives three marketplaces and returns all that is known.
#[must_use]
pub fn drive(bytes: &[u8], bug: Option<SeededBug>, is_logged: bool) -> Driven {
    let mut input = Input::new(bytes);
    let mut cluster = Cluster::new(Arc::new(SimulatedSignatures::new([7; 32])), 0);
    cluster.bug = bug;
    cluster.down_ms = Some(DOWN_MS);
    cluster.log = is_logged.then(Vec::new);
    let roles = roles(&mut input);
    let config = Arc::new(config(input.byte()));
    for role in roles {
        cluster.add(Some(role), Arc::clone(&config));
    }
    for name in 0..roles.len() {
        cluster.start(name);
    }
    for _ in 0..STEPS_MAX {
        if input.is_empty() || cluster.now_ms > TROUBLE_MS || !cluster.checker.violations.is_empty() {
            break;
        }
        step(&mut cluster, &mut input);
    }
    if cluster.checker.violations.is_empty() {
        cluster.note(|| "no more trouble".to_owned());
        for host in &mut cluster.hosts {
            host.storage.mend();
        }
        let began_ms = cluster.now_ms;
        cluster.finish(began_ms + END_MS, LOOK_MS, |cluster| {
            people::end_rides(cluster, cluster.now_ms - began_ms);
            None
        });
    }
    Driven { violations: cluster.checker.violations, log: cluster.log.unwrap_or_default() }
}

fn roles(input: &mut Input<'_>) -> [Role; 3] {
    match input.below(3) {
        0 => [Role::Driver, Role::Driver, Role::Rider],
        1 => [Role::Driver, Role::Rider, Role::Rider],
        _ => [Role::Driver, Role::Rider, Role::Driver],
    }
}

/// The protocol's settings with shorter waits.
fn config(tuning: u8) -> Config {
    let mut config = Config::default();
    config.timers.cosign = Duration::from_secs(30);
    config.timers.no_show_late = Duration::ZERO;
    if tuning & 1 != 0 {
        config.timers.open_after = Duration::ZERO;
    }
    if tuning & 2 != 0 {
        config.timers.hedge_step = Duration::ZERO;
    }
    config
}

fn step(cluster: &mut Cluster, input: &mut Input<'_>) {
    let host = |input: &mut Input<'_>| input.below(3);
    match input.below(16) {
        // Events in their order, and then a person acts.
        0..=6 => {
            for _ in 0..=input.below(CALM_MAX) {
                cluster.step(u64::MAX);
            }
            cluster.act(host(input));
        }
        7 => cluster.act(host(input)),
        8 => {
            let name = host(input);
            let command = people::any_command(cluster, name, input);
            cluster.execute(name, command).ok();
        }
        9 => {
            let place = input.below(cluster.network.len());
            if let Some(flight) = cluster.network.take(place) {
                cluster.note(|| format!("out of order to {}", flight.to));
                cluster.arrive(flight);
            }
        }
        10 => {
            let place = input.below(cluster.network.len());
            if let Some(flight) = cluster.network.take(place) {
                cluster.note(|| format!("lost to {}", flight.to));
                cluster.lose(flight.to, &flight.arrival);
            }
        }
        11 => {
            let place = input.below(cluster.network.len());
            let later_ms = u64::from(input.byte()) * 40;
            cluster.network.repeat(place, later_ms);
        }
        12 => {
            let place = input.below(cluster.network.len());
            if let Some(mut flight) = cluster.network.take(place) {
                cluster.note(|| format!("broken to {}", flight.to));
                garble(&mut flight.arrival, input);
                cluster.arrive(flight);
            }
        }
        13 => {
            // Every timer that is due meanwhile is late.
            cluster.now_ms += match input.below(4) {
                0 => u64::from(input.byte()),
                1 => u64::from(input.byte()) * 20,
                2 => 1_000 + u64::from(input.byte()) * 100,
                _ => u64::from(input.short()),
            };
            cluster.input(host(input), Told::Timeout);
        }
        14 => {
            let name = host(input);
            let fault = match input.below(5) {
                0 => StoreFault::Fails,
                1 => StoreFault::FailsAndKeeps,
                2 => StoreFault::CrashBefore,
                3 => StoreFault::CrashAfter,
                _ => StoreFault::CrashAfterSends,
            };
            cluster.hosts[name].storage.fail(0, fault);
        }
        _ => cluster.crash(host(input)),
    }
}

/// Changes the bytes of a message.
fn garble(arrival: &mut Arrival, input: &mut Input<'_>) {
    match arrival {
        Arrival::Gossip { heard, .. } => {
            let bytes = heard.bytes().to_vec();
            *heard = mutated(&bytes, &bytes, input).into();
        }
        Arrival::Request { frame, .. } | Arrival::Response { frame, .. } => {
            *frame = mutated(frame, frame, input);
        }
        Arrival::Failed { .. } | Arrival::Back => {}
    }
}

/// The inputs with which fuzzing begins.
#[must_use]
pub fn seeds() -> Vec<(String, Vec<u8>)> {
    // Long calm stretches in which each of the three people acts in turn: whole rides.
    let calm = |first: [u8; 2], turns: u8| -> Vec<u8> {
        let mut bytes = first.to_vec();
        for turn in 0..turns {
            bytes.extend([0, 12, turn % 3]);
        }
        bytes
    };
    let mut seeds = vec![
        ("calm-two-drivers".to_owned(), calm([0, 0], 120)),
        ("calm-two-riders".to_owned(), calm([1, 0], 120)),
        ("calm-invited".to_owned(), calm([2, 3], 120)),
    ];
    for (name, trouble) in [
        ("crash", vec![15, 0]),
        ("crash-rider", vec![15, 2]),
        ("store-fails", vec![14, 0, 0]),
        ("store-keeps", vec![14, 2, 1]),
        ("crash-before", vec![14, 0, 2]),
        ("crash-after", vec![14, 0, 3]),
        ("crash-after-sends", vec![14, 2, 4]),
        ("lost", vec![10, 0, 10, 0]),
        ("doubled", vec![11, 0, 20]),
        ("broken", vec![12, 0, 3, 0, 9, 4, 2, 1]),
        ("late", vec![13, 2, 200, 0]),
    ] {
        let mut bytes = vec![0, 1];
        for turn in 0..40 {
            bytes.extend([0, 5, turn % 3]);
            if turn % 4 == 3 {
                bytes.extend(&trouble);
            }
        }
        seeds.push((name.to_owned(), bytes));
    }
    seeds
}
