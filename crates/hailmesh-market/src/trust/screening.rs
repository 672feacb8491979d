//! Keeps the cars of incompatible peers out of the book (P25.3, P25.4).

use hailmesh_types::{Duration, PeerKey, Role, Timestamp};

use super::compatibility::PeerVerdict;
use crate::book::BookedDriver;
use crate::limits::Rate;
use crate::marketplace::Marketplace;
use crate::output::Output;
use crate::shared::Shared;

/// How long a verdict lasts without a connection: an upgraded driver keeps its key.
const VERDICT_TTL: Duration = Duration::from_secs(300);
/// Drivers that a rider dials only to learn their release.
const PROBE_RATE: Rate = Rate::per_span(16, Duration::from_secs(160));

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

    fn known(&self, peer: &PeerKey) -> Option<PeerVerdict> {
        let known = *self.compatibility.peers.get(peer)?;
        (self.now < known.at + VERDICT_TTL || self.peers.contains_key(peer)).then_some(known)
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
                    && self.compatibility.probes.take(PROBE_RATE, self.now)
                {
                    self.compatibility.note(peer, false, self.now);
                    self.out(Output::Dial { peer, addrs: offer.addrs.clone() });
                }
            }
        }
    }
}
