//! The handle of the service, and the receiver of its events.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use hailmesh_types::PeerKey;
use hailmesh_wire::Fault;
use hailmesh_wire::relays::RelayNeeds;
use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, PeerId};
use tokio::sync::{mpsc, oneshot, watch};

use super::OwnAddresses;
use crate::address::web::BridgeTarget;
use crate::address::{self, Scope, peer_id};
use crate::config::Config;
use crate::event::{Command, Event, PeerInfo};
use crate::metrics::Metrics;
use crate::platform::Browsers;
use crate::refusals::Refusals;
use crate::saturation::{Limit, Saturation};

/// The commands that the service accepts: the node's [`Command`]s, and those behind the methods of [`Handle`].
#[derive(Debug)]
pub(crate) enum ServiceCommand {
    Node(Command),
    Peers(oneshot::Sender<Vec<PeerInfo>>),
    GoodPeers(oneshot::Sender<Vec<(PeerKey, Multiaddr)>>),
    WebRelays(oneshot::Sender<Vec<(Multiaddr, Option<IpAddr>)>>),
    Locate {
        target: BridgeTarget,
        circuits: oneshot::Sender<Vec<Multiaddr>>,
        tcp: oneshot::Sender<SocketAddr>,
    },
    WaysTo {
        peer: PeerId,
        named: Vec<Vec<u8>>,
        ways: oneshot::Sender<Vec<Multiaddr>>,
    },
    ListAsDriver,
    SeekFarCars(bool),
    NeedRelays(RelayNeeds),
    ExemptDesk(PeerId),
    ReserveAtBootstrapRelays,
    Shutdown(oneshot::Sender<()>),
}

/// Controls the service. Clones are cheap; the service ends when the last one is dropped.
#[derive(Debug, Clone)]
pub struct Handle {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    local: PeerKey,
    external: Vec<Multiaddr>,
    tell_listeners: bool,
    connections_max: u32,
    commands: mpsc::Sender<ServiceCommand>,
    reach: watch::Receiver<OwnAddresses>,
    /// None without libp2p.
    browsers: Option<Browsers>,
    saturation: Saturation,
    refusals: Refusals,
}

/// The service has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the network service has ended")]
pub struct Closed;

/// A refused command, which is returned.
#[derive(Debug, thiserror::Error)]
pub enum NotTaken {
    /// The queue is full.
    #[error("the network service has too many commands waiting")]
    Full(Command),
    /// The service has ended.
    #[error("the network service has ended")]
    Closed(Command),
}

impl OwnAddresses {
    pub(super) fn offered(&self, external: &[Multiaddr], tell_listeners: bool) -> Vec<Vec<u8>> {
        address::offered(external, if tell_listeners { &self.listeners } else { &[] }, &self.relayed)
    }
}

impl Handle {
    pub(crate) fn new(
        local: PeerKey,
        config: &Config,
        commands: mpsc::Sender<ServiceCommand>,
        reach: watch::Receiver<OwnAddresses>,
        browsers: Option<Browsers>,
        metrics: &Metrics,
    ) -> Self {
        let (external, tell_listeners) = (config.external.clone(), config.tell_listeners);
        Self {
            shared: Arc::new(Shared {
                local,
                external,
                tell_listeners,
                connections_max: config.limits.connections,
                commands,
                reach,
                browsers,
                saturation: metrics.saturation.clone(),
                refusals: metrics.refusals.clone(),
            }),
        }
    }

    /// The origins of the sites of bootstrap peers and their partners, as far as they are not known to be down.
    pub async fn bootstrap_sites(&self) -> Vec<String> {
        self.bootstrap_sockets().await.iter().filter_map(address::web::origin).collect()
    }

    /// The WebSockets of those relays, each with its peer.
    pub async fn bootstrap_sockets(&self) -> Vec<Multiaddr> {
        let relays = self.ask(ServiceCommand::WebRelays).await.unwrap_or_default();
        relays.into_iter().filter(|(_, doubted)| doubted.is_none()).map(|(socket, _)| socket).collect()
    }

    /// The addresses at which a car at this fleet's port may dial a peer, from those that the peer has named (P20.3).
    pub async fn ways_to(&self, peer: &PeerKey, named: Vec<Vec<u8>>) -> Vec<Vec<u8>> {
        let ways = self.ask(|ways| ServiceCommand::WaysTo { peer: peer_id(peer), named, ways }).await;
        ways.into_iter().flatten().map(|way| way.to_vec()).collect()
    }

    /// The addresses for the offers of the cars at this fleet's port.
    #[must_use]
    pub fn addresses_of_cars(&self) -> Vec<Vec<u8>> {
        let own = self.addresses().into_iter().filter_map(|bytes| Multiaddr::try_from(bytes).ok());
        let direct = own.filter(|addr| !address::is_relayed(addr) && !address::web::is_socket(addr));
        direct.map(|addr| address::behind(&addr, peer_id(&self.shared.local)).to_vec()).collect()
    }

    /// The relays at which this node has a reservation, each with its binary address.
    #[must_use]
    pub fn reserved_relays(&self) -> Vec<(PeerKey, Vec<u8>)> {
        let reach = self.shared.reach.borrow();
        let relays = reach.relayed.iter().filter_map(address::relay);
        relays.filter_map(|(addr, relay)| Some((address::peer_key(&relay)?, addr.to_vec()))).collect()
    }

    /// Lets peers pass this node's addresses on, which a driver's offers make public anyway (P15.15).
    pub async fn list_as_driver(&self) {
        let _ended = self.shared.commands.send(ServiceCommand::ListAsDriver).await;
    }

    /// Sets whether a node without a relay connects to a driver in every cell of which it learns (P15.17).
    pub async fn seek_far_cars(&self, seeks: bool) {
        let _ended = self.shared.commands.send(ServiceCommand::SeekFarCars(seeks)).await;
    }

    /// Sets what the node's rides need of its groups of relays (P15.19).
    pub async fn need_relays(&self, needs: RelayNeeds) {
        let _ended = self.shared.commands.send(ServiceCommand::NeedRelays(needs)).await;
    }

    /// Exempts one peer, in place of an earlier one, from this relay's limits (P20.6).
    pub async fn exempt_desk(&self, desk: PeerId) {
        let _ended = self.shared.commands.send(ServiceCommand::ExemptDesk(desk)).await;
    }

    /// Takes reservations at bootstrap relays as a node without a port does, also at private addresses (P15.8).
    pub async fn reserve_at_bootstrap_relays(&self) {
        let _ended = self.shared.commands.send(ServiceCommand::ReserveAtBootstrapRelays).await;
    }

    /// The limits at which the service has refused or dropped something in the last ten minutes, by their names in the
    /// metric `net_limit_reached`.
    #[must_use]
    pub fn limits_reached(&self) -> Vec<&'static str> {
        self.shared.saturation.recent()
    }

    /// The maximum number of connections, each of which may take an open file.
    #[must_use]
    pub fn connections_max(&self) -> u32 {
        self.shared.connections_max
    }

    /// Counts that the process cannot open another file.
    pub fn note_lack_of_files(&self) {
        self.shared.saturation.note(Limit::OpenFiles);
    }

    /// Counts that a relay has refused mail.
    pub fn note_refused_mail(&self) {
        self.shared.saturation.note(Limit::Mail);
    }

    /// Notes that a relay has ignored offers beyond the rate of their peer.
    pub fn note_ignored_offers(&self) {
        self.shared.saturation.note(Limit::Offers);
    }

    /// Counts and logs a frame, a statement or an offer that the marketplace has refused.
    pub fn note_refusal(&self, what: &'static str, fault: &Fault) {
        self.shared.refusals.note(what, fault);
    }

    pub(crate) fn browsers(&self) -> std::io::Result<&Browsers> {
        self.shared.browsers.as_ref().ok_or_else(|| std::io::ErrorKind::Unsupported.into())
    }

    /// The key of this node's transport identity.
    #[must_use]
    pub fn local_peer(&self) -> PeerKey {
        self.shared.local
    }

    /// Sends a command, and waits while the queue is full.
    ///
    /// # Errors
    /// [`Closed`] when the service has ended.
    pub async fn send(&self, command: Command) -> Result<(), Closed> {
        self.shared.commands.send(ServiceCommand::Node(command)).await.map_err(|_| Closed)
    }

    /// Sends a command if the queue has room.
    ///
    /// # Errors
    /// The command, when the queue is full or the service has ended.
    pub fn try_send(&self, command: Command) -> Result<(), NotTaken> {
        self.shared.commands.try_send(ServiceCommand::Node(command)).map_err(|error| match error {
            mpsc::error::TrySendError::Full(ServiceCommand::Node(command)) => NotTaken::Full(command),
            mpsc::error::TrySendError::Closed(ServiceCommand::Node(command)) => NotTaken::Closed(command),
            _ => unreachable!("a command was sent"),
        })
    }

    /// The addresses on which this node listens now, one for each interface.
    #[must_use]
    pub fn listeners(&self) -> Vec<Multiaddr> {
        self.shared.reach.borrow().listeners.clone()
    }

    /// The addresses of this node behind relays: `/ip4/…/p2p/<relay>/p2p-circuit`.
    #[must_use]
    pub fn relayed(&self) -> Vec<Multiaddr> {
        self.shared.reach.borrow().relayed.clone()
    }

    /// Whether others can dial this node at a public address: the configuration says so, or a stranger
    /// has done it.
    #[must_use]
    pub fn is_dialled(&self) -> bool {
        self.shared.reach.borrow().is_dialled
    }

    /// Whether this node's router takes another port for every peer. Then many connections with others
    /// behind routers stay on a relay.
    #[must_use]
    pub fn is_port_new_for_each(&self) -> bool {
        self.shared.reach.borrow().is_port_new_for_each
    }

    /// The addresses for offers: at most 3 of at most 80 bytes each, binary, without the
    /// peer; configured ones first, then those with the widest range and those behind relays,
    /// loopback only when there is nothing else; only configured ones and relays without
    /// [`crate::Config::tell_listeners`].
    #[must_use]
    pub fn addresses(&self) -> Vec<Vec<u8>> {
        self.shared.reach.borrow().offered(&self.shared.external, self.shared.tell_listeners)
    }

    /// Where a newcomer enters the network, each address with its peer: this node, if the address works
    /// from everywhere, and its relays; without either, what this node has.
    #[must_use]
    pub fn entrances(&self) -> Vec<Multiaddr> {
        let own = self.addresses().into_iter().filter_map(|bytes| Multiaddr::try_from(bytes).ok());
        let own: Vec<Multiaddr> = own.filter(|addr| !address::is_relayed(addr)).collect();
        let me = peer_id(&self.shared.local);
        let public = own.iter().filter(|addr| address::scope(addr) == Scope::Global);
        let relays = self.relayed();
        let relays = relays.iter().filter_map(address::relay);
        let known: Vec<_> = public.map(|addr| (addr.clone(), me)).chain(relays).collect();
        let all = if known.is_empty() { own.into_iter().map(|addr| (addr, me)).collect() } else { known };
        all.into_iter().map(|(addr, peer)| addr.with(Protocol::P2p(peer))).collect()
    }

    /// Waits until [`Self::listeners`] changes.
    ///
    /// # Errors
    /// [`Closed`] when the service has ended.
    pub async fn listeners_changed(&self) -> Result<(), Closed> {
        self.shared.reach.clone().changed().await.map_err(|_| Closed)
    }

    /// The connected peers, in order of their keys; none when the service has ended.
    pub async fn peers(&self) -> Vec<PeerInfo> {
        self.ask(ServiceCommand::Peers).await.unwrap_or_default()
    }

    /// Peers and addresses for [`crate::Config::remembered`] of the next run, the best
    /// first, several addresses of one peer in a row; at most 3,000.
    pub async fn good_peers(&self) -> Vec<(PeerKey, Multiaddr)> {
        self.ask(ServiceCommand::GoodPeers).await.unwrap_or_default()
    }

    /// Closes all connections and ends the service, which takes less than a second.
    pub async fn shutdown(&self) {
        let _ended = self.ask(ServiceCommand::Shutdown).await;
    }

    pub(crate) async fn ask<T>(
        &self,
        command: impl FnOnce(oneshot::Sender<T>) -> ServiceCommand,
    ) -> Option<T> {
        let (reply, answer) = oneshot::channel();
        self.shared.commands.send(command(reply)).await.ok()?;
        hailmesh_rt::reply(&self.shared.commands, answer).await
    }
}

/// The events of the service, in order. Dropping it ends the service.
#[derive(Debug)]
pub struct Events {
    pub(crate) queue: mpsc::Receiver<Event>,
}

impl Events {
    pub(crate) fn new(queue: mpsc::Receiver<Event>) -> Self {
        Self { queue }
    }

    /// The next event; none when the service has ended. Cancelling loses nothing.
    pub async fn next(&mut self) -> Option<Event> {
        self.queue.recv().await
    }

    /// Waits for an event, appends up to `limit` of those that are there, and returns their
    /// number; 0 when the service has ended. Cancelling loses nothing.
    pub async fn next_many(&mut self, events: &mut Vec<Event>, limit: usize) -> usize {
        self.queue.recv_many(events, limit.max(1)).await
    }
}
