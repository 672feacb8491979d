//! Nobody learns of a change to a booking before the store has it.

use std::sync::Arc;

use hailmesh_coop::booking::{Booking, BookingId, BookingNews, BookingRefusal, BookingState, Desk, Write};
use hailmesh_types::{Amount, Currency, Money};
use serde_json::json;

use super::DeskService;
use crate::bookings::{self, read, short_id};
use crate::error::{OfficeError, Result};
use crate::messages::{Action, AuditDetail};
use crate::store::{self, OfficeTransaction};
use crate::{Office, now};

/// An act of a clerk, for the audit log.
pub(super) struct ClerkAct {
    /// The office that acts under the clerk's name.
    pub(super) office: Office,
    pub(super) action: Action,
    pub(super) booking: BookingId,
    pub(super) detail: AuditDetail,
}

impl ClerkAct {
    /// An act whose entry names only its booking.
    pub(super) fn new(office: Office, action: Action, booking: BookingId) -> Self {
        Self { office, action, booking, detail: AuditDetail::Booking { booking: short_id(booking) } }
    }

    /// Adds the sum that the act is about, in minor units. Without a ride, that sum is a fee.
    pub(super) fn with_sum(self, minor: u64, currency: Currency, took_place: bool) -> Self {
        let booking = short_id(self.booking);
        let sum = Money { amount: Amount::from_minor(minor).unwrap_or(Amount::MAX), currency };
        let detail = if took_place {
            AuditDetail::BookingSum { booking, sum }
        } else {
            AuditDetail::BookingFee { booking, sum }
        };
        Self { detail, ..self }
    }
}

impl DeskService {
    /// Reads or changes the bookings. After a failure the next call loads them from the store.
    pub(super) async fn with_desk<T>(&self, act: impl FnOnce(&mut Desk) -> T) -> Result<T> {
        self.with_desk_logged(|desk| (act(desk), None)).await
    }

    /// A clerk changes the bookings. Unless the change is refused, its transaction also logs the act.
    pub(super) async fn change_as(
        &self,
        act: ClerkAct,
        change: impl FnOnce(&mut Desk) -> Result<()>,
    ) -> Result<()> {
        let changing = self.with_desk_logged(|desk| {
            let outcome = change(desk);
            let logged = outcome.is_ok().then_some(act);
            (outcome, logged)
        });
        changing.await?
    }

    async fn with_desk_logged<T>(&self, act: impl FnOnce(&mut Desk) -> (T, Option<ClerkAct>)) -> Result<T> {
        let mut held = Arc::clone(&self.desk).lock_owned().await;
        let mut desk = match held.take() {
            Some(desk) => desk,
            None => Desk::restore(now(), bookings::all(&mut *self.office.pool.acquire().await?).await?),
        };
        let (result, logged) = act(&mut desk);
        let writes = desk.take_writes();
        if writes.is_empty() && logged.is_none() {
            *held = Some(desk);
            return Ok(result);
        }
        let (office, push_due) = (self.office.clone(), Arc::clone(&self.push_due));
        // In a task, which a caller who hangs up does not interrupt.
        let writing = tokio::spawn(async move {
            let mut tx = logged.as_ref().map_or(&office, |act| &act.office).begin_write().await?;
            if let Some(ClerkAct { action, detail, .. }) = logged {
                tx.log(now(), action, Some(detail)).await?;
            }
            for write in writes {
                match write {
                    Write::Put(booking) => tx.put_booking(&booking).await?,
                    Write::Erase(id) => tx.erase_booking(id).await?,
                }
            }
            tx.commit().await?;
            *held = Some(desk);
            push_due.notify_one();
            Ok(())
        });
        writing.await.map_err(|error| OfficeError::Machine(error.to_string()))?.map(|()| result)
    }

    pub(super) async fn booking(&self, id: BookingId) -> Result<Booking> {
        Ok(self.with_desk(|desk| desk.get(id).cloned()).await?.ok_or(BookingRefusal::Unknown)?)
    }
}

impl OfficeTransaction {
    /// Stores a booking, with the pushes that its change calls for.
    async fn put_booking(&mut self, booking: &Booking) -> Result<()> {
        let (status, id) = (&booking.status, booking.status.id.0.to_string());
        let row = sqlx::query_as("SELECT record, hailed FROM booking WHERE id = ?").bind(&id);
        let row: Option<(String, Option<String>)> = row.fetch_optional(&mut *self.sql).await?;
        let (member, mut hailed) = (booking.member().map(|key| key.to_string()), None);
        if let Some((record, was_hailed)) = row {
            let before = read(&record)?;
            let count = status.news_count.saturating_sub(before.status.news_count) as usize;
            let news = &status.news[status.news.len().saturating_sub(count)..];
            let alert = booking.alerts.iter().skip(before.alerts.len()).next_back();
            let of_news = json!(news.last()).as_str().map(|name| format!("booking_{name}"));
            if let Some(code) = alert.map(|alert| alert.alert.message().code.to_string()).or(of_news) {
                if booking.needs_clerk && (alert.is_some() || news.iter().any(|news| news.is_warning())) {
                    let has_failed = status.state == BookingState::Failed;
                    tracing::warn!(
                        booking = short_id(status.id),
                        code,
                        has_failed,
                        "a booking needs a clerk"
                    );
                }
                self.queue_push(&id, &code).await?;
            }
            hailed = was_hailed.filter(|key| Some(key) == member.as_ref());
            let reason = if member.is_some() && hailed.is_none() && booking.ride() != before.ride() {
                hailed = member;
                Some("promise_due")
            } else if member.is_none() && booking.has_untold_member() {
                Some("promise_cancelled")
            } else {
                news.contains(&BookingNews::Reminder).then_some("promise_reminder")
            };
            if let Some((member, reason)) = before.member().zip(reason) {
                self.queue_push(&member.to_string(), reason).await?;
            }
        }
        let put = sqlx::query("INSERT OR REPLACE INTO booking (id, hailed, record) VALUES (?, ?, ?)");
        put.bind(id).bind(hailed).bind(store::json(booking)?).execute(&mut *self.sql).await?;
        Ok(())
    }

    async fn erase_booking(&mut self, id: BookingId) -> Result<()> {
        for statement in ["DELETE FROM booking WHERE id = ?", "DELETE FROM subscription WHERE owner = ?"] {
            sqlx::query(statement).bind(id.0.to_string()).execute(&mut *self.sql).await?;
        }
        Ok(())
    }
}
