//! Tells a file from its copies.

use std::fs::{self, Metadata};
use std::path::Path;
use std::time::UNIX_EPOCH;

const UNKNOWN_TIME: &[u8] = &[0; 8];

/// A file's inode and its time of creation, as far as the system knows them. Both outlast a renaming and a reboot, and
/// neither is copied with the file.
///
/// A system may begin or cease to tell the time of creation, so two ids differ by that time only if both have one.
#[derive(Debug, Clone, Copy)]
pub struct FileId(pub [u8; 16]);

impl PartialEq for FileId {
    fn eq(&self, other: &Self) -> bool {
        let [(inode, created), (other_inode, other_created)] = [self, other].map(|id| id.0.split_at(8));
        inode == other_inode && (created == other_created || [created, other_created].contains(&UNKNOWN_TIME))
    }
}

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_of_creation_counts_only_if_both_ids_have_one() {
        let id = |inode: u128, created_ns: u128| FileId((inode << 64 | created_ns).to_be_bytes());
        assert_eq!([id(7, 5), id(7, 5), id(7, 0)], [id(7, 5), id(7, 0), id(7, 5)]);
        assert_ne!(id(7, 5), id(7, 6));
        assert_ne!(id(7, 0), id(8, 5));
    }
}
