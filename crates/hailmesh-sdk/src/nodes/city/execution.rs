//! One run of a test in a city, on a runtime of its own.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use hailmesh_sim::Report;
use hailmesh_sim::city::OpenRun;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::task::LocalSet;
use tokio::time::Instant;

use super::faults::{Injector, Strike};
use super::world::{ReportCheck, State, World};
use super::{OpenCity, RECOVERY_MAX, panics};

/// How long a test may go on after the city's end before it counts as hanging.
const OVERTIME_MAX: Duration = Duration::from_hours(1);

/// A run fails once its clock has stood still for so many real seconds.
const STALL_MAX_S: u32 = 60;
const STALL_MESSAGE: &str = "the city's clock has stood still for a real minute, as it does while a task of \
    `spawn_blocking` runs. Let such tasks end, or start a lasting worker with `std::thread::spawn`";

/// Why a test has not come to its end.
pub(super) enum Abort {
    Error(String),
    Panic(Box<dyn Any + Send>),
}

pub(super) struct Execution {
    pub(super) abort: Option<Abort>,
    /// Whether the clock has stood still, so that each repetition would take another minute.
    pub(super) is_stalled: bool,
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
        let (watchdog, stall) = watch_clock(runtime.handle().clone());
        let mut is_stalled = false;
        let testing = async {
            tokio::select! {
                biased;
                failure = world.run(world.opened + limit) => {
                    Err(failure.unwrap_or_else(|| "the test still waits an hour after the city's end".to_owned()))
                }
                outcome = programs.run_until(test(OpenCity(Arc::clone(&world)))) => outcome.map_err(|error| error.to_string()),
                Ok(()) = stall => {
                    is_stalled = true;
                    Err(STALL_MESSAGE.to_owned())
                }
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
        drop(watchdog);
        // Dropping the runtime would wait for blocking tasks.
        runtime.shutdown_background();

        let abort = match outcome {
            Ok(outcome) => failure.or(outcome.err()).map(Abort::Error),
            Err(panic) => Some(Abort::Panic(panic)),
        };
        let stories = run.stories_in_question();
        let strikes = injector.map_or_default(|injector| injector.strikes);
        Self { abort, is_stalled, panics, report: run.finish(), report_checks, stories, strikes, replay_dir }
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

/// Watches a runtime's clock until the sender is dropped, and tells the receiver of a stall. It wakes the runtime only
/// then, so that real time never changes the order of a run's tasks.
fn watch_clock(runtime: Handle) -> (mpsc::Sender<()>, oneshot::Receiver<()>) {
    let (watchdog, dropped) = mpsc::channel();
    let (report, stall) = oneshot::channel();
    std::thread::spawn(move || {
        let _clock = runtime.enter();
        let mut seen = Instant::now();
        let mut still_s = 0;
        while dropped.recv_timeout(Duration::from_secs(1)) == Err(RecvTimeoutError::Timeout) {
            let now = Instant::now();
            still_s = if now == seen { still_s + 1 } else { 0 };
            seen = now;
            if still_s == STALL_MAX_S {
                let _ended_meanwhile = report.send(());
                return;
            }
        }
    });
    (watchdog, stall)
}
