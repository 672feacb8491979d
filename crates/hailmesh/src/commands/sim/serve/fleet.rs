//! A fleet in the city. It is the one of `hailmesh fleet`, whose cars are nodes of the city.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::BoxFuture;
use hailmesh_account::{Account, CarData, CarHost, FIX_TTL_DEFAULT, Fleet, FleetRules, Unmigrated};
use hailmesh_sdk::{AnyNode, Driver, Network};
use hailmesh_store::Store;
use hailmesh_types::GeoPoint;
use parking_lot::{Mutex, MutexGuard};

use super::schemas::NewNode;

/// All that a fleet keeps over its restarts.
pub(super) struct CityFleet {
    wanted: NewNode,
    /// Where a car is until its first fix.
    depot: GeoPoint,
    network: Network,
    journal: Store,
    cars: Mutex<BTreeMap<String, AnyNode>>,
}

impl CityFleet {
    pub(super) fn new(wanted: &NewNode, depot: GeoPoint, network: Network) -> Arc<Self> {
        Arc::new(Self {
            wanted: wanted.clone(),
            depot,
            network,
            journal: Store::memory(),
            cars: Mutex::default(),
        })
    }

    pub(super) async fn start(self: &Arc<Self>, own: &AnyNode) -> Result<Fleet, hailmesh_account::Error> {
        let rules = FleetRules::new(FIX_TTL_DEFAULT, Vec::new());
        Fleet::start(own.account(), (self.journal.clone(), Unmigrated::new()), self.clone(), rules).await
    }

    /// The nodes of the cars, by their names.
    pub(super) fn cars(&self) -> MutexGuard<'_, BTreeMap<String, AnyNode>> {
        self.cars.lock()
    }
}

impl CarHost for CityFleet {
    fn start<'a>(&'a self, CarData { name: car, .. }: CarData<'a>) -> BoxFuture<'a, Result<Account, String>> {
        Box::pin(async move {
            let builder =
                self.wanted.configure(Driver::at(self.depot)).home(format!("{}.{car}", self.wanted.name));
            let node =
                AnyNode::start_fleet_car(builder, &self.network).await.map_err(|error| error.to_string())?;
            self.cars().insert(car.to_owned(), node.clone());
            Ok(node.account().clone())
        })
    }

    fn forget(&self, car: &str) {
        self.cars().remove(car);
    }
}
