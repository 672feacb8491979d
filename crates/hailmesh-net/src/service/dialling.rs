//! Where and when the service dials (P15.1, P20.3).

use hailmesh_rt::time::{Duration, Instant};
use libp2p::swarm::ConnectionId;
use libp2p::swarm::dial_opts::DialOpts;
use libp2p::{Multiaddr, PeerId};

use super::EventLoop;
use crate::address::{self, Scope};
use crate::event::Event;
use crate::platform::WEB_ONLY;

/// Minimum time between two requests for more peers.
pub(super) const PEER_REQUEST_INTERVAL: Duration = Duration::from_secs(10);

impl EventLoop {
    /// Where to dial a peer: at the addresses that statements name, as far as a stranger may aim this node
    /// there; where it was before; and at the relays of this node.
    pub(super) fn addresses_of(&mut self, peer: &PeerId, named: &[Vec<u8>], now: Instant) -> Vec<Multiaddr> {
        if self.config.is_car_at_port() {
            // The fleet's node has chosen them.
            return named.iter().filter_map(|bytes| Multiaddr::try_from(bytes.clone()).ok()).collect();
        }
        let mut known = address::hints(named, peer, self.memory);
        if !self.peers.contains_key(peer) {
            self.visit_relays(&mut known, now);
        }
        if WEB_ONLY {
            return self.ways_of_browser(peer, &known);
        }
        if !self.peers.contains_key(peer) {
            self.keep_allowed(&mut known, peer, now);
        }
        for addr in self.discovery.addresses(peer) {
            if !known.contains(addr) {
                known.push(addr.clone());
            }
        }
        let may_have_moved = !self.relay_needs.meeting.is_empty();
        let is_doubtful = may_have_moved || known.iter().all(|addr| address::scope(addr) < Scope::Global);
        if is_doubtful && !self.peers.contains_key(peer) {
            known.extend(self.common_relays());
        }
        known
    }

    /// The same for a car at this fleet's port, which has none of this node's connections. All cars share its bounds.
    pub(super) fn ways_for_car(&mut self, peer: &PeerId, named: &[Vec<u8>], now: Instant) -> Vec<Multiaddr> {
        let mut known = address::hints(named, peer, self.memory);
        self.keep_allowed(&mut known, peer, now);
        for addr in self.discovery.addresses(peer).iter().cloned().chain(self.common_relays()) {
            if !known.contains(&addr) {
                known.push(addr);
            }
        }
        known
    }

    /// Keeps the addresses at which a stranger may aim this node (P20.3).
    pub(crate) fn keep_allowed(&mut self, named: &mut Vec<Multiaddr>, peer: &PeerId, now: Instant) {
        named.retain(|addr| match address::relay(addr) {
            Some((_, relay)) if self.peers.contains_key(&relay) => true,
            Some((at, relay))
                if self.discovery.choice.relays.get(&relay).is_some_and(|it| it.addrs.contains(&at)) =>
            {
                true
            }
            Some((at, relay)) => self.is_near(&at) && self.unproven.allows(&at, &relay, now),
            None => self.is_near(addr) && self.unproven.allows(addr, peer, now),
        });
    }

    /// Whether an address that a stranger has named can mean the same machine here (P20.3). A private one
    /// does so only in a network in which this node is itself or knows a peer, and loopback only for
    /// nodes that others do not reach from outside.
    fn is_near(&self, addr: &Multiaddr) -> bool {
        let scope = address::scope(addr);
        let reach = self.reach.borrow();
        let external = || self.config.external.iter().filter(|addr| !address::web::is_socket(addr));
        let own = || external().chain(&reach.listeners);
        let is_beside = |other: &Multiaddr| address::are_neighbours(addr, other);
        let mut links = self.peers.values().flat_map(|peer| peer.links.values());
        let is_here = match scope {
            Scope::Loopback => own().all(|own| address::scope(own) == scope),
            Scope::Private => own().any(is_beside),
            Scope::Global => true,
        };
        is_here || links.any(is_beside) || self.discovery.any_address(is_beside)
    }

    pub(crate) fn dial(&mut self, opts: DialOpts, now: Instant) {
        let connection = opts.connection_id();
        if let Some(relay) = opts.get_peer_id().filter(|peer| self.discovery.choice.relays.contains_key(peer))
        {
            self.relay_dials.extend(self.circuits.hold_for_dial(relay).map(|hold| (connection, hold)));
        }
        if let Err(error) = self.swarm.dial(opts) {
            self.dial_failed(connection, &error, now);
        }
    }

    pub(crate) fn dial_failed(
        &mut self,
        connection: ConnectionId,
        error: &libp2p::swarm::DialError,
        now: Instant,
    ) {
        self.relay_dials.remove(&connection);
        self.note_dial_limit(error);
        if let Some(failed) = self.discovery.failed(connection, error, now) {
            self.emit(Event::DialFailed {
                addr: Some(failed.addr),
                peer: failed.peer,
                reason: failed.reason,
            });
        }
    }

    /// Dials the addresses that are due.
    pub(crate) fn look_for_peers(&mut self, now: Instant) {
        if self.config.is_car_at_port() {
            return;
        }
        let peers = &self.peers;
        // Those that dialled this node may all be one stranger.
        let chosen = peers.values().filter(|peer| !peer.inbound).count();
        // Among many relays, a phone needs no other peer than its own two.
        let is_phone = self.config.listen.is_empty() && self.discovery.choice.has_spare_relays();
        let least =
            if is_phone && self.has_bootstrap_relay() { self.config.discovery.peers_wanted } else { 0 };
        let chosen = chosen.max(least);
        let due = self.discovery.due(now, chosen, peers.is_empty(), |peer| peers.contains_key(peer));
        let is_short = due.is_empty() && chosen < self.config.discovery.peers_wanted && !peers.is_empty();
        if is_short && !self.discovery.is_dialling() && now >= self.peers_wanted_at {
            self.peers_wanted_at = now + PEER_REQUEST_INTERVAL;
            self.emit(Event::PeersWanted);
        }
        for opts in due {
            self.dial(opts, now);
        }
    }
}
