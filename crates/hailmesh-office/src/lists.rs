//! What the staff page asks for: counts, and one page of a list at a time.

use hailmesh_types::{Duration, PublicKey, Timestamp};
use serde::Serialize;
use sqlx::Row as _;

use crate::error::{OfficeError, Result};
use crate::messages::StaffRefusal;
use crate::plain::plain;
use crate::store::OfficeTransaction;
use crate::time::{column, date_of};
use crate::{APPLICATION_LIFE, Member, Office, Page, Waiting, Warning, store};

/// Papers end soon if they end within this time.
const EXPIRY_WARNING_PERIOD: Duration = Duration::from_hours(14 * 24);

/// The head of the staff page.
#[derive(Serialize)]
pub(crate) struct Summary {
    name: String,
    /// Who asks; none with the token.
    pub(crate) clerk: Option<String>,
    waiting: u32,
    members: u32,
    driving: u32,
    ending_soon: u32,
    open_complaints: u32,
    closed_complaints: u32,
    warnings: Vec<Warning>,
}

impl Office {
    pub(crate) async fn summary(&self, now: Timestamp) -> Result<Summary> {
        let mut tx = self.begin_read().await?;
        let counts = sqlx::query_as(
            "SELECT (SELECT count(code) FROM application WHERE at > ?1), count(*), \
                 count(*) FILTER (WHERE ends >= ?2), count(*) FILTER (WHERE ends BETWEEN ?2 AND ?3), \
                 (SELECT count(*) FROM complaint WHERE NOT closed), (SELECT count(*) FROM complaint WHERE closed) \
             FROM (SELECT iif(revoked_for IS NULL, min(licence_ends, insurance_ends), NULL) AS ends FROM member)",
        );
        let [today, soon] = tx.today_and_soon(now);
        let counts = counts.bind(column(now - APPLICATION_LIFE)).bind(today).bind(soon);
        let (waiting, members, driving, ending_soon, open_complaints, closed_complaints) =
            counts.fetch_one(&mut *tx.sql).await?;
        let summary = Summary {
            warnings: tx.warnings(now).await?,
            name: tx.profile.name.clone(),
            clerk: None,
            waiting,
            members,
            driving,
            ending_soon,
            open_complaints,
            closed_complaints,
        };
        tx.commit().await.map(|()| summary)
    }

    /// The applications, the newest first; with a code, that one alone.
    pub(crate) async fn waiting_page(
        &self,
        now: Timestamp,
        code: Option<&str>,
        page: u32,
    ) -> Result<Page<Waiting>> {
        let mut tx = self.begin_read().await?;
        let mut waiting = tx.waiting(now, code).await?;
        waiting.reverse();
        tx.commit().await.map(|()| Page::of(page, waiting))
    }

    /// The members with this serial or key, or with this in their name, licence number or plate. Those whose papers
    /// end soon come first, then those whose papers have ended, the others, and the revoked, each by name.
    pub(crate) async fn members_page(&self, now: Timestamp, search: &str, page: u32) -> Result<Page<Member>> {
        let (mut tx, wanted) = (self.begin_read().await?, plain(search));
        let rows = sqlx::query(
            "SELECT serial, identity, form, min(licence_ends, insurance_ends) AS ends FROM member ORDER BY \
                 CASE WHEN revoked_for IS NOT NULL THEN 3 + erased WHEN ends < ?1 THEN 1 WHEN ends <= ?2 THEN 0 ELSE 2 END, \
                 iif(revoked_for IS NULL AND ends <= ?2, ends, ''), lower(json_extract(form, '$.name')), serial",
        );
        let [today, soon] = tx.today_and_soon(now);
        let mut serials = Vec::new();
        for row in rows.bind(today).bind(soon).fetch_all(&mut *tx.sql).await? {
            let serial: u32 = row.try_get("serial")?;
            let is_found = wanted.is_empty() || {
                let (form, key) = (store::form(&row)?, row.try_get::<&str, _>("identity")?);
                let texts = [form.name, form.licence, form.vehicle.plate];
                wanted == serial.to_string()
                    || wanted.eq_ignore_ascii_case(key)
                    || texts.iter().any(|text| plain(text).contains(&wanted))
            };
            serials.extend(is_found.then_some(serial));
        }
        let (page, mut members) = (Page::of(page, serials), Vec::new());
        for serial in &page.items {
            members.push(tx.member(now, *serial).await?);
        }
        tx.commit().await.map(|()| page.with(members))
    }

    pub(crate) async fn member_with_key(&self, now: Timestamp, key: &PublicKey) -> Result<Member> {
        let mut tx = self.begin_read().await?;
        let record = tx.record_of(key).await?;
        let unknown = StaffRefusal::NoMember { serial: None }
            .message()
            .with_text(format!("no member has the key {key}"));
        let record = record.ok_or_else(|| OfficeError::unknown(unknown))?;
        let member = tx.member(now, record.serial).await?;
        tx.commit().await?;
        Ok(member)
    }
}

impl OfficeTransaction {
    /// The town's day, and the last one on which papers end soon, as a column holds them.
    fn today_and_soon(&self, now: Timestamp) -> [String; 2] {
        let zone = self.zone();
        [now, now + EXPIRY_WARNING_PERIOD].map(|at| date_of(at, &zone).to_string())
    }
}
