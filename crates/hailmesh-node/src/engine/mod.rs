//! The main loop: it passes every input to the marketplace and carries out the outputs.
//!
//! The loop takes no decisions. The marketplace does, and the simulator and the model
//! checker run the same marketplace. After *every* input the loop moves its outputs into
//! the [`Queue`], which holds back everything behind a batch of records until the batch is
//! durable. Only verdicts on gossip may overtake, because they promise nothing.

mod clock_steps;
mod erasing;
pub(crate) mod fail_point;
mod guarded_rules;
mod halting;
pub(crate) mod journal;
mod mail;
mod network;
pub(crate) mod proof_of_work;
pub(crate) mod queue;
mod reading;
mod translate;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hailmesh_market::codes::{Refusal, RefusalKind};
use hailmesh_market::matching::TravelTime;
use hailmesh_market::{
    Action, Config as MarketConfig, DriverProfile, Input, Keys, Marketplace, NoteCommand, OutboundId, Output,
    Record, Response, Role, SideState, Update,
};
use hailmesh_net as net;
use hailmesh_rt::time::{Duration, Instant, MissedTickBehavior, interval, sleep_until};
use hailmesh_store::orders::OrderWrite;
use hailmesh_types::{GeoPoint, PeerKey, Timestamp};
use hailmesh_wire::{AnyStatement, RideState, Topic};
use tokio::sync::{mpsc, oneshot};

use crate::clock::Clock;
use crate::error::{NodeError, StartError};
use crate::events::{EventLog, NodeEvent};
use crate::home_types::Mark;
use crate::keys::IdentityKey;
use crate::status::clock_skew::ClockSkew;
use crate::status::diagnostics;
use crate::status::metrics::Metrics;
use crate::status::{Observations, Problem};
use fail_point::FailPoint;
use journal::{Journal, WriterEvent};
use proof_of_work::Found;
use queue::Queue;

pub(crate) use erasing::Erasing;
pub(crate) use guarded_rules::RuleFaults;
use halting::Halt;
pub(crate) use mail::MailService;
pub(crate) use network::{Current, Link};
pub(crate) use reading::{EngineStatus, Lookup};

/// Maximum number of events of the network in one turn.
const EVENTS_PER_TURN: usize = 64;
/// How often the loop checks the clock and updates the metrics.
pub(crate) const TICK_INTERVAL: Duration = Duration::from_secs(1);
/// How often the loop checks the clock and updates the metrics on battery.
pub(crate) const BATTERY_TICK_INTERVAL: Duration = Duration::from_secs(10);
/// How often the node stores good peers.
const PEER_SAVE_INTERVAL: Duration = Duration::from_mins(1);
/// How soon the node stores good peers after its start, and after the other side of a ride
/// has connected. The peer has time to send its addresses, and a node that is killed early
/// still finds its peers again.
pub(crate) const PEER_SAVE_DELAY: Duration = Duration::from_secs(5);
/// How long a handshake in progress may delay the end.
const HANDSHAKE_GRACE: Duration = Duration::from_secs(5);
/// How long the node does not repeat the same problem.
const PROBLEM_REPEAT_MS: u64 = 60_000;
/// How long the network has to send the last messages.
const FLUSH_GRACE: Duration = Duration::from_millis(250);

/// A request of a handle to the loop.
pub(crate) enum Request {
    Execute(Box<Action>, oneshot::Sender<Result<Response, NodeError>>),
    Read(Lookup),
    EraseContacts(hailmesh_store::EndedRides, oneshot::Sender<Result<usize, NodeError>>),
    WriteOrders(Vec<OrderWrite>, oneshot::Sender<Result<(), NodeError>>),
    Dial(net::Multiaddr),
    Reconnect,
    ExemptDesk(net::PeerId),
    Travel(Arc<dyn TravelTime>),
    Shutdown,
}

/// An effect that happens when all earlier records are durable.
pub(crate) enum Queued {
    /// An output of the marketplace.
    Output(Output),
    /// Answers a caller, with an error if the earlier records could not be stored.
    Reply(Box<dyn FnOnce(Option<NodeError>) + Send>),
}

/// The identity of the node, which stays the same while it runs.
pub(crate) struct Identity {
    pub(crate) role: Option<Role>,
    pub(crate) key: IdentityKey,
    /// The transport identity of riders and relays.
    pub(crate) transport: Option<PeerKey>,
}

impl Identity {
    pub(crate) fn keys(&self, lost: bool, new_host: bool) -> Keys {
        Keys {
            role: self.role,
            identity: self.key.signing_key().clone(),
            transport: self.transport,
            lost,
            new_host,
        }
    }
}

/// The last settings of the user, which a new marketplace gets again. Consent to share a
/// position is not among them: the user has to give it again.
#[derive(Default)]
pub(crate) struct LastSettings {
    pub(crate) position: Option<GeoPoint>,
    /// Whether a receiver has had no fix since that position.
    pub(crate) lacks_fix: bool,
    pub(crate) profile: Option<DriverProfile>,
    pub(crate) travel: Option<Arc<dyn TravelTime>>,
    /// The last [`NoteCommand::Card`] of a driver, or [`NoteCommand::Places`] of a rider.
    pub(crate) notes: Option<NoteCommand>,
    /// The last [`Action::HideStart`].
    pub(crate) hides_start: Option<bool>,
}

/// The state of the loop.
pub(crate) struct Engine {
    pub(crate) identity: Identity,
    pub(crate) config: MarketConfig,
    pub(crate) clock: Clock,
    pub(crate) market: Marketplace,
    pub(crate) halt: Option<Halt>,
    pub(crate) journal: Journal,
    pub(crate) mark: Option<Mark>,
    pub(crate) commits: mpsc::Sender<journal::Commit>,
    pub(crate) written: mpsc::Receiver<WriterEvent>,
    pub(crate) work: mpsc::UnboundedSender<hailmesh_market::WorkOrder>,
    pub(crate) work_done: mpsc::Receiver<Found>,
    pub(crate) queue: Queue<Queued>,
    pub(crate) erasing: Erasing,
    pub(crate) link: Link,
    /// The mail that a relay keeps for others.
    pub(crate) mail: Option<MailService>,
    /// The relays that keep mail for this node, which a new marketplace gets again.
    pub(crate) mail_relays: BTreeSet<PeerKey>,
    /// The relays that name each other as partners.
    pub(crate) relay_groups: Vec<Vec<hailmesh_wire::relays::GroupRelay>>,
    /// Connected peers and where they connect from.
    pub(crate) peers: BTreeMap<PeerKey, hailmesh_market::Origin>,
    pub(crate) connected_since: Option<Timestamp>,
    /// The last measurement of the network, which a new marketplace gets again.
    pub(crate) path: hailmesh_market::NetworkPath,
    pub(crate) topics: BTreeSet<Topic>,
    /// When the node next stores good peers.
    pub(crate) remember_at: Instant,
    /// Whether the network has to take over the marketplace's new key.
    pub(crate) key_replaced: bool,
    /// Whether to rebuild the marketplace as soon as no commit is in progress.
    pub(crate) rebuild_due: bool,
    pub(crate) seen: Observations,
    /// The clocks of other nodes.
    pub(crate) skew: ClockSkew,
    /// Findings that the user has seen and that still apply.
    pub(crate) reported: Vec<&'static str>,
    /// Since when riders do not take this driver.
    pub(crate) flawed_since: Option<Timestamp>,
    pub(crate) last: LastSettings,
    pub(crate) rule_faults: RuleFaults,
    /// The published offer of this node, as sent.
    pub(crate) offer_out: Option<Arc<[u8]>>,
    pub(crate) last_error: Option<Problem>,
    pub(crate) log: Arc<EventLog>,
    pub(crate) metrics: Metrics,
    /// How often the loop checks the clock and updates the metrics.
    pub(crate) tick: Duration,
    pub(crate) requests: mpsc::Receiver<Request>,
}

impl Engine {
    /// Runs until the node is told to end, or every handle is dropped.
    pub(crate) async fn run(mut self) -> Result<(), NodeError> {
        let mut tick = interval(self.tick);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut ending: Option<Instant> = None;
        let mut handles_gone = false;
        let mut events = Vec::with_capacity(EVENTS_PER_TURN);
        loop {
            if ending.is_some_and(|by| self.is_settled() || by <= Instant::now()) {
                break;
            }
            let timeout = self.next_timeout().unwrap_or_else(|| Instant::now() + self.tick);
            let remember_at = self.remember_at;
            // Callers wait for a rebuild, which would refuse them although the store works.
            let takes_requests = !handles_gone && !self.is_rebuilding();
            tokio::select! {
                biased;
                Some(event) = self.written.recv() => self.on_written(event).await,
                Some(result) = halting::reloaded(&mut self.halt) => {
                    self.on_reloaded(result).await;
                    self.forget_erased();
                }
                Some(Ok(erased)) = self.erasing.running.join_next() => self.on_erased(erased),
                request = self.requests.recv(), if takes_requests => {
                    handles_gone = request.is_none();
                    match request {
                        Some(Request::Shutdown) | None if ending.is_none() => {
                            ending = Some(Instant::now() + HANDSHAKE_GRACE);
                            self.begin_end().await;
                        }
                        Some(request) => self.on_request(request).await,
                        None => {}
                    }
                }
                Some((order, pow)) = self.work_done.recv() => self.input(Input::Work { order, pow }).await,
                () = sleep_until(timeout) => self.input(Input::Timeout).await,
                count = self.link.events(&mut events, EVENTS_PER_TURN) => {
                    if count == 0 {
                        self.on_network_ended().await;
                    }
                    for event in events.drain(..) {
                        self.on_network(event).await;
                    }
                }
                _ = tick.tick() => self.on_tick().await,
                () = sleep_until(remember_at) => self.remember_peers(),
            }
            self.report_rule_faults();
            if std::mem::take(&mut self.key_replaced) {
                self.follow_key().await;
            }
        }
        self.end().await;
        Ok(())
    }

    /// Carries out the effects of recovery, then the first commands of the user. While the
    /// store does not work, the node sends none of it.
    ///
    /// # Errors
    /// A value that the marketplace refuses. Other refused commands show in the status.
    pub(crate) async fn begin(&mut self, commands: Vec<Action>) -> Result<(), StartError> {
        self.erase_at_start().await;
        // A relay makes no promises, so it needs no check of the store.
        let store = if self.identity.role.is_some() { self.journal.check().await } else { Ok(()) };
        self.market.handle_input(self.clock.now(), Input::Addresses(self.link.offered()));
        self.collect().await;
        for command in commands {
            self.remember_setting(command.clone());
            match self.market.execute(self.clock.now(), command) {
                Ok(_) => {}
                Err(refusal) if refusal.kind() == RefusalKind::BadValue => {
                    return Err(refusal.into());
                }
                Err(error) => self.problem(&error.to_string(), "see `hailmesh doctor`"),
            }
            self.collect().await;
        }
        match store {
            Ok(()) => self.after_commit().await,
            Err(error) => self.halt_for(&error),
        }
        Ok(())
    }

    /// Ends the node before the loop has begun.
    pub(crate) async fn abandon(mut self) {
        self.link.shutdown().await;
    }

    fn next_timeout(&self) -> Option<Instant> {
        if self.halt.is_some() {
            return None;
        }
        let (at, _) = self.market.poll_timeout()?;
        Some(hailmesh_rt::clock::deadline(self.clock.instant_of(at)))
    }

    /// Passes an input to the marketplace and carries out the outputs.
    pub(super) async fn input(&mut self, input: Input) {
        if self.halt.is_some() {
            // While the store does not work, the node decides nothing and drops the
            // messages of peers.
            if let Input::Gossip { message, .. } = input {
                self.judge(message, hailmesh_market::Verdict::Ignore).await;
            }
            return;
        }
        self.market.handle_input(self.clock.now(), input);
        self.drain().await;
    }

    /// Takes every output in order, then carries out those that no record holds back.
    pub(super) async fn drain(&mut self) {
        self.collect().await;
        self.flush().await;
    }

    async fn collect(&mut self) {
        self.link.seek_far_cars(self.market.seeks_far_cars()).await;
        self.link.need_relays(self.market.relay_needs()).await;
        self.report_refusals();
        while let Some(output) = self.market.poll_output() {
            match output {
                Output::Persist(records) => {
                    if records.iter().any(|record| matches!(record, Record::Bound(_) | Record::Peer { .. })) {
                        self.remember_soon();
                    }
                    for ride in records.iter().filter_map(|record| self.market.ride_changed_by(record)) {
                        self.log.changed_rides.add(ride);
                    }
                    self.queue.push_batch(records);
                }
                Output::Judge { message, verdict } => self.judge(message, verdict).await,
                output => self.queue.push(Queued::Output(output)),
            }
        }
    }

    /// Carries out the effects that are free, and starts a commit for the others.
    pub(super) async fn flush(&mut self) {
        self.release().await;
        if let Some(commit) = self.queue.begin_commit() {
            // There is only one commit at a time, so the channel has room. If the writer
            // has ended, the store is gone.
            if self.commits.try_send(commit).is_err() {
                let detail = "the writer has ended".to_owned();
                let what = self.journal.store().kind().to_owned();
                self.halt_for(&hailmesh_store::Error::Unavailable { what, detail });
                self.release().await;
            }
        }
    }

    /// Carries out the effects that waited for the last commit, then continues.
    async fn after_commit(&mut self) {
        self.release().await;
        self.journal.reach(FailPoint::AfterSend);
        self.flush().await;
    }

    async fn release(&mut self) {
        while let Some(effect) = self.queue.pop() {
            match effect {
                Queued::Output(output) => self.perform(output).await,
                Queued::Reply(reply) => reply(None),
            }
        }
    }

    async fn on_written(&mut self, event: WriterEvent) {
        let result = match event {
            WriterEvent::Commit(result, took) => {
                self.metrics.commit(took, result.is_ok());
                result
            }
            // A current ride goes on as long as the store can hold it; only new ones are
            // refused.
            WriterEvent::Full(error) => {
                let idle = self.halt.is_none() && !self.queue.is_committing() && self.identity.role.is_some();
                if !idle || self.snapshot().open_rides > 0 {
                    return;
                }
                Err(error)
            }
            WriterEvent::Lost(error) => Err(error),
        };
        match result {
            Ok(()) => {
                self.queue.committed();
                self.after_commit().await;
                self.rebuild_when_due();
            }
            Err(error) => {
                self.halt_for(&error);
                self.release().await;
            }
        }
    }

    /// Carries out an effect. No other function does.
    async fn perform(&mut self, output: Output) {
        match output {
            Output::Publish { topic, bytes } => {
                match AnyStatement::decode(bytes.to_vec()) {
                    Ok(AnyStatement::DriverOffer(offer)) => {
                        self.offer_out = offer.body().live.is_some().then(|| Arc::clone(&bytes));
                    }
                    Ok(AnyStatement::RiderOffer(offer)) => {
                        self.offer_out = offer.body().live.is_some().then(|| Arc::clone(&bytes));
                    }
                    _ => {}
                }
                self.link.send(net::Command::Publish { topic, data: bytes.to_vec() }).await;
            }
            Output::Send { ask, peer, addrs, frame } => {
                self.link.ask(ask, peer, translate::hints(&addrs), frame).await;
            }
            Output::Reply { exchange, frame } => self.link.reply(exchange, frame).await,
            Output::Subscribe(topic) => {
                self.topics.insert(topic.clone());
                self.link.send(net::Command::Subscribe(topic)).await;
            }
            Output::Unsubscribe(topic) => {
                self.topics.remove(&topic);
                self.link.send(net::Command::Unsubscribe(topic)).await;
            }
            Output::Dial { peer, addrs } => {
                self.link.send(net::Command::Reach { peer, addrs: translate::hints(&addrs) }).await;
            }
            Output::Score { peer, score } => {
                self.link.send(net::Command::SetScore { peer, score: f64::from(score) }).await;
            }
            Output::Work(order) => {
                if self.work.send(order).is_err() {
                    tracing::warn!("the worker for proofs of work has ended");
                }
            }
            Output::Notify(update) => self.notify(update),
            // These outputs were handled before.
            Output::Persist(_) | Output::Judge { .. } => {}
        }
    }

    pub(super) async fn judge(
        &mut self,
        message: hailmesh_market::MessageRef,
        verdict: hailmesh_market::Verdict,
    ) {
        self.metrics.verdict(verdict);
        let (message, verdict) = (translate::token(message), translate::verdict(verdict));
        self.link.tap(net::Tapped::Judged { id: message.id, verdict });
        self.link.send(net::Command::Judge { message, verdict }).await;
    }

    fn notify(&mut self, update: Update) {
        let now = self.clock.now();
        let view = update.ride().and_then(|ride| self.market.ride(ride, now));
        match &update {
            Update::Ride { ride, role, state, reason } => {
                let reason = reason.as_ref().map_or_default(ToString::to_string);
                tracing::info!(%ride, role = role.name(), %state, reason, "ride");
                let firm = view.as_ref().filter(|_| *state == RideState::Firm);
                self.metrics.ride(*role, *state, firm.and_then(|view| view.settle_ms));
            }
            Update::Asked { ride, .. } => tracing::info!(%ride, "a rider requests a ride: accept or decline"),
            Update::FareDisputed { ride, .. } => tracing::info!(%ride, "the final fare needs consent"),
            Update::OfferPublished { role, seq } => {
                tracing::debug!(role = role.name(), seq, "offer published")
            }
            Update::OfferWithdrawn { role } => tracing::info!(role = role.name(), "offer withdrawn"),
            Update::Evidence { accused, kind } => tracing::warn!(?accused, kind, "evidence of fraud"),
            Update::Cloned { .. } => {
                let hint = "stop every other copy of this home, then restart this node: it replaces its key";
                self.problem("this home was copied or rolled back: its key signs nothing any more", hint);
            }
            Update::KeyReplaced { key } => tracing::info!(?key, "new shift key"),
            Update::Seen { ride } => tracing::trace!(%ride, "the other side has told something new"),
            Update::BoardingRefused { ride, .. } => tracing::warn!(%ride, "boarding was refused"),
            notice => notice.message().into_iter().for_each(|message| tracing::info!("{}", message.text)),
        }
        self.key_replaced |= matches!(update, Update::KeyReplaced { .. });
        let event = NodeEvent::Market(update);
        self.link.city().into_iter().for_each(|city| city.observe_event(&event, view.as_ref()));
        self.log.push_of(now, event, view);
    }

    async fn on_request(&mut self, request: Request) {
        // The first request after sleep may come before the next tick.
        self.follow_clock().await;
        match request {
            Request::Execute(action, reply) => self.execute(*action, reply).await,
            Request::Read(reading) => self.read(reading).await,
            Request::EraseContacts(rides, reply) => self.erase(rides, Some(reply)),
            Request::WriteOrders(writes, reply) => self.write_orders(writes, reply).await,
            Request::Dial(addr) => self.link.send(net::Command::Dial { addr }).await,
            Request::ExemptDesk(desk) => self.link.exempt_desk(desk).await,
            Request::Reconnect => self.reconnect().await,
            Request::Travel(travel) => {
                self.market.set_travel_time(Arc::clone(&travel));
                self.last.travel = Some(travel);
                if self.halt.is_none() {
                    self.drain().await;
                }
            }
            Request::Shutdown => {}
        }
    }

    /// A refused action changes nothing, but it waits for its turn, so that answers keep the order of the
    /// actions.
    async fn execute(&mut self, action: Action, reply: oneshot::Sender<Result<Response, NodeError>>) {
        if self.halt.is_some() {
            // The caller may be gone, here and below: then the answer is dropped.
            let _ = reply.send(Err(Refusal::StoreUnavailable.into()));
            return;
        }
        if matches!(action, Action::Move(point) if point.0.lat_e7() == 0 && point.0.lon_e7() == 0) {
            let _ = reply.send(Err(Refusal::PositionWithoutFix.into()));
            return;
        }
        let result = self.market.execute(self.clock.now(), action.clone());
        self.link.city().into_iter().for_each(|city| city.observe_action(&action, &result));
        match action {
            Action::Note(note @ (NoteCommand::Card(_) | NoteCommand::Places(..))) => {
                self.last.notes = Some(note)
            }
            action if result.is_ok() => self.remember_setting(action),
            _ => {}
        }
        self.collect().await;
        self.queue.push(Queued::Reply(Box::new(move |failure| {
            let _ = reply.send(failure.map_or(result.map_err(NodeError::from), Err));
        })));
        self.flush().await;
    }

    /// Orders share the commits of the marketplace's records, so a failure halts the node like theirs.
    async fn write_orders(&mut self, writes: Vec<OrderWrite>, reply: oneshot::Sender<Result<(), NodeError>>) {
        let answer = move |failure: Option<NodeError>| drop(reply.send(failure.map_or(Ok(()), Err)));
        if let Some(halt) = &self.halt {
            return answer(Some(halt.error()));
        }
        self.queue.push_orders(writes);
        self.queue.push(Queued::Reply(Box::new(answer)));
        self.flush().await;
    }

    fn remember_setting(&mut self, command: Action) {
        match command {
            Action::Move(point) => {
                self.last.position = Some(*point.expose());
                self.last.lacks_fix = false;
            }
            Action::LosePosition => self.last.lacks_fix = true,
            Action::HideStart(hides) => self.last.hides_start = Some(hides),
            Action::GoOnline(profile) => self.last.profile = Some(profile),
            Action::GoOffline | Action::Shutdown => self.last.profile = None,
            _ => {}
        }
    }

    async fn on_tick(&mut self) {
        self.follow_clock().await;
        self.erase_when_due();
        self.mail.iter().for_each(|mail| mail.expire(self.clock.now()));
        if self.link.city().is_none() && hailmesh_rt::fd_limit::none_left() {
            self.on_lack_of_files();
        }
        let (now, snapshot) = (self.clock.now(), self.snapshot());
        let mut urgent = diagnostics::urgent(&self.seen, &self.skew, now);
        let flaw = self.market.own_flaw(now);
        self.flawed_since = flaw.map(|_| self.flawed_since.unwrap_or(now));
        let lasted_ms = self.flawed_since.map_or(0, |since| now.millis_since(since));
        urgent.extend(diagnostics::urgent_flaw(flaw, &snapshot, lasted_ms));
        for found in &urgent {
            if !self.reported.contains(&found.name) {
                self.problem(&found.what, &found.hint);
            }
        }
        self.reported = urgent.iter().map(|found| found.name).collect();
        self.metrics.observe(&snapshot, self.halt.is_some(), self.clock.uptime());
        self.metrics.outside_peers(self.peers.len() - usize::from(self.is_desk_connected()));
        #[cfg(test)]
        if self.journal.faults.network.swap(false, std::sync::atomic::Ordering::SeqCst) {
            self.link.shutdown().await;
        }
        self.link.retry(self.clock.now());
        if self.link.is_down() {
            self.on_network_ended().await;
        }
    }

    /// Logs a problem and reports it to the user; a lasting one is repeated only now and
    /// then.
    pub(super) fn problem(&mut self, what: &str, hint: &str) {
        let at = self.clock.now();
        let same = |last: &&Problem| last.what == what && at.millis_since(last.at) < PROBLEM_REPEAT_MS;
        if self.last_error.as_ref().filter(same).is_some() {
            return;
        }
        tracing::warn!(hint, "{what}");
        let problem = Problem { at, what: what.to_owned(), hint: hint.to_owned() };
        self.last_error = Some(problem.clone());
        let event = NodeEvent::Problem(problem);
        self.link.city().into_iter().for_each(|city| city.observe_event(&event, None));
        self.log.push(at, event);
    }

    /// Tells the marketplace that an exchange failed.
    pub(super) async fn send_failed(&mut self, ask: OutboundId, peer: PeerKey) {
        self.input(Input::SendFailed { ask, peer }).await;
    }

    async fn begin_end(&mut self) {
        tracing::info!("shutting down");
        if self.halt.is_none() {
            // It fails only if the marketplace has been shut down before.
            let _ = self.market.execute(self.clock.now(), Action::Shutdown);
            self.last.profile = None;
            self.drain().await;
        }
    }

    /// Whether no handshake and no mail is in progress that a few more seconds could finish.
    fn is_settled(&self) -> bool {
        if self.halt.is_some() {
            return true;
        }
        let bound = matches!(self.snapshot().state, SideState::Held | SideState::Committed);
        !bound && self.queue.is_empty() && !self.market.is_exchanging_mail()
    }

    async fn end(mut self) {
        if self.link.published() {
            hailmesh_rt::time::sleep(FLUSH_GRACE).await;
        }
        let good = self.link.good_peers().await;
        write_peers(self.journal.clone(), good).await;
        self.link.shutdown().await;
        // The writer ends first, so that no commit is in progress when the store closes.
        drop(self.commits);
        while self.written.recv().await.is_some() {}
        self.erasing.running.shutdown().await;
        self.journal.store().close().await;
        tracing::info!("stopped");
    }

    /// Stores good peers soon.
    pub(super) fn remember_soon(&mut self) {
        self.remember_at = self.remember_at.min(Instant::now() + PEER_SAVE_DELAY);
    }

    fn remember_peers(&mut self) {
        self.remember_at = Instant::now() + PEER_SAVE_INTERVAL;
        let (journal, link) = (self.journal.clone(), self.link.handle());
        hailmesh_rt::spawn(async move {
            let good = link.good_peers().await;
            write_peers(journal, good).await;
        });
    }
}

async fn write_peers(journal: Journal, good: Vec<(PeerKey, net::Multiaddr)>) {
    // The store ranks the last one highest, while the network gives the best first.
    let peers: Vec<(PeerKey, String)> =
        good.into_iter().rev().map(|(key, addr)| (key, addr.to_string())).collect();
    if let Err(error) = journal.store().remember_peers(&peers).await {
        tracing::warn!(%error, "storing the peers failed");
    }
}
