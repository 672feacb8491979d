//! The issuer's list of revoked serials, and the news that carry it (P27.6).

use std::collections::BTreeSet;

use hailmesh_coop::{Base64, CREDENTIAL_LIFE, News, RENEW_AFTER, REVOKED_MAX};
use hailmesh_types::{Duration, Timestamp};

use crate::Office;
use crate::error::{OfficeError, Result};
use crate::store::Books;
use crate::time::{column, from_column};

/// A serial stays listed so much longer than its last credential, for nodes whose clock is behind.
const MARGIN: Duration = Duration::from_secs(3_600);

impl Office {
    /// The profile and the revocation, which is signed anew when it is a day old. Applications that have expired
    /// are erased on the way.
    ///
    /// # Errors
    /// When the store fails.
    pub async fn news(&self, now: Timestamp) -> Result<News> {
        let mut books = self.books().await?;
        books.expire_applications(now).await?;
        let news =
            News { revocations: vec![Base64(books.revocation(now).await?)], profile: books.sealed.clone() };
        books.commit().await.map(|()| news)
    }
}

impl Books {
    /// Lists a serial for the whole life of a credential: a restored store does not know of the last one.
    pub(crate) async fn revoke_serial(&mut self, now: Timestamp, serial: u32) -> Result<()> {
        let issuer = self.issuer.public().to_string();
        let listed = sqlx::query_scalar("SELECT count(*) FROM revoked WHERE issuer = ? AND until > ?");
        let listed: i64 = listed.bind(&issuer).bind(column(now)).fetch_one(&mut *self.sql).await?;
        if listed >= REVOKED_MAX as i64 {
            return Err(OfficeError::Conflict(format!(
                "{REVOKED_MAX} serials were revoked within seven days, and the list holds no more: \
                 `hailmesh coop sign --new-issuer` makes room"
            )));
        }
        let insert = sqlx::query("INSERT INTO revoked (serial, issuer, until) VALUES (?, ?, ?)");
        let insert = insert.bind(serial).bind(issuer).bind(column(now + CREDENTIAL_LIFE + MARGIN));
        insert.execute(&mut *self.sql).await?;
        sqlx::query("UPDATE office SET revocation = NULL").execute(&mut *self.sql).await?;
        Ok(())
    }

    async fn revocation(&mut self, now: Timestamp) -> Result<Vec<u8>> {
        let kept = sqlx::query_as("SELECT revocation, revocation_seq, revocation_at FROM office");
        let (kept, seq, at): (Option<Vec<u8>>, i64, i64) = kept.fetch_one(&mut *self.sql).await?;
        let at = from_column(at);
        // The clock of another process may be a moment ahead.
        if let Some(kept) = kept.filter(|_| (at - MARGIN..at + RENEW_AFTER).contains(&now)) {
            return Ok(kept);
        }
        // Serials that an earlier issuer has revoked are named while there is room.
        let serials = sqlx::query_scalar(
            "SELECT serial FROM revoked WHERE until > ? ORDER BY issuer = ? DESC, until DESC LIMIT ?",
        );
        let serials =
            serials.bind(column(now)).bind(self.issuer.public().to_string()).bind(REVOKED_MAX as i64);
        let serials: Vec<u32> = serials.fetch_all(&mut *self.sql).await?;
        // By the clock it also rises above the lists that a restored store has forgotten.
        let seq = (seq + 1).max(column(now));
        let signed = self.issuer.revocation(now, seq.cast_unsigned(), &BTreeSet::from_iter(serials))?;
        let keep = sqlx::query("UPDATE office SET revocation = ?, revocation_seq = ?, revocation_at = ?");
        keep.bind(&signed[..]).bind(seq).bind(column(now)).execute(&mut *self.sql).await?;
        Ok(signed.to_vec())
    }
}
