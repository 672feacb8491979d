//! Half-open connections: one side has a new address, and the other has not noticed.
//!
//! libp2p notices it by its pings, after up to half a minute. A peer that has answered before and does
//! not answer now gives an earlier sign.

use std::time::Duration;

use hailmesh_rt::time::Instant;
use libp2p::PeerId;
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};

use super::{EventLoop, Peer};
use crate::exchange::STALL_TIMEOUT;

/// How often such a peer is dialled, and the pause between two dials. The first ones may go through a
/// relay whose connection is dead, too.
const DIALS_MAX: u8 = 5;
const REDIAL_DELAY: Duration = Duration::from_millis(700);

/// A peer that none of them has reached after this time is gone.
const REDIAL_TIMEOUT: Duration = Duration::from_secs(5);

/// The dials of a peer whose connections may be dead.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Redial {
    next: Instant,
    left: u8,
}

impl EventLoop {
    /// A connected peer does not answer. It is dialled again, and so are the relays of this node, since
    /// it may be this node whose address has changed.
    pub(crate) fn suspect_half_open(&mut self, peer: PeerId, now: Instant) {
        let is_news =
            |state: &Peer| state.has_answered && state.redial.is_none() && now > state.newest + STALL_TIMEOUT;
        if self.peers.get(&peer).is_some_and(is_news) {
            for peer in self.relays().into_iter().chain([peer]) {
                if let Some(state) = self.peers.get_mut(&peer) {
                    state.redial.get_or_insert(Redial { next: now, left: DIALS_MAX });
                }
            }
            self.redial_due(now);
        }
    }

    /// Dials the peers again whose connections may be half-open. A new connection takes the place of the dead one.
    pub(crate) fn redial_due(&mut self, now: Instant) {
        let mut due = Vec::new();
        for (peer, state) in &mut self.peers {
            if let Some(redial) = state.redial.as_mut().filter(|redial| redial.next <= now && redial.left > 0)
            {
                (redial.next, redial.left) = (now + REDIAL_DELAY, redial.left - 1);
                due.push(*peer);
            }
        }
        let is_over = |state: &Peer| {
            state.redial.is_some_and(|redial| redial.left == 0 && redial.next + REDIAL_TIMEOUT <= now)
        };
        let gone = self.peers.iter().filter(|(_, state)| is_over(state)).map(|(peer, _)| *peer);
        for peer in gone.collect::<Vec<_>>() {
            let _was_connected = self.swarm.disconnect_peer_id(peer);
        }
        for peer in due {
            let Some(state) = self.peers.get(&peer) else { continue };
            let links = state.links.values().filter(|_| !state.inbound).cloned();
            let mut addrs: Vec<_> = links.chain(self.discovery.addresses(&peer).iter().cloned()).collect();
            if !state.is_relay {
                addrs.extend(self.common_relays());
            }
            let opts = DialOpts::peer_id(peer).condition(PeerCondition::Always).addresses(addrs).build();
            self.dial(opts, now);
        }
    }
}
