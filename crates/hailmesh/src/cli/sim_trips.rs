//! The flags of `hailmesh sim run` for a user's own trips.

use std::path::PathBuf;

use clap::{Args, ValueEnum};
use hailmesh_sim_tools::report::ServiceLevel;
use hailmesh_sim_tools::trip_files::{DateOrder, Days, RECORD_COLUMNS, TRIP_COLUMNS, TimeUnit, TripFormat};
use jiff::fmt::temporal::{DateTimeParser, DateTimePrinter};
use jiff::tz::TimeZone;

/// A user's own trips.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Your own trips")]
pub(crate) struct TripArgs {
    /// The roads for a trip file: a .map, a .osm.pbf or .osm file, or a folder with nodes.csv and edges.csv.
    #[arg(long, value_name = "FILE", env = "HAILMESH_SIM_MAP")]
    pub(crate) map: Option<PathBuf>,
    /// A table of cars with lat, lon and perhaps vehicle_id, seats, shift_start and shift_end.
    #[arg(long, value_name = "FILE", env = "HAILMESH_SIM_CARS")]
    pub(crate) cars: Option<PathBuf>,
    /// Name a column that is not recognised: t_s=Abfahrt. Repeat it for others. passengers= turns a column off.
    #[arg(long, value_name = "COLUMN=NAME", env = "HAILMESH_SIM_COLUMN", value_delimiter = ';', value_parser = column)]
    pub(crate) column: Vec<(String, String)>,
    /// Read this sheet of a workbook. Repeat it for others. Default: all visible sheets with trips.
    #[arg(long, value_name = "NAME", env = "HAILMESH_SIM_SHEET")]
    pub(crate) sheet: Vec<String>,
    /// The town's time zone, for a file whose times are in UTC: Europe/Lisbon, or +02:00.
    #[arg(long, value_name = "ZONE", env = "HAILMESH_SIM_TIME_ZONE", value_parser = time_zone, allow_hyphen_values = true)]
    pub(crate) time_zone: Option<TimeZone>,
    /// How to read 3/4/2026, if no date of the file shows it.
    #[arg(long, value_name = "ORDER", env = "HAILMESH_SIM_DATE_ORDER", value_enum)]
    pub(crate) date_order: Option<Order>,
    /// Run only these days: 2026-03-02, or 2026-03-02..2026-03-08. Default: all days, or the busiest 30
    /// if the file spans more than a year.
    #[arg(long, value_name = "FIRST..LAST", env = "HAILMESH_SIM_DAYS")]
    pub(crate) days: Option<Days>,
    /// The unit of plain numbers in the column of times; `clock` reads 0802 as 08:02. Default: guessed from the numbers.
    #[arg(long, value_name = "UNIT", env = "HAILMESH_SIM_TIME_UNIT", value_enum)]
    pub(crate) time_unit: Option<Unit>,
    /// What cars do between rides: `return` to where the latest trips began, `stay` where they are, or drive to a
    /// `fixed` stand, which is their place in --cars or is chosen from all trips. Default: `return` for a trip file,
    /// otherwise `stay`.
    #[arg(long, value_name = "RULE", env = "HAILMESH_SIM_IDLE_CARS", value_enum)]
    pub(crate) idle_cars: Option<IdleCars>,
    /// The share of customers to pick up within a time. A trip file without --fleet or --cars gets the smallest
    /// fleet that does so. Default: 95%,15m.
    #[arg(long, value_name = "SHARE,SPAN", env = "HAILMESH_SIM_SERVICE", value_parser = service)]
    pub(crate) service: Option<ServiceLevel>,
}

/// What cars do between rides.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum IdleCars {
    /// Drive back to where the latest trips began.
    Return,
    /// Wait where the last ride ended.
    Stay,
    /// Drive back to the car's own stand: its place in --cars, or one that is chosen from all trips.
    Fixed,
}

/// What a number in a column of times counts.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Unit {
    Seconds,
    Minutes,
    Hours,
    Days,
    /// 0802 is 08:02.
    Clock,
}

/// The order in a date.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Order {
    DayFirst,
    MonthFirst,
}

impl TripArgs {
    pub(crate) fn format(&self) -> TripFormat {
        let mut format = TripFormat::default();
        format.columns.clone_from(&self.column);
        format.date_order = self.date_order.map(|order| match order {
            Order::DayFirst => DateOrder::DayFirst,
            Order::MonthFirst => DateOrder::MonthFirst,
        });
        format.sheets.clone_from(&self.sheet);
        format.time_zone.clone_from(&self.time_zone);
        format.days = self.days;
        format.time_unit = self.time_unit.map(|unit| match unit {
            Unit::Seconds => TimeUnit::Seconds,
            Unit::Minutes => TimeUnit::Minutes,
            Unit::Hours => TimeUnit::Hours,
            Unit::Days => TimeUnit::Days,
            Unit::Clock => TimeUnit::Clock,
        });
        format
    }

    /// The flags that were given, with their values.
    pub(crate) fn given(&self) -> Vec<(&'static str, String)> {
        let files = [("map", &self.map), ("cars", &self.cars)];
        let files =
            files.into_iter().filter_map(|(flag, file)| Some((flag, file.as_ref()?.display().to_string())));
        let columns = self.column.iter().map(|(column, name)| ("column", format!("{column}={name}")));
        let others = [
            ("date-order", name(self.date_order)),
            ("days", self.days.map(|days| days.to_string())),
            (
                "time-zone",
                self.time_zone
                    .as_ref()
                    .and_then(|zone| DateTimePrinter::new().time_zone_to_string(zone).ok()),
            ),
            ("time-unit", name(self.time_unit)),
            ("idle-cars", name(self.idle_cars)),
            ("service", self.service.map(|level| format!("{},{}s", level.share, level.within_s))),
        ];
        files
            .chain(columns)
            .chain(self.sheet.iter().map(|name| ("sheet", name.clone())))
            .chain(others.into_iter().filter_map(|(flag, value)| Some((flag, value?))))
            .collect()
    }
}

fn name(value: Option<impl ValueEnum>) -> Option<String> {
    Some(value?.to_possible_value()?.get_name().to_owned())
}

pub(super) fn time_zone(text: &str) -> Result<TimeZone, &'static str> {
    // In the notation of POSIX, UTC+2 would lie west of Greenwich.
    let offset = text.strip_prefix("UTC").unwrap_or(text);
    let hours = offset.parse().ok().and_then(|hours| jiff::tz::Offset::from_hours(hours).ok());
    let fixed =
        || DateTimeParser::new().parse_time_zone(offset).ok().filter(|_| offset.starts_with(['+', '-']));
    hours
        .map(TimeZone::fixed)
        .or_else(fixed)
        .or_else(|| TimeZone::get(text).ok())
        .ok_or("expected a zone such as Europe/Lisbon, or +02:00")
}

fn service(text: &str) -> Result<ServiceLevel, &'static str> {
    const EXPECTED: &str = "expected a share above 0 and a time of 1s to 24h, such as 95%,15m";
    let (share, span) = text.split_once(',').ok_or(EXPECTED)?;
    let span = super::sim::span_ms(span, 1_000..=86_400_000).filter(|(least, most)| least == most);
    let mut level = ServiceLevel::default();
    level.share = super::sim::share(share).ok().filter(|share| *share > 0.0).ok_or(EXPECTED)?;
    level.within_s = span.ok_or(EXPECTED)?.0 / 1_000;
    Ok(level)
}

pub(super) fn column(text: &str) -> Result<(String, String), String> {
    let (column, name) = text.split_once('=').unwrap_or_default();
    let column = column.trim().replace('-', "_");
    let column = if column == "time" { "t_s".to_owned() } else { column };
    let all = [&TRIP_COLUMNS, RECORD_COLUMNS].concat();
    if all.contains(&column.as_str()) {
        Ok((column, name.trim().to_owned()))
    } else {
        Err(format!("expected COLUMN=NAME with one of {}", all.join(", ")))
    }
}
