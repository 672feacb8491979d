//! Opens scenarios.

use std::fs::{self, File};
use std::io::BufReader;
use std::path::Path;

use hailmesh_node::config::expand_home;
use hailmesh_node::home::{MAP_FILE, open_within, read_within};
use hailmesh_roads::Network;
use hailmesh_sim::city::Settings;
use hailmesh_sim::scenario::{
    DESCRIPTION_LIMIT, Description, EDGES, GridCity, NODES, REQUESTS, ScenarioError, Source, TABLE_LIMIT,
    VEHICLES,
};
use hailmesh_sim::{Roads, Scenario};
use hailmesh_types::plain_text;

use crate::exit::{Exit, Failure};
use crate::output::{Output, one_line};

/// The name of the synthetic city; a folder of this name is `./grid`.
pub(super) const GRID: &str = "grid";

/// Loads a scenario from a folder, a TOML file or by the name of the built-in city, and
/// reports what it leaves out. A `demand_seed` takes the place of a made-up city's seed. Also returns the ids of
/// requests that come from a file.
///
/// # Errors
/// Code 7 with file, line, column and the wrong value.
pub(super) fn load(
    name: &str,
    uniform_speed_kmh: Option<f64>,
    demand_seed: Option<u64>,
    out: Output,
) -> Result<(Scenario, Vec<String>), Failure> {
    let mut ids = Vec::new();
    let scenario = find(name, uniform_speed_kmh, demand_seed, &mut ids)?;
    for rows in &scenario.left_out {
        out.remark(rows.to_string());
    }
    Ok((scenario, ids))
}

fn find(
    name: &str,
    uniform_speed_kmh: Option<f64>,
    demand_seed: Option<u64>,
    ids: &mut Vec<String>,
) -> Result<Scenario, Failure> {
    let path = &expand_home(Path::new(name));
    let city = seeded(&GridCity::default(), demand_seed);
    if name == GRID {
        return grid(&city, uniform_speed_kmh);
    }
    if path.is_dir() {
        refuse_demand_seed(name, demand_seed)?;
        return folder(path, name, uniform_speed_kmh, ids);
    }
    let is_toml = path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("toml"));
    if is_toml {
        return described(path, name, uniform_speed_kmh, demand_seed, ids);
    }
    if is_synthetic(name) && path.exists() {
        let scenario = grid_on(&city, path, uniform_speed_kmh)?;
        return Ok(Scenario { name: name.to_owned(), ..scenario });
    }
    let found =
        if path.exists() { "is neither a folder nor a .toml file nor a .map" } else { "does not exist" };
    Err(Failure::new(
        Exit::BadConfig,
        format!("scenario \"{name}\" {found}: expected a scenario folder, a .toml file, a .map or {GRID}"),
    )
    .hint("`hailmesh sim run grid` needs no data; `hailmesh sim run --help` says what a folder holds"))
}

fn seeded(city: &GridCity, demand_seed: Option<u64>) -> GridCity {
    GridCity { seed: demand_seed.unwrap_or(city.seed), ..city.clone() }
}

fn refuse_demand_seed(name: &str, demand_seed: Option<u64>) -> Result<(), Failure> {
    demand_seed.map_or(Ok(()), |_| {
        Err(Failure::usage(format!(
            "--demand-seed: the trips of \"{name}\" come from a file, so no seed changes them"
        ))
        .hint("it is for `grid`, a .map, or a .toml file with [grid]"))
    })
}

/// Whether the cars and riders of a scenario are made up.
pub(super) fn is_synthetic(name: &str) -> bool {
    let path = expand_home(Path::new(name));
    name == GRID || !path.is_dir() && path.extension().is_some_and(|end| end.eq_ignore_ascii_case("map"))
}

fn mean_kmh() -> u16 {
    Settings::default().node.speed_kmh
}

fn read_map(path: &Path) -> Result<Network, Failure> {
    let roads = async { crate::map::roads_of(path).await.map(|(_, network)| network) };
    tokio::runtime::Handle::current().block_on(roads).map_err(|why| Failure::new(Exit::BadConfig, why))
}

fn roads_of(map: Network, uniform_speed_kmh: Option<f64>) -> Result<Roads, Failure> {
    let roads = Roads::of_map(map, mean_kmh());
    let roads = match uniform_speed_kmh {
        Some(kmh) => roads.and_then(|roads| roads.with_uniform_speed(kmh)),
        None => roads,
    };
    roads.map_err(|error| bad(error.into()))
}

/// The failure for a wrong scenario, with its exit code.
pub(super) fn bad(error: ScenarioError) -> Failure {
    Failure::new(Exit::BadConfig, error)
}

fn grid(city: &GridCity, uniform_speed_kmh: Option<f64>) -> Result<Scenario, Failure> {
    let scenario = city.generate().map_err(bad)?;
    match uniform_speed_kmh {
        Some(kmh) => scenario.with_uniform_speed(kmh).map_err(|error| bad(error.into())),
        None => Ok(scenario),
    }
}

/// The cars and riders of a synthetic city in the middle of a map, or of the roads in a folder.
fn grid_on(city: &GridCity, path: &Path, uniform_speed_kmh: Option<f64>) -> Result<Scenario, Failure> {
    let roads = if path.is_dir() {
        let (nodes, edges) = (open_table(path, NODES)?, open_table(path, EDGES)?);
        Roads::from_files(&one_line(&path.to_string_lossy()), nodes, edges, uniform_speed_kmh).map_err(bad)?
    } else {
        roads_of(read_map(path)?, uniform_speed_kmh)?
    };
    let centre = roads.downtown();
    city.generate_on(roads, centre).map_err(bad)
}

fn open_table(folder: &Path, file: &str) -> Result<BufReader<File>, Failure> {
    let path = folder.join(file);
    open_within(&path, TABLE_LIMIT).map(BufReader::new).map_err(|error| {
        Failure::new(Exit::BadConfig, format!("{}: {error}", one_line(&path.to_string_lossy())))
            .hint(format!("a scenario folder holds {NODES}, {EDGES}, {REQUESTS} and {VEHICLES}; {MAP_FILE} can replace the first two"))
    })
}

fn folder(
    path: &Path,
    shown: &str,
    uniform_speed_kmh: Option<f64>,
    ids: &mut Vec<String>,
) -> Result<Scenario, Failure> {
    let open = |file: &str| open_table(path, file);
    let whole = fs::canonicalize(path).unwrap_or_else(|_| path.to_path_buf());
    let name = whole.file_name().map_or_else(|| shown.into(), |name| name.to_string_lossy());
    let has_map = !path.join(NODES).exists() && path.join(MAP_FILE).exists();
    let tables = if has_map { None } else { Some((open(NODES)?, open(EDGES)?)) };
    let (requests, vehicles, shown) = (open(REQUESTS)?, open(VEHICLES)?, one_line(shown));
    let roads = match tables {
        Some((nodes, edges)) => Roads::from_files(&shown, nodes, edges, uniform_speed_kmh).map_err(bad)?,
        None => roads_of(read_map(&path.join(MAP_FILE))?, uniform_speed_kmh)?,
    };
    let (scenario, read) =
        Scenario::with_request_ids(&name, &shown, roads, requests, vehicles).map_err(bad)?;
    *ids = read;
    Ok(scenario)
}

fn described(
    path: &Path,
    shown: &str,
    uniform_speed_kmh: Option<f64>,
    demand_seed: Option<u64>,
    ids: &mut Vec<String>,
) -> Result<Scenario, Failure> {
    let bytes = read_within(path, DESCRIPTION_LIMIT)
        .map_err(|error| Failure::new(Exit::BadConfig, format!("{shown}: {error}")))?;
    let description = Description::from_toml(shown, &plain_text(&bytes)).map_err(bad)?;
    let speed = uniform_speed_kmh.or(description.uniform_speed_kmh);
    let beside = |name: &str| path.parent().unwrap_or(Path::new("")).join(expand_home(Path::new(name)));
    let scenario = match &description.source {
        Source::Grid(city) => match &description.roads {
            Some(name) => {
                Scenario { name: name.clone(), ..grid_on(&seeded(city, demand_seed), &beside(name), speed)? }
            }
            None => grid(&seeded(city, demand_seed), speed)?,
        },
        Source::Folder(name) => {
            refuse_demand_seed(shown, demand_seed)?;
            let place = beside(name);
            folder(&place, &place.display().to_string(), speed, ids)?
        }
    };
    Ok(description.adjust(scenario))
}
