//! Which drivers and relays a node dials, from the lists of its peers (P15.15).
//!
//! A driver knows the cars of its own cell only. So a rider needs a driver in each cell around it, and drivers keep
//! one in each of the nearest cells, along which a newcomer finds its own.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_rt::time::{Duration, Instant};
use hailmesh_types::{Cell, PeerKey};
use hailmesh_wire::Topic;
use libp2p::PeerId;

use super::EventLoop;
use crate::address::peer_id;
use crate::discovery::peer_exchange::{ENTRIES_MAX, Listing, PeerList};

/// How many drivers of its own cell a node dials.
pub(super) const HOME_PEERS: usize = 3;
/// How many relays a node dials, and a rider how many drivers of each of the nearest cells.
pub(super) const PEERS_OF_CELL: usize = 2;
/// The number of nearest cells: as many as a cell and its ring.
const NEAREST_CELLS: usize = 7;
/// In a wide search, a rider has a driver in so many of the nearest cells (P15.17).
const FAR_CELLS_MAX: usize = 48;
/// With so many peers that it has dialled, a node dials only drivers that it seeks.
pub(super) const DIALLED_PEERS_MAX: usize = 64;
const ROUND_DIALS_MAX: usize = 16;
/// A dial counts as a peer for this long. Then another driver of its cell is tried.
const DIAL_PATIENCE: Duration = Duration::from_secs(3);
/// A listing is dialled once in this time. One peer causes at most [`ENTRIES_MAX`] dials in it.
const REDIAL_INTERVAL: Duration = Duration::from_mins(1);

impl EventLoop {
    /// How many drivers this node wants in each cell in which it knows of one.
    pub(super) fn quotas(&self) -> BTreeMap<Cell, usize> {
        let known: BTreeSet<Cell> = self.peers.values().flat_map(|peer| peer.lists.heard.cells()).collect();
        let mut nearest: Vec<Cell> = Vec::new();
        if let Some(home) = self.home().map(Cell::centre) {
            nearest.extend(&known);
            nearest.sort_by_cached_key(|cell| cell.centre().distance_m(home) as u32);
            nearest.truncate(if self.search.seeks_far_cars { FAR_CELLS_MAX } else { NEAREST_CELLS });
        }
        let quota = |cell: Cell| {
            let listens = self.topics.contains_key(&Topic::drivers(&self.config.network, cell));
            match (listens, nearest.iter().position(|near| *near == cell)) {
                _ if self.home() == Some(cell) => Some(HOME_PEERS),
                (true, Some(..NEAREST_CELLS)) => Some(PEERS_OF_CELL),
                (true, _) | (_, Some(_)) => Some(1),
                (false, None) => None,
            }
        };
        known.iter().filter_map(|cell| Some((*cell, quota(*cell)?))).collect()
    }

    /// Dials the listings that this node lacks. Returns whether dials are under way, which may yet fail.
    pub(super) fn dial_neighbours(&mut self, own: &PeerList, now: Instant) -> bool {
        for state in self.peers.values_mut() {
            state.lists.dialled.retain(|(_, _, at)| now < *at + REDIAL_INTERVAL);
        }
        for (key, (source, listing)) in self.listings_to_dial(own, now) {
            self.reach_peer(key, &listing.addrs, now);
            self.peers.entry(source).and_modify(|state| state.lists.dialled.push((key, listing, now)));
        }
        self.dialled().any(|(_, _, at)| now < *at + DIAL_PATIENCE)
    }

    fn dialled(&self) -> impl Iterator<Item = &(PeerKey, Listing, Instant)> {
        self.peers.values().flat_map(|state| &state.lists.dialled)
    }

    /// The listings of the peers that this node has dialled, or is dialling. Others may all be one stranger.
    fn chosen(&self, now: Instant) -> BTreeMap<PeerId, &Listing> {
        let dialling = self
            .dialled()
            .filter(|(key, _, at)| now < *at + DIAL_PATIENCE || self.peers.contains_key(&peer_id(key)));
        let connected = self.peers.iter().filter(|(_, state)| !state.inbound);
        let listed = connected.filter_map(|(peer, state)| Some((*peer, state.listing()?)));
        dialling.map(|(key, listing, _)| (peer_id(key), listing)).chain(listed).collect()
    }

    /// The listings to dial now, each with the peer that has sent it.
    fn listings_to_dial(&self, own: &PeerList, now: Instant) -> BTreeMap<PeerKey, (PeerId, Listing)> {
        let quotas = self.quotas();
        let mut chosen = self.chosen(now);
        let is_new = |key: &PeerKey, listing: &Listing| {
            !self.peers.contains_key(&peer_id(key))
                && !self.dialled().any(|(tried, at, _)| tried == key && at.addrs == listing.addrs)
        };
        let mut dials = BTreeMap::new();
        for (source, state) in &self.peers {
            let most =
                ROUND_DIALS_MAX.min(dials.len() + ENTRIES_MAX.saturating_sub(state.lists.dialled.len()));
            for (key, listing) in &state.lists.heard.others {
                let is_wanted =
                    own.sought.contains(key) || own.wants_peers && is_lacking(listing, &chosen, &quotas);
                if is_wanted && dials.len() < most && is_new(key, listing) {
                    chosen.insert(peer_id(key), listing);
                    dials.insert(*key, (*source, listing.clone()));
                }
            }
        }
        dials
    }
}

/// A node that has hardly any peers takes any driver, whose peers may be nearer.
fn is_lacking(
    listing: &Listing,
    chosen: &BTreeMap<PeerId, &Listing>,
    quotas: &BTreeMap<Cell, usize>,
) -> bool {
    let quota =
        if listing.is_relay { Some(&PEERS_OF_CELL) } else { listing.cell.and_then(|cell| quotas.get(&cell)) };
    let alike = chosen.values().filter(|it| (it.is_relay, it.cell) == (listing.is_relay, listing.cell));
    chosen.len() < PEERS_OF_CELL
        || chosen.len() < DIALLED_PEERS_MAX && quota.is_some_and(|quota| alike.count() < *quota)
}
