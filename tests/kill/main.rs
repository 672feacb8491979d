//! Real processes that are killed at named points of what they write, with real journals on
//! disk: the node that ships, in SQLite and on a Postgres server. The same properties hold
//! as for crashes in memory (`tests/core/sim/crashes`), and are judged by the
//! same code.
//!
//! ```text
//! cargo test --test kill -- --nocapture
//! HAILMESH_KILLS=2000 cargo test --test kill sqlite -- --nocapture
//! HAILMESH_TEST_ALL=1 HAILMESH_KILLS=500 cargo test --test kill postgres -- --nocapture
//! HAILMESH_KILL_ONLY=sqlite/ride/0.W1.0.sent/0.0 cargo test --test kill one -- --nocapture
//! ```

mod audit;
mod child;
mod fault;
mod fleet;
mod host;
mod person;
mod plan;
mod run;
mod scenario;
mod search;
#[expect(dead_code, reason = "shared with the tests of the store, which stop the server, too")]
#[path = "../store/server.rs"]
mod server;

use fault::Fault;
use hailmesh_sim::checker::clauses_of;
use plan::{Kept, Plan};
use scenario::scenario;
use search::{Survey, search};
use server::Server;

/// Kills in the full run.
const SQLITE_KILLS: usize = 100;
const POSTGRES_KILLS: usize = 50;
/// Enough for one at each clause of each side.
const QUICK_KILLS: usize = 20;

/// Those that only a rider writes.
const RIDER_CLAUSES: [&str; 3] = ["W4", "W5", "W6"];
/// A case that every ride reaches: the driver dies after it has sent ACCEPT.
const EXAMPLE: &str = "sqlite/ride/0.W1.0.sent/0.0";

fn setting(name: &str) -> Option<u64> {
    let value = std::env::var(name).ok()?;
    Some(value.parse().unwrap_or_else(|_| panic!("{name}={value}: expected a number")))
}

/// The seed in `HAILMESH_TEST_SEED`, or a fixed one.
fn seed() -> u64 {
    let seed = setting("HAILMESH_TEST_SEED").unwrap_or(1);
    println!("HAILMESH_TEST_SEED={seed}");
    seed
}

fn kills(ordinary: usize) -> usize {
    setting("HAILMESH_KILLS").map_or(ordinary, |kills| usize::try_from(kills).expect("a number of kills"))
}

fn report(kept: Kept, survey: &Survey, wanted: usize) {
    println!("{}:\n{survey}", kept.name());
    assert!(survey.broken.is_empty(), "{} violations, the first: {}", survey.broken.len(), survey.broken[0]);
    assert!(
        survey.kills >= wanted,
        "only {} of {wanted} were killed: too few points are reached",
        survey.kills
    );
    let clauses = survey.clauses();
    for clause in clauses_of(include_str!("../../docs/protocol.md")) {
        // Nobody here gives cause for evidence.
        let is_of_rider = RIDER_CLAUSES.contains(&clause.as_str());
        let occurs = clause == "W11" || kept.is_fleet() && is_of_rider || clauses.contains(clause.as_str());
        assert!(occurs, "nobody was killed at {clause}");
    }
}

#[test]
fn sqlite_processes_are_killed_at_every_point() {
    let wanted =
        kills(if std::env::var_os("HAILMESH_TEST_ALL").is_none() { QUICK_KILLS } else { SQLITE_KILLS });
    report(Kept::Sqlite, &search(Kept::Sqlite, wanted, seed(), None), wanted);
}

#[tokio::test]
#[cfg_attr(any(lacks = "time", lacks = "postgres"), ignore = "slow; set HAILMESH_TEST_ALL=1; needs Postgres")]
async fn postgres_processes_are_killed_at_every_point() {
    let server = Server::start().await;
    let (wanted, seed, url) = (kills(POSTGRES_KILLS), seed(), server.url.clone());
    let search = move || search(Kept::Postgres, wanted, seed, Some(&url));
    let survey = tokio::task::spawn_blocking(search).await.expect("no case panics");
    report(Kept::Postgres, &survey, wanted);
}

#[tokio::test]
#[cfg_attr(any(lacks = "time", lacks = "postgres"), ignore = "slow; set HAILMESH_TEST_ALL=1; needs Postgres")]
async fn a_fleet_is_killed_at_every_point_in_both_stores() {
    let server = Server::start().await;
    for kept in [Kept::SqliteFleet, Kept::PostgresFleet] {
        let (wanted, seed, url) = (kills(POSTGRES_KILLS), seed(), server.url.clone());
        let survey = tokio::task::spawn_blocking(move || search(kept, wanted, seed, Some(&url)));
        report(kept, &survey.await.expect("no case panics"), wanted);
    }
}

/// Every fault is made at bindings and ends of both sides, where it can do harm.
#[test]
#[ignore = "slow; run it with --ignored"]
fn seeded_faults_are_found() {
    let scenarios = ["ride", "driver-cancels"].map(|name| scenario(name).expect("a scenario"));
    let points = search::points(Kept::Sqlite, &scenarios, None);
    let cases = search::cases(Kept::Sqlite, &points);
    for fault in Fault::ALL {
        let is_wanted = |plan: &&Plan| {
            let at = plan.kill.as_ref().map(|(_, at)| (at.batch.as_str(), at.moment));
            at.is_some_and(|(batch, moment)| moment == fault.moment() && fault.batches().contains(&batch))
        };
        let wanted: Vec<Plan> = cases.iter().map(|(plan, _)| plan).filter(is_wanted).cloned().collect();
        let caught = search::caught(fault, &wanted);
        assert!(!caught.is_empty(), "{} is not caught", fault.name());
        let by: Vec<String> =
            caught.iter().map(|(property, cases)| format!("{property} ({cases})")).collect();
        println!("{}: {} cases, caught by {}", fault.name(), wanted.len(), by.join(" "));
    }
}

/// Replays the case that `HAILMESH_KILL_ONLY` names, or else [`EXAMPLE`].
#[tokio::test]
async fn one_case_by_its_name() {
    let name = std::env::var("HAILMESH_KILL_ONLY").unwrap_or_else(|_| EXAMPLE.to_owned());
    let plan: Plan = name.parse().unwrap();
    let server = if plan.kept.is_postgres() { Some(Server::start().await) } else { None };
    let url = server.as_ref().map(|server| server.url.clone());
    let run = move || search::run_in_turn(&plan, url.as_deref(), true);
    let ran = tokio::task::spawn_blocking(run).await.expect("no case panics");
    for line in &ran.transcript {
        println!("{line}");
    }
    if let Some(point) = ran.killed_at.filter(|_| ran.is_killed) {
        println!("host {} was killed at {}: {}", point.host, point.batch, point.records);
    }
    println!("{:?}\n{}", ran.took, ran.complaints);
    for violation in &ran.violations {
        println!("{violation}");
    }
    assert!(ran.violations.is_empty());
    assert!(ran.is_killed || name != EXAMPLE, "{name} killed no process");
}
