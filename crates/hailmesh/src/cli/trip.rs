//! `hailmesh ride request` and `hailmesh quote`.

use std::fmt;
use std::time::Duration;

use clap::Args;
use hailmesh_types::Class;

use super::class;
use super::place::{Spot, spot};

/// The ride that a user wants.
#[derive(Debug, Clone, Args)]
pub(crate) struct TripArgs {
    /// The pickup: a position in degrees, a name on the map of your town, or home or work. Default: you
    /// are asked for both places, because other users of this machine can read the arguments of a command.
    #[arg(long, value_name = "PLACE", env = "HAILMESH_FROM", hide_env_values = true, allow_hyphen_values = true, value_parser = spot)]
    pub from: Option<Spot>,
    /// The destination. Default: none, and the fare is metered.
    #[arg(long, value_name = "PLACE", env = "HAILMESH_TO", hide_env_values = true, allow_hyphen_values = true, value_parser = spot)]
    pub to: Option<Spot>,
    /// The longest time to the pickup, 1 min to 2 h [default: 30 min, policy.pickup_max_ms].
    #[arg(long, value_name = "SPAN", env = "HAILMESH_PICKUP_WITHIN", value_parser = pickup_within)]
    pub pickup_within: Option<Duration>,
    /// Class of vehicle.
    #[arg(long, env = "HAILMESH_CLASS", value_parser = class)]
    pub class: Option<Class>,
    /// Seats needed, 1 to 16.
    #[arg(long, env = "HAILMESH_SEATS", value_parser = clap::value_parser!(u8).range(1..=16))]
    pub seats: Option<u8>,
}

/// The flags as a user types them.
impl fmt::Display for TripArgs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let flags = [
            self.from.as_ref().map(|from| format!("--from {from}")),
            self.to.as_ref().map(|to| format!("--to {to}")),
            self.pickup_within.map(|within| format!("--pickup-within {}s", within.as_secs())),
            self.class.map(|class| format!("--class {class}")),
            self.seats.map(|seats| format!("--seats {seats}")),
        ];
        f.write_str(&flags.into_iter().flatten().collect::<Vec<_>>().join(" "))
    }
}

/// `hailmesh ride request`.
#[derive(Debug, Clone, Args)]
pub(crate) struct RequestArgs {
    /// The ride.
    #[command(flatten)]
    pub trip: TripArgs,
    /// The highest fare, waiting included, that the node pays without asking you: 8.50USD,
    /// or 8.50 in the currency of the cars nearby. Default: the usual fare for such a
    /// ride.
    #[arg(long, value_name = "MONEY", env = "HAILMESH_MAX_FARE")]
    pub max_fare: Option<String>,
    /// The driver to ask first, from `hailmesh quote`; the beginning of its key is enough.
    #[arg(long, value_name = "KEY", env = "HAILMESH_DRIVER")]
    pub driver: Option<String>,
    /// How long to search, 1 s to 10 min.
    #[arg(long, value_name = "SPAN", env = "HAILMESH_WAIT", default_value = "30s", value_parser = wait)]
    pub wait: Duration,
    /// A note for the chosen driver.
    #[arg(long, env = "HAILMESH_NOTE", default_value = "", hide_env_values = true)]
    pub note: String,
    /// Key that makes a retry safe: requests with the same key give the same ride.
    #[arg(long, value_name = "KEY", env = "HAILMESH_IDEMPOTENCY_KEY")]
    pub idempotency_key: Option<String>,
}

fn wait(text: &str) -> Result<Duration, String> {
    span(text, 1..=600, "expected 1s to 10m")
}

fn pickup_within(text: &str) -> Result<Duration, String> {
    span(text, 60..=7_200, "expected 1m to 2h")
}

pub(super) fn span(
    text: &str,
    seconds: std::ops::RangeInclusive<u64>,
    allowed: &str,
) -> Result<Duration, String> {
    let found = humantime::parse_duration(text).ok();
    let (least, most) = (Duration::from_secs(*seconds.start()), Duration::from_secs(*seconds.end()));
    found.filter(|span| (least..=most).contains(span)).ok_or_else(|| allowed.to_owned())
}
