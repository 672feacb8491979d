//! Tells a file from its copies.

use std::fs::{self, Metadata};
use std::path::Path;
use std::time::UNIX_EPOCH;

/// A file's inode and its time of creation, as far as the system knows them. Both outlast a renaming and a reboot, and
/// neither is copied with the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FileId(pub [u8; 16]);

impl FileId {
    /// None if there is no such file.
    #[must_use]
    pub fn at(path: &Path) -> Option<Self> {
        fs::metadata(path).ok().as_ref().map(Self::of)
    }

    /// The id of the file with this metadata.
    #[must_use]
    pub fn of(metadata: &Metadata) -> Self {
        #[cfg(unix)]
        let inode = std::os::unix::fs::MetadataExt::ino(metadata);
        #[cfg(not(unix))]
        let inode = 0_u64;
        let created = metadata.created().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok());
        let created_ns = created.unwrap_or_default().as_nanos() & u128::from(u64::MAX);
        Self((u128::from(inode) << 64 | created_ns).to_be_bytes())
    }
}
