//! A stranger with many keys and three loopback addresses fills a relay, and members still ride over it (P20.6).

use std::net::{Ipv4Addr, SocketAddr};

use futures::StreamExt as _;
use hailmesh_net::{Multiaddr, PeerId};
use hailmesh_node::market::{Action, Completion};
use hailmesh_node::{Node, NodeConfig, NodeHandle};
use libp2p::multiaddr::Protocol;
use libp2p::swarm::{Swarm, SwarmEvent};
use libp2p::{SwarmBuilder, noise, relay, tcp, yamux};
use tokio::net::{TcpListener, TcpSocket};
use tokio::time::timeout;

use crate::city::{DEADLINE, Person, Ride, Spec, eventually};

const RESERVATIONS: usize = 12;
/// The last bytes of the stranger's addresses.
const STRANGER: [u8; 3] = [11, 12, 13];

/// On loopback only a relay that names a WebSocket serves. No native node dials that address.
fn name_a_socket(network: &mut hailmesh_net::Config) {
    network.external = vec!["/ip4/127.0.0.1/tcp/1/ws".parse().unwrap()];
}

async fn start_relay(circuits: usize) -> NodeHandle {
    let config = NodeConfig::ephemeral(None, Spec::relay().settings).unwrap();
    let started = Node::start_with_network(config, move |network| {
        name_a_socket(network);
        (network.limits.relayed_peers, network.limits.circuits) = (RESERVATIONS, circuits);
    });
    started.await.unwrap().0
}

fn metric(relay: &NodeHandle, name: &str) -> usize {
    let name = format!("hailmesh_net_relay_{name} ");
    relay.metrics_text().lines().find_map(|line| line.strip_prefix(&name)?.parse().ok()).unwrap()
}

/// The address of a proxy whose connections reach the relay from 127.0.0.`host`.
async fn from_host(relay: &NodeHandle, host: u8) -> Multiaddr {
    let addr = relay.net().listeners().remove(0);
    let Some(Protocol::Tcp(port)) = addr.iter().nth(1) else { panic!("the relay listens on TCP") };
    let proxy = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let own = proxy.local_addr().unwrap().port();
    tokio::spawn(async move {
        while let Ok((mut near, _)) = proxy.accept().await {
            let socket = TcpSocket::new_v4().unwrap();
            socket.bind(SocketAddr::from(([127, 0, 0, host], 0))).unwrap();
            let mut far = socket.connect((Ipv4Addr::LOCALHOST, port).into()).await.unwrap();
            near.set_nodelay(true).and(far.set_nodelay(true)).unwrap();
            tokio::spawn(async move { tokio::io::copy_bidirectional(&mut near, &mut far).await });
        }
    });
    format!("/ip4/127.0.0.1/tcp/{own}/p2p/{}", relay.peer_id()).parse().unwrap()
}

/// A new key that speaks only the relay's protocol.
struct Client {
    swarm: Swarm<relay::client::Behaviour>,
    circuit: Multiaddr,
}

impl Client {
    async fn at(relay: &NodeHandle, host: u8) -> Self {
        Self::of(from_host(relay, host).await)
    }

    fn of(relay: Multiaddr) -> Self {
        let swarm = SwarmBuilder::with_new_identity()
            .with_tokio()
            .with_tcp(tcp::Config::default().nodelay(true), noise::Config::new, yamux::Config::default)
            .unwrap()
            .with_relay_client(noise::Config::new, yamux::Config::default)
            .unwrap()
            .with_behaviour(|_, client| client)
            .unwrap()
            .with_swarm_config(|config| config.with_idle_connection_timeout(DEADLINE * 4))
            .build();
        Self { swarm, circuit: relay.with(Protocol::P2pCircuit) }
    }

    async fn next(&mut self) -> SwarmEvent<relay::client::Event> {
        timeout(DEADLINE, self.swarm.select_next_some()).await.expect("an answer of the relay")
    }

    /// Asks for a reservation, and keeps it if it is granted.
    async fn reserve(mut self) -> PeerId {
        self.swarm.listen_on(self.circuit.clone()).unwrap();
        while !matches!(
            self.next().await,
            SwarmEvent::NewListenAddr { .. } | SwarmEvent::ListenerClosed { .. }
        ) {}
        self.keep()
    }

    /// Opens circuits until one is refused, and returns their number.
    async fn open(&mut self, to: PeerId, most: usize) -> usize {
        for opened in 0..most {
            self.swarm.dial(self.circuit.clone().with(Protocol::P2p(to))).unwrap();
            loop {
                match self.next().await {
                    SwarmEvent::ConnectionEstablished { peer_id, .. } if peer_id == to => break,
                    SwarmEvent::OutgoingConnectionError { .. } => return opened,
                    _ => {}
                }
            }
        }
        most
    }

    fn keep(self) -> PeerId {
        let peer = *self.swarm.local_peer_id();
        tokio::spawn(self.swarm.for_each(async |_| ()));
        peer
    }
}

async fn flood(relay: &NodeHandle, to: PeerId, keys: usize, circuits_each: usize) {
    for host in STRANGER.into_iter().cycle().take(keys) {
        let mut client = Client::at(relay, host).await;
        client.open(to, circuits_each).await;
        client.keep();
    }
}

/// A node without a port, which only a circuit reaches.
async fn member(mut spec: Spec, relay: &NodeHandle, host: u8) -> Person {
    spec.settings.network.listen.clear();
    spec.settings.network.bootstrap = vec![from_host(relay, host).await.to_string()];
    spec.start().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "loopback-range", ignore = "needs the address 127.0.0.2")]
async fn members_ride_over_a_relay_that_a_stranger_has_filled() {
    let relay = start_relay(24).await;
    let sink = Client::at(&relay, 10).await.reserve().await;
    for host in STRANGER.into_iter().cycle().take(RESERVATIONS + 3) {
        Client::at(&relay, host).await.reserve().await;
    }
    flood(&relay, sink, 30, 1).await;
    let is_full = || (metric(&relay, "peers"), metric(&relay, "connections")) == (RESERVATIONS, 24);
    eventually("a full relay", async || is_full().then_some(())).await;

    for host in [3, STRANGER[0]] {
        let driver = member(Spec::driver(), &relay, 2).await;
        eventually("the driver's reservation", async || driver.node.net().relayed().pop()).await;
        let rider = member(Spec::rider(), &relay, host).await;
        let ride = Ride::agreed(&driver, &rider, rider.request().await).await;
        flood(&relay, driver.node.peer_id(), 6, 1).await;
        ride.arrive(&driver, &rider).await;
        ride.board(&driver, &rider).await;
        driver.execute(Action::Complete(ride.at_driver, Completion::default())).await;
        // Over a relay, the bill of so short a ride needs the rider's consent (P9.4).
        let billed = rider.any("with a bill", |view| view.total.is_some()).await;
        rider.execute(Action::AcceptFare(ride.at_rider, billed.total.unwrap())).await;
        ride.is_completed(&driver, &rider).await;
        assert!(metric(&relay, "connections") <= 24 && metric(&relay, "peers") <= RESERVATIONS);
        driver.stop().await;
        flood(&relay, sink, 9, 1).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "loopback-range", ignore = "needs the address 127.0.0.2")]
async fn the_desk_keeps_more_circuits_than_any_other_peer_gets() {
    let relay = start_relay(40).await;
    let sink = Client::at(&relay, 10).await.reserve().await;
    let (mut desk, mut other) =
        (Client::at(&relay, STRANGER[0]).await, Client::at(&relay, STRANGER[0]).await);
    relay.exempt_desk(*desk.swarm.local_peer_id()).await.unwrap();
    assert_eq!(other.open(sink, 20).await, 16);
    flood(&relay, sink, 3, 8).await;
    assert_eq!(desk.open(sink, 20).await, 20);
    let desk = desk.keep();
    flood(&relay, sink, 6, 4).await;
    assert!(relay.peers().await.iter().any(|peer| hailmesh_net::peer_id(&peer.key) == desk));
    assert!(metric(&relay, "connections") <= 40 && metric(&relay, "evicted_total") > 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "loopback-range", ignore = "needs the address 127.0.0.2")]
async fn circuits_to_one_peer_leave_room_for_a_member() {
    let relay = start_relay(hailmesh_net::Limits::of_a_relay().circuits).await;
    let target = Client::at(&relay, 2).await.reserve().await;
    flood(&relay, target, 15, 4).await;
    assert!(metric(&relay, "connections") <= 48);
    assert_eq!(Client::at(&relay, 3).await.open(target, 4).await, 4);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "loopback-range", ignore = "needs the address 127.0.0.2")]
async fn two_hundred_phones_at_one_address_dial_one_car_and_keep_their_connections() {
    let relay = start_relay(hailmesh_net::Limits::of_a_relay().circuits).await;
    let car = Client::at(&relay, 2).await.reserve().await;
    let carrier = from_host(&relay, 3).await;
    let mut opened = 0;
    for _ in 0..200 {
        let mut phone = Client::of(carrier.clone());
        opened += phone.open(car, 1).await;
        phone.keep();
    }
    assert_eq!((opened, metric(&relay, "evicted_total"), relay.peers().await.len()), (48, 0, 201));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dials_of_absent_phones_are_no_refusals_and_use_no_allowance() {
    let relay = start_relay(24).await;
    let present = Client::at(&relay, 1).await.reserve().await;
    let mut driver = Client::at(&relay, 1).await;
    for _ in 0..100 {
        assert_eq!(driver.open(PeerId::random(), 1).await, 0);
    }
    assert_eq!((driver.open(present, 1).await, metric(&relay, "refused_total")), (1, 0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cars_displace_idle_riders_and_one_without_room_tells_its_driver() {
    let mut settings = Spec::relay().settings;
    settings.network.relay_phones = Some(2);
    let config = NodeConfig::ephemeral(None, settings).unwrap();
    let (relay, _) = Node::start_with_network(config, name_a_socket).await.unwrap();
    for _ in 0..2 {
        Client::at(&relay, 1).await.reserve().await;
    }
    let mut cars = Vec::new();
    for _ in 0..2 {
        let car = member(Spec::driver(), &relay, 1).await;
        eventually("the car's reservation", async || car.node.net().relayed().pop()).await;
        cars.push(car);
    }
    let third = member(Spec::driver(), &relay, 1).await;
    let is_told = |finding: &hailmesh_node::Finding| finding.blocks && finding.what.contains("relay is full");
    eventually("the finding", async || third.node.status().await.unwrap().findings.into_iter().find(is_told))
        .await;
    assert!(cars.iter().all(|car| !car.node.net().relayed().is_empty()));
}
