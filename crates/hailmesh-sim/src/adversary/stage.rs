//! The context of an attacker's program: its keys, the gossip that it has heard, and its actions.

use std::collections::BTreeMap;
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use hailmesh_types::{
    Cell, Duration, GeoPoint, NetworkName, PeerKey, PublicKey, Resolution, StatementId, Timestamp,
};
use hailmesh_wire::{
    Address, AnyStatement, Body, DriverOffer, EvidenceKind, Frame, Header, Heard, Kind, NetworkId,
    RiderOffer, Signatures, Signed, Topic, Verified,
};

/// Offers of others that are remembered, of each side.
const KNOWN_OFFERS_MAX: usize = 64;
/// Messages of others that it keeps to repeat them.
const RECORDED_MESSAGES_MAX: usize = 256;

/// The identity and the place of an attacker.
#[derive(Debug, Clone)]
pub struct Setup {
    /// The network under attack.
    pub network: NetworkName,
    /// The signature scheme of the network under attack.
    pub signatures: Arc<dyn Signatures>,
    /// The seed of all the attacker's keys and random draws.
    pub seed: [u8; 32],
    /// The position that the attacker claims.
    pub place: GeoPoint,
    /// The addresses in the attacker's offers.
    pub addrs: Vec<Address>,
}

/// What an attacker's program does, for its host to carry out.
#[derive(Debug, Clone)]
pub enum Action {
    /// Gossip these bytes. They may be anything.
    Publish {
        /// The topic.
        topic: Topic,
        /// The bytes.
        bytes: Arc<[u8]>,
    },
    /// Begin an exchange.
    Send {
        /// The number of the exchange, which comes back with the response.
        ask: u64,
        /// The peer.
        to: PeerKey,
        /// The frame without length and filler. It may be anything.
        frame: Vec<u8>,
    },
    /// For the checker, not for the network: this key belongs to the attacker, so that honest nodes
    /// may accuse it.
    Key(PublicKey),
    /// For the checker: these statements of this key contradict each other, so that a node that
    /// has read all of them has to expose it.
    Contradiction {
        /// The key that signed the statements.
        accused: PublicKey,
        /// The main kind of evidence that the statements make.
        kind: EvidenceKind,
        /// The statements.
        statements: Vec<StatementId>,
    },
}

/// The answer to a frame.
#[derive(Debug, Clone)]
pub struct Reply {
    /// The delay before the reply is sent.
    pub after: Duration,
    /// The frame without length and filler.
    pub frame: Vec<u8>,
}

impl Reply {
    /// An immediate reply with this frame.
    #[must_use]
    pub fn now(frame: &Frame) -> Option<Self> {
        Some(Self { after: Duration::ZERO, frame: frame.encode() })
    }

    /// An immediate reply with this statement.
    #[must_use]
    pub fn say<T: Body>(statement: &Verified<T>) -> Option<Self> {
        Self::now(&Frame::statement(statement.bytes()))
    }
}

/// Everything that an attacker's program knows and can do.
#[derive(Debug)]
pub struct Stage {
    setup: Setup,
    network: NetworkId,
    now: Timestamp,
    keys: BTreeMap<u32, SigningKey>,
    drawn: u64,
    asks: u64,
    attempts: u64,
    actions: Vec<Action>,
    drivers: BTreeMap<PublicKey, Signed<DriverOffer>>,
    riders: BTreeMap<PublicKey, Signed<RiderOffer>>,
    kept: Vec<(Topic, Heard)>,
}

impl Stage {
    pub(super) fn new(setup: Setup, now: Timestamp) -> Self {
        let network = NetworkId::of(&setup.network);
        let mut stage = Self {
            setup,
            network,
            now,
            keys: BTreeMap::new(),
            drawn: 0,
            asks: 0,
            attempts: 0,
            actions: Vec::new(),
            drivers: BTreeMap::new(),
            riders: BTreeMap::new(),
            kept: Vec::new(),
        };
        stage.key(0);
        stage
    }

    pub(super) fn turn(&mut self, now: Timestamp) {
        self.now = now;
    }

    pub(super) fn take_actions(&mut self) -> Vec<Action> {
        std::mem::take(&mut self.actions)
    }

    /// The time.
    #[must_use]
    pub const fn now(&self) -> Timestamp {
        self.now
    }

    /// The position that the attacker claims.
    #[must_use]
    pub const fn place(&self) -> GeoPoint {
        self.setup.place
    }

    /// A random point within about 1.5 km of the attacker's position on each axis.
    pub fn near(&mut self) -> GeoPoint {
        // About 1.5 km each way.
        let mut swing = || i32::try_from(self.draw(30_000)).unwrap_or(0) * 10 - 150_000;
        let (north, east) = (swing(), swing());
        let here = self.setup.place;
        GeoPoint::from_e7(here.lat_e7() + north, here.lon_e7() + east).unwrap_or(here)
    }

    /// The cell of the attacker's claimed position, at the resolution of pickups.
    #[must_use]
    pub fn cell(&self) -> Cell {
        Cell::at(self.setup.place, Resolution::PICKUP)
    }

    /// The addresses in the attacker's offers.
    #[must_use]
    pub fn addrs(&self) -> Vec<Address> {
        self.setup.addrs.clone()
    }

    /// The name of the network.
    #[must_use]
    pub const fn network_name(&self) -> &NetworkName {
        &self.setup.network
    }

    /// The id of the network.
    #[must_use]
    pub const fn network(&self) -> NetworkId {
        self.network
    }

    /// The signature scheme of the network under attack.
    #[must_use]
    pub fn signatures(&self) -> &dyn Signatures {
        &*self.setup.signatures
    }

    /// One of the attacker's keys; the first, 0, is also its transport identity.
    pub fn key(&mut self, number: u32) -> SigningKey {
        if let Some(key) = self.keys.get(&number) {
            return key.clone();
        }
        let key = SigningKey::from_bytes(&self.hash(b"key", u64::from(number)));
        self.actions.push(Action::Key(PublicKey::from(key.verifying_key())));
        self.keys.insert(number, key.clone());
        key
    }

    /// The public half of [`Stage::key`].
    pub fn public(&mut self, number: u32) -> PublicKey {
        PublicKey::from(self.key(number).verifying_key())
    }

    /// The number of one of its own keys.
    pub(super) fn number_of(&self, key: &PublicKey) -> Option<u32> {
        let is_it = |own: &SigningKey| own.verifying_key().as_bytes() == key.as_bytes();
        self.keys.iter().find(|(_, own)| is_it(own)).map(|(number, _)| *number)
    }

    /// Whether a key belongs to this attacker.
    #[must_use]
    pub fn is_own(&self, key: &PublicKey) -> bool {
        self.number_of(key).is_some()
    }

    /// Signs a statement with the attacker's key of this number.
    pub fn sign<T: Body>(&mut self, key: u32, body: T) -> Verified<T> {
        let key = self.key(key);
        Verified::sign_with(&*self.setup.signatures, &key, self.network, body)
    }

    fn hash(&self, what: &[u8], number: u64) -> [u8; 32] {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&self.setup.seed).update(what).update(&number.to_le_bytes());
        *hasher.finalize().as_bytes()
    }

    /// Bytes that cannot be predicted without the seed.
    pub fn bytes<const N: usize>(&mut self) -> [u8; N] {
        self.drawn += 1;
        let mut hasher = blake3::Hasher::new();
        hasher.update(&self.setup.seed).update(b"draw").update(&self.drawn.to_le_bytes());
        let mut bytes = [0; N];
        hasher.finalize_xof().fill(&mut bytes);
        bytes
    }

    /// A number below `bound`; 0 when that is 0.
    pub fn draw(&mut self, bound: u64) -> u64 {
        u64::from_le_bytes(self.bytes()).checked_rem(bound).unwrap_or(0)
    }

    /// A random id that names no statement.
    pub fn no_id(&mut self) -> StatementId {
        StatementId::from_bytes(self.bytes())
    }

    // ---- acting ----

    /// Counts one attack.
    pub const fn attempt(&mut self) {
        self.attempts += 1;
    }

    /// Attacks so far.
    #[must_use]
    pub const fn attempts(&self) -> u64 {
        self.attempts
    }

    /// The topic on which drivers' offers of this cell are heard.
    #[must_use]
    pub fn drivers_topic(&self, cell: Cell) -> Topic {
        Topic::drivers(&self.setup.network, cell)
    }

    /// The topic on which riders' offers of this cell are heard.
    #[must_use]
    pub fn riders_topic(&self, cell: Cell) -> Topic {
        Topic::riders(&self.setup.network, cell)
    }

    /// Gossips these bytes on a topic.
    pub fn publish(&mut self, topic: Topic, bytes: impl Into<Arc<[u8]>>) {
        self.actions.push(Action::Publish { topic, bytes: bytes.into() });
    }

    /// Gossips in the attacker's area: riders' offers on the topic of riders, everything else on that of
    /// drivers.
    pub fn publish_here(&mut self, bytes: impl Into<Arc<[u8]>>) {
        let bytes = bytes.into();
        let kind = Header::peek(&bytes).ok().and_then(|header| header.kind().ok());
        let topic = if kind == Some(Kind::RiderOffer) {
            self.riders_topic(self.cell())
        } else {
            self.drivers_topic(self.cell())
        };
        self.publish(topic, bytes);
    }

    /// Gossips on the evidence topic.
    pub fn publish_evidence(&mut self, bytes: impl Into<Arc<[u8]>>) {
        let topic = Topic::evidence(&self.setup.network);
        self.publish(topic, bytes);
    }

    /// Sends a frame; the number comes back with the response.
    pub fn send(&mut self, to: PeerKey, frame: Vec<u8>) -> u64 {
        self.asks += 1;
        self.actions.push(Action::Send { ask: self.asks, to, frame });
        self.asks
    }

    /// Sends a statement.
    pub fn tell<T: Body>(&mut self, to: PeerKey, statement: &Verified<T>) -> u64 {
        self.send(to, Frame::statement(statement.bytes()).encode())
    }

    /// Tells the checker that these statements contradict each other.
    pub fn contradict(&mut self, key: u32, kind: EvidenceKind, statements: &[StatementId]) {
        let accused = self.public(key);
        self.actions.push(Action::Contradiction { accused, kind, statements: statements.to_vec() });
    }

    // ---- what it has heard ----

    pub(super) fn note(&mut self, topic: &Topic, heard: &Heard) {
        let Ok(statement) = heard.statement() else { return };
        if self.is_own(statement.signer()) {
            return;
        }
        match statement {
            AnyStatement::DriverOffer(offer) => remember(&mut self.drivers, offer, offer.body().is_live()),
            AnyStatement::RiderOffer(offer) => remember(&mut self.riders, offer, offer.body().is_live()),
            _ => return,
        }
        if self.kept.len() >= RECORDED_MESSAGES_MAX {
            self.kept.remove(0);
        }
        self.kept.push((topic.clone(), heard.clone()));
    }

    /// A random one of the driver offers that the attacker knows; `None` if it knows none.
    pub fn some_driver(&mut self) -> Option<Signed<DriverOffer>> {
        let place = self.draw(self.drivers.len() as u64);
        self.drivers.values().nth(usize::try_from(place).ok()?).cloned()
    }

    /// The driver offers that the attacker knows.
    #[must_use]
    pub fn drivers(&self) -> Vec<Signed<DriverOffer>> {
        self.drivers.values().cloned().collect()
    }

    /// The rider offers that the attacker knows.
    #[must_use]
    pub fn riders(&self) -> Vec<Signed<RiderOffer>> {
        self.riders.values().cloned().collect()
    }

    /// The gossip messages that the attacker has kept, oldest first, each with its topic.
    #[must_use]
    pub fn kept(&self) -> &[(Topic, Heard)] {
        &self.kept
    }

    /// A random one of the gossip messages that the attacker has kept, with its topic.
    pub fn some_message(&mut self) -> Option<(Topic, Heard)> {
        let place = self.draw(self.kept.len() as u64);
        self.kept.get(usize::try_from(place).ok()?).cloned()
    }
}

fn remember<T: Body>(known: &mut BTreeMap<PublicKey, Signed<T>>, offer: &Signed<T>, is_live: bool) {
    if !is_live {
        known.remove(offer.signer());
    } else if known.len() < KNOWN_OFFERS_MAX || known.contains_key(offer.signer()) {
        known.insert(*offer.signer(), offer.clone());
    } else if known.len() >= KNOWN_OFFERS_MAX {
        known.pop_first();
        known.insert(*offer.signer(), offer.clone());
    }
}
