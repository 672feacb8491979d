//! `last-change`: tells an office from its copies and from its own older states (P31.12).
//!
//! The store counts its changes. After each, the office makes this file anew, with that count and the file's own
//! [`FileId`]. So a copy of the home names another file than it is, and an older store has a lower count than the file.
//! The file may lag behind the store. A store with the count 0 is new, is a backup, or has not begun to count.
//! Until it counts, the home of the desk's node shows whether the office is a copy (P11.8).

use std::fs::File;
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::path::Path;

use hailmesh_node::home::{Existing, Home, SMALL_FILE_LIMIT, open_within, write_private_with};
use hailmesh_node::{FileId, StartError};
use sqlx::{AssertSqlSafe, Connection as _, Row as _, SqliteConnection};

use crate::error::{OfficeError, Result};
use crate::{DESK_FOLDER, Office, STORE_FILE, health, store};

const FILE: &str = "last-change";
const VERSION: u8 = 1;
/// The address of a home's own journal, which the desk's node always uses.
const OWN_JOURNAL: &str = "home";

/// What the file says.
struct LastChange {
    /// Whether the file is a copy, or is damaged.
    is_copy: bool,
    count: u32,
}

/// A store's count beside its file, as of one moment.
pub(crate) struct ChangeCount {
    stored: u32,
    /// Whether the store is a backup that has not been opened, which knows what it lacks.
    is_backup: bool,
    /// None without the file, and for such a backup.
    last: Option<LastChange>,
}

impl Office {
    /// Declares that the office in a home was moved there, and that the original is not served.
    ///
    /// # Errors
    /// When its store is older than its last change, or a file cannot be used.
    pub async fn adopt(dir: &Path) -> Result<()> {
        let count = ChangeCount::at_rest(dir).await?;
        count.check_age(dir)?;
        with_desk_home(dir, Home::adopt).map_err(OfficeError::node)?;
        LastChange::write(dir, count.stored).await
    }

    /// Makes an office that may be a copy or an older state count as a restored backup. Returns whether it was in doubt.
    /// The desk's node gives up what it cannot find in any case.
    ///
    /// # Errors
    /// When a file cannot be used.
    pub async fn forget_later_changes(dir: &Path) -> Result<bool> {
        let is_in_doubt = ChangeCount::at_rest(dir).await?.check(dir).is_err();
        if is_in_doubt {
            store::mark_as_copy(&dir.join(STORE_FILE), None).await?;
        }
        with_desk_home(dir, |desk| desk.forget_losses(&desk.store_at(OWN_JOURNAL)?))
            .map_err(OfficeError::node)?;
        Ok(is_in_doubt)
    }
}

impl ChangeCount {
    /// Reads the count of a store that may have any version of the schema, and changes nothing.
    pub(crate) async fn at_rest(dir: &Path) -> Result<Self> {
        let path = dir.join(STORE_FILE);
        let unreadable = |error| OfficeError::Machine(format!("{}: {error}", path.display()));
        let mut store = health::connect(&path).await.map_err(unreadable)?;
        let count = async { Self::read(&mut *store.begin().await?, dir).await }.await;
        let _closed = store.close().await;
        count
    }

    /// `store` is in a transaction. Its lock keeps every change from coming between the two reads.
    pub(crate) async fn read(store: &mut SqliteConnection, dir: &Path) -> Result<Self> {
        let row = sqlx::query("SELECT * FROM pragma_user_version LEFT JOIN office").fetch_one(store).await?;
        let stored: u32 = row.try_get("user_version")?;
        let is_backup = stored == 0 && matches!(row.try_get::<Option<i64>, _>("copied_at"), Ok(Some(_)));
        let last = if is_backup { None } else { LastChange::read(dir)? };
        Ok(Self { stored, is_backup, last })
    }

    pub(crate) const fn has_begun(&self) -> bool {
        self.stored > 0
    }

    /// Refuses an office that may lack later changes.
    pub(crate) fn check(&self, dir: &Path) -> Result<()> {
        self.check_age(dir)?;
        let is_copy = match &self.last {
            Some(last) => last.is_copy,
            None => self.has_begun() || !self.is_backup && is_desk_copy(dir),
        };
        if is_copy { Err(OfficeError::Copied(dir.to_owned())) } else { Ok(()) }
    }

    fn check_age(&self, dir: &Path) -> Result<()> {
        let is_older = self.last.as_ref().is_some_and(|last| self.stored < last.count);
        if is_older { Err(OfficeError::Older(dir.to_owned())) } else { Ok(()) }
    }

    /// Counts the change of a transaction. Returns the count to [`note`] once that is committed.
    pub(crate) async fn raise(self, store: &mut SqliteConnection, dir: &Path) -> Result<u32> {
        self.check_age(dir)?;
        if !self.has_begun() {
            // A store that counts must never be without its file.
            LastChange::write(dir, 0).await?;
        }
        let count = self.stored.saturating_add(1).min(i32::MAX.unsigned_abs());
        sqlx::query(AssertSqlSafe(format!("PRAGMA user_version = {count}"))).execute(store).await?;
        Ok(count)
    }
}

/// Notes a committed change in the home. A failure undoes nothing.
pub(crate) async fn note(dir: &Path, count: u32) {
    if let Err(error) = LastChange::write(dir, count).await {
        tracing::warn!(%error, "the home cannot note a change, so the loss of that change may go unnoticed");
    }
}

/// Removes the file of an office whose store is gone, so that a new one can be founded in its home.
pub(crate) fn remove(dir: &Path) {
    let _absent = std::fs::remove_file(dir.join(FILE));
}

fn is_desk_copy(dir: &Path) -> bool {
    let report = with_desk_home(dir, |desk| desk.store_report(&desk.store_at(OWN_JOURNAL)?).map(drop));
    matches!(report, Err(StartError::Journal(_)))
}

/// Does nothing in an office that has not been served.
fn with_desk_home(
    dir: &Path,
    act: impl FnOnce(&Home) -> std::result::Result<(), StartError>,
) -> std::result::Result<(), StartError> {
    let desk = dir.join(DESK_FOLDER);
    if desk.is_dir() { act(&Home::open(desk)?) } else { Ok(()) }
}

impl LastChange {
    fn read(dir: &Path) -> Result<Option<Self>> {
        let path = dir.join(FILE);
        let read = || -> io::Result<Self> {
            // Another process may replace the file, so the id is that of the open one.
            let (mut file, mut bytes) = (open_within(&path, SMALL_FILE_LIMIT)?, Vec::new());
            file.read_to_end(&mut bytes)?;
            let damaged = Self { is_copy: true, count: 0 };
            Ok(Self::decode(&bytes, FileId::of(&file.metadata()?)).unwrap_or(damaged))
        };
        match read() {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            read => read.map(Some).map_err(OfficeError::io(&path)),
        }
    }

    fn decode(bytes: &[u8], own: FileId) -> Option<Self> {
        let (named, count) = bytes.strip_prefix(&[VERSION])?.split_first_chunk()?;
        Some(Self { is_copy: own != FileId(*named), count: u32::from_be_bytes(count.try_into().ok()?) })
    }

    async fn write(dir: &Path, count: u32) -> Result<()> {
        let fill = move |file: &mut File| {
            let own = FileId::of(&file.metadata()?);
            file.write_all(&[&[VERSION][..], &own.0, &count.to_be_bytes()].concat())
        };
        let path = dir.join(FILE);
        let writing = tokio::task::spawn_blocking(move || {
            write_private_with(&path, Existing::Replace, fill).map(drop).map_err(OfficeError::io(&path))
        });
        writing.await.map_err(|error| OfficeError::Machine(error.to_string()))?
    }
}
