//! Writes the files that users name, without destroying what was there.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use super::say;
use crate::exit::Failure;

/// Writes a file. Another content at its path is saved aside first; returns where.
pub(crate) fn write(path: &Path, bytes: &[u8]) -> Result<Option<PathBuf>, Failure> {
    let has_same_size = path.metadata().is_ok_and(|it| it.is_file() && it.len() == bytes.len() as u64);
    let is_same = has_same_size && fs::read(path).is_ok_and(|old| old == bytes);
    let aside = if is_same { None } else { save_aside(path)? };
    fs::write(path, bytes).map_err(|error| unwritable(path, &error))?;
    Ok(aside)
}

/// Copies a file that is about to be replaced to a free name, and says so. Devices, pipes and empty files hold nothing.
pub(crate) fn save_aside(path: &Path) -> Result<Option<PathBuf>, Failure> {
    if !path.metadata().is_ok_and(|it| it.is_file() && it.len() > 0) {
        return Ok(None);
    }
    // A file can be writable in a folder that is not.
    let elsewhere = std::env::temp_dir().join(path.file_name().unwrap_or_default());
    let aside = copy_beside(path, path).or_else(|_| copy_beside(path, &elsewhere)).map_err(|error| {
        Failure::failed(format!("{} exists, and cannot be saved aside: {error}", path.display()))
            .hint("move it away, or name another file")
    })?;
    say(format!("warning: {} existed, and is saved as {}", path.display(), aside.display()));
    Ok(Some(aside))
}

/// Copies a file to `STEM.before`, or else to the first free one of `STEM.before-2` and so on.
fn copy_beside(file: &Path, stem: &Path) -> io::Result<PathBuf> {
    let mut source = File::open(file)?;
    let mut options = File::options();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut aside = stem.with_added_extension("before");
    let mut number = 1;
    while aside.symlink_metadata().is_ok() {
        number += 1;
        aside = stem.with_added_extension(format!("before-{number}"));
    }
    let mut copy = options.open(&aside)?;
    let copied = io::copy(&mut source, &mut copy).and_then(|_| copy.sync_all());
    copied.inspect_err(|_| drop(fs::remove_file(&aside)))?;
    Ok(aside)
}

/// A file or folder that cannot be written.
pub(crate) fn unwritable(path: &Path, error: &io::Error) -> Failure {
    Failure::failed(format!("{}: {error}", path.display()))
}
