//! Marketplaces crash at every persistence point, and the network loses, repeats or reorders the
//! messages around the crash. [`hailmesh_sim::cluster`] runs them, and its checker judges.
//!
//! `HAILMESH_CRASH_ONLY=SCHEDULE cargo test --test sim one_schedule -- --nocapture`
//! runs a single schedule by its name and shows what happened.

mod notes;
mod person;
mod plan;
mod route;
mod run;
mod scenario;
mod search;

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_sim::checker::clauses_of;
use hailmesh_sim::cluster::SeededBug;
use plan::Plan;
use run::run;
use scenario::{Scenario, scenarios};
use search::{SearchResult, search};

use crate::is_full_run;

/// Pairs of crashes that are run of one scenario; of more a sample is drawn.
const PAIRS_MAX: usize = 400;
const QUICK_PAIRS_MAX: usize = 40;

/// The scenarios of the quick run, and of the search for seeded bugs.
const BASIC_SCENARIOS: [&str; 3] = ["ride", "driver-cancels", "hold-lapses"];

/// From what samples are drawn.
const SEED: u64 = 1;

/// A schedule whose crash every ride reaches.
const EXAMPLE: &str = "ride/0.2.after/lost";

#[test]
fn every_persistence_point_of_the_protocol_occurs() {
    let mut seen: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for scenario in scenarios() {
        let ran = run(scenario, &Plan::calm(scenario.name), None, None, false);
        assert_eq!(ran.violations, [], "{}", scenario.name);
        // P7.24: one write ends a slot and binds the next.
        let changes = |records: &str| records.contains("RiderCancelled") && records.contains("Bound");
        let has_changed = ran.points.iter().any(|point| changes(&point.clause.records));
        assert!(has_changed || scenario.nearer_ms.is_none(), "{}", scenario.name);
        let at_driver = ran.points.iter().filter(|point| point.host == 0);
        let before_bill = at_driver.take_while(|point| !point.clause.records.contains("Complete"));
        assert!(
            !scenario.chains || before_bill.filter(|point| point.clause.name == "W2").count() == 2,
            "{}",
            scenario.name
        );
        for point in ran.points {
            seen.entry(point.clause.name).or_default().insert(point.clause.records);
        }
    }
    for (clause, kinds) in &seen {
        println!("{clause}:");
        for kind in kinds {
            println!("    {kind}");
        }
    }
    for clause in clauses_of(include_str!("../../../../docs/protocol.md")) {
        // Honest hosts give no cause for evidence.
        let occurs = clause == "W11" || seen.contains_key(clause.as_str());
        assert!(occurs, "{clause} occurs in no scenario");
    }
}

/// All single crashes and a sample of the pairs. On request it runs all pairs of the scenarios that
/// `HAILMESH_CRASH_SCENARIOS` names, with commas between, or of `all`, which is slow.
/// `HAILMESH_CRASH_PAIRS` makes that a sample of so many.
#[test]
fn no_pair_of_crashes_books_a_person_twice() {
    let Some(wanted) = setting("HAILMESH_CRASH_SCENARIOS") else {
        println!("seed {SEED}");
        let (scenarios, pairs) =
            if is_full_run() { (scenarios(), PAIRS_MAX) } else { (basic_scenarios(), QUICK_PAIRS_MAX) };
        return report(search(&scenarios, Some(pairs), SEED));
    };
    let is_wanted = |name: &str| wanted == "all" || wanted.split(',').any(|one| one == name);
    let scenarios: Vec<_> = scenarios().into_iter().filter(|one| is_wanted(one.name)).collect();
    assert!(!scenarios.is_empty(), "HAILMESH_CRASH_SCENARIOS={wanted} names no scenario");
    let pairs = setting("HAILMESH_CRASH_PAIRS").map(|count| count.parse().expect("a number of pairs"));
    report(search(&scenarios, pairs, SEED));
}

fn basic_scenarios() -> Vec<Scenario> {
    scenarios().into_iter().filter(|one| BASIC_SCENARIOS.contains(&one.name)).collect()
}

#[expect(clippy::disallowed_methods, reason = "the command line chooses the schedules")]
fn setting(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

fn report(surveys: Vec<SearchResult>) {
    let mut all = 0;
    let mut broken = Vec::new();
    for survey in surveys {
        all += survey.singles + survey.pairs;
        broken.extend(survey.broken);
    }
    println!("{all} schedules");
    for (plan, violation) in broken.iter().take(20) {
        println!("HAILMESH_CRASH_ONLY={plan} {violation}");
    }
    assert!(broken.is_empty(), "{} schedules break something", broken.len());
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn every_seeded_bug_is_found() {
    let scenarios = basic_scenarios();
    // No write fails in these schedules, and no journal comes from a backup.
    let occurs = |bug: &SeededBug| !matches!(bug, SeededBug::IgnoresFailure | SeededBug::KeepsLostKeys);
    for bug in SeededBug::ALL.into_iter().filter(occurs) {
        let caught = search::caught(&scenarios, bug);
        assert!(!caught.is_empty(), "{bug:?} is not caught");
        println!("{bug:?}: caught by {}", caught.into_iter().collect::<Vec<_>>().join(" "));
    }
}

/// Replays the schedule that `HAILMESH_CRASH_ONLY` names, or else [`EXAMPLE`].
#[test]
fn runs_one_schedule_by_its_name() {
    let name = setting("HAILMESH_CRASH_ONLY").unwrap_or_else(|| EXAMPLE.to_owned());
    let (crashes, _log) = replay(&name);
    assert!(crashes == 1 || name != EXAMPLE, "{name} crashed no node");
}

#[test]
fn a_start_while_a_code_waits_is_no_position_of_the_trip() {
    assert_eq!(replay("disputed/0.8.after/calm").0, 1);
}

#[test]
fn a_payment_reaches_a_rider_whose_status_was_refused_after_two_restarts() {
    let (crashes, log) = replay("notes/1.17.sent+1.20.before/twice");
    assert_eq!(crashes, 2);
    assert!(
        log.iter().any(|line| line.contains("Refused(rate)")),
        "the schedule no longer reaches the limit"
    );
}

#[test]
fn a_late_status_of_a_riders_earlier_run_does_not_misdirect_a_payment() {
    assert_eq!(replay("notes/0.18.sent+1.14.after/turned").0, 2);
}

/// Runs a schedule that must break no guarantee. Returns its number of crashes and its log.
fn replay(name: &str) -> (usize, Vec<String>) {
    let plan: Plan = name.parse().unwrap();
    let scenario = scenarios().into_iter().find(|one| one.name == plan.scenario).expect("a scenario");
    let calm = run(scenario, &Plan::calm(scenario.name), None, None, false);
    let ran = run(scenario, &plan, None, Some(calm.took_ms), true);
    for line in &ran.log {
        println!("{line}");
    }
    for violation in &ran.violations {
        println!("{violation}");
    }
    assert_eq!(ran.violations, []);
    (ran.crashes, ran.log)
}
