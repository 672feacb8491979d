//! One schedule, run until nothing more happens.

use std::iter::repeat_n;
use std::sync::Arc;

use hailmesh_market::Role;
use hailmesh_sim::checker::{Point, Violation};
use hailmesh_sim::cluster::{Cluster, SeededBug};
use hailmesh_wire::{Kind, SimulatedSignatures};

use super::person::{POLL_INTERVAL_MS, Person};
use super::plan::Plan;
use super::scenario::Scenario;
use super::{notes, route};

/// How long a host is down after a crash.
const DOWNTIME_MS: u64 = 1_000;
/// How long a run without crashes may take.
const RUN_TIMEOUT_MS: u64 = 900_000;
/// How much longer each crash may make a run.
const EXTRA_MS_PER_CRASH: u64 = 90_000;

/// What came of a schedule.
pub(crate) struct RunResult {
    pub(crate) violations: Vec<Violation>,
    pub(crate) points: Vec<Point>,
    /// Crashes that happened: fewer than planned when a position was never reached.
    pub(crate) crashes: usize,
    pub(crate) took_ms: u64,
    pub(crate) log: Vec<String>,
}

/// Runs a schedule. `calm_ms` is how long the scenario takes without crashes.
pub(crate) fn run(
    scenario: Scenario,
    plan: &Plan,
    bug: Option<SeededBug>,
    calm_ms: Option<u64>,
    is_logged: bool,
) -> RunResult {
    let mut cluster = Cluster::new(Arc::new(SimulatedSignatures::new([7; 32])), 0);
    cluster.bug = bug;
    cluster.down_ms = Some(DOWNTIME_MS);
    cluster.log = is_logged.then(Vec::new);
    cluster.network.drops = scenario.drops;
    cluster.network.around_crash = plan.network;
    let config = Arc::new(scenario.config());
    for role in repeat_n(Role::Driver, scenario.drivers).chain(repeat_n(Role::Rider, scenario.riders)) {
        cluster.add(Some(role), Arc::clone(&config));
    }
    for crash in &plan.crashes {
        cluster.hosts[crash.host].storage.fail(crash.batch, crash.fault);
    }
    let mut people = vec![Person::default(); cluster.hosts.len()];
    for name in 0..people.len() {
        cluster.start(name);
    }
    let limit_ms =
        calm_ms.map_or(RUN_TIMEOUT_MS, |calm| calm + EXTRA_MS_PER_CRASH * plan.crashes.len() as u64);
    cluster.finish(limit_ms, POLL_INTERVAL_MS, |cluster| {
        for (name, person) in people.iter_mut().enumerate() {
            if scenario.writes {
                notes::write(cluster, name);
            }
            if !scenario.changes.is_some_and(|awaited| route::act(cluster, name, awaited)) {
                person.act(cluster, name, &scenario);
            }
        }
        let waits = people.iter().position(|person| !person.is_done);
        let waits = waits.map(|name| format!("the person at host {name} waits")).or_else(|| owed(cluster));
        let waits = waits.or_else(|| route::unsettled(cluster, scenario.changes?));
        waits.or_else(|| scenario.writes.then(|| notes::unsettled(cluster)).flatten())
    });
    let restarts = people.iter().filter(|person| person.started_again).count();
    RunResult {
        violations: cluster.checker.violations,
        points: cluster.points,
        crashes: cluster.hosts.iter().map(|host| host.crashes).sum::<usize>() - restarts,
        took_ms: cluster.now_ms,
        log: cluster.log.unwrap_or_default(),
    }
}

/// A host that still owes a statement. Ratings and claims do not count: they do not bind, and may
/// miss a rider that has restarted.
fn owed(cluster: &Cluster) -> Option<String> {
    let binds = |kind: &Option<Kind>| !matches!(kind, Some(Kind::Rating | Kind::NoShow));
    let owes =
        cluster.hosts.iter().position(|host| host.journal.outbox.values().any(|(kind, _)| binds(kind)));
    owes.map(|name| format!("host {name} owes a statement"))
}
