//! Nobody sends an offer to a relay that gets it anyway (P13.14).

use std::net::TcpListener;
use std::time::Duration;

use futures::future::join_all;
use hailmesh_net::{Command, Config, Event, Handle, Limits, Multiaddr, Service, Verdict};
use hailmesh_types::{Cell, NetworkName, Resolution};
use hailmesh_wire::Topic;
use prometheus_client::registry::Registry;
use tokio::sync::watch;

use crate::support::{DEADLINE, TCP, config, seed};

/// A service that accepts all gossip.
struct Counted {
    handle: Handle,
    registry: Registry,
    /// The messages that it has accepted, and the peers that it has seen join the topic.
    seen: watch::Receiver<(usize, usize)>,
}

impl Counted {
    async fn start(config: Config) -> Self {
        let mut registry = Registry::default();
        let (handle, mut events, _) =
            Service::start(config, &seed("node"), Some(&mut registry)).await.unwrap();
        handle.send(Command::Subscribe(topic())).await.unwrap();
        let ((count, seen), judge) = (watch::channel((0, 0)), handle.clone());
        tokio::spawn(async move {
            while let Some(event) = events.next().await {
                match event {
                    Event::Gossip { message, .. } => {
                        judge.send(Command::Judge { message, verdict: Verdict::Accept }).await.unwrap();
                        count.send_modify(|seen| seen.0 += 1);
                    }
                    Event::Subscribed { topic: joined, .. } if joined == topic() => {
                        count.send_modify(|seen| seen.1 += 1)
                    }
                    _ => {}
                }
            }
        });
        Self { handle, registry, seen }
    }

    async fn until(&self, holds: impl Fn(usize, usize) -> bool) {
        let mut seen = self.seen.clone();
        tokio::time::timeout(DEADLINE, seen.wait_for(|seen| holds(seen.0, seen.1))).await.unwrap().unwrap();
        // The service answers after it has carried out the verdicts.
        self.handle.peers().await;
    }

    async fn publish(&self, number: usize) {
        self.handle
            .send(Command::Publish { topic: topic(), data: number.to_be_bytes().into() })
            .await
            .unwrap();
    }

    fn count(&self, name: &str) -> usize {
        let mut text = String::new();
        prometheus_client::encoding::text::encode(&mut text, &self.registry).unwrap();
        let name = format!("net_gossip_{name}_total ");
        text.lines().find_map(|line| line.strip_prefix(&name)?.parse().ok()).unwrap()
    }
}

fn topic() -> Topic {
    Topic::drivers(&NetworkName::default(), Cell::at("40.758,-73.985".parse().unwrap(), Resolution::TOPIC))
}

/// Relays, of which each names those for which `names` holds.
async fn relays(count: usize, names: impl Fn(usize, usize) -> bool) -> (Vec<Counted>, Vec<Multiaddr>) {
    let sockets: Vec<_> = (0..count).map(|_| TcpListener::bind("127.0.0.1:0").unwrap()).collect();
    let addr = |socket: &TcpListener| format!("/ip4/127.0.0.1/tcp/{}", socket.local_addr().unwrap().port());
    let addrs: Vec<Multiaddr> = sockets.iter().map(|socket| addr(socket).parse().unwrap()).collect();
    drop(sockets);
    let start = |own: usize| {
        Counted::start(Config {
            is_relay: true,
            listen: vec![addrs[own].clone()],
            external: vec!["/ip4/127.0.0.1/tcp/1/ws".parse().unwrap()],
            bootstrap: (0..count)
                .filter(|other| names(own, *other))
                .map(|other| addrs[other].clone())
                .collect(),
            limits: Limits::of_a_relay(),
            ..config(TCP)
        })
    };
    (join_all((0..count).map(start)).await, addrs)
}

async fn phone(relays: &[Multiaddr]) -> Counted {
    Counted::start(Config {
        listen: Vec::new(),
        bootstrap: relays.to_vec(),
        mdns: false,
        ..Config::default()
    })
    .await
}

/// Waits for a state that has no event.
async fn eventually(what: &str, mut holds: impl AsyncFnMut() -> bool) {
    let mut every = tokio::time::interval(Duration::from_millis(100));
    let looking = async {
        while !holds().await {
            every.tick().await;
        }
    };
    tokio::time::timeout(DEADLINE, looking).await.unwrap_or_else(|_| panic!("waited in vain for {what}"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sixty_cars_at_two_relays_upload_only_their_own_offers_and_every_copy_is_counted() {
    const CARS: usize = 60;
    let (relays, addrs) = relays(2, |own, other| own != other).await;
    let cars = join_all((0..CARS).map(|_| phone(&addrs[..1]))).await;
    join_all(cars.iter().map(|car| car.until(|_, relays| relays >= 2))).await;
    // One at a time, because a busy machine would let copies expire in their queues.
    for (number, car) in cars.iter().enumerate() {
        car.publish(number).await;
        let heard = |other: usize| number + usize::from(other > number);
        join_all(
            cars.iter().enumerate().map(|(other, car)| car.until(move |offers, _| offers == heard(other))),
        )
        .await;
    }
    assert_eq!(cars.iter().map(|car| car.count("sent")).collect::<Vec<_>>(), [2; CARS]);
    let total = |name| relays.iter().chain(&cars).map(|node| node.count(name)).sum::<usize>();
    eventually("as many copies as were sent", async || total("copies") == total("sent")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_forwards_the_offers_of_its_relays_to_a_neighbour_and_to_neither_relay() {
    const OFFERS: usize = 10;
    let (relays, addrs) = relays(2, |own, other| own != other).await;
    let with_port = |bootstrap| Config {
        listen: vec![TCP.parse().unwrap()],
        bootstrap,
        mdns: false,
        ..Config::default()
    };
    let between = Counted::start(with_port(addrs)).await;
    // The neighbour has room for one peer, so it hears only what the node between forwards.
    let mut alone = with_port(between.handle.listeners());
    (alone.limits.connections, alone.limits.connections_inbound, alone.discovery.peers_wanted) = (1, 0, 1);
    let neighbour = Counted::start(alone).await;
    let is_in_all_meshes =
        async || between.handle.peers().await.iter().filter(|it| it.mesh_topics > 0).count() == 3;
    eventually("two relays and a neighbour", is_in_all_meshes).await;
    // The second relay's copy has one hop more. On a busy machine it may be too late, so each look takes new offers.
    let mut published = 0;
    let sends_one_copy_of_each = async || {
        let before = between.count("sent");
        for _ in 0..OFFERS {
            relays[0].publish(published).await;
            published += 1;
        }
        neighbour.until(|offers, _| offers == published).await;
        between.count("sent") - before == OFFERS
    };
    eventually("offers without an echo", sends_one_copy_of_each).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_phone_still_joins_two_relays_that_do_not_know_each_other() {
    let (_relays, addrs) = relays(2, |_, _| false).await;
    let (car, between, rider) = tokio::join!(phone(&addrs[..1]), phone(&addrs), phone(&addrs[1..]));
    tokio::join!(car.until(|_, relays| relays == 1), rider.until(|_, relays| relays == 1));
    let is_in_both_meshes =
        async || between.handle.peers().await.iter().filter(|it| it.mesh_topics > 0).count() == 2;
    eventually("both relays", is_in_both_meshes).await;
    car.publish(0).await;
    rider.until(|offers, _| offers == 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_offer_takes_one_hop_among_partners_and_two_where_a_link_is_missing() {
    for (is_complete, forwarded) in [(true, 0), (false, 1)] {
        let (relays, _) =
            relays(3, |own, other| own != other && (is_complete || own == 1 || other == 1)).await;
        // No event tells that the relays have each other's lists, and an offer can be lost while two relays that have
        // dialled each other drop one connection. So each look judges the last offer, and publishes the next.
        let (mut published, mut before) = (0, ([0; 2], 0));
        let takes_the_shortest_way = async || {
            let heard = [1, 2].map(|relay| relays[relay].seen.borrow().0);
            join_all(relays.iter().map(|relay| relay.handle.peers())).await;
            let sent = relays[1].count("sent") + relays[2].count("sent");
            let (heard_before, sent_before) = std::mem::replace(&mut before, (heard, sent));
            relays[0].publish(published).await;
            published += 1;
            heard == heard_before.map(|offers| offers + 1) && sent - sent_before == forwarded
        };
        eventually("an offer without a needless copy", takes_the_shortest_way).await;
    }
}
