//! The main loop: it passes every input to the marketplace and carries out the outputs.
//!
//! The loop takes no decisions. The marketplace does, and the simulator and the model
//! checker run the same marketplace. After *every* input the loop moves its outputs into
//! the [`Queue`], which holds back everything behind a batch of records until the batch is
//! durable. Only verdicts on gossip may overtake, because they promise nothing.

mod clock_steps;
mod erasing;
pub(crate) mod fail_point;
pub(crate) mod fleet;
mod guarded_rules;
mod halting;
pub(crate) mod journal;
mod link;
mod mail;
mod network;
pub(crate) mod proof_of_work;
pub(crate) mod queue;
mod reading;
mod reporting;
mod translate;
mod upkeep;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hailmesh_market::codes::{Refusal, RefusalKind};
use hailmesh_market::coop::Ineligibility;
use hailmesh_market::journal::RideName;
use hailmesh_market::matching::TravelTime;
use hailmesh_market::{
    Action, Config as MarketConfig, DriverProfile, Input, Keys, Marketplace, NoteCommand, OutboundId, Output,
    Record, Response, Role, SideState,
};
use hailmesh_net as net;
use hailmesh_rt::time::{Duration, Instant, sleep_until};
use hailmesh_store::orders::OrderWrite;
use hailmesh_types::{GeoPoint, PeerKey, PublicKey, Timestamp};
use hailmesh_wire::{AnyStatement, Topic};
use prometheus_client::registry::Registry;
use tokio::sync::{mpsc, oneshot};

use crate::clock::Clock;
use crate::error::{NodeError, StartError};
use crate::events::{EventLog, NodeEvent, Watcher};
use crate::home_types::Mark;
use crate::keys::IdentityKey;
use crate::status::clock_skew::ClockSkew;
use crate::status::metrics::Metrics;
use crate::status::{Observations, Problem};
use fail_point::FailPoint;
use fleet::{Eviction, Hub, ToCar, ToHub};
use journal::{Journal, Writer, WriterEvent};
use proof_of_work::Worker;
use queue::Queue;

pub(crate) use erasing::Erasing;
pub(crate) use guarded_rules::RuleFaults;
use halting::Halt;
pub(crate) use link::Link;
pub(crate) use mail::MailService;
pub use reading::CarStatus;
pub(crate) use reading::{EngineStatus, Lookup};
pub(crate) use upkeep::Upkeep;

/// Maximum number of events of the network in one turn.
const EVENTS_PER_TURN: usize = 64;
/// The least time between two rounds of upkeep.
pub(crate) const TICK_INTERVAL: Duration = Duration::from_secs(1);
/// The same on battery.
pub(crate) const BATTERY_TICK_INTERVAL: Duration = Duration::from_secs(10);
/// How soon the node stores good peers after any has connected.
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
    Watch(Arc<dyn Watcher>),
    OfCar(Box<ToHub>),
    OfFleet(Box<ToCar>),
    Shutdown,
}

/// The running service.
#[derive(Debug, Clone)]
pub(crate) struct Current {
    pub(crate) handle: net::Handle,
    pub(crate) registry: Arc<Registry>,
}

/// Who waits for the answer of an exchange.
enum Asker {
    Market(OutboundId),
    /// The mail of a fleet's cars.
    Post(oneshot::Sender<Vec<u8>>),
}

/// What ends the loop's wait.
enum Turn {
    Written(WriterEvent),
    Reloaded(Result<Vec<Record>, hailmesh_store::Error>),
    Erased(erasing::Erased),
    Request(Option<Request>),
    Work(proof_of_work::Found),
    Timeout,
    /// None when the service has ended.
    Network(Option<()>),
    Offers,
    Upkeep,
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
    pub(crate) config: Arc<MarketConfig>,
    pub(crate) clock: Clock,
    pub(crate) market: Marketplace,
    pub(crate) halt: Option<Halt>,
    pub(crate) journal: Journal,
    pub(crate) mark: Option<Mark>,
    pub(crate) writer: Writer,
    pub(crate) worker: Worker,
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
    pub(crate) upkeep: Upkeep,
    /// What a fleet's own node does for its cars.
    pub(crate) hub: Option<Box<Hub>>,
    pub(crate) eviction: Eviction,
    pub(crate) watcher: Option<Arc<dyn Watcher>>,
    /// The verdict on the last message of gossip.
    pub(crate) last_verdict: Option<hailmesh_market::Verdict>,
    /// The revocations, the unknown issuer and the flaw of which the account has been told.
    pub(crate) coop_news: (Vec<Arc<[u8]>>, Option<PublicKey>, Option<Ineligibility>),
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
    pub(crate) requests: mpsc::Receiver<Request>,
}

impl Engine {
    /// Runs until the node is told to end, or every handle is dropped.
    pub(crate) async fn run(mut self: Box<Self>) -> Result<(), NodeError> {
        let mut ending: Option<Instant> = None;
        let mut handles_gone = false;
        let mut events = Vec::new();
        while !ending.is_some_and(|by| self.is_settled() || by <= Instant::now()) {
            let timeout = self.next_timeout().into_iter().chain(ending).min();
            let next_offers = self.hub.as_ref().and_then(|hub| hub.next_turn);
            // Callers wait for a rebuild, which would refuse them although the store works.
            let takes_requests = !handles_gone && !self.is_rebuilding();
            let turn = tokio::select! {
                biased;
                event = self.writer.next() => Turn::Written(event),
                Some(result) = halting::reloaded(&mut self.halt) => Turn::Reloaded(result),
                Some(Ok(erased)) = self.erasing.running.join_next() => Turn::Erased(erased),
                () = until(next_offers) => Turn::Offers,
                request = self.requests.recv(), if takes_requests => Turn::Request(request),
                Some(found) = self.worker.next() => Turn::Work(found),
                () = until(timeout) => Turn::Timeout,
                is_running = self.link.events(&mut events, EVENTS_PER_TURN) => Turn::Network(is_running),
                () = until(self.upkeep.due_at) => Turn::Upkeep,
            };
            let turn = match turn {
                Turn::Request(request @ (Some(Request::Shutdown) | None)) => {
                    handles_gone = request.is_none();
                    let is_first = ending.is_none();
                    ending.get_or_insert(Instant::now() + HANDSHAKE_GRACE);
                    Turn::Request(is_first.then_some(Request::Shutdown))
                }
                turn => turn,
            };
            // Boxed, so that a node that waits holds no room for its largest turn.
            Box::pin(self.take_turn(turn, std::mem::take(&mut events))).await;
        }
        Box::pin(self.end()).await;
        Ok(())
    }

    async fn take_turn(&mut self, turn: Turn, events: Vec<net::Event>) {
        // The machine may have slept since the last turn.
        self.follow_clock().await;
        match turn {
            Turn::Written(event) => self.on_written(event).await,
            Turn::Reloaded(result) => {
                Box::pin(self.on_reloaded(result)).await;
                self.forget_erased();
            }
            Turn::Erased(erased) => self.on_erased(erased),
            Turn::Request(Some(request)) => self.on_request(request).await,
            Turn::Work((order, pow)) => self.input(Input::Work { order, pow }).await,
            Turn::Timeout => self.input(Input::Timeout).await,
            Turn::Network(None) => self.on_network_ended().await,
            Turn::Network(Some(())) => {
                self.follow_uplink().await;
                for event in events {
                    self.on_network(event).await;
                }
            }
            Turn::Offers => self.publish_due_offers().await,
            Turn::Request(None) | Turn::Upkeep => {}
        }
        self.report_rule_faults();
        if std::mem::take(&mut self.key_replaced) {
            self.follow_key().await;
        }
        if self.upkeep.note_input() {
            self.keep_up().await;
        }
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
        self.admit_cars();
        if store.is_ok() {
            self.follow_uplink().await;
        }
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
    pub(crate) async fn abandon(mut self: Box<Self>) {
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
        self.link.need_relays(self.relay_needs()).await;
        self.report_refusals();
        while let Some(output) = self.market.poll_output() {
            match output {
                Output::Persist(records) => {
                    if records.iter().any(|record| matches!(record, Record::Bound(_) | Record::Peer { .. })) {
                        self.remember_within(PEER_SAVE_DELAY);
                    }
                    for record in &records {
                        self.market
                            .ride_changed_by(record)
                            .into_iter()
                            .for_each(|ride| self.note_change(ride));
                    }
                    self.hub.iter().for_each(|hub| {
                        hub.pass_evidence(&records, || Topic::evidence(&self.config.network))
                    });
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
            self.writer.commit(self.journal.clone(), commit);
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
                self.link.ask(Asker::Market(ask), peer, translate::hints(&addrs), frame).await;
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
            Output::Work(order) => self.worker.begin(order),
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
        self.last_verdict = Some(verdict);
        // The network knows nothing of what a fleet's node and its cars pass to each other.
        if self.link.car.is_some() || self.hub.as_ref().is_some_and(|hub| hub.key == message.source) {
            return;
        }
        self.metrics.verdict(verdict);
        let (message, verdict) = (translate::token(message), translate::verdict(verdict));
        self.link.tap(net::Tapped::Judged { id: message.id, verdict });
        self.link.send(net::Command::Judge { message, verdict }).await;
    }

    async fn on_request(&mut self, request: Request) {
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
            Request::Watch(watcher) => self.watch(watcher),
            Request::OfCar(request) => Box::pin(self.on_car(*request)).await,
            Request::OfFleet(news) => Box::pin(self.on_fleet(*news)).await,
            Request::Shutdown => self.begin_end().await,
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
        let mut result = self.market.execute(self.clock.now(), action.clone());
        if let (Err(Refusal::UnknownRide { ride }), Some(_)) = (&result, &self.link.car) {
            if let Err(error) = Box::pin(self.reload(RideName::Id(*ride))).await {
                return drop(reply.send(Err(error)));
            }
            result = self.market.execute(self.clock.now(), action.clone());
        }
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
        self.report(at, NodeEvent::Problem(problem), None);
    }

    /// Tells the marketplace that an exchange failed.
    pub(super) async fn send_failed(&mut self, ask: OutboundId, peer: PeerKey) {
        self.input(Input::SendFailed { ask, peer }).await;
    }

    async fn begin_end(&mut self) {
        if self.link.car.is_none() {
            tracing::info!("shutting down");
        }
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
        let has_offers = self.hub.as_ref().is_some_and(|hub| hub.next_turn.is_some());
        !bound && !has_offers && self.queue.is_empty() && !self.market.is_exchanging_mail()
    }

    async fn end(&mut self) {
        if self.link.published() {
            hailmesh_rt::time::sleep(FLUSH_GRACE).await;
        }
        let is_car = self.link.car.is_some();
        if !is_car {
            write_peers(self.journal.clone(), self.link.handle()).await;
        }
        self.link.shutdown().await;
        // No commit may be in progress when the store closes.
        self.writer.finish().await;
        self.erasing.running.shutdown().await;
        self.journal.store().close().await;
        if !is_car {
            tracing::info!("stopped");
        }
    }
}

/// Waits until a time, or for ever.
async fn until(time: Option<Instant>) {
    match time {
        Some(time) => sleep_until(time).await,
        None => std::future::pending().await,
    }
}

async fn write_peers(journal: Journal, network: net::Handle) {
    // The store ranks the last one highest, while the network gives the best first.
    let good = network.good_peers().await.into_iter().rev();
    let peers: Vec<(PeerKey, String)> = good.map(|(key, addr)| (key, addr.to_string())).collect();
    if let Err(error) = journal.store().remember_peers(&peers).await {
        tracing::warn!(%error, "storing the peers failed");
    }
}
