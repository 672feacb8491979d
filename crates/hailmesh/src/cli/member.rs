//! What riders and drivers do in a co-op.

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args, Subcommand};
use hailmesh_coop::Link;
use hailmesh_types::{Class, PublicKey};

use super::trip::RequestArgs;
use super::{RideIdArg, class};

/// `hailmesh join`.
#[derive(Debug, Clone, Args)]
pub(crate) struct JoinArgs {
    /// The link on the co-op's poster, 'https://HOST/#KEY'.
    #[arg(required_unless_present = "leave")]
    pub link: Option<Link>,
    /// Leave the co-op instead. Rides, receipts and the map stay.
    #[arg(long, env = "HAILMESH_JOIN_LEAVE", conflicts_with = "link", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub leave: bool,
}

/// `hailmesh enrol`.
#[derive(Debug, Clone, Args)]
pub(crate) struct EnrolArgs {
    /// Your name, as riders will see it.
    #[arg(long, env = "HAILMESH_ENROL_NAME", hide_env_values = true)]
    pub name: String,
    /// The number of your driving licence.
    #[arg(long, value_name = "NUMBER", env = "HAILMESH_ENROL_LICENCE", hide_env_values = true)]
    pub licence: String,
    /// The number plate.
    #[arg(long, env = "HAILMESH_ENROL_PLATE", hide_env_values = true)]
    pub plate: String,
    /// The model of the vehicle.
    #[arg(long, env = "HAILMESH_ENROL_MODEL", default_value = "", hide_default_value = true)]
    pub model: String,
    /// Its colour.
    #[arg(long, env = "HAILMESH_ENROL_COLOUR", default_value = "", hide_default_value = true)]
    pub colour: String,
    /// Its class [default: the co-op's usual one].
    #[arg(long, env = "HAILMESH_CLASS", value_parser = class)]
    pub class: Option<Class>,
    /// Wait until the staff have decided.
    #[arg(long, env = "HAILMESH_ENROL_WAIT", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub wait: bool,
}

/// `hailmesh member`.
#[derive(Debug, Clone, Args)]
pub(crate) struct MemberArgs {
    /// Ask the co-op for news first.
    #[arg(long, env = "HAILMESH_MEMBER_REFRESH", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub refresh: bool,
}

/// `hailmesh drivers`.
#[derive(Debug, Clone, Args)]
pub(crate) struct DriversArgs {
    /// What to change. Default: print the list.
    #[command(subcommand)]
    pub action: Option<DriversAction>,
}

/// What a rider thinks of a driver.
#[derive(Debug, Clone, Subcommand)]
pub(crate) enum DriversAction {
    /// Ask this driver first, if it costs at most 5 min more than the best car.
    Favourite(DriverArg),
    /// Never ask this driver.
    Block(DriverArg),
    /// Treat this driver like any other.
    Forget(DriverArg),
}

/// A member.
#[derive(Debug, Clone, Args)]
pub(crate) struct DriverArg {
    /// Its key, as `hailmesh ride show` prints it, or the link on its sticker.
    #[arg(value_parser = member)]
    pub key: PublicKey,
}

/// `hailmesh ride hail`.
#[derive(Debug, Clone, Args)]
pub(crate) struct HailArgs {
    /// The link on the sticker in the car, or the member's key.
    #[arg(value_parser = member, conflicts_with = "driver")]
    pub sticker: PublicKey,
    /// The ride.
    #[command(flatten)]
    pub request: RequestArgs,
    #[command(flatten)]
    pub(crate) stops: super::itinerary::StopArgs,
    #[command(flatten)]
    pub(crate) consent: super::taximeter::ConsentArgs,
}

/// `hailmesh ride complain`.
#[derive(Debug, Clone, Args)]
#[command(allow_missing_positional = true)]
pub(crate) struct ComplainArgs {
    /// The ride.
    #[command(flatten)]
    pub ride: RideIdArg,
    /// What has happened, at most 2,000 characters.
    pub text: String,
    /// How the co-op can reach you.
    #[arg(
        long,
        env = "HAILMESH_COMPLAIN_CONTACT",
        default_value = "",
        hide_default_value = true,
        hide_env_values = true
    )]
    pub contact: String,
}

fn member(text: &str) -> Result<PublicKey, &'static str> {
    let key = text.trim().parse().ok().or_else(|| text.parse::<Link>().ok()?.hail);
    key.ok_or("expected a key of 64 hexadecimal digits, or the whole link of a sticker in quotes")
}
