//! Gives the marketplace its driving times.

use std::sync::Arc;

use hailmesh_market::matching::{StraightLine, TravelTime};
use hailmesh_roads::{ByRoad, Network, Roads};
use hailmesh_types::{Duration, GeoPoint};

use super::NodeHandle;
use crate::engine::Request;
use crate::error::NodeError;

impl NodeHandle {
    /// Estimates rides and drives on these roads from now on; without any, by the straight line. Returns the
    /// roads as the node uses them.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub async fn use_roads(&self, network: Option<Network>) -> Result<Option<Arc<Roads>>, NodeError> {
        let line = StraightLine { speed_kmh: self.shared.speed_kmh };
        let prepare = move || network.map(|network| Arc::new(Roads::new(network, line.speed_kmh)));
        let roads = hailmesh_rt::spawn_blocking(prepare).await.map_err(|_| NodeError::Stopped)?;
        match roads.clone() {
            Some(roads) => self.use_travel_time(Arc::new(ByRoad::new(roads, line))).await?,
            None => self.use_travel_time(Arc::new(line)).await?,
        }
        Ok(roads)
    }

    /// The time that this node assumes for a drive where it has no route.
    #[doc(hidden)]
    #[must_use]
    pub fn time_without_route(&self, from: GeoPoint, to: GeoPoint) -> Duration {
        // The straight line stops at two hours, and a ride may take longer.
        let per_km = StraightLine { speed_kmh: self.shared.speed_kmh }.over(1_000.0);
        Duration::from_millis((f64::from(per_km.as_millis()) * from.distance_m(to) / 1_000.0).ceil() as u32)
    }

    /// Estimates with these driving times from now on. The nodes of one process can share them.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub async fn use_travel_time(&self, travel: Arc<dyn TravelTime>) -> Result<(), NodeError> {
        self.send(Request::Travel(travel)).await
    }
}
