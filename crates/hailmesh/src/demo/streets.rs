//! The streets of the demo: those of the user's map, or a grid.

use std::path::Path;
use std::sync::Arc;

use hailmesh_market::Config;
use hailmesh_market::matching::{StraightLine, TravelTime};
use hailmesh_region::Region;
use hailmesh_roads::{ByRoad, Roads, Vehicle};
use hailmesh_types::GeoPoint;
use rand::RngExt as _;
use rand_chacha::ChaCha8Rng;

/// Times Square: the middle of the grid.
const CENTRE: (f64, f64) = (40.758, -73.9855);
/// From street to street, degrees: some 170 to 220 m. `city.js` draws the same streets.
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
    roads: Arc<Roads>,
    travel: Arc<ByRoad>,
    corners: Vec<GeoPoint>,
}

impl Streets {
    /// The middle of the town of a map.
    ///
    /// # Errors
    /// Why cars cannot drive there.
    pub async fn of_map(path: &Path) -> Result<Self, String> {
        let (region, network) = crate::map::roads_of(path).await?;
        let line = StraightLine { speed_kmh: Config::default().speed_kmh };
        let roads = Arc::new(Roads::new(network, line.speed_kmh));
        let all = roads.downtown(TOWN_RADIUS_M);
        let length = |from, to| roads.ride(from, to, Vehicle::Car).ok().map(|route| route.dist_m);
        let is_near = |corner: &GeoPoint| {
            let both_ways = length(*corner, all[0]).zip(length(all[0], *corner));
            both_ways.is_some_and(|(there, back)| there + back <= ROUND_TRIP_MAX_M)
        };
        let spread = all.iter().copied().step_by(all.len().div_ceil(CORNERS_MAX).max(1));
        let corners: Vec<GeoPoint> = spread.filter(is_near).collect();
        if corners.len() < 2 {
            return Err(format!("{}: it has too few roads", path.display()));
        }
        let travel = Arc::new(ByRoad::new(Arc::clone(&roads), line));
        Ok(Self(Some(Arc::new(Town { region, roads, travel, corners }))))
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

    /// A corner somewhere in the city.
    pub(super) fn place(&self, rng: &mut ChaCha8Rng) -> GeoPoint {
        if let Some(town) = &self.0 {
            return town.corners[rng.random_range(0..town.corners.len())];
        }
        let lat = CENTRE.0 + BLOCK_DEGREES * f64::from(rng.random_range(-RADIUS_BLOCKS..=RADIUS_BLOCKS));
        let lon = CENTRE.1 + BLOCK_DEGREES * f64::from(rng.random_range(-RADIUS_BLOCKS..=RADIUS_BLOCKS));
        GeoPoint::from_degrees(lat, lon).expect("the city lies on the globe")
    }

    /// A corner near a place.
    pub(super) fn near(&self, rng: &mut ChaCha8Rng, at: GeoPoint) -> GeoPoint {
        if let Some(town) = &self.0 {
            let mut corners = town.corners.clone();
            corners.sort_by(|a, b| a.distance_m(at).total_cmp(&b.distance_m(at)));
            return corners[rng.random_range(0..corners.len().min(MOVE_CANDIDATES))];
        }
        let step = |rng: &mut ChaCha8Rng| BLOCK_DEGREES * f64::from(rng.random_range(-1..=1));
        GeoPoint::from_degrees(at.lat() + step(rng), at.lon() + step(rng)).unwrap_or(at)
    }

    /// The line that a car drives, of at least one point. In the grid it goes north or south first.
    pub(super) fn route(&self, from: GeoPoint, to: GeoPoint) -> Vec<GeoPoint> {
        match &self.0 {
            Some(town) => {
                town.roads.drive(from, to, Vehicle::Car).map_or_else(|_| vec![to], |route| route.line)
            }
            None => vec![from, GeoPoint::from_degrees(to.lat(), from.lon()).unwrap_or(from), to],
        }
    }
}
