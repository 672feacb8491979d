//! The command line of Hailmesh.
//!
//! One binary runs nodes and talks to running nodes. It makes no decisions about rides:
//! `commands` either start a [`hailmesh_node::Node`] with its API and wait for a signal,
//! or send one request to the API of a node that runs and print the answer.
//!
//! # The contract with scripts
//!
//! * stdout carries data only; banners, progress, logs and errors go to stderr;
//! * `--json` makes stdout one JSON document, or JSON lines for streams;
//! * exit codes are those of [`exit::Exit`];
//! * the last line of a node on stderr, once it serves, is `Ready.`.
//!
//! # Where a node lives
//!
//! `--home`, or one folder per role below the data folder of the user (`homes`), so that
//! a driver and a rider can run side by side on one machine without a flag.
//!
//! `demo` is a city of real nodes in one process. It uses node handles only.
#![forbid(unsafe_code)]

pub mod cli;
pub mod client;
mod commands;
mod demo;
pub mod exit;
mod fleet_home;
mod homes;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod huge_pages;
mod key_cipher;
mod map;
mod office_client;
pub mod output;
mod page;
mod receipt_report;
mod service;
#[cfg_attr(unix, path = "signals/unix.rs")]
#[cfg_attr(windows, path = "signals/windows.rs")]
pub mod signals;
mod telemetry;
mod track;
mod workbook;

use std::process::ExitCode;

use crate::cli::CommandLine;
use crate::exit::{Exit, Failure};

/// Runs the program with the arguments of this process.
pub fn main() -> ExitCode {
    if let Some(code) = workbook::run_as_child() {
        return code;
    }
    // Usage errors exit here with code 2, help and version with 0.
    let line = CommandLine::try_parse_from(std::env::args_os()).unwrap_or_else(|error| error.exit());
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    if let cli::command::Command::Sim(cli::sim::SimCommand::Run { .. } | cli::sim::SimCommand::Scale(_)) =
        &line.command
    {
        huge_pages::start_again();
    }
    hailmesh_rt::fd_limit::raise_limit();
    hailmesh_rt::fd_limit::forbid_core_dumps();
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    if line.global.saver {
        // With two threads, each would wake the other and drain the battery.
        runtime.worker_threads(1);
    }
    let runtime = match runtime.enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return report(&Failure::failed(format!("cannot start: {error}"))).into(),
    };
    let result = runtime.block_on(commands::execute(line));
    // A thread that still blocks, for example in a name lookup, must not delay the exit.
    runtime.shutdown_timeout(std::time::Duration::from_millis(200));
    match result {
        Ok(exit) => exit.into(),
        Err(failure) => report(&failure).into(),
    }
}

/// Prints a failure and returns its exit code.
fn report(failure: &Failure) -> Exit {
    let say = |text| output::say(service::with_priority(tracing::Level::ERROR, text));
    if !failure.message.is_empty() {
        say(format!("error: {}", failure.message));
    }
    if let Some(hint) = &failure.hint {
        say(format!("hint: {hint}"));
    }
    failure.exit
}
