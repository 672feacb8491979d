//! Documents as the files of a folder.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use hailmesh_node::config::{DriverSettings, SettingSource};
use hailmesh_node::home::{read_small, write_small};

use crate::storage::{Document, Storage};
use crate::user::saved_offer::SavedOffer;

#[derive(Debug)]
struct Folder {
    path: PathBuf,
}

/// The storage whose documents are the files of a folder.
#[must_use]
pub fn folder(path: &Path) -> Arc<dyn Storage> {
    Arc::new(Folder { path: path.to_owned() })
}

impl Storage for Folder {
    fn read(&self, name: &str) -> io::Result<Option<Vec<u8>>> {
        read_small(&self.path.join(name))
    }

    fn write(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        write_small(&self.path.join(name), bytes)
    }

    fn list(&self, folder: &str) -> io::Result<Vec<String>> {
        match fs::read_dir(self.path.join(folder)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            entries => {
                entries?.map(|entry| Ok(format!("{folder}/{}", entry?.file_name().display()))).collect()
            }
        }
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        fs::remove_file(self.path.join(name))?;
        if let Some((folder, _)) = name.split_once('/') {
            let _unless_it_has_more = fs::remove_dir(self.path.join(folder));
        }
        Ok(())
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
        source: impl Fn(&str) -> SettingSource,
    ) -> Result<Self, String> {
        let storage = folder(path.parent().unwrap_or(Path::new("")));
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        Self::of(Document::new(Some(storage), &name), settings, source)
    }
}
