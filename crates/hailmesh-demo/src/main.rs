//! The program that `cargo demo` runs: `hailmesh demo` without the other commands, so that it is quick to build.
#![forbid(unsafe_code)]

use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _, Parser};
use hailmesh_demo::command::{self, DemoArgs};
use hailmesh_terminal::flags::{Global, without_node_options};
use hailmesh_terminal::paths::with_home;

/// Take a ride, or drive, in a small town of real nodes in one process; needs no configuration.
#[derive(Parser)]
#[command(bin_name = "cargo demo", version, max_term_width = 110)]
struct CommandLine {
    #[command(flatten)]
    args: DemoArgs,
    #[command(flatten)]
    global: Global,
}

fn main() -> ExitCode {
    let matches = with_home(without_node_options(CommandLine::command())).get_matches();
    let line = CommandLine::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    hailmesh_terminal::run(line.global.saver, command::run(&line.global, &line.args))
}
