//! The audit log: who did what, and when. An entry is written in the transaction of its act.

use std::net::IpAddr;

use hailmesh_types::{Duration, PublicKey, Timestamp};
use serde::Serialize;
use sqlx::Row as _;
use sqlx::sqlite::SqliteRow;

use crate::error::Result;
use crate::overview::as_text;
use crate::store::Books;
use crate::time::{column, shown};
use crate::{Office, Page};

/// Wrong sign-ins within this time share an entry.
const WRONG_SIGN_IN_PERIOD: Duration = Duration::from_secs(3_600);
/// Most entries of wrong sign-ins. The oldest gives way; no other entry ever does.
const WRONG_SIGN_IN_ENTRIES_MAX: u32 = 200;

/// An entry of the audit log.
#[derive(Clone, Serialize)]
#[non_exhaustive]
pub struct AuditEntry {
    /// Its number, which rises whatever the clock says.
    pub id: i64,
    /// When it happened, by the office's clock.
    #[serde(serialize_with = "as_text")]
    pub at: jiff::Timestamp,
    /// Who did it: `clerk NAME`, `terminal ACCOUNT`, `token`, `program` or `stranger`.
    pub actor: String,
    /// What was done, such as `approved`, `renewed`, `revoked` or `erased`.
    pub action: String,
    /// The serial that the member had afterwards.
    pub serial: Option<u32>,
    /// The member's key.
    pub key: Option<String>,
    /// The member's present name; none once it is erased.
    pub name: Option<String>,
    /// A reason, dates or a code; empty once the member is erased.
    pub detail: String,
    /// How many wrong sign-ins it stands for; 1 for all else.
    pub count: u32,
}

#[derive(Clone, Copy)]
pub(crate) enum Action {
    Approved,
    Declined,
    Renewed,
    Revoked,
    Erased,
    ClosedComplaint,
    SignedProfile,
    ReplacedToken,
    MadeLink,
    SignedIn,
    SignedOut,
    WrongSignIn,
}

impl Action {
    const fn name(self) -> &'static str {
        match self {
            Self::Approved => "approved",
            Self::Declined => "declined",
            Self::Renewed => "renewed",
            Self::Revoked => "revoked",
            Self::Erased => "erased",
            Self::ClosedComplaint => "closed_complaint",
            Self::SignedProfile => "signed_profile",
            Self::ReplacedToken => "replaced_token",
            Self::MadeLink => "made_link",
            Self::SignedIn => "signed_in",
            Self::SignedOut => "signed_out",
            Self::WrongSignIn => "wrong_sign_in",
        }
    }
}

impl Office {
    /// A page of the audit log, the newest entry first; with a key, of that member alone.
    ///
    /// # Errors
    /// When the store fails.
    pub async fn audit_log(&self, member: Option<&PublicKey>, page: u32) -> Result<Page<AuditEntry>> {
        let (mut books, member) = (self.read_books().await?, member.map(ToString::to_string));
        let total = sqlx::query_scalar("SELECT count(*) FROM audit WHERE ?1 IS NULL OR member = ?1");
        let mut page = Page::nearest(page, total.bind(&member).fetch_one(&mut *books.sql).await?);
        let (limit, offset) = page.limit_and_offset();
        let rows = sqlx::query(
            "SELECT audit.*, nullif(json_extract(form, '$.name'), '') AS name \
             FROM audit LEFT JOIN member ON identity = audit.member \
             WHERE ?1 IS NULL OR audit.member = ?1 ORDER BY id DESC LIMIT ?2 OFFSET ?3",
        );
        let rows = rows.bind(&member).bind(limit).bind(offset).fetch_all(&mut *books.sql).await?;
        let entry = |row: &SqliteRow| {
            Ok(AuditEntry {
                id: row.try_get("id")?,
                at: shown(row.try_get("at")?),
                actor: row.try_get("actor")?,
                action: row.try_get("action")?,
                serial: row.try_get("serial")?,
                key: row.try_get("member")?,
                name: row.try_get("name")?,
                detail: row.try_get("detail")?,
                count: row.try_get("count")?,
            })
        };
        page.items = rows.iter().map(entry).collect::<Result<_>>()?;
        books.commit().await.map(|()| page)
    }

    pub(crate) async fn log_wrong_sign_in(&self, now: Timestamp, from: IpAddr) -> Result<()> {
        let (mut books, action) = (self.acting_as("stranger").books().await?, Action::WrongSignIn);
        let count = sqlx::query(
            "UPDATE audit SET count = min(count + 1, 1000000000) \
             WHERE id = (SELECT max(id) FROM audit WHERE action = ?) AND at BETWEEN ? AND ?",
        );
        let count = count.bind(action.name()).bind(column(now - WRONG_SIGN_IN_PERIOD));
        // A request that came a moment later may have had its turn first.
        let count = count.bind(column(now + WRONG_SIGN_IN_PERIOD));
        if count.execute(&mut *books.sql).await?.rows_affected() == 0 {
            tracing::warn!(
                "a sign-in to the staff page was wrong; `hailmesh coop audit` counts further ones"
            );
            books.log(now, action, &format!("the first from {}", from.to_canonical())).await?;
            let trim = sqlx::query(
                "DELETE FROM audit WHERE id IN \
                 (SELECT id FROM audit WHERE action = ? ORDER BY id DESC LIMIT -1 OFFSET ?)",
            );
            trim.bind(action.name()).bind(WRONG_SIGN_IN_ENTRIES_MAX).execute(&mut *books.sql).await?;
        }
        books.commit().await
    }
}

impl Books {
    /// The detail stays for good, so it must name no driver.
    pub(crate) async fn log(&mut self, now: Timestamp, action: Action, detail: &str) -> Result<()> {
        self.log_about(now, action, None, None, detail).await
    }

    pub(crate) async fn log_about(
        &mut self,
        now: Timestamp,
        action: Action,
        member: Option<&PublicKey>,
        serial: Option<u32>,
        detail: &str,
    ) -> Result<()> {
        sqlx::query(
            "INSERT INTO audit (at, actor, action, member, serial, detail) VALUES (?, ?, ?, ?, ?, ?)",
        )
        .bind(column(now))
        .bind(&*self.actor)
        .bind(action.name())
        .bind(member.map(ToString::to_string))
        .bind(serial)
        .bind(detail)
        .execute(&mut *self.sql)
        .await?;
        Ok(())
    }
}
