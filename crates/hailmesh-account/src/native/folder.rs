//! Documents as the files of a folder.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hailmesh_node::config::DriverSettings;
use hailmesh_node::home::{Existing, SMALL_FILE_LIMIT, create_private_dir, read_within, write_private};

use crate::storage::{Document, Storage};
use crate::user::saved_offer::SavedOffer;

#[derive(Debug)]
struct Folder {
    path: PathBuf,
    /// Whether the first write creates the folder.
    is_subfolder: bool,
}

/// The storage whose documents are the files of a folder.
#[must_use]
pub fn folder(path: &Path) -> Arc<dyn Storage> {
    Arc::new(Folder { path: path.to_owned(), is_subfolder: false })
}

impl Storage for Folder {
    fn read(&self, name: &str) -> io::Result<Option<Vec<u8>>> {
        match read_within(&self.path.join(name), SMALL_FILE_LIMIT) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            read => read.map(Some),
        }
    }

    fn write(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        if self.is_subfolder && !self.path.exists() {
            create_private_dir(&self.path)?;
        }
        write_private(&self.path.join(name), bytes, Existing::Replace)
    }

    fn subfolder(self: Arc<Self>, name: &str) -> Option<Arc<dyn Storage>> {
        Some(Arc::new(Self { path: self.path.join(name), is_subfolder: true }))
    }

    fn blocks(&self) -> bool {
        true
    }

    fn describe(&self, name: &str) -> String {
        self.path.join(name).display().to_string()
    }
}

impl SavedOffer {
    /// [`SavedOffer::read`] from a file.
    ///
    /// # Errors
    /// The error in the file or the settings, with what to do.
    pub fn open(
        path: &Path,
        settings: &mut DriverSettings,
        is_set: impl Fn(&str) -> bool,
    ) -> Result<Self, String> {
        let storage = folder(path.parent().unwrap_or(Path::new("")));
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        Self::of(Document::new(Some(storage), &name), settings, is_set)
    }
}
