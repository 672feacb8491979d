//! Questions to a road network, between any two places.

use hailmesh_types::{Cell, Duration, GeoPoint};

use crate::network::{Edge, Network, length_m, number};
use crate::search::{Graph, Path, Tree, whole};
use crate::snap::{Index, Snap};
use crate::{NoRoute, Route, Vehicle, Vehicles};

/// So many trips measure the mean speed of empty roads, each of about this length, degrees of latitude.
const SAMPLE_TRIPS: u32 = 100;
const SAMPLE_DEGREES: f64 = 0.025;
/// Their mean speed where the network is too small for such trips, km/h.
const FALLBACK_FREE_FLOW_KMH: f64 = 35.0;
/// A drive that begins or ends so near to a junction may use any of its roads, metres.
const JUNCTION_RADIUS_M: f64 = 10.0;

/// A network that is ready for questions. The same question always gets the same answer.
#[derive(Debug)]
pub struct Roads {
    pub(crate) graph: Graph,
    index: Index,
    /// For each link, the vehicles for which it is no fragment.
    pub(crate) connected: Vec<Vehicles>,
    /// How much longer a drive takes than the graph says.
    traffic: f64,
}

/// The driving times from everywhere to one place.
#[derive(Debug)]
pub struct Approaches(pub(crate) Tree);

/// The links that an end of a route may lie on.
#[derive(Clone, Copy)]
struct LinkFilter {
    vehicle: Vehicle,
    can_stop: bool,
    is_connected: bool,
}

impl Roads {
    /// Prepares a network. Empty roads would promise pickups too early, so their times are stretched until
    /// short trips have the mean speed of the town. Streets with a typical speed keep it.
    #[must_use]
    pub fn new(network: Network, mean_kmh: u16) -> Self {
        let index = Index::of(&network);
        let graph = Graph::new(network);
        let mut roads = Self { connected: graph.turns.connected(), graph, index, traffic: 1.0 };
        let traffic = roads.free_kmh().unwrap_or(FALLBACK_FREE_FLOW_KMH) / f64::from(mean_kmh.max(1));
        roads.graph.set_speeds(|typical_kmh| (typical_kmh > 0).then(|| f64::from(typical_kmh) * traffic));
        Self { traffic, ..roads }
    }

    /// The route of a ride, which neither begins nor ends on a motorway or in a tunnel.
    ///
    /// # Errors
    /// When a place is off the road, or no road leads there.
    pub fn ride(&self, from: GeoPoint, to: GeoPoint, vehicle: Vehicle) -> Result<Route, NoRoute> {
        self.route(from, to, LinkFilter { vehicle, can_stop: true, is_connected: false }, |snap| snap)
    }

    /// The route of a vehicle that is under way, on any road.
    ///
    /// # Errors
    /// As [`Roads::ride`].
    pub fn drive(&self, from: GeoPoint, to: GeoPoint, vehicle: Vehicle) -> Result<Route, NoRoute> {
        let start = LinkFilter { vehicle, can_stop: false, is_connected: false };
        self.route(from, to, start, |snap| snap.or_corner(&self.graph.network, JUNCTION_RADIUS_M))
    }

    /// One search for the drives of many vehicles to a pickup, as far as they take at most `longest`.
    ///
    /// # Errors
    /// When the place is off the road.
    pub fn approaches(
        &self,
        to: GeoPoint,
        vehicle: Vehicle,
        longest: Duration,
    ) -> Result<Approaches, NoRoute> {
        Ok(self.approaches_to(self.kerb(to, vehicle).ok_or(NoRoute::OffRoad)?, vehicle, longest))
    }

    pub(crate) fn approaches_to(&self, to: Snap, vehicle: Vehicle, longest: Duration) -> Approaches {
        Approaches(self.graph.tree(to, vehicle, whole(f64::from(longest.as_millis()) / self.traffic)))
    }

    /// The time of one of those drives, for a vehicle that waits at a place. The approaches must come from
    /// these roads.
    ///
    /// # Errors
    /// When the place is off the road, or no road leads from there in time.
    pub fn approach(&self, from: GeoPoint, approaches: &mut Approaches) -> Result<Duration, NoRoute> {
        let from = self.kerb(from, approaches.0.vehicle).ok_or(NoRoute::OffRoad)?;
        approaches.0.ms_from(&self.graph, &from).map(|ms| self.time(ms)).ok_or(NoRoute::NoConnection)
    }

    /// Whether any street has a typical speed.
    #[must_use]
    pub fn has_speeds(&self) -> bool {
        self.graph.network.has_speeds()
    }

    fn route(
        &self,
        from: GeoPoint,
        to: GeoPoint,
        start: LinkFilter,
        adjust: impl Fn(Snap) -> Snap,
    ) -> Result<Route, NoRoute> {
        let ends = |is_connected: bool| {
            let start = LinkFilter { is_connected, ..start };
            Some(
                [self.snap(from, start)?, self.snap(to, LinkFilter { can_stop: true, ..start })?]
                    .map(&adjust),
            )
        };
        let between = |ends: [Snap; 2]| Some((ends, self.graph.path(&ends[0], &ends[1], start.vehicle)?));
        let nearest = ends(false).ok_or(NoRoute::OffRoad)?;
        let found = between(nearest).or_else(|| ends(true).filter(|ends| *ends != nearest).and_then(between));
        let (ends, path) = found.ok_or(NoRoute::NoConnection)?;
        let line = self.line(&ends, &path);
        let dist_m = whole(length_m(&line).max(from.distance_m(to)).ceil());
        Ok(Route { dist_m, time: self.time(path.ms), line })
    }

    pub(crate) fn time(&self, ms: u32) -> Duration {
        Duration::from_millis(whole(f64::from(ms) * self.traffic))
    }

    fn snap(&self, place: GeoPoint, wanted: LinkFilter) -> Option<Snap> {
        let network = &self.graph.network;
        self.index.snap(network, place, &|link| {
            let profile = network.link(link).profile;
            let open = if wanted.is_connected {
                self.connected[link as usize]
            } else {
                profile.open[0] | profile.open[1]
            };
            open & wanted.vehicle.bit() != 0 && (profile.can_stop || !wanted.can_stop)
        })
    }

    /// Where a vehicle stops for a place.
    pub(crate) fn kerb(&self, place: GeoPoint, vehicle: Vehicle) -> Option<Snap> {
        let snap = |is_connected| self.snap(place, LinkFilter { vehicle, can_stop: true, is_connected });
        Some(snap(true).or_else(|| snap(false))?.or_corner(&self.graph.network, JUNCTION_RADIUS_M))
    }

    /// Up to `most` junctions, evenly spread, that stand for a cell. Without any, the road nearest to it.
    pub(crate) fn kerbs_in(&self, cell: Cell, vehicle: Vehicle, most: usize) -> Vec<Snap> {
        let network = &self.graph.network;
        let is_usable = |link: &u32| {
            self.connected[*link as usize] & vehicle.bit() != 0 && network.link(*link).profile.can_stop
        };
        let links = self.index.links_near(cell.centre(), cell.radius_m()).filter(is_usable);
        let mut edges: Vec<Edge> = links.flat_map(Edge::both).collect();
        edges.sort_unstable_by_key(|edge| (network.start(*edge), network.tail(*edge), *edge));
        edges.dedup_by_key(|edge| network.tail(*edge));
        edges.retain(|edge| {
            !network.is_barrier(network.tail(*edge))
                && Cell::at(network.start(*edge), cell.resolution()) == cell
        });
        let count = edges.len().min(most);
        if count == 0 {
            let mut places = [cell.centre()].into_iter().chain(cell.vertices());
            return places.find_map(|place| self.kerb(place, vehicle)).into_iter().collect();
        }
        (0..count).map(|n| Snap::at_start(network, edges[(2 * n + 1) * edges.len() / (2 * count)])).collect()
    }

    fn line(&self, [from, to]: &[Snap; 2], path: &Path) -> Vec<GeoPoint> {
        let mut line = vec![from.point];
        for (at, edge) in path.edges.iter().enumerate() {
            let shape = self.graph.network.shape(edge.link());
            // Where the path enters and leaves the link, as places between the points of its shape.
            let whole_link = [0, shape.len()];
            let within = |end: &Snap, is_end: bool| (is_end && end.corner.is_none()).then_some(end.after);
            let enters = within(from, at == 0).unwrap_or(whole_link[edge.direction()]);
            let leaves = within(to, at + 1 == path.edges.len()).unwrap_or(whole_link[1 - edge.direction()]);
            let passed = &shape[enters.min(leaves)..enters.max(leaves)];
            if enters < leaves { line.extend(passed) } else { line.extend(passed.iter().rev()) }
        }
        line.push(to.point);
        line.dedup();
        line
    }

    /// The mean speed of short trips all over the network, when its roads are empty.
    fn free_kmh(&self) -> Option<f64> {
        let network = &self.graph.network;
        if network.links.is_empty() {
            return None;
        }
        let wanted = LinkFilter { vehicle: Vehicle::Car, can_stop: true, is_connected: true };
        let trip = |trip: u32| {
            let link = number(network.links.len() * trip as usize / SAMPLE_TRIPS as usize);
            let from = network.shape(link)[0];
            // The direction changes by one radian from trip to trip.
            let (east, north) = f64::from(trip).sin_cos();
            let lon = from.lon() + east * SAMPLE_DEGREES / from.lat().to_radians().cos();
            let to = GeoPoint::from_degrees(from.lat() + north * SAMPLE_DEGREES, lon).ok()?;
            let ends = [self.snap(from, wanted)?, self.snap(to, wanted)?];
            let path = self.graph.path(&ends[0], &ends[1], Vehicle::Car)?;
            Some((length_m(&self.line(&ends, &path)), f64::from(path.ms)))
        };
        let trips = (0..SAMPLE_TRIPS).filter_map(trip);
        let (metres, ms) = trips.fold((0.0, 0.0), |sum, trip| (sum.0 + trip.0, sum.1 + trip.1));
        (ms > 0.0).then(|| metres / ms * 3_600.0)
    }
}
