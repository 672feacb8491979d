//! Closes the connections that a node no longer needs (P15.9, P15.10).

use std::collections::BTreeMap;

use hailmesh_rt::time::{Duration, Instant};
use hailmesh_wire::{Frame, FrameContent, Kind};
use libp2p::PeerId;
use libp2p::swarm::ConnectionId;

use super::{EventLoop, Peer};
use crate::address;

/// How long a connection is kept for the next exchange of a ride, or for the answer of a driver who decides.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// How long a connection is kept when nothing is open. A car that has answered a probe may yet be asked.
const SPARE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a circuit is kept beside a direct connection. An exchange that the other side has just begun on it
/// would be lost, so it is not closed in the middle of a handshake.
const REPLACED_TIMEOUT: Duration = Duration::from_secs(1);
/// Most idle peers of a node that is no relay. With those that are just joining, it has about 32.
const IDLE_PEERS_MAX: usize = 24;
/// Further drivers of a near cell count for less than the first driver of a far one, which shortens searches.
const NEIGHBOURS_OF_CELL_MAX: usize = 3;

impl Peer {
    /// Notes a frame from or to the peer. The last statement shows whether more will follow.
    pub(super) fn note_frame(&mut self, frame: &[u8], now: Instant) {
        self.used = now;
        let is_wait =
            || Frame::decode(frame).is_ok_and(|frame| matches!(frame.content, FrameContent::Wait { .. }));
        self.has_business = match Frame::peek_kind(frame) {
            Some(Kind::Request | Kind::Invite | Kind::Reject | Kind::Release) => false,
            Some(Kind::Void) => self.has_business,
            Some(_) => true,
            None => self.has_business || is_wait(),
        };
    }
}

impl EventLoop {
    /// Closes the circuits that a direct connection has replaced, and those on which nothing is said.
    pub(super) fn close_circuits(&mut self, now: Instant) {
        let mut idle: Vec<ConnectionId> = Vec::new();
        for (peer, state) in &self.peers {
            let circuits = || state.links.iter().filter(|(_, addr)| address::is_indirect(addr));
            if circuits().next().is_none() || self.is_exchanging(peer) {
                continue;
            }
            // Only the side that has dialled knows whether it will ask again.
            let timeout = if state.is_direct() {
                REPLACED_TIMEOUT + 2 * state.liveness.round_trip()
            } else if state.has_business || state.inbound {
                IDLE_TIMEOUT
            } else {
                SPARE_TIMEOUT
            };
            if now.duration_since(state.used) > timeout {
                idle.extend(circuits().map(|(connection, _)| *connection));
            }
        }
        for connection in idle {
            let _was_open = self.swarm.close_connection(connection);
        }
    }

    /// Disconnects the idle peers beyond the limit. The chosen neighbours stay first, then the peers that share
    /// this node's cell, then other neighbours, then one peer of each far cell.
    /// Among equals the oldest stay, so a flood displaces none.
    pub(super) fn prune_peers(&mut self, now: Instant) {
        if self.config.is_relay || self.peers.len() <= IDLE_PEERS_MAX {
            return;
        }
        let mut idle: Vec<_> =
            self.peers.iter().filter(|(peer, state)| self.is_idle(peer, state, now)).collect();
        if idle.len() <= IDLE_PEERS_MAX {
            return;
        }
        idle.sort_by_key(|(_, state)| (state.inbound, state.since));
        let quotas = self.quotas();
        let mut counts = BTreeMap::new();
        let rank = |(peer, state): (&PeerId, &Peer)| {
            let cell = state.listing().and_then(|listing| listing.cell);
            let place = *counts.entry(cell).and_modify(|count| *count += 1).or_insert(0);
            let quota = cell.and_then(|cell| quotas.get(&cell).copied());
            let is_chosen = !state.inbound && place < quota.unwrap_or(0);
            let is_way_in =
                self.discovery.is_bootstrap(peer) || self.reservations.by_relay.contains_key(peer);
            let is_neighbour = quota.is_some() && place < NEIGHBOURS_OF_CELL_MAX;
            let shares_cell =
                place < IDLE_PEERS_MAX / 3 && self.home().is_some_and(|home| state.hears_drivers_of(home));
            ((!is_way_in, !is_chosen, !shares_cell, !is_neighbour, place, state.since), *peer)
        };
        let mut ranked: Vec<_> = idle.into_iter().map(rank).collect();
        ranked.sort_unstable();
        for (_, peer) in ranked.split_off(IDLE_PEERS_MAX) {
            let _was_connected = self.swarm.disconnect_peer_id(peer);
        }
    }

    fn is_idle(&self, peer: &PeerId, state: &Peer, now: Instant) -> bool {
        let is_new = now < state.since + SPARE_TIMEOUT;
        let has_business = state.has_business && now < state.used + IDLE_TIMEOUT;
        let is_reached_here =
            || !state.is_relay && self.served.lock().reservations.iter().any(|holder| holder.peer == *peer);
        state.is_direct() && !(is_new || has_business || self.is_exchanging(peer) || is_reached_here())
    }

    fn is_exchanging(&self, peer: &PeerId) -> bool {
        self.asks.is_busy(peer) || self.requests.is_busy(peer)
    }
}
