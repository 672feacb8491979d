//! The flags for fares by a taximeter.

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args};

/// A rider's consent.
#[derive(Debug, Clone, Copy, Default, Args)]
pub(crate) struct ConsentArgs {
    /// Also take cars that charge by their taximeter. Their fare is only an estimate.
    #[arg(long, env = "HAILMESH_ALLOW_TAXIMETER", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) allow_taximeter: bool,
}

/// What a driver reads from its taximeter.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct ReadingArgs {
    /// The sum that your taximeter shows, with the waiting and without tolls: 14.30.
    #[arg(long, value_name = "MONEY", env = "HAILMESH_METER")]
    pub(crate) meter: Option<String>,
    /// The sum is right, although it is over twice the estimate or the fare, or under half of it.
    #[arg(long, env = "HAILMESH_METER_SURE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) sure: bool,
}
