//! One map for all nodes of a process.

use std::path::PathBuf;

use futures::future::BoxFuture;
use hailmesh_node::market::matching::StraightLine;
use hailmesh_region::Region;
use tokio::sync::Mutex;

use super::map_files::MapFiles;
use crate::map::{MapSource, OpenMap};

/// Opens each version of a map once, and keeps its roads in memory once. Its nodes must have the same mean speed.
#[derive(Debug)]
pub struct SharedMap {
    files: MapFiles,
    /// Each with the version that it comes from.
    region: Mutex<(Option<String>, Option<Region>)>,
    open: Mutex<(Option<String>, Option<OpenMap>)>,
}

impl SharedMap {
    /// Shares the map of these files.
    #[must_use]
    pub fn new(files: MapFiles) -> Self {
        Self { files, region: Mutex::default(), open: Mutex::default() }
    }
}

impl MapSource for SharedMap {
    fn version(&self) -> Option<String> {
        self.files.version()
    }

    fn files(&self) -> &[PathBuf] {
        self.files.files()
    }

    fn open(&self) -> BoxFuture<'_, Option<Region>> {
        Box::pin(async {
            let (mut known, version) = (self.region.lock().await, self.version());
            if known.0 != version {
                *known = (version, self.files.open().await);
            }
            known.1.clone()
        })
    }

    fn read(&self, line: StraightLine) -> BoxFuture<'_, Option<OpenMap>> {
        Box::pin(async move {
            let (mut known, version) = (self.open.lock().await, self.version());
            if known.0 != version {
                *known = (version, OpenMap::read(self.open().await, line).await);
            }
            known.1.clone()
        })
    }
}
