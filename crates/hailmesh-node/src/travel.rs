//! Driving times by road, for the marketplace.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hailmesh_market::matching::{DRIVE_MAX, Spot, StraightLine, TravelTime};
use hailmesh_roads::{Approaches, Network, NoRoute, Roads, Vehicle};
use hailmesh_types::{Cell, Class, Duration, GeoPoint};

use crate::engine::Request;
use crate::error::NodeError;
use crate::handle::NodeHandle;

/// Most answers of one kind that are remembered. The marketplace asks the same again at each decision.
const REMEMBERED_MAX: usize = 4_096;

impl NodeHandle {
    /// Estimates rides and drives on these roads from now on; without any, by the straight line. Returns the
    /// roads as the node uses them.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub async fn use_roads(&self, network: Option<Network>) -> Result<Option<Arc<Roads>>, NodeError> {
        let line = StraightLine { speed_kmh: self.shared.speed_kmh };
        let prepare = move || network.map(|network| Arc::new(Roads::new(network, line.speed_kmh)));
        let roads = tokio::task::spawn_blocking(prepare).await.map_err(|_| NodeError::Stopped)?;
        let travel: Arc<dyn TravelTime> = match roads.clone() {
            Some(roads) => Arc::new(ByRoad { roads, line, known: Mutex::default() }),
            None => Arc::new(line),
        };
        self.send(Request::Travel(travel)).await?;
        Ok(roads)
    }
}

/// By road where there is a route, and otherwise by the straight line.
struct ByRoad {
    roads: Arc<Roads>,
    line: StraightLine,
    known: Mutex<Known>,
}

#[derive(Default)]
struct Known {
    rides: BTreeMap<(GeoPoint, GeoPoint, Class), Option<(u32, Duration)>>,
    drives: BTreeMap<(GeoPoint, GeoPoint), Duration>,
    approaches: BTreeMap<(Cell, GeoPoint), Duration>,
    /// The last pickup, and the ways to it.
    pickup: Option<(GeoPoint, Result<Approaches, NoRoute>)>,
}

fn remembered<K: Ord, V: Copy>(known: &mut BTreeMap<K, V>, key: K, find: impl FnOnce() -> V) -> V {
    if known.len() >= REMEMBERED_MAX {
        known.clear();
    }
    *known.entry(key).or_insert_with(find)
}

impl ByRoad {
    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The mean time to a pickup from the centre of a cell and from three of its corners.
    fn approach(&self, from: Cell, to: GeoPoint) -> Duration {
        let Known { approaches, pickup, .. } = &mut *self.known();
        remembered(approaches, (from, to), || {
            pickup.take_if(|(known, _)| *known != to);
            let (_, ways) =
                pickup.get_or_insert_with(|| (to, self.roads.approaches(to, Vehicle::Car, DRIVE_MAX)));
            let places = from.vertices().step_by(2).chain([from.centre()]);
            let times = places.filter_map(|place| self.roads.approach(place, ways.as_ref().ok()?).ok());
            let (sum, count) = times
                .fold((0_u32, 0), |(sum, count), time| (sum.saturating_add(time.as_millis()), count + 1));
            let by_line = || self.line.drive(Spot::Cell(from), Spot::Point(to));
            sum.checked_div(count).map_or_else(by_line, Duration::from_millis)
        })
    }
}

impl TravelTime for ByRoad {
    fn drive(&self, from: Spot, to: Spot) -> Duration {
        let time = match (from, to) {
            (Spot::Cell(from), Spot::Point(to)) => self.approach(from, to),
            _ => remembered(&mut self.known().drives, (from.centre(), to.centre()), || {
                let route = self.roads.drive(from.centre(), to.centre(), Vehicle::Car);
                route.map_or_else(|_| self.line.drive(from, to), |route| route.time)
            }),
        };
        time.min(DRIVE_MAX)
    }

    fn ride(&self, from: GeoPoint, to: GeoPoint, class: Class) -> Option<(u32, Duration)> {
        remembered(&mut self.known().rides, (from, to, class), || {
            self.roads.ride(from, to, Vehicle::of(class)).ok().map(|route| (route.dist_m, route.time))
        })
    }
}
