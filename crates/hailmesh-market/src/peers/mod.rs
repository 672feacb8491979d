//! The connected peers, and the frames to and from them (P5).
//!
//! * `exchanges`: what is open, and a peer's limits; `frames`: sending and opening; `responder`: answering.
//! * `nears`: which peers are asked for offers.
//! * `link`: how much this node's own link carries; `presence`, `link_check`: whether it works at all.

mod exchanges;
pub(crate) mod frames;
pub(crate) mod link;
pub(crate) mod link_check;
pub(crate) mod nears;
mod presence;
mod responder;

use hailmesh_types::{Duration, PeerKey, PublicKey, Timestamp};
use hailmesh_wire::Address;

use crate::context::Context;
use crate::input::Origin;
use crate::output::Output;
use crate::tables::sorted::SortedMap;
use exchanges::Exchanges;
use link::{Link, LinkSnapshot, NetworkPath};
use presence::Presence;

pub(crate) use exchanges::{About, SILENCE_THRESHOLD};
pub(crate) use responder::Responder;

/// The cost of one abuse of an exchange for a peer (P13.11), and how many count.
const ABUSE_SCORE: i32 = -20;
const ABUSE_MAX: i32 = 100;

/// A connected peer.
struct Peer {
    origin: Origin,
    /// Whether this node has asked the peer for the cars at its present place (P15.4).
    is_asked: bool,
    /// Whether the peer has joined a topic of drivers, and so may know of cars.
    hears_cars: bool,
    /// How many more topics of drivers than of riders the peer has joined.
    extra_car_topics: i8,
    /// When the peer's limit for questions (P15.5) has recovered from those of this node.
    nears_refilled_at: Timestamp,
    /// Frames that no honest node sends.
    abuse: i32,
}

impl Peer {
    /// Whether the peer has joined a topic of drivers or of riders.
    const fn hears_offers(&self) -> bool {
        self.hears_cars || self.extra_car_topics < 0
    }
}

pub(crate) struct Peers {
    connected: SortedMap<PeerKey, Peer>,
    exchanges: Exchanges,
    link: Link,
    presence: Presence,
    /// Where this node can be dialled.
    /// None between a new key and its first addresses.
    addresses: Option<Vec<Address>>,
}

impl Peers {
    pub(crate) fn new(context: &Context) -> Self {
        Self {
            connected: SortedMap::new(),
            exchanges: Exchanges::new(&context.config().limits, context.hash_key()),
            link: Link::default(),
            presence: Presence::default(),
            addresses: Some(Vec::new()),
        }
    }

    pub(crate) fn on_connected(&mut self, peer: PeerKey, origin: Origin, context: &Context) {
        self.connected
            .get_or_insert_with(peer, || Peer {
                origin,
                is_asked: false,
                hears_cars: false,
                extra_car_topics: 0,
                nears_refilled_at: Timestamp::MIN,
                abuse: 0,
            })
            .origin = origin;
        self.presence.got_peer(context.now());
    }

    pub(crate) fn on_disconnected(&mut self, peer: &PeerKey) {
        if self.connected.remove(peer).is_some() && self.connected.is_empty() {
            self.presence.lost_last_peer();
        }
    }

    pub(crate) fn is_connected(&self, peer: &PeerKey) -> bool {
        self.connected.contains_key(peer)
    }

    pub(crate) fn connected(&self) -> impl Iterator<Item = PeerKey> {
        self.connected.keys().copied()
    }

    pub(crate) fn count(&self) -> usize {
        self.connected.len()
    }

    pub(crate) fn origin(&self, peer: Option<PeerKey>) -> Option<Origin> {
        self.connected.get(&peer?).map(|peer| peer.origin)
    }

    pub(crate) fn set_origin(&mut self, peer: &PeerKey, origin: Origin) {
        if let Some(state) = self.connected.get_mut(peer) {
            state.origin = origin;
        }
    }

    /// A peer sent what no honest node sends: its gossip counts for less (P13.11).
    pub(crate) fn blame(&mut self, peer: Option<PeerKey>, context: &mut Context) {
        if let Some(peer) = peer
            && let Some(entry) = self.connected.get_mut(&peer)
        {
            entry.abuse = entry.abuse.saturating_add(1).min(ABUSE_MAX);
            let score = entry.abuse * ABUSE_SCORE;
            context.out(Output::Score { peer, score });
        }
    }

    // ---- the limits of P20: each call takes a token ----

    pub(crate) fn allows_exchange(&mut self, peer: &PeerKey, context: &Context) -> bool {
        self.exchanges.begun.take(peer, context.now())
    }

    pub(crate) fn allows_near(&mut self, peer: &PeerKey, context: &Context) -> bool {
        self.exchanges.nears.take(peer, context.now())
    }

    pub(crate) fn allows_status(&mut self, signer: &PublicKey, context: &Context) -> bool {
        self.exchanges.statuses.take(signer, context.now())
    }

    pub(crate) fn allows_move(&mut self, signer: &PublicKey, context: &Context) -> bool {
        self.exchanges.moves.take(signer, context.now())
    }

    // ---- this node's own link ----

    pub(crate) fn addresses(&self) -> &[Address] {
        self.addresses.as_deref().unwrap_or_default()
    }

    /// Returns whether the addresses have changed.
    pub(crate) fn set_addresses(&mut self, addresses: Vec<Address>) -> bool {
        self.addresses.replace(addresses) != self.addresses
    }

    /// The node has a new key. The addresses of the old one would link the two, and lead riders to a closed port.
    pub(crate) fn forget_addresses(&mut self) {
        self.addresses.take_if(|addresses| !addresses.is_empty());
    }

    pub(crate) const fn awaits_addresses(&self) -> bool {
        self.addresses.is_none()
    }

    pub(crate) const fn exchanges(&self) -> &Exchanges {
        &self.exchanges
    }

    pub(crate) const fn presence(&self) -> &Presence {
        &self.presence
    }

    /// The node runs, which after a late timer shows that it has slept.
    pub(crate) fn note_running(&mut self, context: &Context) {
        self.presence.runs(context.now(), context.timers().next().map(|(due, _)| due));
    }

    pub(crate) const fn link(&self) -> &Link {
        &self.link
    }

    pub(crate) const fn set_path(&mut self, path: NetworkPath) {
        self.link.path = Some(path);
    }

    pub(crate) fn link_snapshot(&self, context: &Context) -> LinkSnapshot {
        self.link.snapshot(context.now(), self.presence.doubts_link(context.now()))
    }

    /// The time of so many round trips to another node (P12.2).
    pub(crate) fn round_trips(&self, count: u32, context: &Context) -> Duration {
        self.link.round_trip(context.now()).saturating_mul(count)
    }

    /// When an answer of this peer is due, with half a round trip to spare. A connection takes two more.
    pub(crate) fn answer_time(&self, peer: &PeerKey, context: &Context) -> Duration {
        let trips = if self.connected.contains_key(peer) { 1 } else { 3 };
        self.round_trips(trips, context).saturating_add(self.round_trips(1, context).half())
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use hailmesh_types::Role;

    use super::*;

    const PEER: PeerKey = PeerKey::from_bytes([1; 32]);

    fn connected() -> (Peers, Context) {
        let context = Context::of_test(Some(Role::Rider));
        let mut peers = Peers::new(&context);
        peers.on_connected(PEER, Origin::Loopback, &context);
        (peers, context)
    }

    #[test]
    fn a_node_that_has_lost_its_last_peer_judges_nobody_until_it_has_listened_again() {
        let (mut peers, mut context) = connected();
        peers.on_disconnected(&PEER);
        assert!(!peers.is_connected(&PEER) && !peers.presence().can_judge(context.now()));
        peers.on_connected(PEER, Origin::Loopback, &context);
        assert!(!peers.presence().can_judge(context.now()));
        context.pass(10);
        assert!(peers.presence().can_judge(context.now()));
    }

    #[test]
    fn an_exchange_ends_once_and_only_an_awaited_answer_is_due() {
        let (mut peers, mut context) = connected();
        let plain = peers.begin_exchange(PEER, Vec::new(), Vec::new(), About::Once, &mut context);
        assert_eq!(context.timers().next(), None);
        let request = About::Request(hailmesh_types::StatementId::from_bytes([2; 32]));
        peers.begin_exchange(PEER, Vec::new(), Vec::new(), request, &mut context);
        assert!(context.timers().next().is_some_and(|(due, _)| due >= context.now() + SILENCE_THRESHOLD));
        assert_matches!(peers.answered(plain, &context), Some((PEER, About::Once)));
        assert!(peers.answered(plain, &context).is_none());
    }
}
