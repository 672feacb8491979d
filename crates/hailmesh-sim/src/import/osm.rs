//! Roads from an extract of OpenStreetMap (PBF).

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::io::{self, BufRead as _, BufReader, Read};

use hailmesh_osm::{self as pbf, Element};
use hailmesh_roads::{Builder, JunctionGraph, NetworkError, Speeds, Vehicle};
use hailmesh_types::GeoPoint;

use super::{Area, EXTRACT_LIMIT, EXTRACT_WITH_AREA_LIMIT};
use crate::roads::largest_component;
use crate::scenario::{Limited, ScenarioError, not_pbf};

/// The files of the roads, as text, and what they are made of.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RoadFiles {
    /// `nodes.csv`: junctions and dead ends, numbered from 0. A junction with a barrier or a turn restriction
    /// is there once more for each way into it from which not all ways lead on.
    pub nodes: String,
    /// `edges.csv`: the roads between junctions, each direction that may be driven.
    pub edges: String,
    /// Junctions written.
    pub junctions: u64,
    /// Links written.
    pub links: u64,
    /// Junctions left out, because there is no way from them to the others and back.
    pub cut_off: u64,
    /// Roads left out, because they are closed to cars.
    pub closed: u64,
    /// Places where a barrier ends a road.
    pub barriers: u64,
    /// Roads that end early, because the extract lacks some of their places. With an area
    /// none are counted: there roads are cut on purpose.
    pub broken: u64,
    /// Whether nothing follows the roads in the extract. Relations do in a whole one, so
    /// that this is what a download looks like that stopped among the roads.
    pub may_lack_roads: bool,
}

/// Maximum number of points that are kept, as for a map.
const POINTS_MAX: usize = 150_000_000;
const SMALLER_EXTRACT_HINT: &str = "take an extract or an area of a city";

/// What an extract holds for cars.
#[derive(Default)]
struct Extract {
    /// The points in the area, sorted by id.
    points: Vec<(i64, GeoPoint)>,
    builder: Builder,
    /// The ids of the points of each road that is closed to cars.
    closed: Vec<Vec<i64>>,
    has_relations: bool,
}

/// Makes a road network from an extract. It has the roads that a node's map has for cars, with their
/// one-way rules, barriers and turn restrictions, and with their speeds without traffic. Only the largest part
/// in which every junction can be reached from every other is kept.
///
/// With an area, roads outside of it are cut off. All places of the area are held in
/// memory (16 bytes each): take an extract of a city, not of a continent.
///
/// # Errors
/// When the file is not PBF, is beyond a limit, or has no roads that cars use.
pub fn roads(file: &str, reader: impl Read + Send, area: Option<Area>) -> Result<RoadFiles, ScenarioError> {
    let unreadable = |reason: String| ScenarioError::Unreadable { file: file.to_owned(), reason };
    let Extract { points, builder, closed, has_relations } =
        read(reader, area).map_err(|error| unreadable(error.to_string()))?;
    let position = |id: i64| points.binary_search_by_key(&id, |point| point.0).ok().map(|at| points[at].1);
    let is_known = |id: &i64| position(*id).is_some();
    let road_points = || builder.roads().flatten();
    if area.is_none() && 2 * road_points().filter(|id| is_known(id)).count() < road_points().count() {
        return Err(unreadable(pbf::PbfError::MissingPoints.to_string()));
    }
    let barriers: BTreeSet<i64> =
        builder.roads().flatten().copied().filter(|id| builder.is_barrier(*id, Vehicle::Car)).collect();
    let broken = builder.roads().filter(|ids| area.is_none() && !ids.iter().all(is_known)).count();
    let (places, ways) = (points.len(), builder.roads().len());
    let graph = match builder.finish(&position, &Speeds::default()) {
        Ok(built) => built.network.into_free_flow_graph(Vehicle::Car),
        Err(NetworkError::NoRoads) => JunctionGraph::default(),
        Err(error) => return Err(unreadable(format!("{error}: {SMALLER_EXTRACT_HINT}"))),
    };
    let files = write(&graph);
    if files.links == 0 {
        let reason = if places > 0 && ways + closed.len() == 0 && !has_relations {
            format!(
                "{places} places and no roads: if this is a download, it stopped early; download it again"
            )
        } else {
            format!(
                "{places} places and {ways} roads for cars, none of which joins two places both ways; expected \
                 ways with a highway tag of motorway to living_street"
            )
        };
        return Err(ScenarioError::Nothing { file: file.to_owned(), reason });
    }
    Ok(RoadFiles {
        closed: closed.iter().filter(|ids| ids.iter().any(is_known)).count() as u64,
        barriers: barriers.len() as u64,
        broken: broken as u64,
        may_lack_roads: !has_relations,
        ..files
    })
}

fn read(reader: impl Read + Send, area: Option<Area>) -> Result<Extract, pbf::PbfError> {
    let limit = if area.is_some() { EXTRACT_WITH_AREA_LIMIT } else { EXTRACT_LIMIT };
    let mut reader = BufReader::new(Limited::new(reader, limit));
    if let Some(reason) = not_pbf(reader.fill_buf()?) {
        return Err(io::Error::other(reason).into());
    }
    let mut extract = Extract::default();
    pbf::try_read(reader, &mut |element, member_points| {
        match element {
            Element::Place { id, lat, lon, tags } => {
                // Points off the globe are mistakes in the extract, and no road can use them.
                let e7 = i32::try_from(lat).ok().zip(i32::try_from(lon).ok());
                let point = e7.and_then(|(lat, lon)| GeoPoint::from_e7(lat, lon).ok());
                if let Some(point) = point.filter(|point| area.is_none_or(|area| area.contains(*point))) {
                    extract.points.push((id, point));
                    extract.builder.point(id, tags);
                }
            }
            Element::Way { id, refs, tags } => {
                if extract.builder.car_way(id, refs, tags) == Some(false) {
                    extract.closed.push(refs.to_vec());
                }
            }
            Element::Relation { ways, tags } => {
                extract.has_relations = true;
                extract.builder.relation(ways, member_points, tags);
            }
        }
        if extract.points.len() > POINTS_MAX {
            let reason = format!("it has more points than the limit of {POINTS_MAX}: {SMALLER_EXTRACT_HINT}");
            return Err(io::Error::other(reason));
        }
        Ok(())
    })?;
    extract.points.sort_unstable_by_key(|point| point.0);
    extract.points.dedup_by_key(|point| point.0);
    Ok(extract)
}

fn write(graph: &JunctionGraph) -> RoadFiles {
    let (points, mut links) = largest_component(graph);
    // A loop from a junction back to itself leads nowhere.
    links.retain(|link| link.from != link.to);
    let mut nodes = "node,lat,lon\n".to_owned();
    for (number, point) in points.iter().enumerate() {
        let _ = writeln!(nodes, "{number},{},{}", point.lat(), point.lon());
    }
    let mut edges = "from,to,length_km,speed_kmh\n".to_owned();
    for link in &links {
        let _ = writeln!(edges, "{},{},{:.6},{:.3}", link.from.0, link.to.0, link.length_km, link.speed_kmh);
    }
    // By position, so that a junction that is there more than once counts once.
    let positions = |points: &[GeoPoint]| points.iter().collect::<BTreeSet<_>>().len() as u64;
    let cut_off = positions(&graph.junctions) - positions(&points);
    let (junctions, links) = (points.len() as u64, links.len() as u64);
    RoadFiles { nodes, edges, junctions, links, cut_off, ..RoadFiles::default() }
}
