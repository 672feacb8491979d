//! `hailmesh app` and `hailmesh map`.

use std::collections::BTreeSet;
use std::path::PathBuf;

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args, Subcommand, ValueEnum};
use hailmesh_roads::Rights;
use hailmesh_roads::times::DaysOff;
use jiff::tz::TimeZone;

use super::place::{Spot, spot};
use super::sim_trips::{Order, Unit, column};

/// `hailmesh app`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "A node that this command starts also takes the node options of `hailmesh rider --help`."
)]
pub(crate) struct AppArgs {
    /// Open the side of the driver.
    #[arg(long, env = "HAILMESH_DRIVE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub drive: bool,
    /// Only print the link, which signs one browser in. A node must run.
    #[arg(long, env = "HAILMESH_PRINT", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub print: bool,
    /// Print a link for your phone, and its QR code. The node needs an address with a
    /// certificate: app.url, app.cert and app.key in its configuration.
    #[arg(long, env = "HAILMESH_PHONE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub phone: bool,
}

/// A place that the node keeps for its user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Kept {
    /// Where the user lives.
    Home,
    /// Where the user works.
    Work,
}

/// What to do with the map.
#[derive(Debug, Subcommand)]
pub(crate) enum MapCommand {
    /// Keep a place as `home` or `work`, for `--from home` and the app.
    Save {
        /// The name to keep it under.
        name: Kept,
        /// The place: a name on the map, a position in degrees, or the link of another map.
        #[arg(value_name = "PLACE", allow_hyphen_values = true, value_parser = spot)]
        place: Spot,
    },
    /// Make the map of a town from an extract of OpenStreetMap. Running nodes use it at once.
    Import {
        /// The extract, such as helsinki.osm.pbf, or the .osm file that openstreetmap.org exports. Sites such as
        /// download.geofabrik.de and extract.bbbike.org have larger ones.
        #[arg(value_name = "TOWN.osm.pbf")]
        extract: PathBuf,
        /// Typical speeds of streets, as OSRM reads them: lines of FROM,TO,KM/H, where FROM and TO are the
        /// ids of neighbouring points in OpenStreetMap.
        #[arg(long, value_name = "FILE", env = "HAILMESH_MAP_SPEEDS")]
        speeds: Option<PathBuf>,
        /// Where to write the map [default: town.map in the data folder of the user, or in --home].
        #[arg(long, value_name = "FILE", env = "HAILMESH_MAP_OUT")]
        out: Option<PathBuf>,
        #[command(flatten)]
        rights: RightsArgs,
        #[command(flatten)]
        times: Box<TimesArgs>,
    },
    /// Write the map as one compact file to pass on. A node reads it in place of town.map.
    Pack {
        /// The file to write.
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
}

/// The flags of `hailmesh map import` that open further roads.
#[derive(Debug, Clone, Copy, Default, Args)]
pub(crate) struct RightsArgs {
    /// The cars are licensed taxis: route them through the bus lanes that are open to taxis.
    #[arg(long, env = "HAILMESH_MAP_TAXIS", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    taxis: bool,
    /// Route motorbikes over motorways, where the law of the country allows it.
    #[arg(long, env = "HAILMESH_MAP_MOTORBIKES_ON_MOTORWAYS", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    motorbikes_on_motorways: bool,
}

impl RightsArgs {
    pub(crate) fn rights(self) -> Rights {
        let mut rights = Rights::default();
        rights.taxis = self.taxis;
        rights.motorbikes_on_motorways = self.motorbikes_on_motorways;
        rights
    }
}

/// The flags of `hailmesh map import` that teach a map its town's times.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Recorded times")]
pub(crate) struct TimesArgs {
    /// Fit the map's driving times to these trips: a table as for `sim run`, with a duration or an arrival time.
    #[arg(long, value_name = "FILE", env = "HAILMESH_MAP_TRIPS")]
    pub(crate) trips: Option<PathBuf>,
    /// Drop the fit of the earlier map, which an import without --trips keeps.
    #[arg(long, env = "HAILMESH_MAP_PLAIN", conflicts_with = "trips")]
    pub(crate) plain: bool,
    /// The town's time zone, such as Europe/Lisbon. Default: that of this machine, if it fits the town and is not UTC.
    #[arg(long, value_name = "ZONE", env = "HAILMESH_MAP_TIME_ZONE", value_parser = super::sim_trips::time_zone, requires = "trips")]
    pub(crate) time_zone: Option<TimeZone>,
    /// The town's days off, such as fri or fri,sat. Default: Saturday and Sunday unless the trips clearly show others.
    #[arg(long, value_name = "DAYS", env = "HAILMESH_MAP_DAYS_OFF", value_parser = days_off, requires = "trips")]
    pub(crate) days_off: Option<DaysOff>,
    /// Read this sheet of a workbook. Repeat it for others. Default: all visible sheets with trips.
    #[arg(long, value_name = "NAME", env = "HAILMESH_MAP_SHEET", requires = "trips")]
    pub(crate) sheet: Vec<String>,
    /// Name a column that is not recognised: duration=Dauer. Repeat it for others.
    #[arg(long, value_name = "COLUMN=NAME", env = "HAILMESH_MAP_COLUMN", value_delimiter = ';', value_parser = column, requires = "trips")]
    pub(crate) column: Vec<(String, String)>,
    /// How to read 3/4/2026, if no date of the file shows it.
    #[arg(long, value_name = "ORDER", env = "HAILMESH_MAP_DATE_ORDER", value_enum, requires = "trips")]
    pub(crate) date_order: Option<Order>,
    /// The unit of plain numbers in the column of times. Default: guessed from the numbers.
    #[arg(long, value_name = "UNIT", env = "HAILMESH_MAP_TIME_UNIT", value_enum, requires = "trips")]
    pub(crate) time_unit: Option<Unit>,
}

/// The days of the week, in the order of [`DaysOff`].
pub(crate) const WEEKDAYS: [&str; 7] =
    ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];

/// Reads weekdays, of which three letters suffice.
fn days_off(text: &str) -> Result<DaysOff, &'static str> {
    let weekday = |letters: &str| {
        let begins = |name: &&str| letters.len() >= 3 && name.to_lowercase().starts_with(letters);
        WEEKDAYS.iter().position(begins)
    };
    let text = text.to_lowercase();
    let days: Option<BTreeSet<usize>> =
        text.split([',', ' ']).filter(|day| !day.is_empty()).map(weekday).collect();
    days.and_then(|days| DaysOff::all().find(|off| off.weekdays().map(usize::from).eq(days.iter().copied())))
        .ok_or("expected days out of mon, tue, wed, thu, fri, sat and sun, such as fri,sat")
}
