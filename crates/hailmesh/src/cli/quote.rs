//! The flags of `hailmesh quote`.

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args};

use super::itinerary::StopArgs;
use super::trip::TripArgs;

/// A ride, and whether cars are dialled.
#[derive(Debug, Args)]
pub(crate) struct QuoteArgs {
    #[command(flatten)]
    pub(crate) trip: TripArgs,
    #[command(flatten)]
    pub(crate) stops: StopArgs,
    /// Stay connected to the three best cars for a minute, so that an order is agreed sooner. Their drivers learn no
    /// place, and no phone rings.
    #[arg(long, env = "HAILMESH_QUOTE_PROBE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) probe: bool,
    /// List cars that charge by their taximeter also with --json. The table always has them.
    #[arg(long, env = "HAILMESH_ALLOW_TAXIMETER", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) allow_taximeter: bool,
}
