//! The names of the four files of a scenario folder, and the reader of its roads.

use std::collections::BTreeMap;
use std::io::Read;

use hailmesh_types::GeoPoint;

use super::sheet::{Row, Sheet};
use super::{LeftOut, ScenarioError};
use crate::quoted::quoted;
use crate::roads::{
    Junction, Link, MAX_JUNCTIONS, MAX_LINK_KM, MAX_SPEED_KMH, MIN_SPEED_KMH, Roads, RoadsError, largest_part,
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

/// Roads, and what else their tables say.
#[derive(Debug)]
pub struct RoadReading {
    /// The roads.
    pub roads: Roads,
    /// The `node` of each junction.
    pub numbers: Vec<u64>,
    /// The junctions that were left out.
    pub left_out: Vec<LeftOut>,
}

impl From<Roads> for RoadReading {
    fn from(roads: Roads) -> Self {
        Self { roads, numbers: Vec::new(), left_out: Vec::new() }
    }
}

impl RoadReading {
    /// Reads [`NODES`] and [`EDGES`], and keeps the largest part in which each junction can be reached from each other.
    ///
    /// # Errors
    /// The first fault in the nodes or edges, or a network of which no part has more than half of the junctions.
    pub fn of_tables(
        folder: &str,
        nodes: impl Read,
        edges: impl Read,
        uniform_speed_kmh: Option<f64>,
    ) -> Result<Self, ScenarioError> {
        let nodes = Nodes::read(path(folder, NODES), nodes)?;
        let links = read_links(path(folder, EDGES), edges, &nodes, uniform_speed_kmh)?;
        let mut kept = largest_part(links.iter().map(|link| (link.from.0, link.to.0)));
        if kept.len() * 2 <= nodes.points.len() {
            kept = (0..).take(nodes.points.len()).collect();
        }
        let junction = |old: Junction| u32::try_from(kept.binary_search(&old.0).ok()?).ok().map(Junction);
        let link = |link: Link| Some(Link { from: junction(link.from)?, to: junction(link.to)?, ..link });
        let points = kept.iter().map(|old| nodes.points[*old as usize]).collect();
        let roads = Roads::new(points, links.into_iter().filter_map(link).collect());
        let roads = roads.map_err(|error| nodes.explain(path(folder, EDGES), error))?;
        let mut rows: Vec<(Junction, u64, u64)> =
            nodes.numbers.iter().map(|(number, (old, line))| (*old, *number, *line)).collect();
        rows.sort_unstable();
        let (rows, cut_off): (Vec<_>, Vec<_>) =
            rows.into_iter().partition(|(old, ..)| junction(*old).is_some());
        let left_out = cut_off.first().map(|(_, number, line)| LeftOut {
            reason: "cut_off".to_owned(),
            rows: cut_off.len() as u64,
            example: format!(
                "{}, line {line}: junction {number} has no way to the others and back",
                nodes.file
            ),
        });
        let numbers = rows.into_iter().map(|(_, number, _)| number).collect();
        Ok(Self { roads, numbers, left_out: Vec::from_iter(left_out) })
    }

    /// The roads, and what was left out of them.
    #[must_use]
    pub fn into_parts(self) -> (Roads, Vec<LeftOut>) {
        (self.roads, self.left_out)
    }
}

/// The name of a file of a scenario folder in errors.
pub fn path(folder: &str, file: &str) -> String {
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
        while let Some(row) = sheet.next_row()? {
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
    while let Some(row) = sheet.next_row()? {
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
