//! Selects the cases: rides without a kill show the fail points, and each point is combined
//! with each moment.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::sync::{Condvar, Mutex, PoisonError};
use std::time::Duration;

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::fault::Fault;
use crate::host::Point;
use crate::plan::{FailAt, Kept, Moment, Plan};
use crate::run::{Ran, run};
use crate::scenario::{Scenario, scenarios};

/// Number of parallel cases in this process. They wait for timers most of the time.
const PARALLEL_CASES: usize = 8;
/// One kill in this many keeps its victim down for longer than a hold lasts.
const LONG_DOWNTIME_ONE_IN: u32 = 8;
/// The length of such a downtime, milliseconds.
const LONG_DOWNTIME_MS: u64 = 2_600;
/// Greatest delay of a kill after the start of a transaction, microseconds. A commit takes
/// a few thousand.
const WITHIN_US: u64 = 6_000;

/// Number of slowest cases in the report.
const SLOWEST_SHOWN: usize = 8;

/// Number of running cases.
static RUNNING: Mutex<usize> = Mutex::new(0);
static ENDED: Condvar = Condvar::new();

/// Waits until the number of running cases allows another, then runs it.
pub(crate) fn run_in_turn(plan: &Plan, postgres: Option<&str>, is_told: bool) -> Ran {
    let mut running = RUNNING.lock().unwrap_or_else(PoisonError::into_inner);
    while *running >= PARALLEL_CASES {
        running = ENDED.wait(running).unwrap_or_else(PoisonError::into_inner);
    }
    *running += 1;
    drop(running);
    let folder = tempfile::tempdir().expect("a folder for temporary files");
    let ran = std::panic::catch_unwind(|| run(plan, folder.path(), postgres, is_told));
    *RUNNING.lock().unwrap_or_else(PoisonError::into_inner) -= 1;
    ENDED.notify_one();
    ran.unwrap_or_else(|_| panic!("HAILMESH_KILL_ONLY={plan}"))
}

/// Runs cases on several threads. `next` returns them, `done` gets the results.
fn on_all_threads(
    postgres: Option<&str>,
    next: impl Fn() -> Option<Plan> + Sync,
    done: impl Fn(Plan, Ran) + Sync,
) {
    std::thread::scope(|scope| {
        for _ in 0..PARALLEL_CASES {
            scope.spawn(|| {
                while let Some(plan) = next() {
                    let ran = run_in_turn(&plan, postgres, false);
                    done(plan, ran);
                }
            });
        }
    });
}

/// Runs these cases, and returns the results in the same order.
pub(crate) fn run_all(plans: &[Plan], postgres: Option<&str>) -> Vec<Ran> {
    let left: Mutex<VecDeque<usize>> = Mutex::new((0..plans.len()).collect());
    let done: Mutex<Vec<(String, Ran)>> = Mutex::new(Vec::new());
    let next = || left.lock().expect("no case panics").pop_front().map(|index| plans[index].clone());
    on_all_threads(postgres, next, |plan, ran| {
        done.lock().expect("no case panics").push((plan.to_string(), ran));
    });
    let mut done = done.into_inner().expect("no case panics");
    let of = |plan: &Plan| {
        let place = done.iter().position(|(name, _)| *name == plan.to_string()).expect("it was run");
        done.swap_remove(place).1
    };
    plans.iter().map(of).collect()
}

/// The fail points of a scenario, from a ride without a kill.
pub(crate) fn points(
    kept: Kept,
    scenarios: &[Scenario],
    postgres: Option<&str>,
) -> Vec<(Scenario, Vec<Point>)> {
    let calm: Vec<Plan> = scenarios.iter().map(|scenario| Plan::calm(kept, *scenario)).collect();
    let ran = run_all(&calm, postgres);
    for (plan, ran) in calm.iter().zip(&ran) {
        assert!(
            ran.violations.is_empty(),
            "HAILMESH_KILL_ONLY={plan} {:?}\n{}",
            ran.violations,
            ran.complaints
        );
    }
    scenarios.iter().copied().zip(ran.into_iter().map(|ran| ran.points)).collect()
}

/// Every point with every moment. With a fleet, only that is killed.
pub(crate) fn cases(kept: Kept, points: &[(Scenario, Vec<Point>)]) -> Vec<(Plan, Point)> {
    let mut cases = Vec::new();
    for (scenario, points) in points {
        for point in points.iter().filter(|point| point.host == 0 || !kept.is_fleet()) {
            for moment in Moment::ALL {
                if moment == Moment::Heard && !point.queued {
                    continue;
                }
                let at = FailAt { batch: point.batch.clone(), moment };
                let kill = Some((point.host, at));
                cases.push((Plan { kill, ..Plan::calm(kept, *scenario) }, point.clone()));
            }
        }
    }
    cases
}

/// Host, clause and moment of a case.
type Class = (usize, String, Moment);

fn class(plan: &Plan) -> Option<Class> {
    let (host, at) = plan.kill.as_ref()?;
    let (clause, _) = at.batch.split_once('.')?;
    Some((*host, clause.to_owned(), at.moment))
}

/// Shuffles the cases so that each class comes once before any comes twice, and among these
/// each side and clause: even a short run covers all clauses.
fn shuffled(cases: &[(Plan, Point)], draws: &mut ChaCha8Rng) -> Vec<Plan> {
    let mut plans: Vec<Plan> = cases.iter().map(|(plan, _)| plan.clone()).collect();
    for place in 0..plans.len() {
        let other = draws.random_range(place..plans.len());
        plans.swap(place, other);
    }
    let mut of_class: BTreeMap<Class, usize> = BTreeMap::new();
    let mut of_clause: BTreeMap<(usize, usize, String), usize> = BTreeMap::new();
    let mut rank = |plan: &Plan| {
        let class = class(plan).expect("a case with a kill");
        let (host, clause, _) = class.clone();
        let nth = of_class.entry(class).or_default();
        *nth += 1;
        let of_clause = of_clause.entry((*nth, host, clause)).or_default();
        *of_clause += 1;
        (*nth, *of_clause)
    };
    let mut ranked: Vec<((usize, usize), Plan)> = plans.into_iter().map(|plan| (rank(&plan), plan)).collect();
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked
        .into_iter()
        .map(|(_, mut plan)| {
            plan.down_ms = if draws.random_ratio(1, LONG_DOWNTIME_ONE_IN) { LONG_DOWNTIME_MS } else { 0 };
            plan.within_us = draws.random_range(0..WITHIN_US);
            plan
        })
        .collect()
}

/// The results of a search.
#[derive(Default)]
pub(crate) struct Survey {
    pub(crate) kills: usize,
    /// Cases that did not reach their point: two runs of a ride may differ.
    idle: usize,
    possible: usize,
    /// Kills after a send, and those of them at which the other side had received
    /// everything.
    sent: usize,
    heard: usize,
    by_class: BTreeMap<Class, usize>,
    /// The slowest cases, the slowest first.
    slowest: Vec<(Duration, String)>,
    all: Duration,
    pub(crate) broken: Vec<String>,
}

/// Runs cases until this many have killed a process.
pub(crate) fn search(kept: Kept, kills: usize, seed: u64, postgres: Option<&str>) -> Survey {
    let cases = cases(kept, &points(kept, &scenarios(), postgres));
    let mut draws = ChaCha8Rng::seed_from_u64(seed);
    let mut plans: VecDeque<Plan> = VecDeque::new();
    // Twice as many as needed, because some do not reach their point.
    while plans.len() < 2 * kills {
        plans.extend(shuffled(&cases, &mut draws));
    }
    let left = Mutex::new((plans, kills));
    let survey = Mutex::new(Survey { possible: cases.len(), ..Survey::default() });
    let next = || {
        let mut left = left.lock().expect("no case panics");
        if left.1 == 0 {
            return None;
        }
        left.1 -= 1;
        left.0.pop_front()
    };
    on_all_threads(postgres, next, |plan, ran| {
        if !ran.is_killed {
            left.lock().expect("no case panics").1 += 1;
        }
        survey.lock().expect("no case panics").take(&plan, &ran);
    });
    survey.into_inner().expect("no case panics")
}

impl Survey {
    fn take(&mut self, plan: &Plan, ran: &Ran) {
        self.slowest.push((ran.took, plan.to_string()));
        self.slowest.sort_by(|a, b| b.cmp(a));
        self.slowest.truncate(SLOWEST_SHOWN);
        self.all += ran.took;
        for violation in &ran.violations {
            let line = format!("HAILMESH_KILL_ONLY={plan} {violation}");
            println!("{line}");
            self.broken.push(line);
        }
        if !ran.is_killed {
            self.idle += 1;
            return;
        }
        self.kills += 1;
        if self.kills.is_multiple_of(100) {
            println!("{} kills, {} violations", self.kills, self.broken.len());
        }
        let Some(class) = class(plan) else { return };
        if class.2 == Moment::Sent {
            self.sent += 1;
            self.heard += usize::from(ran.was_heard);
        }
        *self.by_class.entry(class).or_default() += 1;
    }

    /// The clauses at which a process was killed.
    pub(crate) fn clauses(&self) -> BTreeSet<&str> {
        self.by_class.keys().map(|(_, clause, _)| clause.as_str()).collect()
    }
}

impl fmt::Display for Survey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hosts: BTreeSet<(usize, &String)> =
            self.by_class.keys().map(|(host, clause, _)| (*host, clause)).collect();
        for (host, clause) in hosts {
            write!(f, "{:<6} {clause:<5}", if host == 0 { "driver" } else { "rider" })?;
            for moment in Moment::ALL {
                let count = self.by_class.get(&(host, clause.clone(), moment)).unwrap_or(&0);
                write!(f, " {} {count:>3}", moment.name())?;
            }
            writeln!(f)?;
        }
        let Self { kills, idle, possible, sent, heard, slowest, all, broken, .. } = self;
        let mean = all.as_secs_f64() / (kills + idle).max(1) as f64;
        for (took, plan) in slowest {
            writeln!(f, "took {:.1} s: {plan}", took.as_secs_f64())?;
        }
        write!(
            f,
            "{kills} kills of {possible} cases ({idle} idle), {heard} of {sent} heard when killed after the send, \
             {mean:.1} s a case, {} violations",
            broken.len(),
        )
    }
}

/// The properties that a seeded fault violates in these cases.
pub(crate) fn caught(fault: Fault, cases: &[Plan]) -> BTreeMap<&'static str, usize> {
    let plans: Vec<Plan> = cases.iter().map(|plan| Plan { fault: Some(fault), ..plan.clone() }).collect();
    let mut caught = BTreeMap::new();
    for ran in run_all(&plans, None) {
        let broken: BTreeSet<&'static str> = ran.violations.iter().map(|one| one.property).collect();
        for property in broken {
            *caught.entry(property).or_default() += 1;
        }
    }
    caught
}
