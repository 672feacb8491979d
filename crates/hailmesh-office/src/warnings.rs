//! What staff must know before they act.

use std::collections::BTreeMap;

use hailmesh_coop::{Application, QUESTION_LIFE};
use hailmesh_types::{Duration, Message, PublicKey, Timestamp};
use serde::Serialize;
use sha2::{Digest as _, Sha256};
use sqlx::Row as _;

use crate::Office;
use crate::error::Result;
use crate::messages::{MemberDescription, StaffWarning};
use crate::plain::plain;
use crate::store::{self, OfficeTransaction};
use crate::time::{column, shown};

/// How long it counts that a member's clock disagreed.
const CLOCK_REPORT_LIFETIME: Duration = Duration::from_hours(1);
/// So many members must disagree with the office's clock, unless it has fewer.
const CLOCK_REPORTS_MIN: usize = 2;

/// Something that staff must know.
#[derive(Clone, Serialize)]
#[non_exhaustive]
pub struct Warning {
    /// Of a driver: `revoked_phone`, `revoked_licence`, `changes_member`, `same_licence`, `same_plate` or
    /// `has_bookings`. Of the office, where a revocation may not take effect: `restored` or `clock`.
    pub kind: &'static str,
    /// The warning in sentences.
    pub text: String,
    /// The same as a code with arguments.
    pub message: Message,
    /// The key of the member that it names.
    pub member: Option<String>,
}

impl Warning {
    pub(crate) fn new(kind: &'static str, warning: &StaffWarning, member: Option<String>) -> Self {
        let message = warning.message();
        Self { kind, text: message.text.clone(), message, member }
    }

    /// Whether it is about the office, so that a revocation may not reach every rider.
    #[must_use]
    pub const fn is_of_office(&self) -> bool {
        self.member.is_none()
    }
}

/// The members that are not revoked and all revocations by staff, by what a driver may share with them.
pub(crate) struct MemberIndex {
    root: PublicKey,
    members: Vec<IndexedMember>,
    by_licence: BTreeMap<String, Vec<usize>>,
    by_plate: BTreeMap<String, Vec<usize>>,
    revocations: Vec<(IndexedMember, Revocation)>,
}

struct IndexedMember {
    key: String,
    serial: u32,
    form: Application,
}

struct Revocation {
    licence_digest: Option<Vec<u8>>,
    reason: String,
}

impl Office {
    /// What staff must know: the store is a restored backup, the clock is wrong, or the periods need a new signature.
    ///
    /// # Errors
    /// When the store fails.
    pub async fn warnings(&self, now: Timestamp) -> Result<Vec<Warning>> {
        let mut tx = self.begin_read().await?;
        let warnings = tx.warnings(now).await?;
        tx.commit().await.map(|()| warnings)
    }

    /// Notes the time of a question that was refused for it, if a member has asked.
    pub(crate) async fn report_clock(&self, now: Timestamp, asker: &PublicKey, theirs_ms: u64) -> Result<()> {
        let mut tx = self.begin_write().await?;
        sqlx::query(
            "INSERT INTO clock_report SELECT identity, ?1, ?2 FROM member WHERE identity = ?3 AND revoked_for IS NULL \
             ON CONFLICT (member) DO UPDATE SET at = ?1, ahead_ms = ?2 WHERE abs(at - ?1) > ?4",
        )
        .bind(column(now))
        .bind(column(now).saturating_sub_unsigned(theirs_ms))
        .bind(asker.to_string())
        .bind(QUESTION_LIFE.as_millis())
        .execute(&mut *tx.sql)
        .await?;
        tx.commit().await
    }
}

impl OfficeTransaction {
    pub(crate) async fn warnings(&mut self, now: Timestamp) -> Result<Vec<Warning>> {
        let restored = self.copied_at.map(|at| {
            let backup_utc = shown(at).strftime("%Y-%m-%d %H:%M").to_string();
            Warning::new("restored", &StaffWarning::Restored { backup_utc }, None)
        });
        let clock = self.clock_ahead_ms(now).await?.map(|ahead_ms| {
            Warning::new(
                "clock",
                &StaffWarning::Clock { by_ms: ahead_ms.unsigned_abs(), is_ahead: ahead_ms > 0 },
                None,
            )
        });
        let zone = crate::prices::outdated_zone(&self.sealed.price_list(&self.profile), now)
            .map(|zone| Warning::new("time_zone", &StaffWarning::OutdatedZone { zone }, None));
        Ok(restored.into_iter().chain(clock).chain(zone).collect())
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
        let reports = reports.bind(column(now - CLOCK_REPORT_LIFETIME)).bind(column(now + QUESTION_LIFE));
        let reports: Vec<i64> = reports.fetch_all(&mut *self.sql).await?;
        let members = sqlx::query("SELECT 1 FROM member WHERE revoked_for IS NULL LIMIT ?");
        let needed = members.bind(CLOCK_REPORTS_MIN as i64).fetch_all(&mut *self.sql).await?.len();
        Ok(reports.get(reports.len() / 2).copied().filter(|_| reports.len() >= needed))
    }

    pub(crate) async fn member_index(&mut self) -> Result<MemberIndex> {
        let entry = |row: &sqlx::sqlite::SqliteRow| -> Result<IndexedMember> {
            Ok(IndexedMember {
                key: row.try_get("identity")?,
                serial: row.try_get("serial")?,
                form: store::form(row)?,
            })
        };
        let root = self.sealed.signer;
        let rows =
            sqlx::query("SELECT identity, serial, form FROM member WHERE revoked_for IS NULL ORDER BY rowid");
        let members: Vec<IndexedMember> =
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
            revocations.push((entry(&row)?, Revocation { licence_digest, reason: row.try_get("reason")? }));
        }
        Ok(MemberIndex { root, members, by_licence, by_plate, revocations })
    }
}

impl MemberIndex {
    /// What speaks against approving this application of this phone.
    pub(crate) fn warnings(&self, identity: &PublicKey, form: &Application) -> Vec<Warning> {
        let (key, digest) = (identity.to_string(), licence_digest(&self.root, &form.licence));
        let mut warnings = Vec::new();
        for (entry, Revocation { licence_digest, reason }) in &self.revocations {
            let (member, has_reason, reason) = (entry.described(), !reason.is_empty(), quotable(reason));
            if entry.key == key {
                warnings.push(
                    entry
                        .warning("revoked_phone", &StaffWarning::RevokedPhone { member, has_reason, reason }),
                );
            } else if digest.is_some() && *licence_digest == digest {
                warnings.push(entry.warning(
                    "revoked_licence",
                    &StaffWarning::RevokedLicence { member, has_reason, reason },
                ));
            }
        }
        if let Some(entry) = self.members.iter().find(|entry| entry.key == key) {
            warnings.push(
                entry.warning("changes_member", &StaffWarning::ChangesMember { member: entry.described() }),
            );
        }
        for entry in self.with_licence(identity, &form.licence) {
            warnings.push(
                entry.warning("same_licence", &StaffWarning::SameLicence { member: entry.described() }),
            );
        }
        for entry in self.others(&self.by_plate, identity, &form.vehicle.plate) {
            warnings
                .push(entry.warning("same_plate", &StaffWarning::SamePlate { member: entry.described() }));
        }
        warnings
    }

    /// The other phones with which a revoked driver still gets rides.
    pub(crate) fn other_phones(&self, identity: &PublicKey, licence: &str) -> Vec<Warning> {
        let warning = |entry: &IndexedMember| {
            entry.warning("same_licence", &StaffWarning::LicenceStillDrives { member: entry.described() })
        };
        self.with_licence(identity, licence).map(warning).collect()
    }

    /// The serial of the first other member with this licence.
    pub(crate) fn same_licence(&self, identity: &PublicKey, licence: &str) -> Option<u32> {
        self.with_licence(identity, licence).next().map(|entry| entry.serial)
    }

    fn with_licence(&self, identity: &PublicKey, licence: &str) -> impl Iterator<Item = &IndexedMember> {
        self.others(&self.by_licence, identity, licence)
    }

    fn others<'a>(
        &'a self,
        index: &'a BTreeMap<String, Vec<usize>>,
        identity: &PublicKey,
        text: &str,
    ) -> impl Iterator<Item = &'a IndexedMember> + use<'a> {
        let (places, key) = (index.get(&plain(text)).into_iter().flatten(), identity.to_string());
        places.map(|place| &self.members[*place]).filter(move |entry| entry.key != key)
    }
}

impl IndexedMember {
    fn described(&self) -> MemberDescription {
        let Self { serial, form: Application { name, vehicle, .. }, .. } = self;
        if name.is_empty() {
            return MemberDescription::Erased { serial: *serial };
        }
        MemberDescription::Named { serial: *serial, name: quotable(name), plate: quotable(&vehicle.plate) }
    }

    fn warning(&self, kind: &'static str, warning: &StaffWarning) -> Warning {
        Warning::new(kind, warning, Some(self.key.clone()))
    }
}

/// What recognises a licence number after it is erased; none if it has no letter or digit.
pub(crate) fn licence_digest(root: &PublicKey, licence: &str) -> Option<Vec<u8>> {
    let licence = Some(plain(licence)).filter(|it| !it.is_empty())?;
    Some(Sha256::new().chain_update(root.as_bytes()).chain_update(licence).finalize().to_vec())
}

/// A person's words, which cannot end the quotation that they stand in, and so pass for the office's.
fn quotable(text: &str) -> String {
    text.replace('"', "'")
}
