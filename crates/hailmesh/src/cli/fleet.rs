//! The flags of `hailmesh fleet`.

use std::time::Duration;

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args};
use hailmesh_types::Place;

use super::{AcceptArg, position};

const HELP: &str = "\
The fleet runs until you stop it. Your backend adds cars with PUT /v1/cars/CAR, and reports their positions with
PUT /v1/positions. The section `driver` of the configuration holds the defaults of all cars. `hailmesh status` lists them.

Examples:
  # Let your backend decide on each request.
  hailmesh fleet --accept ask --bootstrap INVITE_LINE \\
      --tariff base=2.50,km=1.20,min=0.30,minimum=5.00,currency=USD
  hailmesh fleet --openapi";

/// `hailmesh fleet`.
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub(crate) struct FleetArgs {
    /// The prices of each car that has none of its own, written as for `hailmesh driver`
    /// [env: HAILMESH_DRIVER__TARIFF__BASE and so on].
    #[arg(long, value_name = "TARIFF")]
    pub(crate) tariff: Option<String>,
    /// Accept requests automatically, or ask your backend each time [env: HAILMESH_DRIVER__ACCEPT] [default: auto].
    #[arg(long, value_enum)]
    pub(crate) accept: Option<AcceptArg>,
    /// Let each car accept a back-to-back trip (a next ride) while a passenger is on board.
    #[arg(long, env = "HAILMESH_NEXT_RIDE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) next_ride: bool,
    /// Charge by the cars' taximeters, so that the tariff gives only an estimate.
    #[arg(long, env = "HAILMESH_TAXIMETER", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) taximeter: bool,
    /// Pause a car whose last fix is this old, 1s to 10m. Default: 150s, which suits trackers that report every minute.
    #[arg(long, value_name = "SPAN", env = "HAILMESH_PAUSE_AFTER", value_parser = pause_after)]
    pub(crate) pause_after: Option<Duration>,
    /// A place where cars need not hide their position after a long pause, in degrees. Repeat the flag for several,
    /// or put semicolons between them.
    #[arg(long, value_name = "LAT,LON", env = "HAILMESH_DEPOTS", value_delimiter = ';', allow_hyphen_values = true, value_parser = position)]
    pub(crate) depot: Vec<Place>,
    /// Print the OpenAPI document of a fleet's API, and run no fleet.
    #[arg(long, env = "HAILMESH_FLEET_OPENAPI", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) openapi: bool,
}

/// One of a fleet's cars, for a driver's command.
#[derive(Debug, Clone, Args)]
pub(crate) struct FleetCarArg {
    /// In a fleet, mean the car of this name; `hailmesh status` lists them.
    #[arg(long, value_name = "NAME", env = "HAILMESH_FLEET_CAR", value_parser = car_name)]
    pub(crate) car: Option<String>,
}

/// The name becomes part of a path.
fn car_name(text: &str) -> Result<String, &'static str> {
    let is_plain = !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
    is_plain.then(|| text.to_owned()).ok_or("expected the car's name in the fleet: letters, digits, - and _")
}

fn pause_after(text: &str) -> Result<Duration, &'static str> {
    let allowed = Duration::from_secs(1)..=Duration::from_mins(10);
    let span = humantime::parse_duration(text).ok().filter(|span| allowed.contains(span));
    span.ok_or("expected 1s to 10m, such as 45s")
}
