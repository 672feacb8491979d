//! The issuer's list of revoked serials, and the news that carry it (P27.6).
//!
//! A list follows from the store and a day alone. Serving it writes nothing, and so works on a full disk, and a
//! wrong clock leaves no trace in later lists.

use std::collections::BTreeSet;

use hailmesh_coop::{Base64, CREDENTIAL_LIFE, News, REVOCATION_EARLY, REVOCATION_LIFE, REVOKED_MAX};
use hailmesh_types::{Duration, Message, PublicKey, Timestamp};

use crate::Office;
use crate::error::{OfficeError, Result};
use crate::messages::{Action, AuditDetail, StaffRefusal};
use crate::store::OfficeTransaction;
use crate::time::{DAY_MS, column, from_column};

/// A serial takes up room so much longer than its last credential, for nodes whose clock is behind.
const CLOCK_SKEW_MARGIN: Duration = Duration::from_hours(1);
/// The `seq` of a list is the store's, times this, plus the number of its day: a revocation outranks any date.
const SEQ_DAYS_MAX: i64 = 100_000;
/// Maximum number of lists in the news, and how many of the latest revocations may ask for one of their own date.
const LISTS_MAX: usize = 3;
const DATED_REVOCATIONS_MAX: u32 = 16;
/// How far a restored store skips ahead, beyond the lists that it has forgotten, even those of a fast clock.
const RESTORED_SEQ_ADVANCE: Duration = Duration::from_hours(30 * 24);

impl Office {
    /// The profile and the revocation, which is signed anew each day. Applications that have expired are erased on
    /// the way, if the store can be written.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub async fn news(&self, now: Timestamp) -> Result<News> {
        let mut tx = self.begin_read().await?;
        let news = News { revocations: tx.revocations(now).await?, profile: tx.sealed.clone() };
        let has_expired = tx.has_expired_applications(now).await?;
        tx.commit().await?;
        let expire = async {
            let mut tx = self.begin_write().await?;
            tx.expire_applications(now).await?;
            tx.commit().await
        };
        if has_expired && let Err(error) = expire.await {
            tracing::debug!(%error, "expired applications stay for now");
        }
        Ok(news)
    }

    /// Whether the store is a backup, which issues no credentials until it has a new issuer.
    ///
    /// # Errors
    /// When the store fails.
    pub async fn is_restored(&self) -> Result<bool> {
        let tx = self.begin_read().await?;
        let is_restored = tx.copied_at.is_some();
        tx.commit().await.map(|()| is_restored)
    }

    /// Revokes a serial that no member has, such as one that was given after the backup from which the store was
    /// restored.
    ///
    /// # Errors
    /// When the office is not restored, the serial is or was that of a member who is not revoked, or the revocation is full.
    pub async fn revoke_unknown(&self, now: Timestamp, serial: u32) -> Result<()> {
        let mut tx = self.begin_write().await?;
        if tx.copied_at.is_none() {
            return Err(OfficeError::Invalid(Message::plain(format!(
                "no member has the serial {serial}, and this office has forgotten none"
            ))));
        }
        let holder = sqlx::query_scalar(
            "SELECT serial FROM member WHERE revoked_for IS NULL \
             AND (serial = ?1 OR identity IN (SELECT member FROM revoked WHERE serial = ?1))",
        );
        let holder: Option<u32> = holder.bind(serial).fetch_optional(&mut *tx.sql).await?;
        if let Some(present) = holder {
            return Err(OfficeError::Conflict(Message::plain(format!(
                "the driver who had the serial {serial} is member {present}: revoke that one"
            ))));
        }
        tx.revoke_serial(now, serial, None, None).await?;
        tx.log_about(now, Action::Revoked, None, Some(serial), Some(AuditDetail::UnknownSerial)).await?;
        tx.commit().await
    }
}

impl OfficeTransaction {
    /// Lists a serial until its latest credential ends, and at least for the whole life of one: a restored store
    /// does not know of the latest.
    pub(crate) async fn revoke_serial(
        &mut self,
        now: Timestamp,
        serial: u32,
        member: Option<&PublicKey>,
        credential_until: Option<Timestamp>,
    ) -> Result<()> {
        let issuer = self.issuer.public().to_string();
        let listed = sqlx::query_scalar("SELECT count(*) FROM revoked WHERE issuer = ? AND until > ?");
        let listed: i64 = listed.bind(&issuer).bind(column(now)).fetch_one(&mut *self.sql).await?;
        if listed >= REVOKED_MAX as i64 {
            return Err(OfficeError::conflict(StaffRefusal::RevocationsFull));
        }
        // By the clock it also rises above the lists that a restored store has forgotten.
        let least = if self.copied_at.is_some() { now + RESTORED_SEQ_ADVANCE } else { now };
        let raise = sqlx::query("UPDATE office SET revocation_seq = max(revocation_seq + 1, ?)");
        raise.bind(column(least)).execute(&mut *self.sql).await?;
        sqlx::query(
            "INSERT INTO revoked (serial, issuer, until, member, credential_until, seq) \
             VALUES (?1, ?2, ?3, ?4, ?5, (SELECT revocation_seq FROM office)) \
             ON CONFLICT (serial) DO UPDATE SET issuer = ?2, until = max(until, ?3)",
        )
        .bind(serial)
        .bind(issuer)
        .bind(column(credential_until.unwrap_or(now).max(now + CREDENTIAL_LIFE) + CLOCK_SKEW_MARGIN))
        .bind(member.map(ToString::to_string))
        .bind(credential_until.map(column))
        .execute(&mut *self.sql)
        .await?;
        Ok(())
    }

    /// Today's list first. The office cannot know that its clock is right, but a credential was dated by two clocks
    /// (P28.4). So where today's list does not span the life of a revoked credential, a list of that time follows.
    async fn revocations(&mut self, now: Timestamp) -> Result<Vec<Base64>> {
        let ends = sqlx::query_scalar(
            "SELECT credential_until FROM revoked WHERE credential_until IS NOT NULL AND issuer = ? \
             ORDER BY seq DESC LIMIT ?",
        );
        let ends = ends.bind(self.issuer.public().to_string()).bind(DATED_REVOCATIONS_MAX);
        let ends: Vec<i64> = ends.fetch_all(&mut *self.sql).await?;
        let mut days = vec![start_of_day(now)];
        for end in ends.into_iter().map(from_column) {
            let issued = end - CREDENTIAL_LIFE;
            let spans = |day: &Timestamp| *day - REVOCATION_EARLY <= issued && end <= *day + REVOCATION_LIFE;
            if days.len() < LISTS_MAX && !days.iter().any(spans) {
                days.push(start_of_day(issued));
            }
        }
        let seq = sqlx::query_scalar("SELECT revocation_seq FROM office");
        let seq: i64 = seq.fetch_one(&mut *self.sql).await?;
        let mut lists = Vec::new();
        for day in days {
            // Serials that an earlier issuer has revoked are named while there is room.
            let serials = sqlx::query_scalar(
                "SELECT serial FROM revoked WHERE until > ? \
                 ORDER BY issuer = ? DESC, until DESC, serial LIMIT ?",
            )
            .bind(column(day - REVOCATION_EARLY))
            .bind(self.issuer.public().to_string())
            .bind(REVOKED_MAX as i64);
            let serials: Vec<u32> = serials.fetch_all(&mut *self.sql).await?;
            let seq = (seq * SEQ_DAYS_MAX + column(day) / DAY_MS).cast_unsigned();
            lists.push(Base64(self.issuer.revocation(day, seq, &BTreeSet::from_iter(serials))?.to_vec()));
        }
        Ok(lists)
    }
}

fn start_of_day(at: Timestamp) -> Timestamp {
    from_column(column(at) / DAY_MS * DAY_MS)
}
