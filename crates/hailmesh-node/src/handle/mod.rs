//! The handle of a node, for all code outside the loop.

mod contacts;
mod coop;
mod fleet;
pub(crate) mod history;
mod notes;
mod orders;
mod route;
mod travel;

use std::sync::Arc;

use hailmesh_market::{Action, DriverStep, Response, RideId, RideView, Role};
use hailmesh_net::{Multiaddr, PeerId, PeerInfo, peer_id};
use hailmesh_rt::time::{Duration, timeout};
use hailmesh_store::Store;
use hailmesh_types::{Cell, GeoPoint, NetworkName, PublicKey, Resolution, Timestamp};
use hailmesh_wire::{Signatures, Topic};
use prometheus_client::registry::Registry;
use tokio::sync::{mpsc, oneshot, watch};

use crate::contacts::Retention;
use crate::engine::{Current, Engine, EngineStatus, Lookup, Request};
use crate::error::NodeError;
use crate::events::{EventLog, UpdateStream};
use crate::search::{SearchAnswer, SearchItem, SearchRequest};
use crate::status::diagnostics::{Facts, findings};
use crate::status::{self, NodeStatus};
use hailmesh_market::Marketplace;
use history::lacks_statements;

/// How long a node may take to find a relay before its user hears that it has none, milliseconds.
const RESERVATION_TIMEOUT_MS: u64 = 10_000;

/// Controls a node. Clones are cheap; the node ends when the last one is dropped.
#[derive(Clone)]
pub struct NodeHandle {
    pub(crate) requests: mpsc::Sender<Request>,
    pub(crate) shared: Arc<Shared>,
}

/// State that can be read without asking the loop.
pub(crate) struct Shared {
    pub(crate) role: Option<Role>,
    pub(crate) network: NetworkName,
    pub(crate) bootstrap: usize,
    pub(crate) mdns: bool,
    pub(crate) speed_kmh: u16,
    pub(crate) pickup_max: hailmesh_types::Duration,
    pub(crate) retention: Retention,
    pub(crate) contacts_spared_until: hailmesh_types::Timestamp,
    pub(crate) losses: crate::Losses,
    /// For reading ended rides and orders only.
    pub(crate) journal: Store,
    pub(crate) signatures: Arc<dyn Signatures>,
    pub(crate) registry: Arc<Registry>,
    pub(crate) is_car: bool,
    pub(crate) log: Arc<EventLog>,
    pub(crate) current: watch::Receiver<Current>,
    pub(crate) closed: watch::Receiver<bool>,
}

impl std::fmt::Debug for NodeHandle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("NodeHandle").field("role", &self.shared.role).finish_non_exhaustive()
    }
}

impl NodeHandle {
    /// Passes any command to the marketplace. The answer comes when all its effects are
    /// durable.
    ///
    /// # Errors
    /// Why the command is refused; [`NodeError::Store`] when its effects may not be durable.
    pub async fn execute(&self, action: impl Into<Action>) -> Result<Response, NodeError> {
        self.ask(|reply| Request::Execute(Box::new(action.into()), reply)).await?
    }

    /// Searches the book. It sends no messages.
    ///
    /// # Errors
    /// [`NodeError::BadInput`] when there is no place to search around.
    pub async fn search(&self, request: SearchRequest) -> Result<SearchAnswer, NodeError> {
        let mut answer = self.ask_engine(move |engine| engine.search(&request)).await??;
        if answer.items.is_empty() {
            answer.hint = self.status().await?.obstacle().map(ToString::to_string);
        }
        Ok(answer)
    }

    /// The cars of a search that first finish another ride, each with the time of its drop-off. [`NodeHandle::search`]
    /// finds only free cars.
    ///
    /// # Errors
    /// As [`NodeHandle::search`].
    pub async fn finishing_cars(
        &self,
        request: SearchRequest,
    ) -> Result<Vec<(SearchItem, Timestamp)>, NodeError> {
        self.ask_engine(move |engine| engine.finishing_cars(&request)).await?
    }

    /// The cars of a search, free or finishing another ride, whose tariffs give only an estimate (P9.15).
    ///
    /// # Errors
    /// As [`NodeHandle::search`].
    pub async fn taximeter_cars(&self, request: SearchRequest) -> Result<Vec<PublicKey>, NodeError> {
        self.ask_engine(move |engine| engine.taximeter_cars(&request)).await?
    }

    /// A driver's rides in the order in which it serves them, each with its next step. Empty for other nodes.
    ///
    /// # Errors
    /// [`NodeError::Store`] while the store does not work.
    pub async fn plan(&self) -> Result<Vec<(DriverStep, RideView)>, NodeError> {
        self.ask_durably(|market, now| {
            let plan = market.plan(now).into_iter();
            plan.filter_map(|planned| Some((planned.step, market.ride(planned.ride, now)?))).collect()
        })
        .await
    }

    /// Every ride that this node has in memory, newest first: all that are not over, and
    /// the latest others. [`NodeHandle::rides_page`] knows older ones.
    ///
    /// # Errors
    /// [`NodeError::Store`] while the store does not work.
    pub async fn rides(&self) -> Result<Vec<RideView>, NodeError> {
        self.ask_durably(Marketplace::rides).await
    }

    /// One ride; none when it is not known here.
    ///
    /// # Errors
    /// [`NodeError::Store`] while the store does not work.
    pub async fn ride(&self, ride: RideId) -> Result<Option<RideView>, NodeError> {
        let mut view = self.ask_durably(move |market, now| market.ride(ride, now)).await?;
        if view.is_none() && self.shared.is_car {
            self.reload(ride).await?;
            view = self.ask_durably(move |market, now| market.ride(ride, now)).await?;
        }
        if view.as_ref().is_some_and(|view| !lacks_statements(view)) {
            return Ok(view);
        }
        let stored = self.stored_ride(ride).await?;
        Ok(stored.map(|stored| stored.view()).or(view))
    }

    /// The receipt of a ride as a file; none when there is none (yet).
    ///
    /// # Errors
    /// [`NodeError::Store`] while the store does not work.
    pub async fn receipt(&self, ride: RideId) -> Result<Option<Vec<u8>>, NodeError> {
        let receipt = self.ask_durably(move |market, _| market.receipt(ride)).await?;
        if receipt.is_some() {
            return Ok(receipt);
        }
        let stored = self.stored_ride(ride).await?;
        Ok(stored.and_then(|stored| stored.receipt(&self.shared.network)))
    }

    /// Waits until `wanted` is true of a ride, or until the time is over. Returns the ride
    /// in its last state, or none when the node does not know it.
    ///
    /// # Errors
    /// [`NodeError::Store`] while the store does not work.
    pub async fn wait_ride(
        &self,
        ride: RideId,
        wanted: impl Fn(&RideView) -> bool,
        wait: Duration,
    ) -> Result<Option<RideView>, NodeError> {
        // The stream begins before the first check, so that no event is missed.
        let mut events = self.updates(Some(self.last_event_id()));
        let waiting = async {
            loop {
                match self.ride(ride).await? {
                    Some(view) if !wanted(&view) => {}
                    known => return Ok(known),
                }
                while !events.next().await.ok_or(NodeError::Stopped)?.event.may_concern(ride) {}
            }
        };
        match timeout(wait, waiting).await {
            Ok(outcome) => outcome,
            Err(_) => self.ride(ride).await,
        }
    }

    /// The status of the node, with its problems.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub async fn status(&self) -> Result<NodeStatus, NodeError> {
        let core = self.ask_engine(|engine| engine.core()).await?;
        let peers = self.peers().await;
        let mesh_peers = peers.iter().filter(|peer| peer.mesh_topics > 0).count();
        Ok(self.complete(core, &peers, mesh_peers))
    }

    fn complete(&self, core: EngineStatus, peers: &[PeerInfo], mesh_peers: usize) -> NodeStatus {
        let shared = &*self.shared;
        let net = self.net();
        let (local, addresses) = match &core.of_car {
            Some((key, addresses)) => (*key, addresses.iter().map(|it| it.as_bytes().to_vec()).collect()),
            None => (net.local_peer(), net.addresses()),
        };
        let addresses: Vec<Multiaddr> =
            addresses.into_iter().filter_map(|bytes| Multiaddr::try_from(bytes).ok()).collect();
        let reachability = status::reachability(&net, &addresses);
        let hindrance = status::hindrance(&net, peers);
        let is_far = peers.iter().flat_map(|peer| &peer.addrs).any(status::is_far);
        let findings = findings(&Facts {
            network: &shared.network,
            snapshot: &core.snapshot,
            store_error: core.store_error.as_deref(),
            seen: &core.seen,
            skew: &core.skew,
            is_desk_connected: core.is_desk_connected,
            reachability,
            is_far: is_far && core.connected_ms.is_some_and(|ms| ms > RESERVATION_TIMEOUT_MS),
            link_local: net.listeners().iter().any(|address| address.to_string().starts_with("/ip6/fe80:")),
            peers: peers.len(),
            mesh_peers,
            limits_reached: net.limits_reached(),
            connections_max: net.connections_max(),
            files_max: hailmesh_rt::fd_limit::limit(),
            bootstrap: shared.bootstrap,
            mdns: shared.mdns,
            positioned: core.positioned,
            lacks_fix: core.lacks_fix,
            flaw: core.flaw,
            now: core.now,
        });
        NodeStatus {
            version: env!("CARGO_PKG_VERSION"),
            role: shared.role,
            network: shared.network.clone(),
            peer_id: peer_id(&local),
            key: core.snapshot.key,
            listen: net.listeners(),
            reachability: reachability.to_string(),
            hindrance,
            addresses,
            peers: peers.len(),
            mesh_peers,
            connected_ms: core.connected_ms,
            uptime_ms: core.uptime_ms,
            store: shared.journal.kind(),
            store_healthy: core.store_error.is_none(),
            transport_note: (shared.role == Some(Role::Rider)).then(|| status::TRANSPORT_NOTE.to_owned()),
            last_error: core.last_error,
            findings,
            snapshot: core.snapshot,
        }
    }

    /// The connected peers, in order of their keys; none when the node has ended.
    pub async fn peers(&self) -> Vec<PeerInfo> {
        self.net().peers().await
    }

    /// Dials an address. [`NodeHandle::peers`] shows whether it succeeds; the node keeps
    /// good peers over restarts.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub async fn add_peer(&self, address: Multiaddr) -> Result<(), NodeError> {
        self.send(Request::Dial(address)).await
    }

    /// Makes all connections anew. After a device has slept they may be dead without a sign.
    ///
    /// # Errors
    /// [`NodeError::Stopped`].
    pub async fn reconnect(&self) -> Result<(), NodeError> {
        self.send(Request::Reconnect).await
    }

    /// Exempts the node of this relay's own desk from the limits of reservations and circuits.
    #[doc(hidden)]
    pub async fn exempt_desk(&self, desk: PeerId) -> Result<(), NodeError> {
        self.send(Request::ExemptDesk(desk)).await
    }

    /// Whether this node listens to the offers of cars at a place.
    #[doc(hidden)]
    pub async fn hears_cars_at(&self, place: GeoPoint) -> Result<bool, NodeError> {
        let core = self.ask_engine(|engine| engine.core()).await?;
        Ok(core.topics.contains(&Topic::drivers(&self.shared.network, Cell::at(place, Resolution::TOPIC))))
    }

    /// The time by this node's clock.
    #[doc(hidden)]
    pub async fn now(&self) -> Result<Timestamp, NodeError> {
        self.ask_market(|_, now| now).await
    }

    /// An id for a ride that is about to be ordered.
    #[doc(hidden)]
    pub async fn new_ride_id(&self) -> Result<RideId, NodeError> {
        self.ask_market(Marketplace::new_ride_id).await
    }

    /// The signature scheme of this node: Ed25519, except in a simulation.
    #[doc(hidden)]
    #[must_use]
    pub fn signatures(&self) -> &dyn Signatures {
        &*self.shared.signatures
    }

    /// One line for `--bootstrap` on another machine.
    ///
    /// # Errors
    /// [`NodeError::BadInput`] when this node has no address to give.
    pub async fn invite(&self) -> Result<String, NodeError> {
        crate::invite::line(&self.net().entrances()).ok_or_else(|| {
            NodeError::BadInput("this node listens on no address that others could dial".to_owned())
        })
    }

    /// Events after the one with this id, as far as they are kept; without it those to
    /// come.
    #[must_use]
    pub fn updates(&self, after: Option<u64>) -> UpdateStream {
        self.shared.log.stream(after)
    }

    /// The id of the latest event; 0 before the first.
    #[must_use]
    pub fn last_event_id(&self) -> u64 {
        self.shared.log.last_id()
    }

    /// What to add to an event's id before it leaves the process. Each run has another random offset, so a
    /// reader's id from an earlier run is not taken for one of this run, whatever the clock or the store says.
    #[must_use]
    pub fn event_id_offset(&self) -> u64 {
        self.shared.log.offset
    }

    /// All metrics in the text format of OpenMetrics.
    #[must_use]
    pub fn metrics_text(&self) -> String {
        let current = self.shared.current.borrow().registry.clone();
        crate::status::metrics::text(&[&*self.shared.registry, &current])
    }

    /// Ends the node: withdraws its offer, finishes the handshake in flight (at most 5 s),
    /// closes the store. Returns after that.
    pub async fn shutdown(&self) {
        // An error means that the node has ended already.
        let _ = self.send(Request::Shutdown).await;
        let _ = self.shared.closed.clone().wait_for(|closed| *closed).await;
    }

    /// The node's role: driver or rider; none for a relay.
    #[must_use]
    pub fn role(&self) -> Option<Role> {
        self.shared.role
    }

    /// The transport identity now; a driver's changes with its shift key.
    #[must_use]
    pub fn peer_id(&self) -> PeerId {
        peer_id(&self.net().local_peer())
    }

    /// The network service that runs now; the node replaces it when its address or key changes.
    #[must_use]
    pub fn net(&self) -> hailmesh_net::Handle {
        self.shared.current.borrow().handle.clone()
    }

    pub(crate) async fn send(&self, request: Request) -> Result<(), NodeError> {
        self.requests.send(request).await.map_err(|_| NodeError::Stopped)
    }

    /// Asks the event loop, which answers at once.
    pub(crate) async fn ask_engine<T: Send + 'static>(
        &self,
        look: impl FnOnce(&mut Engine) -> T + Send + 'static,
    ) -> Result<T, NodeError> {
        self.ask(|reply| Request::Read(Lookup::at_once(reply, look))).await
    }

    /// Asks the marketplace for something that the journal does not hold.
    async fn ask_market<T: Send + 'static>(
        &self,
        look: impl FnOnce(&mut Marketplace, Timestamp) -> T + Send + 'static,
    ) -> Result<T, NodeError> {
        self.ask_engine(|engine| {
            let (market, now) = engine.market_now();
            look(market, now)
        })
        .await
    }

    /// Asks the marketplace about its rides, and waits until what it has said is durable.
    async fn ask_durably<T: Send + 'static>(
        &self,
        look: impl FnOnce(&Marketplace, Timestamp) -> T + Send + 'static,
    ) -> Result<T, NodeError> {
        self.ask(|reply| Request::Read(Lookup::when_durable(reply, look))).await?
    }

    async fn ask<T>(&self, request: impl FnOnce(oneshot::Sender<T>) -> Request) -> Result<T, NodeError> {
        let (reply, answer) = oneshot::channel();
        self.send(request(reply)).await?;
        hailmesh_rt::reply(&self.requests, answer).await.ok_or(NodeError::Stopped)
    }
}
