//! The network side of the loop, which may replace the network service.
//!
//! A driver's transport identity is its shift key (P3.1), so a new shift key means a new
//! service. Each new service restarts its exchange numbers, and each new marketplace its request
//! numbers. This module adds an offset to both, so that a late answer never matches the wrong one.

use std::collections::BTreeMap;

use hailmesh_market::admission::Stop;
use hailmesh_market::{InboundId, Input, NetworkPath, Origin, OutboundId};
use hailmesh_net::{self as net, Event, Service};
use hailmesh_rt::JoinHandle;
use hailmesh_rt::time::{Duration, Instant};
use hailmesh_types::{PeerKey, Timestamp};
use hailmesh_wire::mail::MailFrame;
use hailmesh_wire::relays::RelayNeeds;
use hailmesh_wire::{Address, AnyStatement, Heard};
use prometheus_client::registry::Registry;
use std::sync::Arc;
use tokio::sync::watch;
use zeroize::Zeroizing;

use super::Engine;
use super::mail::MailRequest;
use super::translate;
use crate::events::NodeEvent;
use crate::keys::peer_of;
use crate::platform::home::Home;
use crate::simulation::{self, CityLink};

/// QUIC holds its port for up to this long after its service has ended, until its connections have drained.
const PORT_RELEASE_TIME: Duration = Duration::from_secs(10);

/// The state of the network that outlives a service.
pub(crate) struct Link {
    config: net::Config,
    home: Option<Home>,
    /// What stands in for libp2p in a simulation.
    city: Option<Arc<dyn CityLink>>,
    is_driver: bool,
    seeks_far_cars: bool,
    relay_needs: RelayNeeds,
    /// The peer that a relay exempts from its limits.
    desk: Option<net::PeerId>,
    seed: Zeroizing<[u8; 32]>,
    handle: net::Handle,
    events: Option<net::Events>,
    task: Option<JoinHandle<()>>,
    /// The handle and metrics of the running service.
    current: watch::Sender<Current>,
    /// Asks without an answer, by the number that the network uses.
    asks: BTreeMap<u64, (OutboundId, PeerKey)>,
    next_ask: u64,
    /// The offset of the exchange numbers.
    exchange_base: u64,
    exchange_last: u64,
    published: bool,
    retry_at: Option<Timestamp>,
    /// When the last service was ended.
    ended_at: Option<Instant>,
}

/// The running service.
#[derive(Debug, Clone)]
pub(crate) struct Current {
    pub(crate) handle: net::Handle,
    pub(crate) registry: Arc<Registry>,
}

impl Link {
    /// Starts the first service. With `keeps_ports` it takes the ports of the last run where any would do.
    pub(crate) async fn start(
        config: net::Config,
        seed: Zeroizing<[u8; 32]>,
        home: Option<Home>,
        city: Option<Arc<dyn CityLink>>,
        is_driver: bool,
        keeps_ports: bool,
    ) -> Result<Self, net::Error> {
        let config =
            net::Config { stored_relays: home.as_ref().map_or_default(Home::stored_relays), ..config };
        let last_run = home.as_ref().filter(|_| keeps_ports);
        let mut listen =
            last_run.map_or_else(|| config.listen.clone(), |home| home.with_last_ports(&config.listen));
        let (current, events, task) = loop {
            match service(&net::Config { listen: listen.clone(), ..config.clone() }, &seed, city.clone())
                .await
            {
                // A port of the last run is taken: any free one serves.
                Err(net::Error::Listen { addr, .. }) if listen != config.listen => {
                    match listen
                        .iter_mut()
                        .zip(&config.listen)
                        .find(|(last, any)| **last == addr && **any != addr)
                    {
                        Some((last, any)) => last.clone_from(any),
                        None => listen.clone_from(&config.listen),
                    }
                }
                started => break started?,
            }
        };
        let link = Self {
            home,
            city,
            is_driver,
            seeks_far_cars: false,
            relay_needs: RelayNeeds::default(),
            desk: None,
            config,
            seed,
            handle: current.handle.clone(),
            events: Some(events),
            task: Some(task),
            current: watch::Sender::new(current),
            asks: BTreeMap::new(),
            next_ask: 0,
            exchange_base: 0,
            exchange_last: 0,
            published: false,
            retry_at: None,
            ended_at: None,
        };
        link.set_up_service().await;
        Ok(link)
    }

    /// Stores the ports of a new service, and tells it what its configuration does not.
    async fn set_up_service(&self) {
        if let Some(home) = &self.home {
            home.set_last_ports(&self.config.listen, &self.handle.listeners());
        }
        if self.is_driver {
            self.handle.list_as_driver().await;
        }
        if self.seeks_far_cars {
            self.handle.seek_far_cars(true).await;
        }
        if self.relay_needs != RelayNeeds::default() {
            self.handle.need_relays(self.relay_needs.clone()).await;
        }
        if let Some(desk) = self.desk {
            self.handle.exempt_desk(desk).await;
        }
    }

    pub(super) async fn seek_far_cars(&mut self, seeks: bool) {
        if std::mem::replace(&mut self.seeks_far_cars, seeks) != seeks {
            self.handle.seek_far_cars(seeks).await;
        }
    }

    pub(super) async fn need_relays(&mut self, needs: RelayNeeds) {
        if needs != self.relay_needs {
            self.relay_needs = needs.clone();
            self.handle.need_relays(needs).await;
        }
    }

    /// Keeps the list of relays for the next service, and for the next run.
    fn store_relays(&mut self, record: Vec<u8>) {
        if record != self.config.stored_relays {
            self.home.iter().for_each(|home| home.store_relays(&record));
            self.config.stored_relays = record;
        }
    }

    pub(super) async fn exempt_desk(&mut self, desk: net::PeerId) {
        self.desk = Some(desk);
        self.handle.exempt_desk(desk).await;
    }

    pub(crate) fn watch(&self) -> watch::Receiver<Current> {
        self.current.subscribe()
    }

    pub(super) fn city(&self) -> Option<&dyn CityLink> {
        self.city.as_deref()
    }

    pub(super) fn handle(&self) -> net::Handle {
        self.handle.clone()
    }

    /// Appends waiting reports; 0 when the service has ended.
    pub(super) async fn events(&mut self, into: &mut Vec<Event>, limit: usize) -> usize {
        match &mut self.events {
            Some(events) => events.next_many(into, limit).await,
            None => std::future::pending().await,
        }
    }

    /// A service that has ended ignores commands; the node answers its open asks when it
    /// replaces the service.
    pub(super) async fn send(&mut self, command: net::Command) {
        self.published |= matches!(command, net::Command::Publish { .. });
        if self.handle.send(command).await.is_err() {
            tracing::debug!("the network is down");
        }
    }

    pub(super) async fn ask(&mut self, ask: OutboundId, peer: PeerKey, addrs: Vec<Vec<u8>>, frame: Vec<u8>) {
        let number = self.next_ask;
        self.next_ask += 1;
        self.asks.insert(number, (ask, peer));
        self.send(net::Command::Send { ask: number, peer, addrs, frame }).await;
    }

    pub(super) async fn reply(&mut self, exchange: InboundId, frame: Vec<u8>) {
        // An exchange of an earlier service ended with that service.
        if let Some(exchange) = exchange.0.checked_sub(self.exchange_base) {
            self.send(net::Command::Reply { exchange, frame }).await;
        }
    }

    fn exchange(&mut self, exchange: u64) -> InboundId {
        let number = self.exchange_base + exchange;
        self.exchange_last = self.exchange_last.max(number);
        InboundId(number)
    }

    fn answered(&mut self, number: u64) -> Option<OutboundId> {
        self.asks.remove(&number).map(|(ask, _)| ask)
    }

    /// Forgets the asks of the earlier marketplace.
    pub(super) fn forget_asks(&mut self) {
        self.asks.clear();
    }

    /// Passes an item to the tap, if there is one.
    pub(super) fn tap(&self, tapped: net::Tapped<'_>) {
        if let Some(tap) = &self.config.tap {
            tap.see(tapped);
        }
    }

    /// The addresses for offers. Those of a service that has ended may belong to another key.
    pub(crate) fn offered(&self) -> Vec<Address> {
        if self.events.is_some() { translate::offered(self.handle.addresses()) } else { Vec::new() }
    }

    /// Whether any message has been published.
    pub(super) const fn published(&self) -> bool {
        self.published
    }

    pub(super) async fn good_peers(&self) -> Vec<(PeerKey, net::Multiaddr)> {
        self.handle.good_peers().await
    }

    pub(super) fn is_down(&self) -> bool {
        self.events.is_none() && self.retry_at.is_none()
    }

    /// Allows another attempt after a failed start.
    pub(super) fn retry(&mut self, now: Timestamp) {
        if self.retry_at.is_some_and(|at| at <= now) {
            self.retry_at = None;
        }
    }

    pub(super) async fn shutdown(&mut self) {
        self.events = None;
        self.handle.shutdown().await;
        let Some(task) = self.task.take() else { return };
        self.ended_at = Some(Instant::now());
        if let Err(error) = task.await {
            tracing::warn!(%error, "the network service ended with an error");
        }
    }

    /// Replaces the service by one with this identity and the peers of the old one.
    async fn restart(&mut self, seed: Zeroizing<[u8; 32]>) -> Result<(), net::Error> {
        let good = self.good_peers().await;
        self.shutdown().await;
        if !good.is_empty() {
            self.config.remembered = good;
        }
        self.seed = seed;
        let (current, events, task) = service(&self.config, &self.seed, self.city.clone()).await?;
        self.exchange_base = self.exchange_last + 1;
        self.handle = current.handle.clone();
        self.events = Some(events);
        self.task = Some(task);
        self.current.send_replace(current);
        self.set_up_service().await;
        Ok(())
    }
}

async fn service(
    config: &net::Config,
    seed: &Zeroizing<[u8; 32]>,
    city: Option<Arc<dyn CityLink>>,
) -> Result<(Current, net::Events, JoinHandle<()>), net::Error> {
    // libp2p needs a registry of its own at its start, and the metrics of a replaced
    // service go with it.
    let mut registry = Registry::with_prefix("hailmesh");
    let (handle, events, task) = match city {
        Some(city) => simulation::service(config, peer_of(seed), city),
        None => Service::start(config.clone(), seed, Some(&mut registry)).await?,
    };
    Ok((Current { handle, registry: Arc::new(registry) }, events, task))
}

impl Engine {
    pub(super) async fn on_network(&mut self, event: Event) {
        match event {
            Event::Unsubscribed { peer, topic } => {
                if self.halt.is_none() {
                    self.market.peer_unsubscribed(peer, &topic);
                    self.drain().await;
                }
            }
            Event::Path { round_trip, has_relay } => {
                let round_trip_ms = u32::try_from(round_trip.as_millis()).unwrap_or(u32::MAX);
                self.path = NetworkPath::new(hailmesh_types::Duration::from_millis(round_trip_ms), has_relay);
                self.market.set_path(self.path);
            }
            Event::KeepsMail { peer } => {
                let is_new = self.mail_relays.insert(peer);
                if is_new && self.halt.is_none() {
                    self.market.peer_keeps_mail(self.clock.now(), peer);
                    self.drain().await;
                }
            }
            Event::Relays { groups, record } => {
                self.link.store_relays(record);
                self.relay_groups = groups;
                if self.halt.is_none() {
                    self.market.set_relay_groups(self.clock.now(), &self.relay_groups);
                    self.drain().await;
                }
            }
            Event::Origin { peer, pseudonym } => {
                self.peers.entry(peer).and_modify(|origin| *origin = Origin::Relay(pseudonym));
                self.market.peer_comes_from(peer, Origin::Relay(pseudonym));
            }
            Event::Gossip { message, topic, data } => {
                self.link.tap(net::Tapped::Received { id: message.id, data: &data });
                let heard = Heard::new(data);
                let message = translate::message_ref(message);
                let ignored = self.offers_beyond_rate();
                self.input(Input::Gossip { message, topic, heard: heard.clone() }).await;
                if self.link.config.is_relay && self.offers_beyond_rate() > ignored {
                    self.link.handle.note_ignored_offers();
                }
                if let Ok(said @ (AnyStatement::DriverOffer(_) | AnyStatement::RiderOffer(_))) =
                    heard.statement()
                    && let Some(issued) = said.issued()
                {
                    self.skew.hear(self.clock.now(), said.signer().to_peer_key(), issued);
                }
            }
            Event::Request { exchange, peer, frame } => {
                self.link.tap(net::Tapped::Asked { peer, frame: &frame });
                if let Some((mail, origin)) = self.mail.as_ref().zip(self.peers.get(&peer).copied())
                    && let Ok(frame) = MailFrame::decode(&frame)
                {
                    let request = MailRequest { frame, peer, origin, exchange, net: self.link.handle() };
                    return mail.answer(self.clock.now(), request);
                }
                let exchange = self.link.exchange(exchange);
                self.input(Input::Request { exchange, peer, frame }).await;
            }
            Event::Response { ask, peer, frame } => {
                if let Some(ask) = self.link.answered(ask) {
                    self.link.tap(net::Tapped::Answered { peer, frame: &frame });
                    self.input(Input::Response { ask, peer, frame }).await;
                }
            }
            Event::SendFailed { ask, peer, reason } => {
                tracing::debug!(reason = reason.as_str(), "an exchange has no answer");
                if let Some(ask) = self.link.answered(ask) {
                    self.send_failed(ask, peer).await;
                }
            }
            Event::Connected { peer, addr, .. } => self.on_connected(peer, &addr).await,
            Event::Disconnected { peer } => self.on_disconnected(peer).await,
            Event::Subscribed { peer, topic } => self.input(Input::PeerSubscribed { peer, topic }).await,
            Event::Listening { .. } | Event::Addresses => self.tell_addresses().await,
            Event::PeersWanted => {
                for (peer, addrs) in self.market.offerers(self.clock.now()) {
                    self.link.send(net::Command::Learn { peer, addrs: translate::hints(&addrs) }).await;
                }
            }
            Event::Moved => {
                tracing::info!("the network has changed: all connections are made anew");
                self.reconnect().await;
            }
            Event::ListenFailed { .. } | Event::DialFailed { .. } if hailmesh_rt::fd_limit::none_left() => {
                self.on_lack_of_files();
            }
            Event::ListenFailed { addr, reason } => {
                let at = addr.map_or_else(|| "an address".to_owned(), |addr| addr.to_string());
                self.problem(
                    &format!("no longer listening on {at}: {reason}"),
                    "check the network of this machine",
                );
                self.tell_addresses().await;
            }
            Event::DialFailed { addr, reason, .. } => self.on_dial_failed(addr, reason),
            Event::WrongNetwork { theirs, .. } => {
                if theirs.starts_with("/hailmesh/") {
                    tracing::debug!(theirs, "a peer of another network");
                } else {
                    tracing::debug!(theirs, "a peer that handles no protocol of Hailmesh");
                }
                self.seen.stranger(&theirs, &self.link.config.network, self.clock.now());
            }
            Event::Published { outcome, .. } => self.metrics.published(outcome.as_str()),
            Event::SlowPeer { dropped, .. } => tracing::debug!(dropped, "a peer is slow"),
        }
    }

    pub(super) fn report_refusals(&mut self) {
        for (what, fault) in self.market.take_refusals() {
            self.link.handle.note_refusal(what, &fault);
        }
    }

    fn offers_beyond_rate(&self) -> u64 {
        let stats = self.market.admission_stats();
        stats.count(Stop::PeerRate) + stats.count(Stop::VerificationRate)
    }

    /// Whether one of the peers is this relay's own desk.
    pub(super) fn is_desk_connected(&self) -> bool {
        self.link.desk.as_ref().and_then(net::peer_key).is_some_and(|desk| self.peers.contains_key(&desk))
    }

    pub(super) fn on_lack_of_files(&mut self) {
        self.seen.files = Some(self.clock.now());
        self.link.handle.note_lack_of_files();
    }

    async fn on_connected(&mut self, peer: PeerKey, addr: &net::Multiaddr) {
        let origin = translate::origin(addr);
        self.peers.insert(peer, origin);
        let now = self.clock.now();
        self.connected_since.get_or_insert(now);
        let bare = bare(addr);
        self.seen.bootstrap_failed.retain(|failed, _| *failed != bare);
        self.log.push(now, NodeEvent::PeerUp { peers: self.peers.len() });
        if self.market.is_bound_to(&peer) {
            self.remember_soon();
        }
        self.input(Input::PeerConnected { peer, origin }).await;
    }

    async fn on_disconnected(&mut self, peer: PeerKey) {
        if self.peers.remove(&peer).is_none() {
            return;
        }
        if self.peers.is_empty() {
            self.connected_since = None;
        }
        self.log.push(self.clock.now(), NodeEvent::PeerDown { peers: self.peers.len() });
        self.input(Input::PeerGone { peer }).await;
    }

    fn on_dial_failed(&mut self, addr: Option<net::Multiaddr>, reason: String) {
        let Some(failed) = addr.as_ref().map(bare) else { return };
        if self.link.config.bootstrap.iter().any(|known| bare(known) == failed)
            && self.seen.bootstrap_failed.insert(failed.clone(), reason.clone()).is_none()
        {
            let hint = "check that its node runs and that the address is right; this node tries it again";
            self.problem(&format!("bootstrap address {failed} does not answer: {reason}"), hint);
        }
    }

    /// Gives the marketplace the addresses of the service, unless that still has the key before the marketplace's.
    async fn tell_addresses(&mut self) {
        if self.market.transport_seed().is_none_or(|seed| seed.0 == *self.link.seed) {
            self.input(Input::Addresses(self.link.offered())).await;
        }
    }

    /// Takes over the transport identity of the marketplace.
    pub(super) async fn follow_key(&mut self) {
        let Some(seed) = self.market.transport_seed() else { return };
        let seed = Zeroizing::new(seed.0);
        if *seed == *self.link.seed {
            return self.tell_addresses().await;
        }
        tracing::info!("the transport identity follows the shift key");
        self.replace_service(seed).await;
    }

    /// Handles a service that has ended by itself or could not start.
    pub(super) async fn on_network_ended(&mut self) {
        if self.link.events.is_some() {
            self.problem(
                "the network service has ended",
                "the node starts it again; if this repeats, please report it",
            );
        }
        self.reconnect().await;
    }

    /// Makes all connections anew.
    pub(super) async fn reconnect(&mut self) {
        self.replace_service(self.link.seed.clone()).await;
    }

    async fn replace_service(&mut self, seed: Zeroizing<[u8; 32]>) {
        let started = self.link.restart(seed).await;
        // All connections and exchanges ended with the old service.
        for peer in self.peers.keys().copied().collect::<Vec<_>>() {
            self.on_disconnected(peer).await;
        }
        for (ask, peer) in std::mem::take(&mut self.link.asks).into_values() {
            self.send_failed(ask, peer).await;
        }
        match started {
            Ok(()) => {
                for topic in self.topics.clone() {
                    self.link.send(net::Command::Subscribe(topic)).await;
                }
                self.tell_addresses().await;
            }
            Err(error) => {
                let now = self.clock.now();
                self.link.retry_at = Some(now + hailmesh_types::Duration::from_secs(1));
                let is_own_port =
                    matches!(error, net::Error::Listen { reason: net::ListenReason::InUse, .. })
                        && self.link.ended_at.is_some_and(|at| at.elapsed() < PORT_RELEASE_TIME);
                if !is_own_port {
                    let hint = "free the port or the address; the node tries again every second";
                    self.problem(&error.to_string(), hint);
                }
            }
        }
    }
}

/// An address without the peer id at its end.
fn bare(addr: &net::Multiaddr) -> String {
    let text = addr.to_string();
    text.rsplit_once("/p2p/").map_or(text.clone(), |(bare, _)| bare.to_owned())
}
