//! What simulated nodes know of the roads, and roads that come from the map of a real node.

use std::collections::BTreeSet;
use std::sync::Arc;

use hailmesh_roads::{JunctionGraph, Network, Street, Vehicle};
use hailmesh_types::{Duration, GeoPoint};
use petgraph::algo::kosaraju_scc;
use petgraph::graph::DiGraph;
use serde::Serialize;

use super::snap::Snap;
use super::times::Times;
use super::{Junction, Link, MAX_LINK_KM, MAX_SPEED_KMH, MIN_SPEED_KMH, Roads, RoadsError};

/// What the nodes of a run know. Cars drive on the true roads whatever their nodes know, and dispatchers know
/// everything.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Knowledge {
    /// Nodes estimate drives by the straight line.
    NoMap,
    /// Nodes know the streets, and learn speeds from their own rides.
    Map,
    /// Nodes know the streets and the typical speed of each.
    MapWithSpeeds,
}

impl std::fmt::Display for Knowledge {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::NoMap => "no map",
            Self::Map => "a map without speeds",
            Self::MapWithSpeeds => "a map with speeds",
        })
    }
}

/// The error when nodes are to know more of the roads than the scenario has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("nodes cannot have {wanted}: this scenario has {has}")]
pub struct KnowledgeError {
    /// The road knowledge that was asked for.
    pub wanted: Knowledge,
    /// The most road knowledge that the scenario allows.
    pub has: Knowledge,
}

impl Roads {
    /// The roads for cars of a map: its largest part in which each junction can be reached from each other. A
    /// street takes as long as a node with this mean speed expects, but turns take no time.
    ///
    /// # Errors
    /// When the map has no such part.
    pub fn of_map(map: Network, mean_kmh: u16) -> Result<Self, RoadsError> {
        let prepared = hailmesh_roads::Roads::new(map.clone(), mean_kmh);
        let (points, links) = largest_component(&prepared.junction_graph(Vehicle::Car));
        let roads = Self::new(points, links)?;
        let knowledge = if map.has_speeds() { Knowledge::MapWithSpeeds } else { Knowledge::Map };
        let times = Times { of_cars: map.times().cloned(), of_nodes: None };
        roads.keep_prepared(prepared, knowledge, mean_kmh);
        let kerbs = map.downtown(f64::INFINITY).into();
        Ok(Self { map: Some(Arc::new(map)), kerbs: Some(kerbs), knowledge, times, ..roads })
    }

    /// What nodes know of these roads: at first all that there is. A lattice has no map.
    #[must_use]
    pub const fn knowledge(&self) -> Knowledge {
        self.knowledge
    }

    /// A copy of the roads of which nodes know only `wanted`.
    ///
    /// # Errors
    /// When `wanted` is more than nodes know of these roads.
    pub fn with_knowledge(&self, wanted: Knowledge) -> Result<Self, KnowledgeError> {
        if wanted > self.knowledge {
            return Err(KnowledgeError { wanted, has: self.knowledge });
        }
        Ok(Self { knowledge: wanted, ..self.clone() })
    }

    /// A junction where the map that nodes have is densest; without a map the first one.
    #[must_use]
    pub fn downtown(&self) -> GeoPoint {
        let centre = match &self.kerbs {
            Some(kerbs) if self.knowledge > Knowledge::NoMap => kerbs.first().copied(),
            _ => self.known_map().and_then(|map| map.downtown(0.0).first().copied()),
        };
        centre.unwrap_or_else(|| self.point(Junction(0)))
    }

    /// A function that moves a pickup off a motorway or out of a tunnel, to the nearest junction where a car may stop.
    pub(crate) fn pickup_finder(&self) -> impl Fn(GeoPoint) -> GeoPoint {
        let mut kerbs = self.kerbs.as_deref().map_or_default(<[_]>::to_vec);
        let junctions: BTreeSet<GeoPoint> = (0..)
            .take(if kerbs.is_empty() { 0 } else { self.len() })
            .map(|number| self.point(Junction(number)))
            .collect();
        kerbs.retain(|kerb| junctions.contains(kerb));
        kerbs.sort_unstable();
        let snap = (!kerbs.is_empty()).then(|| Snap::new(&kerbs));
        move |place| match &snap {
            Some(snap) if kerbs.binary_search(&self.point(self.snap(place))).is_err() => {
                kerbs[snap.nearest(place).0 as usize]
            }
            _ => place,
        }
    }

    /// The map that nodes have.
    pub fn known_map(&self) -> Option<Network> {
        let whole = || self.map.as_deref().cloned().or_else(|| self.junction_graph().to_network().ok());
        match self.knowledge {
            Knowledge::NoMap => None,
            Knowledge::Map => whole().map(Network::without_speeds).map(|map| {
                let times = self.times.of_nodes.as_ref().or(map.times()).cloned();
                map.with_times(times)
            }),
            Knowledge::MapWithSpeeds => whole(),
        }
    }

    fn junction_graph(&self) -> JunctionGraph {
        let street = |link: Link| Street {
            ends: [link.from.0, link.to.0],
            length_m: link.length_km * 1_000.0,
            time: Duration::from_millis(link.cost().drive().ms),
        };
        let junctions = (0..).take(self.len()).map(|number| self.point(Junction(number))).collect();
        JunctionGraph { junctions, streets: self.links().map(street).collect() }
    }
}

/// The junctions of the largest part of these links in which each junction can be reached from each other, in order.
pub(crate) fn largest_part(ends: impl Iterator<Item = (u32, u32)>) -> Vec<u32> {
    let parts = kosaraju_scc(&DiGraph::<(), ()>::from_edges(ends));
    let largest = parts.into_iter().max_by_key(Vec::len).unwrap_or_default();
    let mut junctions: Vec<u32> = largest.into_iter().map(|node| node.index() as u32).collect();
    junctions.sort_unstable();
    junctions
}

/// The junctions and links of the [`largest_part`] of a graph.
pub(crate) fn largest_component(graph: &JunctionGraph) -> (Vec<GeoPoint>, Vec<Link>) {
    let kept = largest_part(graph.streets.iter().map(|street| (street.ends[0], street.ends[1])));
    let junction = |end: u32| u32::try_from(kept.binary_search(&end).ok()?).ok().map(Junction);
    let link = |street: &Street| {
        let length_km = (street.length_m / 1_000.0).clamp(0.001, MAX_LINK_KM);
        let speed_kmh = length_km * 3_600_000.0 / f64::from(street.time.as_millis().max(1));
        let (from, to) = (junction(street.ends[0])?, junction(street.ends[1])?);
        Some(Link { from, to, length_km, speed_kmh: speed_kmh.clamp(MIN_SPEED_KMH, MAX_SPEED_KMH) })
    };
    let points = kept.iter().map(|node| graph.junctions[*node as usize]).collect();
    (points, graph.streets.iter().filter_map(link).collect())
}
