//! A journal in a file: SQLite in WAL mode, with a sync for every commit (P11.4).

mod reading;

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::sync::{LazyLock, OnceLock};
use std::time::Duration;

use sqlx::migrate::MigrateError;
use sqlx::query::Query;
use sqlx::sqlite::{
    SqliteArguments, SqliteConnectOptions, SqliteConnection, SqliteLockingMode, SqliteRow, SqliteSynchronous,
};
use sqlx::{AssertSqlSafe, Column, ConnectOptions, Row as _, Sqlite as Dialect, TypeInfo, ValueRef};

use crate::native::archive::Tables;
use crate::native::migrations::{self, Migrations};
use crate::native::sql::{
    Backend, Cell, Connection, Execute, Format, OwnedValue, Row, Script, Value, check_identity, first_release,
};
use crate::{Error, FileId, Reply, StoreUrl, give_to_owner_of_folder};

/// "HAIL", as migration 0001 writes it into the header of the file.
const APPLICATION_ID: i64 = 1_212_238_156;
/// Bytes in a page.
const PAGE_BYTES: u64 = 4_096;
/// The largest file that is checked completely at every opening.
const CHECKED_BYTES_MAX: u64 = 256 * 1024 * 1024;
/// The log is truncated to this size when it starts again.
const WAL_BYTES_MAX: u64 = 8 * 1024 * 1024;
/// How long to wait for the lock of another process. A node holds its lock as long as it
/// runs, so waiting longer would not help.
const BUSY_TIMEOUT: Duration = Duration::from_millis(300);

static MIGRATIONS: LazyLock<Migrations> = LazyLock::new(migrations::sqlite);

/// The file of a journal.
pub(crate) struct Sqlite {
    path: PathBuf,
    what: String,
    max_bytes: Option<u64>,
    creates: bool,
    /// The file that the first connection has opened.
    opened: OnceLock<Option<FileId>>,
}

impl Sqlite {
    pub(crate) fn new(path: &Path, max_bytes: Option<u64>) -> Result<Self, Error> {
        let what = StoreUrl::Sqlite(path.to_owned()).to_string();
        // Absolute, because SQLite reads some relative names as URLs.
        let path = std::path::absolute(path)
            .map_err(|error| Error::BadUrl { value: what.clone(), detail: error.to_string() })?;
        if path.to_str().is_none() {
            return Err(Error::BadUrl { value: what, detail: "the path is not UTF-8".to_owned() });
        }
        Ok(Self { path, what, max_bytes, creates: true, opened: OnceLock::new() })
    }

    pub(crate) fn creating(self, creates: bool) -> Self {
        Self { creates, ..self }
    }

    fn corrupt(&self, detail: impl Into<String>) -> Error {
        Error::Corrupt { what: self.what.clone(), detail: detail.into() }
    }

    fn io(&self, doing: &str, error: &io::Error) -> Error {
        Error::Unavailable { what: self.what.clone(), detail: format!("{doing}: {error}") }
    }

    fn beside(&self, ending: &str) -> PathBuf {
        let mut name = self.path.clone().into_os_string();
        name.push(ending);
        name.into()
    }

    /// Opens an existing database with an exclusive lock. This writes nothing, because the
    /// file may belong to another program.
    async fn connect_to(&self, path: &Path) -> Result<File, Error> {
        let mut options = SqliteConnectOptions::new()
            .filename(path)
            .create_if_missing(false)
            .page_size(u32::try_from(PAGE_BYTES).unwrap_or(4_096))
            .locking_mode(SqliteLockingMode::Exclusive)
            .synchronous(SqliteSynchronous::Full)
            .foreign_keys(true)
            .busy_timeout(BUSY_TIMEOUT)
            .pragma("secure_delete", "ON")
            // Temporary tables hold secrets, which belong in no other file.
            .pragma("temp_store", "MEMORY")
            // On Apple systems a sync is only reliable with this setting.
            .pragma("fullfsync", "ON")
            .pragma("checkpoint_fullfsync", "ON")
            .pragma("trusted_schema", "OFF")
            .pragma("journal_size_limit", WAL_BYTES_MAX.to_string())
            .disable_statement_logging();
        if let Some(bytes) = self.max_bytes {
            options = options.pragma("max_page_count", (bytes / PAGE_BYTES).max(1).to_string());
        }
        let connection = options.connect().await.map_err(|error| failure(&self.what, &error))?;
        Ok(File { connection, what: self.what.clone(), path: path.to_owned() })
    }

    /// Checks that the file is an undamaged journal that this version can open.
    async fn examine(&self, file: &mut File, bytes: u64, has_log: bool) -> Result<Format, Error> {
        let format = self.format(file).await?;
        self.check_pages(file, bytes).await?;
        if !has_log {
            self.measure(file, bytes).await?;
        }
        Ok(format)
    }

    async fn format(&self, file: &mut File) -> Result<Format, Error> {
        let application = file.fetch("PRAGMA application_id", &[]).await?;
        if application != [[Cell::Int(APPLICATION_ID)]] {
            return Err(self.corrupt("a SQLite database of another program"));
        }
        if file.fetch("SELECT 1 FROM sqlite_schema WHERE name = '_sqlx_migrations'", &[]).await?.is_empty() {
            return Err(self.corrupt("its list of migrations is missing"));
        }
        Format::of(file, &self.what, &MIGRATIONS).await
    }

    async fn check_pages(&self, file: &mut File, bytes: u64) -> Result<(), Error> {
        if bytes > CHECKED_BYTES_MAX {
            tracing::info!(store = self.what, bytes, "too large for a check at every start");
            return Ok(());
        }
        match file.fetch("PRAGMA quick_check(1)", &[]).await?.into_iter().flatten().next() {
            Some(Cell::Text(text)) if text == "ok" => Ok(()),
            Some(Cell::Text(text)) => Err(self.corrupt(text)),
            other => Err(self.corrupt(format!("the check answered {other:?}"))),
        }
    }

    /// Sets the mode in which a commit is one sync of the log, and brings the schema up
    /// to date.
    async fn migrate(&self, file: &mut File, format: Format) -> Result<(), Error> {
        let mode = file.fetch("PRAGMA journal_mode = WAL", &[]).await?;
        if mode != [[Cell::Text("wal".to_owned())]] {
            let detail = format!("the file system does not support a write-ahead log: {mode:?}");
            return Err(Error::Unavailable { what: self.what.clone(), detail });
        }
        if format == Format::FirstRelease {
            first_release::migrate(file, &self.what, &MIGRATIONS).await?;
        }
        let applied = MIGRATIONS.numbered.run_direct(None, &mut file.connection, false).await;
        applied.map_err(|error| migration_failure(&self.what, error, |e| failure(&self.what, e)))
    }

    /// Whether the write-ahead log holds changes that the file may lack.
    fn has_log(&self) -> bool {
        fs::metadata(self.beside("-wal")).is_ok_and(|log| log.len() > 0)
    }

    /// Checks that a missing file has left no log behind.
    fn check_absent(&self) -> Result<(), Error> {
        for ending in ["-wal", "-journal"] {
            let log = self.beside(ending);
            if fs::metadata(&log).is_ok_and(|found| found.len() > 0) {
                // SQLite would apply the changes of the lost database to the new one.
                let detail = format!("the file is missing, but its log {} exists", log.display());
                return Err(self.corrupt(detail));
            }
        }
        Ok(())
    }

    /// Creates the database under a temporary name and renames it when it is complete, so
    /// that an empty or incomplete file always means damage.
    async fn create(&self) -> Result<(), Error> {
        self.check_absent()?;
        let folder = self.path.parent().unwrap_or(Path::new("/"));
        make_folder(folder)
            .map_err(|error| self.io(&format!("cannot create the folder {}", folder.display()), &error))?;
        let aside = self.beside(&format!(".new-{}", std::process::id()));
        let made = self.create_aside(&aside, folder).await;
        if made.is_err() {
            fs::remove_file(&aside).ok();
        }
        made
    }

    async fn create_aside(&self, aside: &Path, folder: &Path) -> Result<(), Error> {
        // A process with the same id was killed at this point and left the file.
        fs::remove_file(aside).ok();
        make_file(aside).map_err(|error| self.io(&format!("cannot create {}", aside.display()), &error))?;
        let mut file = self.connect_to(aside).await?;
        let migrated = self.migrate(&mut file, Format::Empty).await;
        file.close().await;
        migrated?;
        let moved =
            fs::File::open(aside).and_then(|file| file.sync_all()).and_then(|()| publish(aside, &self.path));
        match moved {
            Ok(()) => {}
            // Another process has created it at the same time and holds the lock, or held
            // it.
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
                fs::remove_file(aside).ok();
                return Ok(());
            }
            Err(error) => return Err(self.io("cannot create the file", &error)),
        }
        sync_folder(folder).map_err(|error| self.io(&format!("cannot sync {}", folder.display()), &error))
    }

    /// SQLite reads a truncated last page as if zeros followed. Unless the log still holds
    /// that page, the file must have the length in its header.
    async fn measure(&self, file: &mut File, bytes: u64) -> Result<(), Error> {
        let pages = file.fetch("PRAGMA page_count", &[]).await?;
        let Some(Cell::Int(pages)) = pages.into_iter().flatten().next() else {
            return Err(self.corrupt("its header has no length"));
        };
        let expected = pages.cast_unsigned().saturating_mul(PAGE_BYTES);
        if bytes >= expected {
            Ok(())
        } else {
            Err(self.corrupt(format!("{bytes} bytes instead of {expected}")))
        }
    }

    /// Size of the file; none when there is none.
    fn size(&self) -> Result<Option<u64>, Error> {
        match fs::metadata(&self.path) {
            Ok(found) if found.is_dir() => {
                Err(Error::BadUrl { value: self.what.clone(), detail: "a folder, not a file".to_owned() })
            }
            Ok(found) if found.len() == 0 => Err(self.corrupt("the file is empty")),
            Ok(found) => Ok(Some(found.len())),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(self.io("cannot read the file", &error)),
        }
    }
}

impl Backend for Sqlite {
    type Connection = File;

    fn what(&self) -> &str {
        &self.what
    }

    fn free_bytes(&self) -> Option<u64> {
        free_bytes(&self.path)
    }

    fn creates(&self) -> bool {
        self.creates
    }

    fn has_gone(&self) -> bool {
        self.opened.get().is_some_and(|opened| *opened != FileId::at(&self.path))
    }

    async fn copy(&self, file: &mut File, path: &Path) -> Result<(), Error> {
        let what = format!("the copy {}", path.display());
        let unavailable = |detail: String| Error::Unavailable { what: what.clone(), detail };
        // Absolute, because SQLite reads some relative names as URLs.
        let path = std::path::absolute(path).map_err(|error| unavailable(error.to_string()))?;
        let name = path.to_str().ok_or_else(|| unavailable("the path is not UTF-8".to_owned()))?;
        // SQLite would create a file that everyone can read. It refuses one that has content.
        if let Err(error) = make_file(&path)
            && error.kind() != io::ErrorKind::AlreadyExists
        {
            return Err(unavailable(error.to_string()));
        }
        let copied = bind("VACUUM INTO $1", &[name.into()]).execute(&mut file.connection).await;
        copied.map(drop).map_err(|error| unavailable(error.to_string()))
    }

    async fn connect(&self, first: bool, identity: &[u8; 32]) -> Result<File, Error> {
        let mut bytes = self.size()?;
        if bytes.is_none() && first && self.creates {
            self.create().await?;
            bytes = self.size()?;
        }
        let bytes = bytes.ok_or_else(|| Error::Missing { what: self.what.clone() })?;
        let has_log = self.has_log();
        if first {
            self.refuse_newer_log().await?;
        }
        let mut file = self.connect_to(&self.path).await?;
        // On overlayfs, opening a file of the lower layer replaces it with a copy.
        self.opened.get_or_init(|| FileId::at(&self.path));
        let usable = async {
            let format = self.examine(&mut file, bytes, has_log).await?;
            if format != Format::Empty {
                check_identity(&mut file, &self.what, identity).await?;
            }
            self.migrate(&mut file, format).await
        };
        let usable = usable.await;
        match usable {
            Ok(()) => Ok(file),
            Err(error) => {
                file.close().await;
                Err(error)
            }
        }
    }
}

/// The one connection to the file.
pub(crate) struct File {
    connection: SqliteConnection,
    what: String,
    path: PathBuf,
}

impl Execute for File {
    async fn execute(&mut self, sql: &'static str, values: &[Value<'_>]) -> Result<u64, Error> {
        match bind(sql, values).execute(&mut self.connection).await {
            Ok(done) => Ok(done.rows_affected()),
            Err(error) => Err(failure(&self.what, &error)),
        }
    }

    async fn fetch(&mut self, sql: &'static str, values: &[Value<'_>]) -> Result<Vec<Row>, Error> {
        let rows = bind(sql, values).fetch_all(&mut self.connection).await;
        let rows = rows.map_err(|error| failure(&self.what, &error))?;
        rows.iter().map(|row| cells(row).map_err(|error| failure(&self.what, &error))).collect()
    }
}

impl Connection for File {
    const SCRIPTS: bool = true;

    async fn run(&mut self, script: Script) -> Result<(), Error> {
        let (sql, values) = script.finish();
        // The text comes only from this crate.
        let query = sqlx::query::<Dialect>(AssertSqlSafe(sql));
        let query = values.into_iter().fold(query, |query, value| match value {
            OwnedValue::Int(value) => query.bind(value),
            OwnedValue::Bytes(value) => query.bind(value),
            OwnedValue::Text(value) => query.bind(value),
        });
        query.execute(&mut self.connection).await.map(drop).map_err(|error| failure(&self.what, &error))
    }

    async fn execute_all(&mut self, sql: &'static str) -> Result<(), Error> {
        self.execute(sql, &[]).await.map(drop)
    }

    async fn begin(&mut self) -> Result<(), Error> {
        self.execute("BEGIN IMMEDIATE", &[]).await.map(drop)
    }

    async fn commit(&mut self) -> Result<(), Error> {
        self.execute("COMMIT", &[]).await.map(drop)
    }

    async fn rollback(&mut self) -> Result<(), Error> {
        // Some errors have already ended the transaction, and ROLLBACK fails without one. BEGIN takes no lock.
        let _fails_in_a_transaction = self.execute("BEGIN", &[]).await;
        self.execute("ROLLBACK", &[]).await.map(drop)
    }

    async fn wipe(&mut self) -> Result<(), Error> {
        // The checkpoint writes the page without the secret to the file, and truncates the
        // log.
        self.fetch("PRAGMA wal_checkpoint(TRUNCATE)", &[]).await.map(drop)
    }

    /// `secure_delete` overwrites a deleted row, but not the copies that SQLite left in the
    /// unused parts of pages when it moved the row. It does overwrite the pages of a dropped
    /// table. `VACUUM` would do, too, but it copies the whole journal while rides wait.
    async fn rewrite(&mut self, table: &'static str) -> Result<(), Error> {
        let definitions = "SELECT group_concat(sql, ';') FROM \
             (SELECT sql FROM sqlite_schema WHERE tbl_name = $1 AND sql IS NOT NULL ORDER BY rowid)";
        let Some(Cell::Text(create)) =
            self.fetch(definitions, &[table.into()]).await?.into_iter().flatten().next()
        else {
            let detail = format!("the table {table} is missing");
            return Err(Error::Corrupt { what: self.what.clone(), detail });
        };
        let sql = format!(
            "CREATE TEMP TABLE kept AS SELECT * FROM {table}; DROP TABLE {table}; {create}; \
             INSERT INTO {table} SELECT * FROM temp.kept; DROP TABLE temp.kept"
        );
        // The text comes only from the migrations.
        let done = sqlx::query::<Dialect>(AssertSqlSafe(sql)).persistent(false).execute(&mut self.connection);
        done.await.map(drop).map_err(|error| failure(&self.what, &error))
    }

    async fn vacuum(&mut self, _: &'static str) -> Result<(), Error> {
        Ok(())
    }

    async fn close(self) {
        if let Err(error) = sqlx::Connection::close(self.connection).await {
            // The log has all committed data, which the next opening reads.
            tracing::warn!(store = self.what, %error, "closing the database failed");
        }
    }
}

impl Tables for File {
    fn placeholder(&self, _: usize) -> String {
        // SQLite looks numbered parameters up by name, which takes quadratic time.
        "?".to_owned()
    }

    fn query<'a>(&'a mut self, sql: String, values: &'a [Value<'a>]) -> Reply<'a, Vec<Row>> {
        Box::pin(async move {
            let rows = bind(AssertSqlSafe(sql), values).fetch_all(&mut self.connection).await;
            let rows = rows.and_then(|rows| rows.iter().map(cells).collect());
            rows.map_err(|error| failure(&self.what, &error))
        })
    }

    fn begin_import(&mut self) -> Reply<'_, String> {
        Box::pin(async move {
            self.begin().await?;
            let sql = "SELECT group_concat('DROP TRIGGER ' || name, ';'), group_concat(sql, ';') FROM sqlite_schema \
                       WHERE type = 'trigger'";
            let [Cell::Text(drop), Cell::Text(create)] = &self.fetch(sql, &[]).await?.concat()[..] else {
                return Err(Error::Corrupt {
                    what: self.what.clone(),
                    detail: "it has no triggers".to_owned(),
                });
            };
            self.query(drop.clone(), &[]).await?;
            Ok(create.clone())
        })
    }

    fn end_import(&mut self, restore: String) -> Reply<'_, ()> {
        Box::pin(async move {
            self.query(restore, &[]).await?;
            self.commit().await
        })
    }

    fn finish(self: Box<Self>, deletes: bool) -> Reply<'static, ()> {
        Box::pin(async move {
            let (path, what) = (self.path.clone(), self.what.clone());
            // Closing removes the write-ahead log.
            self.close().await;
            let removed = if deletes { fs::remove_file(path) } else { Ok(()) };
            removed.map_err(|error| Error::Unavailable { what, detail: error.to_string() })
        })
    }
}

fn bind<'q>(sql: impl sqlx::SqlSafeStr, values: &[Value<'q>]) -> Query<'q, Dialect, SqliteArguments> {
    values.iter().fold(sqlx::query(sql), |query, value| match *value {
        Value::Int(value) => query.bind(value),
        Value::Bytes(value) => query.bind(value),
        Value::Text(value) => query.bind(value),
    })
}

fn cells(row: &SqliteRow) -> Result<Row, sqlx::Error> {
    let cell = |column: &sqlx::sqlite::SqliteColumn| {
        let index = column.ordinal();
        let value = row.try_get_raw(index)?;
        if value.is_null() {
            return Ok(Cell::Null);
        }
        let kind = value.type_info().into_owned();
        match kind.name() {
            "INTEGER" => row.try_get(index).map(Cell::Int),
            "TEXT" => row.try_get(index).map(Cell::Text),
            _ => row.try_get(index).map(Cell::Bytes),
        }
    };
    row.columns().iter().map(cell).collect()
}

/// The kind of an error, by SQLite's primary result code.
fn failure(what: &str, error: &sqlx::Error) -> Error {
    let what = what.to_owned();
    let unavailable = |what, detail| Error::Unavailable { what, detail };
    match error {
        sqlx::Error::Database(error) => {
            let code = error.code().and_then(|code| i32::from_str(&code).ok()).unwrap_or(1) & 0xff;
            let detail = error.message().to_owned();
            match code {
                5 | 6 | 15 => Error::InUse { what },
                11 | 26 => Error::Corrupt { what, detail },
                18..=20 => Error::Conflict { what: detail },
                _ => unavailable(what, detail),
            }
        }
        sqlx::Error::ColumnDecode { .. } | sqlx::Error::Decode(_) => {
            Error::Corrupt { what, detail: error.to_string() }
        }
        _ => unavailable(what, error.to_string()),
    }
}

/// Why the schema could not be brought up to date.
pub(crate) fn migration_failure(
    what: &str,
    error: MigrateError,
    failure: impl FnOnce(&sqlx::Error) -> Error,
) -> Error {
    match error {
        MigrateError::Execute(error) | MigrateError::ExecuteMigration(error, _) => failure(&error),
        other => Error::Corrupt { what: what.to_owned(), detail: other.to_string() },
    }
}

/// Free bytes on the disk of a file. Some network drives do not count their blocks: then
/// the number is unknown.
#[must_use]
#[cfg(unix)]
pub fn free_bytes(path: &Path) -> Option<u64> {
    let space = rustix::fs::statvfs(path.parent()?).ok().filter(|space| space.f_blocks > 0)?;
    Some(space.f_bavail.saturating_mul(space.f_frsize))
}

/// The free bytes are unknown on this system.
#[must_use]
#[cfg(not(unix))]
pub fn free_bytes(_path: &Path) -> Option<u64> {
    None
}

/// Whether the disk has enough free space for a node with this journal.
///
/// # Errors
/// [`Error::Unavailable`] when there is too little.
pub fn room_beside(path: &Path) -> Result<(), Error> {
    let what = StoreUrl::Sqlite(path.to_owned()).to_string();
    crate::native::sql::enough(free_bytes(path), crate::native::sql::RESUME_FREE_BYTES_MIN)
        .map_err(|detail| Error::Unavailable { what, detail })
}

/// A new, empty file that only its owner can read.
fn make_file(path: &Path) -> io::Result<()> {
    let mut options = fs::OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(path).map(|file| give_to_owner_of_folder(&file, path))
}

/// A folder that only its owner can enter, with those above it.
fn make_folder(path: &Path) -> io::Result<()> {
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(path)
}

/// Renames a finished file, and fails if the name exists.
fn publish(aside: &Path, path: &Path) -> io::Result<()> {
    match fs::hard_link(aside, path) {
        Ok(()) => fs::remove_file(aside),
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Err(error),
        // The file system does not support links.
        Err(_) if fs::symlink_metadata(path).is_ok() => Err(io::ErrorKind::AlreadyExists.into()),
        Err(_) => fs::rename(aside, path),
    }
}

/// Makes the entries of a folder durable.
fn sync_folder(path: &Path) -> io::Result<()> {
    if cfg!(unix) { fs::File::open(path)?.sync_all() } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    /// P11.4, checked with the settings of the connection.
    #[tokio::test]
    async fn every_commit_is_synced_and_the_file_is_locked() {
        let folder = tempfile::tempdir().expect("a folder");
        let journal = Sqlite::new(&folder.path().join("x.db"), Some(1 << 20)).expect("a path");
        let mut file = journal.connect(true, &[0; 32]).await.expect("opened");
        let number = |number| vec![vec![Cell::Int(number)]];
        let text = |text: &str| vec![vec![Cell::Text(text.to_owned())]];
        for (pragma, expected) in [
            ("PRAGMA synchronous", number(2)),
            ("PRAGMA journal_mode", text("wal")),
            ("PRAGMA locking_mode", text("exclusive")),
            ("PRAGMA foreign_keys", number(1)),
            ("PRAGMA secure_delete", number(1)),
            ("PRAGMA max_page_count", number(256)),
            ("PRAGMA application_id", number(APPLICATION_ID)),
        ] {
            assert_eq!(file.fetch(pragma, &[]).await, Ok(expected), "{pragma}");
        }
        file.close().await;
    }

    #[tokio::test]
    async fn a_copy_of_an_open_journal_is_a_journal_and_replaces_no_file() {
        let folder = tempfile::tempdir().expect("a folder");
        let journal = Sqlite::new(&folder.path().join("x.db"), None).expect("a path");
        let mut file = journal.connect(true, &[0; 32]).await.expect("opened");
        file.execute("INSERT INTO feed (number, body) VALUES (7, '{}')", &[]).await.expect("written");
        let path = folder.path().join("copy.db");
        journal.copy(&mut file, &path).await.expect("copied");
        assert_matches!(journal.copy(&mut file, &path).await, Err(Error::Unavailable { .. }));
        file.close().await;
        let copy = Sqlite::new(&path, None).expect("a path");
        let mut file = copy.connect(true, &[0; 32]).await.expect("opened");
        assert_eq!(file.fetch("SELECT number FROM feed", &[]).await, Ok(vec![vec![Cell::Int(7)]]));
        file.close().await;
    }

    /// A creation that was killed does not disturb the next start.
    #[tokio::test]
    async fn a_creation_that_was_cut_short_is_begun_anew() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("x.db");
        let journal = Sqlite::new(&path, None).expect("a path");
        fs::write(journal.beside(&format!(".new-{}", std::process::id())), "half").expect("written");
        journal.connect(true, &[0; 32]).await.expect("opened").close().await;
        fs::remove_file(&path).expect("removed");
        // But an open store does not create its file again when it is missing.
        let error = journal.connect(false, &[0; 32]).await.err();
        assert_matches!(error, Some(Error::Missing { .. }));
        assert!(!path.exists());
    }
}
