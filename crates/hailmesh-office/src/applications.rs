//! The question of a driver, and applications that wait for a clerk (P28.4).

use std::net::{IpAddr, Ipv6Addr};

use hailmesh_coop::{
    Application, DECLINED, MemberState, MemberStatus, OfficeRefusal, Question, Sealed, Vehicle, WAITING_MAX,
    eviction_candidate,
};
use hailmesh_types::{Duration, PublicKey, Timestamp};
use serde::Serialize;
use sqlx::Row as _;

use crate::error::{OfficeError, Result};
use crate::messages::{Action, AuditDetail, StaffRefusal};
use crate::plain::plain;
use crate::serializers::as_text;
use crate::store::{self, OfficeTransaction};
use crate::time::{column, shown};
use crate::{Office, Warning, random};

/// How long an application waits, and how long a declined one is remembered.
pub const APPLICATION_LIFE: Duration = Duration::from_hours(7 * 24);

/// An application that waits for a clerk.
#[derive(Clone, Serialize)]
#[non_exhaustive]
pub struct Waiting {
    /// The code that the driver's phone shows.
    pub code: String,
    /// When it came.
    #[serde(serialize_with = "as_text")]
    pub at: jiff::Timestamp,
    /// The driver's name.
    pub name: String,
    /// The number of the driving licence.
    pub licence: String,
    /// The vehicle.
    pub vehicle: Vehicle,
    /// The serial of the member that its approval would change.
    pub member: Option<u32>,
    /// The serial of another member with that licence who is not revoked.
    pub same_licence: Option<u32>,
    /// What speaks against approving it.
    pub warnings: Vec<Warning>,
}

impl Office {
    /// Answers the question of a driver at this address: takes its application, and gives a member its pass.
    ///
    /// # Errors
    /// When the question or its application is not allowed.
    pub async fn answer_question(
        &self,
        now: Timestamp,
        from: IpAddr,
        sealed: &Sealed<Question>,
    ) -> Result<MemberStatus> {
        let (accepted, identity) = (sealed.checked(&self.link().root, now), sealed.signer);
        if accepted.as_ref().is_err_and(|refusal| refusal.code == OfficeRefusal::ClockWrong.message().code)
            && let Some(Ok(Question { at, .. })) = sealed.open()
            && let Err(error) = self.report_clock(now, &identity, at).await
        {
            tracing::debug!(%error, "a member's time is not noted");
        }
        let question = accepted.map_err(OfficeError::invalid)?;
        let mut tx = self.begin_write().await?;
        tx.expire_applications(now).await?;
        let record = tx.record_of(&identity).await?;
        let mut status = match &record {
            Some(record) => tx.status(now, record).await?,
            None => MemberStatus::default(),
        };
        if status.state == MemberState::Member {
            tx.clear_clock_reports().await?;
        }
        let kept = sqlx::query("SELECT code, form FROM application WHERE identity = ?");
        let kept = kept.bind(identity.to_string()).fetch_optional(&mut *tx.sql).await?;
        status.code = kept.as_ref().map(|row| row.try_get("code")).transpose()?.flatten();
        if let Some(form) = question.application {
            let form = form.checked(&tx.profile).map_err(OfficeError::invalid)?;
            if kept.as_ref().map(store::form).transpose()?.as_ref() != Some(&form) {
                tx.drop_application(&identity).await?;
                // A node sends its application until it has seen the approval.
                let is_approved =
                    status.state != MemberState::Revoked && record.is_some_and(|it| it.form == form);
                status.code =
                    if is_approved { None } else { Some(tx.queue(now, from, &identity, &form).await?) };
            } else if status.code.is_none() {
                status.reason = Some(DECLINED.to_owned());
            }
        }
        tx.commit().await?;
        Ok(status)
    }

    /// Declines an application. The same one gets no new code for [`APPLICATION_LIFE`].
    ///
    /// # Errors
    /// When no application has this code.
    pub async fn decline_application(&self, now: Timestamp, code: &str) -> Result<()> {
        let mut tx = self.begin_write().await?;
        let (identity, _) = tx.application(now, code).await?;
        let decline =
            sqlx::query("UPDATE application SET code = NULL, source = '', at = ? WHERE identity = ?");
        decline.bind(column(now)).bind(identity.to_string()).execute(&mut *tx.sql).await?;
        tx.log(now, Action::Declined, Some(AuditDetail::Application { code: plain(code) })).await?;
        tx.commit().await
    }
}

impl OfficeTransaction {
    /// The application with a code, however it is typed.
    pub(crate) async fn application(
        &mut self,
        now: Timestamp,
        code: &str,
    ) -> Result<(PublicKey, Application)> {
        self.expire_applications(now).await?;
        let row = sqlx::query("SELECT identity, form FROM application WHERE code = ?").bind(plain(code));
        let unknown = || OfficeError::unknown(StaffRefusal::NoApplication);
        let row = row.fetch_optional(&mut *self.sql).await?.ok_or_else(unknown)?;
        Ok((store::parsed(&row, "identity")?, store::form(&row)?))
    }

    pub(crate) async fn drop_application(&mut self, identity: &PublicKey) -> Result<()> {
        let delete = sqlx::query("DELETE FROM application WHERE identity = ?").bind(identity.to_string());
        delete.execute(&mut *self.sql).await?;
        Ok(())
    }

    pub(crate) async fn expire_applications(&mut self, now: Timestamp) -> Result<()> {
        let delete =
            sqlx::query("DELETE FROM application WHERE at <= ?").bind(column(now - APPLICATION_LIFE));
        delete.execute(&mut *self.sql).await?;
        Ok(())
    }

    pub(crate) async fn has_expired_applications(&mut self, now: Timestamp) -> Result<bool> {
        let expired =
            sqlx::query("SELECT 1 FROM application WHERE at <= ?").bind(column(now - APPLICATION_LIFE));
        Ok(expired.fetch_optional(&mut *self.sql).await?.is_some())
    }

    /// All that wait, the oldest first; with a code, that one alone.
    pub(crate) async fn waiting(&mut self, now: Timestamp, code: Option<&str>) -> Result<Vec<Waiting>> {
        let rows = sqlx::query(
            "SELECT identity, code, at, application.form AS form, serial \
             FROM application LEFT JOIN member USING (identity) \
             WHERE code = coalesce(?, code) AND at > ? ORDER BY id",
        );
        let rows = rows.bind(code.map(plain)).bind(column(now - APPLICATION_LIFE));
        let rows = rows.fetch_all(&mut *self.sql).await?;
        if rows.is_empty() {
            return Ok(Vec::new());
        }
        let member_index = self.member_index().await?;
        let mut waiting = Vec::new();
        for row in rows {
            let (identity, form): (PublicKey, _) = (store::parsed(&row, "identity")?, store::form(&row)?);
            waiting.push(Waiting {
                code: row.try_get("code")?,
                at: shown(row.try_get("at")?),
                member: row.try_get("serial")?,
                same_licence: member_index.same_licence(&identity, &form.licence),
                warnings: member_index.warnings(&identity, &form),
                name: form.name,
                licence: form.licence,
                vehicle: form.vehicle,
            });
        }
        Ok(waiting)
    }

    /// Stores a new application, and returns its code.
    async fn queue(
        &mut self,
        now: Timestamp,
        from: IpAddr,
        identity: &PublicKey,
        form: &Application,
    ) -> Result<String> {
        self.make_room().await?;
        loop {
            let code = random::code()?;
            let stored = sqlx::query(
                "INSERT INTO application (identity, code, at, source, form) VALUES (?, ?, ?, ?, ?) \
                 ON CONFLICT (code) DO NOTHING",
            )
            .bind(identity.to_string())
            .bind(&code)
            .bind(column(now))
            .bind(source(from).to_string())
            .bind(store::json(form)?);
            if stored.execute(&mut *self.sql).await?.rows_affected() == 1 {
                return Ok(code);
            }
        }
    }

    async fn make_room(&mut self) -> Result<()> {
        let count: i64 =
            sqlx::query_scalar("SELECT count(code) FROM application").fetch_one(&mut *self.sql).await?;
        if count < WAITING_MAX as i64 {
            return Ok(());
        }
        let all = sqlx::query_as("SELECT id, source FROM application WHERE code IS NOT NULL ORDER BY id");
        let all: Vec<(i64, String)> = all.fetch_all(&mut *self.sql).await?;
        let (ids, sources): (Vec<i64>, Vec<String>) = all.into_iter().unzip();
        if let Some(index) = eviction_candidate(&sources) {
            sqlx::query("DELETE FROM application WHERE id = ?")
                .bind(ids[index])
                .execute(&mut *self.sql)
                .await?;
        }
        Ok(())
    }
}

/// What one subscriber has: an IPv4 address, or a /48 of IPv6.
pub(crate) fn source(from: IpAddr) -> IpAddr {
    match from.to_canonical() {
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 80 << 80).into(),
        address @ IpAddr::V4(_) => address,
    }
}
