//! Examines the files of an office. It changes nothing, and migrates nothing.

use std::path::Path;
use std::time::Duration;

use hailmesh_coop::{OfficeContact, PriceList, Profile, Sealed};
use hailmesh_node::home::check_private;
use hailmesh_node::market::coop::ClassPrices;
use jiff::tz::TimeZone;
use sqlx::sqlite::{SqliteConnectOptions, SqliteConnection, SqliteRow};
use sqlx::{ConnectOptions as _, Connection as _, Row as _};

use crate::bookings::{self, BookingCounts};
use crate::error::{OfficeError, Result};
use crate::last_change::ChangeCount;
use crate::time::shown;
use crate::{DRAFT_FILE, Draft, STORE_FILE};

/// How long it waits for the transaction of another process.
const BUSY_TIMEOUT: Duration = Duration::from_secs(20);

/// A store that is intact.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Inspection {
    /// The profile in force, whose signature is right.
    pub profile: Profile,
    /// The time of the latest approval, by the clock of that moment.
    pub last_approval: jiff::Timestamp,
    /// When it was copied, if it is a backup that has had no new issuer since.
    pub copied_at: Option<jiff::Timestamp>,
    contact: OfficeContact,
    prices: PriceList,
}

impl Inspection {
    /// Reads every page of the store in a home.
    ///
    /// # Errors
    /// When it is missing, damaged, open to other users, of a newer release, or may be a copy or an older state.
    pub async fn of(dir: &Path) -> Result<Self> {
        let path = dir.join(STORE_FILE);
        check_private(&path)?;
        let unreadable = |error| OfficeError::Machine(format!("{}: {error}", path.display()));
        let mut store = connect(&path).await.map_err(unreadable)?;
        let read = read(&mut store).await;
        let _closed = store.close().await;
        let (verdict, row) = read.map_err(unreadable)?;
        if verdict != "ok" {
            return Err(OfficeError::damaged(verdict.lines().last().unwrap_or_default()));
        }
        let version: i64 = row.try_get("version")?;
        if hailmesh_migrations::OFFICE.iter().all(|(known, ..)| *known < version) {
            return Err(OfficeError::Newer(path));
        }
        ChangeCount::at_rest(dir).await?.check(dir)?;
        let sealed: Sealed<Profile> =
            serde_json::from_str(row.try_get("profile")?).map_err(OfficeError::damaged)?;
        let profile = sealed.accept(&sealed.signer, None).map_err(OfficeError::damaged)?;
        let copied_at = row.try_get::<Option<i64>, _>("copied_at").ok().flatten().map(shown);
        Ok(Self {
            prices: sealed.price_list(&profile),
            profile,
            last_approval: shown(row.try_get("last_approval")?),
            copied_at,
            contact: sealed.contact(),
        })
    }

    /// The time zone of the signed periods, if its rules have changed since they were signed.
    #[must_use]
    pub fn outdated_zone(&self) -> Option<String> {
        crate::prices::outdated_zone(&self.prices, crate::now())
    }

    /// Whether `coop.toml` in that home says something else than the profile.
    ///
    /// # Errors
    /// When it could not be signed.
    pub fn has_unsigned_changes(&self, dir: &Path) -> Result<bool> {
        let (path, signed) = (dir.join(DRAFT_FILE), &self.profile);
        let issuer = *signed.issuers.first().ok_or_else(|| OfficeError::damaged("it has no issuer"))?;
        let draft = Draft::read(&path)?;
        let next = draft.profile(signed.number, signed.network.clone(), issuer, signed.map);
        let next = next.map_err(|why| OfficeError::Draft { path, why })?;
        let terms = |list: &PriceList| {
            let of_class = |it: &ClassPrices| (it.class, it.usual, it.band_percent, it.periods.list.clone());
            list.classes.iter().map(of_class).collect::<Vec<_>>()
        };
        let has_periods = draft.classes.iter().any(|class| !class.periods.is_empty());
        Ok(Profile { issuers: signed.issuers.clone(), fares: signed.fares.clone(), ..next } != *signed
            || terms(&draft.price_list(&TimeZone::UTC)) != terms(&self.prices)
            || has_periods
                && draft.time_zone.is_some_and(|zone| {
                    Some(crate::time_zone::name_of(&zone)) != self.prices.time_zone.as_deref()
                })
            || draft.contact != self.contact)
    }
}

impl BookingCounts {
    /// Counts the bookings in the store of a home. None if it has none that can be read.
    pub async fn stored(dir: &Path) -> Option<Self> {
        let mut store = connect(&dir.join(STORE_FILE)).await.ok()?;
        let all = bookings::all(&mut store).await;
        let _closed = store.close().await;
        Some(Self::of(crate::now(), &all.ok()?))
    }
}

/// A new connection, since one in use would answer from its cache.
pub(crate) async fn connect(path: &Path) -> sqlx::Result<SqliteConnection> {
    let options = SqliteConnectOptions::new().filename(path).busy_timeout(BUSY_TIMEOUT);
    options
        .pragma("temp_store", "MEMORY")
        .pragma("trusted_schema", "OFF")
        .disable_statement_logging()
        .connect()
        .await
}

/// SQLite's verdict, and the row `office` with two more columns. It reads every version of the schema.
async fn read(store: &mut SqliteConnection) -> sqlx::Result<(String, SqliteRow)> {
    let verdict = sqlx::query_scalar("PRAGMA quick_check(1)").fetch_one(&mut *store).await?;
    let row = "SELECT *, (SELECT max(version) FROM _sqlx_migrations) AS version, \
               (SELECT coalesce(max(approved_at), 0) FROM member) AS last_approval FROM office";
    Ok((verdict, sqlx::query(row).fetch_one(store).await?))
}
