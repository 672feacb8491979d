//! Keeps a command that runs as root from locking a service out of its own files.

use std::fs::File;
use std::path::Path;

/// Gives a file that was just created at this path to the owner of its folder, if no other user may enter that folder.
/// Only root can do so, and any other user keeps the file.
#[cfg(unix)]
pub fn give_to_owner_of_folder(file: &File, path: &Path) {
    use std::os::unix::fs::{MetadataExt as _, fchown};
    const GROUP_AND_OTHER_BITS: u32 = 0o077;
    if let (Ok(folder), Ok(created)) = (path.with_file_name(".").metadata(), file.metadata())
        && folder.mode() & GROUP_AND_OTHER_BITS == 0
        && folder.uid() != created.uid()
    {
        let _refused_unless_root = fchown(file, Some(folder.uid()), Some(folder.gid()));
    }
}

/// A new file inherits the permissions of its folder on this system.
#[cfg(not(unix))]
pub fn give_to_owner_of_folder(_file: &File, _path: &Path) {}
