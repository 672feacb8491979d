//! Divides a network into sectors, with all that snapping and searches need.
//!
//! The bytes of a sector depend on its own roads and on its neighbours' junctions with links across a border. So a change
//! elsewhere leaves them as they are.

use hailmesh_types::GeoPoint;
use miniz_oxide::deflate::compress_to_vec_zlib;

use crate::casts::{number, whole};
use crate::label::{LabelTable, exits_column};
use crate::network::{Edge, Network, length_m};
use crate::packed::STEP_E7;
use crate::plane::BoundingBox;
use crate::profile::LinkRules;
use crate::restricted::Restricted;
use crate::router::{Directory, DirectoryEntry, Router, SectorKey};
use crate::sector::{Appendix, Columns, LINKS_PER_BOX, LinkExtra, Properties, turn_byte};
use crate::snap::LinkFilter;
use crate::turns::Turns;
use crate::{Vehicle, Vehicles};

/// So many trips measure the mean speed of empty roads, each of about this length, degrees of latitude.
const SAMPLE_TRIPS: u32 = 100;
const SAMPLE_DEGREES: f64 = 0.025;
/// Their mean speed where the network is too small for such trips, km/h.
const FALLBACK_FREE_FLOW_KMH: f64 = 35.0;

/// While a network is divided, an arm has the number of the edge that leaves by it. Two more follow for each further
/// state of [`Turns`]. So twins differ in the last bit.
struct Partition<'n> {
    network: &'n Network,
    turns: Turns,
    /// For each link, [`Turns::connected`] without private roads and gates, with them, and for through traffic.
    connected: Vec<Vehicles>,
    reachable: Vec<Vehicles>,
    through: Vec<Vehicles>,
    step_e7: i32,
    /// For each junction.
    keys: Vec<SectorKey>,
    /// For each arm, its number in its sector.
    indexes: Vec<u32>,
}

impl Network {
    /// The directory and the bytes of all sectors, at a level of zlib.
    #[must_use]
    pub fn partition(
        &self,
        sector_of: &dyn Fn(GeoPoint) -> SectorKey,
        compression_level: u8,
    ) -> (Directory, Vec<(SectorKey, Vec<u8>)>) {
        let (partition, arms) = Partition::new(self, sector_of);
        let (mut directory, mut sectors) = (Directory::default(), Vec::new());
        for arms in arms.chunk_by(|a, b| partition.key(*a) == partition.key(*b)) {
            let key = partition.key(arms[0]);
            directory.sectors.push(DirectoryEntry {
                key,
                arms: number(arms.len()),
                bounds: partition.bounds(arms),
            });
            let (columns, appendix) = partition.columns(arms);
            // Writing to memory cannot fail.
            let mut bytes = postcard::to_vec(&columns).unwrap_or_default();
            if !self.junction_rules.is_empty() {
                bytes.extend(postcard::to_vec(&appendix).unwrap_or_default());
            }
            if !self.country_percents.is_empty() {
                bytes.extend(postcard::to_vec(&appendix.country_percents).unwrap_or_default());
            }
            sectors.push((key, compress_to_vec_zlib(&bytes, compression_level)));
        }
        drop(partition);
        directory.free_kmh_max = self.links.iter().map(|link| link.profile.free_kmh).max().unwrap_or(1);
        directory.typical_kmh_max = self.links.iter().flat_map(|link| link.typical_kmh).max().unwrap_or(0);
        directory.is_left_hand = self.is_left_hand();
        let empty = Router::new(directory, None);
        sectors.iter().for_each(|(key, bytes)| empty.add(*key, bytes.clone()));
        let free_kmh_mean = self.mean_kmh(&empty).unwrap_or(FALLBACK_FREE_FLOW_KMH);
        (Directory { free_kmh_mean, times: self.times.clone(), ..empty.directory }, sectors)
    }

    /// The mean speed of short trips all over the network.
    fn mean_kmh(&self, router: &Router) -> Option<f64> {
        let wanted = LinkFilter { vehicle: Vehicle::Car, can_stop: true, is_connected: true };
        let trip = |trip: u32| {
            let link = self.links.get(self.links.len() * trip as usize / SAMPLE_TRIPS as usize)?;
            let from = self.points[link.shape.start as usize];
            // The direction changes by one radian from trip to trip.
            let (east, north) = f64::from(trip).sin_cos();
            let lon = from.lon() + east * SAMPLE_DEGREES / from.lat().to_radians().cos();
            let to = GeoPoint::from_degrees(from.lat() + north * SAMPLE_DEGREES, lon).ok()?;
            let [from, to] = [from, to].map(|place| router.snap(place, wanted, false).ok().flatten());
            let path = router.path(&from?, &to?, Vehicle::Car, true).ok()??;
            // Whole metres keep the last bits of a machine's sines out of the directory.
            Some((length_m(&path.line).round(), f64::from(path.ms)))
        };
        let trips = (0..SAMPLE_TRIPS).filter_map(trip);
        let (metres, ms) = trips.fold((0.0, 0.0), |sum, trip| (sum.0 + trip.0, sum.1 + trip.1));
        (ms > 0.0 && metres > 0.0).then(|| metres / ms * 3_600.0)
    }
}

impl<'n> Partition<'n> {
    /// Also returns all arms, in the order in which they are stored.
    fn new(network: &'n Network, sector_of: &dyn Fn(GeoPoint) -> SectorKey) -> (Self, Vec<u32>) {
        let turns = Turns::of(network);
        let mut keys = vec![(0, 0); network.barriers.len()];
        network.edges().for_each(|edge| keys[network.tail(edge) as usize] = sector_of(network.start(edge)));
        let is_rounded =
            network.points.iter().all(|at| at.lat_e7() % STEP_E7 == 0 && at.lon_e7() % STEP_E7 == 0);
        let step_e7 = if is_rounded { STEP_E7 } else { 1 };
        let connected = turns.connected(|turn| turn.vehicles);
        let (reachable, through) = if turns.has_restricted() {
            (turns.connected(|turn| turn.usable), turns.connected(|turn| turn.through))
        } else {
            (connected.clone(), connected.clone())
        };
        let own = Self { network, connected, reachable, through, turns, step_e7, keys, indexes: Vec::new() };
        let mut arms: Vec<u32> = (0..own.arm_of(number(own.turns.states()))).collect();
        // Junctions at the border come first, because other sectors name their arms.
        arms.sort_by_cached_key(|&arm| {
            let (key, junction) = (own.key(arm), own.junction(arm));
            let exits = own.turns.exits(junction);
            let is_inner = exits.iter().all(|exit| own.key(exit.reversed().0) == key);
            (key, is_inner, z_order(network.start(exits[0])), junction)
        });
        let mut indexes = vec![0; arms.len()];
        for arms in arms.chunk_by(|a, b| own.key(*a) == own.key(*b)) {
            (0..).zip(arms).for_each(|(index, arm)| indexes[*arm as usize] = index);
        }
        (Self { indexes, ..own }, arms)
    }

    fn edges(&self) -> u32 {
        number(2 * self.network.links.len())
    }

    /// The arm by which a state leaves.
    fn arm_of(&self, state: u32) -> u32 {
        state + state.saturating_sub(self.edges())
    }

    /// The reverse; none against the direction of a further state.
    fn state_of(&self, arm: u32) -> Option<u32> {
        let beyond = arm.saturating_sub(self.edges());
        beyond.is_multiple_of(2).then_some(arm - beyond / 2)
    }

    fn edge(&self, arm: u32) -> Edge {
        self.state_of(arm).map_or_else(|| self.edge(arm ^ 1).reversed(), |state| self.turns.edge(state))
    }

    fn junction(&self, arm: u32) -> u32 {
        self.network.tail(self.edge(arm))
    }

    fn key(&self, arm: u32) -> SectorKey {
        self.keys[self.junction(arm) as usize]
    }

    fn bounds(&self, arms: &[u32]) -> BoundingBox {
        BoundingBox::of(arms.iter().flat_map(|arm| self.network.shape(self.edge(*arm).link())).copied())
    }

    fn steps(&self, from: Option<GeoPoint>, to: GeoPoint) -> [i32; 2] {
        [GeoPoint::lat_e7, GeoPoint::lon_e7]
            .map(|e7| (e7(to) / self.step_e7).wrapping_sub(from.map_or(0, e7) / self.step_e7))
    }

    fn columns(&self, arms: &[u32]) -> (Columns, Appendix) {
        let mut appendix = Appendix::default();
        let (mut columns, mut before) = (Columns { step_e7: self.step_e7, ..Columns::default() }, None);
        for arms in arms.chunk_by(|a, b| self.junction(*a) == self.junction(*b)) {
            let at = self.network.start(self.edge(arms[0]));
            columns.positions.push(self.steps(before.replace(at), at));
            let degree = u16::try_from(arms.len()).unwrap_or(u16::MAX);
            columns.junctions.push((degree, self.network.is_barrier(self.junction(arms[0]))));
            appendix.mini_roundabouts.push(self.network.rules_at(self.junction(arms[0])).mini_roundabout);
            for arm in arms {
                let row = columns.turns.len();
                columns.turns.resize(row + arms.len(), 0);
                for turn in self.state_of(arm ^ 1).into_iter().flat_map(|state| self.turns.all_onward(state))
                {
                    let exit =
                        self.indexes[self.arm_of(turn.state) as usize] - self.indexes[arms[0] as usize];
                    columns.turns[row + exit as usize] = turn_byte(turn.ms, turn.vehicles);
                    if turn.usable != turn.through {
                        appendix.turns.push((number(row) + exit, turn.usable, turn.enters));
                    }
                }
            }
        }
        let firsts: Vec<u32> = arms.iter().copied().filter(|arm| self.add_link(*arm, &mut columns)).collect();
        columns.boxes = firsts.chunks(LINKS_PER_BOX).map(|arms| self.bounds(arms)).collect();
        let mut table = LabelTable::default();
        let label_numbers =
            firsts.iter().map(|arm| table.number_of(self.network.label(self.edge(*arm).link()))).collect();
        appendix.links = firsts.iter().map(|arm| self.extra(*arm)).collect();
        appendix.country_percents =
            firsts.iter().map(|arm| self.network.country_percent(self.edge(*arm).link())).collect();
        appendix.exits = exits_column(&table.labels);
        (Columns { label_numbers, labels: table.labels, ..columns }, appendix)
    }

    fn extra(&self, arm: u32) -> LinkExtra {
        let link = self.edge(arm).link() as usize;
        let restricted = [arm, arm ^ 1].map(|arm| {
            self.state_of(arm).map_or_else(Restricted::default, |_| self.network.restricted(self.edge(arm)))
        });
        LinkExtra {
            rules: LinkRules { restricted, ..self.network.links[link].profile.rules },
            gated: self.reachable[link] & !self.connected[link],
            enclosed: self.reachable[link] & !self.through[link],
        }
    }

    /// Adds the link of an arm, and returns true, unless its twin has come before.
    fn add_link(&self, arm: u32, columns: &mut Columns) -> bool {
        let (edge, both) = (self.edge(arm), [arm, arm ^ 1]);
        let [index, twin_index] = both.map(|arm| self.indexes[arm as usize]);
        let is_foreign = self.key(arm) != self.key(arm ^ 1);
        if !is_foreign && twin_index < index {
            return false;
        }
        let (link, mut shape) = (self.network.link(edge.link()), self.network.shape(edge.link()).to_vec());
        columns.lengths_dm.push(whole((length_m(&shape) * 10.0).ceil()));
        if edge.direction() == 1 {
            shape.reverse();
        }
        if is_foreign {
            columns.twins.push(0);
            columns.foreign_twins.push((self.key(arm ^ 1), twin_index));
        } else {
            columns.twins.push(twin_index - index);
            shape.pop();
        }
        columns.point_counts.push(number(shape.len() - 1));
        columns.points.extend(shape.array_windows().map(|[before, after]| self.steps(Some(*before), *after)));
        columns.properties.push(Properties {
            open: both.map(|arm| self.state_of(arm).map_or(0, |_| self.network.open_to(self.edge(arm)))),
            connected: self.connected[edge.link() as usize],
            can_stop: link.profile.can_stop,
            is_copy: arm >= self.edges(),
            free_kmh: link.profile.free_kmh,
            typical_kmh: both.map(|arm| link.typical_kmh[self.edge(arm).direction()]),
        });
        true
    }
}

/// The Morton code: points that are near each other mostly have near ones.
fn z_order(point: GeoPoint) -> u64 {
    let spread =
        |e7: i32| (0..32).map(|bit| u64::from(e7.cast_unsigned() >> bit & 1) << (2 * bit)).sum::<u64>();
    spread(point.lat_e7()) << 1 | spread(point.lon_e7())
}
