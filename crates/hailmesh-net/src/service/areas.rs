//! Announces this node in the areas where it listens, and dials others there (P15.2).

use hailmesh_rt::time::Instant;
use hailmesh_wire::NetworkId;
use libp2p::{Multiaddr, PeerId, kad};

use super::EventLoop;
use crate::address::{self, Scope};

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
            self.swarm.behaviour_mut().areas.search(network, area, !public.is_empty(), now);
        }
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
