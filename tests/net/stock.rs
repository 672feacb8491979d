//! A stock libp2p client is welcome if it speaks our protocol (P25.5).

use futures::StreamExt as _;
use hailmesh_net::MATCH_PROTOCOL;
use hailmesh_types::{Cell, Resolution, Role};
use hailmesh_wire::{Frame, FrameContent, Near, pad};
use libp2p::PeerId;
use libp2p::request_response::{self, Message};
use libp2p::swarm::{Swarm, SwarmEvent};
use tokio::time::timeout;

use crate::city::{DEADLINE, HERE, Person, Spec, eventually, point};
use crate::raw::{self, Protocols, ProtocolsEvent};

async fn connect(protocol: &'static str, node: &Person) -> (Swarm<Protocols>, PeerId) {
    let mut client = raw::stock(protocol);
    client.dial(node.status().await.addresses[0].clone()).unwrap();
    let peer = raw::until(&mut client, |event| match event {
        SwarmEvent::ConnectionEstablished { peer_id, .. } => Some(peer_id),
        _ => None,
    });
    let peer = peer.await;
    (client, peer)
}

/// Whether the bytes get an answer. The connection must last.
async fn is_answered(client: &mut Swarm<Protocols>, peer: &PeerId, bytes: Vec<u8>) -> bool {
    client.behaviour_mut().exchange.send_request(peer, bytes);
    let ended = raw::until(client, |event| match event {
        SwarmEvent::Behaviour(ProtocolsEvent::Exchange(event)) => {
            Some(matches!(event, request_response::Event::Message { message: Message::Response { .. }, .. }))
        }
        SwarmEvent::ConnectionClosed { .. } => panic!("the client is dropped"),
        _ => None,
    });
    ended.await
}

fn has_refused(node: &Person, labels: &str) -> bool {
    node.node.metrics_text().contains(&format!("hailmesh_net_refusals_total{{{labels}}}"))
}

#[tokio::test]
async fn a_client_that_names_no_network_is_answered_and_its_mistakes_are_counted() {
    let driver = Spec::driver().start().await;
    let (mut client, peer) = connect(MATCH_PROTOCOL, &driver).await;
    let identified = async || driver.node.peers().await.into_iter().find_map(|known| known.agent);
    tokio::select! {
        _ = eventually("the client's identify", identified) => {}
        () = raw::until(&mut client, |_| None) => {}
    }
    let near = Near { side: Role::Driver, cell: Cell::at(point(HERE).0, Resolution::TOPIC), skip: 0 };
    let near = Frame::new(FrameContent::Near(near)).encode();
    assert!(is_answered(&mut client, &peer, pad(&near).unwrap()).await);
    assert!(!is_answered(&mut client, &peer, near).await);
    assert!(is_answered(&mut client, &peer, pad(&[0x82, 1, 1]).unwrap()).await);
    assert!(has_refused(&driver, r#"what="stream",clause="P5.1",field="length or padding""#));
    assert!(has_refused(&driver, r#"what="frame",clause="P5.2",field="STATEMENT the payload is missing""#));
    assert!(driver.node.metrics_text().contains("hailmesh_net_peers_wrong_network_total 0"));
}

#[tokio::test]
async fn a_client_that_speaks_none_of_our_protocols_is_dropped() {
    let driver = Spec::driver().start().await;
    let (mut client, _) = connect("/other/1", &driver).await;
    raw::until(&mut client, |event| matches!(event, SwarmEvent::ConnectionClosed { .. }).then_some(())).await;
    assert!(has_refused(&driver, r#"what="peer",clause="P25.5",field="protocols""#));
}

#[tokio::test]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
async fn a_client_without_ping_outlasts_three_pings() {
    let driver = Spec::driver().start().await;
    let (mut client, _) = connect(MATCH_PROTOCOL, &driver).await;
    let dropped =
        async { while !matches!(client.select_next_some().await, SwarmEvent::ConnectionClosed { .. }) {} };
    assert!(timeout(DEADLINE, dropped).await.is_err());
}
