//! Finds the map of the town, and makes a new one.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use axum::body::BodyDataStream;
use futures::StreamExt as _;
use hailmesh_node::NodeHandle;
use hailmesh_node::roads::Roads;
use hailmesh_region::{Region, RegionError};
use tokio::fs::File;
use tokio::io::AsyncWriteExt as _;
use tokio::runtime::Handle;
use tokio::sync::Mutex;
use tokio::time::timeout;

use crate::app::App;
use crate::problem::{Code, Problem};
use crate::types::Fallback;

/// Most bytes of an extract that a node reads itself, beside its other work.
pub(crate) const EXTRACT_MAX: u64 = 256 << 20;
/// Longest pause of an extract that arrives.
const SILENCE: Duration = Duration::from_secs(30);
/// How often a node that nobody asks looks for a new map.
const WATCH: Duration = Duration::from_secs(10);

/// The map that is open.
#[derive(Clone)]
struct Open {
    /// Its file, and when that was written.
    file: Option<(PathBuf, SystemTime)>,
    region: Option<Region>,
    roads: Result<Arc<Roads>, Fallback>,
}

/// The map of a node: the first of these files that exists. A new one is used as soon as it is there.
pub(crate) struct Town {
    files: Vec<PathBuf>,
    node: NodeHandle,
    open: Arc<Mutex<Open>>,
    /// One map is made at a time.
    making: Arc<Mutex<()>>,
}

/// A file that is gone at the end.
struct Passing(PathBuf);

impl Drop for Passing {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.0);
    }
}

impl Town {
    pub(crate) fn new(files: Vec<PathBuf>, node: NodeHandle) -> Self {
        let open = Open { file: None, region: None, roads: Err(Fallback::NoMap) };
        Self { files, node, open: Arc::new(Mutex::new(open)), making: Arc::default() }
    }

    /// Makes a map from an extract, in place of an earlier one.
    pub(crate) async fn replace(&self, extract: BodyDataStream) -> Result<(), Problem> {
        let failed = |error: std::io::Error| Problem::new(Code::Internal, error.to_string());
        let Ok(making) = Arc::clone(&self.making).try_lock_owned() else {
            return Err(Problem::new(Code::Busy, "another map is being made"));
        };
        let map = self.files.iter().find(|path| path.exists()).or(self.files.last()).cloned();
        let map = map.ok_or_else(|| Problem::new(Code::NoMap, "this node has no folder for a map"))?;
        std::fs::create_dir_all(map.parent().unwrap_or(Path::new("."))).map_err(failed)?;
        let file = Passing(map.with_extension("osm.pbf.part"));
        store(extract, &file.0).await?;
        // It reads the extract with all of a thread. The map is finished even if nobody waits for it.
        let made = tokio::task::spawn_blocking(move || {
            // Another one must wait for it, also when the browser of this one has left.
            let _making = making;
            Handle::current().block_on(hailmesh_region::import(&file.0, &map))
        });
        match made.await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(error @ (RegionError::Io(_) | RegionError::Store(_)))) => {
                Err(Problem::new(Code::Internal, error.to_string()))
            }
            Ok(Err(error)) => {
                Err(Problem::new(Code::BadValue, format!("this extract cannot be used: {error}")))
            }
            Err(error) => Err(Problem::new(Code::Internal, error.to_string())),
        }
    }

    pub(crate) async fn region(&self) -> Option<Region> {
        self.open().await?.region
    }

    /// The roads, which the node uses from now on, too.
    pub(crate) async fn roads(&self) -> Result<Arc<Roads>, Fallback> {
        self.open().await.ok_or(Fallback::NoMap)?.roads
    }

    async fn open(&self) -> Option<Open> {
        let written = |path: &PathBuf| Some((path.clone(), std::fs::metadata(path).ok()?.modified().ok()?));
        let mut open = Arc::clone(&self.open).lock_owned().await;
        let file = self.files.iter().find_map(written);
        if open.file == file {
            return Some(open.clone());
        }
        // In a task of its own, so that the node and this cannot differ when a caller leaves.
        let node = self.node.clone();
        let opening = async move {
            *open = Open::read(file, &node).await;
            open.clone()
        };
        tokio::spawn(opening).await.ok()
    }
}

impl Open {
    async fn read(file: Option<(PathBuf, SystemTime)>, node: &NodeHandle) -> Self {
        let region = match &file {
            Some((path, _)) => Region::open(path)
                .await
                .inspect_err(|error| tracing::warn!(%error, "the map cannot be used"))
                .ok(),
            None => None,
        };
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
        Self { file, region, roads: node.use_roads(network).await.ok().flatten().ok_or(fallback) }
    }
}

/// Gives the node each new map, also when nobody uses its API.
pub(crate) async fn watch(app: App) {
    loop {
        app.town.open().await;
        if app.closing.run_until_cancelled(tokio::time::sleep(WATCH)).await.is_none() {
            return;
        }
    }
}

/// Writes what arrives to a file.
async fn store(mut extract: BodyDataStream, path: &Path) -> Result<(), Problem> {
    let failed = |error: std::io::Error| Problem::new(Code::Internal, format!("{}: {error}", path.display()));
    let mut file = File::create(path).await.map_err(failed)?;
    let mut bytes = 0;
    loop {
        let piece = match timeout(SILENCE, extract.next()).await {
            Ok(None) => break,
            Ok(Some(Ok(piece))) => piece,
            _ => return Err(Problem::new(Code::BadBody, "the extract did not arrive whole")),
        };
        bytes += piece.len() as u64;
        if bytes > EXTRACT_MAX {
            return Err(too_large());
        }
        file.write_all(&piece).await.map_err(failed)?;
    }
    file.flush().await.map_err(failed)
}

pub(crate) fn too_large() -> Problem {
    let what = format!(
        "a node takes extracts of up to {} MiB: `hailmesh map import` reads larger ones",
        EXTRACT_MAX >> 20
    );
    Problem::new(Code::TooLarge, what)
}
