//! Gossip: which hosts listen, what is published, and which offers are live.

use std::collections::BTreeSet;

use hailmesh_wire::{AnyStatement, Heard, Subject, Topic, message_id};

use super::Engine;
use super::relay::Upload;
use crate::city::decoded;
use crate::city::host::RELAY_HOST;
use crate::city::hostile::is_sound;
use crate::city::messages::{Arrival, GossipMessage};
use crate::city::shard::{Broadcast, Shard};
use crate::draws::Draws;

/// A wide search in a mesh reaches so many cells with cars (P15.17).
const FAR_CELLS_MAX: usize = 48;

impl Engine {
    pub(super) fn joined(&mut self, shards: &mut [Shard], at_ms: u64, from: u32, topic: Topic) {
        let list = self.listeners.entry(topic.clone()).or_default();
        if let Err(place) = list.binary_search(&from) {
            list.insert(place, from);
        }
        if self.shared.has_relay(from) {
            for peer in self.relays_of(from) {
                let subscribed = Arrival::Subscribed { peer, topic: topic.clone() };
                self.deliver(shards, at_ms + self.latency_ms(from, RELAY_HOST), from, subscribed);
            }
            return;
        }
        let (least, most) = self.shared.settings.latency_ms;
        let all = u32::try_from(list.len()).unwrap_or(u32::MAX);
        let mut draws = Draws::of(self.shared.seed, self.order, u64::from(from), 0x6a01);
        let told: BTreeSet<u32> = (0..self.shared.settings.overlay.known_listeners)
            .map(|_| list[draws.between(0, all - 1) as usize])
            .filter(|listener| *listener != from)
            .collect();
        for listener in told {
            // A node that is still starting has no transport key yet.
            let is_up = self.peers.contains_key(&from) && !self.down.contains(&from);
            let connects = is_up && self.shared.options.everyday.is_some();
            let connected_ms =
                if connects { self.connect_peers(shards, at_ms, from, listener) } else { at_ms };
            let at_ms = connected_ms + u64::from(draws.between(least, most));
            let subscribed = Arrival::Subscribed { peer: self.peer(listener), topic: topic.clone() };
            self.deliver(shards, at_ms, from, subscribed);
        }
    }

    /// Connects a rider to one driver in each of the nearest cells that have one, as the lists of its peers do (P15.15).
    pub(super) fn introduce_drivers(&mut self, shards: &mut [Shard], at_ms: u64, rider: u32) {
        let pickup = self.shared.pickup(rider - self.fleet);
        let is_reached =
            |host: &&u32| **host < self.fleet && self.shared.signal_wait_ms([rider, **host], at_ms).is_some();
        let of_cells = self.listeners.iter().filter_map(|(topic, hosts)| {
            let Subject::Drivers(cell) = topic.subject() else { return None };
            Some((cell.centre().distance_m(pickup) as u32, *hosts.iter().find(is_reached)?, cell))
        });
        let mut drivers: Vec<_> = of_cells.collect();
        drivers.sort_unstable();
        for (_, driver, cell) in drivers.into_iter().take(FAR_CELLS_MAX) {
            let connected_ms = self.connect_peers(shards, at_ms, rider, driver);
            let network = &self.shared.config.network;
            for topic in [Topic::drivers(network, cell), Topic::riders(network, cell)] {
                self.deliver(
                    shards,
                    connected_ms,
                    rider,
                    Arrival::Subscribed { peer: self.peer(driver), topic },
                );
            }
        }
    }

    /// Connects two peers of a mesh. Returns a time by which both know of it.
    fn connect_peers(&mut self, shards: &mut [Shard], at_ms: u64, from: u32, to: u32) -> u64 {
        self.connect(shards, at_ms, from, to);
        at_ms + 2 * u64::from(self.shared.settings.latency_ms.1)
    }

    pub(super) fn publish(&mut self, at_ms: u64, from: u32, topic: Topic, bytes: &[u8]) {
        let listeners = self.listeners.get(&topic).map_or(0, Vec::len);
        let id = message_id(&topic.to_string(), bytes);
        let heard = decoded::read(bytes);
        self.note_offer(at_ms, from, &topic, &heard);
        let passes_on = self.shared.hostile(from).is_none() || is_sound(&heard, &*self.shared.signatures);
        let message = GossipMessage { from, topic, heard, id, at_ms, passes_on };
        let listeners = u32::try_from(listeners).unwrap_or(u32::MAX);
        if !self.shared.relays.is_empty() {
            let upload =
                Upload { message: message.clone(), author: self.peer(from), relays: self.relays_of(from) };
            self.relays.hear(&self.shared, self.order, upload);
        }
        self.gossip.push(Broadcast { message, order: self.order, listeners });
    }

    /// Notes which offers are live, so that the view of a node can be compared with all of them.
    fn note_offer(&mut self, at_ms: u64, from: u32, topic: &Topic, heard: &Heard) {
        // A node need not know the offers of attackers.
        if self.shared.hostile(from).is_some() {
            return;
        }
        if let (Some(log), Ok(AnyStatement::DriverOffer(offer))) = (self.service.as_mut(), heard.statement())
        {
            log.note_mark(at_ms, from, offer.body());
            let body = offer.body();
            log.terms.extend(body.live.clone().map(|terms| (from, (terms, body.cell, body.has_taximeter()))));
        }
        let (live, ttl) = match heard.statement() {
            Ok(AnyStatement::DriverOffer(offer)) => (offer.body().is_live(), offer.body().ttl),
            Ok(AnyStatement::RiderOffer(offer)) => (offer.body().live.is_some(), offer.body().ttl),
            _ => return,
        };
        // An author has one live offer, on one topic.
        if self.offers_on.get(&from).is_some_and(|before| before != topic) {
            self.forget_offer(from);
        }
        self.offers_on.entry(from).or_insert_with(|| topic.clone());
        let offers = self.offers.entry(topic.clone()).or_default();
        if live {
            let since = offers.get(&from).map_or(at_ms, |(since, _)| *since);
            offers.insert(from, (since, at_ms + u64::from(ttl.as_millis())));
        } else {
            offers.remove(&from);
        }
    }

    pub(super) fn has_live_offer(&self, author: u32) -> bool {
        self.offers_on
            .get(&author)
            .and_then(|topic| self.offers.get(topic))
            .is_some_and(|offers| offers.contains_key(&author))
    }

    pub(super) fn forget_offer(&mut self, author: u32) {
        if let Some(offers) = self.offers_on.remove(&author).and_then(|topic| self.offers.get_mut(&topic)) {
            offers.remove(&author);
        }
    }
}
