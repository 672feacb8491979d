#![expect(unreachable_code, reason = "libp2p derives a conversion for behaviours without events")]

use std::time::Duration;

use futures::StreamExt;
use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::MemoryTransport;
use libp2p::core::upgrade::Version;
use libp2p::identity::Keypair;
use libp2p::multiaddr::Protocol;
use libp2p::swarm::{self, DialError, Swarm, SwarmEvent};
use libp2p::{Transport, noise, ping, relay, yamux};

use super::*;

fn addr(text: &str) -> Multiaddr {
    text.parse().unwrap()
}

fn host(host: usize) -> Multiaddr {
    addr(&format!("/ip4/203.0.113.{host}/udp/1/quic-v1"))
}

fn connection(id: usize) -> ConnectionId {
    ConnectionId::new_unchecked(id)
}

#[test]
fn a_stranger_cannot_direct_hole_punching_at_a_third_party() {
    let mut punch = HolePunching::new(PeerId::random());
    let peers: Vec<PeerId> = (0..4).map(|_| PeerId::random()).collect();
    for bad in ["/ip4/127.0.0.1/tcp/5432", "/ip4/192.168.1.1/tcp/80", "/ip4/203.0.113.1/udp/53"] {
        assert!(!punch.allows(&peers[0], &[addr(bad)]), "{bad}");
    }
    let port = |port: usize| addr(&format!("/ip4/203.0.113.1/udp/{port}/quic-v1"));
    assert!(!punch.allows(&peers[0], &(1..=ADDRS_MAX + 1).map(port).collect::<Vec<_>>()));
    assert!(punch.allows(&peers[0], &[port(1), port(2)]) && punch.allows(&peers[1], &[port(3)]));
    assert!(!punch.allows(&peers[2], &[port(4)]), "a third key at one machine");
    assert!(punch.allows(&peers[0], &[port(5)]), "another try of the first");
}

#[test]
fn only_a_few_public_addresses_are_named() {
    let mut punch = HolePunching::new(PeerId::random());
    punch.observed(connection(0), &addr("/ip4/192.168.1.1/tcp/80"));
    assert!(punch.named().is_empty());
    for port in 1..20 {
        punch.observed(connection(port), &addr(&format!("/ip4/203.0.113.1/udp/{port}/quic-v1")));
    }
    assert_eq!(punch.named().len(), ADDRS_MAX);
    assert!(punch.is_port_new_for_each());
    let mut punch = HolePunching::new(PeerId::random());
    punch.observed(connection(0), &addr("/ip4/203.0.113.1/tcp/1"));
    punch.observed(connection(1), &host(1));
    assert!(!punch.is_port_new_for_each());
}

#[test]
fn a_connection_counts_with_its_last_observation_only() {
    let mut punch = HolePunching::new(PeerId::random());
    punch.observed(connection(0), &host(1));
    (2..20).for_each(|n| punch.observed(connection(1), &host(n)));
    assert_eq!(punch.named(), [&host(19), &host(1)]);
    let listener = addr("/ip4/203.0.113.19/udp/4001/quic-v1");
    punch.translated(&listener);
    punch.observed(connection(1), &host(19));
    assert_eq!(punch.named(), [&host(19), &listener, &host(1)]);
    punch.forget(connection(1));
    assert_eq!(punch.named(), [&host(1)]);
}

#[derive(NetworkBehaviour)]
struct Node {
    relay: relay::Behaviour,
    relayed: relay::client::Behaviour,
    punch: HolePunching,
    ping: ping::Behaviour,
}

/// A node that reaches nothing outside of this process.
fn node() -> Swarm<Node> {
    let keypair = Keypair::generate_ed25519();
    let local = keypair.public().to_peer_id();
    let (circuits, relayed) = relay::client::new(local);
    let transport = circuits
        .or_transport(MemoryTransport::default())
        .upgrade(Version::V1)
        .authenticate(noise::Config::new(&keypair).unwrap())
        .multiplex(yamux::Config::default())
        .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));
    let relay = relay::Behaviour::new(local, relay::Config::default());
    let ping = ping::Behaviour::new(ping::Config::new().with_interval(Duration::from_millis(5)));
    let node = Node { relay, relayed, ping, punch: HolePunching::new(local) };
    Swarm::new(transport.boxed(), node, local, swarm::Config::with_tokio_executor())
}

/// The addresses of a failed dial, without the peer.
fn dialled(event: SwarmEvent<NodeEvent>) -> Option<BTreeSet<Multiaddr>> {
    let SwarmEvent::OutgoingConnectionError { error, .. } = event else { return None };
    let DialError::Transport(tried) = error else { panic!("the addresses were not dialled: {error:?}") };
    Some(tried.iter().map(|(addr, _)| address::split_peer(addr).0).collect())
}

#[tokio::test]
async fn each_side_dials_the_newest_addresses_of_the_other_once_punching_has_begun() {
    assert!(round_trips_until_a_dial([false, false]).await >= 20);
}

#[tokio::test]
async fn no_side_dials_while_either_is_congested_and_both_do_afterwards() {
    for paused in [[true, false], [false, true]] {
        assert!(round_trips_until_a_dial(paused).await >= 60, "{paused:?}");
    }
}

/// The driver begins to punch after 20 round trips. A pause of the driver or the rider ends after 60.
async fn round_trips_until_a_dial([is_driver_paused, is_rider_paused]: [bool; 2]) -> u32 {
    let (mut relay, mut driver, mut rider) = (node(), node(), node());
    driver.behaviour().punch.set_paused(is_driver_paused);
    rider.behaviour().punch.set_paused(is_rider_paused);
    for n in 1..=30 {
        driver.behaviour_mut().punch.observed(connection(usize::MAX - n), &host(n));
        rider.behaviour_mut().punch.observed(connection(usize::MAX - n), &host(100 + n));
    }
    let at = Multiaddr::from(Protocol::Memory(getrandom::u64().unwrap() | 1));
    relay.listen_on(at.clone()).unwrap();
    relay.add_external_address(at.clone());
    relay.behaviour_mut().relay.set_status(Some(relay::Status::Enable));
    driver.listen_on(address::behind(&at, *relay.local_peer_id())).unwrap();
    let (mut by_driver, mut by_rider) = (None, None);
    let mut round_trips = 0;
    let punching = async {
        while by_driver.is_none() || by_rider.is_none() {
            tokio::select! {
                _ = relay.select_next_some() => {}
                event = driver.select_next_some() => match event {
                    SwarmEvent::NewListenAddr { address, .. } => rider.dial(address).unwrap(),
                    SwarmEvent::Behaviour(NodeEvent::Ping(ping)) if ping.peer == *rider.local_peer_id() => {
                        round_trips += u32::from(by_driver.is_none() && by_rider.is_none());
                        if round_trips == 20 {
                            driver.behaviour_mut().punch.begin(&ping.peer);
                        } else if round_trips == 60 {
                            driver.behaviour().punch.set_paused(false);
                            rider.behaviour().punch.set_paused(false);
                        }
                    }
                    event => by_driver = by_driver.take().or(dialled(event)),
                },
                event = rider.select_next_some() => by_rider = by_rider.take().or(dialled(event)),
            }
        }
    };
    hailmesh_rt::time::timeout(Duration::from_secs(30), punching).await.expect("both sides dial");
    assert_eq!(by_rider, Some((25..=30).map(host).collect()));
    assert_eq!(by_driver, Some((125..=130).map(host).collect()));
    round_trips
}
