//! Makes the map file from an uploaded extract.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use axum::body::BodyDataStream;
use futures::StreamExt as _;
use futures::future::BoxFuture;
use hailmesh_region::RegionError;
use tokio::fs::File;
use tokio::io::AsyncWriteExt as _;
use tokio::runtime::Handle;
use tokio::sync::Mutex;
use tokio::time::timeout;

use crate::http::refusal::ApiRefusal;
use crate::map_import::{EXTRACT_BYTES_MAX, MapImporter, too_large};
use crate::schemas::{Code, Problem};

/// Longest pause of an extract that arrives.
const UPLOAD_IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// Replaces the first of these files that exists, or else makes the last.
pub(super) struct MapFileImporter {
    files: Vec<PathBuf>,
    /// One map is made at a time.
    making: Arc<Mutex<()>>,
}

/// A file that is gone at the end.
struct TemporaryFile(PathBuf);

impl Drop for TemporaryFile {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.0);
    }
}

impl MapImporter for MapFileImporter {
    fn replace(&self, extract: BodyDataStream) -> BoxFuture<'_, Result<(), Problem>> {
        Box::pin(self.import(extract))
    }
}

impl MapFileImporter {
    pub(super) fn new(files: Vec<PathBuf>) -> Self {
        Self { files, making: Arc::default() }
    }

    async fn import(&self, extract: BodyDataStream) -> Result<(), Problem> {
        let failed = |error: std::io::Error| Problem::new(Code::Internal, error.to_string());
        let Ok(making) = Arc::clone(&self.making).try_lock_owned() else {
            return Err(Problem::with_message(Code::Busy, ApiRefusal::MapBusy));
        };
        let map = self.files.iter().find(|path| path.exists()).or(self.files.last()).cloned();
        let map = map.ok_or_else(|| Problem::new(Code::NoMap, "this node has no folder for a map"))?;
        std::fs::create_dir_all(map.parent().unwrap_or(Path::new("."))).map_err(failed)?;
        let file = TemporaryFile(map.with_extension("osm.pbf.part"));
        store(extract, &file.0).await?;
        // It reads the extract with all of a thread. The map is finished even if nobody waits for it.
        let made = hailmesh_rt::spawn_blocking(move || {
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
                let refusal = ApiRefusal::ExtractUnusable;
                Err(Problem::with_message(
                    Code::BadValue,
                    refusal.message().with_text(format!("{refusal}: {error}")),
                ))
            }
            Err(error) => Err(Problem::new(Code::Internal, error.to_string())),
        }
    }
}

/// Writes what arrives to a file.
async fn store(mut extract: BodyDataStream, path: &Path) -> Result<(), Problem> {
    let failed = |error: std::io::Error| Problem::new(Code::Internal, format!("{}: {error}", path.display()));
    let mut file = File::create(path).await.map_err(failed)?;
    let mut bytes = 0;
    loop {
        let piece = match timeout(UPLOAD_IDLE_TIMEOUT, extract.next()).await {
            Ok(None) => break,
            Ok(Some(Ok(piece))) => piece,
            _ => return Err(Problem::with_message(Code::BadBody, ApiRefusal::ExtractIncomplete)),
        };
        bytes += piece.len() as u64;
        if bytes > EXTRACT_BYTES_MAX {
            return Err(too_large());
        }
        file.write_all(&piece).await.map_err(failed)?;
    }
    file.flush().await.map_err(failed)
}
