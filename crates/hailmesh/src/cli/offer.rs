//! `hailmesh offer`.

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args};
use hailmesh_types::Class;

use super::fleet::FleetCarArg;
use super::{AcceptArg, class};

/// `hailmesh offer`.
#[derive(Debug, Clone, Args)]
pub(crate) struct OfferArgs {
    /// The new prices; name only what changes: km=1.30 or base=3.00,min=0.35. Add `sure` to confirm prices that
    /// are refused as unusual.
    #[arg(long, value_name = "TARIFF", env = "HAILMESH_OFFER_TARIFF")]
    pub tariff: Option<String>,
    /// Accept requests automatically, or ask you each time. This also ends a break.
    #[arg(long, env = "HAILMESH_OFFER_ACCEPT", value_enum)]
    pub accept: Option<AcceptArg>,
    /// Seats for passengers, 1 to 16.
    #[arg(long, env = "HAILMESH_OFFER_SEATS", value_parser = clap::value_parser!(u8).range(1..=16))]
    pub seats: Option<u8>,
    /// Class of the vehicle.
    #[arg(long, env = "HAILMESH_OFFER_CLASS", value_parser = class)]
    pub class: Option<Class>,
    /// Stop offering rides. A current ride goes on, and `--accept` or a heading offers rides again.
    #[arg(long, env = "HAILMESH_OFFER_OFF", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new(), conflicts_with_all = ["tariff", "accept", "seats", "class"])]
    pub off: bool,
    /// Whether offers show only a cell of 0.7 km² where a shift begins, because you may live there. Say false if
    /// you start at a rank. It holds for later shifts, too.
    #[arg(long, value_name = "true|false", env = "HAILMESH_OFFER_HIDE_START", value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true, conflicts_with = "off")]
    pub(crate) hide_start: Option<bool>,
    #[command(flatten)]
    pub(crate) heading: super::driver::HeadingArgs,
    #[command(flatten)]
    pub(crate) fleet: FleetCarArg,
}
