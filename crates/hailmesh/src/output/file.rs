//! Writes the files that users name, without destroying what was there.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use tempfile::TempPath;

use super::say;
use crate::exit::Failure;

/// The files that the command has read, without links in their paths.
static INPUTS: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

/// Notes a file that the command reads, so that no output replaces it.
pub(crate) fn protect(input: &Path) {
    let real = input.canonicalize().ok().filter(|real| real.is_file());
    INPUTS.lock().extend(real);
}

fn is_input(path: &Path) -> bool {
    path.canonicalize().is_ok_and(|real| INPUTS.lock().contains(&real))
}

/// Where an output goes: to its path, or to `NAME.out.EXTENSION` if that is an input.
pub(crate) fn beside_inputs(path: &Path) -> PathBuf {
    if !is_input(path) {
        return path.to_owned();
    }
    let other = path.with_extension("out").with_added_extension(path.extension().unwrap_or_default());
    say(format!("warning: {} is an input and stays; the output is {}", path.display(), other.display()));
    beside_inputs(&other)
}

/// A file that is written, but not in its place yet. Dropping it leaves the earlier file whole.
pub(crate) struct Draft {
    temporary: TempPath,
    path: PathBuf,
    /// The name that the temporary file takes; none if its bytes are copied, as to a device.
    target: Option<PathBuf>,
}

impl Draft {
    pub(crate) fn new(path: &Path, content: impl Read) -> Result<Self, Failure> {
        let path = beside_inputs(path);
        Self::create(&path, content).map_err(|error| unwritable(&path, &error))
    }

    fn create(path: &Path, mut content: impl Read) -> io::Result<Self> {
        let target = path.canonicalize().or_else(|_| std::path::absolute(path))?;
        let earlier = target.symlink_metadata().ok();
        // `/dev/stdout` can lead to a file that a shell holds open.
        let is_replaceable = !path.starts_with("/dev")
            && earlier.as_ref().is_none_or(|earlier| earlier.is_file() && !earlier.permissions().readonly());
        let folder = target.parent().filter(|_| is_replaceable);
        let beside =
            folder.map(|folder| tempfile::Builder::new().make_in(folder, |name| File::create_new(name)));
        // A file can be writable in a folder that is not.
        let is_denied = |error: &io::Error| error.kind() == io::ErrorKind::PermissionDenied;
        let beside = beside.filter(|made| !made.as_ref().is_err_and(is_denied)).transpose()?;
        if let Some((file, earlier)) = beside.as_ref().zip(earlier) {
            file.as_file().set_permissions(earlier.permissions())?;
        }
        let target = beside.is_some().then_some(target);
        let mut file = beside.map_or_else(tempfile::NamedTempFile::new, Ok)?;
        io::copy(&mut content, file.as_file_mut())?;
        file.as_file().sync_all()?;
        Ok(Self { temporary: file.into_temp_path(), path: path.to_owned(), target })
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Puts the file in its place. Another content there is saved aside first; returns where.
    pub(crate) fn place(self) -> Result<Option<PathBuf>, Failure> {
        let size = |path: &Path| path.metadata().ok().filter(fs::Metadata::is_file).map(|it| it.len());
        let is_same = size(&self.path) == size(&self.temporary)
            && fs::read(&self.path).ok() == fs::read(&self.temporary).ok();
        let aside = if is_same { None } else { save_aside(&self.path)? };
        self.replace().map(|()| aside)
    }

    /// Puts the file in the place of an earlier output.
    pub(crate) fn replace(self) -> Result<(), Failure> {
        // A file that is mounted into a container cannot be renamed over.
        if self.target.as_ref().is_some_and(|target| fs::rename(&self.temporary, target).is_ok()) {
            return Ok(());
        }
        let copy = || io::copy(&mut File::open(&self.temporary)?, &mut File::create(&self.path)?);
        copy().map(drop).map_err(|error| unwritable(&self.path, &error))
    }
}

/// Writes a file at once. Another content at its path is saved aside first; returns where.
pub(crate) fn write(path: &Path, bytes: &[u8]) -> Result<Option<PathBuf>, Failure> {
    Draft::new(path, bytes)?.place()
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
