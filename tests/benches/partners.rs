//! How many offers of 20,000 cars one link carries to a relay, from a partner and from a stranger (P15.18).
//!
//! The receiver is a whole relay node. The sender is a relay's network service, which publishes one offer of each car
//! within 20 s. Each brings a new certificate, and so costs two verifications.
//!
//! `cargo bench -p hailmesh-tests --bench partners`; takes about a minute.
#![forbid(unsafe_code)]

mod common;

use std::time::Duration;

use common::offers::offer;
use hailmesh_net::{self as net, Service};
use hailmesh_node::config::Settings;
use hailmesh_node::{Node, NodeConfig};
use hailmesh_types::{Cell, Resolution};
use hailmesh_wire::Topic;
use tokio::time::{Instant, sleep, sleep_until};

const NETWORK: &str = "bench";
const LOOPBACK: &str = "/ip4/127.0.0.1/tcp/0";
const CARS: u32 = 20_000;
const OFFER_PERIOD: Duration = Duration::from_secs(20);
/// The time for the relays to meet, and for the last offers to arrive.
const PAUSE: Duration = Duration::from_secs(2);

#[tokio::main]
async fn main() {
    common::machine();
    for (name, is_partner) in [("a partner", true), ("a stranger", false)] {
        println!("from {name}: {} of {CARS} offers in the book", offers_carried(is_partner).await);
    }
}

async fn offers_carried(is_partner: bool) -> usize {
    let network = NETWORK.parse().expect("a name");
    let cells = Cell::at("40.7580,-73.9855".parse().expect("a place"), Resolution::TOPIC).disk(8);
    let topics = cells.iter().map(|cell| Topic::drivers(&network, *cell)).cycle();
    let offers: Vec<_> = (0..CARS)
        .zip(topics)
        .map(|(car, topic)| net::Command::Publish { data: offer(car, &topic), topic })
        .collect();
    let config = net::Config {
        network,
        listen: vec![LOOPBACK.parse().expect("an address")],
        mdns: false,
        is_relay: true,
        limits: net::Limits::of_a_relay(),
        gossip: net::GossipConfig::of_a_relay(),
        ..net::Config::default()
    };
    let (sender, mut events, _) = Service::start(config, &[3; 32], None).await.expect("a service");
    tokio::spawn(async move { while events.next().await.is_some() {} });

    let mut settings = Settings::default();
    settings.network.name = NETWORK.to_owned();
    settings.network.listen = vec![LOOPBACK.to_owned()];
    settings.network.mdns = false;
    settings.network.bootstrap.extend(is_partner.then(|| sender.listeners()[0].to_string()));
    let (relay, _) =
        Node::start(NodeConfig::ephemeral(None, settings).expect("a key")).await.expect("a relay");
    if !is_partner {
        sender
            .send(net::Command::Dial { addr: relay.net().listeners().remove(0) })
            .await
            .expect("the service runs");
    }
    let start = Instant::now() + PAUSE;
    for (car, publish) in (0..).zip(offers) {
        sleep_until(start + OFFER_PERIOD * car / CARS).await;
        sender.send(publish).await.expect("the service runs");
    }
    sleep(PAUSE).await;
    let carried = relay.status().await.expect("the relay runs").snapshot.drivers;
    relay.shutdown().await;
    carried
}
