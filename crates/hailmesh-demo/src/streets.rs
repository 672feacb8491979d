//! The streets of the demo: those of the user's map or of the built-in town, or a grid for measurements.

use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use hailmesh_market::matching::{StraightLine, TravelTime};
use hailmesh_region::{Pack, Region};
use hailmesh_roads::{ByRoad, Roads, Vehicle};
use hailmesh_types::GeoPoint;
use rand::RngExt as _;
use rand::seq::IndexedRandom as _;
use rand_chacha::ChaCha8Rng;

/// The mean speed of cars on a map, which is the nodes' `policy.speed_kmh` too. A ride across a town takes a minute.
pub(super) const SPEED_KMH: u16 = 140;
/// Times Square: the middle of the grid.
const CENTRE: (f64, f64) = (40.758, -73.9855);
/// From street to street, degrees: some 170 to 220 m.
const BLOCK_DEGREES: f64 = 0.002;
/// Blocks from the middle of the grid to its edge: about 2 km.
const RADIUS_BLOCKS: i32 = 9;
/// From the middle of a town to the farthest people, metres, and most corners that they use.
const TOWN_RADIUS_M: f64 = 2_000.0;
const CORNERS_MAX: usize = 300;
/// A corner is left out if the drive to the middle and back is longer, metres.
const ROUND_TRIP_MAX_M: u32 = 8_000;
/// A free car moves to one of so many nearest corners.
const MOVE_CANDIDATES: usize = 5;

/// Where the people of a demo live.
#[derive(Debug, Clone, Default)]
pub struct Streets(Option<Arc<Town>>);

#[derive(Debug)]
struct Town {
    region: Region,
    travel: Arc<ByRoad>,
    /// At least two.
    corners: Vec<GeoPoint>,
    /// Where visitors begin.
    entrance: GeoPoint,
    /// The name of a place that visitors may want to go to.
    suggestion: Option<&'static str>,
}

/// A drive.
#[derive(Debug)]
pub(super) struct Course {
    /// At least one point.
    pub(super) line: Vec<GeoPoint>,
    pub(super) time: Duration,
}

impl Course {
    pub(super) fn staying_at(place: GeoPoint) -> Self {
        Self { line: vec![place], time: Duration::ZERO }
    }
}

impl Streets {
    /// The middle of the town of a map.
    ///
    /// # Errors
    /// Why cars cannot drive there.
    pub(crate) async fn of_map(path: &Path) -> Result<Self, String> {
        let (region, network) = crate::map::roads_of(path).await?;
        let roads = Roads::new(network, SPEED_KMH);
        let corners = downtown(&roads);
        let &[entrance, _, ..] = corners.as_slice() else {
            return Err(format!("{}: it has too few roads", path.display()));
        };
        let town = Town { region, travel: travel_on(roads), corners, entrance, suggestion: None };
        Ok(Self(Some(Arc::new(town))))
    }

    /// The built-in town. Its map is only in memory.
    pub(crate) async fn built_in() -> Result<Self, String> {
        let pack = Pack::of_extract(&hailmesh_town::extract(), hailmesh_town::ATTRIBUTION);
        let pack = pack.map_err(|error| error.to_string())?;
        let station =
            pack.places().into_iter().flatten().find(|place| place.name == hailmesh_town::STATION_NAME);
        let (region, network) = crate::map::with_roads(pack.into(), &"the built-in town").await?;
        let entrance = station.ok_or("the built-in town has no station")?.at;
        let roads = Roads::new(network, SPEED_KMH);
        let corners = roads.network().downtown(f64::INFINITY);
        let suggestion = Some(hailmesh_town::AIRPORT_NAME);
        let town = Town { region, travel: travel_on(roads), corners, entrance, suggestion };
        Ok(Self(Some(Arc::new(town))))
    }

    /// The map, if there is one.
    pub(super) fn region(&self) -> Option<&Region> {
        Some(&self.0.as_ref()?.region)
    }

    /// The driving times that all nodes share, if there is a map.
    pub(super) fn travel(&self) -> Option<Arc<dyn TravelTime>> {
        Some(self.0.as_ref()?.travel.clone())
    }

    /// The corners that people use; none for the grid.
    pub(super) fn corners(&self) -> &[GeoPoint] {
        self.0.as_ref().map_or(&[], |town| &town.corners)
    }

    /// Where visitors begin.
    pub(super) fn entrance(&self) -> GeoPoint {
        self.0.as_ref().map_or_else(|| grid_corner(0, 0), |town| town.entrance)
    }

    /// The name of a place that visitors may want to go to.
    pub(super) fn suggestion(&self) -> Option<&'static str> {
        self.0.as_ref()?.suggestion
    }

    /// A corner somewhere in the city.
    pub(super) fn place(&self, rng: &mut ChaCha8Rng) -> GeoPoint {
        if let Some(town) = &self.0 {
            return town.corners[rng.random_range(0..town.corners.len())];
        }
        let mut blocks = || rng.random_range(-RADIUS_BLOCKS..=RADIUS_BLOCKS);
        grid_corner(blocks(), blocks())
    }

    /// A corner near a place.
    pub(super) fn near(&self, rng: &mut ChaCha8Rng, at: GeoPoint) -> GeoPoint {
        if let Some(town) = &self.0 {
            let mut corners = town.corners.clone();
            corners.sort_by_cached_key(|corner| corner.distance_m(at) as u32);
            return corners[rng.random_range(0..corners.len().min(MOVE_CANDIDATES))];
        }
        let step = |rng: &mut ChaCha8Rng| BLOCK_DEGREES * f64::from(rng.random_range(-1..=1));
        GeoPoint::from_degrees(at.lat() + step(rng), at.lon() + step(rng)).unwrap_or(at)
    }

    /// The corners at a distance from a place, in metres and by the straight line.
    pub(super) fn around(&self, place: GeoPoint, distance_m: Range<f64>) -> Vec<GeoPoint> {
        self.corners()
            .iter()
            .copied()
            .filter(|corner| distance_m.contains(&corner.distance_m(place)))
            .collect()
    }

    /// One of these corners, or without any a corner near a place.
    pub(super) fn one_of(&self, rng: &mut ChaCha8Rng, corners: &[GeoPoint], place: GeoPoint) -> GeoPoint {
        corners.choose(rng).copied().unwrap_or_else(|| self.near(rng, place))
    }

    /// The drive that nodes expect. A car that no road leads to its goal stays. On the grid it jumps.
    pub(super) fn course(&self, from: GeoPoint, heading: Option<f64>, to: GeoPoint) -> Course {
        let Some(town) = &self.0 else { return Course::staying_at(to) };
        match town.travel.router().directions([from, to], Vehicle::Car, false, heading) {
            Ok(Ok(found)) if !found.route.line.is_empty() => Course {
                time: Duration::from_millis(found.route.time.as_millis().into()),
                line: found.route.line,
            },
            _ => Course::staying_at(from),
        }
    }
}

/// Corners that are spread over the middle of a town, the most central first.
fn downtown(roads: &Roads) -> Vec<GeoPoint> {
    let all = roads.network().downtown(TOWN_RADIUS_M);
    let length = |from, to| roads.ride(from, to, Vehicle::Car).ok().map(|route| route.dist_m);
    let is_near = |corner: &GeoPoint| {
        let both_ways = length(*corner, all[0]).zip(length(all[0], *corner));
        both_ways.is_some_and(|(there, back)| there + back <= ROUND_TRIP_MAX_M)
    };
    let spread = all.iter().copied().step_by(all.len().div_ceil(CORNERS_MAX).max(1));
    spread.filter(is_near).collect()
}

fn travel_on(roads: Roads) -> Arc<ByRoad> {
    Arc::new(ByRoad::new(Arc::new(roads), StraightLine { speed_kmh: SPEED_KMH }))
}

/// The corner so many blocks north and east of the grid's middle.
fn grid_corner(north: i32, east: i32) -> GeoPoint {
    let lat = CENTRE.0 + BLOCK_DEGREES * f64::from(north);
    let lon = CENTRE.1 + BLOCK_DEGREES * f64::from(east);
    GeoPoint::from_degrees(lat, lon).expect("the city lies on the globe")
}
