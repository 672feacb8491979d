//! Driving times by road, for a marketplace.

use std::hash::Hash;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hailmesh_market::matching::{DRIVE_MAX, Spot, StraightLine, TravelTime};
use hailmesh_market::tables::HashKey;
use hailmesh_types::{Cell, Class, Duration, GeoPoint};
use hashbrown::HashMap;

use crate::snap::Snap;
use crate::{Approaches, Roads, Vehicle};

/// The memory for searches that one node keeps, bytes.
const CACHE_BYTES: usize = 16 << 20;
/// For so many bytes of that, one small answer of each kind is kept.
const BYTES_PER_ANSWER: usize = 1_024;
/// A time from or to a cell is the mean over so many of its junctions.
const JUNCTIONS_PER_CELL: usize = 4;

/// By road where there is a route, and otherwise by the straight line.
pub struct ByRoad {
    roads: Arc<Roads>,
    line: StraightLine,
    has_speeds: bool,
    cache: Mutex<Cache>,
}

/// A marketplace asks the same again at each decision. No answer depends on what is cached.
struct Cache {
    rides: GenerationCache<(GeoPoint, GeoPoint, Vehicle), Option<(u32, Duration)>>,
    drives: GenerationCache<(GeoPoint, GeoPoint, Vehicle), Option<Duration>>,
    approaches: GenerationCache<(Cell, Spot, Vehicle), Option<Duration>>,
    kerbs: GenerationCache<(Spot, Vehicle), Arc<[Snap]>>,
    searches: GenerationCache<(End, Vehicle), Approaches>,
}

/// Where a search ends: at a junction, or else at a point of a link.
type End = Result<u32, (u32, GeoPoint)>;

impl ByRoad {
    /// For one node. Off the roads, cars have the speed of `line`.
    #[must_use]
    pub fn new(roads: Arc<Roads>, line: StraightLine) -> Self {
        Self::with_memory(roads, line, CACHE_BYTES)
    }

    /// For many nodes, with about so many bytes of cached searches.
    #[must_use]
    pub fn with_memory(roads: Arc<Roads>, line: StraightLine, bytes: usize) -> Self {
        let answers = bytes / BYTES_PER_ANSWER;
        let cache = Cache {
            rides: GenerationCache::new(answers),
            drives: GenerationCache::new(answers),
            approaches: GenerationCache::new(answers),
            kerbs: GenerationCache::new(answers),
            searches: GenerationCache::new(
                bytes / (roads.graph.turns.states() * size_of::<u32>() + BYTES_PER_ANSWER),
            ),
        };
        Self { has_speeds: roads.has_speeds(), roads, line, cache: Mutex::new(cache) }
    }

    fn cache(&self) -> MutexGuard<'_, Cache> {
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The mean time from the junctions of a cell.
    fn approach(&self, from: Cell, to: Spot, vehicle: Vehicle) -> Option<Duration> {
        let Cache { approaches, kerbs, searches, .. } = &mut *self.cache();
        *approaches.get((from, to, vehicle), || {
            let [starts, ends] = [Spot::Cell(from), to].map(|spot| {
                Arc::clone(kerbs.get((spot, vehicle), || match spot {
                    Spot::Cell(cell) => self.roads.kerbs_in(cell, vehicle, JUNCTIONS_PER_CELL).into(),
                    Spot::Point(point) => self.roads.kerb(point, vehicle).into_iter().collect(),
                }))
            });
            let (mut sum, mut count) = (0_u32, 0);
            for end in &*ends {
                let key = (end.corner.ok_or((end.link, end.point)), vehicle);
                let Approaches(tree) =
                    searches.get(key, || self.roads.approaches_to(*end, vehicle, DRIVE_MAX));
                for ms in starts.iter().filter_map(|start| tree.ms_from(&self.roads.graph, start)) {
                    (sum, count) = (sum.saturating_add(ms), count + 1);
                }
            }
            sum.checked_div(count).map(|ms| self.roads.time(ms))
        })
    }
}

impl TravelTime for ByRoad {
    fn drive(&self, from: Spot, to: Spot) -> Duration {
        self.drive_by(Class::STANDARD, from, to)
    }

    fn drive_by(&self, class: Class, from: Spot, to: Spot) -> Duration {
        let vehicle = Vehicle::of(class);
        let by_road = match from {
            Spot::Cell(from) => self.approach(from, to, vehicle),
            Spot::Point(from) => *self.cache().drives.get((from, to.centre(), vehicle), || {
                self.roads.drive(from, to.centre(), vehicle).ok().map(|route| route.time)
            }),
        };
        by_road.unwrap_or_else(|| self.line.drive(from, to)).min(DRIVE_MAX)
    }

    fn ride(&self, from: GeoPoint, to: GeoPoint, class: Class) -> Option<(u32, Duration)> {
        let vehicle = Vehicle::of(class);
        *self.cache().rides.get((from, to, vehicle), || {
            self.roads.ride(from, to, vehicle).ok().map(|route| (route.dist_m, route.time))
        })
    }

    fn learns(&self) -> bool {
        !self.has_speeds
    }
}

impl std::fmt::Debug for ByRoad {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The cache holds places.
        f.debug_struct("ByRoad").field("has_speeds", &self.has_speeds).finish_non_exhaustive()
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

    fn get(&mut self, key: K, find: impl FnOnce() -> V) -> &mut V {
        if self.young.len() >= self.generation && !self.young.contains_key(&key) {
            self.old = std::mem::take(&mut self.young);
        }
        self.young.entry(key).or_insert_with_key(|key| self.old.remove(key).unwrap_or_else(find))
    }
}
