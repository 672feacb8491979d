//! Opens scenarios.

use std::path::{Path, PathBuf};

use hailmesh_node::config::{WrittenPeriods, expand_home};
use hailmesh_node::home::{MAP_FILE, read_within};
use hailmesh_sim::scenario::{
    DESCRIPTION_LIMIT, Description, EDGES, GridCity, LeftOut, NODES, Prices, REQUESTS, Source, VEHICLES,
};
use hailmesh_sim::{Roads, Scenario, built_in_town};
use hailmesh_sim_tools::trip_files::Reading;
use hailmesh_types::{Currency, GeoPoint, Money, Period, plain_text};
use parking_lot::Mutex;

use super::trips;
use super::wanted::{GRID, Wanted, bad};
use crate::cli::sim_trips::{IdleCars, TripArgs};
use crate::exit::{Exit, Failure};
use crate::output::{Output, say};

pub(super) const RETURN_REMARK: &str = "idle cars return to where the latest trips began";
pub(super) const FIXED_STANDS_REMARK: &str = "idle cars return to their fixed stands";

/// Loads a scenario as it is, apart from the seed of its demand.
pub(super) fn load(name: &str, demand_seed: Option<u64>, out: Output) -> Result<Scenario, Failure> {
    let wanted = Wanted {
        uniform_speed_kmh: None,
        demand_seed,
        trips: &TripArgs::default(),
        fleet: None,
        seated_share: 0.0,
    };
    read(name, &wanted, out).map(|reading| reading.scenario)
}

/// Reads a scenario from a trip file, a folder, a TOML file or a map, or makes the built-in city. Says how it was
/// read, and what is left out.
///
/// # Errors
/// Code 7 with file, line, column and the wrong value.
pub(super) fn read(name: &str, wanted: &Wanted<'_>, out: Output) -> Result<Reading, Failure> {
    let mut reading = find(name, wanted)?;
    if let Some(rule) = wanted.trips.idle_cars {
        reading.operations.returns = rule != IdleCars::Stay;
        reading.operations.has_fixed_stands = rule == IdleCars::Fixed;
    }
    if reading.operations.returns {
        let is_fixed = reading.operations.has_fixed_stands;
        reading.remarks.push(if is_fixed { FIXED_STANDS_REMARK } else { RETURN_REMARK }.to_owned());
    }
    if reading.ids.requests.is_empty() {
        for (flag, _) in
            wanted.trips.given().into_iter().filter(|(flag, _)| !["idle-cars", "service"].contains(flag))
        {
            say(format!("warning: --{flag} is ignored, because the trips of \"{name}\" are made up"));
        }
    }
    let left_out = reading.scenario.left_out.iter().map(ToString::to_string);
    reading.remarks.iter().cloned().chain(left_out).for_each(|remark| tell(remark, out));
    Ok(reading)
}

/// Prints a remark about the input. A warning shows even where other remarks do not.
pub(super) fn tell(remark: String, out: Output) {
    if remark.starts_with("warning") { say(remark) } else { out.remark(remark) }
}

fn is_description(path: &Path) -> bool {
    !path.is_dir() && path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("toml"))
}

fn find(name: &str, wanted: &Wanted<'_>) -> Result<Reading, Failure> {
    let path = &expand_home(Path::new(name));
    let city = seeded(&GridCity::default(), wanted.demand_seed);
    if name == GRID {
        return grid(&city, wanted.uniform_speed_kmh).map(Reading::from);
    }
    if is_built_in_town(name) {
        let mut reading = Reading::from(town(wanted)?);
        if path.is_dir() {
            reading
                .remarks
                .push(format!("the folder {name} holds no {REQUESTS}, so this is the built-in town"));
        }
        return Ok(reading);
    }
    if path.is_dir() || trips::is_trip_file(name, wanted.trips) {
        refuse_demand_seed(name, wanted.demand_seed)?;
        return if path.is_dir() { trips::folder(path, wanted) } else { trips::file(path, wanted) };
    }
    if is_description(path) {
        return described(path, name, wanted);
    }
    if is_synthetic(name) && path.exists() {
        return Ok(
            Scenario { name: name.to_owned(), ..grid_on(&city, path, wanted.uniform_speed_kmh)? }.into()
        );
    }
    let found =
        if path.exists() { "is neither a folder nor a .toml file nor a .map" } else { "does not exist" };
    Err(Failure::new(
        Exit::BadConfig,
        format!("scenario \"{name}\" {found}: expected a .csv file of trips, a scenario folder, a .toml file, a .map, {GRID} or town"),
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
        .hint("it is for `grid`, `town`, a .map, or a .toml file with [grid]"))
    })
}

/// Whether the cars and riders of a scenario are made up.
pub(super) fn is_synthetic(name: &str) -> bool {
    let path = expand_home(Path::new(name));
    name == GRID
        || is_built_in_town(name)
        || !path.is_dir() && path.extension().is_some_and(|end| end.eq_ignore_ascii_case("map"))
}

/// A file or a scenario folder that is called `town` comes before the built-in town. The folder of a report does not.
fn is_built_in_town(name: &str) -> bool {
    let path = Path::new(name);
    let holds_scenario =
        || [NODES, EDGES, REQUESTS, VEHICLES, MAP_FILE].iter().any(|file| path.join(file).exists());
    name == built_in_town::SCENARIO_NAME && if path.is_dir() { !holds_scenario() } else { !path.exists() }
}

fn grid(city: &GridCity, uniform_speed_kmh: Option<f64>) -> Result<Scenario, Failure> {
    let scenario = city.generate().map_err(bad)?;
    match uniform_speed_kmh {
        Some(kmh) => scenario.with_uniform_speed(kmh).map_err(|error| bad(error.into())),
        None => Ok(scenario),
    }
}

fn town(wanted: &Wanted<'_>) -> Result<Scenario, Failure> {
    let roads = match wanted.uniform_speed_kmh {
        Some(kmh) => built_in_town::roads().with_uniform_speed(kmh).map_err(|error| bad(error.into()))?,
        None => built_in_town::roads(),
    };
    let city = seeded(&built_in_town::demand(), wanted.demand_seed);
    let scenario = city.generate_on(roads, hailmesh_town::centre()).map_err(bad)?;
    Ok(Scenario { name: built_in_town::SCENARIO_NAME.to_owned(), ..scenario })
}

/// The cars and riders of a synthetic city in the middle of a map, or of the roads in a folder.
fn grid_on(city: &GridCity, path: &Path, uniform_speed_kmh: Option<f64>) -> Result<Scenario, Failure> {
    /// A sweep or a comparison puts many demands on one town, whose routes take seconds to prepare.
    static LAST_TOWN: Mutex<Option<Town>> = Mutex::new(None);
    let mut last = LAST_TOWN.lock();
    let known = last.take().filter(|town| town.path == path && town.uniform_speed_kmh == uniform_speed_kmh);
    let town = last.insert(known.map_or_else(|| Town::read(path, uniform_speed_kmh), Ok)?);
    let scenario = city.generate_on(town.roads.clone(), town.centre).map_err(bad)?;
    Ok(Scenario { left_out: town.left_out.clone(), ..scenario })
}

/// The roads of a file, with the place where they are densest.
struct Town {
    path: PathBuf,
    uniform_speed_kmh: Option<f64>,
    roads: Roads,
    centre: GeoPoint,
    left_out: Vec<LeftOut>,
}

impl Town {
    fn read(path: &Path, uniform_speed_kmh: Option<f64>) -> Result<Self, Failure> {
        let (roads, left_out) = trips::roads(path, uniform_speed_kmh)?.into_parts();
        Ok(Self { path: path.to_owned(), uniform_speed_kmh, centre: roads.downtown(), roads, left_out })
    }
}

fn description(path: &Path, shown: &str) -> Result<Description, Failure> {
    Description::from_toml(shown, &description_text(path, shown)?).map_err(bad)
}

fn description_text(path: &Path, shown: &str) -> Result<String, Failure> {
    read_within(path, DESCRIPTION_LIMIT)
        .and_then(|bytes| Ok(plain_text(&bytes)?.into_owned()))
        .map_err(|error| Failure::new(Exit::BadConfig, format!("{shown}: {error}")))
}

/// The prices that a scenario's file names. A pipe can be read only once, and names none.
pub(super) fn prices(name: &str) -> Result<Prices, Failure> {
    let path = expand_home(Path::new(name));
    if !is_description(&path) || !path.is_file() {
        return Ok(Prices::default());
    }
    Ok(description(&path, name)?.prices().clone())
}

/// The `[[prices.periods]]` of a scenario's file, whose sums are in whole units.
pub(super) fn periods(name: &str, currency: Currency) -> Result<Vec<Period>, Failure> {
    if !prices(name)?.has_periods {
        return Ok(Vec::new());
    }
    let refuse = |why: String| Failure::new(Exit::BadConfig, format!("{name}: {why}"));
    let text = description_text(&expand_home(Path::new(name)), name)?;
    let price = |_: &str, text: &str| {
        let sum = Money::read(text, Some(currency)).map_err(|error| error.to_string())?;
        u32::try_from(sum.amount.minor())
            .ok()
            .filter(|_| sum.currency == currency)
            .ok_or(format!("expected a price in {currency}"))
    };
    let written = WrittenPeriods::of_scenario(&text).map_err(refuse)?;
    let periods = written.read_with(price).map_err(refuse)?;
    // The trips of a scenario may be of any year.
    written.check_order(&periods, hailmesh_types::Timestamp::MIN).map_err(refuse)?;
    Ok(periods)
}

fn described(path: &Path, shown: &str, wanted: &Wanted<'_>) -> Result<Reading, Failure> {
    let description = description(path, shown)?;
    let speed = wanted.uniform_speed_kmh.or(description.uniform_speed_kmh);
    let beside = |name: &str| path.parent().unwrap_or(Path::new("")).join(expand_home(Path::new(name)));
    let mut reading: Reading = match (&description.source, &description.roads) {
        (Source::Grid(city), Some(name)) => {
            let scenario = grid_on(&seeded(city, wanted.demand_seed), &beside(name), speed)?;
            Scenario { name: name.clone(), ..scenario }.into()
        }
        (Source::Grid(city), None) => grid(&seeded(city, wanted.demand_seed), speed)?.into(),
        (Source::Folder(name), _) => {
            refuse_demand_seed(shown, wanted.demand_seed)?;
            trips::folder(&beside(name), &Wanted { uniform_speed_kmh: speed, ..*wanted })?
        }
    };
    reading.scenario = description.adjust(reading.scenario);
    Ok(reading)
}
