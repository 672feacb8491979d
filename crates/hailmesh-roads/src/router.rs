//! Routes on the sectors of a map. An answer is that of the whole map, or names a sector that it needs.

use std::ops::Range;
use std::sync::OnceLock;

use hailmesh_types::{Duration, GeoPoint};
use serde::{Deserialize, Serialize};

use crate::casts::{number, whole};
use crate::network::{LINKS_MAX, length_m};
use crate::plane::{BoundingBox, Plane};
use crate::search::Path;
use crate::sector::{ArmRef, Sector};
use crate::snap::LinkFilter;
use crate::times::{MODEL_SPEED_KMH, TimeModel};
use crate::{NoRoute, Route, Vehicle};

/// The column and row of a sector.
pub type SectorKey = (i32, i32);

/// A sector that was not added, or is damaged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MissingSector(pub SectorKey);

/// What every search knows of the whole network.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Directory {
    /// By key.
    pub(crate) sectors: Vec<DirectoryEntry>,
    /// Of short trips on empty roads.
    pub(crate) free_kmh_mean: f64,
    pub(crate) free_kmh_max: u8,
    pub(crate) typical_kmh_max: u8,
    pub(crate) is_left_hand: bool,
    /// The town's recorded times. A manifest stores them at its end, and may lack them.
    #[serde(skip)]
    pub times: Option<TimeModel>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct DirectoryEntry {
    pub(crate) key: SectorKey,
    pub(crate) arms: u32,
    /// Of its links.
    pub(crate) bounds: BoundingBox,
}

impl Directory {
    /// Whether any street has a typical speed.
    #[must_use]
    pub const fn has_speeds(&self) -> bool {
        self.typical_kmh_max > 0
    }
}

/// See the module's documentation.
#[derive(Debug)]
pub struct Router {
    pub(crate) directory: Directory,
    /// The number of each sector's first arm, and last the number of all arms.
    first_arms: Vec<u32>,
    stored: Vec<OnceLock<Vec<u8>>>,
    /// Each is read when a search first reaches it.
    read: Vec<OnceLock<Option<Sector>>>,
    /// How much longer a drive takes than a search says; none for empty roads.
    pub(crate) traffic: Option<f64>,
    /// No road is shorter than in this plane, and none has a quicker pace.
    pub(crate) plane: Plane,
    pub(crate) least_ms_per_m: f64,
}

impl Router {
    /// Without any sector. The mean speed is that of [`Roads::new`](crate::Roads::new); none for empty roads.
    #[must_use]
    pub fn new(directory: Directory, mean_kmh: Option<u16>) -> Self {
        /// The limit of turns keeps every network below this.
        const ARMS_MAX: usize = 16 * LINKS_MAX;
        let sectors = || directory.sectors.iter();
        let ends = sectors().scan(0_u32, |sum, sector| {
            *sum = sum.saturating_add(sector.arms).min(number(ARMS_MAX));
            Some(*sum)
        });
        let mean_kmh = mean_kmh.map(|kmh| if directory.times.is_some() { MODEL_SPEED_KMH } else { kmh });
        let traffic = mean_kmh.map(|kmh| directory.free_kmh_mean / f64::from(kmh.max(1)));
        let typical_kmh_max = f64::from(directory.typical_kmh_max) * traffic.unwrap_or(0.0);
        Self {
            first_arms: [0].into_iter().chain(ends).collect(),
            stored: sectors().map(|_| OnceLock::new()).collect(),
            read: sectors().map(|_| OnceLock::new()).collect(),
            traffic,
            plane: Plane::at(sectors().map(|sector| sector.bounds.highest_latitude()).fold(0.0, f64::max)),
            least_ms_per_m: 3_600.0 / typical_kmh_max.max(directory.free_kmh_max.max(1).into()),
            directory,
        }
    }

    fn position(&self, key: SectorKey) -> Option<usize> {
        self.directory.sectors.binary_search_by_key(&key, |sector| sector.key).ok()
    }

    /// Whether the map has such a sector, and it was not added yet.
    #[must_use]
    pub fn lacks(&self, key: SectorKey) -> bool {
        self.position(key).is_some_and(|at| self.stored[at].get().is_none())
    }

    /// Takes the bytes of a sector, without reading them.
    pub fn add(&self, key: SectorKey, bytes: Vec<u8>) {
        if let Some(at) = self.position(key) {
            self.stored[at].get_or_init(|| bytes);
        }
    }

    /// The number of links in the sectors that were read. Each takes about 150 bytes.
    #[must_use]
    pub fn links_read(&self) -> usize {
        self.read.iter().filter_map(OnceLock::get).flatten().map(|sector| sector.links.len()).sum()
    }

    pub(crate) fn arms(&self) -> usize {
        self.first_arms[self.read.len()] as usize
    }

    fn arms_of(&self, sector: usize) -> Range<u32> {
        self.first_arms[sector]..self.first_arms[sector + 1]
    }

    pub(crate) fn sector(&self, at: usize) -> Result<&Sector, MissingSector> {
        let arms_of = |key| Some(self.arms_of(self.position(key)?));
        let read = |bytes: &Vec<u8>| {
            self.read[at]
                .get_or_init(|| Sector::read(bytes, self.arms_of(at), arms_of, self.traffic))
                .as_ref()
        };
        self.stored[at].get().and_then(read).ok_or_else(|| MissingSector(self.directory.sectors[at].key))
    }

    pub(crate) fn arm(&self, id: u32) -> Result<ArmRef<'_>, MissingSector> {
        let sector = self.sector(self.first_arms.partition_point(|first| *first <= id) - 1)?;
        Ok(ArmRef { sector, index: id - sector.first_arm })
    }

    /// The time of a drive that takes so long in a search.
    pub(crate) fn time(&self, ms: u32) -> Duration {
        Duration::from_millis(whole(f64::from(ms) * self.traffic.unwrap_or(1.0)))
    }

    /// [`Roads::ride`](crate::Roads::ride), or else [`Roads::drive`](crate::Roads::drive).
    ///
    /// # Errors
    /// The sector that it needs.
    pub fn route(
        &self,
        from: GeoPoint,
        to: GeoPoint,
        vehicle: Vehicle,
        is_ride: bool,
    ) -> Result<Result<Route, NoRoute>, MissingSector> {
        Ok(self.path_between([from, to], vehicle, is_ride, None)?.map(|path| self.route_of(path, [from, to])))
    }

    pub(crate) fn route_of(&self, path: Path, [from, to]: [GeoPoint; 2]) -> Route {
        let dist_m = whole(length_m(&path.line).max(from.distance_m(to)).ceil());
        Route { dist_m, time: self.time(path.ms), line: path.line }
    }

    pub(crate) fn path_between(
        &self,
        [from, to]: [GeoPoint; 2],
        vehicle: Vehicle,
        is_ride: bool,
        heading: Option<f64>,
    ) -> Result<Result<Path, NoRoute>, MissingSector> {
        let mut tried = None;
        // The nearest road may be a fragment.
        for is_connected in [false, true] {
            let snap =
                |place, can_stop| self.snap(place, LinkFilter { vehicle, can_stop, is_connected }, !is_ride);
            let wanted = LinkFilter { vehicle, can_stop: is_ride, is_connected };
            let ahead = heading.and_then(|heading| self.snap_heading(from, heading, wanted).transpose());
            let ends = ahead.or_else(|| snap(from, is_ride).transpose()).transpose()?.zip(snap(to, true)?);
            let Some((start, end)) = ends.as_ref().filter(|_| ends != tried) else { break };
            if let Some(path) = self.path(start, end, vehicle, is_ride)? {
                return Ok(Ok(path));
            }
            tried = ends;
        }
        if heading.is_some() {
            return self.path_between([from, to], vehicle, is_ride, None);
        }
        Ok(Err(if tried.is_some() { NoRoute::NoConnection } else { NoRoute::OffRoad }))
    }
}
