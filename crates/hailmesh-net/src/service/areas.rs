//! Announces this node in the areas where it listens, and dials others there (P15.2).

use hailmesh_rt::time::Instant;
use hailmesh_types::Cell;
use hailmesh_wire::NetworkId;
use libp2p::{Multiaddr, PeerId, kad};

use super::{EventLoop, Peer};
use crate::address::{self, Scope};
use crate::gossip::cell_of;

/// So many peers of an area are enough.
const AREA_PEERS_WANTED: usize = 2;

impl EventLoop {
    /// Says in which areas this node listens, if it has a public address, and looks for others there.
    pub(crate) fn look_around(&mut self, now: Instant) {
        let network = NetworkId::of(&self.config.network);
        let due = self.swarm.behaviour_mut().areas.due(network, self.topics.keys(), now);
        if due.is_empty() {
            return;
        }
        let reach = self.reach.borrow().clone();
        let own = self.config.external.iter().chain(&reach.listeners);
        let public: Vec<&Multiaddr> = own.filter(|addr| address::scope(addr) == Scope::Global).collect();
        // The table shows these as the node's addresses.
        public.iter().for_each(|addr| self.swarm.add_external_address((*addr).clone()));
        for area in due {
            if self.is_represented_in(area, !public.is_empty()) {
                self.swarm.behaviour_mut().areas.withdraw(network, area);
            } else {
                self.swarm.behaviour_mut().areas.search(network, area, !public.is_empty(), now);
            }
        }
        let announced = self.swarm.behaviour_mut().areas.announced_count();
        self.metrics.areas.set(i64::try_from(announced).unwrap_or(i64::MAX));
    }

    /// Whether public peers that this node has dialled search and register in an area in its place. Each search costs
    /// several connections. Of public nodes, those with the lowest ids do it, so every connected group has some.
    fn is_represented_in(&self, area: Cell, is_public: bool) -> bool {
        let represents = |(peer, state): &(&PeerId, &Peer)| {
            let is_in_area = |cell: Cell| cell.parent(area.resolution()) == area;
            !state.inbound
                && (!is_public || **peer < self.local_peer)
                && state.links.values().any(address::is_public)
                && state.topics.iter().filter_map(|subject| cell_of(*subject)).any(is_in_area)
        };
        !self.config.is_relay && self.peers.iter().filter(represents).count() >= AREA_PEERS_WANTED
    }

    pub(crate) fn on_areas(&mut self, event: &kad::Event, now: Instant) {
        let kad::Event::OutboundQueryProgressed {
            result: kad::QueryResult::GetProviders(Ok(kad::GetProvidersOk::FoundProviders { providers, .. })),
            ..
        } = event
        else {
            return;
        };
        let (here, others): (Vec<PeerId>, Vec<PeerId>) = providers
            .iter()
            .filter(|peer| **peer != self.local_peer)
            .partition(|peer| self.peers.contains_key(peer));
        for peer in others.into_iter().take(AREA_PEERS_WANTED.saturating_sub(here.len())) {
            let opts = self.swarm.behaviour_mut().areas.dial(peer);
            self.dial(opts, now);
        }
    }
}
