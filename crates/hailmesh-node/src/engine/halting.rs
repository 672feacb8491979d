//! The halt after a failure of the store: the node signs nothing until the store works
//! again.
//!
//! The marketplace in memory is ahead of the journal, so the node drops it. It builds a new
//! one from the journal, as at a start, and gives it the settings that the journal does not
//! hold.

use std::collections::BTreeSet;

use hailmesh_market::{Action, Input, Marketplace, Record, Snapshot};
use hailmesh_rt::time::Duration;
use hailmesh_store::Error;
use hailmesh_types::Private;
use hailmesh_wire::Topic;
use tokio::sync::oneshot;

use super::{Engine, Queued};
use crate::error::{LOST_HINT, LOST_TEXT, NodeError};

/// Pause between two attempts to resume.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// A fleet restarts no car by hand, so each goes on trying where a single node would wait for its user.
const FLEET_RETRY_INTERVAL: Duration = Duration::from_secs(5);
const FLEET_HINT: &str = "repair the journal; the car signs nothing until then, and continues by itself";

/// The state of a halted node.
pub(crate) struct Halt {
    /// The reason for the status.
    why: &'static str,
    /// The error as text.
    error: String,
    /// The last state before the halt, for the status.
    last: Box<Snapshot>,
    /// The attempt to resume; none when the node must not resume.
    attempt: Option<oneshot::Receiver<Result<Vec<Record>, Error>>>,
}

impl Halt {
    pub(super) fn text(&self) -> &str {
        &self.error
    }

    pub(super) fn error(&self) -> NodeError {
        NodeError::Store(self.error.clone())
    }
}

const UNAVAILABLE_TEXT: &str = "the store is unavailable";
const REFUSED_TEXT: &str = "the store refused a record";
const RESTARTING_TEXT: &str = "the marketplace is being rebuilt";

/// The result of the current attempt; without one it never returns.
pub(super) async fn reloaded(halt: &mut Option<Halt>) -> Option<Result<Vec<Record>, Error>> {
    let attempt = halt.as_mut().and_then(|halt| halt.attempt.as_mut());
    match attempt {
        Some(attempt) => Some(attempt.await.unwrap_or_else(|_| {
            Err(Error::Unavailable {
                what: "the journal".to_owned(),
                detail: "the attempt was lost".to_owned(),
            })
        })),
        None => std::future::pending().await,
    }
}

impl Engine {
    /// Whether the node may resume from the journal. It may not if the journal contradicts
    /// it or belongs to another node now.
    fn hint_for(error: &Error) -> (&'static str, bool, &'static str) {
        match error {
            Error::Unavailable { .. } => (
                UNAVAILABLE_TEXT,
                true,
                "the node signs nothing until the store works again, and then continues by itself; check the \
                 disk space and permissions, or the database server",
            ),
            Error::Missing { .. } | Error::InUse { .. } => (LOST_TEXT, false, LOST_HINT),
            Error::Conflict { .. } => (
                REFUSED_TEXT,
                false,
                "the node signs nothing more; restart it, and if it happens again look for a second copy \
                 of this home",
            ),
            _ => (
                UNAVAILABLE_TEXT,
                false,
                "the node signs nothing more; repair the journal, then restart the node",
            ),
        }
    }

    /// Halts the node. Effects that waited for records never happen, and waiting callers
    /// get an error.
    pub(super) fn halt_for(&mut self, error: &Error) {
        if self.halt.as_ref().is_some_and(|halt| halt.why == LOST_TEXT) {
            return;
        }
        let (why, again, hint) = Self::hint_for(error);
        let text = error.to_string();
        // P11.1: the node withdraws its offer. If the journal contradicts it or belongs to
        // another node, it does not even sign the withdrawal.
        let running = again && self.halt.is_none();
        let sent = self.offer_out.take().filter(|_| running);
        let withdrawal = sent.and_then(|sent| self.market.final_withdrawal(self.clock.now(), &sent));
        self.stop_deciding(why, text.clone());
        if let Some(withdrawal) = withdrawal {
            tracing::info!("the offer is withdrawn: the node cannot agree to rides without the store");
            self.queue.push(Queued::Output(withdrawal));
        }
        let is_in_fleet = self.link.car.is_some() || self.hub.is_some();
        self.problem(&text, if is_in_fleet && !again { FLEET_HINT } else { hint });
        if again || is_in_fleet {
            self.attempt(if again { RETRY_INTERVAL } else { FLEET_RETRY_INTERVAL });
        }
    }

    /// Whether the marketplace is being rebuilt although the store works, or is about to be.
    pub(super) fn is_rebuilding(&self) -> bool {
        self.rebuild_due || self.halt.as_ref().is_some_and(|halt| halt.why == RESTARTING_TEXT)
    }

    /// Begins a rebuild that is due, unless a commit is in progress, whose records would be missing.
    pub(super) fn rebuild_when_due(&mut self) {
        if !self.rebuild_due || self.queue.is_committing() {
            return;
        }
        self.stop_deciding(
            RESTARTING_TEXT,
            "the marketplace is being rebuilt after a jump of the clock".to_owned(),
        );
        self.attempt(Duration::ZERO);
    }

    fn stop_deciding(&mut self, why: &'static str, error: String) {
        self.rebuild_due = false;
        let mut last = self.snapshot();
        last.halted = Some(why);
        last.offer = None;
        for effect in self.queue.abandon() {
            match effect {
                Queued::Reply(reply) => reply(Some(NodeError::Store(error.clone()))),
                Queued::Output(_) => {}
            }
        }
        self.halt = Some(Halt { why, error, last: Box::new(last), attempt: None });
    }

    fn attempt(&mut self, pause: Duration) {
        let (tell, told) = oneshot::channel();
        let (journal, mark) = (self.journal.clone(), self.mark);
        hailmesh_rt::spawn(async move {
            hailmesh_rt::time::sleep(pause).await;
            // The loop may have ended.
            let _ = tell.send(journal.reload(mark).await);
        });
        if let Some(halt) = &mut self.halt {
            halt.attempt = Some(told);
        }
    }

    /// The current state of the marketplace, or the last one before a halt.
    pub(super) fn snapshot(&self) -> Snapshot {
        match &self.halt {
            Some(halt) => {
                Snapshot { halted: Some(halt.why), peers: self.peers.len(), ..(*halt.last).clone() }
            }
            None => self.market.snapshot(self.clock.now()),
        }
    }

    pub(super) async fn on_reloaded(&mut self, result: Result<Vec<Record>, Error>) {
        let records = match result {
            Ok(records) => records,
            Err(error) => {
                tracing::debug!(%error, "the store still fails");
                let (_, again, _) = Self::hint_for(&error);
                if let Some(halt) = &mut self.halt {
                    halt.why = UNAVAILABLE_TEXT;
                    halt.error = error.to_string();
                    halt.attempt = None;
                }
                if again {
                    self.attempt(RETRY_INTERVAL);
                } else {
                    self.halt_for(&error);
                }
                return;
            }
        };
        let mut seed = [0; 32];
        if let Err(error) = getrandom::fill(&mut seed) {
            let what = "randomness".to_owned();
            self.halt_for(&Error::Unavailable { what, detail: error.to_string() });
            return;
        }
        let keys = self.identity.keys(false, false);
        match Marketplace::recover(self.config.clone(), keys, seed, records, self.clock.now()) {
            Ok(market) => self.go_on(market).await,
            Err(error) => {
                let (what, detail) = ("the journal".to_owned(), error.to_string());
                self.halt_for(&Error::Corrupt { what, detail });
            }
        }
    }

    /// Gives a new marketplace the settings that the journal does not hold, and resumes.
    async fn go_on(&mut self, mut market: Marketplace) {
        market.take_over_ended_searches(&self.market);
        market.set_preferences(self.market.preferences());
        market.set_rules(self.market.rules().clone());
        market.set_own_periods(self.market.own_periods());
        market.restore_shift_starts(self.market.shift_starts().to_vec());
        market.set_path(self.path);
        if let Some(heading) = self.market.heading() {
            // Only a driver has one, and a driver's marketplace takes it.
            let _ = market.execute(self.clock.now(), Action::Head(Some(heading)));
        }
        let coop = self.market.coop_commands();
        self.market = match self.last.travel.clone() {
            Some(travel) => market.with_travel_time(travel),
            None => market,
        };
        for command in coop {
            // The marketplace before has taken each of them.
            let _ = self.market.execute(self.clock.now(), command);
        }
        self.halt = None;
        self.link.forget_asks();
        self.admit_cars();
        let left: BTreeSet<Topic> = std::mem::take(&mut self.topics);
        self.drain().await;
        self.follow_key().await;
        for (peer, origin) in self.peers.clone() {
            self.input(Input::PeerConnected { peer, origin }).await;
        }
        self.market.set_relay_groups(self.clock.now(), &self.relay_groups);
        for relay in &self.mail_relays {
            self.market.peer_keeps_mail(self.clock.now(), *relay);
        }
        self.input(Input::Addresses(self.link.offered())).await;
        self.reapply_settings().await;
        for topic in left.difference(&self.topics.clone()) {
            self.link.send(hailmesh_net::Command::Unsubscribe(topic.clone())).await;
        }
        if self.halt.is_none() {
            tracing::info!("the store works again: the node continues");
        }
    }

    /// Sets position, profile, prepared notes and the hiding of a shift's start again.
    pub(super) async fn reapply_settings(&mut self) {
        if let Some(hides) = self.last.hides_start {
            // Only a driver has set it, and a driver's marketplace takes it.
            let _ = self.market.execute(self.clock.now(), hailmesh_market::Action::HideStart(hides));
        }
        if let Some(notes) = self.last.notes.clone().filter(|_| self.halt.is_none()) {
            // The ride that they are for may be forgotten.
            let _ = self.market.execute(self.clock.now(), notes);
            self.drain().await;
        }
        let position = self.last.position.map(|point| Action::Move(Private(point)));
        let profile = self.last.profile.clone().map(Action::GoOnline);
        let loss = self.last.lacks_fix.then_some(Action::LosePosition);
        for command in position.into_iter().chain(loss).chain(profile) {
            if self.halt.is_some() {
                return;
            }
            if let Err(error) = self.market.execute(self.clock.now(), command) {
                self.problem(&error.to_string(), "set the position and the offer again");
            }
            self.drain().await;
        }
    }
}
