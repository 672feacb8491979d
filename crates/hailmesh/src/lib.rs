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
#![forbid(unsafe_code)]

pub mod cli;
pub mod client;
mod commands;
mod fleet_home;
mod homes;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod huge_pages;
mod key_cipher;
mod office_client;
pub mod output;
mod receipt_report;
mod service;
mod statement_workbook;
mod track;
mod workbook;

use std::process::ExitCode;

use hailmesh_terminal::telemetry;
pub use hailmesh_terminal::{exit, signals};

use crate::cli::CommandLine;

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
    hailmesh_terminal::run(line.global.saver, commands::execute(line))
}
