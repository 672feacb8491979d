//! The flags of `hailmesh sim serve`.

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args};

use super::sim::Conditions;
use super::sim_drivers::SimDriverArgs;
use super::sim_experiment::ExperimentArgs;

const HELP: &str = "\
Prints the address and the token of the control API, with --json as one line, and runs until Ctrl-C. That API adds
nodes, advances the clock, plays people, injects faults and reports. Each added node has the ordinary HTTP API.
Its receipts and statements are valid only with --signatures real.

Examples:
  hailmesh sim serve grid --fleet 20 --json
  hailmesh sim serve grid --fleet 0 --no-riders --speed 10
  hailmesh sim serve --openapi";

/// Open a simulated city to a program in any language, over HTTP on loopback.
#[derive(Debug, Args)]
#[command(after_help = HELP, mut_arg("sweep", |flag| flag.hide(true)))]
pub(crate) struct SimServeArgs {
    /// A scenario of `hailmesh sim run`.
    #[arg(default_value = "grid")]
    pub(crate) scenario: String,
    /// Number of simulated cars, which may be 0. Default: all cars of the scenario.
    #[arg(long, value_name = "N", env = "HAILMESH_SIM_FLEET")]
    pub(crate) fleet: Option<u32>,
    /// The seed. With the same calls it gives the same result.
    #[arg(long, value_name = "S", env = "HAILMESH_SIM_SEED", default_value_t = 0)]
    pub(crate) seed: u64,
    /// Leave out the scenario's riders.
    #[arg(long, env = "HAILMESH_SIM_NO_RIDERS", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) no_riders: bool,
    /// Let the clock run at so many times real time, 1 to 1000. Default: time stands still between advances.
    #[arg(long, value_name = "FACTOR", env = "HAILMESH_SIM_SPEED", value_parser = clap::value_parser!(u32).range(1..=1_000))]
    pub(crate) speed: Option<u32>,
    /// The port of the control API. Default: a free port.
    #[arg(long, env = "HAILMESH_SIM_PORT")]
    pub(crate) port: Option<u16>,
    /// Print the OpenAPI document of the control API, and open no city.
    #[arg(long, env = "HAILMESH_SIM_OPENAPI", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) openapi: bool,
    // Before `conditions`, because `Given` looks at flags that parsing those removes.
    #[command(flatten)]
    pub(crate) drivers: SimDriverArgs,
    #[command(flatten)]
    pub(crate) conditions: Conditions,
    #[command(flatten)]
    pub(crate) demand: ExperimentArgs,
}
