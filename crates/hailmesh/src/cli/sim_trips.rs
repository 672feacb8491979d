//! The flags of `hailmesh sim run` for a user's own trips.

use std::path::PathBuf;

use clap::{Args, ValueEnum};
use hailmesh_sim::scenario::{DateOrder, Days, TRIP_COLUMNS, TripFormat};

/// A user's own trips.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Your own trips")]
pub(crate) struct TripArgs {
    /// The roads for a trip file: a .map, a .osm.pbf or .osm file, or a folder with nodes.csv and edges.csv.
    #[arg(long, value_name = "FILE", env = "HAILMESH_SIM_MAP")]
    pub(crate) map: Option<PathBuf>,
    /// A table of cars with lat, lon and perhaps vehicle_id and seats. Without it, --fleet places the cars.
    #[arg(long, value_name = "FILE", env = "HAILMESH_SIM_CARS")]
    pub(crate) cars: Option<PathBuf>,
    /// Name a column that is not recognised: t_s=Abfahrt. Repeat it for others.
    #[arg(long, value_name = "COLUMN=NAME", env = "HAILMESH_SIM_COLUMN", value_delimiter = ';', value_parser = column)]
    pub(crate) column: Vec<(String, String)>,
    /// How to read 3/4/2026, if no date of the file shows it.
    #[arg(long, value_name = "ORDER", env = "HAILMESH_SIM_DATE_ORDER", value_enum)]
    pub(crate) date_order: Option<Order>,
    /// Run only these days: 2026-03-02, or 2026-03-02..2026-03-08. Without it all, or the busiest 30 of over a year.
    #[arg(long, value_name = "FIRST..LAST", env = "HAILMESH_SIM_DAYS")]
    pub(crate) days: Option<Days>,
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
        format.days = self.days;
        format
    }

    /// The flags that were given, with their values.
    pub(crate) fn given(&self) -> Vec<(&'static str, String)> {
        let files = [("map", &self.map), ("cars", &self.cars)];
        let files =
            files.into_iter().filter_map(|(flag, file)| Some((flag, file.as_ref()?.display().to_string())));
        let columns = self.column.iter().map(|(column, name)| ("column", format!("{column}={name}")));
        let order = self.date_order.and_then(|order| order.to_possible_value());
        let order = order.map(|order| ("date-order", order.get_name().to_owned()));
        let days = self.days.map(|days| ("days", days.to_string()));
        files.chain(columns).chain(order).chain(days).collect()
    }
}

fn column(text: &str) -> Result<(String, String), String> {
    let (column, name) = text.split_once('=').unwrap_or_default();
    let column = column.trim().replace('-', "_");
    let column = if column == "time" { "t_s".to_owned() } else { column };
    if TRIP_COLUMNS.contains(&column.as_str()) && !name.trim().is_empty() {
        Ok((column, name.trim().to_owned()))
    } else {
        Err(format!("expected COLUMN=NAME with one of {}", TRIP_COLUMNS.join(", ")))
    }
}
