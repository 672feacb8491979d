//! Peers that cannot ride with this node (P25.3). They have done nothing wrong: their cars stay out of
//! the book, and nothing counts against them.

use hailmesh_types::{Duration, PeerKey, Role, Timestamp};

use crate::book::BookedDriver;
use crate::limits::Rate;
use crate::marketplace::Marketplace;
use crate::output::Output;
use crate::shared::Shared;
use crate::tables::rates::Bucket;
use crate::tables::sorted::SortedMap;

/// How long a verdict lasts without a connection: an upgraded driver keeps its key.
const REMEMBERED: Duration = Duration::from_secs(300);
/// Most peers remembered; the oldest verdict goes first.
const PEERS_MAX: usize = 1_024;
/// Drivers that a rider dials only to learn their release.
const PROBES: Rate = Rate::per_span(16, Duration::from_secs(160));

/// The peers that are incompatible, or that a rider has dialled to learn it.
#[derive(Default)]
pub(crate) struct Compatibility {
    peers: SortedMap<PeerKey, Known>,
    probes: Bucket,
}

#[derive(Clone, Copy)]
struct Known {
    is_incompatible: bool,
    at: Timestamp,
}

impl Compatibility {
    fn note(&mut self, peer: PeerKey, is_incompatible: bool, at: Timestamp) {
        if self.peers.len() >= PEERS_MAX && !self.peers.contains_key(&peer) {
            let oldest = self.peers.iter().min_by_key(|(_, known)| known.at);
            oldest.map(|(peer, _)| *peer).and_then(|peer| self.peers.remove(&peer));
        }
        self.peers.insert(peer, Known { is_incompatible, at });
    }

    /// The last connection with a peer has ended.
    pub(crate) fn disconnected(&mut self, peer: &PeerKey, now: Timestamp) {
        if let Some(known) = self.peers.get_mut(peer) {
            known.at = now;
        }
    }
}

impl Marketplace {
    /// The transport has learned whether a connected peer can ride with this node (P25.3). If it cannot,
    /// its car leaves the book, and a REQUEST that fails does not count against it. Drain the outputs
    /// afterwards, as after an input.
    pub fn peer_identified(&mut self, now: Timestamp, peer: PeerKey, is_compatible: bool) {
        let shared = &mut self.shared;
        shared.now = now;
        if !is_compatible || shared.compatibility.peers.contains_key(&peer) {
            shared.compatibility.note(peer, !is_compatible, now);
        }
        if !is_compatible {
            shared.listening.catch_up.forget(&peer);
            // A driver's transport identity is its shift key (P3.1).
            shared.book.find(peer.as_bytes()).and_then(|entry| shared.book.take(entry));
        }
    }
}

impl Shared {
    pub(crate) fn is_incompatible(&self, peer: &PeerKey) -> bool {
        self.known(peer).is_some_and(|known| known.is_incompatible)
    }

    fn known(&self, peer: &PeerKey) -> Option<Known> {
        let known = *self.compatibility.peers.get(peer)?;
        (self.now < known.at + REMEMBERED || self.peers.contains_key(peer)).then_some(known)
    }

    /// P25.4: an admitted offer leaves the book again if its driver is incompatible. A rider dials a
    /// driver that may be.
    pub(crate) fn screen(&mut self, booked: &BookedDriver) {
        let offer = booked.offer.body();
        // The incompatible release names its certificate in every offer, others only where there are
        // issuers.
        if offer.cert_id.is_none() {
            return;
        }
        let peer = booked.key().to_peer_key();
        match self.known(&peer) {
            Some(known) if known.is_incompatible => {
                self.book.remove(booked.key());
            }
            Some(_) => {}
            None => {
                let is_suspect = self.config.issuers.is_empty() && !self.peers.contains_key(&peer);
                if is_suspect
                    && self.role == Some(Role::Rider)
                    && self.compatibility.probes.take(PROBES, self.now)
                {
                    self.compatibility.note(peer, false, self.now);
                    self.out(Output::Dial { peer, addrs: offer.addrs.clone() });
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_verdict_makes_room() {
        let mut compatibility = Compatibility::default();
        let peer = |n: u32| {
            let mut bytes = [0; 32];
            bytes[..4].copy_from_slice(&n.to_le_bytes());
            PeerKey::from_bytes(bytes)
        };
        for n in 0..=u32::try_from(PEERS_MAX).unwrap() {
            compatibility.note(peer(n), true, Timestamp::MIN + Duration::from_millis(n));
        }
        assert_eq!(compatibility.peers.len(), PEERS_MAX);
        assert!(!compatibility.peers.contains_key(&peer(0)) && compatibility.peers.contains_key(&peer(1)));
    }
}
