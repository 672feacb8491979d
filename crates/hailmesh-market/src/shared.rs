//! What both sides of the market use: the book, agreements, keys, timers, and the way out.
//!
//! A driver's and a rider's methods take `&mut Shared`, and neither knows the other.

use std::collections::VecDeque;
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use hailmesh_types::{Cell, Class, Duration, PeerKey, PublicKey, Resolution, Role, Timestamp};
use hailmesh_wire::{Address, Body, Heard, NetworkId, Signatures, Verified};
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::admission::Admission;
use crate::book::OfferBook;
use crate::codes::Refusal;
use crate::config::{Config, ConfigError};
use crate::coop::Coop;
use crate::exchange::{Exchanges, Outbox};
use crate::input::{Origin, WorkOrder};
use crate::journal::{Record, RideId, SlotRef};
use crate::link::{Link, LinkSnapshot};
use crate::mail::Mail;
use crate::matching::{Exclusion, Pace, StraightLine, TownPace, TravelTime};
use crate::notes::PreparedNotes;
use crate::output::{Event, Output};
use crate::preferences::{FAR_PICKUP_MAX, Preferences};
use crate::presence::Presence;
use crate::proof_of_work::{ProofsOfWork, next_hour};
use crate::ride::{Agreement, Ride, Seen};
use crate::rules::NodeRules;
use crate::tables::HashKey;
use crate::tables::sorted::SortedMap;
use crate::timers::{Timer, Timers};
use crate::topics::Listening;
use crate::trust::compatibility::Compatibility;
use crate::trust::witness::Witness;
use crate::update::{Effect, Update};

/// The cost of one abuse of an exchange for a peer (P13.11), and how many count.
const ABUSE_SCORE: i32 = -20;
const ABUSE_MAX: i32 = 100;
/// A rider listens to the cars of a ring of cells, and to the riders of its own cell only (P13.2).
const RIDER_EXTRA_TOPICS_MIN: i8 = 6;

/// A signing key. All users share it, so the secret is in memory once.
pub(crate) type Signer = Arc<SigningKey>;

/// Who this node is.
pub struct Keys {
    /// The side of this node; none for a relay, which only passes gossip on.
    pub role: Option<Role>,
    /// The person's key: certifies shift and ride keys (P3).
    pub identity: SigningKey,
    /// The transport identity of riders and relays for this run. A driver's is its
    /// shift key (P3.1), and this is ignored.
    pub transport: Option<PeerKey>,
    /// Whether the store was restored or copied: every shift and ride key is then
    /// replaced before anything is signed (P11.8).
    pub lost: bool,
    /// Whether this host has never run with these keys before: the node then listens for
    /// two refresh periods before it offers anything, so that a copy of it that runs
    /// elsewhere is heard first (P11.9).
    pub new_host: bool,
}

/// The keys that statements to this node may name.
pub(crate) struct Keyring {
    pub(crate) identity: SigningKey,
    pub(crate) transport: PeerKey,
    /// Shift or ride keys. A replaced one has no signer, but the node still answers for it.
    signers: SortedMap<PublicKey, Option<Signer>>,
    /// Replaced shift keys that still sign the notes of their own rides (P17.5).
    pub(crate) former: SortedMap<PublicKey, Signer>,
}

impl Keyring {
    /// Takes up a key to sign with.
    pub(crate) fn add(&mut self, key: PublicKey, signer: &Signer) {
        self.signers.insert(key, Some(Arc::clone(signer)));
    }

    /// From now on this key signs no offer and binds no slot, but the node still answers for it.
    pub(crate) fn retire(&mut self, key: PublicKey) {
        self.signers.insert(key, None);
    }

    pub(crate) fn forget(&mut self, key: &PublicKey) {
        self.signers.remove(key);
    }

    /// Whether this node signs with a key, or has signed with it.
    pub(crate) fn holds(&self, key: &PublicKey) -> bool {
        self.signers.contains_key(key)
    }

    pub(crate) fn signer(&self, key: &PublicKey) -> Option<Signer> {
        self.signers.get(key)?.clone().or_else(|| self.former.get(key).cloned())
    }

    /// Whether these bytes are a key that this node signs with now.
    pub(crate) fn signs_as(&self, key: &[u8; 32]) -> bool {
        self.signers.iter().any(|(own, signer)| signer.is_some() && own.as_bytes() == key)
    }
}

/// Why a node signs nothing any more.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Halt {
    Cloned,
    Shutdown,
}

/// A connected peer.
pub(crate) struct Peer {
    pub(crate) origin: Origin,
    /// Whether this node has asked the peer for the cars at its present place (P15.4).
    pub(crate) is_asked: bool,
    /// Whether the peer has joined a topic of drivers, and so may know of cars.
    pub(crate) hears_cars: bool,
    /// How many more topics of drivers than of riders the peer has joined.
    pub(crate) extra_car_topics: i8,
    /// When the peer's limit for questions (P15.5) has recovered from those of this node.
    pub(crate) nears_refilled_at: Timestamp,
    /// Frames that no honest node sends.
    abuse: i32,
}

impl Peer {
    /// Whether the peer has joined a topic of drivers or of riders.
    pub(crate) const fn hears_offers(&self) -> bool {
        self.hears_cars || self.extra_car_topics < 0
    }
}

/// Evidence that waits to be gossiped.
pub(crate) struct PendingEvidence {
    pub(crate) at: Timestamp,
    pub(crate) bytes: Arc<[u8]>,
}

/// See the module's documentation.
pub(crate) struct Shared {
    /// The time of the present input.
    pub(crate) now: Timestamp,
    pub(crate) config: Arc<Config>,
    pub(crate) signatures: Arc<dyn Signatures>,
    pub(crate) network: NetworkId,
    pub(crate) role: Option<Role>,
    pub(crate) keys: Keyring,
    pub(crate) work: ProofsOfWork,
    rng: ChaCha8Rng,
    pub(crate) hash_key: HashKey,
    pub(crate) travel: Arc<dyn TravelTime>,
    pub(crate) rules: NodeRules,
    pub(crate) own_periods: Option<Arc<crate::coop::OwnPeriods>>,
    /// Where a driver is going.
    pub(crate) heading: Option<crate::rules::Heading>,
    pub(crate) pace: Pace,
    pub(crate) town_pace: TownPace,
    /// The class of a driver's own vehicle.
    pub(crate) class: Class,
    /// Reads an offer that has come in a frame.
    pub(crate) read_offer: fn(&[u8]) -> Heard,
    outputs: VecDeque<Effect>,
    pub(crate) timers: Timers,
    pub(crate) peers: SortedMap<PeerKey, Peer>,
    pub(crate) presence: Presence,
    pub(crate) link: Link,
    pub(crate) compatibility: Compatibility,
    pub(crate) addresses: Vec<Address>,
    pub(crate) book: OfferBook,
    pub(crate) admission: Admission,
    pub(crate) witness: Witness,
    pub(crate) listening: Listening,
    /// The offer of this node that is out, for peers that ask (P15.4).
    pub(crate) own_offer: Option<Arc<[u8]>>,
    /// The place of this node, as its user last set it.
    pub(crate) here: Option<Seen>,
    /// The cells in which shifts began, if others learn no more of them (P14.9).
    pub(crate) starts: Vec<Cell>,
    /// How many further jumps of the position count as the start of the shift. None once the car has driven off.
    pub(crate) start_corrections_left: u8,
    /// Whether the driver shows those places only coarsely.
    pub(crate) hides_start: bool,
    pub(crate) preferences: Preferences,
    /// Until then a passenger that has ended its ride may still be in this driver's car.
    pub(crate) occupied_until: Timestamp,
    /// Whether the driver of a firm ride may see where this rider is (P8.10).
    pub(crate) shares_position: bool,
    pub(crate) agreements: SortedMap<SlotRef, Agreement>,
    pub(crate) rides: SortedMap<RideId, Ride>,
    pub(crate) exchanges: Exchanges,
    pub(crate) outbox: Outbox,
    pub(crate) mail: Box<Mail>,
    pub(crate) prepared: Box<PreparedNotes>,
    pub(crate) coop: Box<Coop>,
    /// Evidence that this node found, on its way out.
    pub(crate) evidence: Vec<PendingEvidence>,
    pub(crate) evidence_count: usize,
    pub(crate) halted: Option<Halt>,
    /// The node offers nothing before this (P11.9).
    pub(crate) quiet_until: Timestamp,
    /// When admission last dropped expired entries.
    pub(crate) tidied: Timestamp,
    pub(crate) started: Timestamp,
}

impl Shared {
    pub(crate) fn new(
        config: Arc<Config>,
        keys: &Keys,
        seed: [u8; 32],
        now: Timestamp,
        signatures: Arc<dyn Signatures>,
    ) -> Result<Self, ConfigError> {
        config.check()?;
        let limits = &config.limits;
        let identity_key = PublicKey::from(keys.identity.verifying_key());
        // A random stream apart from that of nonces, keys and delays.
        let mut secrets = ChaCha8Rng::from_seed(seed);
        secrets.set_stream(1);
        let hash_key = HashKey::new([secrets.next_u64(), secrets.next_u64()]);
        Ok(Self {
            hides_start: config.hide_start,
            preferences: Preferences::default(),
            occupied_until: Timestamp::MIN,
            now,
            network: NetworkId::of(&config.network),
            role: keys.role,
            keys: Keyring {
                identity: keys.identity.clone(),
                transport: keys.transport.unwrap_or_else(|| identity_key.to_peer_key()),
                signers: SortedMap::new(),
                former: SortedMap::new(),
            },
            work: ProofsOfWork::default(),
            rng: ChaCha8Rng::from_seed(seed),
            hash_key,
            read_offer: |bytes| Heard::new(bytes),
            rules: NodeRules::default(),
            own_periods: None,
            heading: None,
            travel: Arc::new(StraightLine { speed_kmh: config.speed_kmh }),
            pace: Pace::default(),
            town_pace: TownPace::default(),
            class: Class::STANDARD,
            outputs: VecDeque::new(),
            timers: Timers::default(),
            peers: SortedMap::new(),
            presence: Presence::default(),
            link: Link::default(),
            compatibility: Compatibility::default(),
            addresses: Vec::new(),
            book: OfferBook::with_hash_key(limits, hash_key),
            admission: Admission::of(Arc::clone(&config), hash_key).with_signatures(Arc::clone(&signatures)),
            witness: Witness::new(limits.witnessed_accepts, limits.witness_span)
                .with_signatures(Arc::clone(&signatures))
                .with_hash_key(hash_key),
            listening: Listening::new(limits.topics),
            own_offer: None,
            here: None,
            starts: Vec::new(),
            start_corrections_left: 0,
            shares_position: config.share_position,
            agreements: SortedMap::new(),
            rides: SortedMap::new(),
            exchanges: Exchanges::new(limits, hash_key),
            outbox: Outbox::default(),
            mail: Box::default(),
            prepared: Box::default(),
            coop: Box::default(),
            evidence: Vec::new(),
            evidence_count: 0,
            halted: None,
            quiet_until: now,
            tidied: now,
            started: now,
            config,
            signatures,
        })
    }

    // ---- out ----

    pub(crate) fn out(&mut self, output: Output) {
        self.outputs.push_back(Effect::Output(output));
    }

    pub(crate) fn poll_effect(&mut self) -> Option<Effect> {
        let output = self.outputs.pop_front();
        if self.outputs.is_empty() {
            // Memory that was freed a moment ago is in the cache; that of the last input may not be.
            self.outputs = VecDeque::new();
        }
        output
    }

    /// Makes records durable before the next output, together with the removal of rows that have
    /// left the outbox meanwhile.
    pub(crate) fn persist(&mut self, records: impl IntoIterator<Item = Record>) {
        let mut records: Vec<Record> = records.into_iter().collect();
        let heard = std::mem::take(&mut self.outbox.heard);
        records.extend(heard.into_iter().map(|statement| Record::OutboxDone { statement }));
        if !records.is_empty() {
            self.out(Output::Persist(records));
        }
        self.timers.clear(Timer::Flush);
    }

    pub(crate) fn flush(&mut self) {
        self.persist([]);
    }

    /// Gossips an offer of this node, or its withdrawal.
    pub(crate) fn publish_offer(&mut self, cell: Cell, bytes: &Arc<[u8]>, is_live: bool) {
        self.own_offer = is_live.then(|| Arc::clone(bytes));
        let topic = self.offer_topic(self.own_side(), cell);
        self.out(Output::Publish { topic, bytes: Arc::clone(bytes) });
    }

    /// Tells the user a notice, or another update.
    pub(crate) fn tell(&mut self, update: impl Into<Update>) {
        self.outputs.push_back(Effect::Notify(update.into()));
    }

    /// Tells the user an event that holds no English.
    pub(crate) fn notify(&mut self, event: Event) {
        self.tell(Update::Event(event));
    }

    pub(crate) fn sign<T: Body>(&self, signer: &SigningKey, body: T) -> Verified<T> {
        Verified::sign_with(&*self.signatures, signer, self.network, body)
    }

    // ---- chance ----

    pub(crate) fn random<const N: usize>(&mut self) -> [u8; N] {
        let mut bytes = [0; N];
        self.rng.fill_bytes(&mut bytes);
        bytes
    }

    /// A random span below `most`.
    pub(crate) fn jitter(&mut self, most: Duration) -> Duration {
        jitter(&mut self.rng, most)
    }

    /// When to publish an offer again (P13.9).
    pub(crate) fn refresh_after(&mut self) -> Timestamp {
        let mean = self.config.timers.offer_refresh;
        let fifth = Duration::from_millis(mean.as_millis() / 5);
        let jitter = self.jitter(fifth.saturating_mul(2));
        self.now + mean.saturating_sub(fifth).saturating_add(jitter)
    }

    // ---- proofs of work ----

    /// Whether the work for an offer in this cell is done, or none is owed. Where it is
    /// missing, the node orders it and publishes the offer when it is done.
    pub(crate) fn has_worked_for_offer(&mut self, key: &PublicKey, cell: Cell) -> bool {
        self.has_worked(key, cell.parent(Resolution::TOPIC).index())
    }

    fn has_worked(&mut self, key: &PublicKey, cell: u64) -> bool {
        let has_worked = self.order_work(key, cell, self.now);
        if let Some(ahead) = next_hour(self.now).filter(|_| has_worked) {
            self.order_work(key, cell, ahead);
        }
        has_worked
    }

    /// The same for REQUESTs of a ride key.
    pub(crate) fn has_worked_for_request(&mut self, key: &PublicKey) -> bool {
        self.has_worked(key, 0)
    }

    pub(crate) fn work_for_offer(&self, key: &PublicKey, cell: Cell) -> Option<[u8; 8]> {
        self.work.done(key, cell.parent(Resolution::TOPIC).index(), self.now)
    }

    pub(crate) fn work_for_request(&self, key: &PublicKey) -> Option<[u8; 8]> {
        self.work.done(key, 0, self.now)
    }

    /// Whether the work for a statement of that time is done; orders it where it is not.
    fn order_work(&mut self, signer: &PublicKey, cell: u64, issued: Timestamp) -> bool {
        let bits = self.config.pow_bits;
        if bits == 0 || self.work.done(signer, cell, issued).is_some() {
            return true;
        }
        if !self.work.is_ordered(signer, cell, issued) {
            let first = u64::from_le_bytes(self.random());
            let order = WorkOrder { network: self.network, signer: *signer, cell, issued, bits, first };
            self.work.add(order.clone());
            self.out(Output::Work(order));
        }
        false
    }

    // ---- others ----

    pub(crate) fn connected(&mut self, peer: PeerKey, origin: Origin) {
        self.peers
            .get_or_insert_with(peer, || Peer {
                origin,
                is_asked: false,
                hears_cars: false,
                extra_car_topics: 0,
                nears_refilled_at: Timestamp::MIN,
                abuse: 0,
            })
            .origin = origin;
        self.presence.got_peer(self.now);
    }

    pub(crate) fn disconnected(&mut self, peer: &PeerKey) {
        if self.peers.remove(peer).is_some() && self.peers.is_empty() {
            self.presence.lost_last_peer();
        }
        self.compatibility.disconnected(peer, self.now);
        self.forget_listener(peer);
    }

    /// Sets the time of the present input.
    pub(crate) fn advance_to(&mut self, now: Timestamp) {
        self.presence.runs(now, self.timers.next().map(|(due, _)| due));
        self.now = now;
    }

    /// The time of so many round trips to another node (P12.2).
    pub(crate) fn round_trips(&self, count: u32) -> Duration {
        self.link.round_trip(self.now).saturating_mul(count)
    }

    pub(crate) fn link_snapshot(&self) -> LinkSnapshot {
        self.link.snapshot(self.now, self.presence.doubts_link(self.now))
    }

    /// The link, and the jitter for an event that may make it back off.
    pub(crate) fn link_with_jitter(&mut self) -> (&mut Link, impl FnOnce(Duration) -> Duration) {
        (&mut self.link, |most| jitter(&mut self.rng, most))
    }

    /// When an answer of this peer is due, with half a round trip to spare. A connection takes two more.
    pub(crate) fn answer_time(&self, peer: &PeerKey) -> Duration {
        let trips = if self.peers.contains_key(peer) { 1 } else { 3 };
        self.round_trips(trips).saturating_add(self.round_trips(1).half())
    }

    /// The connected peers that listen to cars: relays, drivers and riders.
    pub(crate) fn car_listeners(&self) -> impl Iterator<Item = PeerKey> {
        self.peers.iter().filter(|(_, peer)| peer.hears_cars).map(|(key, _)| *key)
    }

    /// The peers that a wide search asks (P15.17). In a mesh, other riders know only what their drivers do.
    pub(crate) fn far_car_sources(&self) -> impl Iterator<Item = PeerKey> {
        let has_relay = self.link.has_relay();
        let is_source = move |peer: &Peer| {
            peer.hears_cars && (has_relay || peer.extra_car_topics < RIDER_EXTRA_TOPICS_MIN)
        };
        self.peers.iter().filter(move |(_, peer)| is_source(peer)).map(|(key, _)| *key)
    }

    /// Whether the user has exempted this rider from the limits by address (P32.5).
    pub(crate) fn is_customer(&self, peer: Option<PeerKey>) -> bool {
        peer.is_some_and(|peer| self.rules.customers.contains(&peer))
    }

    pub(crate) fn origin(&self, peer: Option<PeerKey>) -> Option<Origin> {
        self.peers.get(&peer?).map(|peer| peer.origin)
    }

    /// A peer sent what no honest node sends: its gossip counts for less (P13.11).
    pub(crate) fn blame(&mut self, peer: Option<PeerKey>) {
        if let Some(peer) = peer
            && let Some(entry) = self.peers.get_mut(&peer)
        {
            entry.abuse = entry.abuse.saturating_add(1).min(ABUSE_MAX);
            let score = entry.abuse * ABUSE_SCORE;
            self.out(Output::Score { peer, score });
        }
    }

    /// Why this node never deals with a key; none if it may.
    pub(crate) fn never(&self, key: &PublicKey, now: Timestamp) -> Option<Exclusion> {
        let identity = || self.book.driver(key)?.identity();
        if self.keys.holds(key) {
            Some(Exclusion::Own)
        } else if self.admission.bans() > 0 && self.admission.is_banned(key, identity(), now) {
            Some(Exclusion::Banned)
        } else if self.config.issuers.is_empty() {
            None
        } else if self.coop.is_blocked(identity()) {
            Some(Exclusion::Banned)
        } else {
            // For the others each search has its own least level.
            let member = self.book.driver(key).filter(|booked| booked.level.is_credentialed())?;
            self.flaw_of(member, now).map(|_| Exclusion::Level)
        }
    }

    /// Fails once the node signs nothing any more.
    pub(crate) const fn is_running(&self) -> Result<(), Refusal> {
        match self.halted {
            Some(Halt::Cloned) => Err(Refusal::Cloned),
            Some(Halt::Shutdown) => Err(Refusal::ShuttingDown),
            None => Ok(()),
        }
    }

    /// Whether the node still takes new business.
    pub(crate) fn has_room(&self) -> bool {
        self.halted.is_none() && self.outbox.len() < self.config.limits.outbox
    }

    /// The longest drive to a pickup that this driver takes.
    pub(crate) fn pickup_limit(&self) -> Duration {
        let usual = self.config.pickup_max;
        if self.preferences.far_pickups { usual.max(FAR_PICKUP_MAX) } else { usual }
    }
}

/// Sequence numbers reserved at once (W10).
pub(crate) const SEQ_BLOCK_SIZE: u64 = 1_024;

/// An unused sequence number from the block that `sent` belongs to. An offer is sent only after its
/// block is durable.
pub(crate) fn spare_seq(seq: &mut u64, limit: u64, sent: u64) -> Option<u64> {
    let durable = limit.checked_sub(SEQ_BLOCK_SIZE).is_some_and(|first| sent >= first);
    let next = *seq + 1;
    (durable && next < limit).then(|| {
        *seq = next;
        next
    })
}

fn jitter(rng: &mut ChaCha8Rng, most: Duration) -> Duration {
    let span = u64::from(most.as_millis());
    if span == 0 {
        return Duration::ZERO;
    }
    Duration::from_millis(u32::try_from(rng.next_u64() % span).unwrap_or(0))
}
