//! What a node with issuers does by itself: it keeps their revocations, and asks its co-op for news.

use hailmesh_coop::{Base64, NEWS_PATH, News};
use hailmesh_node::market::coop::{CoopCommand, Flaw};
use hailmesh_node::market::{Command, SideState};
use hailmesh_rt::time::{Duration, Instant, sleep, timeout};
use tokio::sync::{Mutex, Notify, OnceCell};

use super::App;
use crate::coop::Coop;
use crate::coop::office::Failure;
use crate::http::problem::Problem;
use crate::storage::Document;

/// The pause between two rounds.
const PAUSE: Duration = Duration::from_secs(300);
/// The same while an application waits for a clerk, and after a failure. It grows with each round.
const PAUSE_FIRST: Duration = Duration::from_secs(2);
const PAUSE_WAITING_MAX: Duration = Duration::from_secs(15);
const PAUSE_FAILING_MAX: Duration = Duration::from_secs(60);
/// How often the node is asked for new revocations.
const LOOK: Duration = Duration::from_secs(1);
/// Least time between two rounds for an unknown issuer, which any stranger can name (P27.7).
const UNKNOWN_ISSUER_INTERVAL: Duration = Duration::from_secs(30);

/// A round is one exchange of news with the co-op.
pub(super) struct Rounds {
    /// The newest revocation of each issuer, as last stored.
    revocations: (Document, Mutex<Vec<Base64>>),
    /// Set once the node has what was stored.
    restored: OnceCell<()>,
    /// Held during a round.
    running: Mutex<()>,
    /// Tells the regular rounds that another has been made.
    made: Notify,
}

impl Rounds {
    pub(super) fn new(revocations: Document) -> Self {
        let stored = Mutex::new(revocations.read().unwrap_or_default());
        Self {
            revocations: (revocations, stored),
            restored: OnceCell::new(),
            running: Mutex::default(),
            made: Notify::new(),
        }
    }
}

impl App {
    /// Stores the revocations that come by gossip, and follows up that of this driver and that of an
    /// unknown issuer.
    pub(super) async fn watch_revocations(self) {
        self.restore_coop().await;
        let (mut was_revoked, mut asked_about, mut next_question) = (false, None, Instant::now());
        while let Some(view) = self.node.coop_view().await.ok().filter(|view| !view.issuers.is_empty()) {
            // While the journal fails, the next look tries again.
            let _ = self.store_revocations().await;
            let is_revoked = view.flaw == Some(Flaw::Revoked);
            let is_issuer_new = view.unknown_issuer != asked_about && Instant::now() >= next_question;
            if is_issuer_new {
                (asked_about, next_question) =
                    (view.unknown_issuer, Instant::now() + UNKNOWN_ISSUER_INTERVAL);
            }
            if let Some(coop) = self.coop.as_ref().filter(|_| is_issuer_new || is_revoked && !was_revoked) {
                // The office knows why, or has a new credential for another vehicle or from another issuer.
                self.round_now(coop).await;
            }
            was_revoked = is_revoked;
            if self.closing.run_until_cancelled(sleep(LOOK)).await.is_none() {
                return;
            }
        }
    }

    /// Makes the node and the document hold the same revocations, the newest of both (P27.6).
    async fn store_revocations(&self) -> Result<(), Problem> {
        let (document, stored) = &self.rounds.revocations;
        let mut stored = stored.lock().await;
        let known = async || {
            let view = self.node.coop_view().await?;
            Ok::<Vec<_>, Problem>(view.revocations.iter().map(|bytes| Base64(bytes.to_vec())).collect())
        };
        if known().await? != *stored {
            self.give_revocations(&stored).await?;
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

    /// Makes rounds until the API closes.
    pub(super) async fn follow_coop(self) {
        let Some(coop) = &self.coop else { return };
        let rounds = async {
            let (mut short, mut warned) = (PAUSE_FIRST, None);
            self.round(coop).await;
            loop {
                let days_left = coop.papers().ok().and_then(|papers| papers.ends_in_days());
                if let Some(days) = days_left.filter(|_| days_left != warned) {
                    tracing::warn!(days, "your licence or insurance ends soon: show the clerk new papers");
                }
                warned = days_left;
                let is_waiting = coop.papers().is_ok_and(|papers| papers.application.is_some());
                let most =
                    is_waiting.then_some(PAUSE_WAITING_MAX).or(coop.problem().map(|_| PAUSE_FAILING_MAX));
                let pause = most.map_or(PAUSE, |most| short.min(most));
                if timeout(pause, self.rounds.made.notified()).await.is_ok() {
                    short = PAUSE_FIRST;
                } else {
                    short = if most.is_some() { pause + pause / 16 } else { PAUSE_FIRST };
                    self.round(coop).await;
                }
            }
        };
        self.closing.run_until_cancelled(rounds).await;
    }

    /// Gives the node what is stored of its co-op, once. It needs no office for that.
    pub(crate) async fn restore_coop(&self) {
        let Some(coop) = &self.coop else { return };
        let restore = async {
            let before = self.profile();
            coop.report(self.give(coop).await.map_err(Failure::from));
            if self.profile() != before {
                tracing::warn!("the offer has changed to fit the credential; `hailmesh offer` shows it");
            }
        };
        self.rounds.restored.get_or_init(|| restore).await;
    }

    /// A round outside the regular ones.
    pub(crate) async fn round_now(&self, coop: &Coop) {
        self.round(coop).await;
        self.rounds.made.notify_one();
    }

    async fn round(&self, coop: &Coop) {
        self.restore_coop().await;
        let _one_at_a_time = self.rounds.running.lock().await;
        let mut outcome = self.ask_news(coop).await;
        // A refused profile stops no renewal: a member must not lose its credential to an old backup.
        if !matches!(outcome, Err(Failure::Unreachable(_))) {
            if self.profile().is_some() {
                outcome = coop.ask_status().await.and(outcome);
            }
            outcome = coop.send_complaints(&self.node).await.and(outcome);
        }
        coop.report(self.give(coop).await.map_err(Failure::from).and(outcome));
    }

    async fn ask_news(&self, coop: &Coop) -> Result<(), Failure> {
        let news: News = coop.get(NEWS_PATH).await?;
        let is_new = coop.take_profile(news.profile);
        if is_new == Ok(true) {
            self.node.coop(CoopCommand::Rules(coop.profile().rules())).await.map_err(Problem::from)?;
            for relay in coop.relays().iter().filter_map(|relay| relay.parse().ok()) {
                self.node.add_peer(relay).await.map_err(Problem::from)?;
            }
        }
        self.give_revocations(&news.revocations).await?;
        is_new.map(drop).map_err(Failure::Profile)
    }

    async fn give_revocations(&self, revocations: &[Base64]) -> Result<(), Problem> {
        for bytes in revocations {
            self.node.coop(CoopCommand::Revocation(bytes.0.as_slice().into())).await?;
        }
        Ok(())
    }

    /// Gives the node the rules and a driver's credential, and makes the offer fit them.
    async fn give(&self, coop: &Coop) -> Result<(), Problem> {
        self.node.coop(CoopCommand::Rules(coop.profile().rules())).await?;
        self.node.coop(CoopCommand::CashStep(coop.profile().currency, coop.profile().cash_step)).await?;
        self.store_revocations().await?;
        let is_online = self.node.status().await?.snapshot.side_state() != SideState::Offline;
        let Some(before) = self.profile() else { return Ok(()) };
        let (member, offer) = (coop.membership()?, coop.adopted(&before)?);
        if offer != before {
            self.set_profile(offer.clone())?;
            if is_online {
                self.node.command(Command::GoOnline(offer)).await?;
            }
        }
        self.node.coop(CoopCommand::Member(member)).await?;
        if is_online && coop.flaw(self.node.coop_view().await?.flaw) == Some(Flaw::Revoked) {
            self.node.command(Command::GoOffline).await?;
        }
        Ok(())
    }
}
