//! A driver's and a rider's marketplace on a link without delay, with all that passes between them.

use hailmesh_market::{
    Action, Config, InboundId, Input, Keys, Marketplace, MessageRef, Origin, OutboundId, Output, Record,
    RideId, RideView,
};
use hailmesh_sim::cluster::people::{place, profile, ride_request};
use hailmesh_types::{PeerKey, PublicKey, Role, Timestamp};
use hailmesh_wire::{AcceptMode, RideState, SigningKey, Subject};

pub(super) const DRIVER: usize = 0;
pub(super) const RIDER: usize = 1;
pub(super) const NETWORK: &str = "test";
pub(super) const RIDER_TRANSPORT_SEED: [u8; 32] = [9; 32];
pub(super) const PICKUP: &str = "40.7590,-73.9845";
pub(super) const DESTINATION: &str = "40.7484,-73.9857";

pub(super) struct Message {
    pub(super) from: usize,
    /// `gossip`, `request` or `answer`.
    pub(super) way: &'static str,
    pub(super) bytes: Vec<u8>,
}

/// Changes the bytes of a frame on their way.
pub(super) type Tampering = Box<dyn Fn(&Pair, Vec<u8>) -> Vec<u8>>;

pub(super) struct Pair {
    pub(super) nodes: [Marketplace; 2],
    pub(super) now: Timestamp,
    pub(super) messages: Vec<Message>,
    /// The first key that each side has stored: the shift key and the ride key.
    pub(super) seeds: [Option<[u8; 32]>; 2],
    pub(super) tampering: Option<Tampering>,
    peers: [PeerKey; 2],
}

impl Pair {
    /// The rider has heard the driver's offer.
    pub(super) fn new() -> Self {
        let now = Timestamp::from_millis(1_800_000_000_000).unwrap();
        let config =
            Config { network: NETWORK.parse().unwrap(), pow_bits: 0, hide_start: false, ..Config::default() };
        let peer_of = |seed| PublicKey::from(SigningKey::from_bytes(&seed).verifying_key()).to_peer_key();
        let rider_peer = peer_of(RIDER_TRANSPORT_SEED);
        let nodes = [(Role::Driver, 1), (Role::Rider, 2)].map(|(role, seed)| {
            let identity = SigningKey::from_bytes(&[seed; 32]);
            let keys = Keys {
                role: Some(role),
                identity,
                transport: Some(rider_peer),
                lost: false,
                new_host: false,
            };
            Marketplace::new(config.clone(), keys, [seed + 2; 32], now).unwrap()
        });
        let peers = [peer_of(nodes[DRIVER].transport_seed().unwrap().0), rider_peer];
        let mut pair = Self { nodes, now, messages: Vec::new(), seeds: [None; 2], tampering: None, peers };
        for side in [DRIVER, RIDER] {
            pair.nodes[side]
                .handle_input(now, Input::PeerConnected { peer: peers[1 - side], origin: Origin::Loopback });
            pair.execute(side, Action::Move(place(PICKUP)));
        }
        pair.execute(DRIVER, Action::GoOnline(profile(AcceptMode::Auto)));
        pair.run_until(|pair| !pair.messages.is_empty());
        pair
    }

    /// Goes through a whole ride, as far as `goes_on` lets it.
    pub(super) fn ride(&mut self, goes_on: impl Fn(&Self) -> bool) -> Option<RideId> {
        let reach = |pair: &mut Self, state| {
            pair.run_until(|pair| !goes_on(pair) || pair.view(RIDER).is_some_and(|ride| ride.state == state));
            pair.view(DRIVER).filter(|_| goes_on(pair)).map(|job| job.ride)
        };
        self.execute(RIDER, Action::Order(Box::new(ride_request(PICKUP, DESTINATION))));
        let job = reach(self, RideState::EnRoute)?;
        self.execute(DRIVER, Action::Arrive(job));
        reach(self, RideState::Arrived)?;
        self.execute(DRIVER, Action::Board(job, self.view(RIDER)?.boarding_code?.0));
        reach(self, RideState::InProgress)?;
        self.execute(DRIVER, Action::Complete(job, Default::default()));
        reach(self, RideState::Completed)?;
        Some(self.view(RIDER)?.ride)
    }

    fn view(&self, side: usize) -> Option<RideView> {
        self.nodes[side].rides(self.now).into_iter().next()
    }

    fn execute(&mut self, side: usize, action: Action) {
        self.nodes[side].execute(self.now, action).unwrap();
        self.deliver();
    }

    fn run_until(&mut self, holds: impl Fn(&Self) -> bool) {
        for _ in 0..1_000 {
            if holds(self) {
                return;
            }
            let due = self.nodes.iter().filter_map(|node| Some(node.poll_timeout()?.0)).min().unwrap();
            self.now = self.now.max(due);
            self.nodes.iter_mut().for_each(|node| node.handle_input(self.now, Input::Timeout));
            self.deliver();
        }
        panic!("the pair has not got there");
    }

    fn deliver(&mut self) {
        while let Some((from, effect)) = (0..2).find_map(|side| Some((side, self.nodes[side].poll_output()?)))
        {
            let peer = self.peers[from];
            let input = match effect {
                Output::Persist(records) => {
                    let seed = |record| if let Record::Key(key) = record { Some(key.secret.0) } else { None };
                    self.seeds[from] = self.seeds[from].or(records.into_iter().find_map(seed));
                    continue;
                }
                Output::Publish { topic, bytes } if matches!(topic.subject(), Subject::Drivers(_)) => {
                    let heard = self.pass(from, "gossip", bytes.to_vec()).into();
                    Input::Gossip { message: MessageRef { id: [0; 16], source: peer }, topic, heard }
                }
                Output::Send { ask, frame, .. } => Input::Request {
                    exchange: InboundId(ask.0),
                    peer,
                    frame: self.pass(from, "request", frame),
                },
                Output::Reply { exchange, frame } => Input::Response {
                    ask: OutboundId(exchange.0),
                    peer,
                    frame: self.pass(from, "answer", frame),
                },
                _ => continue,
            };
            self.nodes[1 - from].handle_input(self.now, input);
        }
    }

    fn pass(&mut self, from: usize, way: &'static str, bytes: Vec<u8>) -> Vec<u8> {
        let bytes = match &self.tampering {
            Some(tamper) => tamper(self, bytes),
            None => bytes,
        };
        self.messages.push(Message { from, way, bytes: bytes.clone() });
        bytes
    }
}
