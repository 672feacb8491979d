//! A driver as one of two cars on the journal and at the port of a fleet.

use hailmesh_node::home::{Home, HomeLock};
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::{
    FailPoints, FleetJournal, FleetNode, NodeConfig, NodeHandle, StartError, StartOptions, Store,
};

/// The name of the car that rides.
pub(crate) const CAR: &str = "17";

/// What runs beside that car.
pub(crate) struct Fleet {
    node: FleetNode,
    other_car: NodeHandle,
    store: Store,
    _lock: HomeLock,
}

impl Fleet {
    /// Starts a fleet in the home of a driver, and that driver as its car.
    pub(crate) async fn start(
        driver: NodeConfig,
        points: FailPoints,
    ) -> Result<(NodeHandle, Self), StartError> {
        let NodeConfig { settings, home, identity, registry, .. } = driver;
        let home = home.expect("a home");
        let lock = home.lock()?;
        let journal = FleetJournal::open(&settings, &home, &identity).await?;
        let is_lost = journal.is_lost;
        let store = journal.begin_run(&home).await?;

        let home = Home::open(home.dir().join("node"))?;
        let own = IdentityKey::load_or_create(&home, None)?;
        let config =
            NodeConfig { role: None, settings: settings.clone(), home: Some(home), identity: own, registry };
        let node = FleetNode::start(config, &store, |_| true).await?;

        let part = |car: &str| (store.part(car).expect("a database"), is_lost);
        let (mut offline, mut doomed) = (StartOptions::default(), StartOptions::default());
        offline.is_offline = true;
        doomed.fail_points = Some(points);
        let other = IdentityKey::from_seed(&[18; 32]);
        let other_car = node.start_car("18", part("18"), settings.clone(), other, offline).await?;
        let car = node.start_car(CAR, part(CAR), settings, identity, doomed).await?;
        Ok((car, Self { node, other_car, store, _lock: lock }))
    }

    pub(crate) fn node(&self) -> &NodeHandle {
        self.node.node()
    }

    pub(crate) async fn stop(self) {
        self.other_car.shutdown().await;
        self.node().shutdown().await;
        self.store.close().await;
    }
}
