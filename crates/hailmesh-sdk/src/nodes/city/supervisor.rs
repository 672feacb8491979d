//! Runs a user's program in a city, and starts it again after each crash.

use std::future::poll_fn;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use futures::FutureExt as _;
use tokio::task::{LocalSet, spawn_local};
use tokio::time::sleep;

use super::program::{Phase, Program, ProgramStart};
use super::world::World;
use super::{MOMENT, OpenCity};
use crate::nodes::Network;
use crate::nodes::network::Kind;

impl OpenCity {
    /// Starts your program, and returns at once. `start` gets the network for the program's nodes, and returns the
    /// program as a future, which need not be `Send`. A test may run several programs. If one returns an error or
    /// panics, the test fails. One that returns `Ok` has finished, and is not started again.
    ///
    /// Under [`explore`](Self::explore), faults strike the program and the nodes on its network, and spare all others.
    /// A crash drops the future and kills those nodes. After an outage `start` is called again, so keep the program's
    /// database outside the future, and give each node a [home](crate::Builder::home).
    ///
    /// # Tasks of the program
    ///
    /// A crash also ends the tasks in a `JoinSet` of the program, and those from `tokio::task::spawn_local`. Tokio
    /// cannot end a task from `tokio::spawn` without its handle, so such a task survives, and its calls to the killed
    /// nodes fail with [`Error::Node`](crate::Error::Node). Destructors run at a crash, although in a real one they
    /// would not.
    ///
    /// # Panics
    /// When it is called from a task that `tokio::spawn` has started.
    #[track_caller]
    pub fn program<Run, T, E>(&self, mut start: impl FnMut(Network) -> Run + 'static)
    where
        Run: Future<Output = Result<T, E>> + 'static,
        E: Into<Box<dyn std::error::Error>>,
    {
        let number = self.0.with(|state| {
            state.programs.push(Program::default());
            state.programs.len() - 1
        });
        let start = move |network| {
            start(network)
                .map(|ended| ended.map(drop).map_err(|error| error.into().to_string()))
                .boxed_local()
        };
        spawn_local(supervise(Arc::clone(&self.0), number, Box::new(start)));
    }
}

type Start = Box<dyn FnMut(Network) -> futures::future::LocalBoxFuture<'static, Result<(), String>>>;

async fn supervise(world: Arc<World>, program: usize, mut start: Start) {
    while let Some(outage) = run_once(&world, program, &mut start).await {
        sleep(outage.max(MOMENT)).await;
        // A node that was still starting shuts down by itself.
        while world.with(|state| state.holds_home(program)) {
            sleep(MOMENT).await;
        }
    }
}

/// Runs one start of a program. Returns the outage if it crashes.
async fn run_once(world: &Arc<World>, program: usize, start: &mut Start) -> Option<Duration> {
    let owner = world.with(|state| {
        let Program { start_count, phase, nodes, .. } = &mut state.programs[program];
        (*start_count, *phase, *nodes) = (*start_count + 1, Phase::Running, Vec::new());
        ProgramStart { program, start: *start_count }
    });
    let network = Network(Kind::City(Arc::clone(world), Some(owner)));
    let tasks = LocalSet::new();
    let mut running =
        Box::pin(AssertUnwindSafe(tasks.run_until(async { start(network).await })).catch_unwind());
    let ended = poll_fn(|cx| match world.count_step(owner, Some(cx.waker())) {
        Some(outage) => Poll::Ready(Err(outage)),
        None => running.as_mut().poll(cx).map(Ok),
    })
    .await;
    world.with(|state| {
        state.programs[program].phase = if ended.is_ok() { Phase::Ended } else { Phase::Down };
        match ended {
            Err(outage) => {
                state.crash_program(program);
                return Some(outage);
            }
            Ok(Ok(Ok(()))) => {}
            Ok(Ok(Err(error))) => state.failure = Some(format!("the program has returned an error: {error}")),
            Ok(Err(_panic)) => state.failure = Some("the program has panicked".to_owned()),
        }
        None
    })
}
