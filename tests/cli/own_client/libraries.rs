//! The defaults of libp2p's libraries that a node refuses leave a line in its log.

use std::process::Command;

use futures::StreamExt as _;
use libp2p::gossipsub::{self, MessageAuthenticity};
use libp2p::identity::Keypair;
use libp2p::swarm::{NetworkBehaviour, Swarm, SwarmEvent};
use libp2p::{Multiaddr, SwarmBuilder, identify, noise, tcp, yamux};
use tokio::runtime::Runtime;

use super::address_of;
use crate::process::{Node, Place};

/// Connects a peer to the node. It runs until the result is dropped.
fn connect<B: NetworkBehaviour + Send>(
    node: &Node,
    behaviour: impl FnOnce(&Keypair) -> B,
    react: fn(&mut Swarm<B>, SwarmEvent<B::ToSwarm>),
) -> Runtime {
    let runtime = Runtime::new().unwrap();
    let _entered = runtime.enter();
    let mut swarm = SwarmBuilder::with_new_identity()
        .with_tokio()
        .with_tcp(tcp::Config::default(), noise::Config::new, yamux::Config::default)
        .unwrap()
        .with_behaviour(behaviour)
        .unwrap()
        .build();
    swarm.dial(address_of(node).parse::<Multiaddr>().unwrap()).unwrap();
    runtime.spawn(async move {
        while let Some(event) = swarm.next().await {
            react(&mut swarm, event);
        }
    });
    runtime
}

#[test]
fn signed_gossip_is_logged_by_a_driver_and_by_a_relay() {
    let place = Place::new("signed-gossip");
    for node in [place.driver(&["-vv"]), place.node(&["relay", "-vv"])] {
        let signing = |key: &Keypair| -> gossipsub::Behaviour {
            let config = gossipsub::ConfigBuilder::default().protocol_id_prefix("/hailmesh/gossip").build();
            gossipsub::Behaviour::new(MessageAuthenticity::Signed(key.clone()), config.unwrap()).unwrap()
        };
        let _peer = connect(&node, signing, |swarm, event| {
            if let SwarmEvent::Behaviour(gossipsub::Event::Subscribed { topic, .. }) = event {
                swarm.behaviour_mut().publish(topic, *b"an offer").unwrap();
            }
        });
        let line = node.wait_line("clause=P13.3");
        assert!(line.contains("field=signature is present: publish with StrictNoSign"), "{line}");
    }
}

#[test]
fn a_peer_without_our_handler_is_not_said_to_be_of_another_network() {
    let place = Place::new("no-handler");
    let driver = place.driver(&["-vv"]);
    let bare = |key: &Keypair| {
        identify::Behaviour::new(identify::Config::new("ipfs/0.1.0".to_owned(), key.public()))
    };
    let _peer = connect(&driver, bare, |_, _| {});
    driver.wait_line("a peer that handles no protocol of Hailmesh");
    let log = driver.stderr();
    assert!(log.contains("field=protocols of its identify lack /hailmesh/match/1"), "{log}");
    assert!(!log.contains("a peer of another network"), "{log}");
}

/// This build of rust-libp2p cannot make such a key, so js-libp2p dials.
#[test]
#[cfg_attr(lacks = "example-rider", ignore = "needs Node 26 and the packages of the example rider")]
fn a_key_of_another_kind_is_named() {
    const SCRIPT: &str = r#"
        import { noise } from "@chainsafe/libp2p-noise";
        import { yamux } from "@chainsafe/libp2p-yamux";
        import { generateKeyPair } from "@libp2p/crypto/keys";
        import { tcp } from "@libp2p/tcp";
        import { multiaddr } from "@multiformats/multiaddr";
        import { createLibp2p } from "libp2p";
        const node = await createLibp2p({
          privateKey: await generateKeyPair("secp256k1"),
          transports: [tcp()],
          connectionEncrypters: [noise()],
          streamMuxers: [yamux()],
        });
        await node.dial(multiaddr(process.argv[1]));
    "#;
    let place = Place::new("secp256k1");
    let driver = place.driver(&["-vv"]);
    let mut command = Command::new("node");
    command.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/hailmesh-wire/examples/rider"));
    command.args(["--input-type=module", "--eval", SCRIPT, &address_of(&driver)]);
    let _peer = Node::spawn(command);
    assert!(driver.wait_line("clause=P3.1").contains("field=peer id is not of an Ed25519 key"));
}
