//! The home: the folder with the files of a node.
//!
//! One process at a time (P17.4): a lock on a file in it, held until the process ends. The
//! folder is 0700 and what is secret in it 0600 (P17.1); the node refuses looser
//! permissions and does not repair them, because other users may have read the key.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use etcetera::BaseStrategy;
use hailmesh_store::give_to_owner_of_folder;
use hailmesh_types::FileLimit;

pub use crate::home_types::{HomeError, STORE_FILE};

/// Name of the journal that keeps orders and the feed while rides are in memory.
pub const ORDERS_FILE: &str = "orders.db";

/// Name of the configuration file.
pub const CONFIG_FILE: &str = "config.toml";
/// Name of the file with the identity key.
pub const KEY_FILE: &str = "identity.key";
const LOCK_FILE: &str = "lock";
const MARK_FILE: &str = "start-mark";
const API_FILE: &str = "api.json";
/// Name of the file with the last offer of a driver.
pub const OFFER_FILE: &str = "offer.json";
/// Name of the map of the town.
pub const MAP_FILE: &str = "town.map";
const TOKEN_FILE: &str = "api-token";
/// Permission bits of everyone but the owner.
#[cfg(unix)]
const GROUP_AND_OTHER_BITS: u32 = 0o077;

impl HomeError {
    pub(super) fn io(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::Io { action, path: path.to_owned(), source: with_owner(source, path) }
    }
}

/// Names the owner of a file that belongs to another user than its folder, as after a start with `sudo`.
#[cfg(unix)]
fn with_owner(error: io::Error, path: &Path) -> io::Error {
    use std::os::unix::fs::MetadataExt;
    let folder = path.parent().unwrap_or(path);
    match [path, folder].map(|path| fs::metadata(path).map(|found| found.uid())) {
        [Ok(owner), Ok(user)] if error.kind() == io::ErrorKind::PermissionDenied && owner != user => {
            let owner = if owner == 0 { "root".to_owned() } else { format!("user {owner}") };
            let remedy = format!("it belongs to {owner}; run `sudo chown -R {user} {}`", folder.display());
            io::Error::new(error.kind(), remedy)
        }
        _ => error,
    }
}

#[cfg(not(unix))]
fn with_owner(error: io::Error, _: &Path) -> io::Error {
    error
}

/// An existing home. Cloning it names the same folder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Home(PathBuf);

/// The right to use a home, until dropped or the process ends.
#[derive(Debug)]
pub struct HomeLock {
    file: File,
}

impl Drop for HomeLock {
    fn drop(&mut self) {
        // An empty lock file says that no process uses the home.
        let _ = self.file.set_len(0);
        // Closing is not enough: a child process that another thread is starting holds a copy of the file.
        let _ = self.file.unlock();
    }
}

/// The home to use when none is named: `HAILMESH_HOME`, else `hailmesh` in the data
/// directory of the platform.
///
/// # Errors
/// [`HomeError::Nowhere`] when there is neither.
pub fn default_dir() -> Result<PathBuf, HomeError> {
    if let Some(dir) = std::env::var_os("HAILMESH_HOME").filter(|dir| !dir.is_empty()) {
        return Ok(PathBuf::from(dir));
    }
    let strategy = etcetera::choose_base_strategy().map_err(|_| HomeError::Nowhere)?;
    Ok(strategy.data_dir().join("hailmesh"))
}

impl Home {
    /// Opens a home; a folder that does not exist is created with mode 0700.
    ///
    /// # Errors
    /// [`HomeError::Loose`] when others may read the folder or the key file in it.
    pub fn open(dir: impl AsRef<Path>) -> Result<Self, HomeError> {
        let dir = std::path::absolute(dir.as_ref()).map_err(HomeError::io("find", dir.as_ref()))?;
        if !dir.is_dir() {
            create_private_dir(&dir).map_err(HomeError::io("create", &dir))?;
        }
        let home = Self(dir);
        home.check_permissions()?;
        Ok(home)
    }

    #[cfg(unix)]
    fn check_permissions(&self) -> Result<(), HomeError> {
        use std::os::unix::fs::PermissionsExt;
        let mode =
            fs::metadata(&self.0).map_err(HomeError::io("read", &self.0))?.permissions().mode() & 0o7777;
        if mode & GROUP_AND_OTHER_BITS != 0 {
            // A folder without secrets may get the right permissions.
            if !self.is_new()? {
                return Err(HomeError::Loose { path: self.0.clone(), mode, wanted: 0o700 });
            }
            fs::set_permissions(&self.0, fs::Permissions::from_mode(0o700))
                .map_err(HomeError::io("restrict", &self.0))?;
        }
        for path in [self.key(), self.api_token()] {
            check_private(&path)?;
        }
        Ok(())
    }

    #[cfg(not(unix))]
    fn check_permissions(&self) -> Result<(), HomeError> {
        Ok(())
    }

    /// Whether the folder holds no secrets and no files of other programs.
    #[cfg(unix)]
    fn is_new(&self) -> Result<bool, HomeError> {
        for entry in fs::read_dir(&self.0).map_err(HomeError::io("read", &self.0))? {
            let name = entry.map_err(HomeError::io("read", &self.0))?.file_name();
            if name != CONFIG_FILE {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The path of the home folder.
    #[must_use]
    pub fn dir(&self) -> &Path {
        &self.0
    }

    /// The path of the identity key file.
    #[must_use]
    pub fn key(&self) -> PathBuf {
        self.0.join(KEY_FILE)
    }

    /// The path of the SQLite journal.
    #[must_use]
    pub fn store(&self) -> PathBuf {
        self.0.join(STORE_FILE)
    }

    /// The file with the address of the running node's API.
    #[must_use]
    pub fn api_json(&self) -> PathBuf {
        self.0.join(API_FILE)
    }

    /// The path of the file with the API token.
    #[must_use]
    pub fn api_token(&self) -> PathBuf {
        self.0.join(TOKEN_FILE)
    }

    /// The path of the file with the changes of a driver's offer made while the node ran.
    #[must_use]
    pub fn offer(&self) -> PathBuf {
        self.0.join(OFFER_FILE)
    }

    /// The path of the file with the browsers that are signed in.
    #[must_use]
    pub fn sessions(&self) -> PathBuf {
        self.0.join("sessions.json")
    }

    /// The path of the file that records when the driver was online.
    #[must_use]
    pub fn hours(&self) -> PathBuf {
        self.0.join("hours.json")
    }

    /// The path of the file with the name, the phone and the places of the user.
    #[must_use]
    pub fn me(&self) -> PathBuf {
        self.0.join("me.json")
    }

    /// The path of the map of the town, if this home has one of its own.
    #[must_use]
    pub fn map(&self) -> PathBuf {
        self.0.join(MAP_FILE)
    }

    /// The lock file of the home.
    #[must_use]
    pub fn lock_file(&self) -> PathBuf {
        self.0.join(LOCK_FILE)
    }

    /// The path of the configuration file.
    #[must_use]
    pub fn config(&self) -> PathBuf {
        self.0.join(CONFIG_FILE)
    }

    /// The path of the start mark (P11.8).
    #[must_use]
    pub fn start_mark(&self) -> PathBuf {
        self.0.join(MARK_FILE)
    }

    /// The path of the mark of the host that last used the home (P11.9).
    #[must_use]
    pub fn host_mark(&self) -> PathBuf {
        self.0.join("host-mark")
    }

    /// Locks the home for this process.
    ///
    /// # Errors
    /// [`HomeError::AlreadyRunning`] when another process uses it.
    pub fn lock(&self) -> Result<HomeLock, HomeError> {
        let path = self.lock_file();
        let opened = match create_new(&path) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => private_options().open(&path),
            created => created,
        };
        let mut file = opened.map_err(HomeError::io("open", &path))?;
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                return Err(HomeError::AlreadyRunning { path: self.0.clone(), pid: read_pid(&mut file) });
            }
            Err(TryLockError::Error(source)) => return Err(HomeError::io("lock", &path)(source)),
        }
        // The number is only for messages, so a full disk does not take the lock away.
        let written = file.set_len(0).and_then(|()| writeln!(file, "{}", std::process::id()));
        if let Some(error) = written.err().filter(|error| error.kind() != io::ErrorKind::StorageFull) {
            return Err(HomeError::io("write", &path)(error));
        }
        Ok(HomeLock { file })
    }

    /// The process that uses the home, if there is one.
    ///
    /// # Errors
    /// When the lock file cannot be read.
    pub fn running(&self) -> Result<Option<u32>, HomeError> {
        let path = self.lock_file();
        let mut file = match private_options().open(&path) {
            Ok(file) => file,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(source) => return Err(HomeError::io("open", &path)(source)),
        };
        match file.try_lock_shared() {
            Ok(()) => file.unlock().map(|()| None).map_err(HomeError::io("unlock", &path)),
            Err(TryLockError::WouldBlock) => Ok(Some(read_pid(&mut file).unwrap_or(0))),
            Err(TryLockError::Error(source)) => Err(HomeError::io("lock", &path)(source)),
        }
    }
}

impl AsRef<Path> for Home {
    fn as_ref(&self) -> &Path {
        &self.0
    }
}

fn read_pid(file: &mut File) -> Option<u32> {
    let mut text = String::new();
    // No process id is longer.
    file.take(32).read_to_string(&mut text).ok()?;
    text.trim().parse().ok()
}

/// Refuses a secret file that others may read. A missing file is not an error.
///
/// # Errors
/// [`HomeError::Loose`].
#[cfg(unix)]
pub fn check_private(path: &Path) -> Result<(), HomeError> {
    use std::os::unix::fs::PermissionsExt;
    let mode = match fs::metadata(path) {
        Ok(metadata) => metadata.permissions().mode() & 0o7777,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        Err(source) => return Err(HomeError::io("read", path)(source)),
    };
    if mode & GROUP_AND_OTHER_BITS == 0 {
        Ok(())
    } else {
        Err(HomeError::Loose { path: path.to_owned(), mode, wanted: 0o600 })
    }
}

/// Accepts any secret file: permissions are not checked on this platform.
///
/// # Errors
/// None here.
#[cfg(not(unix))]
pub fn check_private(_path: &Path) -> Result<(), HomeError> {
    Ok(())
}

/// What to do with an existing secret file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Existing {
    /// Replace the existing file.
    Replace,
    /// Keep the existing file: writing fails with [`io::ErrorKind::AlreadyExists`].
    Keep,
}

/// The size limit of the small files that a node keeps in its home.
pub const SMALL_FILE_LIMIT: FileLimit = FileLimit::mib(1);

/// Reads one of a home's small files; none if it is missing.
///
/// # Errors
/// As [`read_within`].
pub fn read_small(path: &Path) -> io::Result<Option<Vec<u8>>> {
    match read_within(path, SMALL_FILE_LIMIT) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        read => read.map(Some).map_err(|error| with_owner(error, path)),
    }
}

/// Replaces one of a home's small files, as [`write_private`] does.
///
/// # Errors
/// As [`write_private`], and when [`read_small`] would refuse the file.
pub fn write_small(path: &Path, bytes: &[u8]) -> io::Result<()> {
    SMALL_FILE_LIMIT.check(bytes.len() as u64)?;
    write_private(path, bytes, Existing::Replace)
}

/// Reads a whole file. One that is too large is refused unread; a pipe or a device is read up to the limit.
///
/// # Errors
/// The error of the system, or [`io::ErrorKind::FileTooLarge`] with a sentence that names the limit.
pub fn read_within(path: &Path, limit: FileLimit) -> io::Result<Vec<u8>> {
    limit.read(open_within(path, limit)?)
}

/// Opens a file whose size, if it has one, is within a limit.
///
/// # Errors
/// As [`read_within`].
pub fn open_within(path: &Path, limit: FileLimit) -> io::Result<File> {
    let file = File::open(path)?;
    let metadata = file.metadata()?;
    if metadata.is_file() {
        limit.check(metadata.len())?;
    }
    Ok(file)
}

/// Writes a file that only its owner may read, atomically: a new file (`O_EXCL`, 0600) is
/// written and synced, then put in place, then its folder is synced (P17.1).
///
/// # Errors
/// The error of the system; the old file, if any, is then unchanged.
pub fn write_private(path: &Path, bytes: &[u8], existing: Existing) -> io::Result<()> {
    write_private_with(path, existing, |file| file.write_all(bytes)).map(drop)
}

/// As [`write_private`], with a function that fills the new file. Returns that file.
///
/// # Errors
/// As [`write_private`].
pub fn write_private_with(
    path: &Path,
    existing: Existing,
    fill: impl FnOnce(&mut File) -> io::Result<()>,
) -> io::Result<File> {
    let mut random = [0; 8];
    getrandom::fill(&mut random).map_err(io::Error::other)?;
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let temporary = path.with_file_name(format!(".{name}.{:016x}", u64::from_be_bytes(random)));
    let result =
        write_new(&temporary, fill).and_then(|file| put_in_place(&temporary, path, existing).map(|()| file));
    if result.is_err() {
        let _ = fs::remove_file(&temporary);
        return result;
    }
    // The parent of a bare name is empty.
    let dir = path.parent().filter(|dir| !dir.as_os_str().is_empty());
    sync_dir(dir.unwrap_or(Path::new("."))).and(result)
}

fn write_new(path: &Path, fill: impl FnOnce(&mut File) -> io::Result<()>) -> io::Result<File> {
    let mut file = create_new(path)?;
    fill(&mut file)?;
    file.sync_all().map(|()| file)
}

fn create_new(path: &Path) -> io::Result<File> {
    private_options().create_new(true).open(path).inspect(|file| give_to_owner_of_folder(file, path))
}

fn put_in_place(temporary: &Path, path: &Path, existing: Existing) -> io::Result<()> {
    match existing {
        Existing::Replace => fs::rename(temporary, path),
        // A hard link fails if the name exists, while a rename would replace the file.
        Existing::Keep => fs::hard_link(temporary, path).and_then(|()| fs::remove_file(temporary)),
    }
}

fn private_options() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.read(true).write(true);
    #[cfg(unix)]
    {
        use std::os::unix::fs::OpenOptionsExt;
        options.mode(0o600);
    }
    options
}

/// Creates a folder that only its owner may read, unless it is there.
pub fn create_private_dir(dir: &Path) -> io::Result<()> {
    if let Some(parent) = dir.parent() {
        fs::create_dir_all(parent)?;
    }
    #[cfg(unix)]
    let created = {
        use std::os::unix::fs::DirBuilderExt;
        fs::DirBuilder::new().mode(0o700).create(dir)
    };
    #[cfg(not(unix))]
    let created = fs::create_dir(dir);
    match created {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists && dir.is_dir() => Ok(()),
        Err(error) => Err(error),
        Ok(()) => sync_parent(dir),
    }
}

/// Makes the entry of a new folder durable. A parent that is writable but not readable cannot be opened for that.
fn sync_parent(dir: &Path) -> io::Result<()> {
    match sync_dir(&dir.join("..")) {
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Ok(()),
        other => other,
    }
}

fn sync_dir(dir: &Path) -> io::Result<()> {
    if cfg!(unix) { File::open(dir)?.sync_all() } else { Ok(()) }
}
