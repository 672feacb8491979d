//! Runs a command, and turns its result into an exit code.

use std::process::ExitCode;

use crate::exit::{Exit, Failure};
use crate::{output, telemetry};

/// Runs a command on a new runtime, and prints its failure. `saves_battery` is the flag `--saver`.
pub fn run(saves_battery: bool, command: impl Future<Output = Result<Exit, Failure>>) -> ExitCode {
    hailmesh_rt::fd_limit::raise_limit();
    hailmesh_rt::fd_limit::forbid_core_dumps();
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    if saves_battery {
        // With two threads, each would wake the other and drain the battery.
        runtime.worker_threads(1);
    }
    let runtime = match runtime.enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return report(&Failure::failed(format!("cannot start: {error}"))).into(),
    };
    let result = runtime.block_on(command);
    // A thread that still blocks, for example in a name lookup, must not delay the exit.
    runtime.shutdown_timeout(std::time::Duration::from_millis(200));
    match result {
        Ok(exit) => exit.into(),
        Err(failure) => report(&failure).into(),
    }
}

/// Prints a failure and returns its exit code.
fn report(failure: &Failure) -> Exit {
    let say = |text| output::say(telemetry::with_priority(tracing::Level::ERROR, text));
    if !failure.message.is_empty() {
        say(format!("error: {}", failure.message));
    }
    if let Some(hint) = &failure.hint {
        say(format!("hint: {hint}"));
    }
    failure.exit
}
