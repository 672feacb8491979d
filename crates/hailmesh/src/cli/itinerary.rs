//! Stops, changes on the way, and rides for later or for someone else.

use std::fmt;

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args};
use hailmesh_office::PickupTime;

use super::RideIdArg;
use super::place::{Spot, spot};

/// The stops of a quote or a request.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct StopArgs {
    /// A stop on the way; up to three, in their order.
    #[arg(long, value_name = "PLACE", env = "HAILMESH_VIA", hide_env_values = true, allow_hyphen_values = true, value_parser = spot)]
    pub(crate) via: Vec<Spot>,
    /// Go back to the pickup afterwards. The destination counts as a stop then.
    #[arg(long = "return", env = "HAILMESH_RETURN", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) returns: bool,
}

/// The flags as a user types them, each after a space.
impl fmt::Display for StopArgs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.via.iter().try_for_each(|stop| write!(f, " --via {stop}"))?;
        f.write_str(if self.returns { " --return" } else { "" })
    }
}

/// The flags of `hailmesh ride request` beside those that it shares with `hailmesh ride hail`.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct OrderArgs {
    #[command(flatten)]
    pub(crate) stops: StopArgs,
    /// Book at your co-op's desk, 30 minutes to 30 days ahead, by the town's clocks: 05:00, "tomorrow 05:00",
    /// "2027-03-28 05:00", 2027-03-28T05:00+01:00 or +45m. The co-op reads the booking, and erases it 30 days after
    /// its end.
    #[arg(long, value_name = "TIME", env = "HAILMESH_PICKUP_AT", conflicts_with_all = ["driver", "pickup_within"])]
    pub(crate) pickup_at: Option<PickupTime>,
    #[command(flatten)]
    pub(crate) person: PassengerArgs,
    #[command(flatten)]
    pub(crate) consent: super::taximeter::ConsentArgs,
}

/// Who rides, if not the user.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct PassengerArgs {
    /// The ride is for this person. The driver gets that name instead of yours, and you a text to pass on.
    #[arg(long, value_name = "NAME", env = "HAILMESH_PASSENGER", hide_env_values = true)]
    pub(crate) passenger: Option<String>,
    /// The passenger's number, for the driver.
    #[arg(
        long,
        value_name = "NUMBER",
        env = "HAILMESH_PASSENGER_PHONE",
        hide_env_values = true,
        requires = "passenger",
        value_parser = phone_number
    )]
    pub(crate) passenger_phone: Option<String>,
    /// Whether the driver may offer a back-to-back trip (a next ride) during this one, which tells others roughly where it ends [default: the
    /// node's preference, or false without one; false for a booking].
    #[arg(long, value_name = "BOOL", env = "HAILMESH_ALLOW_NEXT_RIDE", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    pub(crate) allow_next_ride: Option<bool>,
}

/// Change the destination or the stops after boarding. You sign the new total, and the driver accepts or declines.
#[derive(Debug, Args)]
pub(crate) struct ChangeArgs {
    #[command(flatten)]
    pub(crate) ride: RideIdArg,
    /// The new destination.
    #[arg(long, value_name = "PLACE", env = "HAILMESH_CHANGE_TO", hide_env_values = true, allow_hyphen_values = true, value_parser = spot)]
    pub(crate) to: Option<Spot>,
    /// A stop; up to three, in their order. They replace the stops that are still ahead.
    #[arg(long, value_name = "PLACE", env = "HAILMESH_CHANGE_VIA", hide_env_values = true, allow_hyphen_values = true, value_parser = spot)]
    pub(crate) via: Vec<Spot>,
    /// Leave out the stops that are still ahead.
    #[arg(long, env = "HAILMESH_CHANGE_DIRECT", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new(), conflicts_with = "via")]
    pub(crate) direct: bool,
    /// The highest new total that you sign: 12.40USD. Default: you are asked.
    #[arg(long, value_name = "MONEY", env = "HAILMESH_CHANGE_TOTAL")]
    pub(crate) total: Option<String>,
}

/// Say that the next stop is passed. A node that knows the car's position sees that by itself.
#[derive(Debug, Args)]
pub(crate) struct ContinueArgs {
    #[command(flatten)]
    pub(crate) ride: RideIdArg,
    /// How many stops are passed, to correct a mistake.
    #[arg(long, value_name = "N", env = "HAILMESH_PASSED")]
    pub(crate) passed: Option<u8>,
}

/// Print the text for a passenger: plate, fare, boarding code and live link.
#[derive(Debug, Args)]
pub(crate) struct PassengerTextArgs {
    #[command(flatten)]
    pub(crate) ride: RideIdArg,
}

fn phone_number(text: &str) -> Result<String, &'static str> {
    hailmesh_wire::PhoneNumber::from_text(text)
        .map(|_| text.to_owned())
        .ok_or("expected 6 to 15 digits, perhaps after +")
}
