//! Web Push for riders and members. A push is stored with its cause, and tried until it is sent or outdated.

use std::time::Duration;

use futures::future::join_all;
use hailmesh_coop::booking::{BookingId, LEAD_TIME_MAX};
use hailmesh_site::PushOutcome;
use hailmesh_types::PublicKey;
use serde_json::{Value, json};
use tokio::time::timeout;

use super::DeskService;
use crate::error::Result;
use crate::now;
use crate::sessions::SESSION_LIFETIME;
use crate::store::OfficeTransaction;
use crate::time::{DAY_MS, column};

/// Maximum size in bytes of a stored subscription.
const SUBSCRIPTION_BYTES_MAX: usize = 4_096;
/// How long the desk tries to send a push, and how long a push service then keeps it, seconds.
const PUSH_LIFETIME_S: u32 = 3_600;
const RETRY_DELAY_MS: u32 = 30_000;
const PARALLEL_PUSHES: u32 = 16;
/// How many characters of a booking's id tag its notification. Reason and tag fit the 31 bytes of a padded push.
const TAG_CHARS: usize = 4;

impl DeskService {
    /// Stores the subscription of a booking, and returns whether it has one.
    pub(super) async fn subscribe_rider(
        &self,
        id: BookingId,
        push: Option<&Value>,
        budget: u32,
    ) -> Result<bool> {
        self.subscribe(id.0.to_string(), push, budget, None).await;
        let stored = sqlx::query("SELECT 1 FROM subscription WHERE owner = ?").bind(id.0.to_string());
        Ok(stored.fetch_optional(&self.office.pool).await?.is_some())
    }

    /// It outlasts every booking that the member can promise today.
    pub(super) async fn subscribe_member(&self, member: PublicKey, push: Option<&Value>) {
        let until = (column(now() + LEAD_TIME_MAX) / DAY_MS + 2) * DAY_MS;
        self.subscribe(member.to_string(), push, self.pseudonym(&member), Some(until)).await;
    }

    /// Stores the subscription of a clerk's browser for as long as a session lasts. Returns whether the site admits it.
    pub(crate) async fn subscribe_clerk(&self, push: &Value) -> bool {
        let (owner, until) = (format!("clerk {}", push["endpoint"]), column(now() + SESSION_LIFETIME));
        self.subscribe(owner, Some(push), self.pseudonym(&"clerks"), Some(until)).await;
        self.site.admits(push)
    }

    /// Tells all clerks' browsers that a booking needs them, and nothing else.
    pub(super) async fn notify_clerks(&self) -> Result<()> {
        let mut tx = self.office.begin_write().await?;
        let owners =
            sqlx::query_scalar::<_, String>("SELECT owner FROM subscription WHERE owner LIKE 'clerk %'");
        for owner in owners.fetch_all(&mut *tx.sql).await? {
            tx.queue_push(&owner, "needs_clerk").await?;
        }
        tx.commit().await.map(|()| self.push_due.notify_one())
    }

    /// A failure spoils no answer: the next question brings the subscription again.
    async fn subscribe(&self, owner: String, push: Option<&Value>, budget: u32, until: Option<i64>) {
        let push = push.filter(|push| self.site.admits(push));
        let push = push.map(|push| {
            json!({ "endpoint": push["endpoint"], "keys": push["keys"], "tags": push["tags"] == true })
                .to_string()
        });
        let put = sqlx::query(
            "INSERT INTO subscription (owner, push, budget, until) SELECT ?1, ?2, ?3, ?4 \
             WHERE ?4 IS NOT NULL OR EXISTS (SELECT 1 FROM booking WHERE id = ?1) \
             ON CONFLICT (owner) DO UPDATE SET push = ?2, budget = ?3, until = ?4 WHERE push != ?2 OR until != ?4",
        );
        let Some(push) = push.filter(|push| push.len() <= SUBSCRIPTION_BYTES_MAX) else { return };
        if let Err(error) =
            put.bind(owner).bind(push).bind(budget).bind(until).execute(&self.office.pool).await
        {
            tracing::debug!(%error, "a subscription is not stored");
        }
    }

    pub(super) async fn run_pushes(&self) {
        loop {
            let tried =
                self.send_due().await.inspect_err(|error| tracing::debug!(%error, "pushes have to wait"));
            if tried.unwrap_or(0) == 0 {
                let _elapsed =
                    timeout(Duration::from_millis(RETRY_DELAY_MS.into()), self.push_due.notified()).await;
            }
        }
    }

    /// Returns how many it has tried. The next try is stored first, so a full disk repeats no push.
    async fn send_due(&self) -> Result<usize> {
        let (mut tx, now) = (self.office.begin_write().await?, column(now()));
        sqlx::query("DELETE FROM subscription WHERE until < ?").bind(now).execute(&mut *tx.sql).await?;
        let outdated =
            sqlx::query("UPDATE subscription SET reason = NULL WHERE reason IS NOT NULL AND made_at < ?");
        outdated.bind(now - i64::from(PUSH_LIFETIME_S) * 1_000).execute(&mut *tx.sql).await?;
        let due = sqlx::query_as(
            "UPDATE subscription SET due_at = ?1 + ?2 WHERE owner IN (SELECT owner FROM subscription \
                 WHERE reason IS NOT NULL AND due_at <= ?1 ORDER BY due_at LIMIT ?3) \
             RETURNING owner, push, budget, reason",
        );
        let due: Vec<(String, String, u32, String)> =
            due.bind(now).bind(RETRY_DELAY_MS).bind(PARALLEL_PUSHES).fetch_all(&mut *tx.sql).await?;
        tx.commit().await?;
        let sending: Vec<_> = due.into_iter().map(|push| self.send(push)).collect();
        Ok(join_all(sending).await.into_iter().collect::<Result<Vec<()>>>()?.len())
    }

    async fn send(&self, (owner, push, budget, reason): (String, String, u32, String)) -> Result<()> {
        let subscription: Value = serde_json::from_str(&push).unwrap_or_default();
        // A member's pushes may be about different bookings, so none replaces another.
        let booking = reason.starts_with("booking_").then_some(owner.as_str());
        // A service worker that has not asked for tags reads the whole text as the reason.
        let text = match booking.filter(|_| subscription["tags"] == true) {
            Some(id) => format!("{reason} {id:.TAG_CHARS$}"),
            None => reason,
        };
        let statement = match self.site.notify(&subscription, budget, &text, PUSH_LIFETIME_S, booking).await {
            PushOutcome::RetryAfter(pause) => {
                let until = column(now()).saturating_add(pause.as_millis().try_into().unwrap_or(i64::MAX));
                sqlx::query("UPDATE subscription SET due_at = max(due_at, ?) WHERE owner = ? AND push = ?")
                    .bind(until)
            }
            PushOutcome::Gone => sqlx::query("DELETE FROM subscription WHERE owner = ? AND push = ?"),
            // A newer push has set `due_at` to 0.
            _ => sqlx::query(
                "UPDATE subscription SET reason = NULL WHERE owner = ? AND push = ? AND due_at > 0",
            ),
        };
        statement.bind(owner).bind(push).execute(&self.office.pool).await?;
        Ok(())
    }
}

impl OfficeTransaction {
    /// It takes the place of a push that is not sent yet.
    pub(super) async fn queue_push(&mut self, owner: &str, reason: &str) -> Result<()> {
        let queue =
            sqlx::query("UPDATE subscription SET reason = ?, made_at = ?, due_at = 0 WHERE owner = ?");
        queue.bind(reason).bind(column(now())).bind(owner).execute(&mut *self.sql).await?;
        Ok(())
    }
}
