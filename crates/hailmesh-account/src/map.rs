//! The map that a node uses. A new one is used as soon as it is there.

use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use futures::future::BoxFuture;
use hailmesh_node::NodeHandle;
use hailmesh_node::market::matching::StraightLine;
use hailmesh_node::roads::Trip;
use hailmesh_region::{IndexedMap, MissingRoads, Region, TownRoads};
use hailmesh_rt::FileWatch;
use tokio::sync::Mutex;

use crate::{RemoteTravel, TripAnswer};

/// Where a map comes from.
pub trait MapSource: Send + Sync {
    /// A text that changes whenever the map does; none while there is no map.
    fn version(&self) -> Option<String>;
    /// The files in which a new map may appear.
    fn files(&self) -> &[PathBuf] {
        &[]
    }

    /// The map; none if there is none that can be used.
    fn open(&self) -> BoxFuture<'_, Option<Region>>;
    /// The map with its roads, at the mean speed of `line`.
    fn read(&self, line: StraightLine) -> BoxFuture<'_, Option<OpenMap>> {
        Box::pin(async move { OpenMap::read(self.open().await, line).await })
    }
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

/// A map that is ready for questions, or the lack of one.
#[derive(Debug, Clone)]
pub struct OpenMap {
    /// Its tiles and places.
    pub map: Option<Arc<IndexedMap>>,
    /// Its roads.
    pub roads: Result<Arc<TownRoads>, MissingRoads>,
    /// The times where there is no route.
    pub line: StraightLine,
}

impl OpenMap {
    /// No map.
    #[must_use]
    pub const fn none(line: StraightLine) -> Self {
        Self { map: None, roads: Err(MissingRoads::NoMap), line }
    }

    /// A map at the mean speed of `line`.
    pub async fn of(map: Arc<IndexedMap>, line: StraightLine) -> Self {
        let roads = TownRoads::open(Arc::clone(&map), line.speed_kmh).await.map(Arc::new);
        if matches!(roads, Err(MissingRoads::NoRoads)) {
            tracing::warn!("the map has no routes");
        }
        Self { map: Some(map), roads, line }
    }

    pub(crate) async fn read(region: Option<Region>, line: StraightLine) -> Option<Self> {
        let map = region?.indexed().await.cloned();
        let map = map.inspect_err(|error| tracing::warn!(%error, "the map cannot be used")).ok()?;
        Some(Self::of(map, line).await)
    }
}

/// The map of a node.
pub struct Map {
    source: Arc<dyn MapSource>,
    node: NodeHandle,
    /// With the version of its source.
    open: Arc<Mutex<(Option<String>, OpenMap)>>,
    remote: OnceLock<Arc<RemoteTravel>>,
}

impl Map {
    pub(crate) fn new(source: Arc<dyn MapSource>, node: NodeHandle) -> Self {
        let open = Arc::new(Mutex::new((None, OpenMap::none(node.straight_line()))));
        Self { source, node, open, remote: OnceLock::new() }
    }

    /// The version that [`Map::open`] would give now.
    #[must_use]
    pub fn version(&self) -> Option<String> {
        self.source.version()
    }

    /// Tells when there may be a new map.
    pub(crate) fn watch(&self) -> FileWatch {
        let watch = FileWatch::new(self.source.files());
        watch.inspect_err(|error| tracing::warn!(%error, "the map is not watched")).unwrap_or_default()
    }

    /// Has a node without a map of its own ask another thread for its driving times. The first call counts.
    pub fn use_remote(
        &self,
        ask: impl Fn(Trip) -> BoxFuture<'static, TripAnswer> + Send + Sync + 'static,
    ) -> Arc<RemoteTravel> {
        Arc::clone(self.remote.get_or_init(|| RemoteTravel::start(self.node.clone(), ask)))
    }

    /// Reads something from the node, once it has the driving times for that.
    pub async fn exactly<F: Future>(&self, read: impl Fn() -> F) -> F::Output {
        match self.remote.get() {
            Some(remote) => remote.exactly(read).await,
            None => read().await,
        }
    }

    /// The node's estimate of a trip, by the newest map.
    ///
    /// # Errors
    /// Why it has no roads.
    pub async fn estimate(&self, trip: Trip) -> TripAnswer {
        match self.remote.get() {
            Some(remote) => {
                remote.exactly(|| async { remote.answer(trip) }).await.ok_or(MissingRoads::NoMap)?
            }
            None => self.open().await.roads?.estimate(trip).await,
        }
    }

    /// The newest map, which the node uses from now on, too.
    pub async fn open(&self) -> OpenMap {
        let mut open = Arc::clone(&self.open).lock_owned().await;
        let (version, line) = (self.source.version(), self.node.straight_line());
        if open.0 == version {
            return open.1.clone();
        }
        // In a task of its own, so that the node and this cannot differ when a caller leaves.
        let (source, node) = (Arc::clone(&self.source), self.node.clone());
        let opening = async move {
            let map = source.read(line).await.unwrap_or(OpenMap::none(line));
            let _stopped = match &map.roads {
                Ok(roads) => node.use_travel_time(roads.by_road()).await,
                Err(_) => node.use_travel_time(Arc::new(line)).await,
            };
            *open = (version, map.clone());
            map
        };
        hailmesh_rt::spawn(opening).await.unwrap_or(OpenMap::none(line))
    }
}
