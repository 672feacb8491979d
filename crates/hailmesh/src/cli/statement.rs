//! `hailmesh statement`.

use std::path::PathBuf;

use clap::Args;
use jiff::civil::Date;

use super::fleet::FleetCarArg;

/// `hailmesh statement`.
#[derive(Debug, Clone, Args)]
pub(crate) struct StatementArgs {
    /// The first day, YYYY-MM-DD. Default: the first day of the month of --to, or of last month if --to is
    /// not given either.
    #[arg(long, value_name = "DATE", env = "HAILMESH_STATEMENT_FROM", value_parser = day)]
    pub from: Option<Date>,
    /// The last day, which is included; with --from alone, today.
    #[arg(long, value_name = "DATE", env = "HAILMESH_STATEMENT_TO", value_parser = day)]
    pub to: Option<Date>,
    /// File to write it to (mode 0600). For a whole fleet, a name that ends in .xlsx gives a workbook. Default: stdout.
    #[arg(long, value_name = "FILE", env = "HAILMESH_STATEMENT_OUT")]
    pub out: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) fleet: FleetCarArg,
}

pub(super) fn day(text: &str) -> Result<Date, &'static str> {
    let day = Date::strptime("%Y-%m-%d", text).ok().filter(|day| (1970..=2099).contains(&day.year()));
    day.ok_or("expected a day of the years 1970 to 2099, such as 2026-03-31")
}
