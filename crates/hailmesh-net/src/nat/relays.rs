//! Relays (P15.8): how a node that others cannot dial is reached, and when it helps others.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::num::NonZeroU32;
use std::time::Duration;

use hailmesh_rt::time::Instant;
use hailmesh_wire::relays::CHOSEN_RELAYS;
use libp2p::core::transport::ListenerId;
use libp2p::{Multiaddr, PeerId, relay};

use super::load::{Holder, RelayLoad, SharedLoad};
use super::server::RelayServer;
use crate::{address, platform};

/// How long a relay that refused is left alone.
pub(crate) const REFUSED_BACKOFF: Duration = Duration::from_secs(30);
/// A car's backoff after a refusal. The relay makes room once it has heard the car's offer.
pub(crate) const CAR_REFUSED_BACKOFF: Duration = Duration::from_secs(3);
/// The backoff after a relay has ended a reservation: most often the connection had died, and there is a new one.
const LOST_BACKOFF: Duration = Duration::from_millis(500);

/// How long a connection that is passed on may last. The two ends then make a new one.
pub(crate) const CIRCUIT_DURATION_MAX: Duration = Duration::from_hours(1);
/// How much a circuit may carry in both directions together, and a bridge in each.
pub(crate) const CIRCUIT_BYTES_MAX: u64 = 2 << 20;

/// A relay whose reservations and circuits `load` limits.
pub(crate) fn behaviour(local: PeerId, load: &SharedLoad) -> RelayServer {
    let config = relay::Config {
        max_reservations: usize::MAX,
        max_reservations_per_peer: 2,
        reservation_duration: Duration::from_hours(1),
        reservation_rate_limiters: Vec::new(),
        max_circuits: usize::MAX,
        max_circuits_per_peer: usize::MAX,
        max_circuit_duration: platform::circuit_life_of_test().unwrap_or(CIRCUIT_DURATION_MAX),
        max_circuit_bytes: CIRCUIT_BYTES_MAX,
        circuit_src_rate_limiters: Vec::new(),
    };
    // Thousands of phones may share the address of their carrier.
    let of_peer = NonZeroU32::new(60).unwrap_or(NonZeroU32::MIN);
    let of_address = NonZeroU32::new(4_096).unwrap_or(NonZeroU32::MIN);
    let mut config = config
        .reservation_rate_per_peer(of_peer, Duration::from_secs(10))
        .reservation_rate_per_ip(of_address, Duration::from_millis(100))
        .circuit_src_per_peer(of_peer, Duration::from_secs(2))
        .circuit_src_per_ip(of_address, Duration::from_millis(10));
    config.reservation_rate_limiters =
        vec![admission(load, RelayLoad::admits_reservation, config.reservation_rate_limiters)];
    config.circuit_src_rate_limiters =
        vec![admission(load, RelayLoad::admits_circuit, config.circuit_src_rate_limiters)];
    let mut behaviour = relay::Behaviour::new(local, config);
    // By itself, libp2p would announce every node with a reservation as a relay.
    behaviour.set_status(Some(relay::Status::Disable));
    RelayServer { inner: behaviour, load: load.clone(), port: None }
}

/// Admits the desk always, and other peers within their share and their rates.
fn admission(
    load: &SharedLoad,
    admits: fn(&mut RelayLoad, Holder, &mut dyn FnMut() -> bool) -> bool,
    mut rates: Vec<Box<dyn relay::RateLimiter>>,
) -> Box<dyn relay::RateLimiter> {
    let load = load.clone();
    Box::new(move |peer: PeerId, addr: &Multiaddr, now| {
        let (mut load, address) = (load.lock(), address::household(addr));
        let prefix = address.map_or_else(Multiaddr::empty, Multiaddr::from);
        let mut is_within_rates = || rates.iter_mut().all(|rate| rate.try_next(peer, &prefix, now));
        load.desk == Some(peer) || admits(&mut load, Holder { peer, address }, &mut is_within_rates)
    })
}

/// A reservation at a relay.
#[derive(Debug)]
pub(crate) struct Reservation {
    pub(crate) listener: ListenerId,
    /// This node's address behind the relay.
    pub(crate) addr: Multiaddr,
    pub(crate) is_granted: bool,
}

/// The reservations of this node at relays.
#[derive(Debug, Default)]
pub(crate) struct Reservations {
    pub(crate) by_relay: BTreeMap<PeerId, Reservation>,
    pub(crate) refused: BTreeMap<PeerId, Instant>,
    /// The relays of its groups that the node has not chosen (P15.19). It asks none of them, and replaces their reservations.
    pub(crate) unchosen: BTreeSet<PeerId>,
}

impl Reservations {
    /// This node's addresses behind relays.
    pub(crate) fn addrs(&self) -> Vec<Multiaddr> {
        self.offered().iter().filter_map(|relay| Some(self.by_relay.get(relay)?.addr.clone())).collect()
    }

    /// The relays that this node names to others. An old one counts until a chosen one takes its place.
    pub(crate) fn offered(&self) -> BTreeSet<PeerId> {
        let granted = self.by_relay.iter().filter(|(_, reservation)| reservation.is_granted);
        let mut relays: Vec<PeerId> = granted.map(|(relay, _)| *relay).collect();
        relays.sort_by_key(|relay| self.unchosen.contains(relay));
        relays.into_iter().take(CHOSEN_RELAYS).collect()
    }

    /// The relay of a listener that has closed, if it was one of these. It is not asked for a while.
    pub(crate) fn close(&mut self, listener: ListenerId, now: Instant) -> bool {
        let relay = self
            .by_relay
            .iter()
            .find(|(_, reservation)| reservation.listener == listener)
            .map(|(relay, _)| *relay);
        let Some(relay) = relay else { return false };
        let was_granted = self.by_relay.remove(&relay).is_some_and(|reservation| reservation.is_granted);
        self.refused.retain(|_, until| *until > now);
        self.refused.insert(relay, now + if was_granted { LOST_BACKOFF } else { REFUSED_BACKOFF });
        true
    }

    /// The best of these relays to ask for a reservation, if one is missing: first one at another address
    /// than the others, then a bootstrap node, then one that browsers use, then the one that has been connected for longest.
    pub(crate) fn choose(
        &self,
        candidates: impl Iterator<Item = Candidate>,
        now: Instant,
    ) -> Option<Candidate> {
        if self.by_relay.keys().filter(|relay| !self.unchosen.contains(relay)).count() >= CHOSEN_RELAYS {
            return None;
        }
        let homes: Vec<Option<IpAddr>> =
            self.by_relay.values().map(|reservation| address::household(&reservation.addr)).collect();
        candidates
            .filter(|candidate| {
                !self.by_relay.contains_key(&candidate.relay) && !self.unchosen.contains(&candidate.relay)
            })
            .filter(|candidate| self.refused.get(&candidate.relay).is_none_or(|until| *until <= now))
            .min_by_key(|candidate| {
                (
                    homes.contains(&address::household(&candidate.addr)),
                    !candidate.is_bootstrap,
                    !candidate.is_web,
                    candidate.since,
                    candidate.relay,
                )
            })
    }
}

/// A peer that passes connections on.
pub(crate) struct Candidate {
    pub(crate) relay: PeerId,
    pub(crate) addr: Multiaddr,
    pub(crate) is_bootstrap: bool,
    /// Whether it has a WebSocket.
    pub(crate) is_web: bool,
    pub(crate) since: Instant,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn candidate(host: &str, is_bootstrap: bool, since: Instant) -> Candidate {
        Candidate { relay: PeerId::random(), addr: host.parse().unwrap(), is_bootstrap, is_web: false, since }
    }

    #[test]
    fn a_lost_reservation_is_replaced_and_a_refused_one_not_asked_for_again() {
        let now = Instant::now();
        let mut reservations = Reservations::default();
        let all = || {
            [
                candidate("/ip4/203.0.113.1/tcp/1", false, now),
                candidate("/ip4/203.0.113.1/tcp/2", true, now),
                candidate("/ip4/203.0.113.2/tcp/1", false, now),
            ]
        };
        let take = |reservations: &mut Reservations, candidate: &Candidate, is_granted| {
            let listener = ListenerId::next();
            let addr = address::behind(&candidate.addr, candidate.relay);
            reservations.by_relay.insert(candidate.relay, Reservation { listener, addr, is_granted });
            listener
        };
        let candidates = all();
        let choose = |reservations: &Reservations, now| {
            let copies =
                candidates.iter().map(|candidate| Candidate { addr: candidate.addr.clone(), ..*candidate });
            reservations.choose(copies, now).map(|candidate| candidate.relay)
        };
        assert_eq!(choose(&reservations, now), Some(candidates[1].relay), "a bootstrap node first");
        let first = take(&mut reservations, &candidates[1], true);
        assert_eq!(choose(&reservations, now), Some(candidates[2].relay), "then one at another address");
        let second = take(&mut reservations, &candidates[2], false);
        assert_eq!((choose(&reservations, now), reservations.addrs().len()), (None, 1));
        assert!(
            reservations.close(first, now)
                && reservations.close(second, now)
                && !reservations.close(first, now)
        );
        assert_eq!(choose(&reservations, now), Some(candidates[0].relay));
        let later = now + LOST_BACKOFF;
        assert_eq!(
            choose(&reservations, later),
            Some(candidates[1].relay),
            "the lost one is as good as before"
        );
        take(&mut reservations, &candidates[1], true);
        assert_eq!(choose(&reservations, later), Some(candidates[0].relay), "the other one has refused");
        assert_eq!(choose(&reservations, now + REFUSED_BACKOFF), Some(candidates[2].relay));
    }
}
