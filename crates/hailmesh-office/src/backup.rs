//! A copy of an office that is a home of its own.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use hailmesh_node::home::{Existing, Home, SMALL_FILE_LIMIT, read_within, write_private};

use crate::error::{OfficeError, Result};
use crate::{DRAFT_FILE, Office, STORE_FILE};

impl Office {
    /// Copies the store, `coop.toml`, the relay's key and configuration, and a map into a new or empty folder, also
    /// while the office is served. Returns the files. The store comes last, so a folder with one is complete.
    ///
    /// # Errors
    /// When the folder has files, or one cannot be written.
    pub async fn backup(&self, dir: &Path, map: Option<&Path>) -> Result<Vec<PathBuf>> {
        if dir.is_file() || fs::read_dir(dir).is_ok_and(|mut entries| entries.next().is_some()) {
            let why = format!("{} is in use: a backup needs a new or empty folder", dir.display());
            return Err(OfficeError::Conflict(why));
        }
        let (from, to) = (Home::open(&self.dir)?, Home::open(dir)?);
        let draft = (from.dir().join(DRAFT_FILE), to.dir().join(DRAFT_FILE));
        let mut files = Vec::new();
        for (source, copy) in [draft, (from.key(), to.key()), (from.config(), to.config())] {
            if source.exists() {
                let bytes = read_within(&source, SMALL_FILE_LIMIT).map_err(OfficeError::io(&source))?;
                write_private(&copy, &bytes, Existing::Replace).map_err(OfficeError::io(&copy))?;
                files.push(copy);
            }
        }
        if let Some(map) = map {
            let copy = to.map();
            fs::copy(map, &copy).and_then(|_| sync(&copy)).map_err(OfficeError::io(&copy))?;
            files.push(copy);
        }
        let (partial, store) = (to.dir().join("office.partial"), to.dir().join(STORE_FILE));
        let name =
            partial.to_str().ok_or_else(|| OfficeError::Invalid("expected a path in UTF-8".to_owned()))?;
        // SQLite fills an empty file, and leaves its mode.
        write_private(&partial, &[], Existing::Replace).map_err(OfficeError::io(&partial))?;
        sqlx::query("VACUUM INTO ?").bind(name).execute(&self.pool).await?;
        crate::store::mark_as_copy(&partial).await?;
        let placed = sync(&partial).and_then(|()| fs::rename(&partial, &store)).and_then(|()| sync(to.dir()));
        placed.map_err(OfficeError::io(&store))?;
        files.push(store);
        Ok(files)
    }
}

fn sync(path: &Path) -> std::io::Result<()> {
    if cfg!(unix) { File::open(path)?.sync_all() } else { Ok(()) }
}
