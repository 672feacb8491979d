//! Nodes keep apart from release 0.0.0, which cannot ride with them (P25.3, P25.4). A raw peer speaks
//! as that release does; `tests/cli/releases.rs` uses the real programs.

use ed25519_dalek::SigningKey;
use hailmesh_net::{Multiaddr, peer_id};
use hailmesh_node::Finding;
use hailmesh_node::clock::Clock;
use hailmesh_node::market::RideOrder;
use hailmesh_types::{Amount, Cell, Duration, NetworkName, PublicKey, Resolution, Role, StatementId};
use hailmesh_wire::{
    Address, DriverOffer, DriverTerms, Extensions, Frame, FrameContent, Kind, Near, NetworkId, RejectReason,
    Request, RideState, Signed, Topic, Verified, pad, unpad,
};
use libp2p::gossipsub::IdentTopic;
use libp2p::request_response::{self, Message};
use libp2p::swarm::{Swarm, SwarmEvent};
use rand::RngExt as _;

use crate::city::{HERE, NEAR, NETWORK, Person, Ride, Spec, eventually, point, ride_request};
use crate::raw::{self, Protocols, ProtocolsEvent};

const OLD: &str = "hailmesh/0.0.0";
/// The first release that rides with all later ones.
const FIRST_COMPATIBLE: &str = "hailmesh/0.1.0";

#[tokio::test]
async fn an_old_car_is_neither_quoted_nor_asked() {
    for is_forwarded in [false, true] {
        let relay = Spec::relay().start().await;
        let rider = Spec::rider().knows(&relay).await.start().await;
        until_subscribed(&relay).await;
        let mut old = Release::start(OLD).await;
        old.offer_to(if is_forwarded { &relay } else { &rider }).await;
        let finding = old.during(finding(&rider)).await;
        assert!(finding.blocks && finding.what.contains("hailmesh 0.0.0"), "{finding}");
        let heard = async || (rider.status().await.snapshot.accepted > 0).then_some(());
        old.during(eventually("the offer", heard)).await;
        assert!(rider.node.quote_order(ride_request().into()).await.unwrap().items.is_empty());
        assert!(rider.search().await.items.is_empty());

        let driver = old.during(Spec::driver().knows(&rider).await.start()).await;
        old.during(async { Ride::agreed(&driver, &rider, rider.request().await).await }).await;
        assert_eq!(old.asked, []);
    }
}

#[tokio::test]
async fn a_request_for_an_old_car_is_withheld_and_counts_against_no_one() {
    // With issuers, an offer does not tell the release.
    let issuer = PublicKey::from(SigningKey::from_bytes(&[1; 32]).verifying_key());
    let relay = Spec::relay().start().await;
    let rider = Spec::rider().with(|settings| {
        settings.network.issuers = vec![issuer.to_string()];
        "l0".clone_into(&mut settings.policy.driver_level);
    });
    let rider = rider.knows(&relay).await.start().await;
    until_subscribed(&relay).await;
    let mut old = Release::start(OLD).await;
    old.offer_to(&relay).await;
    old.during(rider.sees_drivers(1)).await;
    let ride = rider.request_as(RideOrder { patience: Duration::from_secs(60), ..ride_request() }).await;
    old.during(finding(&rider)).await;
    let is_withheld = async || rider.node.ride(ride).await.unwrap().filter(|view| view.asked == 0);
    old.during(eventually("the end of the REQUEST", is_withheld)).await;
    rider.execute(hailmesh_node::market::Action::Cancel(ride)).await;
    let no_match = rider.until(ride, &[RideState::Cancelled]).await.no_match.expect("the reasons");
    assert!(no_match.asked == 0 && no_match.answers.is_empty(), "{no_match:?}");
    assert_eq!(rider.status().await.snapshot.drivers, 0);
    assert_eq!(old.asked, []);
}

#[tokio::test]
async fn an_old_rider_binds_no_driver_and_is_not_blamed() {
    let driver = Spec::driver().start().await;
    eventually("an offer", async || driver.status().await.snapshot.offer).await;
    let mut compatible = Release::start(FIRST_COMPATIBLE).await;
    let near = Near { side: Role::Driver, cell: cell(NEAR, Resolution::RIDER), skip: 0 };
    let answer = compatible.ask(&driver, &Frame::new(FrameContent::Near(near))).await;
    let FrameContent::Offers(mut offers) = answer.content else { panic!("{answer:?}") };
    let offer = Signed::<DriverOffer>::decode(offers.remove(0)).unwrap();

    // The REQUEST is the first message of the connection, ahead of the answer to identify.
    let mut old = Release::start(OLD).await;
    let answer = old.ask(&driver, &request(&offer)).await;
    assert_eq!(answer.content, FrameContent::Refused(RejectReason::Unsupported));
    assert!(driver.node.rides().await.unwrap().is_empty());
    old.during(finding(&driver)).await;

    // Its RIDER_OFFER has another form than that of P4.3.
    let (network, key) = (NetworkId::of(&network()), old.key.verifying_key().to_bytes());
    let head = [&[0x86, 1, 2, 0x48], &network.as_bytes()[..], &[0x58, 32], &key].concat();
    let rider_offer = [head, vec![0x41, 0x80, 0x58, 64], vec![0; 64]].concat();
    old.publish(&Topic::riders(&self::network(), cell(HERE, Resolution::TOPIC)), rider_offer).await;
    let judged = async || driver.status().await.snapshot.stopped.get("body").copied();
    old.during(eventually("the verdict", judged)).await;
    let peers = driver.node.peers().await;
    let score = peers.iter().find(|peer| peer.agent.as_deref() == Some(OLD)).expect("it is connected").score;
    assert!(score >= 0.0, "{score}");

    let answer = compatible.ask(&driver, &request(&offer)).await;
    assert_eq!(Frame::peek_kind(&answer.encode()), Some(Kind::Accept), "{answer:?}");
}

/// A relay keeps no old car in its book, so only a rider that has subscribed hears of one.
async fn until_subscribed(relay: &Person) {
    // The first topic is that of evidence.
    let has_cells = async || relay.node.peers().await.into_iter().find(|peer| peer.mesh_topics > 1);
    eventually("the rider's topics", has_cells).await;
}

async fn finding(person: &Person) -> Finding {
    let found = async || person.status().await.findings.into_iter().find(|found| found.name == "release");
    eventually("the finding", found).await
}

fn network() -> NetworkName {
    NETWORK.parse().unwrap()
}

fn cell(place: &str, resolution: Resolution) -> Cell {
    Cell::at(*point(place).expose(), resolution)
}

fn new_key() -> SigningKey {
    let seed: [u8; 32] = rand::rng().random();
    println!("seed of a key: {seed:?}");
    SigningKey::from_bytes(&seed)
}

/// A REQUEST that the driver of this offer accepts.
fn request(offer: &Signed<DriverOffer>) -> Frame {
    let wanted = ride_request();
    let body = Request {
        to: *offer.signer(),
        issued: Clock::start().now(),
        offer_id: offer.id(),
        driver_slot: offer.body().slot,
        rider_slot: 0,
        attempt: 1,
        nonce: [0; 16],
        pickup_cell: cell(NEAR, Resolution::PICKUP),
        drop_cell: None,
        dist: 2_000,
        ride_time: Duration::from_secs(300),
        party: wanted.party,
        class: wanted.class,
        features: wanted.features,
        max_fare: Amount::from_minor(100_000).unwrap(),
        ttl: Duration::from_secs(30),
        counter_id: None,
        invite_id: None,
        cert_id: None,
        certs: Vec::new(),
        pow: None,
        ext: Extensions::NONE,
    };
    Frame::statement(Verified::sign(&new_key(), NetworkId::of(&network()), body).bytes())
}

/// A peer that names itself as a release does. It runs only while one of its methods does.
struct Release {
    swarm: Swarm<Protocols>,
    key: SigningKey,
    /// The frames that nodes have sent to it.
    asked: Vec<Frame>,
}

impl Release {
    async fn start(agent: &str) -> Self {
        let key = new_key();
        let swarm = raw::release(key.to_bytes(), agent);
        let mut release = Self { swarm, key, asked: Vec::new() };
        while release.swarm.listeners().next().is_none() {
            release.step().await;
        }
        release
    }

    /// Handles one event; returns it if it is an answer.
    async fn step(&mut self) -> Option<Frame> {
        let event = raw::until(&mut self.swarm, Some).await;
        match &event {
            SwarmEvent::OutgoingConnectionError { error, .. } => println!("a dial has failed: {error:?}"),
            SwarmEvent::ConnectionClosed { cause, .. } => println!("a connection has closed: {cause:?}"),
            _ => {}
        }
        let SwarmEvent::Behaviour(ProtocolsEvent::Exchange(request_response::Event::Message {
            message, ..
        })) = event
        else {
            return None;
        };
        let frame = |bytes: &[u8]| Frame::decode(unpad(bytes).unwrap()).unwrap();
        match message {
            Message::Request { request, .. } => self.asked.push(frame(&request)),
            Message::Response { response, .. } => return Some(frame(&response)),
        }
        None
    }

    async fn during<T>(&mut self, work: impl Future<Output = T>) -> T {
        let mut work = Box::pin(work);
        loop {
            tokio::select! {
                biased;
                done = &mut work => return done,
                _ = self.step() => {}
            }
        }
    }

    async fn ask(&mut self, person: &Person, frame: &Frame) -> Frame {
        let status = person.status().await;
        let (peer, bytes) = (peer_id(&status.snapshot.peer), pad(&frame.encode()).unwrap());
        self.swarm.behaviour_mut().exchange.send_request_with_addresses(&peer, bytes, status.listen);
        loop {
            if let Some(answer) = self.step().await {
                return answer;
            }
        }
    }

    /// Publishes as soon as a peer listens.
    async fn publish(&mut self, topic: &Topic, bytes: Vec<u8>) {
        let topic = IdentTopic::new(topic.to_string());
        let hash = topic.hash();
        while !self.swarm.behaviour_mut().gossip().all_peers().any(|(_, topics)| topics.contains(&&hash)) {
            self.step().await;
        }
        self.swarm.behaviour_mut().gossip().publish(topic, bytes).unwrap();
    }

    /// Connects to a node and offers a car, naming a certificate as release 0.0.0 always does.
    async fn offer_to(&mut self, person: &Person) {
        let there: Multiaddr = person.status().await.listen.remove(0);
        self.swarm.dial(there).unwrap();
        let profile = Spec::driver().settings.driver.profile().unwrap();
        let body = DriverOffer {
            seq: 1,
            issued: Clock::start().now(),
            ttl: Duration::from_secs(120),
            cell: cell(NEAR, Resolution::DRIVER),
            slot: 0,
            live: Some(DriverTerms {
                class: profile.class,
                seats: profile.seats,
                features: profile.features,
                tariff: profile.tariff,
                accept_mode: profile.accept_mode,
            }),
            addrs: self.swarm.listeners().map(|addr| Address::new(addr.to_vec()).unwrap()).collect(),
            cert_id: Some(StatementId::from_bytes([7; 32])),
            certs: Vec::new(),
            pow: None,
            head: None,
            ext: Extensions::NONE,
        };
        let topic = Topic::drivers(&network(), body.cell.parent(Resolution::TOPIC));
        // A free car listens to its cell, and a relay takes offers only there.
        self.swarm.behaviour_mut().gossip().subscribe(&IdentTopic::new(topic.to_string())).unwrap();
        let offer = Verified::sign(&self.key, NetworkId::of(&network()), body);
        self.publish(&topic, offer.bytes().to_vec()).await;
    }
}
