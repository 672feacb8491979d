//! Closes the connections that a node no longer needs (P15.9, P15.10).

use std::collections::BTreeMap;

use hailmesh_rt::time::{Duration, Instant};
use hailmesh_types::Cell;
use hailmesh_wire::{Frame, FrameContent, Kind};
use libp2p::PeerId;
use libp2p::swarm::ConnectionId;

use super::neighbours::DIALLED_PEERS_MAX;
use super::peer_exchange::home_of;
use super::{EventLoop, Peer};
use crate::address;

/// How long a connection is kept for the next exchange of a ride, or for the answer of a driver who decides.
const IDLE_TIMEOUT: Duration = Duration::from_mins(1);
/// How long a connection is kept when nothing is open. A car that has answered a probe may yet be asked.
const SPARE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a circuit is kept beside a direct connection. An exchange that the other side has just begun on it
/// would be lost, so it is not closed in the middle of a handshake.
const REPLACED_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum number of idle peers of a node that is no relay. That leaves room below 32 for those that are just joining.
const IDLE_PEERS_MAX: usize = 28;
/// Peers that are reached through this node take the places of others, but leave so many.
const IDLE_PEERS_MIN: usize = 16;
/// Maximum number of listeners of this node's cell that pruning prefers to the other peers that have dialled this node.
const CELL_LISTENERS_MAX: usize = 8;

/// Why an idle peer stays; the strongest reason first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Use {
    /// A bootstrap peer, or a relay at which this node is reached.
    WayIn,
    /// This node would dial another in its place.
    Chosen,
    /// The peer listens to the cars of this node's cell.
    SharesCell,
    /// The peer may have chosen this node, and would then dial another. Near peers are the likeliest to have.
    Inbound { distance_m: u32 },
    /// Neither side needs the connection, but it shortens the searches of newcomers.
    Spare,
}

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
    /// Identifies the peers whose circuits last: more statements will follow, or a spare circuit would have closed.
    pub(super) fn identify_lasting_circuits(&mut self, now: Instant) {
        let lasts = |state: &Peer| state.has_business || state.since + 3 * SPARE_TIMEOUT <= now;
        self.swarm.behaviour_mut().identify.begin_if(|peer| self.peers.get(peer).is_some_and(lasts));
    }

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

    /// Disconnects the idle peers beyond the limit, by their [`Use`]. Among equals the oldest stay, so a flood
    /// displaces none.
    pub(super) fn prune_peers(&mut self, now: Instant) {
        if self.config.is_relay || self.peers.len() <= IDLE_PEERS_MAX {
            return;
        }
        let mut idle: Vec<_> =
            self.peers.iter().filter(|(peer, state)| self.is_idle(peer, state, now)).collect();
        let reached_here =
            self.peers.iter().filter(|(peer, state)| self.is_reached_here(peer, state)).count();
        let room = if self.search.seeks_far_cars { DIALLED_PEERS_MAX } else { IDLE_PEERS_MAX };
        let most = room.saturating_sub(reached_here).max(IDLE_PEERS_MIN);
        if idle.len() <= most {
            return;
        }
        idle.sort_by_key(|(_, state)| (state.inbound, state.since));
        let quotas = self.quotas();
        let home = self.home();
        let mut counts = BTreeMap::new();
        let rank = |(age_rank, (peer, state)): (usize, (&PeerId, &Peer))| {
            let cell = state.listing().and_then(|listing| listing.cell);
            let place = *counts.entry(cell).and_modify(|count| *count += 1).or_insert(0);
            let quota = cell.and_then(|cell| quotas.get(&cell).copied()).unwrap_or(0);
            let is_chosen = place < quota || age_rank < self.config.discovery.peers_wanted;
            let reason = if self.discovery.is_bootstrap(peer) || self.reservations.by_relay.contains_key(peer)
            {
                Use::WayIn
            } else if !state.inbound && is_chosen {
                Use::Chosen
            } else if place < CELL_LISTENERS_MAX && home.is_some_and(|home| state.hears_drivers_of(home)) {
                Use::SharesCell
            } else if state.inbound {
                Use::Inbound { distance_m: home.zip(home_of(state)).map_or(u32::MAX, centres_apart_m) }
            } else {
                Use::Spare
            };
            ((reason, state.since), *peer)
        };
        let mut ranked: Vec<_> = idle.into_iter().enumerate().map(rank).collect();
        ranked.sort_unstable();
        for (_, peer) in ranked.split_off(most) {
            let _was_connected = self.swarm.disconnect_peer_id(peer);
        }
    }

    fn is_idle(&self, peer: &PeerId, state: &Peer, now: Instant) -> bool {
        let is_new = now < state.since + SPARE_TIMEOUT;
        let has_business = state.has_business && now < state.used + IDLE_TIMEOUT;
        state.is_direct()
            && !(is_new || has_business || self.is_exchanging(peer) || self.is_reached_here(peer, state))
    }

    pub(super) fn is_reached_here(&self, peer: &PeerId, state: &Peer) -> bool {
        !state.is_relay && self.served.lock().reservations.iter().any(|holder| holder.peer == *peer)
    }

    pub(super) fn is_exchanging(&self, peer: &PeerId) -> bool {
        self.asks.is_busy(peer) || self.requests.is_busy(peer)
    }
}

fn centres_apart_m((from, to): (Cell, Cell)) -> u32 {
    from.centre().distance_m(to.centre()) as u32
}
