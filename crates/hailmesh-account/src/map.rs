//! The map that a node uses. A new one is used as soon as it is there.

use std::sync::{Arc, OnceLock};

use futures::future::BoxFuture;
use hailmesh_node::NodeHandle;
use hailmesh_node::roads::Roads;
use hailmesh_region::Region;
use tokio::sync::Mutex;

/// Where a map comes from.
pub trait MapSource: Send + Sync {
    /// A text that changes whenever the map does; none while there is no map.
    fn version(&self) -> Option<String>;
    /// The map; none if there is none that can be used.
    fn open(&self) -> BoxFuture<'_, Option<Region>>;
}

/// A map that comes at most once.
impl MapSource for OnceLock<Region> {
    fn version(&self) -> Option<String> {
        self.get().map(|_| String::new())
    }

    fn open(&self) -> BoxFuture<'_, Option<Region>> {
        Box::pin(async { self.get().cloned() })
    }
}

/// Why a node has no roads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MissingRoads {
    /// It has no map.
    NoMap,
    /// Its map was made before maps had routes.
    OldMap,
    /// Its map has no roads that can be used.
    NoRoads,
}

/// The map that is open.
#[derive(Clone)]
struct LoadedMap {
    version: Option<String>,
    region: Option<Region>,
    roads: Result<Arc<Roads>, MissingRoads>,
}

/// The map of a node.
pub struct Map {
    source: Arc<dyn MapSource>,
    node: NodeHandle,
    open: Arc<Mutex<LoadedMap>>,
}

impl Map {
    pub(crate) fn new(source: Arc<dyn MapSource>, node: NodeHandle) -> Self {
        let open = LoadedMap { version: None, region: None, roads: Err(MissingRoads::NoMap) };
        Self { source, node, open: Arc::new(Mutex::new(open)) }
    }

    /// The newest map, which the node uses from now on, too.
    pub async fn region(&self) -> Option<Region> {
        self.open().await?.region
    }

    /// Its roads.
    ///
    /// # Errors
    /// Why there are none.
    pub async fn roads(&self) -> Result<Arc<Roads>, MissingRoads> {
        self.open().await.ok_or(MissingRoads::NoMap)?.roads
    }

    async fn open(&self) -> Option<LoadedMap> {
        let mut open = Arc::clone(&self.open).lock_owned().await;
        let version = self.source.version();
        if open.version == version {
            return Some(open.clone());
        }
        // In a task of its own, so that the node and this cannot differ when a caller leaves.
        let (source, node) = (Arc::clone(&self.source), self.node.clone());
        let opening = async move {
            *open = LoadedMap::read(version, source.open().await, &node).await;
            open.clone()
        };
        hailmesh_rt::spawn(opening).await.ok()
    }
}

impl LoadedMap {
    async fn read(version: Option<String>, region: Option<Region>, node: &NodeHandle) -> Self {
        let (network, fallback) = match &region {
            None => (None, MissingRoads::NoMap),
            Some(region) => match region.roads().await {
                Ok(network) => (network, MissingRoads::OldMap),
                Err(error) => {
                    tracing::warn!(%error, "the map has no routes");
                    (None, MissingRoads::NoRoads)
                }
            },
        };
        Self { version, region, roads: node.use_roads(network).await.ok().flatten().ok_or(fallback) }
    }
}
