//! Sums over trials, the rate at which towns fail a check of service, and what their riders lose.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::Trial;
use crate::checker::{Losses, Settled, Violation};
use crate::city::engine::Run;
use crate::city::fault::FaultCounts;

/// The checks that a town may fail at a small rate. All others guard safety, money or privacy, and must always hold.
const RATED_CHECKS: [&str; 7] = ["served", "near", "nearer", "comes", "used", "punctual", "unharmed"];

/// A trial with violations.
#[derive(Debug, Clone)]
pub struct Failure {
    /// The trial.
    pub trial: Trial,
    /// The first hundred violations.
    pub violations: Vec<Violation>,
}

impl Failure {
    /// Whether the trial has broken a promise of safety, money or privacy, and has not only served badly.
    #[must_use]
    pub fn breaks_promise(&self) -> bool {
        self.violations.iter().any(|violation| !RATED_CHECKS.contains(&violation.property))
    }

    fn checks(&self) -> BTreeSet<&'static str> {
        self.violations.iter().map(|violation| violation.property).collect()
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.trial)?;
        let (rated, promised): (Vec<_>, Vec<_>) =
            self.violations.iter().partition(|violation| RATED_CHECKS.contains(&violation.property));
        for violation in promised.into_iter().chain(rated).take(5) {
            write!(f, "\n    {violation}")?;
        }
        Ok(())
    }
}

/// Sums over trials. They do not depend on the number of threads.
#[derive(Debug, Clone, Default)]
pub struct Tally {
    /// The number of trials.
    pub seeds: u64,
    /// How long all nodes together were up, milliseconds of simulated time.
    pub node_ms: u64,
    /// REQUESTs sent.
    pub handshakes: u64,
    /// Agreements that both sides were firm on.
    pub firm: u64,
    /// Rides that were begun.
    pub rides: u64,
    /// Nodes that crashed.
    pub restarts: u64,
    /// What the journals say about agreements at the end of the trials.
    pub settled: Settled,
    /// Faults by their kind.
    pub fault_counts: FaultCounts,
    /// Violations in all.
    pub violations: u64,
    /// Trials with violations, in the order of their seeds.
    pub failures: Vec<Failure>,
}

impl Tally {
    pub(super) fn count(&mut self, trial: Trial, run: Run) {
        let traffic = run.outcome.traffic.unwrap_or_default();
        self.seeds += 1;
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "counted in milliseconds"
        )]
        {
            self.node_ms += (traffic.node_s * 1_000.0).round() as u64;
        }
        self.handshakes += traffic.handshakes;
        self.firm += run.agreements;
        let begun = run.outcome.rides.iter().filter(|ride| ride.picked_up_ms.is_some());
        self.rides += begun.count() as u64;
        self.restarts += traffic.restarts;
        self.settled.add(&run.settled);
        self.fault_counts.add(&run.fault_counts);
        self.violations += run.violations.len() as u64;
        if !run.violations.is_empty() {
            self.failures.push(Failure { trial, violations: run.violations });
        }
    }

    /// Adds other trials.
    pub fn add(&mut self, other: Self) {
        let Self {
            seeds,
            node_ms,
            handshakes,
            firm,
            rides,
            restarts,
            settled,
            fault_counts,
            violations,
            failures,
        } = other;
        self.seeds += seeds;
        self.node_ms += node_ms;
        self.handshakes += handshakes;
        self.firm += firm;
        self.rides += rides;
        self.restarts += restarts;
        self.settled.add(&settled);
        self.fault_counts.add(&fault_counts);
        self.violations += violations;
        self.failures.extend(failures);
        self.failures.sort_by_key(|failure| failure.trial.seed);
    }

    /// One line with the share of the trials that have failed, and their number for each check.
    #[must_use]
    pub fn failure_rate(&self) -> String {
        let checks: Vec<&str> = self.failures.iter().flat_map(Failure::checks).collect();
        let count_of =
            |check: &&str| format!("; {check}: {}", checks.iter().filter(|failed| *failed == check).count());
        format!(
            "{} of {} seeds fail ({:.1} %), {} by breaking a promise of safety, money or privacy{}",
            self.failures.len(),
            self.seeds,
            100.0 * self.failures.len() as f64 / self.seeds.max(1) as f64,
            self.failures.iter().filter(|failure| failure.breaks_promise()).count(),
            BTreeSet::from_iter(&checks).into_iter().map(count_of).collect::<String>()
        )
    }

    /// Simulated time of all nodes together, hours.
    #[must_use]
    #[expect(clippy::cast_precision_loss, reason = "a figure for people")]
    pub fn node_hours(&self) -> f64 {
        self.node_ms as f64 / 3_600_000.0
    }
}

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "{} seeds: {:.1} node-hours, {} handshakes, {} firm agreements, {} rides, {} restarts, {} violations",
            self.seeds,
            self.node_hours(),
            self.handshakes,
            self.firm,
            self.rides,
            self.restarts,
            self.violations
        )?;
        writeln!(f, "faults: {}", self.fault_counts)?;
        write!(f, "at the end: {}", self.settled)?;
        for failure in &self.failures {
            write!(f, "\n{failure}")?;
        }
        write!(f, "\n{}", self.failure_rate())
    }
}

/// Sums over towns, with the minutes that their riders have lost.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct TownTally {
    /// The sums that all trials have.
    pub tally: Tally,
    /// The losses of each town.
    pub by_seed: BTreeMap<u64, Losses>,
}

impl TownTally {
    /// Adds other towns.
    pub fn add(&mut self, other: Self) {
        self.tally.add(other.tally);
        self.by_seed.extend(other.by_seed);
    }

    /// The losses of all towns together.
    #[must_use]
    pub fn losses(&self) -> Losses {
        let mut all = Losses::default();
        self.by_seed.values().for_each(|losses| all.add(losses));
        all
    }
}

impl fmt::Display for TownTally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\n{}", self.tally, self.losses())
    }
}
