//! The map that a node uses. A new one is used as soon as it is there.

use std::sync::{Arc, OnceLock};

use axum::body::BodyDataStream;
use futures::future::BoxFuture;
use hailmesh_node::NodeHandle;
use hailmesh_node::roads::Roads;
use hailmesh_region::Region;
use tokio::sync::Mutex;

use crate::http::problem::{Code, Problem};
use crate::types::Fallback;

/// Most bytes of an extract that a node reads itself, beside its other work.
pub(crate) const EXTRACT_MAX: u64 = 256 << 20;

/// Where a map comes from.
pub(crate) trait MapSource: Send + Sync {
    /// A text that changes whenever the map does; none while there is no map.
    fn version(&self) -> Option<String>;
    fn open(&self) -> BoxFuture<'_, Option<Region>>;
    /// Makes a map from an extract, in place of an earlier one.
    fn replace(&self, extract: BodyDataStream) -> BoxFuture<'_, Result<(), Problem>>;
}

/// A map that comes at most once.
impl MapSource for OnceLock<Region> {
    fn version(&self) -> Option<String> {
        self.get().map(|_| String::new())
    }

    fn open(&self) -> BoxFuture<'_, Option<Region>> {
        Box::pin(async { self.get().cloned() })
    }

    fn replace(&self, _: BodyDataStream) -> BoxFuture<'_, Result<(), Problem>> {
        Box::pin(async { Err(Problem::new(Code::NoMap, "this node has no folder for a map")) })
    }
}

/// The map that is open.
#[derive(Clone)]
struct Open {
    version: Option<String>,
    region: Option<Region>,
    roads: Result<Arc<Roads>, Fallback>,
}

/// The map of a node.
pub(crate) struct Map {
    source: Arc<dyn MapSource>,
    node: NodeHandle,
    open: Arc<Mutex<Open>>,
}

impl Map {
    pub(crate) fn new(source: Arc<dyn MapSource>, node: NodeHandle) -> Self {
        let open = Open { version: None, region: None, roads: Err(Fallback::NoMap) };
        Self { source, node, open: Arc::new(Mutex::new(open)) }
    }

    /// Makes a map from an extract, in place of an earlier one.
    pub(crate) async fn replace(&self, extract: BodyDataStream) -> Result<(), Problem> {
        self.source.replace(extract).await
    }

    pub(crate) async fn region(&self) -> Option<Region> {
        self.open().await?.region
    }

    /// The roads, which the node uses from now on, too.
    pub(crate) async fn roads(&self) -> Result<Arc<Roads>, Fallback> {
        self.open().await.ok_or(Fallback::NoMap)?.roads
    }

    async fn open(&self) -> Option<Open> {
        let mut open = Arc::clone(&self.open).lock_owned().await;
        let version = self.source.version();
        if open.version == version {
            return Some(open.clone());
        }
        // In a task of its own, so that the node and this cannot differ when a caller leaves.
        let (source, node) = (Arc::clone(&self.source), self.node.clone());
        let opening = async move {
            *open = Open::read(version, source.open().await, &node).await;
            open.clone()
        };
        hailmesh_rt::spawn(opening).await.ok()
    }
}

impl Open {
    async fn read(version: Option<String>, region: Option<Region>, node: &NodeHandle) -> Self {
        let (network, fallback) = match &region {
            None => (None, Fallback::NoMap),
            Some(region) => match region.roads().await {
                Ok(network) => (network, Fallback::OldMap),
                Err(error) => {
                    tracing::warn!(%error, "the map has no routes");
                    (None, Fallback::NoRoads)
                }
            },
        };
        Self { version, region, roads: node.use_roads(network).await.ok().flatten().ok_or(fallback) }
    }
}

pub(crate) fn too_large() -> Problem {
    let what = format!(
        "a node takes extracts of up to {} MiB: `hailmesh map import` reads larger ones",
        EXTRACT_MAX >> 20
    );
    Problem::new(Code::TooLarge, what)
}
