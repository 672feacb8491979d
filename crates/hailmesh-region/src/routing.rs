//! Routes on the pieces of a map. A search that reaches the edge of what is here gets the next ring, and runs again.

use std::sync::Arc;

use hailmesh_roads::{ByRoad, Directions, Estimate, MissingSector, NoRoute, Step, Trip};
use parking_lot::Mutex;

use crate::grid::Area;
use crate::indexed::IndexedMap;
use crate::pieces::{Layer, MissingRoads};
use crate::region::compute;
use crate::text::inert;

/// With more links than this in memory, a phone drops them all and reads anew what it needs.
const PHONE_LINKS_MAX: usize = 200_000;

/// The roads of a map, at the mean speed of its town.
#[derive(Debug)]
pub struct TownRoads {
    map: Arc<IndexedMap>,
    speed_kmh: u16,
    by_road: Mutex<Arc<ByRoad>>,
}

impl TownRoads {
    /// Downloads nothing, and unpacks nothing.
    ///
    /// # Errors
    /// Why the map has no routes.
    pub async fn open(map: Arc<IndexedMap>, speed_kmh: u16) -> Result<Self, MissingRoads> {
        let by_road = Arc::new(ByRoad::on(map.manifest.roads.clone()?, speed_kmh));
        let roads = Self { map, speed_kmh, by_road: Mutex::new(Arc::clone(&by_road)) };
        if roads.map.local.is_some() {
            roads.add(&by_road, Area::ALL).await.map_err(|_| MissingRoads::NoRoads)?;
        }
        Ok(roads)
    }

    /// Driving times for a marketplace. They are those of the whole map if it is on this device.
    #[must_use]
    pub fn by_road(&self) -> Arc<ByRoad> {
        let mut by_road = self.by_road.lock();
        if let (None, Ok(directory)) = (&self.map.local, &self.map.manifest.roads)
            && by_road.router().links_read() > PHONE_LINKS_MAX
        {
            *by_road = Arc::new(ByRoad::on(directory.clone(), self.speed_kmh));
        }
        Arc::clone(&by_road)
    }

    /// The route of a trip with its steps. A `heading` is that of the vehicle, in degrees.
    ///
    /// # Errors
    /// When a piece cannot be read.
    pub async fn route(
        &self,
        trip: Trip,
        heading: Option<f64>,
    ) -> Result<Result<Directions, NoRoute>, MissingRoads> {
        let search = move |roads: &ByRoad, Trip { from, to, vehicle, is_ride }| {
            roads.router().directions([from.centre(), to.centre()], vehicle, is_ride, heading)
        };
        let mut found = self.search(trip, search).await?;
        for Step { name, reference, destinations, exits, .. } in found.iter_mut().flat_map(|it| &mut it.steps)
        {
            [name, reference, destinations, exits].into_iter().for_each(|text| *text = inert(text));
        }
        Ok(found)
    }

    /// [`ByRoad::estimate`].
    ///
    /// # Errors
    /// When a piece cannot be read.
    pub async fn estimate(&self, trip: Trip) -> Result<Estimate, MissingRoads> {
        self.search(trip, ByRoad::estimate).await
    }

    async fn search<T: Send + 'static>(
        &self,
        trip: Trip,
        search: impl Fn(&ByRoad, Trip) -> Result<T, MissingSector> + Copy + Send + 'static,
    ) -> Result<T, MissingRoads> {
        let (by_road, mut area) = (self.by_road(), self.map.grid().around(trip.origins()));
        loop {
            self.add(&by_road, area).await?;
            let roads = Arc::clone(&by_road);
            match compute(move || search(&roads, trip)).await {
                Ok(Ok(found)) => return Ok(found),
                Ok(Err(MissingSector(key))) if area.reaching(key) != area => area = area.reaching(key),
                // The sector is damaged.
                _ => return Err(MissingRoads::NoRoads),
            }
        }
    }

    async fn add(&self, by_road: &ByRoad, area: Area) -> Result<(), MissingRoads> {
        for (key, hash) in self.map.fetch(Layer::Roads, area) {
            if by_road.router().lacks(key) {
                by_road.router().add(key, self.map.read(hash).await.map_err(|_| MissingRoads::NoMap)?);
            }
        }
        Ok(())
    }
}
