//! Keeps the table of peers as connections open and close, and decides when a new connection replaces the old ones
//! (P15.11).

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use hailmesh_rt::time::{Duration, Instant};
use hailmesh_wire::Fault;
use libp2p::core::ConnectedPoint;
use libp2p::swarm::ConnectionId;
use libp2p::{Multiaddr, PeerId};

use super::web::AnnouncedAddresses;
use super::{EventLoop, Peer};
use crate::address::{self, TransportKind, peer_key};
use crate::event::Event;
use crate::saturation::Limit;

/// Connection slots that are free for newcomers, or a quarter of all if that is less.
const FREE_SLOTS: usize = 8;
/// How much later than a TCP handshake the QUIC handshake that began with it may end.
const QUIC_LAG_MAX: Duration = Duration::from_secs(5);

/// The old connections of a peer that has dialled this node again. They stay until the peer uses a new one, because
/// it may have meant another node at this address, such as this rider before its restart. It then learns its mistake
/// from the handshake, drops the new connection, and still needs the old ones.
pub(super) struct PendingReplacement {
    old: Vec<ConnectionId>,
    /// When the newest old connection was made. The peer gets this value back if it drops the new one.
    newest: Instant,
}

impl Peer {
    /// Whether a new connection is the slower of two first dials, over TCP and QUIC. The TCP connection is then alive,
    /// and may carry circuits.
    fn is_late_quic(&self, addr: &Multiaddr, now: Instant) -> bool {
        let is_tcp_of_same_host = |old: &Multiaddr| {
            address::carrier(old) == Some(TransportKind::Tcp) && address::ip(old) == address::ip(addr)
        };
        now < self.since + QUIC_LAG_MAX
            && address::carrier(addr) == Some(TransportKind::Quic)
            && self.links.values().all(is_tcp_of_same_host)
    }

    /// Marks the present connections as old.
    fn begin_replacement(&mut self) {
        let old = self.links.keys().copied().collect();
        self.replacement = Some(PendingReplacement { old, newest: self.newest });
    }
}

impl EventLoop {
    pub(super) fn on_connected(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        endpoint: &ConnectedPoint,
        now: Instant,
    ) {
        let inbound = endpoint.is_listener();
        let is_relayed = endpoint.is_relayed();
        // A peer that comes through a relay has no other address than that of the relay.
        let addr = match endpoint {
            ConnectedPoint::Listener { local_addr, .. } if is_relayed => address::split_peer(local_addr).0,
            _ => address::split_peer(endpoint.get_remote_address()).0,
        };
        self.unproven.found(&addr, &peer);
        self.discovery.established(connection, peer, (!inbound).then_some(&addr), now);
        let first = !self.peers.contains_key(&peer);
        if self.peers.is_empty() {
            self.discovery.choice.forget_failures();
        }
        if first {
            self.note_dialled(endpoint);
        }
        let state = self.peers.entry(peer).or_insert_with(|| Peer {
            since: now,
            inbound,
            agent: None,
            links: Default::default(),
            newest: now,
            replacement: None,
            liveness: Default::default(),
            topics: BTreeSet::new(),
            has_business: false,
            is_relay: false,
            keeps_mail: false,
            relay_addrs: Vec::new(),
            announced: AnnouncedAddresses::default(),
            used: now,
            lists: Default::default(),
        });
        let is_upgrade =
            !first && !address::is_passed_on(endpoint) && state.links.values().all(address::is_relayed);
        // Nobody dials a peer that it is connected to, except when both dial at the same time. So
        // this peer has lost the connections of before, for example because it was killed and
        // started again. They would swallow what this node sends until they time out.
        // Only hole punching makes a second one: the relayed one closes when nothing is under way.
        let is_new = now.duration_since(state.newest)
            > self.config.discovery.redial_min + 2 * state.liveness.round_trip();
        let is_lost =
            state.liveness.is_redialled() || is_new && !is_upgrade && !state.is_late_quic(&addr, now);
        if is_lost {
            state.begin_replacement();
        }
        state.newest = now;
        state.lists.sent = None;
        state.links.insert(connection, addr.clone());
        self.circuits.set_connected(peer, state.is_direct());
        self.relay_dials.remove(&connection);
        self.heard_from(&peer, now);
        self.apply_score(&peer);
        self.count_peers();
        if first && inbound {
            self.make_room(&peer);
        }
        // Only a peer that has dialled an address can have meant another node.
        if is_lost && (!inbound || is_relayed) {
            self.replace_old_connections(peer, addr, inbound);
        } else if !is_lost && (first || is_upgrade) {
            self.report_connected(peer, addr, inbound);
        }
        // Only this dial may have shown that a connected relay is a named one, and its connection may not last.
        if !first && !inbound {
            self.note_partner(peer);
            self.report_mail_relay(peer);
            self.search.wake();
        }
        if is_relayed {
            self.report_origin(&peer);
        }
    }

    /// The peer has used a connection. If that is a new one, it replaces the old ones.
    pub(super) fn confirm_replacement(&mut self, peer: PeerId, connection: ConnectionId) {
        let Some(state) = self.peers.get(&peer) else { return };
        let is_new = state.replacement.as_ref().is_some_and(|pending| !pending.old.contains(&connection));
        if is_new && let Some(addr) = state.links.get(&connection) {
            self.replace_old_connections(peer, addr.clone(), true);
        }
    }

    fn replace_old_connections(&mut self, peer: PeerId, addr: Multiaddr, inbound: bool) {
        let replacement = self.peers.get_mut(&peer).and_then(|state| state.replacement.take());
        for old in replacement.into_iter().flat_map(|replacement| replacement.old) {
            let _was_open = self.swarm.close_connection(old);
        }
        self.report_connected(peer, addr, inbound);
    }

    /// Goes on with the old connections if the peer has dropped each new one unused.
    fn cancel_unused_replacement(&mut self, peer: PeerId) {
        let Some(state) = self.peers.get_mut(&peer) else { return };
        let is_unused =
            |pending: &mut PendingReplacement| state.links.keys().all(|link| pending.old.contains(link));
        let Some(cancelled) = state.replacement.take_if(is_unused) else { return };
        state.newest = cancelled.newest;
    }

    fn report_connected(&mut self, peer: PeerId, addr: Multiaddr, inbound: bool) {
        if let Some(peer) = peer_key(&peer) {
            self.emit(Event::Connected { peer, addr, inbound });
        }
    }

    pub(super) fn on_closed(&mut self, peer: PeerId, connection: ConnectionId, now: Instant) {
        let Some(state) = self.peers.get_mut(&peer) else { return };
        state.links.remove(&connection);
        self.circuits.set_connected(peer, state.is_direct());
        if !state.is_direct() {
            state.topics.clear();
        }
        if state.links.is_empty() {
            if state.is_member() {
                self.discovery.spare(&peer, now);
            }
            let was_dialled = !state.inbound;
            self.peers.remove(&peer);
            self.served.lock().forget(&peer);
            self.apply_relay_load();
            self.discovery.disconnected(&peer, now);
            if let Some(peer) = peer_key(&peer) {
                self.emit(Event::Disconnected { peer });
            }
            // Only dialled peers count as the node's own, so the thousands that leave a relay can wait for the tick.
            if was_dialled || self.peers.is_empty() {
                self.look_for_peers(now);
            }
        }
        self.cancel_unused_replacement(peer);
        self.count_peers();
    }

    /// Keeps slots free for peers that dial this node (P20.4). The one that leaves has listened to
    /// nothing for the longest time: it may be there only to keep others out. If all listen, it comes
    /// from the address with the most peers, and is an idle rider if there is one.
    fn make_room(&mut self, newcomer: &PeerId) {
        let most = usize::try_from(self.config.limits.connections_inbound).unwrap_or(usize::MAX);
        let room = most - FREE_SLOTS.min(most / 4);
        if self.peers.len() <= room {
            return;
        }
        let inbound: Vec<(&PeerId, &Peer)> = self.peers.iter().filter(|(_, peer)| peer.inbound).collect();
        if inbound.len() <= room {
            return;
        }
        self.metrics.saturation.note(Limit::Connections);
        let home = |peer: &Peer| peer.links.values().find_map(address::household);
        let mut crowds: BTreeMap<IpAddr, usize> = BTreeMap::new();
        for home in inbound.iter().filter_map(|(_, peer)| home(peer)) {
            *crowds.entry(home).or_default() += 1;
        }
        let active = self.served.lock().active_peers();
        let others = inbound.iter().filter(|(peer, _)| *peer != newcomer).map(|(peer, state)| {
            let crowd = home(state).and_then(|home| crowds.get(&home)).copied().unwrap_or(1);
            let crowd = if state.topics.is_empty() { usize::MAX } else { crowd };
            (Reverse(crowd), active.contains(*peer), state.since, **peer)
        });
        if let Some((Reverse(crowd), _, _, peer)) = others.min()
            && crowd > 1
        {
            self.metrics.refusals.note("peer", &Fault::new("P20.4", "room for a newcomer"));
            let _was_connected = self.swarm.disconnect_peer_id(peer);
        }
    }

    fn count_peers(&self) {
        self.metrics.peers.set(i64::try_from(self.peers.len()).unwrap_or(i64::MAX));
    }
}
