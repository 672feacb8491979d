//! Judges one run, and puts a failure into words.

use std::fmt::Write as _;
use std::panic::{AssertUnwindSafe, catch_unwind};

use super::variables::replay_command;
use crate::nodes::city::execution::{Abort, Execution};
use crate::nodes::city::faults::{FaultId, FaultKind};
use crate::nodes::city::panics;

const NOT_DETERMINISTIC: &str = "\
The test is not deterministic: a second run with this seed went differently, so the replay may pass. The usual causes
are a `select!` without `biased`, the order of a `HashMap`, random numbers or UUIDs, `std::time`, threads and sockets,
several tasks on one `watch` channel, and state that runs share, such as a `static`.\n\n";

const SURVIVING_TASKS: &str = "\
A task has panicked. If the program has started it with `tokio::spawn`, it may have outlived a crash. Tasks in a
`JoinSet`, and those from `spawn_local`, end with their program.\n\n";

/// A run that has failed.
pub(super) struct Failure {
    pub(super) seed: u64,
    /// The test's own assertion or error, or the guarantee that was broken.
    reason: String,
    has_task_panicked: bool,
    pub(super) execution: Execution,
}

impl Failure {
    /// Asserts the guarantees and the test's checks of the report. Returns the execution if all hold.
    pub(super) fn check(seed: u64, mut execution: Execution) -> Result<Execution, Box<Self>> {
        // The panic that aborts a test comes last. Earlier ones were in tasks, and may be its cause.
        let mut reasons = execution.panics.clone();
        let has_task_panicked = match &execution.abort {
            Some(Abort::Error(error)) => {
                reasons.push(error.clone());
                false
            }
            Some(Abort::Panic(_)) => reasons.len() > 1,
            None => !reasons.is_empty(),
        };
        if reasons.is_empty() {
            let (report, checks) = (&execution.report, std::mem::take(&mut execution.report_checks));
            reasons
                .extend(report.run.violations.first().map(|first| format!("a guarantee is broken: {first}")));
            let check_all = || {
                report.assert_sound();
                checks.into_iter().for_each(|check| check(report));
            };
            reasons.extend(panics::during(true, || catch_unwind(AssertUnwindSafe(check_all))).1);
            reasons.truncate(1);
        }
        let reason = match reasons.as_slice() {
            [] if execution.abort.is_none() => return Ok(execution),
            [] => "the test has panicked".to_owned(),
            [only] => only.clone(),
            [first, .., last] => format!("{first}\n{last}"),
        };
        Err(Box::new(Self { seed, reason, has_task_panicked, execution }))
    }

    pub(super) fn faults(&self) -> Vec<FaultId> {
        self.execution.strikes.iter().map(|strike| strike.fault.id).collect()
    }

    /// Whether another run has gone exactly the same way.
    pub(super) fn is_same_as(&self, other: &Self) -> bool {
        let trace = |failure: &Self| failure.execution.report.outcome().trace_hash;
        (&self.reason, &self.execution.stories, trace(self))
            == (&other.reason, &other.execution.stories, trace(other))
    }

    /// The message for the user. `drawn_count` is the number of faults before shrinking.
    pub(super) fn message(&self, drawn_count: usize, is_deterministic: bool) -> String {
        let Execution { strikes, stories, .. } = &self.execution;
        let mut text = format!("the test fails with seed {}:\n\n{}\n\n", self.seed, self.reason);
        let shrunk =
            if drawn_count > strikes.len() { format!(", shrunk from {drawn_count}") } else { String::new() };
        text += &match strikes.len() {
            0 => "It fails without any fault.\n".to_owned(),
            1 => format!("It fails with 1 fault{shrunk}:\n"),
            count => format!("It fails with {count} faults{shrunk}:\n"),
        };
        for strike in strikes {
            // Writing to a String cannot fail.
            let _ = writeln!(text, "  {strike}");
        }
        text += &format!("\n{stories}\n");
        if self.has_task_panicked && strikes.iter().any(|strike| strike.fault.kind == FaultKind::Crash) {
            text += SURVIVING_TASKS;
        }
        if !is_deterministic {
            text += NOT_DETERMINISTIC;
        }
        text + &format!("To replay this run:\n{}\n", replay_command(self.seed, &self.faults()))
    }
}
