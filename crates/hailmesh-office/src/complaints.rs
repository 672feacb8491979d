//! Riders' complaints (P28.6).

use hailmesh_coop::Complaint;
use hailmesh_types::{Money, Timestamp};
use hailmesh_wire::{Header, Kind, Receipt, ReceiptFacts};
use serde::Serialize;
use sha2::{Digest as _, Sha256};
use sqlx::Row as _;
use sqlx::sqlite::SqliteRow;

use crate::Office;
use crate::error::{OfficeError, Result};
use crate::overview::as_text;
use crate::store::{self, Books};
use crate::time::{column, shown};

/// Most open complaints about one member. Further ones are counted for the staff, and their senders try again.
pub const OPEN_COMPLAINTS_MAX: u32 = 100;
/// Most complaints in the store. The oldest closed one gives way to a new one.
pub const COMPLAINTS_MAX: u32 = 10_000;
/// Most closed complaints that staff are shown.
const CLOSED_SHOWN_MAX: u32 = 200;

/// A complaint as staff see it.
#[derive(Clone, Serialize)]
#[non_exhaustive]
pub struct Filed {
    /// Its number.
    pub id: i64,
    /// When it came.
    #[serde(serialize_with = "as_text")]
    pub at: jiff::Timestamp,
    /// The present serial of the member.
    pub member: u32,
    /// The name of the ride.
    pub ride: String,
    /// When the ride was agreed.
    #[serde(serialize_with = "as_text")]
    pub ride_at: jiff::Timestamp,
    /// The final fare that both have signed, with its currency.
    pub total: Option<String>,
    /// The rider's words.
    pub text: String,
    /// How the rider can be reached; may be empty.
    pub contact: String,
    /// Whether the staff have dealt with it.
    pub closed: bool,
}

impl Office {
    /// Stores a complaint, unless it has that one.
    ///
    /// # Errors
    /// When the receipt is not that of a member's ride, or there is no room.
    pub async fn complain(&self, now: Timestamp, complaint: &Complaint) -> Result<()> {
        let Complaint { receipt, text, contact } = complaint.cleaned()?;
        let facts = self.ride_of(&receipt.0)?;
        let mut books = self.books().await?;
        let stranger = || OfficeError::Invalid("receipt: its driver is no member of this co-op".to_owned());
        let identity = facts.driver_identity.ok_or_else(stranger)?;
        books.record_of(&identity).await?.ok_or_else(stranger)?;
        // The receipt of a ride grows, by a rating for one, so it is no part of what makes two the same.
        let words = store::json(&[&text, &contact])?;
        let digest = Sha256::new().chain_update(facts.agreement.as_bytes()).chain_update(words).finalize();
        let known = sqlx::query("SELECT 1 FROM complaint WHERE digest = ?").bind(&digest[..]);
        if known.fetch_optional(&mut *books.sql).await?.is_some() {
            return books.commit().await;
        }
        let member = identity.to_string();
        if !books.make_room_for_complaint(&member).await? {
            let count = sqlx::query(
                "UPDATE member SET refused_complaints = min(refused_complaints + 1, 1000000000) WHERE identity = ?",
            );
            count.bind(member).execute(&mut *books.sql).await?;
            books.commit().await?;
            let why = "too many complaints are open; the staff see that one more is waiting";
            return Err(OfficeError::Full(why.to_owned()));
        }
        sqlx::query(
            "INSERT INTO complaint (digest, member, at, ride, ride_at, total, text, contact, receipt) \
             VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)",
        )
        .bind(&digest[..])
        .bind(member)
        .bind(column(now))
        .bind(facts.request.spoken())
        .bind(column(facts.agreed_at))
        .bind(facts.total.map(|amount| Money { amount, currency: facts.fare.1 }.to_string()))
        .bind(text)
        .bind(contact)
        .bind(receipt.0)
        .execute(&mut *books.sql)
        .await?;
        books.commit().await
    }

    /// Marks a complaint as dealt with.
    ///
    /// # Errors
    /// When there is none with this number.
    pub async fn close_complaint(&self, id: i64) -> Result<()> {
        let mut books = self.books().await?;
        let close =
            sqlx::query_scalar("UPDATE complaint SET closed = 1 WHERE id = ? RETURNING member").bind(id);
        let member: String = close.fetch_all(&mut *books.sql).await?.pop().ok_or_else(|| no_complaint(id))?;
        let reset = sqlx::query(
            "UPDATE member SET refused_complaints = 0 \
             WHERE identity = ?1 AND NOT EXISTS (SELECT 1 FROM complaint WHERE member = ?1 AND NOT closed)",
        );
        reset.bind(member).execute(&mut *books.sql).await?;
        books.commit().await
    }

    /// The receipt that came with a complaint.
    ///
    /// # Errors
    /// When there is none with this number.
    pub async fn receipt(&self, id: i64) -> Result<Vec<u8>> {
        let receipt = sqlx::query_scalar("SELECT receipt FROM complaint WHERE id = ?").bind(id);
        receipt.fetch_optional(&self.pool).await?.ok_or_else(|| no_complaint(id))
    }

    /// Any issuer counts: the member's own key has signed, and the ride may be older than the present issuer.
    fn ride_of(&self, receipt: &[u8]) -> Result<ReceiptFacts> {
        let facts = Receipt::decode(receipt).and_then(|mut receipt| {
            receipt.verify(&[]).or_else(|_| {
                // A driver must not escape by signing something false later: the agreement names it.
                let is_confirm =
                    |bytes: &[u8]| Header::peek(bytes).and_then(|it| it.kind()) == Ok(Kind::Confirm);
                let confirm = receipt.statements.iter().position(|bytes| is_confirm(bytes));
                receipt.statements.truncate(confirm.map_or(0, |at| at + 1));
                receipt.verify(&[])
            })
        });
        let facts = facts.map_err(|error| OfficeError::Invalid(format!("receipt: {error}")))?;
        if facts.network != self.profile().network {
            return Err(OfficeError::Invalid("receipt: the ride was in another network".to_owned()));
        }
        Ok(facts)
    }
}

impl Books {
    /// The open complaints and the latest closed ones, the newest first.
    pub(crate) async fn complaints(&mut self) -> Result<Vec<Filed>> {
        let rows = sqlx::query(
            "SELECT id, at, serial, ride, ride_at, total, text, contact, closed \
             FROM complaint JOIN member ON identity = member \
             WHERE NOT closed OR id IN (SELECT id FROM complaint WHERE closed ORDER BY id DESC LIMIT ?) \
             ORDER BY id DESC",
        );
        let filed = |row: &SqliteRow| {
            Ok(Filed {
                id: row.try_get("id")?,
                at: shown(row.try_get("at")?),
                member: row.try_get("serial")?,
                ride: row.try_get("ride")?,
                ride_at: shown(row.try_get("ride_at")?),
                total: row.try_get("total")?,
                text: row.try_get("text")?,
                contact: row.try_get("contact")?,
                closed: row.try_get("closed")?,
            })
        };
        rows.bind(CLOSED_SHOWN_MAX).fetch_all(&mut *self.sql).await?.iter().map(filed).collect()
    }

    async fn make_room_for_complaint(&mut self, member: &str) -> Result<bool> {
        let counts = sqlx::query_as(
            "SELECT count(*), count(*) FILTER (WHERE member = ? AND NOT closed) FROM complaint",
        );
        let (all, open): (u32, u32) = counts.bind(member).fetch_one(&mut *self.sql).await?;
        if open >= OPEN_COMPLAINTS_MAX || all < COMPLAINTS_MAX {
            return Ok(open < OPEN_COMPLAINTS_MAX);
        }
        let oldest =
            sqlx::query("DELETE FROM complaint WHERE id = (SELECT min(id) FROM complaint WHERE closed)");
        Ok(oldest.execute(&mut *self.sql).await?.rows_affected() == 1)
    }
}

fn no_complaint(id: i64) -> OfficeError {
    OfficeError::Unknown(format!("there is no complaint {id}"))
}
