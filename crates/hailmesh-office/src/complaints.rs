//! Riders' complaints (P28.6).
//!
//! A driver holds the receipt of each of its rides, and can make up more. So room is shared out by what it does not
//! have: the rider's key, and the rider's address.

use std::net::IpAddr;

use hailmesh_coop::{Base64, Complaint, OfficeRefusal, RideProof, SignedComplaint};
use hailmesh_types::{Message, Timestamp};
use hailmesh_wire::{
    Balance, CorrectionProof, Header, Kind, Note, Payment, Receipt, ReceiptFacts, RideAccount, Signed,
};
use serde::Serialize;
use sha2::{Digest as _, Sha256};
use sqlx::Row as _;
use sqlx::sqlite::SqliteRow;

use crate::applications::source;
use crate::error::{OfficeError, Result};
use crate::messages::{Action, AuditDetail, StaffRefusal};
use crate::serializers::as_text;
use crate::store::{self, OfficeTransaction};
use crate::time::{column, shown};
use crate::{Office, Page};

/// Maximum number of open complaints about one member that their riders have signed, and of unsigned ones, before only
/// senders with few of them get room. Those that get none are counted for the staff, and their senders try again.
pub const OPEN_COMPLAINTS_MAX: u32 = 100;
/// Maximum number of each of the two kinds, whoever sends them.
const OPEN_COMPLAINTS_HARD_MAX: u32 = 500;
/// What "few" means. It is also the most that one sender has open about one ride.
const SENDER_COMPLAINTS_MAX: u32 = 3;
/// Maximum number of open complaints about one ride that its rider has not signed.
const UNSIGNED_RIDE_COMPLAINTS_MAX: u32 = 30;
/// Maximum number of complaints in the store. The oldest closed one gives way to a new one.
pub const COMPLAINTS_MAX: u32 = 10_000;
/// Maximum number of closed complaints in the overview.
const CLOSED_SHOWN_MAX: u32 = 200;

/// A complaint as staff see it.
#[derive(Clone, Serialize)]
#[non_exhaustive]
pub struct Filed {
    /// The complaint's number.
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
    /// The fare or fee that binds the rider, with its currency.
    pub total: Option<String>,
    /// Whether both sides have signed a correction of the ride's ending.
    pub corrected: bool,
    /// Who owes whom, as far as the rider's node or the desk has told the office.
    #[serde(with = "hailmesh_coop::balance", skip_serializing_if = "Balance::is_unknown")]
    pub balance: Balance,
    /// Whether the driver has recorded a payment.
    pub has_payment: bool,
    /// The rider's words.
    pub text: String,
    /// How the rider can be reached; may be empty.
    pub contact: String,
    /// Whether the staff have dealt with it.
    pub closed: bool,
    /// Whether the rider's key has signed it. If not, the driver could have sent it too.
    pub signed: bool,
    /// The member's key.
    pub key: String,
    /// The member's name; empty once it is erased.
    pub name: String,
}

/// The signed files of the ride of a complaint, in the form that `hailmesh verify` reads.
#[derive(Serialize)]
pub(crate) struct ComplaintProof {
    receipt: Base64,
    correction: Option<Base64>,
    payment: Option<Base64>,
}

/// Who has sent a complaint, and about what.
struct Sender {
    member: String,
    agreement: Vec<u8>,
    is_rider: bool,
    source: Vec<u8>,
}

impl Office {
    /// Stores a complaint from this address, unless it has that one.
    ///
    /// # Errors
    /// When the receipt is not that of a member's ride, or there is no room.
    pub async fn file_complaint(&self, now: Timestamp, from: IpAddr, sent: &SignedComplaint) -> Result<()> {
        let Complaint { receipt, text, contact } = sent.complaint.checked().map_err(OfficeError::invalid)?;
        let facts = self.ride_of(&receipt.0)?;
        let mut tx = self.begin_write().await?;
        let stranger =
            || OfficeError::Invalid(Message::plain("receipt: its driver is no member of this co-op"));
        let identity = facts.driver_identity.ok_or_else(stranger)?;
        tx.record_of(&identity).await?.ok_or_else(stranger)?;
        // The receipt of a ride grows, by a rating for one, so it is no part of what makes two the same.
        let words = store::json(&[&text, &contact])?;
        let digest = Sha256::new().chain_update(facts.agreement.as_bytes()).chain_update(words).finalize();
        let known = sqlx::query("SELECT 1 FROM complaint WHERE digest = ?").bind(&digest[..]);
        if known.fetch_optional(&mut *tx.sql).await?.is_some() {
            return tx.commit().await;
        }
        let member = identity.to_string();
        let source = Sha256::new().chain_update(&member).chain_update(source(from).to_string()).finalize();
        let sender = Sender {
            member: member.clone(),
            agreement: facts.agreement.as_bytes().to_vec(),
            is_rider: sent.is_signed_by(&facts.rider),
            source: source[..8].to_vec(),
        };
        if !tx.make_room_for_complaint(&sender).await? {
            let count = sqlx::query(
                "UPDATE member SET refused_complaints = min(refused_complaints + 1, 1000000000) WHERE identity = ?",
            );
            count.bind(member).execute(&mut *tx.sql).await?;
            tx.commit().await?;
            return Err(OfficeError::Full(OfficeRefusal::ComplaintsFull.into()));
        }
        sqlx::query(
            "INSERT INTO complaint (digest, member, at, ride, ride_at, total, text, contact, receipt, \
                 agreement, signed, source) \
             VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
        )
        .bind(&digest[..])
        .bind(member)
        .bind(column(now))
        .bind(facts.request.spoken())
        .bind(column(facts.agreed_at))
        .bind(RideAccount::of_receipt(&facts, []).ok().as_ref().and_then(total_of))
        .bind(text)
        .bind(contact)
        .bind(receipt.0)
        .bind(sender.agreement)
        .bind(sender.is_rider)
        .bind(sender.source)
        .execute(&mut *tx.sql)
        .await?;
        tx.commit().await
    }

    /// Gives the complaints about a ride the sum and the balance that a proof shows. A driver holds the same files, so a
    /// proof counts only if its receipt and its correction are no older than the stored ones.
    ///
    /// # Errors
    /// When the proof is not valid, or the store fails.
    pub async fn update_complaints(&self, proof: &RideProof) -> Result<()> {
        let (facts, account) = proof
            .verify()
            .map_err(|error| OfficeError::Invalid(Message::plain(format!("proof: {error}"))))?;
        let notes = proof.correction.iter().flat_map(CorrectionProof::envelopes).map(Signed::<Note>::decode);
        let correction =
            notes.flatten().find(|note| *note.signer() == facts.rider).map(|note| note.body().counter);
        let balance = hailmesh_coop::balance::serialize(&account.balance, serde_json::value::Serializer);
        let mut payments = proof.notes.iter().map(|note| Payment {
            paid: note[..].into(),
            before_refund: None,
            payee: None,
        });
        let payment = payments.rfind(|payment| payment.verify(&facts).is_ok());
        let update = sqlx::query(
            "UPDATE complaint \
             SET total = ?1, correction = ?2, balance = ?3, receipt = ?4, correction_file = ?6, payment_file = ?7 \
             WHERE agreement = ?5 AND coalesce(correction, -1) <= coalesce(?2, -1) AND length(receipt) <= length(?4)",
        );
        let update =
            update.bind(total_of(&account)).bind(correction).bind(balance.ok().map(|it| it.to_string()));
        let update = update.bind(&proof.receipt).bind(&facts.agreement.as_bytes()[..]);
        let update = update.bind(proof.correction.as_ref().map(CorrectionProof::encode));
        update.bind(payment.as_ref().map(Payment::encode)).execute(&self.pool).await?;
        Ok(())
    }

    /// Marks a complaint as dealt with.
    ///
    /// # Errors
    /// When there is none with this number.
    pub async fn settle_complaint(&self, id: i64) -> Result<()> {
        let mut tx = self.begin_write().await?;
        let close = sqlx::query_scalar(
            "UPDATE complaint SET closed = 1, source = NULL WHERE id = ? RETURNING member",
        )
        .bind(id);
        let member: String = close.fetch_all(&mut *tx.sql).await?.pop().ok_or_else(|| no_complaint(id))?;
        let reset = sqlx::query(
            "UPDATE member SET refused_complaints = 0 \
             WHERE identity = ?1 AND NOT EXISTS (SELECT 1 FROM complaint WHERE member = ?1 AND NOT closed)",
        );
        reset.bind(&member).execute(&mut *tx.sql).await?;
        let erase = sqlx::query(
            "DELETE FROM complaint WHERE id = ? AND (SELECT erased FROM member WHERE identity = ?)",
        );
        erase.bind(id).bind(&member).execute(&mut *tx.sql).await?;
        let identity = member.parse().map_err(|_| OfficeError::damaged("a member's key"))?;
        let serial = tx.record_of(&identity).await?.map(|record| record.serial);
        let detail = Some(AuditDetail::Complaint { id: id.to_string() });
        tx.log_about(crate::now(), Action::ClosedComplaint, Some(&identity), serial, detail).await?;
        tx.commit().await
    }

    /// A page of the closed or of the open complaints, the newest first.
    ///
    /// # Errors
    /// When the store fails.
    pub async fn complaints(&self, closed: bool, page: u32) -> Result<Page<Filed>> {
        let mut tx = self.begin_read().await?;
        let total = sqlx::query_scalar("SELECT count(*) FROM complaint WHERE closed = ?").bind(closed);
        let mut page = Page::nearest(page, total.fetch_one(&mut *tx.sql).await?);
        let (limit, offset) = page.limit_and_offset();
        page.items = tx.complaints_that_are(closed, limit, offset).await?;
        tx.commit().await.map(|()| page)
    }

    /// The receipt that came with a complaint.
    ///
    /// # Errors
    /// When there is none with this number.
    pub async fn complaint_receipt(&self, id: i64) -> Result<Vec<u8>> {
        let receipt = sqlx::query_scalar("SELECT receipt FROM complaint WHERE id = ?").bind(id);
        receipt.fetch_optional(&self.pool).await?.ok_or_else(|| no_complaint(id))
    }

    pub(crate) async fn complaint_proof(&self, id: i64) -> Result<ComplaintProof> {
        let files =
            sqlx::query_as("SELECT receipt, correction_file, payment_file FROM complaint WHERE id = ?");
        let (receipt, correction, payment): (_, Option<_>, Option<_>) =
            files.bind(id).fetch_optional(&self.pool).await?.ok_or_else(|| no_complaint(id))?;
        Ok(ComplaintProof {
            receipt: Base64(receipt),
            correction: correction.map(Base64),
            payment: payment.map(Base64),
        })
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
        let facts =
            facts.map_err(|error| OfficeError::Invalid(Message::plain(format!("receipt: {error}"))))?;
        if facts.network != self.profile().network {
            return Err(OfficeError::Invalid(Message::plain("receipt: the ride was in another network")));
        }
        Ok(facts)
    }
}

impl OfficeTransaction {
    /// The open complaints and the latest closed ones, the newest first.
    pub(crate) async fn complaints(&mut self) -> Result<Vec<Filed>> {
        let mut all = self.complaints_that_are(false, u32::MAX, 0).await?;
        all.extend(self.complaints_that_are(true, CLOSED_SHOWN_MAX, 0).await?);
        all.sort_by_key(|complaint| -complaint.id);
        Ok(all)
    }

    async fn complaints_that_are(&mut self, closed: bool, limit: u32, offset: u32) -> Result<Vec<Filed>> {
        let rows = sqlx::query(
            "SELECT id, at, serial, ride, ride_at, total, correction, balance, text, contact, closed, signed, identity, \
                 payment_file NOT NULL AS has_payment, json_extract(form, '$.name') AS name \
             FROM complaint JOIN member ON identity = member WHERE closed = ? ORDER BY id DESC LIMIT ? OFFSET ?",
        );
        let read_balance = |json: String| {
            hailmesh_coop::balance::deserialize(&mut serde_json::Deserializer::from_str(&json)).ok()
        };
        let filed = |row: &SqliteRow| {
            Ok(Filed {
                id: row.try_get("id")?,
                at: shown(row.try_get("at")?),
                member: row.try_get("serial")?,
                ride: row.try_get("ride")?,
                ride_at: shown(row.try_get("ride_at")?),
                total: row.try_get("total")?,
                corrected: row.try_get::<Option<u8>, _>("correction")?.is_some(),
                balance: row
                    .try_get::<Option<String>, _>("balance")?
                    .and_then(read_balance)
                    .unwrap_or_default(),
                has_payment: row.try_get("has_payment")?,
                text: row.try_get("text")?,
                contact: row.try_get("contact")?,
                closed: row.try_get("closed")?,
                signed: row.try_get("signed")?,
                key: row.try_get("identity")?,
                name: row.try_get("name")?,
            })
        };
        rows.bind(closed)
            .bind(limit)
            .bind(offset)
            .fetch_all(&mut *self.sql)
            .await?
            .iter()
            .map(filed)
            .collect()
    }

    async fn make_room_for_complaint(&mut self, sender: &Sender) -> Result<bool> {
        let counts = sqlx::query_as(
            "SELECT (SELECT count(*) FROM complaint), count(*), count(*) FILTER (WHERE source = ?1), \
                 count(*) FILTER (WHERE agreement = ?2), count(*) FILTER (WHERE source = ?1 AND agreement = ?2) \
             FROM complaint WHERE member = ?3 AND NOT closed AND signed = ?4",
        );
        let counts = counts.bind(&sender.source).bind(&sender.agreement).bind(&sender.member);
        let (all, open, of_source, of_ride, of_both): (u32, u32, u32, u32, u32) =
            counts.bind(sender.is_rider).fetch_one(&mut *self.sql).await?;
        let ride_has_room = if sender.is_rider {
            of_ride < SENDER_COMPLAINTS_MAX
        } else {
            of_both < SENDER_COMPLAINTS_MAX && of_ride < UNSIGNED_RIDE_COMPLAINTS_MAX
        };
        let most =
            if of_source < SENDER_COMPLAINTS_MAX { OPEN_COMPLAINTS_HARD_MAX } else { OPEN_COMPLAINTS_MAX };
        let has_room = ride_has_room && open < most;
        if !has_room || all < COMPLAINTS_MAX {
            return Ok(has_room);
        }
        let oldest =
            sqlx::query("DELETE FROM complaint WHERE id = (SELECT min(id) FROM complaint WHERE closed)");
        Ok(oldest.execute(&mut *self.sql).await?.rows_affected() == 1)
    }
}

fn total_of(account: &RideAccount) -> Option<String> {
    account.owed.map(|owed| owed.total.to_string())
}

fn no_complaint(id: i64) -> OfficeError {
    OfficeError::unknown(StaffRefusal::NoComplaint { id: id.to_string() })
}
