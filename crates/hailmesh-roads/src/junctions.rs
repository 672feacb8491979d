//! A network as a plain graph of junctions and one-way streets, the form in which simulated cars drive.

use std::collections::BTreeMap;

use hailmesh_types::{Cell, Duration, GeoPoint, Resolution};

use crate::casts::{number, whole};
use crate::network::{Edge, Link, Network, NetworkError, length_m};
use crate::profile::{LinkRules, Profile, whole_kmh};
use crate::sector::edge_ms;
use crate::turns::Turns;
use crate::{Roads, Vehicle};

/// The speed on an empty street of unknown class, km/h.
const DEFAULT_FREE_FLOW_KMH: u8 = 25;

/// One direction of a road between two junctions.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Street {
    /// Its first and last junction, as indexes of [`JunctionGraph::junctions`].
    pub ends: [u32; 2],
    /// Its length, metres.
    pub length_m: f64,
    /// Its typical time.
    pub time: Duration,
}

/// Junctions, and the streets between them.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct JunctionGraph {
    /// Where the junctions are.
    pub junctions: Vec<GeoPoint>,
    /// The streets.
    pub streets: Vec<Street>,
}

impl JunctionGraph {
    /// A network of straight roads of one class, with the typical speeds that give the streets' times.
    ///
    /// # Errors
    /// When there are no streets or too many, or one ends at no junction.
    pub fn to_network(&self) -> Result<Network, NetworkError> {
        let mut network = Network { barriers: vec![0; self.junctions.len()], ..Network::default() };
        let mut links = BTreeMap::new();
        for &Street { ends: [from, to], time, .. } in &self.streets {
            let ends = [from.min(to), from.max(to)];
            let point = |end: u32| self.junctions.get(end as usize).copied().ok_or(NetworkError::Unreadable);
            let shape = [point(ends[0])?, point(ends[1])?];
            let link = *links.entry(ends).or_insert_with(|| {
                let start = number(network.points.len());
                network.points.extend(shape);
                let profile = Profile {
                    open: [0, 0],
                    free_kmh: DEFAULT_FREE_FLOW_KMH,
                    can_stop: true,
                    rules: LinkRules::default(),
                };
                network.links.push(Link { ends, shape: start..start + 2, profile, typical_kmh: [0, 0] });
                network.links.len() - 1
            });
            let (link, direction) = (&mut network.links[link], usize::from(from > to));
            let kmh = whole_kmh(length_m(&shape) * 3_600.0 / f64::from(time.as_millis().max(1)));
            link.profile.open[direction] = Vehicle::all_that(|_| true);
            link.typical_kmh[direction] = link.typical_kmh[direction].max(kmh);
        }
        network.within_limits()
    }
}

impl Network {
    /// As [`Roads::junction_graph`], with the times of empty roads.
    #[must_use]
    pub fn into_free_flow_graph(self, vehicle: Vehicle) -> JunctionGraph {
        self.junction_graph(vehicle, None)
    }

    /// `traffic` is that of [`edge_ms`].
    fn junction_graph(&self, vehicle: Vehicle, traffic: Option<f64>) -> JunctionGraph {
        let (network, turns) = (self, Turns::of(self));
        let is_open = |edge: &Edge| network.open_to(*edge) & vehicle.bit() != 0;
        let exits = |junction: u32| turns.exits(junction).iter().copied().filter(is_open);
        let onward = |state: u32| turns.onward(state, vehicle).map(|turn| turn.state);
        let mut junctions = vec![network.points[0]; network.barriers.len()];
        network.edges().for_each(|edge| junctions[network.tail(edge) as usize] = network.start(edge));
        // For each state, the junction at its end.
        let mut heads = Vec::with_capacity(turns.states());
        let mut restricted = Vec::new();
        for state in 0..number(turns.states()) {
            let (edge, head) = (turns.edge(state), network.head(turns.edge(state)));
            if !is_open(&edge) || onward(state).eq(exits(head).map(|exit| exit.0)) {
                heads.push(head);
            } else {
                heads.push(number(junctions.len()));
                junctions.push(junctions[head as usize]);
                restricted.push(state);
            }
        }
        let street = |from: u32, state: u32| {
            let edge = turns.edge(state);
            let (link, length_m) = (network.link(edge.link()), length_m(network.shape(edge.link())));
            let country = network.country_percent(edge.link());
            let ms = edge_ms(
                length_m,
                link.profile.free_kmh,
                link.typical_kmh[edge.direction()],
                country,
                traffic,
            );
            let time = Duration::from_millis(whole(f64::from(ms) * traffic.unwrap_or(1.0)));
            Street { ends: [from, heads[state as usize]], length_m, time }
        };
        let mut streets: Vec<Street> =
            network.edges().filter(is_open).map(|edge| street(network.tail(edge), edge.0)).collect();
        for state in restricted {
            streets.extend(onward(state).map(|next| street(heads[state as usize], next)));
        }
        JunctionGraph { junctions, streets }
    }
}

impl Roads {
    /// The roads of a vehicle as a plain graph. A junction with a barrier or a turn restriction is there once
    /// more for each way into it from which not all ways lead on. Turns take no time.
    #[must_use]
    pub fn junction_graph(&self, vehicle: Vehicle) -> JunctionGraph {
        self.network.junction_graph(vehicle, self.router.traffic)
    }

    /// The roads.
    #[must_use]
    pub const fn network(&self) -> &Network {
        &self.network
    }
}

impl Network {
    /// The junctions within a radius of where the roads are densest, at which a car can stop and drive on.
    /// The nearest comes first.
    #[must_use]
    pub fn downtown(&self, radius_m: f64) -> Vec<GeoPoint> {
        let (network, connected) = (self, Turns::of(self).connected(|turn| turn.vehicles));
        let is_usable = |edge: &Edge| {
            let is_connected = connected[edge.link() as usize] & Vehicle::Car.bit() != 0;
            is_connected && network.link(edge.link()).profile.can_stop
        };
        let mut corners: Vec<GeoPoint> =
            network.edges().filter(is_usable).map(|edge| network.start(edge)).collect();
        corners.sort_unstable();
        corners.dedup();
        let mut cells: BTreeMap<Cell, Vec<GeoPoint>> = BTreeMap::new();
        for corner in &corners {
            cells.entry(Cell::at(*corner, Resolution::TOPIC)).or_default().push(*corner);
        }
        let Some(densest) = cells.into_values().max_by_key(Vec::len) else { return Vec::new() };
        let centre = densest[densest.len() / 2];
        corners.retain(|corner| corner.distance_m(centre) <= radius_m);
        corners.sort_by(|a, b| a.distance_m(centre).total_cmp(&b.distance_m(centre)));
        corners
    }
}
