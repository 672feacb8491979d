//! Driving times by road, for a marketplace.

use std::hash::Hash;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hailmesh_market::matching::{DRIVE_MAX, Spot, StraightLine, TravelTime};
use hailmesh_market::tables::HashKey;
use hailmesh_types::{Class, Duration, GeoPoint, Timestamp};
use hashbrown::HashMap;
use hashbrown::hash_map::Entry;

use crate::casts::whole;
use crate::router::{Directory, MissingSector, Router};
use crate::search::Tree;
use crate::snap::Endpoint;
use crate::times::{RoutedDrive, TimeModel};
use crate::{NoRoute, Roads, Vehicle};

/// The memory for searches that one node keeps, bytes.
const CACHE_BYTES: usize = 16 << 20;
/// For so many bytes of that, one small answer of each kind is kept.
const BYTES_PER_ANSWER: usize = 1_024;
/// A larger search is not kept, bytes. One over a town of a million people is smaller.
const SEARCH_BYTES_MAX: usize = 1 << 20;
/// A time from or to a cell is the mean over so many of its junctions.
const JUNCTIONS_PER_CELL: usize = 4;

/// What a marketplace asks about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Trip {
    /// Where it begins.
    pub from: Spot,
    /// Where it ends.
    pub to: Spot,
    /// Whose rules apply.
    pub vehicle: Vehicle,
    /// Whether it is a ride; otherwise the drive of a vehicle that is under way.
    pub is_ride: bool,
}

impl Trip {
    /// As [`Roads::ride`].
    #[must_use]
    pub fn ride(from: GeoPoint, to: GeoPoint, class: Class) -> Self {
        Self { is_ride: true, ..Self::drive(Spot::Point(from), Spot::Point(to), class) }
    }

    /// As [`Roads::drive`].
    #[must_use]
    pub fn drive(from: Spot, to: Spot, class: Class) -> Self {
        Self { from, to, vehicle: Vehicle::of(class), is_ride: false }
    }

    /// Where its search begins: at both ends, or for a trip from a cell at the destination alone.
    #[must_use]
    pub fn origins(self) -> [GeoPoint; 2] {
        [if let Spot::Point(_) = self.from { self.from } else { self.to }, self.to].map(Spot::centre)
    }
}

/// The length of a trip in metres, 0 from or to a cell, and its time.
pub type Estimate = Result<(u32, Duration), NoRoute>;

/// By road where there is a route, and otherwise by the straight line.
pub struct ByRoad {
    router: Arc<Router>,
    line: StraightLine,
    cache: Mutex<Cache>,
}

/// A marketplace asks the same again at each decision. No answer depends on what is cached.
struct Cache {
    estimates: GenerationCache<Trip, Estimate>,
    searches: Searches,
}

struct Searches {
    /// By place, vehicle, and whether the vehicle stops there.
    kerbs: GenerationCache<(Spot, Vehicle, bool), Arc<[Endpoint]>>,
    trees: GenerationCache<(u32, GeoPoint, Vehicle), Tree>,
}

impl ByRoad {
    /// For one node. Off the roads, cars have the speed of `line`.
    #[must_use]
    pub fn new(roads: Arc<Roads>, line: StraightLine) -> Self {
        Self::with_memory(roads, line, CACHE_BYTES)
    }

    /// For many nodes, with about so many bytes of cached searches.
    #[must_use]
    pub fn with_memory(roads: Arc<Roads>, line: StraightLine, bytes: usize) -> Self {
        Self::sized(Arc::clone(&roads.router), line, bytes)
    }

    /// For one node, on the sectors of a map.
    #[must_use]
    pub fn on(directory: Directory, speed_kmh: u16) -> Self {
        Self::sized(
            Arc::new(Router::new(directory, Some(speed_kmh))),
            StraightLine { speed_kmh },
            CACHE_BYTES,
        )
    }

    fn sized(router: Arc<Router>, line: StraightLine, bytes: usize) -> Self {
        let search_bytes = (router.arms() * size_of::<u32>()).min(SEARCH_BYTES_MAX);
        let cache = Cache {
            estimates: GenerationCache::new(2 * (bytes / BYTES_PER_ANSWER)),
            searches: Searches {
                kerbs: GenerationCache::new(bytes / BYTES_PER_ANSWER),
                trees: GenerationCache::new(bytes / (search_bytes + BYTES_PER_ANSWER)),
            },
        };
        Self { router, line, cache: Mutex::new(cache) }
    }

    /// Its roads.
    #[must_use]
    pub fn router(&self) -> &Router {
        &self.router
    }

    /// The town's recorded times, if the map is fitted.
    #[must_use]
    pub fn times(&self) -> Option<&TimeModel> {
        self.router.directory.times.as_ref()
    }

    fn cache(&self) -> MutexGuard<'_, Cache> {
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The estimate for a trip. From or to a cell, it is the mean time over the junctions of that cell.
    ///
    /// # Errors
    /// The sector that it needs.
    pub fn estimate(&self, trip: Trip) -> Result<Estimate, MissingSector> {
        let router = self.router();
        let Cache { estimates, searches } = &mut *self.cache();
        let find = || {
            if let (Spot::Point(from), Spot::Point(to)) = (trip.from, trip.to) {
                return Ok(router
                    .route(from, to, trip.vehicle, trip.is_ride)?
                    .map(|it| (it.dist_m, it.time)));
            }
            let (mut sum, mut count) = (0_u32, 0);
            searches.time_pairs(router, trip, u32::MAX, |ms| {
                (sum, count) = (sum.saturating_add(ms), count + 1)
            })?;
            Ok(sum.checked_div(count).map(|ms| (0, router.time(ms))).ok_or(NoRoute::NoConnection))
        };
        estimates.get(trip, find).copied()
    }
}

impl Searches {
    /// Reports the time from each junction at a trip's start to each at its end. Times beyond `limit_ms` may be missing.
    fn time_pairs(
        &mut self,
        router: &Router,
        Trip { from, to, vehicle, is_ride }: Trip,
        limit_ms: u32,
        mut report: impl FnMut(u32),
    ) -> Result<(), MissingSector> {
        let mut kerbs_of = |spot, stops| {
            let find = || match spot {
                Spot::Cell(cell) => Ok(router.kerbs_in(cell, vehicle, JUNCTIONS_PER_CELL)?.into()),
                Spot::Point(point) => Ok(router.nearest_road(point, vehicle, stops)?.into_iter().collect()),
            };
            self.kerbs.get((spot, vehicle, stops), find).cloned()
        };
        // As in a route, a vehicle that is under way may be on a motorway.
        let stops_at_start = is_ride || matches!(from, Spot::Cell(_));
        let (starts, ends) = (kerbs_of(from, stops_at_start)?, kerbs_of(to, true)?);
        for end in &*ends {
            let key = (end.arm, end.point, vehicle);
            let tree = self.trees.get(key, || Ok(Tree::new(router, end.clone(), vehicle, DRIVE_MAX)))?;
            for start in &*starts {
                tree.ms_within(router, start, limit_ms)?.into_iter().for_each(&mut report);
            }
            if tree.bytes() > SEARCH_BYTES_MAX {
                self.trees.young.remove(&key);
            }
        }
        Ok(())
    }
}

impl TravelTime for ByRoad {
    fn drive(&self, from: Spot, to: Spot) -> Duration {
        self.drive_by(Class::STANDARD, from, to)
    }

    fn drive_by(&self, class: Class, from: Spot, to: Spot) -> Duration {
        let by_road = self.estimate(Trip::drive(from, to, class)).ok().and_then(Result::ok);
        by_road.map_or_else(|| self.line.drive(from, to), |(_, time)| time).min(DRIVE_MAX)
    }

    fn is_beyond(&self, class: Class, from: Spot, to: Spot, time: Duration) -> bool {
        // Recorded times may be far shorter than those of a search.
        if self.times().is_some() {
            return false;
        }
        let trip = Trip::drive(from, to, class);
        let mut cache = self.cache();
        if let Some(Ok((_, known))) = cache.estimates.young.get(&trip) {
            return *known > time;
        }
        let limit_ms = whole(f64::from(time.as_millis()) / self.router.traffic.unwrap_or(1.0));
        let mut is_near = false;
        let search = cache.searches.time_pairs(&self.router, trip, limit_ms, |ms| is_near |= ms <= limit_ms);
        // A trip without a route takes the straight line.
        search.is_ok() && !is_near && self.line.drive(from, to) > time
    }

    fn ride(&self, from: GeoPoint, to: GeoPoint, class: Class) -> Option<(u32, Duration)> {
        self.estimate(Trip::ride(from, to, class)).ok()?.ok()
    }

    fn in_traffic(&self, ends: [Spot; 2], start: Timestamp, time: Duration) -> Duration {
        self.times()
            .map_or(time, |times| times.estimate(RoutedDrive { ends: ends.map(Spot::centre), start, time }))
    }

    fn learns(&self) -> bool {
        !self.router.directory.has_speeds() && self.times().is_none()
    }
}

impl std::fmt::Debug for ByRoad {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The cache holds places.
        f.debug_struct("ByRoad").finish_non_exhaustive()
    }
}

/// A bounded cache in two generations: what is not used for a whole generation is dropped.
struct GenerationCache<K, V> {
    generation: usize,
    young: HashMap<K, V, HashKey>,
    old: HashMap<K, V, HashKey>,
}

impl<K: Hash + Eq, V> GenerationCache<K, V> {
    fn new(most: usize) -> Self {
        Self { generation: (most / 2).max(1), young: HashMap::default(), old: HashMap::default() }
    }

    fn get(
        &mut self,
        key: K,
        find: impl FnOnce() -> Result<V, MissingSector>,
    ) -> Result<&mut V, MissingSector> {
        if self.young.len() >= self.generation && !self.young.contains_key(&key) {
            self.old = std::mem::take(&mut self.young);
        }
        Ok(match self.young.entry(key) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(free) => {
                let value = self.old.remove(free.key()).map_or_else(find, Ok)?;
                free.insert(value)
            }
        })
    }
}
