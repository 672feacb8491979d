//! The map as a file.

use std::path::{Path, PathBuf};
use std::time::SystemTime;

use futures::future::BoxFuture;
use hailmesh_region::Region;

use crate::map::MapSource;

/// The first of some files that exists is the map.
#[derive(Debug)]
pub struct MapFiles(Vec<PathBuf>);

impl MapFiles {
    /// For the places where a map may be.
    #[must_use]
    pub const fn new(files: Vec<PathBuf>) -> Self {
        Self(files)
    }

    /// Checks the map, if there is one. A node that ran without it would price by the straight line.
    ///
    /// # Errors
    /// Why it cannot be used, with the remedy.
    pub async fn check(&self) -> Result<(), String> {
        let Some((path, _)) = self.first() else { return Ok(()) };
        let remedy = "run `hailmesh map import` again, or remove the file to estimate by the straight line";
        Region::open(path).await.map(drop).map_err(|error| format!("{error}; {remedy}"))
    }

    /// The map, and when it was written.
    fn first(&self) -> Option<(&Path, SystemTime)> {
        self.0.iter().find_map(|path| Some((path.as_path(), std::fs::metadata(path).ok()?.modified().ok()?)))
    }
}

impl MapSource for MapFiles {
    fn version(&self) -> Option<String> {
        self.first().map(|file| format!("{file:?}"))
    }

    fn files(&self) -> &[PathBuf] {
        &self.0
    }

    fn open(&self) -> BoxFuture<'_, Option<Region>> {
        Box::pin(async {
            let region = Region::open(self.first()?.0).await;
            region.inspect_err(|error| tracing::warn!(%error, "the map cannot be used")).ok()
        })
    }
}
