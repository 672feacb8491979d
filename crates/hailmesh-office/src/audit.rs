//! The audit log: who did what, and when. An entry is written in the transaction of its act.

use std::net::IpAddr;

use hailmesh_types::{Duration, Message, PublicKey, Timestamp};
use serde::Serialize;
use sqlx::Row as _;
use sqlx::sqlite::SqliteRow;

use crate::error::Result;
use crate::messages::{Action, Actor, AuditDetail};
use crate::serializers::as_text;
use crate::store::{self, OfficeTransaction};
use crate::time::{column, shown};
use crate::{Office, Page};

/// Wrong sign-ins within this time share an entry.
const WRONG_SIGN_IN_PERIOD: Duration = Duration::from_hours(1);
/// Maximum number of entries of wrong sign-ins. The oldest gives way; no other entry ever does.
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
    /// The same as a code.
    pub by: Message,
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
    /// The same as a code; none if it is empty, or was stored without one.
    pub message: Option<Message>,
    /// How many wrong sign-ins it stands for; 1 for all else.
    pub count: u32,
}

impl Office {
    /// A page of the audit log, the newest entry first; with a key, of that member alone.
    ///
    /// # Errors
    /// When the store fails.
    pub async fn audit_log(&self, member: Option<&PublicKey>, page: u32) -> Result<Page<AuditEntry>> {
        let (mut tx, member) = (self.begin_read().await?, member.map(ToString::to_string));
        let total = sqlx::query_scalar("SELECT count(*) FROM audit WHERE ?1 IS NULL OR member = ?1");
        let mut page = Page::nearest(page, total.bind(&member).fetch_one(&mut *tx.sql).await?);
        let (limit, offset) = page.limit_and_offset();
        let rows = sqlx::query(
            "SELECT audit.*, nullif(json_extract(form, '$.name'), '') AS name \
             FROM audit LEFT JOIN member ON identity = audit.member \
             WHERE ?1 IS NULL OR audit.member = ?1 ORDER BY id DESC LIMIT ?2 OFFSET ?3",
        );
        let rows = rows.bind(&member).bind(limit).bind(offset).fetch_all(&mut *tx.sql).await?;
        let entry = |row: &SqliteRow| {
            Ok(AuditEntry {
                id: row.try_get("id")?,
                at: shown(row.try_get("at")?),
                actor: row.try_get("actor")?,
                by: Actor::from_column(row.try_get("actor")?).message(),
                action: row.try_get("action")?,
                serial: row.try_get("serial")?,
                key: row.try_get("member")?,
                name: row.try_get("name")?,
                detail: row.try_get("detail")?,
                message: row
                    .try_get::<Option<&str>, _>("message")?
                    .and_then(|it| serde_json::from_str(it).ok()),
                count: row.try_get("count")?,
            })
        };
        page.items = rows.iter().map(entry).collect::<Result<_>>()?;
        tx.commit().await.map(|()| page)
    }

    pub(crate) async fn log_wrong_sign_in(&self, now: Timestamp, from: IpAddr) -> Result<()> {
        let mut tx = self.acting_as("stranger").begin_write().await?;
        let action = Action::WrongSignIn.message().code;
        let count = sqlx::query(
            "UPDATE audit SET count = min(count + 1, 1000000000) \
             WHERE id = (SELECT max(id) FROM audit WHERE action = ?) AND at BETWEEN ? AND ?",
        );
        let count = count.bind(&action).bind(column(now - WRONG_SIGN_IN_PERIOD));
        // A request that came a moment later may have had its turn first.
        let count = count.bind(column(now + WRONG_SIGN_IN_PERIOD));
        if count.execute(&mut *tx.sql).await?.rows_affected() == 0 {
            tracing::warn!(
                "a sign-in to the staff page was wrong; `hailmesh coop audit` counts further ones"
            );
            let detail = AuditDetail::FirstAddress { address: from.to_canonical().to_string() };
            tx.log(now, Action::WrongSignIn, Some(detail)).await?;
            let trim = sqlx::query(
                "DELETE FROM audit WHERE id IN \
                 (SELECT id FROM audit WHERE action = ? ORDER BY id DESC LIMIT -1 OFFSET ?)",
            );
            trim.bind(&action).bind(WRONG_SIGN_IN_ENTRIES_MAX).execute(&mut *tx.sql).await?;
        }
        tx.commit().await
    }
}

impl OfficeTransaction {
    /// The detail stays for good, so it must name no driver.
    pub(crate) async fn log(
        &mut self,
        now: Timestamp,
        action: Action,
        detail: Option<AuditDetail>,
    ) -> Result<()> {
        self.log_about(now, action, None, None, detail).await
    }

    pub(crate) async fn log_about(
        &mut self,
        now: Timestamp,
        action: Action,
        member: Option<&PublicKey>,
        serial: Option<u32>,
        detail: Option<AuditDetail>,
    ) -> Result<()> {
        let message = detail.map(Message::from).filter(|message| !message.text.is_empty());
        sqlx::query(
            "INSERT INTO audit (at, actor, action, member, serial, detail, message) VALUES (?, ?, ?, ?, ?, ?, ?)",
        )
        .bind(column(now))
        .bind(&*self.actor)
        .bind(action.message().code)
        .bind(member.map(ToString::to_string))
        .bind(serial)
        .bind(message.as_ref().map_or("", |message| &message.text))
        .bind(message.as_ref().map(store::json).transpose()?)
        .execute(&mut *self.sql)
        .await?;
        Ok(())
    }
}

impl Actor {
    /// The column `actor` holds a kind, and after a space perhaps a name.
    fn from_column(actor: &str) -> Self {
        match actor.split_once(' ').unwrap_or((actor, "")) {
            ("clerk", name) => Self::Clerk { name: name.to_owned() },
            ("terminal", account) => Self::Terminal { account: account.to_owned() },
            ("token", "") => Self::Token,
            ("program", "") => Self::Program,
            ("stranger", "") => Self::Stranger,
            _ => Self::Other { name: actor.to_owned() },
        }
    }
}
