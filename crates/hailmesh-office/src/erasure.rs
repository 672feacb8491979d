//! Erases the personal details of a revoked member.

use hailmesh_coop::{Application, Vehicle};
use hailmesh_types::Timestamp;

use crate::audit::Action;
use crate::error::{OfficeError, Result};
use crate::warnings::licence_digest;
use crate::{Member, Office, store};

impl Office {
    /// Erases name, licence number, vehicle, photograph, dates, reasons, an application and the closed complaints of
    /// a revoked member. An open complaint goes when it is closed. Key and serials stay revoked, and a digest
    /// recognises the licence in a later application.
    ///
    /// # Errors
    /// When there is no such member, or it is not revoked.
    pub async fn erase(&self, now: Timestamp, serial: u32) -> Result<Member> {
        let mut books = self.books().await?;
        let record = books.record(serial).await?;
        if !record.is_revoked() {
            return Err(OfficeError::Conflict(format!("member {serial} is not revoked: revoke it first")));
        }
        let key = record.identity.to_string();
        let licences =
            sqlx::query_as("SELECT serial, licence FROM revoked WHERE member = ? AND licence IS NOT NULL");
        let licences: Vec<(u32, String)> = licences.bind(&key).fetch_all(&mut *books.sql).await?;
        for (serial, licence) in licences {
            let replace = sqlx::query(
                "UPDATE revoked SET licence = NULL, licence_digest = ?, reason = '' WHERE serial = ?",
            );
            let digest = licence_digest(&books.sealed.signer, &licence);
            replace.bind(digest).bind(serial).execute(&mut *books.sql).await?;
        }
        let (class, none) = (record.form.vehicle.class, String::new);
        let vehicle = Vehicle { class, plate: none(), model: none(), colour: none() };
        let form = store::json(&Application { name: none(), licence: none(), vehicle })?;
        let blank = sqlx::query(
            "UPDATE member SET erased = 1, form = ?, photo = x'', salt = zeroblob(32), revoked_for = '', \
                 licence_ends = '1970-01-01', insurance_ends = '1970-01-01' WHERE identity = ?",
        );
        blank.bind(form).bind(&key).execute(&mut *books.sql).await?;
        for statement in [
            "DELETE FROM application WHERE identity = ?",
            "DELETE FROM complaint WHERE member = ? AND closed",
            "UPDATE audit SET detail = '' WHERE member = ?",
        ] {
            sqlx::query(statement).bind(&key).execute(&mut *books.sql).await?;
        }
        books.log_about(now, Action::Erased, Some(&record.identity), Some(serial), "").await?;
        let member = books.member(now, serial).await?;
        books.commit().await.map(|()| member)
    }
}
