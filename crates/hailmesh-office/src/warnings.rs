//! What staff must know before they act. Terminal and page show these very sentences.

use std::collections::BTreeMap;

use hailmesh_coop::{Application, QUESTION_LIFE};
use hailmesh_types::{Duration, PublicKey, Timestamp};
use serde::Serialize;
use sha2::{Digest as _, Sha256};
use sqlx::Row as _;

use crate::Office;
use crate::error::Result;
use crate::plain::plain;
use crate::store::{self, Books};
use crate::time::{column, shown};

/// How long it counts that a member's clock disagreed.
const CLOCK_REPORT_LIFE: Duration = Duration::from_secs(3_600);
/// So many members must disagree with the office's clock, unless it has fewer.
const CLOCK_REPORTS_MIN: usize = 2;

/// Something that staff must know.
#[derive(Clone, Serialize)]
#[non_exhaustive]
pub struct Warning {
    /// Of a driver: `revoked_phone`, `revoked_licence`, `changes_member`, `same_licence` or `same_plate`. Of the
    /// office, where a revocation may not take effect: `restored` or `clock`.
    pub kind: &'static str,
    /// The warning in sentences.
    pub text: String,
    /// The key of the member that it names.
    pub member: Option<String>,
}

impl Warning {
    /// Whether it is about the office, so that a revocation may not reach every rider.
    #[must_use]
    pub const fn is_of_office(&self) -> bool {
        self.member.is_none()
    }
}

/// The members that are not revoked and all revocations by staff, by what a driver may share with them.
pub(crate) struct Register {
    root: PublicKey,
    members: Vec<Entry>,
    by_licence: BTreeMap<String, Vec<usize>>,
    by_plate: BTreeMap<String, Vec<usize>>,
    revocations: Vec<(Entry, Revoked)>,
}

struct Entry {
    key: String,
    serial: u32,
    form: Application,
}

struct Revoked {
    licence_digest: Option<Vec<u8>>,
    reason: String,
}

impl Office {
    /// Why a revocation may not take effect: the store is a restored backup, or the clock is wrong.
    ///
    /// # Errors
    /// When the store fails.
    pub async fn warnings(&self, now: Timestamp) -> Result<Vec<Warning>> {
        let mut books = self.read_books().await?;
        let warnings = books.warnings(now).await?;
        books.commit().await.map(|()| warnings)
    }

    /// Notes the time of a question that was refused for it, if a member has asked.
    pub(crate) async fn report_clock(&self, now: Timestamp, asker: &PublicKey, theirs_ms: u64) -> Result<()> {
        let mut books = self.books().await?;
        sqlx::query(
            "INSERT INTO clock_report SELECT identity, ?1, ?2 FROM member WHERE identity = ?3 AND revoked_for IS NULL \
             ON CONFLICT (member) DO UPDATE SET at = ?1, ahead_ms = ?2 WHERE abs(at - ?1) > ?4",
        )
        .bind(column(now))
        .bind(column(now).saturating_sub_unsigned(theirs_ms))
        .bind(asker.to_string())
        .bind(QUESTION_LIFE.as_millis())
        .execute(&mut *books.sql)
        .await?;
        books.commit().await
    }
}

impl Books {
    pub(crate) async fn warnings(&mut self, now: Timestamp) -> Result<Vec<Warning>> {
        let restored = self.copied_at.map(|at| {
            let text = format!(
                "This office was restored from a backup of {} UTC, and knows nothing of later credentials and \
                 revocations. Revoked drivers may get rides until you repeat those revocations, bring the root \
                 key, and run `hailmesh coop sign --new-issuer`.",
                shown(at).strftime("%Y-%m-%d %H:%M")
            );
            Warning { kind: "restored", text, member: None }
        });
        let clock = self.clock_ahead_ms(now).await?.map(|ahead_ms| {
            let side = if ahead_ms > 0 { "ahead of" } else { "behind" };
            let by = match ahead_ms.unsigned_abs().saturating_add(30_000) / 60_000 {
                minutes @ ..120 => format!("{minutes} minutes"),
                minutes @ ..2_880 => format!("{} hours", (minutes + 30) / 60),
                minutes => format!("{} days", (minutes + 720) / 1_440),
            };
            let text = format!(
                "The clock of the co-op's machine is {by} {side} the drivers' clocks. Until it is set, drivers get \
                 no new credentials, riders may find no car, and revocations may reach riders late."
            );
            Warning { kind: "clock", text, member: None }
        });
        Ok(restored.into_iter().chain(clock).collect())
    }

    /// A member's clock agrees with the office's.
    pub(crate) async fn clear_clock_reports(&mut self) -> Result<()> {
        // Without a condition SQLite would write to an empty table too, which a full disk refuses.
        sqlx::query("DELETE FROM clock_report WHERE at > 0").execute(&mut *self.sql).await?;
        Ok(())
    }

    async fn clock_ahead_ms(&mut self, now: Timestamp) -> Result<Option<i64>> {
        let reports = sqlx::query_scalar(
            "SELECT ahead_ms FROM clock_report WHERE at BETWEEN ? AND ? ORDER BY ahead_ms",
        );
        let reports = reports.bind(column(now - CLOCK_REPORT_LIFE)).bind(column(now + QUESTION_LIFE));
        let reports: Vec<i64> = reports.fetch_all(&mut *self.sql).await?;
        let members = sqlx::query("SELECT 1 FROM member WHERE revoked_for IS NULL LIMIT ?");
        let needed = members.bind(CLOCK_REPORTS_MIN as i64).fetch_all(&mut *self.sql).await?.len();
        Ok(reports.get(reports.len() / 2).copied().filter(|_| reports.len() >= needed))
    }

    pub(crate) async fn register(&mut self) -> Result<Register> {
        let entry = |row: &sqlx::sqlite::SqliteRow| -> Result<Entry> {
            Ok(Entry {
                key: row.try_get("identity")?,
                serial: row.try_get("serial")?,
                form: store::form(row)?,
            })
        };
        let root = self.sealed.signer;
        let rows =
            sqlx::query("SELECT identity, serial, form FROM member WHERE revoked_for IS NULL ORDER BY rowid");
        let members: Vec<Entry> =
            rows.fetch_all(&mut *self.sql).await?.iter().map(entry).collect::<Result<_>>()?;
        let index = |text: fn(&Application) -> &str| {
            let mut index = BTreeMap::<String, Vec<usize>>::new();
            for (place, member) in members.iter().enumerate() {
                index.entry(plain(text(&member.form))).or_default().push(place);
            }
            index.remove("");
            index
        };
        let (by_licence, by_plate) = (index(|form| &form.licence), index(|form| &form.vehicle.plate));
        let rows = sqlx::query(
            "SELECT identity, revoked.serial AS serial, form, reason, licence, licence_digest \
             FROM revoked JOIN member ON identity = revoked.member WHERE reason IS NOT NULL ORDER BY seq",
        );
        let mut revocations = Vec::new();
        for row in rows.fetch_all(&mut *self.sql).await? {
            let licence_digest = match row.try_get::<Option<&str>, _>("licence")? {
                Some(licence) => licence_digest(&root, licence),
                None => row.try_get("licence_digest")?,
            };
            revocations.push((entry(&row)?, Revoked { licence_digest, reason: row.try_get("reason")? }));
        }
        Ok(Register { root, members, by_licence, by_plate, revocations })
    }
}

impl Register {
    /// What speaks against approving this application of this phone.
    pub(crate) fn warnings(&self, identity: &PublicKey, form: &Application) -> Vec<Warning> {
        let (key, digest) = (identity.to_string(), licence_digest(&self.root, &form.licence));
        let mut warnings = Vec::new();
        for (entry, Revoked { licence_digest, reason }) in &self.revocations {
            let (kind, what) = if entry.key == key {
                ("revoked_phone", "This phone")
            } else if digest.is_some() && *licence_digest == digest {
                ("revoked_licence", "This licence")
            } else {
                continue;
            };
            let reason =
                if reason.is_empty() { String::new() } else { format!(" Reason: {}", quoted(reason)) };
            warnings
                .push(entry.warning(kind, format!("{what} was revoked as {}.{reason}", entry.described())));
        }
        warnings.extend(self.members.iter().find(|entry| entry.key == key).map(|entry| {
            let text =
                format!("This phone belongs to {}. Approving replaces those details.", entry.described());
            entry.warning("changes_member", text)
        }));
        warnings.extend(self.with_licence(identity, &form.licence).map(|entry| {
            let advice = "If this is a new phone, revoke that member, or the old phone can still take rides.";
            entry.warning(
                "same_licence",
                format!("A member has the same licence number: {}. {advice}", entry.described()),
            )
        }));
        warnings.extend(self.others(&self.by_plate, identity, &form.vehicle.plate).map(|entry| {
            let advice = "Approve only if the two share the vehicle.";
            entry.warning("same_plate", format!("This plate is taken by {}. {advice}", entry.described()))
        }));
        warnings
    }

    /// The other phones with which a revoked driver still gets rides.
    pub(crate) fn other_phones(&self, identity: &PublicKey, licence: &str) -> Vec<Warning> {
        let warning = |entry: &Entry| {
            let text =
                format!("This licence number also belongs to {}, who still gets rides.", entry.described());
            entry.warning("same_licence", text)
        };
        self.with_licence(identity, licence).map(warning).collect()
    }

    /// The serial of the first other member with this licence.
    pub(crate) fn same_licence(&self, identity: &PublicKey, licence: &str) -> Option<u32> {
        self.with_licence(identity, licence).next().map(|entry| entry.serial)
    }

    fn with_licence(&self, identity: &PublicKey, licence: &str) -> impl Iterator<Item = &Entry> {
        self.others(&self.by_licence, identity, licence)
    }

    fn others<'a>(
        &'a self,
        index: &'a BTreeMap<String, Vec<usize>>,
        identity: &PublicKey,
        text: &str,
    ) -> impl Iterator<Item = &'a Entry> + use<'a> {
        let (places, key) = (index.get(&plain(text)).into_iter().flatten(), identity.to_string());
        places.map(|place| &self.members[*place]).filter(move |entry| entry.key != key)
    }
}

impl Entry {
    fn described(&self) -> String {
        let Self { serial, form: Application { name, vehicle, .. }, .. } = self;
        if name.is_empty() {
            return format!("member {serial}, whose details are erased");
        }
        format!("member {serial}, {}, plate {}", quoted(name), quoted(&vehicle.plate))
    }

    fn warning(&self, kind: &'static str, text: String) -> Warning {
        Warning { kind, text, member: Some(self.key.clone()) }
    }
}

/// What recognises a licence number after it is erased; none if it has no letter or digit.
pub(crate) fn licence_digest(root: &PublicKey, licence: &str) -> Option<Vec<u8>> {
    let licence = Some(plain(licence)).filter(|it| !it.is_empty())?;
    Some(Sha256::new().chain_update(root.as_bytes()).chain_update(licence).finalize().to_vec())
}

/// A person's words, which cannot pass for the office's.
fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('"', "'"))
}
