//! Opens a user's own trips, cars and roads.

use std::fs::{self, File};
use std::io::BufReader;
use std::path::Path;

use hailmesh_node::config::expand_home;
use hailmesh_node::home::{MAP_FILE, open_within};
use hailmesh_region::import_with_speeds;
use hailmesh_roads::Speeds;
use hailmesh_sim::Roads;
use hailmesh_sim::city::Settings;
use hailmesh_sim::scenario::{
    EDGES, NODES, REQUESTS, Reading, RoadReading, ScenarioError, TABLE_LIMIT, VEHICLES,
};
use hailmesh_types::FileLimit;
use tokio::runtime::Handle;

use super::scenario::{Wanted, bad};
use crate::cli::sim_trips::TripArgs;
use crate::exit::{Exit, Failure};
use crate::output::one_line;

fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension().is_some_and(|own| extensions.iter().any(|one| own.eq_ignore_ascii_case(one)))
}

/// Whether a scenario's name is that of a table of trips.
pub(super) fn is_trip_file(name: &str, flags: &TripArgs) -> bool {
    let path = expand_home(Path::new(name));
    let is_other = name == super::scenario::GRID || path.is_dir() || has_extension(&path, &["toml", "map"]);
    !is_other && (flags.map.is_some() || has_extension(&path, &["csv", "tsv", "txt", "xlsx", "xls", "ods"]))
}

/// The name of a file in errors, and its reader.
fn open(path: &Path, limit: FileLimit) -> Result<(String, BufReader<File>), Failure> {
    let name = one_line(&path.to_string_lossy()).into_owned();
    let file = open_within(path, limit)
        .map_err(|error| Failure::new(Exit::BadConfig, format!("{name}: {error}")))?;
    Ok((name, BufReader::new(file)))
}

fn open_in(folder: &Path, file: &str) -> Result<(String, BufReader<File>), Failure> {
    open(&folder.join(file), TABLE_LIMIT).map_err(|failure| {
        failure.hint(format!(
            "a scenario folder holds {NODES}, {EDGES}, {REQUESTS} and {VEHICLES}; {MAP_FILE} can replace the first two, and --fleet the last"
        ))
    })
}

/// The roads of a map, of an extract of OpenStreetMap, or of a folder.
pub(super) fn roads(path: &Path, uniform_speed_kmh: Option<f64>) -> Result<RoadReading, Failure> {
    if path.is_dir() {
        if !path.join(NODES).exists() && path.join(MAP_FILE).exists() {
            return roads(&path.join(MAP_FILE), uniform_speed_kmh);
        }
        let ((_, nodes), (_, edges)) = (open_in(path, NODES)?, open_in(path, EDGES)?);
        return RoadReading::of_tables(&one_line(&path.to_string_lossy()), nodes, edges, uniform_speed_kmh)
            .map_err(bad);
    }
    if has_extension(path, &["pbf", "osm", "xml", "gz", "bz2"]) {
        return roads_of_extract(path, uniform_speed_kmh);
    }
    let map = Handle::current().block_on(crate::map::roads_of(path));
    let (_, network) = map.map_err(|why| Failure::new(Exit::BadConfig, why))?;
    let roads = Roads::of_map(network, Settings::default().node.speed_kmh);
    let roads = match uniform_speed_kmh {
        Some(kmh) => roads.and_then(|roads| roads.with_uniform_speed(kmh)),
        None => roads,
    };
    roads.map(RoadReading::from).map_err(|error| bad(error.into()))
}

/// The roads of the map that `hailmesh map import` would make, so that simulated nodes know what real ones do.
fn roads_of_extract(extract: &Path, uniform_speed_kmh: Option<f64>) -> Result<RoadReading, Failure> {
    let folder =
        tempfile::tempdir().map_err(|error| Failure::failed(format!("no temporary folder: {error}")))?;
    let map = folder.path().join(MAP_FILE);
    let imported = Handle::current().block_on(import_with_speeds(extract, &Speeds::default(), &map));
    let refuse = |why: String| Failure::new(Exit::BadConfig, format!("{}: {why}", extract.display()));
    let imported = imported.map_err(|error| refuse(error.to_string()))?;
    imported.roads_m.map_err(|error| refuse(error.to_string()))?;
    roads(&map, uniform_speed_kmh)
}

/// A table of trips on the roads of `--map`.
pub(super) fn file(path: &Path, wanted: &Wanted<'_>) -> Result<Reading, Failure> {
    let trips = open(path, TABLE_LIMIT)?;
    let map = wanted.trips.map.as_deref().ok_or_else(|| {
        Failure::usage("a trip file needs roads: add --map FILE")
            .hint("export your town from openstreetmap.org, or use a map that `hailmesh map import` has made")
    })?;
    let cars = wanted.trips.cars.as_deref().map(|cars| open(&expand_home(cars), TABLE_LIMIT)).transpose()?;
    if cars.is_none() && wanted.fleet.is_none() {
        return Err(Failure::usage("a trip file needs cars: add --fleet 5,10,20, or --cars FILE"));
    }
    read(path, &expand_home(map), trips, cars, wanted)
}

/// A scenario folder. The flags can replace its roads and its cars.
pub(super) fn folder(path: &Path, wanted: &Wanted<'_>) -> Result<Reading, Failure> {
    let map = wanted.trips.map.as_deref().map_or_else(|| path.to_owned(), expand_home);
    if map == path && !path.join(MAP_FILE).exists() {
        open_in(path, NODES).and_then(|_| open_in(path, EDGES))?;
    }
    let trips = open_in(path, REQUESTS)?;
    let cars = match &wanted.trips.cars {
        Some(cars) => Some(open(&expand_home(cars), TABLE_LIMIT)?),
        None if wanted.fleet.is_some() && !path.join(VEHICLES).exists() => None,
        None => Some(open_in(path, VEHICLES)?),
    };
    read(path, &map, trips, cars, wanted)
}

fn read(
    path: &Path,
    map: &Path,
    (file, trips): (String, BufReader<File>),
    cars: Option<(String, BufReader<File>)>,
    wanted: &Wanted<'_>,
) -> Result<Reading, Failure> {
    let whole = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    let name = whole.file_name().unwrap_or(path.as_os_str()).to_string_lossy();
    let roads = roads(map, wanted.uniform_speed_kmh)?;
    let reading = Reading::of_trips(&name, roads, (&file, trips), &wanted.trips.format()).map_err(explain)?;
    match cars {
        Some((file, cars)) => reading.with_cars(&file, cars).map_err(bad),
        None => Ok(reading.with_placed_cars(wanted.fleet.unwrap_or_default())),
    }
}

/// A fault of a trip file, with the flag that may help.
fn explain(error: ScenarioError) -> Failure {
    let text = error.to_string();
    if text.contains("the day or the month comes first") {
        bad(error).hint("or add --date-order day-first or --date-order month-first")
    } else if text.contains("is missing: found") || text.ends_with("name one of them") {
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
