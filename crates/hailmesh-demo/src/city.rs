//! The nodes of the demo.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

use futures::future::try_join_all;
use hailmesh_market::{Action, Completion, Role};
use hailmesh_net::Tap;
use hailmesh_node::config::Settings;
use hailmesh_node::home::Home;
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::{Multiaddr, Node, NodeConfig, NodeHandle, SearchRequest};
use hailmesh_terminal::exit::Failure;
use hailmesh_types::{GeoPoint, PublicKey};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::car::Car;
use super::meter::Meter;
use super::relay::Relay;
use super::slow_link::SlowLink;
use super::streets::SPEED_KMH;
use super::{DemoConfig, Streets};
use crate::scene::NETWORK_NAME;

/// Nodes started before it that a node dials.
const PEERS_DIALLED: usize = 5;
/// Nodes that start at a time: each start makes keys and opens ports.
const START_BATCH_SIZE: usize = 8;
/// The first stream of draws for links; those below are of people.
const FIRST_LINK_STREAM: u64 = 1 << 32;
/// How long riders may take to see drivers.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(30);

/// The least fare on a map, in dollars. Trips are short so that they end within a minute, and nearly all would cost the
/// default minimum. The other prices are the default ones, so a rider from outside accepts every fare.
const MINIMUM_FARE: &str = "3.00";

/// The colours of the cars, in turn.
const CAR_COLOURS: [&str; 5] = ["white", "silver", "blue", "red", "black"];

/// Running nodes.
#[derive(Debug)]
pub(super) struct City {
    pub(super) drivers: Vec<NodeHandle>,
    /// The car of each driver.
    pub(super) cars: Vec<Car>,
    pub(super) riders: Vec<NodeHandle>,
    /// None in a city that is only measured.
    pub(super) relay: Option<Relay>,
    pub(super) meter: Meter,
    pub(super) streets: Streets,
    slow_links: Vec<SlowLink>,
}

impl City {
    /// Starts all nodes, connects them, and waits until every rider sees a driver.
    pub(super) async fn start(config: &DemoConfig, streets: Streets) -> Result<Self, Failure> {
        let mut rng = ChaCha8Rng::seed_from_u64(config.seed);
        let (drivers, riders) = (usize::from(config.drivers), usize::from(config.riders));
        let mut city = Self {
            drivers: Vec::with_capacity(drivers),
            cars: Vec::with_capacity(drivers),
            riders: Vec::with_capacity(riders),
            relay: if config.is_watched { Some(Relay::start().await?) } else { None },
            meter: Meter::default(),
            streets,
            slow_links: Vec::new(),
        };
        let mut started = 0;
        let mut addresses: Vec<Multiaddr> = Vec::new();
        let mut roles: Vec<(Role, usize)> = (0..drivers).map(|number| (Role::Driver, number)).collect();
        roles.extend((0..riders).map(|number| (Role::Rider, number)));
        for batch in roles.chunks(START_BATCH_SIZE) {
            let starts = batch.iter().map(|(role, number)| {
                let home = config.home.as_ref().map(|dir| dir.join(format!("{}-{number:03}", role.name())));
                let place = city.streets.place(&mut rng);
                let mut bootstrap = some(&mut rng, &addresses);
                if *role == Role::Driver {
                    city.cars.push(Car::at(place));
                    bootstrap.extend(city.relay.iter().map(|relay| relay.address.clone()));
                }
                let starting = NodePlan {
                    role: *role,
                    home,
                    settings: city.settings_of_resident(*role, *number, place, &bootstrap),
                    tap: city.meter.tap(started),
                    links: config.latency_ms.map(|(least, most)| (least..=most, links(config.seed, started))),
                };
                started += 1;
                starting.start()
            });
            for (role, node, address, slow_link) in try_join_all(starts.collect::<Vec<_>>()).await? {
                end_rides_of_earlier_run(&node).await?;
                if let Some(travel) = city.streets.travel() {
                    node.use_travel_time(travel).await.map_err(Failure::failed)?;
                }
                if role == Role::Driver && config.is_watched {
                    // The town's cars have long been on the road, and a client with only a WebSocket needs a circuit.
                    node.execute(Action::HideStart(false)).await.map_err(Failure::failed)?;
                    node.net().reserve_at_bootstrap_relays().await;
                }
                addresses.push(address);
                city.slow_links.extend(slow_link);
                match role {
                    Role::Driver => city.drivers.push(node),
                    Role::Rider => city.riders.push(node),
                }
            }
        }
        // The first batch had no peer to dial.
        for (number, node) in city.nodes().take(START_BATCH_SIZE).enumerate() {
            let others: Vec<Multiaddr> = addresses
                .iter()
                .enumerate()
                .filter(|(other, _)| *other != number)
                .map(|(_, a)| a.clone())
                .collect();
            for address in some(&mut rng, &others) {
                node.add_peer(address).await.map_err(Failure::failed)?;
            }
        }
        let seen = try_join_all(city.riders.iter().map(sees_a_driver));
        match tokio::time::timeout(DISCOVERY_TIMEOUT, seen).await {
            Ok(seen) => seen.map(|_| city),
            Err(_) => Err(Failure::failed(format!(
                "no rider has heard of a driver within {} s",
                DISCOVERY_TIMEOUT.as_secs()
            ))),
        }
    }

    /// All nodes, drivers first.
    pub(super) fn nodes(&self) -> impl Iterator<Item = &NodeHandle> {
        self.drivers.iter().chain(&self.riders)
    }

    /// The number of the simulated driver with this key.
    pub(super) fn driver_number(&self, key: &PublicKey) -> Option<usize> {
        let peer = hailmesh_node::peer_id(&key.to_peer_key());
        self.drivers.iter().position(|node| node.peer_id() == peer)
    }

    /// The keys with which the simulated drivers sign their offers.
    pub(super) async fn driver_keys(&self) -> Vec<PublicKey> {
        let statuses = futures::future::join_all(self.drivers.iter().map(NodeHandle::status)).await;
        statuses.into_iter().filter_map(|status| status.ok()?.key).collect()
    }

    /// The settings of a node that joins through the relay, and knows the town's speed and prices.
    pub(super) fn settings_of_newcomer(&self) -> Settings {
        self.settings_on_streets(self.relay.as_ref().map(|relay| relay.address.clone()).as_slice())
    }

    fn settings_of_resident(
        &self,
        role: Role,
        number: usize,
        at: GeoPoint,
        bootstrap: &[Multiaddr],
    ) -> Settings {
        let mut settings = self.settings_on_streets(bootstrap);
        let here = Some(format!("{},{}", at.lat(), at.lon()));
        match role {
            Role::Driver => {
                settings.driver.at = here;
                settings.driver.vehicle.plate = format!("DEMO {number:02}");
                settings.driver.vehicle.colour = CAR_COLOURS[number % CAR_COLOURS.len()].to_owned();
                settings.driver.vehicle.model = "taxi".to_owned();
            }
            Role::Rider => settings.rider.at = here,
        }
        settings
    }

    fn settings_on_streets(&self, bootstrap: &[Multiaddr]) -> Settings {
        let mut settings = settings(bootstrap);
        if self.streets.region().is_some() {
            settings.policy.speed_kmh = SPEED_KMH.into();
            settings.driver.tariff.minimum = MINIMUM_FARE.to_owned();
        }
        settings
    }

    /// Whether every connection goes through the slow link of the node that was dialled; where
    /// there are none, all is well.
    ///
    /// # Errors
    /// One that does not: what was measured is of no use.
    pub(super) async fn check_links(&self) -> Result<(), Failure> {
        if self.slow_links.is_empty() {
            return Ok(());
        }
        let mut direct = BTreeSet::new();
        for node in self.nodes() {
            direct.extend(node.status().await.map_err(Failure::failed)?.listen);
        }
        for node in self.nodes() {
            for addr in node.peers().await.into_iter().flat_map(|peer| peer.addrs) {
                // A connection without a slow link shows at the node that has dialled it.
                if direct.contains(&addr) {
                    return Err(Failure::failed(format!("a connection with {addr} has no latency")));
                }
            }
        }
        Ok(())
    }

    /// Ends all nodes, together with these further ones.
    pub(super) async fn stop<'a>(&'a self, others: impl Iterator<Item = &'a NodeHandle>) {
        let nodes = self.nodes().chain(self.relay.iter().map(|relay| &relay.node)).chain(others);
        futures::future::join_all(nodes.map(NodeHandle::shutdown)).await;
    }
}

/// A home may hold rides that Ctrl-C has interrupted. Their cars are elsewhere now, and they would bind their people.
async fn end_rides_of_earlier_run(node: &NodeHandle) -> Result<(), Failure> {
    let rides = node.rides().await.map_err(Failure::failed)?;
    for ride in rides.into_iter().filter(|view| !view.state.is_over()).map(|view| view.ride) {
        // The node refuses the actions that do not fit its role and the ride's state.
        for action in
            [Action::Cancel(ride), Action::Complete(ride, Completion::default()), Action::EndAlone(ride)]
        {
            let _refused = node.execute(action).await;
        }
    }
    Ok(())
}

/// The settings of every node of the demo: on loopback, and with a journal in memory.
pub(super) fn settings(bootstrap: &[Multiaddr]) -> Settings {
    let mut settings = Settings::default();
    settings.network.name = NETWORK_NAME.to_owned();
    settings.network.listen = vec!["/ip4/127.0.0.1/tcp/0".to_owned()];
    settings.network.bootstrap = bootstrap.iter().map(ToString::to_string).collect();
    settings.network.mdns = false;
    // In the demo every drive takes seconds, so waiting for a nearer car gains nothing.
    settings.timers.turnover_ms = 0;
    // A ride may be over before a node that left a topic is in its mesh again (10 s in
    // gossipsub); in a real city it takes minutes.
    settings.timers.listen_ahead_ms = 0;
    settings.store.url = Some("memory".to_owned());
    settings
}

/// The address at which a node listens, with its peer id.
pub(super) async fn address_of(node: &NodeHandle) -> Result<Multiaddr, Failure> {
    with_peer_id(&listener_of(node).await?, node)
}

async fn listener_of(node: &NodeHandle) -> Result<Multiaddr, Failure> {
    let listeners = node.status().await.map_err(Failure::failed)?.listen;
    listeners.into_iter().next().ok_or_else(|| Failure::failed("a node listens nowhere"))
}

fn with_peer_id(address: &Multiaddr, node: &NodeHandle) -> Result<Multiaddr, Failure> {
    format!("{address}/p2p/{}", node.peer_id()).parse().map_err(unreadable)
}

/// A few of these.
fn some(rng: &mut ChaCha8Rng, addresses: &[Multiaddr]) -> Vec<Multiaddr> {
    let mut chosen = BTreeSet::new();
    while chosen.len() < PEERS_DIALLED.min(addresses.len()) {
        chosen.insert(rng.random_range(0..addresses.len()));
    }
    chosen.into_iter().map(|number| addresses[number].clone()).collect()
}

/// The draws of the links to a node.
pub fn links(seed: u64, node: usize) -> ChaCha8Rng {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    rng.set_stream(FIRST_LINK_STREAM + node as u64);
    rng
}

/// A node to be started.
struct NodePlan {
    role: Role,
    home: Option<PathBuf>,
    settings: Settings,
    tap: Tap,
    /// Latencies of the connections to it, milliseconds, and their draws.
    links: Option<(RangeInclusive<u32>, ChaCha8Rng)>,
}

impl NodePlan {
    /// Starts it: with its address, and its slow link if links have latency.
    async fn start(self) -> Result<(Role, NodeHandle, Multiaddr, Option<SlowLink>), Failure> {
        let mut config = NodeConfig::ephemeral(Some(self.role), self.settings).map_err(Failure::failed)?;
        if let Some(dir) = self.home {
            let home = Home::open(dir).map_err(Failure::failed)?;
            config.identity = IdentityKey::load_or_create(&home, None).map_err(Failure::failed)?;
            config.home = Some(home);
            config.settings.store.url = None;
        }
        let slow_link = match self.links {
            Some((latency_ms, rng)) => Some(
                SlowLink::open(Ipv4Addr::LOCALHOST, latency_ms.into(), rng).await.map_err(Failure::failed)?,
            ),
            None => None,
        };
        let front = slow_link.as_ref().map(|slow_link| tcp(slow_link.at())).transpose()?;
        let (tap, external) = (self.tap, front.clone());
        let (node, _task) = Node::start_with_network(config, move |network| {
            network.tap = Some(tap);
            // No peer may learn a way past the slow link.
            network.tell_listeners = external.is_none();
            network.external.extend(external);
        })
        .await
        .map_err(Failure::failed)?;
        let own = listener_of(&node).await?;
        if let Some(slow_link) = &slow_link {
            slow_link.leads_to(socket(&own)?);
        }
        let address = with_peer_id(front.as_ref().unwrap_or(&own), &node)?;
        Ok((self.role, node, address, slow_link))
    }
}

/// The address `/ip4/…/tcp/…` of a socket.
pub fn tcp(at: SocketAddr) -> Result<Multiaddr, Failure> {
    format!("/ip4/{}/tcp/{}", at.ip(), at.port()).parse().map_err(unreadable)
}

/// The socket of an address `/ip4/…/tcp/…`.
pub fn socket(addr: &Multiaddr) -> Result<SocketAddr, Failure> {
    let text = addr.to_string();
    match text.split('/').collect::<Vec<_>>().as_slice() {
        ["", "ip4", ip, "tcp", port] => format!("{ip}:{port}").parse().map_err(unreadable),
        _ => Err(Failure::failed(format!("{text} is not /ip4/…/tcp/…"))),
    }
}

fn unreadable(error: impl std::fmt::Display) -> Failure {
    Failure::failed(format!("address of a node: {error}"))
}

/// Returns when this rider's book holds a driver. Offers cause no events, so it polls.
pub async fn sees_a_driver(node: &NodeHandle) -> Result<(), Failure> {
    let mut looks = tokio::time::interval(Duration::from_millis(50));
    loop {
        looks.tick().await;
        let answer = node.search(SearchRequest { limit: 1, ..SearchRequest::default() }).await;
        if !answer.map_err(Failure::failed)?.items.is_empty() {
            return Ok(());
        }
    }
}
