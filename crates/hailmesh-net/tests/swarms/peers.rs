//! The search for peers, and the reports of failures.

use std::assert_matches;
use std::net::UdpSocket;
use std::time::Duration;

use hailmesh_net::{Command, Config, Error, Event, ListenReason, Multiaddr, Service, peer_id};
use hailmesh_types::{Cell, GeoPoint, NetworkName, PeerKey, Resolution};
use hailmesh_wire::Topic;
use prometheus_client::registry::Registry;
use tokio::net::{TcpListener, TcpSocket};
use tokio::time::timeout;

use crate::exchange::echo;
use crate::raw::Raw;
use crate::support::{Node, QUIC, TCP, config, connect, evidence, seed};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_bootstrap_address_is_enough() {
    for listen in [TCP, QUIC] {
        let mut first = Node::start("first", config(listen)).await;
        // Without the peer id at its end, as people write addresses.
        let bootstrap = first.handle.listeners();
        let mut second = Node::start("second", Config { bootstrap, ..config(listen) }).await;
        let first_key = first.handle.local_peer();
        let second_key = second.handle.local_peer();
        let addr = second
            .wait("the bootstrap peer", |event| match event {
                Event::Connected { peer, addr, inbound: false } if *peer == first_key => Some(addr.clone()),
                _ => None,
            })
            .await;
        assert_eq!(addr, first.handle.listeners()[0]);
        first
            .wait("the newcomer", |event| match event {
                Event::Connected { peer, inbound: true, .. } if *peer == second_key => Some(()),
                _ => None,
            })
            .await;
        let peers = second.handle.peers().await;
        assert_eq!(peers.len(), 1);
        assert_eq!((peers[0].key, &peers[0].addrs), (first_key, &vec![addr.clone()]));
        assert!(second.handle.good_peers().await.contains(&(first_key, addr)));
        assert_eq!(first.handle.addresses(), [first.handle.listeners()[0].to_vec()]);
        first.handle.shutdown().await;
        second
            .wait("the end of the connection", |event| {
                (*event == Event::Disconnected { peer: first_key }).then_some(())
            })
            .await;
        first.task.await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_peer_that_was_killed_and_started_again_hears_the_topics() {
    let mut hasty = config(QUIC);
    let apart = Duration::from_millis(10);
    hasty.discovery.redial_min = apart;
    let mut survivor = Node::start("survivor", hasty).await;
    survivor.send(Command::Subscribe(evidence())).await;
    let seed = seed("killed");
    // Its runtime ends without another packet, as when a process is killed.
    let process = tokio::runtime::Runtime::new().unwrap();
    let bootstrap = vec![survivor.addr()];
    let at = Config { bootstrap, ..config(QUIC) };
    let began = std::time::Instant::now();
    let killed = process.spawn({
        let at = at.clone();
        async move { Node::start_as("killed", at, &seed).await }
    });
    let mut killed = killed.await.unwrap();
    killed.wait_subscribed(&evidence(), 1).await;
    survivor.wait_connected().await;
    // Connections within two round trips are two dials that crossed.
    tokio::time::sleep(apart + 2 * began.elapsed()).await;
    process.shutdown_background();
    let mut again = Node::start_as("again", at, &seed).await;
    again.wait_subscribed(&evidence(), 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_slow_quic_handshake_does_not_replace_the_tcp_connection() {
    let mut hasty = config(TCP);
    hasty.listen.push(QUIC.parse().unwrap());
    hasty.discovery.redial_min = Duration::from_millis(10);
    let mut hub = Node::start("hub", hasty).await;
    let (seed, mut diallers, mut connected_count) = (seed("dialler"), Vec::new(), 0);
    // Two nodes with one key stand for the two dials of one node.
    for (listen, transport) in [(TCP, "/tcp/"), (QUIC, "/udp/")] {
        let mut bootstrap = hub.handle.listeners();
        bootstrap.retain(|addr| addr.to_string().contains(transport));
        let mut dialler = Node::start_as("dialler", Config { bootstrap, ..config(listen) }, &seed).await;
        dialler.wait_connected().await;
        let peer = hub.handle.local_peer();
        dialler.send(Command::Send { ask: 0, peer, addrs: Vec::new(), frame: vec![1] }).await;
        hub.wait("a request", |event| {
            connected_count += usize::from(matches!(event, Event::Connected { .. }));
            matches!(event, Event::Request { .. }).then_some(())
        })
        .await;
        diallers.push(dialler);
    }
    assert_eq!((connected_count, hub.handle.peers().await[0].addrs.len()), (1, 2));
}

/// A rider has another identity after a restart, but the same port, at which its relay remembers the earlier one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dial_of_an_earlier_identity_does_not_replace_the_connection() {
    for listen in [TCP, QUIC] {
        let mut hasty = config(listen);
        hasty.discovery.redial_min = Duration::from_millis(10);
        let rider = Node::start("rider", hasty).await;
        let peer = rider.handle.local_peer();
        let earlier = peer_id(&PeerKey::from_bytes([9; 32]));
        let bootstrap = vec![rider.addr(), rider.handle.listeners()[0].clone().with_p2p(earlier).unwrap()];
        let mut relay = Node::start("relay", Config { bootstrap, ..config(listen) }).await;
        let _answering = echo(rider);
        relay.wait_connected().await;
        let handle = relay.handle.clone();
        let mut wait = async |what, is_wanted: fn(&Event) -> bool| {
            let pick = |event: &Event| {
                assert!(!matches!(event, Event::Disconnected { .. } | Event::SendFailed { .. }), "{event:?}");
                is_wanted(event).then_some(())
            };
            relay.wait(what, pick).await;
        };
        // The relay repeats its dial. The first ones may be so early that they count as having crossed the right one.
        for ask in 0..5 {
            wait("a failed dial", |event| matches!(event, Event::DialFailed { .. })).await;
            handle.send(Command::Send { ask, peer, addrs: Vec::new(), frame: vec![7] }).await.unwrap();
            wait("an answer", |event| matches!(event, Event::Response { .. })).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_of_one_process_can_meet_in_memory() {
    let mut first = Node::start("first", config("/memory/0")).await;
    let mut second = Node::start("second", config("/memory/0")).await;
    connect(&mut second, &mut first).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn both_sides_detect_another_network() {
    let mut here = Node::start("here", config(TCP)).await;
    let elsewhere =
        Config { network: "elsewhere".parse().unwrap(), bootstrap: vec![here.addr()], ..config(TCP) };
    let mut there = Node::start("there", elsewhere).await;
    let theirs = |event: &Event| match event {
        Event::WrongNetwork { theirs, .. } => Some(theirs.clone()),
        _ => None,
    };
    let (at_here, at_there) = tokio::join!(here.wait("a stranger", theirs), there.wait("a stranger", theirs));
    assert_eq!((at_here.as_str(), at_there.as_str()), ("/hailmesh/1/elsewhere", "/hailmesh/1/main"));
    here.wait("its end", |event| matches!(event, Event::Disconnected { .. }).then_some(())).await;
    let stranger = there.handle.local_peer();
    assert!(here.handle.good_peers().await.iter().all(|(peer, _)| *peer != stranger));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dead_bootstrap_address_is_reported_and_tried_again() {
    // Bound but not listening: no other process gets the port, and connections are refused.
    let reserved = TcpSocket::new_v4().unwrap();
    reserved.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let port = reserved.local_addr().unwrap().port();
    let addr: Multiaddr = format!("/ip4/127.0.0.1/tcp/{port}").parse().unwrap();
    let mut early = Node::start("early", Config { bootstrap: vec![addr.clone()], ..config(TCP) }).await;
    for _ in 0..2 {
        let (failed, reason) = early
            .wait("a failure", |event| match event {
                Event::DialFailed { addr, peer: None, reason } => Some((addr.clone(), reason.clone())),
                _ => None,
            })
            .await;
        assert_eq!(failed, Some(addr.clone()));
        assert!(reason.to_lowercase().contains("refused"), "{reason}");
    }
    drop(reserved);
    let _late = Node::start("late", config(&addr.to_string())).await;
    early.wait_connected().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pinned_bootstrap_peer_must_have_that_id() {
    let there = Node::start("there", config(TCP)).await;
    let stranger = peer_id(&hailmesh_types::PeerKey::from_bytes([9; 32]));
    let addr = there.handle.listeners()[0].clone().with_p2p(stranger).unwrap();
    let mut here = Node::start("here", Config { bootstrap: vec![addr.clone()], ..config(TCP) }).await;
    let reason = here
        .wait("a failure", |event| match event {
            Event::DialFailed { addr: failed, peer: Some(_), reason } if *failed == Some(addr.clone()) => {
                Some(reason.clone())
            }
            _ => None,
        })
        .await;
    assert_eq!(reason, "another peer answers there");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn remembered_peers_replace_the_bootstrap_node() {
    let mut first = Node::start("first", config(QUIC)).await;
    let mut second = Node::start("second", config(QUIC)).await;
    connect(&mut second, &mut first).await;
    let remembered = second.handle.good_peers().await;
    let mut later = Node::start("later", Config { remembered, ..config(QUIC) }).await;
    let key = first.handle.local_peer();
    later
        .wait("the remembered peer", |event| {
            matches!(event, Event::Connected { peer, .. } if *peer == key).then_some(())
        })
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_port_in_use_is_named() {
    let node = Node::start("node", config(TCP)).await;
    let theirs = node.handle.listeners()[0].clone();
    let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
    let quic: Multiaddr =
        format!("/ip4/127.0.0.1/udp/{}/quic-v1", socket.local_addr().unwrap().port()).parse().unwrap();
    for taken in [theirs, quic] {
        let error = Service::start(config(&taken.to_string()), &seed("loser"), None).await.unwrap_err();
        match &error {
            Error::Listen { addr, reason: ListenReason::InUse } => assert_eq!(*addr, taken),
            other => panic!("{other:?}"),
        }
        assert!(error.to_string().contains(&taken.to_string()), "{error}");
    }
}

#[tokio::test]
async fn an_address_of_another_machine_is_named() {
    let addr = "/ip4/203.0.113.7/tcp/0";
    let error = Service::start(config(addr), &seed("node"), None).await.unwrap_err();
    assert_matches!(&error, Error::Listen { addr: a, reason: ListenReason::NotAvailable } if a.to_string() == addr);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unspecified_addresses_become_concrete() {
    let mut config = config("/ip4/0.0.0.0/tcp/0");
    config.listen.push("/ip4/0.0.0.0/udp/0/quic-v1".parse().unwrap());
    let node = Node::start("node", config).await;
    let listeners = node.handle.listeners();
    assert!(listeners.len() >= 2, "{listeners:?}");
    assert!(listeners.iter().all(|addr| !addr.to_string().contains("0.0.0.0")), "{listeners:?}");
    let offered = node.handle.addresses();
    assert!((1..=3).contains(&offered.len()) && offered.iter().all(|addr| addr.len() <= 64));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dropping_either_end_ends_the_service() {
    let Node { handle, events, task, .. } = Node::start("node", config(TCP)).await;
    drop(events);
    task.await.unwrap();
    assert!(handle.send(Command::Subscribe(crate::support::evidence())).await.is_err());
    let Node { handle, mut events, task, .. } = Node::start("node", config(TCP)).await;
    drop(handle);
    task.await.unwrap();
    while events.next().await.is_some() {}
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn metrics_are_registered_and_name_no_topic() {
    let mut registry = Registry::default();
    let (handle, mut events, _task) =
        Service::start(config(TCP), &seed("node"), Some(&mut registry)).await.unwrap();
    let topic = Topic::drivers(&NetworkName::default(), "40.7580,-73.9855".parse().map(place).unwrap());
    handle.send(Command::Subscribe(topic.clone())).await.unwrap();
    handle.send(Command::Publish { topic: topic.clone(), data: vec![1] }).await.unwrap();
    while !matches!(events.next().await.unwrap(), Event::Published { .. }) {}
    let mut text = String::new();
    prometheus_client::encoding::text::encode(&mut text, &registry).unwrap();
    for expected in ["net_topics 1", "net_gossip_published_total{outcome=\"kept\"} 1", "libp2p_swarm"] {
        assert!(text.contains(expected), "{expected} in {text}");
    }
    let cell = topic.to_string().split('/').next_back().unwrap().to_owned();
    assert!(!text.contains(&cell), "{text}");
}

fn place(point: GeoPoint) -> Cell {
    Cell::at(point, Resolution::TOPIC)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn strangers_cannot_aim_a_node_at_a_third_party() {
    let node = Node::start("node", config(TCP)).await;
    let victim = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let addr: Multiaddr =
        format!("/ip4/127.0.0.1/tcp/{}", victim.local_addr().unwrap().port()).parse().unwrap();
    // Sixty keys that are said to be there.
    for number in 1..=60 {
        let (ask, peer) = (number.into(), PeerKey::from_bytes([number; 32]));
        let (addrs, frame) = (vec![addr.to_vec()], vec![1; 300]);
        node.send(Command::Send { ask, peer, addrs, frame }).await;
    }
    let first = timeout(crate::support::DEADLINE, victim.accept()).await.expect("the node dials");
    let mut connections = vec![first.unwrap()];
    while let Ok(connection) = timeout(Duration::from_secs(1), victim.accept()).await {
        connections.push(connection.unwrap());
    }
    assert!((1..=2).contains(&connections.len()), "{} connections", connections.len());
    node.handle.shutdown().await;
    // A node that others reach from outside does not even try services of its own machine.
    let mut open = config(TCP);
    open.external.push("/ip4/203.0.113.1/tcp/1".parse().unwrap());
    let node = Node::start("open", open).await;
    let (peer, addrs) = (PeerKey::from_bytes([61; 32]), vec![addr.to_vec()]);
    node.send(Command::Send { ask: 61, peer, addrs, frame: vec![1; 300] }).await;
    assert!(timeout(Duration::from_secs(1), victim.accept()).await.is_err(), "it dialled");
    node.handle.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn silent_peers_do_not_close_a_node_to_newcomers() {
    let relay = Node::start("relay", config(TCP)).await;
    relay.send(Command::Subscribe(evidence())).await;
    let mut silent = Vec::new();
    for _ in 0..config(TCP).limits.connections_inbound + 36 {
        let mut raw = Raw::new();
        raw.connect(relay.addr()).await;
        silent.push(tokio::spawn(async move { raw.until(|_| None::<()>).await }));
    }
    for name in ["first", "second"] {
        let mut newcomer = Node::start(name, config(TCP)).await;
        newcomer.send(Command::Subscribe(evidence())).await;
        newcomer.send(Command::Dial { addr: relay.addr() }).await;
        newcomer.wait_subscribed(&evidence(), 1).await;
        newcomer.handle.shutdown().await;
    }
    silent.iter().for_each(tokio::task::JoinHandle::abort);
    relay.handle.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_phone_connects_however_many_share_its_address() {
    let mut config_of_relay = config(TCP);
    config_of_relay.limits.connections_inbound = 16;
    let relay = Node::start("relay", config_of_relay).await;
    relay.send(Command::Subscribe(evidence())).await;
    let mut phones = std::collections::VecDeque::new();
    for _ in 0..40 {
        let mut phone = Node::start("phone", config(TCP)).await;
        phone.send(Command::Subscribe(evidence())).await;
        phone.send(Command::Dial { addr: relay.addr() }).await;
        phone.wait_subscribed(&evidence(), 1).await;
        phones.push_back(phone);
        // Phones that were pushed out dial again. On a slow machine they would push out the next one
        // before it has heard anything.
        for _ in 0..phones.len() {
            let phone: Node = phones.pop_front().expect("counted");
            if phone.handle.peers().await.is_empty() {
                phone.handle.shutdown().await;
            } else {
                phones.push_back(phone);
            }
        }
    }
    assert!(relay.handle.peers().await.iter().filter(|peer| peer.inbound).count() <= 16);
    relay.handle.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_is_no_relay_keeps_its_oldest_idle_peers_only() {
    let mut config = config(TCP);
    config.discovery.peers_wanted = 0;
    let mut host = Node::start("host", config.clone()).await;
    let mut guests = Vec::new();
    for _ in 0..38 {
        let mut guest = Node::start("guest", config.clone()).await;
        crate::support::connect(&mut guest, &mut host).await;
        guests.push(guest);
    }
    for _ in 0..10 {
        let gone =
            host.wait("a pruned peer", |event| {
                if let Event::Disconnected { peer } = event { Some(*peer) } else { None }
            })
            .await;
        assert!(guests[28..].iter().any(|guest| guest.handle.local_peer() == gone));
    }
    assert_eq!(host.handle.peers().await.len(), 28);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_full_node_drops_its_own_spare_connections_before_those_that_others_have_chosen() {
    let mut config = config(TCP);
    config.discovery.peers_wanted = 0;
    let mut host = Node::start("host", config.clone()).await;
    let mut others = Vec::new();
    for number in 0..30 {
        let mut other = Node::start("other", config.clone()).await;
        if number < 2 {
            connect(&mut host, &mut other).await
        } else {
            connect(&mut other, &mut host).await
        }
        others.push(other);
    }
    let gone =
        host.wait(
            "a pruned peer",
            |event| if let Event::Disconnected { peer } = event { Some(*peer) } else { None },
        );
    let gone = gone.await;
    assert!(others[..2].iter().any(|dialled| dialled.handle.local_peer() == gone));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_public_node_leaves_an_area_to_two_peers_with_lower_ids() {
    let [shared, own] = ["40.758,-73.985", "48.857,2.352"]
        .map(|at| Topic::drivers(&NetworkName::default(), place(at.parse().unwrap())));
    let mut seeds = [[1; 32], [2; 32], [3; 32]];
    seeds.sort_by_key(|seed| {
        libp2p::identity::Keypair::ed25519_from_bytes(*seed).unwrap().public().to_peer_id()
    });
    // A name counts as a public address.
    let public = Config { external: vec!["/dns4/localhost/tcp/1".parse().unwrap()], ..config(TCP) };
    let mut bootstrap = Vec::new();
    let mut lower = Vec::new();
    for seed in &seeds[..2] {
        let node = Node::start_as("lower", public.clone(), seed).await;
        node.send(Command::Subscribe(shared.clone())).await;
        bootstrap.push(node.addr().to_string().replace("/ip4/127.0.0.1", "/dns4/localhost").parse().unwrap());
        lower.push(node);
    }
    let mut registry = Registry::default();
    let (handle, mut events, _task) =
        Service::start(Config { bootstrap, ..public }, &seeds[2], Some(&mut registry)).await.unwrap();
    let announced = async {
        for _ in &lower {
            while !matches!(events.next().await.unwrap(), Event::Subscribed { .. }) {}
        }
        for topic in [shared, own] {
            handle.send(Command::Subscribe(topic)).await.unwrap();
        }
        // No event tells of an announcement.
        let mut polls = tokio::time::interval(Duration::from_millis(50));
        loop {
            polls.tick().await;
            let mut text = String::new();
            prometheus_client::encoding::text::encode(&mut text, &registry).unwrap();
            if let Some(line) =
                text.lines().find(|line| line.starts_with("net_areas ") && *line != "net_areas 0")
            {
                break line.to_owned();
            }
        }
    };
    assert_eq!(timeout(crate::support::DEADLINE, announced).await.unwrap(), "net_areas 1");
}
