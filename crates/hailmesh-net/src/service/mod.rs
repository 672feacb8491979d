//! The task that owns the swarm.

mod areas;
mod behaviour;
mod connections;
pub mod detached;
mod dialling;
mod foreign_peers;
mod handle;
mod liveness;
mod neighbours;
mod own_relays;
mod partners;
mod peer_exchange;
mod pruning;
mod relays;
mod swarm_events;
mod topics;
mod web;

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::net::SocketAddr;

use futures::StreamExt;
use futures::future::BoxFuture;
use hailmesh_rt::JoinHandle;
use hailmesh_rt::time::{Duration, Instant, sleep_until, timeout_at};
use hailmesh_types::PeerKey;
use hailmesh_wire::relays::RelayNeeds;
use hailmesh_wire::{Subject, Topic};
use libp2p::core::transport::ListenerId;
use libp2p::gossipsub::{MessageId, TopicHash};
use libp2p::identity::Keypair;
use libp2p::ping;
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::swarm::{ConnectionId, Swarm, SwarmEvent};
use libp2p::{Multiaddr, PeerId, TransportError};
use prometheus_client::registry::Registry;
use tokio::sync::{OwnedSemaphorePermit, mpsc, oneshot, watch};

use crate::activity::Activity;
use crate::address::unproven::UnprovenDials;
use crate::address::{self, Scope, TransportKind};
use crate::address::{peer_id, peer_key};
use crate::config::Config;
use crate::discovery::Discovery;
use crate::discovery::partners::{Group, PartnerLists};
use crate::discovery::peer_exchange::Partner;
use crate::error::{Error, ListenReason};
use crate::event::{Command, Event, PeerInfo, SendFailure};
use crate::exchange::{InboundRequests, OutboundExchanges, ReadyExchange};
use crate::gossip::echoes::Echoes;
use crate::gossip::held_offers::HeldOffers;
use crate::gossip::{Scores, UnsentMessages};
use crate::metrics::Metrics;
use crate::nat::circuits::Circuits;
use crate::nat::load::SharedLoad;
use crate::nat::origins::Origins;
use crate::nat::relays::Reservations;
use crate::platform::{UserNames, WEB_ONLY, listenable};
use crate::saturation::Limit;
use behaviour::Behaviour;
pub(crate) use handle::ServiceCommand;
pub use handle::{Closed, Events, Handle, NotTaken};

/// Maximum number of commands in one turn of the loop.
const COMMANDS_PER_TURN: usize = 64;
/// How long an unspecified address may take to find its interfaces.
const LISTEN_TIMEOUT: Duration = Duration::from_secs(2);
/// How long the other listeners may take after the first: the machine may lack a family.
const OTHER_LISTENERS_TIMEOUT: Duration = Duration::from_millis(250);

/// While nothing happens, the time between two ticks grows to this part of the quiet time, and to the maximum.
const QUIET_TICKS: u32 = 4;
const QUIET_TICK_MAX: Duration = Duration::from_secs(15);
/// How long closing the connections may take.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(500);

/// The network service of a node.
#[derive(Debug)]
pub struct Service;

/// A running service: how to command it, what happens, and the task itself.
pub type Started = (Handle, Events, JoinHandle<()>);

impl Service {
    /// Starts the service on the current tokio runtime with the identity of `secret`, the
    /// 32-byte Ed25519 seed, and returns when every listen address is bound. Metrics go
    /// into `registry`, under `net` and `libp2p`.
    ///
    /// The task ends after [`Handle::shutdown`], when every handle is dropped, or when
    /// the events are.
    ///
    /// # Errors
    /// The value that is not allowed, or the address that cannot be used, with the reason.
    pub fn start<'a>(
        config: Config,
        secret: &'a [u8; 32],
        registry: Option<&'a mut Registry>,
    ) -> BoxFuture<'a, Result<Started, Error>> {
        // Boxed, so that the crates that start services do not compile libp2p's part of it again.
        Box::pin(Self::start_here(config, secret, registry))
    }

    async fn start_here(
        config: Config,
        secret: &[u8; 32],
        registry: Option<&mut Registry>,
    ) -> Result<Started, Error> {
        config.validate()?;
        let config = Config { listen: listenable(&config.listen)?, ..config };
        // libp2p erases its copy.
        let mut copy = *secret;
        let keypair =
            Keypair::ed25519_from_bytes(&mut copy).map_err(|error| Error::Build(error.to_string()))?;
        let mut registry = registry;
        let metrics = Metrics::new(registry.as_deref_mut());
        let names = UserNames::new(&config.bootstrap);
        let served = SharedLoad::new(&config.limits);
        let activity = Activity::default();
        let (swarm, browsers, circuits) =
            behaviour::swarm(&config, &keypair, &metrics, &served, &activity, registry, names.clone())
                .map_err(Error::Build)?;
        let local_peer = *swarm.local_peer_id();
        let local =
            peer_key(&local_peer).ok_or_else(|| Error::Build("not an Ed25519 identity".to_owned()))?;
        let (commands, inbox) = mpsc::channel(config.limits.commands);
        let (outbox, events) = mpsc::channel(config.limits.events);
        let (reach, reached) = watch::channel(OwnAddresses::default());
        let handle = Handle::new(local, &config, commands, reached, Some(browsers), &metrics);
        let now = Instant::now();
        let memory = config.listen.iter().any(|addr| address::carrier(addr) == Some(TransportKind::Memory));
        let mut running = EventLoop {
            swarm,
            memory,
            local_peer,
            protocol_version: behaviour::protocol_version(&config),
            topics: BTreeMap::new(),
            unsent: UnsentMessages::new(&config.limits),
            held_offers: HeldOffers::default(),
            echoes: Echoes::default(),
            scores: Scores::default(),
            asks: OutboundExchanges::new(&config.limits),
            requests: InboundRequests::default(),
            discovery: Discovery::new(&config, local_peer, memory, now),
            unproven: UnprovenDials::default(),
            names,
            peers: BTreeMap::new(),
            metrics,
            backlog: VecDeque::new(),
            outbox,
            reach,
            is_dialled: false,
            is_relay_due: false,
            reserves_at_bootstrap: config.listen.is_empty(),
            reservations: Reservations::default(),
            served,
            circuits,
            activity,
            path: None,
            search: Default::default(),
            partners: BTreeMap::new(),
            partner_lists: PartnerLists::new(&config.bootstrap, &config.stored_relays),
            relay_groups: Vec::new(),
            relay_needs: RelayNeeds::default(),
            relay_dials: HashMap::new(),
            origins: Origins::new(secret),
            locating: Vec::new(),
            listener_ids: Vec::new(),
            leaving: Vec::new(),
            next_tick: now,
            active_at: now,
            peers_wanted_at: now + dialling::PEER_REQUEST_INTERVAL / 5,
            has_moved: false,
            config,
        };
        running.listen().await?;
        if running.config.follows_partners() {
            running.regroup_relays(now);
        }
        let task = hailmesh_rt::spawn(running.run(inbox));
        Ok((handle, Events::new(events), task))
    }
}

/// A connected peer.
pub(crate) struct Peer {
    pub(crate) since: Instant,
    pub(crate) inbound: bool,
    pub(crate) agent: Option<String>,
    /// The remote ends, by connection.
    pub(crate) links: BTreeMap<ConnectionId, Multiaddr>,
    /// When the newest connection was made.
    pub(crate) newest: Instant,
    replacement: Option<connections::PendingReplacement>,
    liveness: liveness::Liveness,
    /// The topics that it listens to.
    topics: BTreeSet<Subject>,
    /// Whether it says that it passes connections on.
    pub(crate) is_relay: bool,
    keeps_mail: bool,
    /// The addresses that it has announced, if it keeps mail.
    relay_addrs: Vec<Multiaddr>,
    pub(crate) announced: web::AnnouncedAddresses,
    /// When the last frame passed, and whether that has left a request or a ride open.
    pub(crate) used: Instant,
    has_business: bool,
    lists: peer_exchange::PeerLists,
}

/// How others reach this node.
#[derive(Debug, Clone, Default)]
pub(crate) struct OwnAddresses {
    /// The addresses that this node listens on.
    pub(crate) listeners: Vec<Multiaddr>,
    /// Those behind relays.
    pub(crate) relayed: Vec<Multiaddr>,
    /// Whether others can dial it at a public address.
    pub(crate) is_dialled: bool,
    /// Whether this node's router takes another port for every peer.
    pub(crate) is_port_new_for_each: bool,
}

/// The running service.
pub(crate) struct EventLoop {
    pub(crate) swarm: Swarm<Behaviour>,
    pub(crate) config: Config,
    pub(crate) memory: bool,
    pub(crate) local_peer: PeerId,
    pub(crate) protocol_version: String,
    pub(crate) topics: BTreeMap<Topic, TopicHash>,
    pub(crate) unsent: UnsentMessages,
    held_offers: HeldOffers,
    echoes: Echoes,
    pub(crate) scores: Scores,
    pub(crate) asks: OutboundExchanges,
    pub(crate) requests: InboundRequests,
    pub(crate) discovery: Discovery,
    pub(crate) unproven: UnprovenDials,
    names: UserNames,
    pub(crate) peers: BTreeMap<PeerId, Peer>,
    pub(crate) metrics: Metrics,
    /// Events that do not fit into the node's queue. If there are more than the queue can
    /// hold, the service stops reading from the network, so that only commands can add
    /// events.
    pub(crate) backlog: VecDeque<Event>,
    outbox: mpsc::Sender<Event>,
    pub(crate) reach: watch::Sender<OwnAddresses>,
    /// Whether others can dial this node at a public address.
    pub(crate) is_dialled: bool,
    /// Whether this node can be dialled, and does not pass connections on yet.
    is_relay_due: bool,
    /// Whether this node reserves at its bootstrap relays, at the address that they announce.
    reserves_at_bootstrap: bool,
    pub(crate) reservations: Reservations,
    pub(crate) served: SharedLoad,
    circuits: Circuits,
    activity: Activity,
    /// The content of the last [`Event::Path`].
    path: Option<(Duration, bool)>,
    search: peer_exchange::PeerSearch,
    /// A relay's partners.
    partners: BTreeMap<PeerKey, Partner>,
    /// What a phone has heard of its relays' partners, and the groups that follow from that.
    partner_lists: PartnerLists,
    relay_groups: Vec<Group>,
    relay_needs: RelayNeeds,
    /// The dials of those relays, for which their circuits wait.
    relay_dials: HashMap<ConnectionId, OwnedSemaphorePermit>,
    pub(crate) origins: Origins,
    /// Bridges that wait to hear where a peer listens.
    pub(crate) locating: Vec<(PeerId, oneshot::Sender<SocketAddr>)>,
    /// Listeners without an address.
    pub(crate) listener_ids: Vec<ListenerId>,
    /// Peers of other networks, which are disconnected at the next tick. Until then they
    /// learn that this node is in another network.
    pub(crate) leaving: Vec<PeerId>,
    next_tick: Instant,
    /// When the last command came, or the last event other than a ping.
    active_at: Instant,
    /// When the node may be asked for more peers again.
    peers_wanted_at: Instant,
    /// Whether an address of this machine is gone.
    pub(crate) has_moved: bool,
}

impl EventLoop {
    /// Opens all listeners, and waits until each has an address.
    async fn listen(&mut self) -> Result<(), Error> {
        for addr in self.config.external.clone() {
            self.swarm.add_external_address(address::split_peer(&addr).0);
        }
        let public = self.config.external.iter().any(|addr| address::scope(addr) == Scope::Global);
        for addr in self.config.listen.clone() {
            let id = self.swarm.listen_on(addr.clone()).map_err(|error| {
                let reason = match error {
                    TransportError::MultiaddrNotSupported(_) => ListenReason::Unsupported,
                    TransportError::Other(error) => error.into(),
                };
                Error::Listen { addr, reason }
            })?;
            self.listener_ids.push(id);
        }
        let mut deadline = Instant::now() + LISTEN_TIMEOUT;
        while !self.listener_ids.is_empty() {
            let Ok(event) = timeout_at(deadline, self.swarm.select_next_some()).await else {
                if self.swarm.listeners().next().is_none() {
                    tracing::warn!("no network interface to listen on yet");
                }
                break;
            };
            if let SwarmEvent::ListenerClosed { reason: Err(error), .. } = event {
                let addr = self.config.listen.first().cloned().unwrap_or_else(Multiaddr::empty);
                return Err(Error::Listen { addr, reason: error.into() });
            }
            self.on_swarm_event(event);
            if self.swarm.listeners().next().is_some() {
                deadline = deadline.min(Instant::now() + OTHER_LISTENERS_TIMEOUT);
            }
        }
        if public || self.config.is_relay {
            self.serve();
        }
        // A fleet's cars are reached by circuits also in a private network.
        self.is_relay_due |= self.swarm.behaviour().relay.port.is_some() && !self.is_dialled;
        self.enable_relay();
        Ok(())
    }

    async fn run(mut self, mut inbox: mpsc::Receiver<ServiceCommand>) {
        let outbox = self.outbox.clone();
        let mut commands = Vec::with_capacity(COMMANDS_PER_TURN);
        let alarm = sleep_until(self.next_tick);
        tokio::pin!(alarm);
        loop {
            self.hand_over();
            let deadline = self.asks.deadline().map_or(self.next_tick, |ask| ask.min(self.next_tick));
            if alarm.deadline() != deadline {
                alarm.as_mut().reset(deadline);
            }
            let reading = self.backlog.len() <= self.config.limits.events;
            tokio::select! {
                count = inbox.recv_many(&mut commands, COMMANDS_PER_TURN) => {
                    if count == 0 {
                        break self.close().await;
                    }
                    self.note_activity();
                    let mut ended = None;
                    for command in commands.drain(..) {
                        if let Some(reply) = self.on_service_command(command) {
                            ended = Some(reply);
                        }
                    }
                    if let Some(reply) = ended {
                        self.close().await;
                        let _gone = reply.send(());
                        break;
                    }
                }
                permit = outbox.reserve(), if !self.backlog.is_empty() => match permit {
                    Ok(permit) => if let Some(event) = self.backlog.pop_front() {
                        permit.send(event);
                    },
                    Err(_) => break self.close().await,
                },
                event = self.swarm.select_next_some(), if reading => {
                    if !matches!(event, SwarmEvent::Behaviour(behaviour::BehaviourEvent::Ping(ping::Event { result: Ok(_), .. }))) {
                        self.note_activity();
                    }
                    self.on_swarm_event(event);
                }
                () = &mut alarm => self.on_time(Instant::now()),
                () = outbox.closed() => break self.close().await,
            }
        }
    }

    /// Whatever has happened may have set a deadline, so the ticks are short again.
    fn note_activity(&mut self) {
        self.active_at = Instant::now();
        self.next_tick = self.next_tick.min(self.active_at + self.config.tick);
    }

    /// Moves as many events to the node's queue as fit.
    fn hand_over(&mut self) {
        while let Some(event) = self.backlog.pop_front() {
            match self.outbox.try_send(event) {
                Ok(()) => {}
                Err(mpsc::error::TrySendError::Full(event)) => {
                    self.backlog.push_front(event);
                    break;
                }
                Err(mpsc::error::TrySendError::Closed(_)) => break,
            }
        }
        self.metrics.backlog.set(i64::try_from(self.backlog.len()).unwrap_or(i64::MAX));
    }

    pub(crate) fn emit(&mut self, event: Event) {
        if matches!(
            event,
            Event::Connected { .. } | Event::Disconnected { .. } | Event::Listening { .. } | Event::Addresses
        ) {
            self.search.wake();
        }
        self.backlog.push_back(event);
    }

    /// Closes all connections, and waits until the last data is sent.
    async fn close(&mut self) {
        for peer in self.peers.keys() {
            let _was_connected = self.swarm.disconnect_peer_id(*peer);
        }
        let deadline = Instant::now() + CLOSE_TIMEOUT;
        while !self.peers.is_empty() {
            let Ok(event) = timeout_at(deadline, self.swarm.select_next_some()).await else { break };
            if let SwarmEvent::ConnectionClosed { peer_id, num_established: 0, .. } = event {
                self.peers.remove(&peer_id);
            }
        }
    }

    /// Carries out a command. For a shutdown it returns the channel that signals the end.
    fn on_service_command(&mut self, command: ServiceCommand) -> Option<oneshot::Sender<()>> {
        match command {
            ServiceCommand::Node(command) => self.on_command(command),
            ServiceCommand::Peers(reply) => {
                let _gone = reply.send(self.peer_infos());
            }
            ServiceCommand::GoodPeers(reply) => {
                let _gone = reply.send(self.discovery.good_peers());
            }
            ServiceCommand::WebRelays(reply) => {
                let _gone = reply.send(self.web_relays());
            }
            ServiceCommand::Locate { target, circuits, tcp } => {
                let _gone = circuits.send(self.locate(&target, tcp));
            }
            ServiceCommand::WaysTo { peer, named, ways } => {
                let _gone = ways.send(self.ways_for_car(&peer, &named, Instant::now()));
            }
            ServiceCommand::ListAsDriver => {
                self.search.is_driver = true;
                self.search.wake();
            }
            ServiceCommand::SeekFarCars(seeks) => {
                self.search.lacks_car_since = seeks.then(Instant::now);
                self.search.wake();
            }
            ServiceCommand::NeedRelays(needs) => {
                self.relay_needs = needs;
                self.choose_relays(Instant::now());
                self.look_for_peers(Instant::now());
            }
            ServiceCommand::ExemptDesk(desk) => self.served.lock().desk = Some(desk),
            ServiceCommand::ReserveAtBootstrapRelays => {
                self.reserves_at_bootstrap = true;
                self.look_for_relays(Instant::now());
            }
            ServiceCommand::Shutdown(reply) => return Some(reply),
        }
        None
    }

    fn on_command(&mut self, command: Command) {
        let now = Instant::now();
        match command {
            Command::Publish { topic, data } => self.publish(topic, data, now),
            Command::Subscribe(topic) => self.subscribe(topic),
            Command::Unsubscribe(topic) => self.unsubscribe(&topic),
            Command::Judge { message, verdict } => {
                self.judge(&MessageId::new(&message.id), &peer_id(&message.source), verdict)
            }
            Command::Send { ask, peer, addrs, frame } => self.ask(ask, peer, &addrs, frame, now),
            Command::Reply { exchange, frame } => self.reply(exchange, frame),
            Command::Reach { peer, addrs } => {
                self.seek(peer, now);
                self.reach_peer(peer, &addrs, now);
            }
            // A page names some partners of its site every minute.
            Command::Dial { addr }
                if address::split_peer(&addr).1.is_some_and(|it| self.discovery.choice.is_needless(&it)) => {}
            Command::Dial { addr } => {
                self.names.add(&addr);
                let opts = self.discovery.asked(addr);
                self.dial(opts, now);
            }
            Command::Learn { peer, addrs } => {
                let peer = peer_id(&peer);
                let mut known = address::hints(&addrs, &peer, self.memory);
                known.retain(|addr| {
                    let is_public = address::scope(addr) == Scope::Global && !address::is_relayed(addr);
                    is_public && self.unproven.allows(addr, &peer, now)
                });
                self.discovery.learn(peer, &known, Scope::Global, now);
            }
            Command::Disconnect { peer } => {
                let _was_connected = self.swarm.disconnect_peer_id(peer_id(&peer));
            }
            Command::SetScore { peer, score } => {
                let peer = peer_id(&peer);
                let peers = &self.peers;
                self.scores.set(peer, score, |other| peers.contains_key(other));
                self.apply_score(&peer);
            }
        }
    }

    fn reach_peer(&mut self, key: PeerKey, named: &[Vec<u8>], now: Instant) {
        let peer = peer_id(&key);
        let addrs = self.addresses_of(&peer, named, now);
        // An earlier dial may wait for a relay that is gone.
        let opts = DialOpts::peer_id(peer).condition(PeerCondition::Disconnected);
        self.dial(opts.addresses(addrs).build(), now);
    }

    fn ask(&mut self, ask: u64, key: PeerKey, addrs: &[Vec<u8>], frame: Vec<u8>, now: Instant) {
        let peer = peer_id(&key);
        self.seek(key, now);
        let known = self.addresses_of(&peer, addrs, now);
        let begun = if peer == self.local_peer {
            Err(SendFailure::Unreachable)
        } else {
            self.asks.begin(ask, peer, known, frame, now)
        };
        match begun {
            Ok(sending) => self.send(sending),
            Err(reason) => self.send_failed(ask, key, reason),
        }
    }

    /// Gives libp2p the exchange whose turn has come, if there is one.
    fn send(&mut self, sending: Option<ReadyExchange>) {
        let Some(ReadyExchange { ticket, peer, frame, addrs }) = sending else { return };
        if let Some(state) = self.peers.get_mut(&peer) {
            let now = Instant::now();
            state.note_frame(&frame, now);
            state.liveness.expect_answer(now);
        }
        let id = self.swarm.behaviour_mut().exchange.send_request_with_addresses(&peer, frame, addrs);
        self.asks.sent(ticket, id);
    }

    pub(crate) fn reply(&mut self, exchange: u64, frame: Vec<u8>) {
        if let Some((peer, channel)) = self.requests.answer(exchange) {
            self.peers.entry(peer).and_modify(|state| state.note_frame(&frame, Instant::now()));
            // If the peer is gone, its own timeout handles that.
            let _gone = self.swarm.behaviour_mut().exchange.send_response(channel, frame);
        }
    }

    pub(crate) fn send_failed(&mut self, ask: u64, peer: PeerKey, reason: SendFailure) {
        self.metrics.failed(reason);
        if reason == SendFailure::Busy {
            self.metrics.saturation.note(Limit::Exchanges);
        }
        self.emit(Event::SendFailed { ask, peer, reason });
    }

    fn on_time(&mut self, now: Instant) {
        while let Some((ask, next)) = self.asks.expire(now) {
            if let Some(peer) = peer_key(&ask.peer) {
                self.send_failed(ask.ask, peer, SendFailure::Timeout);
            }
            self.send(next);
        }
        if now >= self.next_tick {
            let quiet = now.saturating_duration_since(self.active_at);
            self.next_tick =
                now + (quiet / QUIET_TICKS).clamp(self.config.tick, QUIET_TICK_MAX.max(self.config.tick));
            for peer in std::mem::take(&mut self.leaving) {
                let _was_connected = self.swarm.disconnect_peer_id(peer);
            }
            self.choose_relays(now);
            self.leave_relays(now);
            self.look_for_peers(now);
            self.look_for_relays(now);
            // A browser cannot dial the nodes of an area; its relay does.
            if !WEB_ONLY && !self.config.is_car() {
                self.look_around(now);
            }
            if !WEB_ONLY && !self.config.is_car_at_port() {
                self.exchange_peers(now);
            }
            self.watch_silent_peers(now);
            let is_outside = |addr: &Multiaddr| address::scope(addr) > Scope::Loopback;
            if self.has_moved && self.reach.borrow().listeners.iter().any(is_outside) {
                self.has_moved = false;
                self.emit(Event::Moved);
            }
            self.close_circuits(now);
            self.identify_lasting_circuits(now);
            self.enable_relay();
            self.prune_peers(now);
            self.swarm.behaviour_mut().gossip.keep_up(now);
            self.forward_held_offers(now);
            self.echoes.expire(now);
            self.unsent.expire(now);
        }
    }

    /// Sets the application's part of a peer's score in the router.
    pub(crate) fn apply_score(&mut self, peer: &PeerId) {
        let score = self.scores.of(peer, self.discovery.is_bootstrap(peer), &self.config.gossip.score);
        self.swarm.behaviour_mut().gossip.set_application_score(peer, score);
    }

    fn peer_infos(&self) -> Vec<PeerInfo> {
        let router = &self.swarm.behaviour().gossip;
        let infos = self.peers.iter().filter_map(|(peer, state)| {
            let (score, mesh_topics) = router.standing(peer).unwrap_or_default();
            Some(PeerInfo {
                key: peer_key(peer)?,
                addrs: state.links.values().cloned().collect(),
                connected_ms: u64::try_from(state.since.elapsed().as_millis()).unwrap_or(u64::MAX),
                inbound: state.inbound,
                mesh_topics,
                score,
                agent: state.agent.clone(),
            })
        });
        let mut infos: Vec<PeerInfo> = infos.collect();
        infos.sort_by_key(|info| info.key);
        infos
    }
}
