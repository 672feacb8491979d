//! Relays (P15.8): how a node that others cannot dial is reached, and when it helps others.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::num::NonZeroU32;
use std::time::Duration;

use libp2p::core::ConnectedPoint;
use libp2p::core::transport::ListenerId;
use libp2p::swarm::ConnectionId;
use libp2p::{Multiaddr, PeerId, relay};
use tokio::time::Instant;

use crate::address::{self, Scope};
use crate::event::Event;
use crate::limits::Limits;
use crate::service::{Peer, Running};

/// How many relays a node wants: one may vanish.
const WANTED: usize = 2;
/// How long a relay that refused is left alone.
const REFUSED: Duration = Duration::from_secs(30);
/// The same for one that has ended a place: most often the connection had died, and there is a new one.
const LOST: Duration = Duration::from_millis(500);
/// A relayed connection without an exchange is closed after this time.
const IDLE: Duration = Duration::from_secs(60);
/// The same when there is a direct one, too. An exchange that the other side has just begun on it
/// would be lost, so it is not closed in the middle of a handshake.
const IDLE_REPLACED: Duration = Duration::from_secs(1);

/// The limits of a relay. A ride that cannot become direct needs half of this in an hour.
pub(crate) fn behaviour(local: PeerId, limits: &Limits) -> relay::Behaviour {
    let config = relay::Config {
        max_reservations: limits.relayed_peers,
        max_reservations_per_peer: 2,
        reservation_duration: Duration::from_secs(3_600),
        reservation_rate_limiters: Vec::new(),
        max_circuits: limits.circuits,
        max_circuits_per_peer: 16,
        max_circuit_duration: Duration::from_secs(3_600),
        max_circuit_bytes: 2 << 20,
        circuit_src_rate_limiters: Vec::new(),
    };
    // Thousands of phones may share the address of their carrier.
    let of_peer = NonZeroU32::new(60).unwrap_or(NonZeroU32::MIN);
    let of_address = NonZeroU32::new(1_000).unwrap_or(NonZeroU32::MIN);
    let config = config
        .reservation_rate_per_peer(of_peer, Duration::from_secs(10))
        .reservation_rate_per_ip(of_address, Duration::from_millis(100))
        .circuit_src_per_peer(of_peer, Duration::from_secs(2))
        .circuit_src_per_ip(of_address, Duration::from_millis(100));
    let mut behaviour = relay::Behaviour::new(local, config);
    // It would call every node with a reservation a relay.
    behaviour.set_status(Some(relay::Status::Disable));
    behaviour
}

/// A place at a relay.
#[derive(Debug)]
struct Place {
    listener: ListenerId,
    /// This node's address behind the relay.
    addr: Multiaddr,
    is_given: bool,
}

/// What this node passes on for others.
#[derive(Debug, Default)]
pub(crate) struct Served {
    peers: BTreeSet<PeerId>,
    connections: u32,
}

/// The places of this node at relays.
#[derive(Debug, Default)]
pub(crate) struct Places {
    places: BTreeMap<PeerId, Place>,
    refused: BTreeMap<PeerId, Instant>,
}

impl Places {
    /// This node's addresses behind relays.
    fn addrs(&self) -> Vec<Multiaddr> {
        self.places.values().filter(|place| place.is_given).map(|place| place.addr.clone()).collect()
    }

    /// The relay of a listener that has closed, if it was one of these. It is not asked for a while.
    fn close(&mut self, listener: ListenerId, now: Instant) -> bool {
        let relay = self.places.iter().find(|(_, place)| place.listener == listener).map(|(relay, _)| *relay);
        let Some(relay) = relay else { return false };
        let was_given = self.places.remove(&relay).is_some_and(|place| place.is_given);
        self.refused.retain(|_, until| *until > now);
        self.refused.insert(relay, now + if was_given { LOST } else { REFUSED });
        true
    }

    /// The best of these relays to ask for a place, if one is missing: first one at another address
    /// than the others, then a bootstrap node, then the one that has been connected for longest.
    fn choose(&self, offers: impl Iterator<Item = Offer>, now: Instant) -> Option<Offer> {
        if self.places.len() >= WANTED {
            return None;
        }
        let homes: Vec<Option<IpAddr>> =
            self.places.values().map(|place| address::household(&place.addr)).collect();
        offers
            .filter(|offer| !self.places.contains_key(&offer.relay))
            .filter(|offer| self.refused.get(&offer.relay).is_none_or(|until| *until <= now))
            .min_by_key(|offer| {
                (
                    homes.contains(&address::household(&offer.addr)),
                    !offer.is_bootstrap,
                    offer.since,
                    offer.relay,
                )
            })
    }
}

/// A peer that passes connections on.
struct Offer {
    relay: PeerId,
    addr: Multiaddr,
    is_bootstrap: bool,
    since: Instant,
}

impl Running {
    /// Whether a node that is behind NAT can use this peer as a relay: it says that it is one, and
    /// this node has dialled it at a public address. What a relay says about its own addresses does
    /// not count, since it could name those of a third party.
    fn offer(&self, peer: &PeerId, state: &Peer) -> Option<Offer> {
        let is_dialled = state.is_relay && !state.inbound;
        let addr = state.links.values().find(|addr| address::is_public(addr)).filter(|_| is_dialled)?;
        Some(Offer {
            relay: *peer,
            addr: addr.clone(),
            is_bootstrap: self.discovery.is_bootstrap(peer),
            since: state.since,
        })
    }

    /// The relays at which this node has a place.
    pub(crate) fn relays(&self) -> Vec<PeerId> {
        self.places.places.keys().copied().collect()
    }

    /// Where to look for a peer that has named no address which works here: at the relays of this node.
    /// Its offer may be older than its place at a relay.
    pub(crate) fn common_relays(&self) -> Vec<Multiaddr> {
        let mut offers: Vec<Offer> =
            self.peers.iter().filter_map(|(peer, state)| self.offer(peer, state)).collect();
        offers.sort_unstable_by_key(|offer| (!offer.is_bootstrap, offer.since));
        offers.iter().take(WANTED).map(|offer| address::behind(&offer.addr, offer.relay)).collect()
    }

    /// Asks for a place at a relay while others cannot dial this node.
    pub(crate) fn look_for_relays(&mut self, now: Instant) {
        if self.is_dialled {
            return;
        }
        let offers = self.peers.iter().filter_map(|(peer, state)| self.offer(peer, state));
        let Some(Offer { relay, addr, .. }) = self.places.choose(offers, now) else { return };
        let addr = address::behind(&addr, relay);
        match self.swarm.listen_on(addr.clone()) {
            Ok(listener) => {
                let place = Place { listener, addr, is_given: false };
                self.places.places.insert(relay, place);
            }
            Err(error) => {
                tracing::debug!(%error, "no place at a relay");
                self.places.refused.insert(relay, now + REFUSED);
            }
        }
    }

    pub(crate) fn on_relay_client(&mut self, event: &relay::client::Event) {
        if let relay::client::Event::ReservationReqAccepted { relay_peer_id, renewal: false, .. } = event
            && let Some(place) = self.places.places.get_mut(relay_peer_id)
        {
            place.is_given = true;
            tracing::debug!(relays = self.places.addrs().len(), "reachable through a relay");
            self.tell_addresses();
        }
    }

    /// Counts what this node passes on for others.
    pub(crate) fn on_relay(&mut self, event: &relay::Event) {
        let served = &mut self.served;
        match event {
            relay::Event::ReservationReqAccepted { src_peer_id, .. } => {
                served.peers.insert(*src_peer_id);
            }
            // libp2p reports the first one for every connection that closes.
            relay::Event::ReservationClosed { src_peer_id }
            | relay::Event::ReservationTimedOut { src_peer_id } => {
                served.peers.remove(src_peer_id);
            }
            relay::Event::CircuitReqAccepted { .. } => served.connections += 1,
            relay::Event::CircuitClosed { .. } => served.connections = served.connections.saturating_sub(1),
            relay::Event::ReservationReqDenied { .. } | relay::Event::CircuitReqDenied { .. } => {
                self.metrics.relay_refused.inc();
            }
            _ => {}
        }
        self.metrics.relay_peers.set(i64::try_from(served.peers.len()).unwrap_or(i64::MAX));
        self.metrics.relay_connections.set(served.connections.into());
    }

    /// A listener has closed. Returns whether it was a place at a relay.
    pub(crate) fn on_place_lost(&mut self, listener: ListenerId, now: Instant) -> bool {
        let was_one = self.places.close(listener, now);
        if was_one {
            self.tell_addresses();
            self.look_for_relays(now);
        }
        was_one
    }

    fn tell_addresses(&mut self) {
        let (relayed, is_dialled) = (self.places.addrs(), self.is_dialled);
        self.metrics.relays.set(i64::try_from(relayed.len()).unwrap_or(i64::MAX));
        self.reach.send_modify(|reach| (reach.relayed, reach.is_dialled) = (relayed, is_dialled));
        self.emit(Event::Addresses);
    }

    /// A peer that this node did not know has dialled it.
    pub(crate) fn note_dialled(&mut self, endpoint: &ConnectedPoint) {
        let is_from_afar = address::scope(endpoint.get_remote_address()) == Scope::Global;
        if endpoint.is_listener() && !endpoint.is_relayed() && is_from_afar {
            self.serve();
        }
    }

    /// Others can dial this node at a public address: it needs no relay, and can be one.
    pub(crate) fn serve(&mut self) {
        let own = self.config.external.iter().chain(self.swarm.listeners());
        let public: Vec<Multiaddr> = own.filter(|addr| address::is_public(addr)).cloned().collect();
        if self.is_dialled || public.is_empty() {
            return;
        }
        tracing::info!("others can dial this node");
        self.is_dialled = true;
        for addr in public {
            self.swarm.add_external_address(addr);
        }
        self.swarm.behaviour_mut().relay.set_status(Some(relay::Status::Enable));
        self.swarm.behaviour_mut().areas.serve();
        for place in std::mem::take(&mut self.places.places).into_values() {
            let _was_open = self.swarm.remove_listener(place.listener);
        }
        self.tell_addresses();
    }

    /// Closes relayed connections that are of no more use: a direct one has taken their place, or
    /// nothing has been said for a while.
    pub(crate) fn close_circuits(&mut self, now: Instant) {
        let mut idle: Vec<ConnectionId> = Vec::new();
        for (peer, state) in &self.peers {
            let relayed = || state.links.iter().filter(|(_, addr)| address::is_relayed(addr));
            if relayed().next().is_none() || self.asks.is_busy(peer) || self.requests.is_busy(peer) {
                continue;
            }
            let is_replaced = relayed().count() < state.links.len();
            if now.duration_since(state.used) > if is_replaced { IDLE_REPLACED } else { IDLE } {
                idle.extend(relayed().map(|(connection, _)| *connection));
            }
        }
        for connection in idle {
            let _was_open = self.swarm.close_connection(connection);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn offer(host: &str, is_bootstrap: bool, since: Instant) -> Offer {
        Offer { relay: PeerId::random(), addr: host.parse().unwrap(), is_bootstrap, since }
    }

    #[test]
    fn a_lost_place_is_replaced_and_a_refused_one_not_asked_for_again() {
        let now = Instant::now();
        let mut places = Places::default();
        let all = || {
            [
                offer("/ip4/203.0.113.1/tcp/1", false, now),
                offer("/ip4/203.0.113.1/tcp/2", true, now),
                offer("/ip4/203.0.113.2/tcp/1", false, now),
            ]
        };
        let take = |places: &mut Places, offer: &Offer, is_given| {
            let listener = ListenerId::next();
            let addr = address::behind(&offer.addr, offer.relay);
            places.places.insert(offer.relay, Place { listener, addr, is_given });
            listener
        };
        let offers = all();
        let choose = |places: &Places, now| {
            let copies = offers.iter().map(|offer| Offer { addr: offer.addr.clone(), ..*offer });
            places.choose(copies, now).map(|offer| offer.relay)
        };
        assert_eq!(choose(&places, now), Some(offers[1].relay), "a bootstrap node first");
        let first = take(&mut places, &offers[1], true);
        assert_eq!(choose(&places, now), Some(offers[2].relay), "then one at another address");
        let second = take(&mut places, &offers[2], false);
        assert_eq!((choose(&places, now), places.addrs().len()), (None, 1));
        assert!(places.close(first, now) && places.close(second, now) && !places.close(first, now));
        assert_eq!(choose(&places, now), Some(offers[0].relay));
        let later = now + LOST;
        assert_eq!(choose(&places, later), Some(offers[1].relay), "the lost one is as good as before");
        take(&mut places, &offers[1], true);
        assert_eq!(choose(&places, later), Some(offers[0].relay), "the other one has refused");
        assert_eq!(choose(&places, now + REFUSED), Some(offers[2].relay));
    }
}
