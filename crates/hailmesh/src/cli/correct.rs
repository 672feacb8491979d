//! The flags of `hailmesh ride correct`, and the flag that names one of a ride's other cars.

use clap::builder::FalseyValueParser;
use clap::{ArgAction, ArgGroup, Args};

use super::RideIdArg;

/// `hailmesh ride correct`.
#[derive(Debug, Clone, Args)]
#[command(group = ArgGroup::new("what").args(["total", "no_ride", "paid", "refunded"]).required(true).multiple(true))]
#[command(group = ArgGroup::new("moved").args(["paid", "refunded"]))]
pub(crate) struct CorrectArgs {
    #[command(flatten)]
    pub(crate) ride: RideIdArg,
    /// What the ride really costs, with tolls and without a tip: 18.30.
    #[arg(long, value_name = "SUM", env = "HAILMESH_CORRECT_TOTAL")]
    pub(crate) total: Option<String>,
    /// The part of the total that is for tolls and other additions [default: as billed].
    #[arg(long, value_name = "SUM", env = "HAILMESH_CORRECT_EXTRA", requires = "total")]
    pub(crate) extra: Option<String>,
    /// The passenger never rode in this car. Nothing is owed then, unless --total names a fee.
    #[arg(long, env = "HAILMESH_CORRECT_NO_RIDE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) no_ride: bool,
    /// The ride took place, although the total is no more than its fee for cancelling or not coming.
    #[arg(long, env = "HAILMESH_CORRECT_TOOK_PLACE", requires = "total", conflicts_with = "no_ride", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) took_place: bool,
    /// As the driver, all that you have really received. 0 says that nothing is paid.
    #[arg(long, value_name = "SUM", env = "HAILMESH_CORRECT_PAID")]
    pub(crate) paid: Option<String>,
    /// As the driver, all that you have really given back.
    #[arg(long, value_name = "SUM", env = "HAILMESH_CORRECT_REFUNDED")]
    pub(crate) refunded: Option<String>,
    /// How that money has changed hands [default: as recorded].
    #[arg(long, env = "HAILMESH_CORRECT_METHOD", requires = "moved", value_parser = super::notes::METHODS)]
    pub(crate) method: Option<String>,
    /// The sum is right, although it is over twice the present one or under half of it.
    #[arg(long, env = "HAILMESH_CORRECT_SURE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) sure: bool,
    #[command(flatten)]
    pub(crate) car: CarArg,
}

/// One of a ride's other cars.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct CarArg {
    /// As the rider, mean another car of this ride: its plate, or the name that `hailmesh ride show` gives it.
    #[arg(long, value_name = "CAR", env = "HAILMESH_RIDE_CAR", hide_env_values = true)]
    pub(crate) car: Option<String>,
}
