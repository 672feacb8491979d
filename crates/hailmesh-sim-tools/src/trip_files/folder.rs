//! Reads the four files of a scenario folder.

use std::io::Read;

use hailmesh_sim::scenario::{REQUESTS, RoadReading, Scenario, ScenarioError, VEHICLES, path};

use super::reading::Reading;
use super::tables::TableFile;
use super::trips::TripFormat;

/// Readers of the four files. Columns are found by their names; others are ignored.
#[derive(Debug)]
pub struct Files<R> {
    /// The reader of the junctions, `nodes.csv`.
    pub nodes: R,
    /// The reader of the links, `edges.csv`.
    pub edges: R,
    /// The reader of the demand, `requests.csv`.
    pub requests: R,
    /// The reader of the cars, `vehicles.csv`.
    pub vehicles: R,
}

/// Reads a scenario folder. `folder` names it in errors; `uniform_speed_kmh` replaces
/// the speeds of all links (which still have to be valid). Wrong requests and cars, those more than
/// 5 km from every junction, and junctions that are cut off are left out ([`Scenario::left_out`]).
///
/// # Errors
/// The first fault in the order of nodes, edges, requests, vehicles: file, line,
/// column, value, and what is allowed. A wrong request or car is a fault only if most
/// rows of its file are wrong.
pub fn read_folder<R: Read>(
    name: &str,
    folder: &str,
    files: Files<R>,
    uniform_speed_kmh: Option<f64>,
) -> Result<Scenario, ScenarioError> {
    let roads = RoadReading::of_tables(folder, files.nodes, files.edges, uniform_speed_kmh)?;
    let requests = TableFile::csv(&path(folder, REQUESTS), files.requests);
    let trips = Reading::of_trips(name, roads, requests, &TripFormat::default(), &|_| None)?;
    Ok(trips.with_cars(TableFile::csv(&path(folder, VEHICLES), files.vehicles))?.scenario)
}
