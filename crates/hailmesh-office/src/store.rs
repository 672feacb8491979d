//! The SQLite file, and a transaction on it.

use std::borrow::Cow;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use hailmesh_coop::{Application, Issuer, Profile, Sealed};
use hailmesh_node::home::check_private;
use hailmesh_types::Timestamp;
use hailmesh_wire::SigningKey;
use jiff::tz::TimeZone;
use serde::Serialize;
use sqlx::migrate::{MigrateError, Migration, MigrationType, Migrator};
use sqlx::sqlite::{SqliteConnectOptions, SqlitePoolOptions, SqliteRow, SqliteSynchronous};
use sqlx::{ConnectOptions as _, Row as _, SqlSafeStr as _, Sqlite, SqlitePool, Transaction};

use crate::error::{OfficeError, Result};
use crate::last_change::{self, ChangeCount};
use crate::time::{column, now};
use crate::{time_zone, town_zone};

/// Name of the store in the home.
pub const STORE_FILE: &str = "office.sqlite";
/// How long a process waits for the transaction of another.
const BUSY_TIMEOUT: Duration = Duration::from_secs(20);

/// Opens a file that exists, and migrates it. It has a rollback journal and no write-ahead log, so that the one
/// file is the whole store.
pub(crate) async fn connect(path: &Path) -> Result<SqlitePool> {
    check_private(path)?;
    let options = SqliteConnectOptions::new()
        .filename(path)
        .synchronous(SqliteSynchronous::Extra)
        .busy_timeout(BUSY_TIMEOUT)
        .pragma("secure_delete", "ON")
        .pragma("temp_store", "MEMORY")
        .pragma("fullfsync", "ON")
        .pragma("trusted_schema", "OFF")
        .disable_statement_logging();
    let unreadable = |why: &dyn std::fmt::Display| OfficeError::Machine(format!("{}: {why}", path.display()));
    let pool = SqlitePoolOptions::new().max_connections(1).test_before_acquire(false);
    // A connection serves one transaction. After a full disk or an I/O error SQLite rolls back by itself, and sqlx
    // would refuse every later transaction on that connection. Nor does one outlive a file that a restore replaces.
    let pool = pool.after_release(|_, _| Box::pin(async { Ok(false) }));
    let pool = pool.connect_with(options).await.map_err(|error| unreadable(&error))?;
    let migrations = hailmesh_migrations::OFFICE.iter().map(|&(number, name, sql)| {
        Migration::new(number, Cow::Borrowed(name), MigrationType::Simple, sql.into_sql_str(), false)
    });
    match Migrator::with_migrations(migrations.collect()).run(&pool).await {
        Ok(()) => Ok(pool),
        Err(MigrateError::VersionMissing(_)) => Err(OfficeError::Newer(path.to_owned())),
        Err(error) => Err(unreadable(&error)),
    }
}

/// Marks the store of a backup, which then knows that it lacks all that follows. It keeps no session, since a restore
/// would bring back those that were ended meanwhile. A copy of unknown age is dated by its last audit entry.
pub(crate) async fn mark_as_copy(path: &Path, copied_at: Option<Timestamp>) -> Result<()> {
    let pool = connect(path).await?;
    let mut sql = pool.begin().await?;
    let mark =
        sqlx::query("UPDATE office SET copied_at = coalesce(copied_at, ?, (SELECT max(at) FROM audit), ?)");
    mark.bind(copied_at.map(column)).bind(column(now())).execute(&mut *sql).await?;
    sqlx::query("PRAGMA user_version = 0").execute(&mut *sql).await?;
    sqlx::query("DELETE FROM session").execute(&mut *sql).await?;
    let hold = sqlx::query("UPDATE booking SET record = json_set(record, '$.is_restored', json('true'))");
    hold.execute(&mut *sql).await?;
    sql.commit().await?;
    pool.close().await;
    Ok(())
}

/// A transaction, with the profile and the issuer that are in force.
pub(crate) struct OfficeTransaction {
    pub(crate) sql: Transaction<'static, Sqlite>,
    pub(crate) sealed: Sealed<Profile>,
    pub(crate) profile: Profile,
    pub(crate) issuer: Issuer,
    /// When the store was copied, if it is a backup that has had no new issuer since.
    pub(crate) copied_at: Option<i64>,
    /// Whom the audit log names.
    pub(crate) actor: Arc<str>,
    home: PathBuf,
}

impl OfficeTransaction {
    pub(crate) async fn of(
        mut sql: Transaction<'static, Sqlite>,
        home: &Path,
        actor: Arc<str>,
    ) -> Result<Self> {
        let row = sqlx::query_as("SELECT profile, issuer_secret, copied_at FROM office");
        let row: Option<(String, Vec<u8>, Option<i64>)> = row.fetch_optional(&mut *sql).await?;
        let (sealed, secret, copied_at) = row.ok_or_else(|| OfficeError::damaged("it has no profile"))?;
        let sealed: Sealed<Profile> = serde_json::from_str(&sealed).map_err(OfficeError::damaged)?;
        let profile = sealed.accept(&sealed.signer, None).map_err(OfficeError::damaged)?;
        let secret = secret.try_into().map_err(|_| OfficeError::damaged("the issuer's key"))?;
        let issuer = Issuer::new(SigningKey::from_bytes(&secret), &profile.network);
        Ok(Self { sql, sealed, profile, issuer, copied_at, actor, home: home.to_owned() })
    }

    /// The zone in which papers have their last day. A mistake in `coop.toml` must not stop credentials.
    pub(crate) fn zone(&self) -> TimeZone {
        town_zone::of_home(&self.home).unwrap_or_else(|_| time_zone::of_machine())
    }

    pub(crate) async fn commit(mut self) -> Result<()> {
        // A connection serves one transaction, so these changes are its own.
        let has_changes = sqlx::query_scalar("SELECT total_changes() > 0").fetch_one(&mut *self.sql).await?;
        if has_changes { self.commit_change().await } else { Ok(self.sql.commit().await?) }
    }

    /// Commits the transaction as one that the home must not lose unnoticed.
    pub(crate) async fn commit_change(mut self) -> Result<()> {
        let count = ChangeCount::read(&mut self.sql, &self.home).await?;
        let count = count.raise(&mut self.sql, &self.home).await?;
        self.sql.commit().await?;
        last_change::note(&self.home, count).await;
        Ok(())
    }
}

/// A column that holds a key or a day as text.
pub(crate) fn parsed<T: FromStr>(row: &SqliteRow, column: &str) -> Result<T> {
    row.try_get::<&str, _>(column)?.parse().map_err(|_| OfficeError::damaged(column))
}

/// The column `form`. The error of serde would quote a name.
pub(crate) fn form(row: &SqliteRow) -> Result<Application> {
    serde_json::from_str(row.try_get("form")?).map_err(|_| OfficeError::damaged("an application"))
}

pub(crate) fn json(value: &impl Serialize) -> Result<String> {
    serde_json::to_string(value).map_err(|error| OfficeError::Machine(format!("json: {error}")))
}
