//! `hailmesh export` and `hailmesh erase`.

use std::path::PathBuf;
use std::time::Duration;

use clap::builder::FalseyValueParser;
use clap::{ArgAction, ArgGroup, Args};
use jiff::civil::Date;

use super::fleet::FleetCarArg;
use super::statement::day;

/// `hailmesh export`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ExportArgs {
    /// File to write it to (mode 0600). Default: stdout.
    #[arg(long, value_name = "FILE", env = "HAILMESH_EXPORT_OUT")]
    pub out: Option<PathBuf>,
    /// Leave out places, names, phones, notes, vehicles and order keys.
    #[arg(long, env = "HAILMESH_ANONYMOUS", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub anonymous: bool,
    /// The first day, YYYY-MM-DD, in the time zone of the driver or the co-op, or else of this machine. Default: the
    /// day of the first ride.
    #[arg(long, value_name = "DATE", env = "HAILMESH_EXPORT_FROM", value_parser = day)]
    pub from: Option<Date>,
    /// The last day, which is included. Default: today.
    #[arg(long, value_name = "DATE", env = "HAILMESH_EXPORT_TO", value_parser = day)]
    pub to: Option<Date>,
    #[command(flatten)]
    pub(crate) fleet: FleetCarArg,
}

/// `hailmesh erase`.
#[derive(Debug, Clone, Args)]
#[command(group = ArgGroup::new("rides").required(true))]
pub(crate) struct EraseArgs {
    /// One ride: its name (amber-otter) or id, or the beginning of either.
    #[arg(value_name = "RIDE", group = "rides")]
    pub ride: Option<String>,
    /// The rides that ended at least this long ago: 30d.
    #[arg(long, value_name = "SPAN", env = "HAILMESH_ERASE_OLDER_THAN", group = "rides", value_parser = humantime::parse_duration)]
    pub older_than: Option<Duration>,
    /// All rides that have ended.
    #[arg(long, env = "HAILMESH_ERASE_ALL", group = "rides", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub all: bool,
    #[command(flatten)]
    pub(crate) fleet: FleetCarArg,
}
