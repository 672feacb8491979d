//! One run of a test in a city, on a runtime of its own.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use hailmesh_sim::Report;
use hailmesh_sim::city::OpenRun;
use tokio::task::LocalSet;

use super::faults::{Injector, Strike};
use super::world::{ReportCheck, State, World};
use super::{OpenCity, RECOVERY_MAX, panics};

/// How long a test may go on after the city's end before it counts as hanging.
const OVERTIME_MAX: Duration = Duration::from_secs(3_600);

/// Why a test has not come to its end.
pub(super) enum Abort {
    Error(String),
    Panic(Box<dyn Any + Send>),
}

pub(super) struct Execution {
    pub(super) abort: Option<Abort>,
    /// The messages of all panics, also of those that tokio has caught in tasks.
    pub(super) panics: Vec<String>,
    pub(super) report: Report,
    pub(super) report_checks: Vec<ReportCheck>,
    /// The seeds, and the stories of the rides that a failure at the end is likely about.
    pub(super) stories: String,
    pub(super) strikes: Vec<Strike>,
    pub(super) replay_dir: Option<PathBuf>,
}

impl Execution {
    /// Runs a test to its end or its failure. With an injector, panics are not printed.
    pub(super) fn of(
        run: OpenRun,
        injector: Option<Injector>,
        test: impl AsyncFnOnce(OpenCity) -> Result<(), Box<dyn std::error::Error>>,
    ) -> Self {
        let is_explored = injector.is_some();
        let recovery = if is_explored { RECOVERY_MAX } else { Duration::ZERO };
        let limit = Duration::from_millis(run.end_ms()) + recovery + OVERTIME_MAX;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build();
        let runtime = runtime.expect("a runtime on this thread");
        let world = runtime.block_on(async { World::new(run, injector) });
        let programs = LocalSet::new();
        let testing = async {
            tokio::select! {
                biased;
                failure = world.run(world.opened + limit) => {
                    Err(failure.unwrap_or_else(|| "the test still waits an hour after the city's end".to_owned()))
                }
                outcome = programs.run_until(test(OpenCity(Arc::clone(&world)))) => outcome.map_err(|error| error.to_string()),
            }
        };
        let (outcome, panics) =
            panics::during(is_explored, || catch_unwind(AssertUnwindSafe(|| runtime.block_on(testing))));
        let failure = runtime.block_on(async {
            drop(programs);
            world.with(|state| {
                panics.iter().for_each(|message| state.run.note_panic(message));
                state.failure.take()
            })
        });
        let State { run, injector, report_checks, replay_dir, .. } =
            world.close().expect("only this closes the city");
        drop(runtime);

        let abort = match outcome {
            Ok(outcome) => failure.or(outcome.err()).map(Abort::Error),
            Err(panic) => Some(Abort::Panic(panic)),
        };
        let stories = run.stories_in_question();
        let strikes = injector.map(|injector| injector.strikes).unwrap_or_default();
        Self { abort, panics, report: run.finish(), report_checks, stories, strikes, replay_dir }
    }

    /// Writes the replay, if the test has asked for one. A failure to write must not hide that of the test.
    pub(super) fn write_replay(&self) {
        let Some(dir) = &self.replay_dir else { return };
        let written = std::fs::create_dir_all(dir)
            .and_then(|()| std::fs::write(dir.join("replay.json"), self.report.replay_json()));
        match written {
            Ok(()) => eprintln!("replay: hailmesh sim watch {}", dir.display()),
            Err(error) => eprintln!("the replay is not written: {}: {error}", dir.display()),
        }
    }
}
