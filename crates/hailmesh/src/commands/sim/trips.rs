//! Opens a user's own trips, cars and roads.

use std::fs::{self, File};
use std::io::{BufRead as _, BufReader, Read};
use std::path::Path;

use hailmesh_node::config::expand_home;
use hailmesh_node::home::{MAP_FILE, open_within};
use hailmesh_region::{Draft, Region};
use hailmesh_roads::{Network, Rights, Speeds};
use hailmesh_sim::Roads;
use hailmesh_sim::city::Settings;
use hailmesh_sim::scenario::{EDGES, NODES, REQUESTS, RoadReading, ScenarioError, TABLE_LIMIT, VEHICLES};
use hailmesh_sim_tools::trip_files::{Reading, RecordedTrips, TableFile};
use hailmesh_types::GeoPoint;
use tokio::runtime::Handle;

use super::wanted::{GRID, Wanted, bad};
use crate::cli::sim_trips::TripArgs;
use crate::exit::{Exit, Failure};
use crate::output::{file, one_line};
use crate::workbook;

fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension().is_some_and(|own| extensions.iter().any(|extension| own.eq_ignore_ascii_case(extension)))
}

/// Whether a scenario's name is that of a table of trips.
pub(super) fn is_trip_file(name: &str, flags: &TripArgs) -> bool {
    let path = expand_home(Path::new(name));
    let is_other = name == GRID || path.is_dir() || has_extension(&path, &["toml", "map"]);
    !is_other
        && (flags.map.is_some()
            || has_extension(&path, &["csv", "tsv", "txt", "xlsx", "xlsm", "xlsb", "xls", "ods"]))
}

fn open(path: &Path) -> Result<TableFile<'static>, Failure> {
    file::protect(path);
    let name = one_line(&path.to_string_lossy()).into_owned();
    let refuse = |why: String| Failure::new(Exit::BadConfig, format!("{name}: {why}"));
    let mut reader =
        BufReader::new(open_within(path, TABLE_LIMIT).map_err(|error| refuse(error.to_string()))?);
    if !reader.fill_buf().is_ok_and(workbook::is_workbook) {
        return Ok(TableFile::csv(&name, reader));
    }
    Ok(TableFile::workbook(&name, workbook::sheets(reader).map_err(|error| refuse(error.to_string()))?))
}

fn open_in(folder: &Path, file: &str) -> Result<TableFile<'static>, Failure> {
    open(&folder.join(file)).map_err(|failure| {
        failure.hint(format!(
            "a scenario folder holds {NODES}, {EDGES}, {REQUESTS} and {VEHICLES}; {MAP_FILE} can replace the first two, and --fleet the last"
        ))
    })
}

/// Opens a map, or makes the one that `hailmesh map import` would, so that simulated nodes know what real ones do.
async fn open_map(path: &Path) -> Result<(Region, Network), String> {
    if !is_extract(path) {
        return hailmesh_demo::map::roads_of(path).await;
    }
    let draft = Draft::read(path, &Speeds::default(), Rights::default());
    let region = draft.map_err(|error| format!("{}: {error}", path.display()))?.preview();
    hailmesh_demo::map::with_roads(region, &path.display()).await
}

fn find(map: &Region, address: &str) -> Option<GeoPoint> {
    let found = Handle::current().block_on(map.find(address, map.about().middle()?, 1));
    found.ok()?.first().filter(|place| place.fits).map(|place| place.at)
}

/// Whether a file is an extract of OpenStreetMap. Its name decides only which error another content gets.
fn is_extract(path: &Path) -> bool {
    let mut start = Vec::new();
    let is_read =
        path.is_file() && File::open(path).and_then(|file| file.take(64).read_to_end(&mut start)).is_ok();
    let start = String::from_utf8_lossy(&start);
    let shows_it =
        start.contains("OSMHeader") || start.trim_start_matches('\u{feff}').trim_start().starts_with('<');
    is_read && shows_it
        || !start.starts_with("SQLite") && has_extension(path, &["pbf", "osm", "xml", "gz", "bz2"])
}

/// The roads of a map, of an extract of OpenStreetMap, or of a folder.
pub(super) fn roads(path: &Path, uniform_speed_kmh: Option<f64>) -> Result<RoadReading, Failure> {
    town(path, uniform_speed_kmh).map(|(roads, _)| roads)
}

fn town(path: &Path, uniform_speed_kmh: Option<f64>) -> Result<(RoadReading, Option<Region>), Failure> {
    if path.is_dir() {
        if !path.join(NODES).exists() && path.join(MAP_FILE).exists() {
            return town(&path.join(MAP_FILE), uniform_speed_kmh);
        }
        let nodes = open_in(path, NODES)?.into_largest();
        let edges = open_in(path, EDGES)?.into_largest();
        let roads =
            RoadReading::of_tables(&one_line(&path.to_string_lossy()), nodes, edges, uniform_speed_kmh);
        return Ok((roads.map_err(bad)?, None));
    }
    file::protect(path);
    on_map(Handle::current().block_on(open_map(path)), uniform_speed_kmh)
}

fn on_map(
    map: Result<(Region, Network), String>,
    uniform_speed_kmh: Option<f64>,
) -> Result<(RoadReading, Option<Region>), Failure> {
    let (map, network) = map.map_err(|why| Failure::new(Exit::BadConfig, why))?;
    let roads = Roads::of_map(network, Settings::default().node.speed_kmh);
    let roads = match uniform_speed_kmh {
        Some(kmh) => roads.and_then(|roads| roads.with_uniform_speed(kmh)),
        None => roads,
    };
    Ok((roads.map_err(|error| bad(error.into()))?.into(), Some(map)))
}

/// A table of trips on the roads of `--map`.
pub(super) fn file(path: &Path, wanted: &Wanted<'_>) -> Result<Reading, Failure> {
    let trips = open(path)?;
    let map = wanted.trips.map.as_deref().ok_or_else(|| {
        Failure::usage("a trip file needs roads: add --map FILE")
            .hint("export your town from openstreetmap.org, or use a map that `hailmesh map import` has made")
    })?;
    let cars = wanted.trips.cars.as_deref().map(|cars| open(&expand_home(cars))).transpose()?;
    if cars.is_none() && wanted.fleet.is_none() {
        return Err(Failure::usage("a trip file needs cars: add --fleet 5,10,20, or --cars FILE"));
    }
    read(path, &expand_home(map), trips, cars, wanted)
}

/// The trips of a table that have a recorded time, on the roads of a map.
pub(super) fn recorded(path: &Path, map: Region, flags: &TripArgs) -> Result<RecordedTrips, Failure> {
    let tables = open(path)?;
    let (roads, map) =
        on_map(Handle::current().block_on(hailmesh_demo::map::with_roads(map, &"the extract")), None)?;
    let geocoder = |address: &str| find(map.as_ref()?, address);
    RecordedTrips::read(roads, tables, &flags.format(), &geocoder).map_err(explain)
}

/// A scenario folder. The flags can replace its roads and its cars.
pub(super) fn folder(path: &Path, wanted: &Wanted<'_>) -> Result<Reading, Failure> {
    let map = wanted.trips.map.as_deref().map_or_else(|| path.to_owned(), expand_home);
    if map == path && !path.join(MAP_FILE).exists() {
        open_in(path, NODES).and_then(|_| open_in(path, EDGES))?;
    }
    let trips = open_in(path, REQUESTS)?;
    let cars = match &wanted.trips.cars {
        Some(cars) => Some(open(&expand_home(cars))?),
        None if wanted.fleet.is_some() && !path.join(VEHICLES).exists() => None,
        None => Some(open_in(path, VEHICLES)?),
    };
    read(path, &map, trips, cars, wanted)
}

fn read(
    path: &Path,
    map: &Path,
    trips: TableFile<'_>,
    cars: Option<TableFile<'_>>,
    wanted: &Wanted<'_>,
) -> Result<Reading, Failure> {
    let whole = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    let name = whole.file_name().unwrap_or(path.as_os_str()).to_string_lossy();
    let (roads, map) = town(map, wanted.uniform_speed_kmh)?;
    let geocoder = |address: &str| find(map.as_ref()?, address);
    let reading =
        Reading::of_trips(&name, roads, trips, &wanted.trips.format(), &geocoder).map_err(explain)?;
    let mut reading =
        reading.with_recorded_times(!path.is_dir() && wanted.uniform_speed_kmh.is_none()).map_err(bad)?;
    reading.operations.returns = !path.is_dir();
    match cars {
        Some(cars) => reading.with_cars(cars).map_err(bad),
        None => Ok(reading.with_placed_cars(wanted.fleet.unwrap_or_default(), wanted.seated_share)),
    }
}

/// A fault of a trip file, with the flag that may help.
fn explain(error: ScenarioError) -> Failure {
    let text = error.to_string();
    if text.contains("is missing: found") {
        bad(error)
            .hint("name a column with a flag such as --column t_s=Abfahrt or --column 'o_lat=Start Breite'")
    } else if text.contains("expected a time on the days") {
        bad(error).hint("no trip lies on the days of --days")
    } else if matches!(error, ScenarioError::Value { .. } | ScenarioError::FarFromRoads { .. }) {
        bad(error).hint("most rows cannot be used, and this is their commonest fault")
    } else {
        bad(error)
    }
}
