//! Opens scenarios.

use std::fs;
use std::io::BufReader;
use std::path::{Path, PathBuf};

use hailmesh_node::config::expand_home;
use hailmesh_node::home::{open_within, read_within};
use hailmesh_sim::Scenario;
use hailmesh_sim::scenario::{
    DESCRIPTION_LIMIT, Description, EDGES, Files, GridCity, NODES, REQUESTS, ScenarioError, Source,
    TABLE_LIMIT, VEHICLES,
};
use hailmesh_types::plain_text;

use crate::exit::{Exit, Failure};
use crate::output::{Output, one_line};

/// The name of the synthetic city; a folder of this name is `./grid`.
pub(super) const GRID: &str = "grid";

/// Loads a scenario from a folder, a TOML file or by the name of the built-in city, and
/// reports what it leaves out.
///
/// # Errors
/// Code 7 with file, line, column and the wrong value.
pub(super) fn load(name: &str, uniform_speed_kmh: Option<f64>, out: Output) -> Result<Scenario, Failure> {
    let scenario = find(name, uniform_speed_kmh)?;
    for rows in &scenario.left_out {
        out.remark(rows.to_string());
    }
    Ok(scenario)
}

fn find(name: &str, uniform_speed_kmh: Option<f64>) -> Result<Scenario, Failure> {
    let path = &expand_home(Path::new(name));
    if name == GRID {
        return grid(&GridCity::default(), uniform_speed_kmh);
    }
    if path.is_dir() {
        return folder(path, name, uniform_speed_kmh);
    }
    let is_toml = path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("toml"));
    if is_toml {
        return described(path, name, uniform_speed_kmh);
    }
    let found = if path.exists() { "is neither a folder nor a .toml file" } else { "does not exist" };
    Err(Failure::new(
        Exit::BadConfig,
        format!("scenario \"{name}\" {found}: expected a scenario folder, a .toml file or {GRID}"),
    )
    .hint("`hailmesh sim run grid` needs no data; `hailmesh sim run --help` says what a folder holds"))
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

fn folder(path: &Path, shown: &str, uniform_speed_kmh: Option<f64>) -> Result<Scenario, Failure> {
    let open = |file: &str| {
        let path = path.join(file);
        match open_within(&path, TABLE_LIMIT) {
            Ok(file) => Ok(BufReader::new(file)),
            Err(error) => {
                Err(Failure::new(Exit::BadConfig, format!("{}: {error}", one_line(&path.to_string_lossy())))
                    .hint(format!("a scenario folder holds {NODES}, {EDGES}, {REQUESTS} and {VEHICLES}")))
            }
        }
    };
    let files = Files {
        nodes: open(NODES)?,
        edges: open(EDGES)?,
        requests: open(REQUESTS)?,
        vehicles: open(VEHICLES)?,
    };
    let whole = fs::canonicalize(path).unwrap_or_else(|_| path.to_path_buf());
    let name = whole.file_name().map_or_else(|| shown.into(), |name| name.to_string_lossy());
    Scenario::from_files(&name, &one_line(shown), files, uniform_speed_kmh).map_err(bad)
}

fn described(path: &Path, shown: &str, uniform_speed_kmh: Option<f64>) -> Result<Scenario, Failure> {
    let bytes = read_within(path, DESCRIPTION_LIMIT)
        .map_err(|error| Failure::new(Exit::BadConfig, format!("{shown}: {error}")))?;
    let description = Description::from_toml(shown, &plain_text(&bytes)).map_err(bad)?;
    let speed = uniform_speed_kmh.or(description.uniform_speed_kmh);
    let scenario = match &description.source {
        Source::Grid(city) => grid(city, speed)?,
        Source::Folder(name) => {
            let place: PathBuf = path.parent().unwrap_or(Path::new("")).join(expand_home(Path::new(name)));
            folder(&place, &place.display().to_string(), speed)?
        }
    };
    Ok(description.adjust(scenario))
}
