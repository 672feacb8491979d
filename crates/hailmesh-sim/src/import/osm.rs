//! Roads from an extract of OpenStreetMap (PBF).

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::io::{self, BufRead as _, BufReader, Read};

use hailmesh_osm::{self as pbf, Element};
use hailmesh_types::GeoPoint;
use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};

use super::access::{self, Drive};
use super::{Area, EXTRACT_LIMIT, EXTRACT_WITH_AREA_LIMIT};
use crate::roads::MAX_LINK_KM;
use crate::scenario::{Limited, ScenarioError, not_pbf};

/// The files of the roads, as text, and what they are made of.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RoadFiles {
    /// `nodes.csv`: junctions and dead ends, numbered from 0 in the order of their ids.
    pub nodes: String,
    /// `edges.csv`: the roads between them, each direction that may be driven.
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

/// Shorter links get this length, km: a network has none of length 0.
const LEAST_KM: f64 = 0.001;
/// Most places that are kept, as for a map.
const PLACES_MAX: usize = 150_000_000;
/// Most links: more are longer than a road network may be.
const LINKS_MAX: usize = 10_000_000;

/// A place of the extract.
#[derive(Clone, Copy)]
struct Place {
    id: i64,
    point: GeoPoint,
}

/// A road that cars may use.
struct Way {
    refs: Vec<i64>,
    speed_kmh: f64,
    forward: bool,
    backward: bool,
}

struct Edge {
    from: i64,
    to: i64,
    length_km: f64,
    speed_kmh: f64,
}

/// What an extract holds for cars.
#[derive(Default)]
struct Extract {
    /// Places that cars can pass, by id.
    places: Vec<Place>,
    /// Ids of the others.
    barriers: Vec<i64>,
    ways: Vec<Way>,
    /// The places of roads that are closed to cars.
    closed: Vec<Vec<i64>>,
    has_relations: bool,
}

impl Extract {
    fn find(&self, id: i64) -> Option<Place> {
        self.places.binary_search_by_key(&id, |place| place.id).ok().map(|at| self.places[at])
    }
}

/// Makes a road network from an extract: the classes motorway to living street, without
/// those that are closed to a car with a passenger and without what lies behind barriers;
/// one-way roads by `oneway`, roundabouts and motorways; speeds by `maxspeed`, else by
/// class, without traffic. Roads are cut where they meet. Only the largest part in which
/// every junction can be reached from every other is kept. Turn restrictions are not looked
/// at, and ferries are not taken.
///
/// With an area, roads outside of it are cut off. All places of the area are held in
/// memory (16 bytes each): take an extract of a city, not of a continent.
///
/// # Errors
/// When the file is not PBF, is beyond a limit, or has no roads that cars use.
pub fn roads(file: &str, reader: impl Read + Send, area: Option<Area>) -> Result<RoadFiles, ScenarioError> {
    let extract = read(file, reader, area)?;
    let (edges, stops) = cut(&extract).ok_or_else(|| ScenarioError::Unreadable {
        file: file.to_owned(),
        reason: too_many("links", LINKS_MAX),
    })?;
    let mut ids: Vec<i64> = edges.iter().flat_map(|edge| [edge.from, edge.to]).collect();
    ids.sort_unstable();
    ids.dedup();
    if ids.is_empty() {
        let (places, ways) = (extract.places.len(), extract.ways.len());
        let reason = if places > 0 && ways + extract.closed.len() == 0 && !extract.has_relations {
            format!(
                "{places} places and no roads: if this is a download, it stopped early; download it again"
            )
        } else {
            format!(
                "{places} places and {ways} roads for cars, none of which joins two places; expected ways with a \
                 highway tag of motorway to living_street"
            )
        };
        return Err(ScenarioError::Nothing { file: file.to_owned(), reason });
    }
    let kept = largest_part(&ids, &edges);
    let files = write(&extract, &ids, &kept, &edges);
    let is_inside = |refs: &&Vec<i64>| refs.iter().any(|id| extract.find(*id).is_some());
    Ok(RoadFiles {
        closed: extract.closed.iter().filter(is_inside).count() as u64,
        barriers: stops.barriers.len() as u64,
        broken: if area.is_none() { stops.broken } else { 0 },
        may_lack_roads: !extract.has_relations,
        ..files
    })
}

fn read(file: &str, reader: impl Read + Send, area: Option<Area>) -> Result<Extract, ScenarioError> {
    let unreadable = |reason: String| ScenarioError::Unreadable { file: file.to_owned(), reason };
    let limit = if area.is_some() { EXTRACT_WITH_AREA_LIMIT } else { EXTRACT_LIMIT };
    let mut reader = BufReader::new(Limited::new(reader, limit));
    let start = reader.fill_buf().map_err(|error| unreadable(error.to_string()))?;
    if let Some(reason) = not_pbf(start) {
        return Err(unreadable(reason));
    }
    let mut extract = Extract::default();
    let place = |extract: &mut Extract, id: i64, at: (i64, i64), tags: &[(&str, &str)]| {
        // Places off the globe are mistakes in the extract, and no road can use them.
        let e7 = i32::try_from(at.0).ok().zip(i32::try_from(at.1).ok());
        let point = e7.and_then(|(lat, lon)| GeoPoint::from_e7(lat, lon).ok());
        let Some(point) = point.filter(|point| area.is_none_or(|area| area.contains(*point))) else { return };
        if access::is_barrier(tags) {
            extract.barriers.push(id);
        } else {
            extract.places.push(Place { id, point });
        }
    };
    let read = pbf::try_read(reader, &mut |element| {
        match element {
            Element::Place { id, lat, lon, tags } => place(&mut extract, id, (lat, lon), tags),
            Element::Way { refs, tags, .. } => match access::way(tags) {
                Drive::NoRoad => {}
                Drive::Closed => extract.closed.push(refs.to_vec()),
                Drive::Open { speed_kmh, forward, backward } => {
                    extract.ways.push(Way { refs: refs.to_vec(), speed_kmh, forward, backward });
                }
            },
            Element::Relation { .. } => extract.has_relations = true,
        }
        if extract.places.len() > PLACES_MAX {
            Err(io::Error::other(too_many("points", PLACES_MAX)))
        } else {
            Ok(())
        }
    });
    read.map_err(|error| unreadable(error.to_string()))?;
    extract.places.sort_unstable_by_key(|place| place.id);
    extract.places.dedup_by_key(|place| place.id);
    extract.barriers.sort_unstable();
    // A way that holds the positions of its places gives a barrier once more, without its tags.
    extract.places.retain(|place| extract.barriers.binary_search(&place.id).is_err());
    Ok(extract)
}

fn too_many(what: &str, limit: usize) -> String {
    format!("it has more {what} than the limit of {limit}: take an extract or an area of a city")
}

/// Where roads end that go on.
#[derive(Default)]
struct Stops {
    barriers: BTreeSet<i64>,
    /// Roads of which the extract lacks places.
    broken: u64,
}

/// Cuts ways where they meet, and measures the pieces; none if they are more than [`LINKS_MAX`].
fn cut(extract: &Extract) -> Option<(Vec<Edge>, Stops)> {
    let ways = &extract.ways;
    // A place is a junction when a way ends there or when it is there a second time.
    let mut seen: Vec<i64> = ways.iter().flat_map(|way| way.refs.iter().copied()).collect();
    seen.extend(ways.iter().flat_map(|way| way.refs.first().into_iter().chain(way.refs.last())));
    seen.sort_unstable();
    let junctions: Vec<i64> = seen.chunk_by(i64::eq).filter_map(|same| same.get(1).copied()).collect();
    drop(seen);
    let mut edges = Vec::new();
    let mut stops = Stops::default();
    for way in ways {
        let mut start: Option<Place> = None;
        let mut before: Option<Place> = None;
        let mut length_km = 0.0;
        let mut is_broken = false;
        for &id in &way.refs {
            let Some(here) = extract.find(id) else {
                // The road ends at the last place that can be reached.
                piece(&mut edges, way, start, before, length_km);
                (start, before, length_km) = (None, None, 0.0);
                if extract.barriers.binary_search(&id).is_ok() {
                    stops.barriers.insert(id);
                } else {
                    is_broken = true;
                }
                continue;
            };
            length_km += before.map_or(0.0, |before| before.point.distance_m(here.point) / 1_000.0);
            before = Some(here);
            if start.is_none() {
                start = Some(here);
            } else if junctions.binary_search(&id).is_ok() {
                piece(&mut edges, way, start, before, length_km);
                (start, length_km) = (Some(here), 0.0);
            }
        }
        piece(&mut edges, way, start, before, length_km);
        stops.broken += u64::from(is_broken);
        if edges.len() > LINKS_MAX {
            return None;
        }
    }
    Some((edges, stops))
}

fn piece(edges: &mut Vec<Edge>, way: &Way, start: Option<Place>, end: Option<Place>, length_km: f64) {
    let (Some(start), Some(end)) = (start, end) else { return };
    // A loop from a junction back to itself leads nowhere.
    if start.id == end.id || length_km > MAX_LINK_KM {
        return;
    }
    let edge = |from: Place, to: Place| Edge {
        from: from.id,
        to: to.id,
        length_km: length_km.max(LEAST_KM),
        speed_kmh: way.speed_kmh,
    };
    if way.forward {
        edges.push(edge(start, end));
    }
    if way.backward {
        edges.push(edge(end, start));
    }
}

/// For each id whether it is in the largest part in which all reach all; of several the
/// one with the lowest id.
fn largest_part(ids: &[i64], edges: &[Edge]) -> Vec<bool> {
    let mut graph = DiGraph::<(), ()>::with_capacity(ids.len(), edges.len());
    for _ in ids {
        graph.add_node(());
    }
    for edge in edges {
        graph.add_edge(NodeIndex::new(index(ids, edge.from)), NodeIndex::new(index(ids, edge.to)), ());
    }
    let parts = kosaraju_scc(&graph);
    let lowest = |part: &Vec<NodeIndex>| part.iter().min().copied();
    let largest = parts.iter().max_by_key(|part| (part.len(), std::cmp::Reverse(lowest(part))));
    let mut kept = vec![false; ids.len()];
    for node in largest.into_iter().flatten() {
        kept[node.index()] = true;
    }
    kept
}

fn index(ids: &[i64], id: i64) -> usize {
    ids.binary_search(&id).expect("an end of an edge")
}

fn write(extract: &Extract, ids: &[i64], kept: &[bool], edges: &[Edge]) -> RoadFiles {
    let mut numbers = vec![None; ids.len()];
    let mut nodes = "node,lat,lon\n".to_owned();
    let mut junctions = 0_u64;
    for (at, &id) in ids.iter().enumerate().filter(|&(at, _)| kept[at]) {
        let point = extract.find(id).expect("an end of an edge").point;
        let _ = writeln!(nodes, "{junctions},{},{}", point.lat(), point.lon());
        numbers[at] = Some(junctions);
        junctions += 1;
    }
    let mut text = "from,to,length_km,speed_kmh\n".to_owned();
    let mut links = 0;
    for edge in edges {
        let ends = (numbers[index(ids, edge.from)], numbers[index(ids, edge.to)]);
        if let (Some(from), Some(to)) = ends {
            let _ = writeln!(text, "{from},{to},{:.6},{:.3}", edge.length_km, edge.speed_kmh);
            links += 1;
        }
    }
    let cut_off = ids.len() as u64 - junctions;
    RoadFiles { nodes, edges: text, junctions, links, cut_off, ..RoadFiles::default() }
}
