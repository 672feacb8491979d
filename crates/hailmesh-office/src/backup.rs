//! A copy of an office that is a home of its own.
#![expect(deprecated, reason = "age-keygen makes X25519 keys by default")]

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use age::x25519::Recipient;
use hailmesh_node::home::{
    CONFIG_FILE, Existing, Home, KEY_FILE, MAP_FILE, SMALL_FILE_LIMIT, read_within, write_private,
};
use hailmesh_types::Message;
use serde::{Deserialize, Serialize};
use sqlx::Connection as _;

use crate::error::{OfficeError, Result};
use crate::time::{column, shown};
use crate::{DRAFT_FILE, Office, STORE_FILE, health, now};

/// What a backup takes from the home, if it is there.
const SMALL_FILES: [&str; 4] = [DRAFT_FILE, KEY_FILE, CONFIG_FILE, RECIPIENT_FILE];
/// In the home: to whom backups are encrypted.
const RECIPIENT_FILE: &str = "backup.json";
const RECIPIENT_FILE_VERSION: u32 = 1;
/// In the home: the time of the last backup. A backup holds its lock.
const LAST_BACKUP_FILE: &str = "last-backup";
/// The first file of a backup, which becomes its store at last. A folder that has it holds an unfinished backup.
pub const PARTIAL_FILE: &str = "office.partial";
/// In the home: the copy of the store that is being encrypted.
const STAGED_FILE: &str = "backup.partial";

/// The public key to which a backup is encrypted.
#[derive(Debug, Clone)]
pub struct BackupRecipient(Recipient);

impl std::str::FromStr for BackupRecipient {
    type Err = &'static str;

    fn from_str(text: &str) -> std::result::Result<Self, Self::Err> {
        text.trim().parse().map(Self).map_err(|_| "expected the public key that `age-keygen` prints, age1…")
    }
}

#[derive(Serialize, Deserialize)]
struct RecipientFile {
    version: u32,
    encrypt_to: String,
}

impl RecipientFile {
    fn read(path: &Path) -> io::Result<BackupRecipient> {
        let file: Self = serde_json::from_slice(&read_within(path, SMALL_FILE_LIMIT)?)?;
        if file.version != RECIPIENT_FILE_VERSION {
            return Err(io::Error::other(format!("version {} is unknown to this program", file.version)));
        }
        file.encrypt_to.parse().map_err(io::Error::other)
    }
}

/// When the last backup of the office in a home was made.
#[must_use]
pub fn last_backup(home: &Path) -> Option<jiff::Timestamp> {
    String::from_utf8(read_within(&home.join(LAST_BACKUP_FILE), SMALL_FILE_LIMIT).ok()?)
        .ok()?
        .trim()
        .parse()
        .ok()
}

impl Office {
    /// The stored recipient of backups.
    ///
    /// # Errors
    /// When its file is there, and cannot be read.
    pub fn backup_recipient(&self) -> Result<Option<BackupRecipient>> {
        let path = self.dir.join(RECIPIENT_FILE);
        match RecipientFile::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            read => read.map(Some).map_err(OfficeError::io(&path)),
        }
    }

    /// Stores the recipient of backups. Each backup holds it, so a restored office knows it too.
    ///
    /// # Errors
    /// When it is new, and cannot be written.
    pub fn set_backup_recipient(&self, recipient: &BackupRecipient) -> Result<()> {
        let path = self.dir.join(RECIPIENT_FILE);
        let encrypt_to = recipient.0.to_string();
        if RecipientFile::read(&path).is_ok_and(|known| known.0.to_string() == encrypt_to) {
            return Ok(());
        }
        let text = crate::store::json(&RecipientFile { version: RECIPIENT_FILE_VERSION, encrypt_to })?;
        write_private(&path, text.as_bytes(), Existing::Replace).map_err(OfficeError::io(&path))
    }

    /// Copies the store, `coop.toml`, the relay's key and configuration, and a map into a new or empty folder, also
    /// while the office is served. Returns the files. The store comes last, so a folder with one is complete.
    /// With a recipient each file is encrypted, and its name ends in `.age`.
    ///
    /// # Errors
    /// When the folder has files, or one cannot be written. Nothing is left then.
    pub async fn backup(
        &self,
        dir: &Path,
        map: Option<&Path>,
        recipient: Option<&BackupRecipient>,
    ) -> Result<Vec<PathBuf>> {
        let from = Home::open(&self.dir)?;
        let mut record = lock_record(&from)?;
        let (is_new, started) = (!dir.exists(), now());
        if dir.join(PARTIAL_FILE).exists() && !dir.join(STORE_FILE).exists() {
            discard(dir);
        }
        if dir.is_file() || fs::read_dir(dir).is_ok_and(|mut entries| entries.next().is_some()) {
            let why = format!("{} is in use: a backup needs a new or empty folder", dir.display());
            return Err(OfficeError::Conflict(Message::plain(why)));
        }
        let to = Home::open(dir)?;
        let written = write(&from, &to, map, recipient).await;
        let _absent = fs::remove_file(from.dir().join(STAGED_FILE));
        if written.is_err() {
            let _absent = fs::remove_file(target(dir, STORE_FILE, recipient));
            discard(dir);
            if is_new {
                let _kept = fs::remove_dir(dir);
            }
        } else if let Err(error) = record.write_all(format!("{}\n", shown(column(started))).as_bytes()) {
            // Every time has the same length, so only the first needs room on the disk.
            tracing::warn!(%error, "the backup is complete, but its time is not recorded");
        }
        // Closing is not enough while another thread starts a child process.
        let _ = record.unlock();
        written
    }
}

fn lock_record(home: &Home) -> Result<File> {
    let path = home.dir().join(LAST_BACKUP_FILE);
    let file = OpenOptions::new().write(true).create(true).truncate(false).open(&path);
    let file = file.map_err(OfficeError::io(&path))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => {
            Err(OfficeError::Conflict(Message::plain("another backup is under way")))
        }
        Err(TryLockError::Error(error)) => Err(OfficeError::io(&path)(error)),
    }
}

async fn write(
    from: &Home,
    to: &Home,
    map: Option<&Path>,
    recipient: Option<&BackupRecipient>,
) -> Result<Vec<PathBuf>> {
    let partial = to.dir().join(PARTIAL_FILE);
    create_private(&partial).map_err(OfficeError::io(&partial))?;
    let mut files = Vec::new();
    let small =
        SMALL_FILES.map(|name| (name, from.dir().join(name))).into_iter().filter(|(_, it)| it.exists());
    for (name, source) in small.chain(map.map(|map| (MAP_FILE, map.to_owned()))) {
        let file = target(to.dir(), name, recipient);
        copy(&source, &file, recipient)?;
        files.push(file);
    }
    if recipient.is_some() {
        let staged = from.dir().join(STAGED_FILE);
        copy_store(from, &staged).await?;
        copy(&staged, &partial, recipient)?;
    } else {
        copy_store(from, &partial).await?;
    }
    let store = target(to.dir(), STORE_FILE, recipient);
    let placed = sync(&partial).and_then(|()| fs::rename(&partial, &store)).and_then(|()| sync(to.dir()));
    placed.map_err(OfficeError::io(&store))?;
    files.push(store);
    Ok(files)
}

async fn copy_store(from: &Home, copy: &Path) -> Result<()> {
    let name =
        copy.to_str().ok_or_else(|| OfficeError::Invalid(Message::plain("expected a path in UTF-8")))?;
    // SQLite fills an empty file, and leaves its mode.
    create_private(copy).map_err(OfficeError::io(copy))?;
    let mut store = health::connect(&from.dir().join(STORE_FILE)).await?;
    let copied = sqlx::query("VACUUM INTO ?").bind(name).execute(&mut store).await;
    let _closed = store.close().await;
    copied.map_err(|error| OfficeError::Machine(format!("the store cannot be copied to {name}: {error}")))?;
    crate::store::mark_as_copy(copy, Some(now())).await
}

fn copy(source: &Path, target: &Path, recipient: Option<&BackupRecipient>) -> Result<()> {
    let mut source = File::open(source).map_err(OfficeError::io(source))?;
    let copied = create_private(target).and_then(|mut file| {
        match recipient {
            None => {
                io::copy(&mut source, &mut file)?;
            }
            Some(BackupRecipient(recipient)) => {
                let recipients = std::iter::once(recipient as &dyn age::Recipient);
                let encryptor = age::Encryptor::with_recipients(recipients).map_err(io::Error::other)?;
                let mut encrypted = encryptor.wrap_output(&mut file)?;
                io::copy(&mut source, &mut encrypted)?;
                encrypted.finish()?;
            }
        }
        file.sync_all()
    });
    copied.map_err(OfficeError::io(target))
}

fn target(dir: &Path, name: &str, recipient: Option<&BackupRecipient>) -> PathBuf {
    dir.join(name).with_added_extension(if recipient.is_some() { "age" } else { "" })
}

/// Removes what an unfinished backup has written, and nothing else.
fn discard(dir: &Path) {
    let files = SMALL_FILES
        .into_iter()
        .chain([MAP_FILE])
        .flat_map(|name| [dir.join(name), dir.join(name).with_added_extension("age")]);
    for file in files.chain([dir.join(format!("{PARTIAL_FILE}-journal")), dir.join(PARTIAL_FILE)]) {
        let _absent = fs::remove_file(file);
    }
}

/// An empty file that only its owner can read.
fn create_private(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.write(true).create(true).truncate(true).open(path)
}

fn sync(path: &Path) -> io::Result<()> {
    if cfg!(unix) { File::open(path)?.sync_all() } else { Ok(()) }
}
