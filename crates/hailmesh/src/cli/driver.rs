//! Further flags of `hailmesh driver`, and those of a heading.

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args};

use super::place::{Spot, spot};

pub(super) const DRIVER_HELP: &str = "\
The node runs until you stop it. Use `hailmesh ride` and `hailmesh offer` in a second terminal.

Examples:
  # Wait at a position, and accept requests automatically.
  hailmesh driver --at 40.7580,-73.9855 --tariff example
  # Decide on each request yourself, with your own prices.
  hailmesh driver --at 40.7580,-73.9855 --accept ask \\
      --tariff base=2.50,km=1.20,min=0.30,minimum=5.00,currency=USD
  # Take the position from a GPS receiver, and connect through another node.
  hailmesh driver --gpsd --bootstrap INVITE_LINE";

const GPSD_PORT: u16 = 2_947;

/// Further flags of `hailmesh driver`.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct ShiftArgs {
    /// Accept a back-to-back trip (a next ride) while a passenger is on board. `hailmesh offer --off` makes a ride your last.
    #[arg(long, env = "HAILMESH_NEXT_RIDE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) next_ride: bool,
    /// Charge by the car's taximeter, so that the tariff gives only an estimate. Only riders who allow that get the car.
    #[arg(long, env = "HAILMESH_TAXIMETER", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) taximeter: bool,
    /// Take the car's position from gpsd; without a value, from 127.0.0.1:2947. Without a fix, no ride is offered.
    #[arg(long, value_name = "HOST:PORT", env = "HAILMESH_GPSD", num_args = 0..=1, default_missing_value = "127.0.0.1", value_parser = gpsd, conflicts_with_all = ["at", "route"])]
    pub(crate) gpsd: Option<String>,
    #[command(flatten)]
    pub(crate) heading: HeadingArgs,
}

/// Where a driver is going.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct HeadingArgs {
    /// A destination filter: take only rides that bring you nearer to this place, until you arrive or for two hours.
    /// The place is LAT,LON, home, work, or a name on the map. `off` ends that.
    #[arg(long, value_name = "PLACE", env = "HAILMESH_HEADING", allow_hyphen_values = true, value_parser = goal)]
    pub(crate) heading: Option<Goal>,
    /// Go offline when the heading ends by itself.
    #[arg(long, env = "HAILMESH_THEN_OFFLINE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new(), requires = "heading")]
    pub(crate) then_offline: bool,
}

/// The value of `--heading`.
#[derive(Debug, Clone)]
pub(crate) enum Goal {
    Off,
    At(Spot),
}

fn goal(text: &str) -> Result<Goal, String> {
    if text.trim().eq_ignore_ascii_case("off") { Ok(Goal::Off) } else { spot(text).map(Goal::At) }
}

fn gpsd(text: &str) -> Result<String, String> {
    let text = text.trim();
    let has_port = text.contains(':') && !text.ends_with(']');
    let (host, port) = match text.rsplit_once(':').filter(|_| has_port) {
        Some((host, port)) => (host, port.parse().unwrap_or(0)),
        None => (text, GPSD_PORT),
    };
    let is_name = !host.is_empty() && host.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c));
    let address = format!("{host}:{port}");
    if port > 0 && (is_name || address.parse::<std::net::SocketAddr>().is_ok()) {
        return Ok(address);
    }
    Err("expected a host and perhaps a port, such as 127.0.0.1:2947 or [::1]:2947".to_owned())
}
