//! The partners of the relays that the user has named (P15.18). A node stays connected to them, as to those relays.

use hailmesh_rt::time::Instant;
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::{Multiaddr, PeerId};

use super::{Backoff, Discovery};

/// Maximum number of partners that a relay names, and that a node uses.
pub(crate) const PARTNERS_MAX: usize = 3;

#[derive(Debug)]
pub(super) struct Partner {
    named_by: PeerId,
    addrs: Vec<Multiaddr>,
    backoff: Backoff,
}

impl Discovery {
    /// Replaces the partners of a relay.
    pub(crate) fn set_partners(
        &mut self,
        named_by: PeerId,
        named: Vec<(PeerId, Vec<Multiaddr>)>,
        now: Instant,
    ) {
        self.partners.retain(|_, partner| partner.named_by != named_by);
        for (peer, addrs) in named {
            if self.partners.len() < PARTNERS_MAX && peer != self.local && !self.is_named(&peer) {
                self.partners.insert(peer, Partner { named_by, addrs, backoff: Backoff::new(now) });
            }
        }
    }

    /// The dials of the partners that are due.
    pub(super) fn due_partners(
        &mut self,
        now: Instant,
        is_alone: bool,
        connected: impl Fn(&PeerId) -> bool,
    ) -> Vec<DialOpts> {
        let mut dials = Vec::new();
        for (peer, partner) in &mut self.partners {
            if connected(peer) {
                partner.backoff = Backoff::new(now);
            } else if partner.backoff.is_over(now, is_alone) {
                partner.backoff.fail(now, &self.config);
                let opts = DialOpts::peer_id(*peer).condition(PeerCondition::DisconnectedAndNotDialing);
                dials.push(opts.addresses(partner.addrs.clone()).build());
            }
        }
        dials
    }
}
