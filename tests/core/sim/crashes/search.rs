//! All single crashes and all pairs of them. A run shows where a node can crash: wherever it
//! writes a batch of records.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use hailmesh_sim::checker::{Point, Violation};
use hailmesh_sim::cluster::{AroundCrash, SeededBug, StoreFault};

use super::plan::{Crash, NETWORKS, POSITIONS, Plan};
use super::run::{RunResult, run};
use super::scenario::Scenario;

/// How many schedules run at once.
const THREADS: usize = 2;

/// What came of a scenario.
pub(crate) struct SearchResult {
    scenario: &'static str,
    points: usize,
    pub(crate) singles: usize,
    pub(crate) pairs: usize,
    /// All pairs, drawn or not.
    of_pairs: usize,
    /// Schedules with a crash whose position was never reached.
    idle: usize,
    /// How much longer than the same ride without a crash the slowest schedule took.
    slowest_ms: u64,
    pub(crate) broken: Vec<(Plan, Violation)>,
}

impl fmt::Display for SearchResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { scenario, points, singles, pairs, of_pairs, idle, slowest_ms, broken } = self;
        let sampled = if pairs < of_pairs { format!(" of {of_pairs}") } else { String::new() };
        write!(
            f,
            "{scenario}: {points} points, {singles} single crashes, {pairs}{sampled} pairs ({idle} idle), \
             at most {} s late, {} violations",
            slowest_ms.div_ceil(1_000),
            broken.len(),
        )
    }
}

/// Runs single crashes of all scenarios and pairs of them, of each at most so many.
pub(crate) fn search(scenarios: &[Scenario], pairs_max: Option<usize>, seed: u64) -> Vec<SearchResult> {
    let mut draws = ChaCha8Rng::seed_from_u64(seed);
    let told = |scenario: &Scenario| {
        let survey = survey(*scenario, pairs_max, &mut draws);
        println!("{survey}");
        survey
    };
    scenarios.iter().map(told).collect()
}

fn survey(scenario: Scenario, pairs_max: Option<usize>, draws: &mut ChaCha8Rng) -> SearchResult {
    let calm = run(scenario, &Plan::calm(scenario.name), None, None, false);
    let mut survey = SearchResult {
        scenario: scenario.name,
        points: calm.points.len(),
        singles: 0,
        pairs: 0,
        of_pairs: 0,
        idle: 0,
        slowest_ms: 0,
        broken: Vec::new(),
    };
    let note = |survey: &mut SearchResult, plan: &Plan, ran: &RunResult| {
        survey.idle += usize::from(ran.crashes < plan.crashes.len());
        survey.slowest_ms = survey.slowest_ms.max(ran.took_ms.saturating_sub(calm.took_ms));
        survey.broken.extend(ran.violations.iter().map(|one| (plan.clone(), one.clone())));
    };
    let singles: Vec<Plan> =
        plans(&Plan::calm(scenario.name), &calm.points, &NETWORKS.map(|(_, network)| network));
    let ran = run_all(scenario, &singles, None, calm.took_ms);
    survey.singles = singles.len();
    let mut pairs = Vec::new();
    for (plan, ran) in singles.iter().zip(&ran) {
        note(&mut survey, plan, ran);
        // The second crash comes after the first.
        let first = plan.crashes[0];
        let fell = ran.points.iter().position(|point| (point.host, point.batch) == (first.host, first.batch));
        let later = fell.map_or(&[][..], |fell| &ran.points[fell + 1..]);
        pairs.extend(plans(plan, later, &[plan.network]));
    }
    survey.of_pairs = pairs.len();
    if let Some(most) = pairs_max {
        for place in 0..most.min(pairs.len()) {
            let other = draws.random_range(place..pairs.len());
            pairs.swap(place, other);
        }
        pairs.truncate(most);
    }
    survey.pairs = pairs.len();
    let ran = run_all(scenario, &pairs, None, calm.took_ms);
    for (plan, ran) in pairs.iter().zip(&ran) {
        note(&mut survey, plan, ran);
    }
    survey
}

/// The schedules that have one crash more than this one, at any of these points.
fn plans(before: &Plan, points: &[Point], networks: &[AroundCrash]) -> Vec<Plan> {
    let mut plans = Vec::new();
    for point in points {
        for (_, fault) in POSITIONS {
            if fault == StoreFault::CrashWhenHeard && !point.queued {
                continue;
            }
            for network in networks {
                let mut plan = Plan { network: *network, ..before.clone() };
                plan.crashes.push(Crash { host: point.host, batch: point.batch, fault });
                plans.push(plan);
            }
        }
    }
    plans
}

/// Runs schedules on all threads; the results are in their order.
fn run_all(scenario: Scenario, plans: &[Plan], bug: Option<SeededBug>, calm_ms: u64) -> Vec<RunResult> {
    let next = AtomicUsize::new(0);
    let done: Mutex<Vec<Option<RunResult>>> = Mutex::new(plans.iter().map(|_| None).collect());
    std::thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(|| {
                loop {
                    let index = next.fetch_add(1, Ordering::Relaxed);
                    let Some(plan) = plans.get(index) else { return };
                    let ran = run(scenario, plan, bug, Some(calm_ms), false);
                    done.lock().unwrap()[index] = Some(ran);
                }
            });
        }
    });
    done.into_inner().unwrap().into_iter().flatten().collect()
}

/// Properties that a seeded bug breaks in single crashes of some scenarios.
pub(crate) fn caught(scenarios: &[Scenario], bug: SeededBug) -> BTreeSet<&'static str> {
    let mut caught = BTreeSet::new();
    for scenario in scenarios {
        let calm = run(*scenario, &Plan::calm(scenario.name), None, None, false);
        let singles = plans(&Plan::calm(scenario.name), &calm.points, &[AroundCrash::Calm]);
        let ran = run_all(*scenario, &singles, Some(bug), calm.took_ms);
        caught.extend(ran.iter().flat_map(|ran| &ran.violations).map(|one| one.property));
    }
    caught
}
