//! Moves a phone to the two relays of its area, and makes it a guest at the others that it needs (P15.19).
//!
//! A guest has a connection for circuits or mail, but neither a reservation nor gossip.

use std::collections::BTreeSet;

use hailmesh_rt::time::{Duration, Instant};
use hailmesh_types::PeerKey;
use hailmesh_wire::relays::RelayOrder;
use libp2p::{Multiaddr, PeerId};

use super::EventLoop;
use crate::address::{self, peer_key};
use crate::platform::WEB_ONLY;

/// How long a relay is kept after its last use. That covers a dial through it.
const GUEST_TIME: Duration = Duration::from_secs(10);
/// How long a car keeps a reservation that its offers no longer name: until the last one that does has expired.
const OLD_OFFER_TIME: Duration = Duration::from_mins(2);

impl EventLoop {
    /// Chooses the relays anew. The area comes from a topic, so it tells no more than the node has published.
    pub(super) fn choose_relays(&mut self, now: Instant) {
        let own_order = || peer_key(&self.local_peer).as_ref().map(RelayOrder::of_key);
        let order = || self.search.home.map(RelayOrder::of_area).or_else(own_order);
        let Some(order) = (!self.discovery.choice.relays.is_empty()).then(order).flatten() else { return };
        let (needs, offered) = (&self.relay_needs, self.reservations.offered());
        let known = self.discovery.choice.relays.keys().copied();
        let named: Vec<_> =
            known.filter(|peer| needs.stays_at_bootstrap && self.discovery.is_named(peer)).collect();
        let precedence = |peer: &PeerId, key: &PeerKey| {
            (!named.contains(peer), needs.precedence(key, offered.contains(peer)))
        };
        let is_connected = |peer: &PeerId| self.peers.contains_key(peer);
        let choice = &mut self.discovery.choice;
        choice.choose(order, precedence, is_connected, now);

        let offer_time = if self.search.is_driver { OLD_OFFER_TIME } else { GUEST_TIME };
        for (peer, relay) in &mut choice.relays {
            relay.has_mail = needs.mail.contains(&relay.key);
            if offered.contains(peer) {
                relay.keep_until(now + offer_time);
            } else if relay.is_chosen {
                relay.keep_until(now + GUEST_TIME);
            }
        }
        let others = choice.relays.iter().filter(|(_, relay)| !relay.is_chosen);
        let others: BTreeSet<PeerId> = others.map(|(peer, _)| *peer).collect();
        // Until a chosen relay answers, any other brings the gossip.
        let is_served = choice.relays.iter().any(|(peer, relay)| relay.is_chosen && is_connected(peer));
        let guest_at = others.iter().copied().filter(|peer| is_served || !is_connected(peer));
        self.swarm.behaviour_mut().gossip.hold_back(&guest_at.collect());
        self.reservations.unchosen = others;
        if self.reservations.offered() != offered {
            self.tell_addresses();
        }
    }

    /// Disconnects from the relays that have no use left. Only that frees a reservation and ends the gossip, so a
    /// node that still has mail there comes back as a guest.
    pub(super) fn leave_relays(&mut self, now: Instant) {
        if self.reservations.unchosen.is_empty() {
            return;
        }
        let links = self.peers.values().flat_map(|state| state.links.values());
        for (_, relay) in links.filter_map(address::relay) {
            self.discovery.choice.relays.entry(relay).and_modify(|relay| relay.keep_until(now + GUEST_TIME));
        }
        for peer in &self.reservations.unchosen {
            let Some((state, relay)) = self.peers.get(peer).zip(self.discovery.choice.relays.get(peer))
            else {
                continue;
            };
            let is_needed = if self.reservations.by_relay.contains_key(peer) {
                !self.relay_needs.meeting.is_empty()
            } else {
                relay.has_mail && state.topics.is_empty()
            };
            if !is_needed
                && relay.kept_until.max(state.since + GUEST_TIME) <= now
                && !self.is_exchanging(peer)
            {
                let _was_connected = self.swarm.disconnect_peer_id(*peer);
            }
        }
    }

    /// Dials the known relays behind which a peer is said to be, and names each by an address from its partners. The
    /// one in a statement is a stranger's word, and may be of another family.
    pub(super) fn visit_relays(&mut self, named: &mut [Multiaddr], now: Instant) {
        for addr in named {
            let Some((_, peer)) = address::relay(addr) else { continue };
            let Some(relay) = self.discovery.choice.relays.get_mut(&peer) else { continue };
            relay.keep_until(now + GUEST_TIME);
            if let Some(at) = relay.addrs.first().filter(|_| !self.peers.contains_key(&peer)) {
                // A browser may need the named address for a bridge.
                if !WEB_ONLY {
                    *addr = address::behind(at, peer);
                }
                let opts = relay.dial(peer);
                self.dial(opts, now);
            }
        }
    }

    /// Whether a relay keeps the mail of an open ride, so that the other side is connected to it.
    pub(super) fn is_meeting_place(&self, relay: &PeerId) -> bool {
        self.discovery.choice.relays.get(relay).is_some_and(|it| self.relay_needs.meeting.contains(&it.key))
    }
}
