//! What a node with issuers does by itself: it keeps their revocations, and asks its co-op for news.

use hailmesh_coop::{Base64, NEWS_PATH, News};
use hailmesh_node::market::Action;
use hailmesh_node::market::coop::{CoopCommand, Ineligibility};
use hailmesh_rt::time::{Duration, Instant, sleep, timeout};
use tokio::sync::{Mutex, Notify, OnceCell};

use super::Account;
use crate::coop::Coop;
use crate::coop::office::SyncError;
use crate::error::Error;
use crate::storage::Document;

/// The pause between two syncs.
const SYNC_INTERVAL: Duration = Duration::from_mins(5);
/// The least pause between syncs while an application waits for a clerk, and after a failure. Each sync lengthens it.
const RETRY_DELAY_MIN: Duration = Duration::from_secs(2);
const APPLICATION_POLL_INTERVAL_MAX: Duration = Duration::from_secs(15);
const RETRY_DELAY_MAX: Duration = Duration::from_mins(1);
/// How long a user waits for a sync, which goes on without the user.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(8);
/// Least time between two syncs for an unknown issuer, which any stranger can name (P27.7).
const UNKNOWN_ISSUER_INTERVAL: Duration = Duration::from_secs(30);

/// The state of the syncs, each of which is one exchange of news with the co-op.
pub(super) struct CoopSync {
    /// The newest revocation of each issuer, as last stored.
    revocations: (Document, Mutex<Vec<Base64>>),
    /// Set once the node has what was stored.
    restored: OnceCell<()>,
    /// Held during a sync.
    running: Mutex<()>,
    /// Tells the regular syncs that another has finished.
    finished: Notify,
}

impl CoopSync {
    pub(super) fn new(revocations: Document) -> Self {
        let stored = Mutex::new(revocations.read().unwrap_or_default());
        Self {
            revocations: (revocations, stored),
            restored: OnceCell::new(),
            running: Mutex::default(),
            finished: Notify::new(),
        }
    }
}

impl Account {
    /// The co-op, once the node has what is stored of it.
    ///
    /// # Errors
    /// [`Error::NoCoop`].
    pub async fn restored_coop(&self) -> Result<&Coop, Error> {
        self.restore_coop().await;
        self.coop().ok_or(Error::NoCoop)
    }

    /// Asks the co-op at once, and waits a while for its answer.
    pub async fn refresh_coop(&self) {
        let account = self.clone();
        let sync = hailmesh_rt::spawn(async move {
            if let Some(coop) = account.coop() {
                account.sync_now(coop).await;
            }
        });
        let _still_running = timeout(REFRESH_TIMEOUT, sync).await;
    }

    /// Stores the revocations that come by gossip, and follows up that of this driver and that of an
    /// unknown issuer.
    pub(super) async fn watch_revocations(self) {
        self.restore_coop().await;
        let (mut was_revoked, mut asked_about, mut next_question) = (false, None, Instant::now());
        while let Some(view) = self.node().coop_view().await.ok().filter(|view| !view.issuers.is_empty()) {
            let is_stored = self.store_revocations().await.is_ok();
            let is_revoked = view.flaw == Some(Ineligibility::Revoked);
            let is_issuer_new = view.unknown_issuer != asked_about && Instant::now() >= next_question;
            if is_issuer_new {
                (asked_about, next_question) =
                    (view.unknown_issuer, Instant::now() + UNKNOWN_ISSUER_INTERVAL);
            }
            if let Some(coop) = self.coop().filter(|_| is_issuer_new || is_revoked && !was_revoked) {
                // The office knows why, or has a new credential for another vehicle or from another issuer.
                Box::pin(self.sync_now(coop)).await;
            }
            was_revoked = is_revoked;
            let is_done = is_stored && view.unknown_issuer == asked_about;
            let change = async {
                if is_done {
                    self.node().coop_changed().await;
                } else {
                    sleep(RETRY_DELAY_MIN).await;
                }
            };
            if self.closing().run_until_cancelled(change).await.is_none() {
                return;
            }
        }
    }

    /// Makes the node and the document hold the same revocations, the newest of both (P27.6).
    async fn store_revocations(&self) -> Result<(), Error> {
        let (document, stored) = &self.0.sync.revocations;
        let mut stored = stored.lock().await;
        let known = async || {
            let view = self.node().coop_view().await?;
            Ok::<Vec<_>, Error>(view.revocations.iter().map(|bytes| Base64(bytes.to_vec())).collect())
        };
        if known().await? != *stored {
            self.apply_revocations(&stored).await?;
            let newest = known().await?;
            if newest != *stored {
                document
                    .write(&newest)
                    .unwrap_or_else(|error| tracing::warn!(error, "revocations are not stored"));
                *stored = newest;
            }
        }
        Ok(())
    }

    /// Syncs until the account closes.
    pub(super) async fn follow_coop(self) {
        let Some(coop) = self.coop() else { return };
        let syncs = async {
            let (mut short, mut warned) = (RETRY_DELAY_MIN, None);
            Box::pin(self.sync(coop)).await;
            loop {
                let days_left = coop.membership_state().ok().and_then(|state| state.ends_in_days());
                if let Some(days) = days_left.filter(|_| days_left != warned) {
                    tracing::warn!(days, "your licence or insurance ends soon: show the clerk new papers");
                }
                warned = days_left;
                let is_waiting = coop.membership_state().is_ok_and(|state| state.application.is_some());
                let most = is_waiting
                    .then_some(APPLICATION_POLL_INTERVAL_MAX)
                    .or(coop.problem().map(|_| RETRY_DELAY_MAX));
                let pause = most.map_or(SYNC_INTERVAL, |most| short.min(most));
                if timeout(pause, self.0.sync.finished.notified()).await.is_ok() {
                    short = RETRY_DELAY_MIN;
                } else {
                    short = if most.is_some() { pause + pause / 16 } else { RETRY_DELAY_MIN };
                    Box::pin(self.sync(coop)).await;
                }
            }
        };
        self.closing().run_until_cancelled(syncs).await;
    }

    /// Gives the node what is stored of its co-op, once. It needs no office for that.
    pub async fn restore_coop(&self) {
        let Some(coop) = self.coop() else { return };
        let restore = async {
            if let Ok(desk) = self.desk() {
                // Before the credential, and before a page can go online. A failure must not end the membership.
                let _repeated = desk.reserve().await;
            }
            let before = self.offer();
            coop.report(self.apply_to_node(coop).await.map_err(SyncError::from));
            if self.offer() != before {
                tracing::warn!("the offer has changed to fit the credential; `hailmesh offer` shows it");
            }
        };
        self.0.sync.restored.get_or_init(|| restore).await;
    }

    /// A sync outside the regular ones.
    async fn sync_now(&self, coop: &Coop) {
        self.sync(coop).await;
        self.0.sync.finished.notify_one();
    }

    async fn sync(&self, coop: &Coop) {
        self.restore_coop().await;
        let _one_at_a_time = self.0.sync.running.lock().await;
        let mut outcome = self.ask_news(coop).await;
        // A refused profile stops no renewal: a member must not lose its credential to an old backup.
        if !matches!(outcome, Err(SyncError::Unreachable(_))) {
            if self.offer().is_some() {
                outcome = coop.ask_status().await.and(outcome);
            }
            let send = |ride, words| async move {
                match self.desk().ok().filter(|desk| desk.ride(ride, |_| ()).is_some()) {
                    Some(desk) => desk.complain(ride, words).await,
                    None => coop.send_complaint(self.node(), ride, words).await,
                }
            };
            outcome = coop.send_complaints(send).await.and(outcome);
            outcome = coop.update_complaints(self.node()).await.and(outcome);
        }
        coop.report(self.apply_to_node(coop).await.map_err(SyncError::from).and(outcome));
    }

    async fn ask_news(&self, coop: &Coop) -> Result<(), SyncError> {
        let news: News = coop.get(NEWS_PATH).await?;
        let is_new = coop.take_profile(news.profile);
        if is_new == Ok(true) {
            self.apply_rules(coop).await?;
            for relay in coop.relays().iter().filter_map(|relay| relay.parse().ok()) {
                self.node().add_peer(relay).await.map_err(Error::from)?;
            }
        }
        self.apply_revocations(&news.revocations).await?;
        is_new.map(drop).map_err(SyncError::Profile)
    }

    async fn apply_rules(&self, coop: &Coop) -> Result<(), Error> {
        self.node().execute(coop.price_list().command()).await?;
        self.node().execute(CoopCommand::Rules(coop.profile().rules())).await?;
        Ok(())
    }

    async fn apply_revocations(&self, revocations: &[Base64]) -> Result<(), Error> {
        for bytes in revocations {
            self.node().execute(CoopCommand::Revocation(bytes.0.as_slice().into())).await?;
        }
        Ok(())
    }

    /// Gives the node the rules and a driver's credential, and makes the offer fit them.
    async fn apply_to_node(&self, coop: &Coop) -> Result<(), Error> {
        self.apply_rules(coop).await?;
        self.node().execute(CoopCommand::CashStep(coop.profile().currency, coop.profile().cash_step)).await?;
        self.store_revocations().await?;
        let is_online = self.is_online().await?;
        let Some(before) = self.chosen_offer() else { return Ok(()) };
        let (member, offer) = (coop.membership()?, coop.fit_offer(&before)?);
        if offer != before {
            self.save_offer(offer.clone())?;
            if is_online {
                self.publish(&offer).await?;
            }
        }
        self.node().execute(CoopCommand::Member(member)).await?;
        if is_online
            && coop.ineligibility(self.node().coop_view().await?.flaw) == Some(Ineligibility::Revoked)
        {
            self.node().execute(Action::GoOffline).await?;
        }
        Ok(())
    }
}
