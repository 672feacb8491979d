//! Which relays each phone keeps, and which it visits for its mail (P15.19).
//!
//! The order of the relays and what a ride needs of them come from the production code. No relay here is full or down,
//! so a phone always gets those that it asks for.

use hailmesh_types::{Cell, PeerKey, Role};
use hailmesh_wire::relays::{CHOSEN_RELAYS, RelayNeeds, RelayOrder};
use hailmesh_wire::{Subject, Topic};

use super::Engine;
use crate::city::host::RELAY_HOST;
use crate::city::messages::Arrival;
use crate::city::shard::Shard;

/// The relays of a running node.
#[derive(Default)]
pub(super) struct OwnRelays {
    /// The cell in which the node has last listened or published for its own side.
    home: Option<Cell>,
    needs: RelayNeeds,
    /// The relays that carry the node's gossip and circuits.
    kept: Vec<PeerKey>,
    /// The kept relays, and those at which the node is a guest. Empty before the node has a transport key.
    connected: Vec<PeerKey>,
}

impl Engine {
    /// The relays that carry the gossip and the circuits of a host.
    pub(super) fn relays_of(&self, host: u32) -> Vec<PeerKey> {
        if self.shared.relays.len() <= CHOSEN_RELAYS {
            return self.shared.relays.iter().map(|relay| relay.key).collect();
        }
        self.own_relays.get(&host).map_or_default(|own| own.kept.clone())
    }

    /// Whether a circuit has to wait for a connection to the other side's relay.
    pub(super) fn visits_relay(&self, from: u32, to: u32) -> bool {
        let own = self.own_relays.get(&from).zip(self.own_relays.get(&to));
        own.is_some_and(|(own, other)| !other.kept.iter().any(|relay| own.connected.contains(relay)))
    }

    /// A node has a new transport key, and connects anew.
    pub(super) fn connect_to_relays(&mut self, shards: &mut [Shard], at_ms: u64, host: u32) {
        self.own_relays.entry(host).or_default().connected.clear();
        self.choose_relays(shards, at_ms, host);
    }

    /// Notes a topic that a node joins, or publishes on.
    pub(super) fn note_home(&mut self, shards: &mut [Shard], at_ms: u64, host: u32, topic: &Topic) {
        let role = if host < self.fleet { Role::Driver } else { Role::Rider };
        if let (Subject::Drivers(cell), Role::Driver) | (Subject::Riders(cell), Role::Rider) =
            (topic.subject(), role)
            && self.shared.relays.len() > CHOSEN_RELAYS
        {
            self.change_relays(shards, at_ms, host, |own| own.home = Some(cell));
        }
    }

    pub(super) fn need_relays(&mut self, shards: &mut [Shard], at_ms: u64, host: u32, needs: RelayNeeds) {
        self.change_relays(shards, at_ms, host, |own| own.needs = needs);
    }

    /// How many running nodes keep each relay.
    pub(super) fn reservations(&self, relay: &PeerKey) -> usize {
        self.own_relays.values().filter(|own| own.kept.contains(relay)).count()
    }

    fn change_relays(
        &mut self,
        shards: &mut [Shard],
        at_ms: u64,
        host: u32,
        change: impl FnOnce(&mut OwnRelays),
    ) {
        let own = self.own_relays.entry(host).or_default();
        change(own);
        if !own.connected.is_empty() {
            self.choose_relays(shards, at_ms, host);
        }
    }

    fn choose_relays(&mut self, shards: &mut [Shard], at_ms: u64, host: u32) {
        let heard_at = self.relays_of(host);
        let peer = self.peer(host);
        let own = self.own_relays.entry(host).or_default();
        let order = own.home.map_or_else(|| RelayOrder::of_key(&peer), RelayOrder::of_area);
        let all = || self.shared.relays.iter().map(|relay| relay.key);
        let mut kept: Vec<_> = all().collect();
        kept.sort_by_key(|relay| (own.needs.precedence(relay, own.kept.contains(relay)), order.rank(relay)));
        kept.truncate(CHOSEN_RELAYS);
        let connected: Vec<_> =
            all().filter(|relay| kept.contains(relay) || own.needs.mail.contains(relay)).collect();
        let before = std::mem::replace(&mut own.connected, connected.clone());
        own.kept.clone_from(&kept);

        let soon_ms = at_ms + self.length_ms;
        for &peer in connected.iter().filter(|relay| !before.contains(relay)) {
            self.deliver(shards, soon_ms, host, Arrival::Connected { peer, host: RELAY_HOST });
        }
        for &peer in before.iter().filter(|relay| !connected.contains(relay)) {
            self.deliver(shards, soon_ms, host, Arrival::Gone { peer });
        }
        for &peer in kept.iter().filter(|relay| !heard_at.contains(relay)) {
            let greeted_ms = soon_ms + self.latency_ms(host, RELAY_HOST);
            for (topic, _) in self.listeners.iter().filter(|(_, hosts)| hosts.binary_search(&host).is_ok()) {
                self.deliver(shards, greeted_ms, host, Arrival::Subscribed { peer, topic: topic.clone() });
            }
        }
    }
}
