//! Phones behind relays.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use hailmesh_net::{Command, Config, Event, GossipConfig, Handle, Limits, Multiaddr, Verdict};
use hailmesh_types::{Cell, NetworkName, Resolution};
use hailmesh_wire::{Frame, FrameContent, Topic};

use crate::exchange::{ask, echo, result};
use crate::support::{DEADLINE, Node, TCP, config, evidence};

/// A relay whose node follows its peers' topics, accepts all gossip and answers all requests.
async fn relay(change: impl FnOnce(&mut Config)) -> (Handle, Multiaddr) {
    let mut config = Config {
        is_relay: true,
        // On loopback only a relay that names a WebSocket serves. No native node dials that address.
        external: vec!["/ip4/127.0.0.1/tcp/1/ws".parse().unwrap()],
        limits: Limits::of_a_relay(),
        gossip: GossipConfig::of_a_relay(),
        ..config(TCP)
    };
    change(&mut config);
    let mut node = Node::start("relay", config).await;
    let started = (node.handle.clone(), node.addr());
    tokio::spawn(async move {
        while let Some(event) = node.events.next().await {
            let command = match event {
                Event::Gossip { message, data, .. } if data == b"bad" => {
                    Command::Judge { message, verdict: Verdict::Reject }
                }
                Event::Gossip { message, .. } => Command::Judge { message, verdict: Verdict::Accept },
                Event::Subscribed { topic, .. } => Command::Subscribe(topic),
                Event::Request { exchange, frame, .. } => Command::Reply { exchange, frame },
                _ => continue,
            };
            node.send(command).await;
        }
    });
    started
}

/// A node without a port that has its reservation.
async fn phone(relay: &Multiaddr) -> Node {
    let mut config = Config { listen: Vec::new(), bootstrap: vec![relay.clone()], ..config(TCP) };
    config.limits.exchange = Duration::from_secs(6);
    let mut phone = Node::start("phone", config).await;
    phone.wait("a reservation", |event| matches!(event, Event::Addresses).then_some(())).await;
    phone
}

fn cells() -> Vec<Cell> {
    Cell::at("40.758,-73.985".parse().unwrap(), Resolution::TOPIC).disk(14)
}

fn drivers(cell: Cell) -> Topic {
    Topic::drivers(&NetworkName::default(), cell)
}

async fn listener(relay: &Multiaddr, topics: &[Topic]) -> Node {
    let mut phone = phone(relay).await;
    for topic in topics {
        phone.send(Command::Subscribe(topic.clone())).await;
    }
    phone.wait_subscribed(topics.last().unwrap(), 1).await;
    phone
}

/// A car that listens only to the riders of a cell, and publishes on the topic of its drivers.
async fn car(relay: &Multiaddr, cell: Cell, offers: &[&[u8]]) -> Node {
    let car = listener(relay, &[Topic::riders(&NetworkName::default(), cell)]).await;
    for offer in offers {
        car.send(Command::Publish { topic: drivers(cell), data: offer.to_vec() }).await;
    }
    car
}

async fn next_message(node: &mut Node) -> Vec<u8> {
    node.wait(
        "a message",
        |event| if let Event::Gossip { data, .. } = event { Some(data.clone()) } else { None },
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_newcomer_in_a_wide_region_hears_its_own_cell_and_of_no_other() {
    let (_relay, addr) = relay(|_| {}).await;
    let cells = cells();
    let far: Vec<Topic> = cells[1..].iter().copied().map(drivers).collect();
    assert!(far.len() > 512);
    let _others = join_all(far.chunks(63).map(|topics| listener(&addr, topics))).await;
    let mut rider = listener(&addr, &[drivers(cells[0])]).await;
    let _far_car = car(&addr, cells[9], &[b"far"]).await;
    let _near_car = car(&addr, cells[0], &[b"bad", b"near"]).await;
    let own = [evidence(), drivers(cells[0]), Topic::riders(&NetworkName::default(), cells[0])];
    let heard = rider.wait("the offer", |event| match event {
        Event::Subscribed { topic, .. } if !own.contains(topic) => panic!("told of {topic}"),
        Event::Gossip { data, .. } => Some(data.clone()),
        _ => None,
    });
    assert_eq!(heard.await, b"near");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_relay_forwards_to_more_listeners_than_a_mesh_holds() {
    let tiny = GossipConfig {
        mesh: 1,
        mesh_low: 1,
        mesh_high: 2,
        mesh_outbound_min: 0,
        history_told: 0,
        ..GossipConfig::default()
    };
    let (_relay, addr) = relay(|config| config.gossip = tiny).await;
    let topics = [evidence(), drivers(cells()[0])];
    let mut phones = join_all((0..6).map(|_| listener(&addr, &topics))).await;
    phones[0].send(Command::Publish { topic: evidence(), data: b"revoked".to_vec() }).await;
    assert_eq!(join_all(phones[1..].iter_mut().map(next_message)).await, [b"revoked"; 5]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_relay_without_phones_joins_two_others_and_passes_on_their_latest_offers() {
    let cell = cells()[0];
    let ((_left, left), (_right, right)) = tokio::join!(relay(|_| {}), relay(|_| {}));
    let mut beside = listener(&left, &[drivers(cell)]).await;
    let mut across = listener(&right, &[drivers(cell)]).await;
    let car = car(&left, cell, &[b"before"]).await;
    assert_eq!(next_message(&mut beside).await, b"before");
    let _middle = relay(|config| config.bootstrap = vec![left, right]).await;
    assert_eq!(next_message(&mut across).await, b"before");
    car.send(Command::Publish { topic: drivers(cell), data: b"after".to_vec() }).await;
    assert_eq!(next_message(&mut across).await, b"after");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sixteen_probes_at_once_are_all_answered_also_at_another_relay() {
    let ((_own, own), (_other, other)) = tokio::join!(relay(|_| {}), relay(|_| {}));
    let cars = join_all((0..16).map(|_| phone(&other))).await;
    let mut rider = phone(&own).await;
    for (number, car) in (0..).zip(cars) {
        rider.send(ask(number, &car, vec![1])).await;
        echo(car);
    }
    let mut answered = BTreeSet::new();
    let all = rider.wait("all answers", |event| match event {
        Event::SendFailed { reason, .. } => panic!("{reason}"),
        Event::Response { ask, .. } => (answered.insert(*ask) && answered.len() == 16).then_some(()),
        _ => None,
    });
    all.await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_circuit_carries_announcements_only_once_more_is_to_follow() {
    let (_relay, addr) = relay(|_| {}).await;
    let (mut rider, car) = tokio::join!(phone(&addr), phone(&addr));
    let ends = [rider.handle.clone(), car.handle.clone()];
    let unidentified = async || {
        join_all(ends.iter().map(Handle::peers))
            .await
            .iter()
            .flatten()
            .filter(|peer| peer.agent.is_none())
            .count()
    };
    let questions: Vec<_> = (0..20).map(|number| ask(number, &car, vec![1])).collect();
    let wait = ask(20, &car, Frame::new(FrameContent::Wait { ms: 1_000 }).encode());
    echo(car);
    for (number, question) in (0..).zip(questions) {
        rider.send(question).await;
        result(&mut rider, number).await.unwrap();
    }
    assert_eq!(unidentified().await, 2);
    rider.send(wait).await;
    tokio::time::timeout(DEADLINE / 2, async { while unidentified().await > 0 {} }).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stalled_car_costs_the_rider_no_connection_to_its_relay() {
    let (relay, addr) = relay(|_| {}).await;
    let (mut rider, mut car) = tokio::join!(phone(&addr), phone(&addr));
    let key = rider.handle.local_peer();
    let link = async || relay.peers().await.into_iter().find(|peer| peer.key == key).map(|peer| peer.addrs);
    let before = link().await;
    rider.send(ask(0, &car, vec![1])).await;
    let exchange =
        car.wait("a request", |event| {
            if let Event::Request { exchange, .. } = event { Some(*exchange) } else { None }
        })
        .await;
    car.send(Command::Reply { exchange, frame: vec![2] }).await;
    assert_eq!(result(&mut rider, 0).await, Ok(vec![2]));
    rider.send(ask(1, &car, vec![1])).await;
    assert!(result(&mut rider, 1).await.is_err());
    assert_eq!(link().await, before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_full_relay_names_its_limit() {
    let (relay, addr) = relay(|config| config.limits.connections_inbound = 1).await;
    let _first = phone(&addr).await;
    assert_eq!(relay.limits_reached(), [""; 0]);
    let mut second = Node::start("second", Config { bootstrap: vec![addr], ..config(TCP) }).await;
    // The relay has counted the first refusal when the second arrives.
    for _ in 0..2 {
        second
            .wait("a refusal", |event| {
                matches!(event, Event::Disconnected { .. } | Event::DialFailed { .. }).then_some(())
            })
            .await;
    }
    assert_eq!(relay.limits_reached(), ["connections"]);
}
