//! The four files of a scenario folder.

use std::collections::BTreeMap;
use std::io::Read;
use std::sync::Arc;

use hailmesh_types::GeoPoint;

use super::left_out::RowFilter;
use super::sheet::{Row, Sheet};
use super::times::{HOUR_MS, Times};
use super::{
    BOARDING_MS, DRAIN_MS, LeftOut, PATIENCE_MS, Scenario, ScenarioError, TripRequest, VehicleStart,
};
use crate::quoted::quoted;
use crate::roads::{
    Junction, Link, MAX_JUNCTIONS, MAX_LINK_KM, MAX_SPEED_KMH, MIN_SPEED_KMH, Roads, RoadsError,
};

/// File of the junctions: `node,lat,lon`.
pub const NODES: &str = "nodes.csv";
/// File of the links: `from,to,length_km,speed_kmh`.
pub const EDGES: &str = "edges.csv";
/// File of the demand: `request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers`, in any order.
/// `t_s` holds seconds since the start, or dates with times.
pub const REQUESTS: &str = "requests.csv";
/// File of the cars: `vehicle_id,lat,lon,seats`.
pub const VEHICLES: &str = "vehicles.csv";

/// Readers of the four files. Columns are found by their names; others are ignored.
#[derive(Debug)]
pub struct Files<R> {
    /// The reader of the junctions, [`NODES`].
    pub nodes: R,
    /// The reader of the links, [`EDGES`].
    pub edges: R,
    /// The reader of the demand, [`REQUESTS`].
    pub requests: R,
    /// The reader of the cars, [`VEHICLES`].
    pub vehicles: R,
}

/// A place farther from every junction is not on these roads, metres. Nearer ones are served
/// by nodes and dispatchers alike; from far away nodes hear nothing of each other, while a
/// dispatcher would pick all of them up at the edge of the city.
pub(crate) const SNAP_DISTANCE_MAX_M: f64 = 5_000.0;

impl Scenario {
    /// Reads a scenario folder. `folder` names it in errors; `uniform_speed_kmh` replaces
    /// the speeds of all links (which still have to be valid). Requests and cars more than
    /// 5 km from every junction are left out ([`Scenario::left_out`]).
    ///
    /// # Errors
    /// The first fault in the order of nodes, edges, requests, vehicles: file, line,
    /// column, value, and what is allowed. When most requests or most cars are far from the
    /// roads, the files do not belong together, and that is a fault, too.
    pub fn from_files<R: Read>(
        name: &str,
        folder: &str,
        files: Files<R>,
        uniform_speed_kmh: Option<f64>,
    ) -> Result<Self, ScenarioError> {
        let roads = Roads::from_files(folder, files.nodes, files.edges, uniform_speed_kmh)?;
        Self::on_roads(name, folder, roads, files.requests, files.vehicles)
    }

    /// Reads a scenario's requests and cars onto the given roads, such as those of a map ([`Roads::of_map`]).
    ///
    /// # Errors
    /// The first fault in the requests or vehicles, as in [`Scenario::from_files`].
    pub fn on_roads<R: Read>(
        name: &str,
        folder: &str,
        roads: Roads,
        requests: R,
        vehicles: R,
    ) -> Result<Self, ScenarioError> {
        Self::with_request_ids(name, folder, roads, requests, vehicles).map(|(scenario, _)| scenario)
    }

    /// As [`Scenario::on_roads`], and also returns the `request_id` of each of the scenario's requests.
    ///
    /// # Errors
    /// Those of [`Scenario::on_roads`].
    pub fn with_request_ids<R: Read>(
        name: &str,
        folder: &str,
        roads: Roads,
        requests: R,
        vehicles: R,
    ) -> Result<(Self, Vec<String>), ScenarioError> {
        let (requests, mut left_out) = read_requests(path(folder, REQUESTS), requests, &roads)?;
        let (requests, ids): (Vec<_>, _) = requests.into_iter().unzip();
        let (vehicles, too_far) = read_vehicles(path(folder, VEHICLES), vehicles, &roads)?;
        left_out.extend(too_far);
        let last = requests.last().map_or(0, |request| request.t_ms);
        let scenario = Self {
            name: name.to_owned(),
            roads: Arc::new(roads),
            requests,
            vehicles,
            hour_ms: (last / HOUR_MS + 1) * HOUR_MS,
            drain_ms: DRAIN_MS,
            patience_ms: PATIENCE_MS,
            boarding_ms: BOARDING_MS,
            left_out,
        };
        Ok((scenario, ids))
    }
}

impl Roads {
    /// Reads [`NODES`] and [`EDGES`] alone, as [`Scenario::from_files`] does.
    ///
    /// # Errors
    /// The first fault in the nodes or edges: file, line, column, value, and what is allowed.
    pub fn from_files<R: Read>(
        folder: &str,
        nodes: R,
        edges: R,
        uniform_speed_kmh: Option<f64>,
    ) -> Result<Self, ScenarioError> {
        let nodes = Nodes::read(path(folder, NODES), nodes)?;
        let links = read_links(path(folder, EDGES), edges, &nodes, uniform_speed_kmh)?;
        Self::new(nodes.points.clone(), links).map_err(|error| nodes.explain(path(folder, EDGES), error))
    }
}

fn path(folder: &str, file: &str) -> String {
    match folder.trim_end_matches('/') {
        "" => file.to_owned(),
        folder => format!("{folder}/{file}"),
    }
}

struct Nodes {
    file: String,
    points: Vec<GeoPoint>,
    /// By the number in the file: the junction and its line.
    numbers: BTreeMap<u64, (Junction, u64)>,
}

impl Nodes {
    fn read(file: String, reader: impl Read) -> Result<Self, ScenarioError> {
        let mut nodes = Self { file, points: Vec::new(), numbers: BTreeMap::new() };
        let mut sheet = Sheet::open(&nodes.file, reader, &["node", "lat", "lon"])?;
        while let Some(row) = sheet.next()? {
            if nodes.points.len() == MAX_JUNCTIONS {
                let reason = format!("more junctions than the limit of {MAX_JUNCTIONS}");
                return Err(ScenarioError::Unreadable { file: row.file.to_owned(), reason });
            }
            let number = row.whole("node", 0, u64::MAX)?;
            let junction = Junction(u32::try_from(nodes.points.len()).unwrap_or(u32::MAX));
            if let Some((_, first_line)) = nodes.numbers.insert(number, (junction, row.line)) {
                return Err(ScenarioError::Duplicate {
                    file: nodes.file,
                    line: row.line,
                    column: "node".to_owned(),
                    value: quoted(row.text("node")),
                    first_line,
                });
            }
            let point = row.point("lat", "lon")?;
            if point.likely_swapped(None).is_some() {
                return Err(row.exchanged("lat", "lon", "a latitude where people drive"));
            }
            nodes.points.push(point);
        }
        Ok(nodes)
    }

    fn junction(&self, row: &Row<'_>, column: &str) -> Result<Junction, ScenarioError> {
        let number = row.whole(column, 0, u64::MAX)?;
        self.numbers.get(&number).map(|&(junction, _)| junction).ok_or_else(|| {
            ScenarioError::UnknownJunction {
                file: row.file.to_owned(),
                line: row.line,
                column: column.to_owned(),
                value: quoted(row.text(column)),
                junctions: self.points.len(),
                nodes: self.file.clone(),
            }
        })
    }

    /// Restates an error of the road network in terms of the files.
    fn explain(&self, file: String, error: RoadsError) -> ScenarioError {
        let RoadsError::Disconnected { from, to } = error else { return error.into() };
        let find = |junction: Junction| {
            let mut numbers = self.numbers.iter();
            let found =
                numbers.find(|(_, (at, _))| *at == junction).map(|(number, (_, line))| (*number, *line));
            found.expect("a junction of the file")
        };
        let (to, line) = find(to);
        ScenarioError::Disconnected {
            file,
            nodes: self.file.clone(),
            from: find(from).0.to_string(),
            to: to.to_string(),
            line,
        }
    }
}

fn read_links(
    file: String,
    reader: impl Read,
    nodes: &Nodes,
    uniform_speed_kmh: Option<f64>,
) -> Result<Vec<Link>, ScenarioError> {
    if let Some(kmh) = uniform_speed_kmh
        && !(MIN_SPEED_KMH..=MAX_SPEED_KMH).contains(&kmh)
    {
        return Err(RoadsError::Speed(kmh).into());
    }
    let mut links = Vec::new();
    let mut sheet = Sheet::open(&file, reader, &["from", "to", "length_km", "speed_kmh"])?;
    while let Some(row) = sheet.next()? {
        let (from, to) = (nodes.junction(&row, "from")?, nodes.junction(&row, "to")?);
        let length_km = row.number("length_km", "a number of km, more than 0 and at most 100", |value| {
            value > 0.0 && value <= MAX_LINK_KM
        })?;
        let speed_kmh = row.number("speed_kmh", "a number of km/h from 1 to 300", |value| {
            (MIN_SPEED_KMH..=MAX_SPEED_KMH).contains(&value)
        })?;
        links.push(Link { from, to, length_km, speed_kmh: uniform_speed_kmh.unwrap_or(speed_kmh) });
    }
    Ok(links)
}

type Rows<T> = (Vec<T>, Vec<LeftOut>);

fn read_requests(
    file: String,
    reader: impl Read,
    roads: &Roads,
) -> Result<Rows<(TripRequest, String)>, ScenarioError> {
    let mut requests = Vec::new();
    let mut sieve = RowFilter::default();
    let mut times = Times::default();
    let columns = ["request_id", "t_s", "o_lat", "o_lon", "d_lat", "d_lon", "passengers"];
    let mut sheet = Sheet::open(&file, reader, &columns)?;
    while let Some(row) = sheet.next()? {
        let t_ms = times.read(&row)?;
        let (from, to) = (row.point("o_lat", "o_lon")?, row.point("d_lat", "d_lon")?);
        let party = row.people("passengers")?;
        let ends = junction(roads, &file, row.line, from)
            .and_then(|start| Ok((start, junction(roads, &file, row.line, to)?)));
        let Some((from_junction, to_junction)) = sieve.sift(ends)? else { continue };
        let request = TripRequest { t_ms, from, to, from_junction, to_junction, party };
        requests.push((request, row.text("request_id").to_owned()));
    }
    requests.sort_by_key(|(request, _)| request.t_ms);
    let start_ms = times.start_ms(requests.first().map_or(0, |(request, _)| request.t_ms))?;
    requests.iter_mut().for_each(|(request, _)| request.t_ms -= start_ms);
    Ok((requests, sieve.finish()?))
}

fn read_vehicles(
    file: String,
    reader: impl Read,
    roads: &Roads,
) -> Result<Rows<VehicleStart>, ScenarioError> {
    let mut vehicles = Vec::new();
    let mut sieve = RowFilter::default();
    let mut sheet = Sheet::open(&file, reader, &["vehicle_id", "lat", "lon", "seats"])?;
    while let Some(row) = sheet.next()? {
        let (point, seats) = (row.point("lat", "lon")?, row.people("seats")?);
        if let Some(junction) = sieve.sift(junction(roads, &file, row.line, point))? {
            vehicles.push(VehicleStart { point, junction, seats });
        }
    }
    Ok((vehicles, sieve.finish()?))
}

/// The junction nearest to a place that is near the roads.
fn junction(roads: &Roads, file: &str, line: u64, point: GeoPoint) -> Result<Junction, ScenarioError> {
    let nearest = |point: GeoPoint| {
        let junction = roads.snap(point);
        (junction, roads.point(junction).distance_m(point))
    };
    let (junction, metres) = nearest(point);
    if metres <= SNAP_DISTANCE_MAX_M {
        return Ok(junction);
    }
    let shown = |point: GeoPoint| format!("{},{}", point.lat(), point.lon());
    let meant = point.swapped().filter(|point| nearest(*point).1 <= SNAP_DISTANCE_MAX_M);
    Err(ScenarioError::FarFromRoads {
        file: file.to_owned(),
        line,
        place: shown(point),
        km: metres / 1_000.0,
        expected: match meant {
            Some(meant) => format!("did you mean {}? Latitude and longitude are exchanged", shown(meant)),
            None => format!("expected a place within {} km of {NODES}", SNAP_DISTANCE_MAX_M / 1_000.0),
        },
    })
}
