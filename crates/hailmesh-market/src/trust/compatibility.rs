//! Peers that cannot ride with this node (P25.3). They have done nothing wrong: their cars stay out of
//! the book, and nothing counts against them.

use hailmesh_types::{PeerKey, Timestamp};

use crate::tables::rates::Bucket;
use crate::tables::sorted::SortedMap;

/// Maximum number of peers remembered; the oldest verdict goes first.
const PEERS_MAX: usize = 1_024;

/// The peers that are incompatible, or that a rider has dialled to learn it.
#[derive(Default)]
pub(crate) struct Compatibility {
    pub(super) peers: SortedMap<PeerKey, PeerVerdict>,
    pub(super) probes: Bucket,
}

#[derive(Clone, Copy)]
pub(super) struct PeerVerdict {
    pub(super) is_incompatible: bool,
    pub(super) at: Timestamp,
}

impl Compatibility {
    pub(super) fn note(&mut self, peer: PeerKey, is_incompatible: bool, at: Timestamp) {
        if self.peers.len() >= PEERS_MAX && !self.peers.contains_key(&peer) {
            let oldest = self.peers.iter().min_by_key(|(_, known)| known.at);
            oldest.map(|(peer, _)| *peer).and_then(|peer| self.peers.remove(&peer));
        }
        self.peers.insert(peer, PeerVerdict { is_incompatible, at });
    }

    /// The last connection with a peer has ended.
    pub(crate) fn disconnected(&mut self, peer: &PeerKey, now: Timestamp) {
        if let Some(known) = self.peers.get_mut(peer) {
            known.at = now;
        }
    }
}

#[cfg(test)]
mod tests {
    use hailmesh_types::Duration;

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
