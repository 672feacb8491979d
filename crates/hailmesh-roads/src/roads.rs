//! Questions to a road network, between any two places.

use std::sync::Arc;

use hailmesh_types::{Duration, GeoPoint};

use crate::network::Network;
use crate::router::Router;
use crate::search::Tree;
use crate::{NoRoute, Route, Vehicle};

/// The side of a sector of a network in memory, 1e-7 degrees.
const SECTOR_SIDE_E7: i32 = 500_000;

/// A network that is ready for questions. The same question always gets the same answer.
#[derive(Debug)]
pub struct Roads {
    pub(crate) network: Network,
    /// It has all its sectors.
    pub(crate) router: Arc<Router>,
}

/// The driving times from everywhere to one place.
#[derive(Debug)]
pub struct Approaches(Tree);

impl Roads {
    /// Prepares a network. Empty roads would promise pickups too early, so their times are stretched until
    /// short trips have the mean speed of the town. Streets with a typical speed keep it.
    #[must_use]
    pub fn new(network: Network, mean_kmh: u16) -> Self {
        let sector_of = |point: GeoPoint| (point.lon_e7() / SECTOR_SIDE_E7, point.lat_e7() / SECTOR_SIDE_E7);
        let (directory, sectors) = network.partition(&sector_of, 0);
        let router = Router::new(directory, Some(mean_kmh));
        sectors.into_iter().for_each(|(key, bytes)| router.add(key, bytes));
        Self { network, router: Arc::new(router) }
    }

    /// The route of a ride, which neither begins nor ends on a motorway or in a tunnel, and on a bridge only where no
    /// other road is near.
    ///
    /// # Errors
    /// When a place is off the road, or no road leads there.
    pub fn ride(&self, from: GeoPoint, to: GeoPoint, vehicle: Vehicle) -> Result<Route, NoRoute> {
        self.router.route(from, to, vehicle, true).unwrap_or(Err(NoRoute::NoConnection))
    }

    /// The route of a vehicle that is under way, on any road.
    ///
    /// # Errors
    /// As [`Roads::ride`].
    pub fn drive(&self, from: GeoPoint, to: GeoPoint, vehicle: Vehicle) -> Result<Route, NoRoute> {
        self.router.route(from, to, vehicle, false).unwrap_or(Err(NoRoute::NoConnection))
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
        let to = self.router.kerb(to, vehicle).ok().flatten().ok_or(NoRoute::OffRoad)?;
        Ok(Approaches(Tree::new(&self.router, to, vehicle, longest)))
    }

    /// The time of one of those drives, for a vehicle that waits at a place. The approaches must come from
    /// these roads.
    ///
    /// # Errors
    /// When the place is off the road, or no road leads from there in time.
    pub fn approach(&self, from: GeoPoint, approaches: &mut Approaches) -> Result<Duration, NoRoute> {
        let from = self.router.kerb(from, approaches.0.vehicle).ok().flatten().ok_or(NoRoute::OffRoad)?;
        let ms = approaches.0.ms_from(&self.router, &from).ok().flatten();
        ms.map(|ms| self.router.time(ms)).ok_or(NoRoute::NoConnection)
    }

    /// Whether any street has a typical speed.
    #[must_use]
    pub fn has_speeds(&self) -> bool {
        self.network.has_speeds()
    }
}
