//! Erases the personal details of a revoked member.

use hailmesh_coop::{Application, Vehicle};
use hailmesh_types::Timestamp;

use crate::error::{OfficeError, Result};
use crate::messages::{Action, StaffRefusal};
use crate::warnings::licence_digest;
use crate::{Member, Office, store};

impl Office {
    /// Erases name, licence number, vehicle, photograph, dates, reasons, an application and the closed complaints of
    /// a revoked member. An open complaint goes when it is closed. Key and serials stay revoked, and a digest
    /// recognises the licence in a later application.
    ///
    /// # Errors
    /// When there is no such member, or it is not revoked.
    pub async fn erase_member(&self, now: Timestamp, serial: u32) -> Result<Member> {
        let mut tx = self.begin_write().await?;
        let record = tx.record(serial).await?;
        if !record.is_revoked() {
            return Err(OfficeError::conflict(StaffRefusal::MemberNotRevoked { serial }));
        }
        let key = record.identity.to_string();
        let licences =
            sqlx::query_as("SELECT serial, licence FROM revoked WHERE member = ? AND licence IS NOT NULL");
        let licences: Vec<(u32, String)> = licences.bind(&key).fetch_all(&mut *tx.sql).await?;
        for (serial, licence) in licences {
            let replace = sqlx::query(
                "UPDATE revoked SET licence = NULL, licence_digest = ?, reason = '' WHERE serial = ?",
            );
            let digest = licence_digest(&tx.sealed.signer, &licence);
            replace.bind(digest).bind(serial).execute(&mut *tx.sql).await?;
        }
        let (class, none) = (record.form.vehicle.class, String::new);
        let vehicle = Vehicle { class, plate: none(), model: none(), colour: none() };
        let form = store::json(&Application { name: none(), licence: none(), vehicle })?;
        let blank = sqlx::query(
            "UPDATE member SET erased = 1, form = ?, photo = x'', salt = zeroblob(32), revoked_for = '', \
                 licence_ends = '1970-01-01', insurance_ends = '1970-01-01' WHERE identity = ?",
        );
        blank.bind(form).bind(&key).execute(&mut *tx.sql).await?;
        for statement in [
            "DELETE FROM application WHERE identity = ?",
            "DELETE FROM complaint WHERE member = ? AND closed",
            "DELETE FROM subscription WHERE owner = ?",
            "UPDATE audit SET detail = '', message = NULL WHERE member = ?",
        ] {
            sqlx::query(statement).bind(&key).execute(&mut *tx.sql).await?;
        }
        tx.log_about(now, Action::Erased, Some(&record.identity), Some(serial), None).await?;
        let member = tx.member(now, serial).await?;
        tx.commit().await?;
        Ok(member)
    }
}
