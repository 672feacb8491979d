//! The state of the network that outlives a service.
//!
//! A driver's transport identity is its shift key (P3.1), so a new shift key means a new
//! service. Each new service restarts its exchange numbers, and each new marketplace its request
//! numbers. This module adds an offset to both, so that a late answer never matches the wrong one.
//!
//! A car at a fleet's port has a service only while it talks to a rider.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use hailmesh_market::{InboundId, OutboundId};
use hailmesh_net::{self as net, Command, Event, SendFailure, Service};
use hailmesh_rt::JoinHandle;
use hailmesh_rt::time::{Duration, Instant};
use hailmesh_types::{PeerKey, Timestamp};
use hailmesh_wire::Address;
use hailmesh_wire::relays::RelayNeeds;
use prometheus_client::registry::Registry;
use tokio::sync::watch;
use zeroize::Zeroizing;

use super::fleet::CarLink;
use super::{Asker, Current, translate};
use crate::keys::peer_of;
use crate::platform::home::Home;
use crate::simulation::{self, CityLink};

/// QUIC holds its port for up to this long after its service has ended, until its connections have drained.
const PORT_RELEASE_TIME: Duration = Duration::from_secs(10);
/// How long a car at a port keeps an unused service: with a peer, a little longer than a rider keeps its circuit.
const CONNECTED_IDLE_TIME: Duration = Duration::from_secs(90);
const UNCONNECTED_IDLE_TIME: Duration = Duration::from_secs(3);

struct Running {
    handle: net::Handle,
    events: net::Events,
    task: JoinHandle<()>,
}

pub(crate) struct Link {
    pub(super) config: Arc<net::Config>,
    home: Option<Home>,
    /// What stands in for libp2p in a simulation.
    city: Option<Arc<dyn CityLink>>,
    /// The way to the fleet, if this is one of its cars.
    pub(super) car: Option<CarLink>,
    is_driver: bool,
    seeks_far_cars: bool,
    relay_needs: RelayNeeds,
    /// The peer that a relay exempts from its limits.
    pub(super) desk: Option<net::PeerId>,
    pub(crate) seed: Zeroizing<[u8; 32]>,
    service: Option<Running>,
    /// The last service with its metrics. A car shows that of its fleet's node.
    current: watch::Sender<Current>,
    /// Events that come from no service.
    local_events: VecDeque<Event>,
    /// Asks without an answer, by the number that the network uses.
    asks: BTreeMap<u64, (Asker, PeerKey)>,
    next_ask: u64,
    /// The offset of the exchange numbers.
    exchange_base: u64,
    exchange_last: u64,
    published: bool,
    pub(super) retry_at: Option<Timestamp>,
    /// When the last service was ended.
    ended_at: Option<Instant>,
    /// When the service was last used, and a token for each handshake that needs it.
    used_at: Instant,
    handshakes: Arc<()>,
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
        let (current, running) = loop {
            match service(net::Config { listen: listen.clone(), ..config.clone() }, &seed, city.clone()).await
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
        let current = watch::Sender::new(current);
        let mut link = Self { home, city, is_driver, ..Self::idle(Arc::new(config), seed, current) };
        link.take_up(running).await;
        Ok(link)
    }

    /// The link of a fleet's car.
    pub(crate) async fn of_car(mut car: CarLink, seed: Zeroizing<[u8; 32]>) -> Result<Self, net::Error> {
        car.register(peer_of(&seed));
        let (config, current) = (car.net_config(), car.current());
        let mut link = Self { is_driver: true, car: Some(car), ..Self::idle(config, seed, current) };
        while !link.is_at_port() {
            match link.start_service().await {
                // The port of an open ride is taken.
                Err(net::Error::Listen { addr, .. }) if link.config.listen.contains(&addr) => {
                    Arc::make_mut(&mut link.config).listen.retain(|other| *other != addr);
                }
                started => return started.map(|()| link),
            }
        }
        Ok(link)
    }

    fn idle(config: Arc<net::Config>, seed: Zeroizing<[u8; 32]>, current: watch::Sender<Current>) -> Self {
        Self {
            config,
            home: None,
            city: None,
            car: None,
            is_driver: false,
            seeks_far_cars: false,
            relay_needs: RelayNeeds::default(),
            desk: None,
            seed,
            service: None,
            current,
            local_events: VecDeque::new(),
            asks: BTreeMap::new(),
            next_ask: 0,
            exchange_base: 0,
            exchange_last: 0,
            published: false,
            retry_at: None,
            ended_at: None,
            used_at: Instant::now(),
            handshakes: Arc::default(),
        }
    }

    async fn start_service(&mut self) -> Result<(), net::Error> {
        let config = (*self.config).clone();
        let running = if self.car.is_some() {
            let (handle, events, task) = Service::start(config, &self.seed, None).await?;
            Running { handle, events, task }
        } else {
            let (current, running) = service(config, &self.seed, self.city.clone()).await?;
            self.current.send_replace(current);
            running
        };
        self.exchange_base = self.exchange_last + 1;
        self.take_up(running).await;
        Ok(())
    }

    /// Stores the ports of a new service, and tells it what its configuration does not.
    async fn take_up(&mut self, running: Running) {
        let handle = running.handle.clone();
        self.service = Some(running);
        if let Some(home) = &self.home {
            home.set_last_ports(&self.config.listen, &handle.listeners());
        }
        if self.is_driver {
            handle.list_as_driver().await;
        }
        if self.seeks_far_cars {
            handle.seek_far_cars(true).await;
        }
        if self.relay_needs != RelayNeeds::default() {
            handle.need_relays(self.relay_needs.clone()).await;
        }
        if let Some(desk) = self.desk {
            handle.exempt_desk(desk).await;
        }
    }

    fn own(&self) -> Option<net::Handle> {
        self.service.as_ref().map(|running| running.handle.clone())
    }

    pub(super) fn is_at_port(&self) -> bool {
        self.car.as_ref().is_some_and(CarLink::is_at_port)
    }

    /// Whether the fleet's node keeps the connection to this peer for a car.
    pub(super) fn is_shared(&self, peer: &PeerKey) -> bool {
        self.car.as_ref().is_some_and(|car| car.shares(peer))
    }

    pub(super) async fn seek_far_cars(&mut self, seeks: bool) {
        if std::mem::replace(&mut self.seeks_far_cars, seeks) != seeks
            && let Some(handle) = self.own()
        {
            handle.seek_far_cars(seeks).await;
        }
    }

    pub(super) async fn need_relays(&mut self, needs: RelayNeeds) {
        if needs != self.relay_needs {
            self.relay_needs = needs.clone();
            if let Some(handle) = self.own() {
                handle.need_relays(needs).await;
            }
        }
    }

    /// Keeps the list of relays for the next service, and for the next run.
    pub(super) fn store_relays(&mut self, record: Vec<u8>) {
        if record != self.config.stored_relays {
            self.home.iter().for_each(|home| home.store_relays(&record));
            Arc::make_mut(&mut self.config).stored_relays = record;
        }
    }

    pub(super) async fn exempt_desk(&mut self, desk: net::PeerId) {
        self.desk = Some(desk);
        if let Some(handle) = self.own() {
            handle.exempt_desk(desk).await;
        }
    }

    pub(crate) const fn current(&self) -> &watch::Sender<Current> {
        &self.current
    }

    pub(super) fn city(&self) -> Option<&dyn CityLink> {
        self.city.as_deref()
    }

    /// The service that the node shows, and that counts its refusals.
    pub(super) fn handle(&self) -> net::Handle {
        self.current.borrow().handle.clone()
    }

    /// Appends waiting events; none when the service has ended. It also ends, with `Some`, when a car's fleet has news.
    pub(super) async fn events(&mut self, into: &mut Vec<Event>, limit: usize) -> Option<()> {
        if !self.local_events.is_empty() {
            into.extend(std::mem::take(&mut self.local_events));
            return Some(());
        }
        let of_service = async {
            let Some(running) = &mut self.service else { return std::future::pending().await };
            running.events.next_many(into, limit).await
        };
        let of_fleet = async {
            let Some(car) = &mut self.car else { return std::future::pending().await };
            car.changed().await;
        };
        tokio::select! {
            biased;
            () = of_fleet => Some(()),
            count = of_service => (count > 0).then_some(()),
        }
    }

    /// A service that has ended ignores commands; the node answers its open asks when it
    /// replaces the service.
    pub(super) async fn send(&mut self, command: Command) {
        self.published |= matches!(command, Command::Publish { .. });
        let command = match &mut self.car {
            Some(car) => car.pass_on(command).await,
            None => Some(command),
        };
        let Some(mut command) = command else { return };
        if let Command::Send { peer, addrs, .. } | Command::Reach { peer, addrs } = &mut command
            && self.is_at_port()
        {
            *addrs = self.handle().ways_to(peer, std::mem::take(addrs)).await;
            self.wake().await;
        }
        match (self.own(), command) {
            (Some(handle), command) => drop(handle.send(command).await),
            (None, Command::Send { ask, peer, .. }) if self.is_at_port() => {
                self.local_events.push_back(Event::SendFailed {
                    ask,
                    peer,
                    reason: SendFailure::Unreachable,
                });
            }
            (None, _) => tracing::debug!("the network is down"),
        }
    }

    /// Gives a car at a port its service.
    async fn wake(&mut self) {
        self.note_use();
        if self.service.is_none()
            && let Err(error) = self.start_service().await
        {
            tracing::warn!(%error, "the car cannot talk to its rider");
        }
    }

    pub(super) async fn accept(&mut self, circuit: net::Circuit) {
        self.wake().await;
        let Some(handle) = self.own() else { return };
        let token = Arc::clone(&self.handshakes);
        hailmesh_rt::spawn(async move {
            let _the_rider_tries_again = handle.accept_circuit(circuit).await;
            drop(token);
        });
    }

    pub(super) fn note_use(&mut self) {
        self.used_at = Instant::now();
    }

    /// When a car at a port ends its service, unless that is used before.
    pub(super) fn idle_at(&self, has_peer: bool) -> Option<Instant> {
        let is_busy = !self.asks.is_empty() || Arc::strong_count(&self.handshakes) > 1;
        let since = if is_busy { Instant::now() } else { self.used_at };
        (self.is_at_port() && self.service.is_some())
            .then(|| since + if has_peer { CONNECTED_IDLE_TIME } else { UNCONNECTED_IDLE_TIME })
    }

    pub(super) async fn ask(&mut self, asker: Asker, peer: PeerKey, addrs: Vec<Vec<u8>>, frame: Vec<u8>) {
        let ask = self.next_ask;
        self.next_ask += 1;
        self.asks.insert(ask, (asker, peer));
        match self.car.as_ref().filter(|car| car.shares(&peer)) {
            Some(car) => self.local_events.extend(car.ask_relay(ask, peer, &frame)),
            None => self.send(Command::Send { ask, peer, addrs, frame }).await,
        }
    }

    pub(super) async fn reply(&mut self, exchange: InboundId, frame: Vec<u8>) {
        // An exchange of an earlier service ended with that service.
        if let Some(exchange) = exchange.0.checked_sub(self.exchange_base) {
            self.send(Command::Reply { exchange, frame }).await;
        }
    }

    pub(super) fn exchange(&mut self, exchange: u64) -> InboundId {
        let number = self.exchange_base + exchange;
        self.exchange_last = self.exchange_last.max(number);
        InboundId(number)
    }

    pub(super) fn answered(&mut self, number: u64) -> Option<Asker> {
        self.asks.remove(&number).map(|(asker, _)| asker)
    }

    /// Gives up all open asks, and returns the marketplace's.
    pub(super) fn forget_asks(&mut self) -> Vec<(OutboundId, PeerKey)> {
        let of_market = |(asker, peer)| if let Asker::Market(ask) = asker { Some((ask, peer)) } else { None };
        std::mem::take(&mut self.asks).into_values().filter_map(of_market).collect()
    }

    /// Passes an item to the tap, if there is one.
    pub(super) fn tap(&self, tapped: net::Tapped<'_>) {
        if let Some(tap) = &self.config.tap {
            tap.see(tapped);
        }
    }

    /// The addresses for offers. Those of a service that has ended may belong to another key.
    pub(crate) fn offered(&self) -> Vec<Address> {
        let own = self.own().filter(|_| !self.is_at_port()).map_or_default(|it| it.addresses());
        let at_port = self.car.as_ref().map_or_default(|car| translate::hints(car.addresses_at_port()));
        translate::offered([at_port, own].concat())
    }

    /// Whether any message has been published.
    pub(super) const fn published(&self) -> bool {
        self.published
    }

    pub(super) const fn is_running(&self) -> bool {
        self.service.is_some()
    }

    /// Whether the node has to start its service now.
    pub(super) fn is_due(&mut self, now: Timestamp) -> bool {
        self.retry_at.take_if(|at| *at <= now);
        !self.is_running() && self.retry_at.is_none() && !self.is_at_port()
    }

    /// Whether a port may still be taken by this node's last service.
    pub(super) fn has_just_ended(&self) -> bool {
        self.ended_at.is_some_and(|at| at.elapsed() < PORT_RELEASE_TIME)
    }

    pub(super) async fn shutdown(&mut self) {
        let Some(Running { handle, events, task }) = self.service.take() else { return };
        drop(events);
        handle.shutdown().await;
        self.ended_at = Some(Instant::now());
        if let Err(error) = task.await {
            tracing::warn!(%error, "the network service ended with an error");
        }
    }

    /// Replaces the service by one with this identity and the peers of the old one.
    pub(super) async fn restart(&mut self, seed: Zeroizing<[u8; 32]>) -> Result<(), net::Error> {
        if let Some(handle) = self.own().filter(|_| !self.is_at_port()) {
            let good = handle.good_peers().await;
            if !good.is_empty() {
                Arc::make_mut(&mut self.config).remembered = good;
            }
        }
        self.shutdown().await;
        self.seed = seed;
        self.car.iter_mut().for_each(|car| car.register(peer_of(&self.seed)));
        if self.is_at_port() { Ok(()) } else { self.start_service().await }
    }
}

async fn service(
    config: net::Config,
    seed: &Zeroizing<[u8; 32]>,
    city: Option<Arc<dyn CityLink>>,
) -> Result<(Current, Running), net::Error> {
    // libp2p needs a registry of its own at its start, and the metrics of a replaced
    // service go with it.
    let mut registry = Registry::with_prefix("hailmesh");
    let (handle, events, task) = match city {
        Some(city) => simulation::service(&config, peer_of(seed), city),
        None => Service::start(config, seed, Some(&mut registry)).await?,
    };
    Ok((Current { handle: handle.clone(), registry: Arc::new(registry) }, Running { handle, events, task }))
}
