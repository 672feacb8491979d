//! The reservations and circuits that a relay holds, and their fair shares by address (P20.6).
//!
//! libp2p counts by key, and counts a circuit against its destination too, so its own limits are off. libp2p
//! cannot close a single circuit or reservation either: to make room, a full relay disconnects a peer.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::net::IpAddr;
use std::sync::Arc;

use libp2p::PeerId;
use libp2p::relay::Event;
use parking_lot::{Mutex, MutexGuard};

use crate::config::limits::Limits;
use crate::saturation::Limit;

/// Maximum number of circuits that one peer has opened, once the relay is half full. Below that it may open a quarter of all.
const CIRCUITS_OF_PEER_MAX: usize = 16;
/// Maximum number of circuits to one peer before addresses get shares: fewer than the handshakes that a node takes at a time.
const CIRCUITS_TO_PEER_MAX: usize = 48;
/// An address with no more circuits than this loses none.
const CIRCUITS_GUARANTEED: usize = 4;
/// Maximum number of requests of one peer for circuits that have no answer yet.
const UNANSWERED_MAX: usize = 64;

/// A peer and the address that it counts for.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Holder {
    pub(crate) peer: PeerId,
    pub(crate) address: Option<IpAddr>,
}

/// The load, shared between the event loop and libp2p's callbacks for admission.
#[derive(Debug, Clone)]
pub(crate) struct SharedLoad(Arc<Mutex<RelayLoad>>);

impl SharedLoad {
    pub(crate) fn new(limits: &Limits) -> Self {
        let (reservations_max, circuits_max) = (limits.relayed_peers, limits.circuits);
        Self(Arc::new(Mutex::new(RelayLoad { reservations_max, circuits_max, ..RelayLoad::default() })))
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, RelayLoad> {
        self.0.lock()
    }
}

/// What this node passes on for others.
#[derive(Debug, Default)]
pub(crate) struct RelayLoad {
    reservations_max: usize,
    circuits_max: usize,
    /// The relay's own desk, which is never refused or evicted.
    pub(crate) desk: Option<PeerId>,
    /// The connected peers that have published the offer of a car.
    pub(crate) cars: BTreeSet<PeerId>,
    /// Where the circuit leads whose request libp2p is handling.
    pub(super) destination: Option<PeerId>,
    /// The oldest first.
    pub(crate) reservations: Vec<Holder>,
    /// Source and destination, the oldest first.
    pub(crate) circuits: Vec<(Holder, PeerId)>,
    unanswered: BTreeMap<PeerId, usize>,
    /// The peer whose connection has closed last.
    last_closed: Option<PeerId>,
    /// Peers that the event loop has to disconnect, and at which limit.
    pub(crate) evicted: Vec<(PeerId, Limit)>,
}

impl RelayLoad {
    /// A full relay admits a reservation only in the place of another.
    pub(crate) fn admits_reservation(
        &mut self,
        asker: Holder,
        is_within_rates: &mut dyn FnMut() -> bool,
    ) -> bool {
        let has_room = self.reservations.len() < self.reservations_max
            || self.reservations.iter().any(|holder| holder.peer == asker.peer)
            || self.displaced_by(asker).is_some();
        has_room && is_within_rates()
    }

    /// The cars, and the peers with a circuit. All others are idle riders.
    pub(crate) fn active_peers(&self) -> BTreeSet<PeerId> {
        let ends = self.circuits.iter().flat_map(|(source, destination)| [source.peer, *destination]);
        ends.chain(self.cars.iter().copied()).chain(self.desk).collect()
    }

    /// Whose reservation a newcomer gets. An active peer displaces any idle one. Among equals, the shares of addresses
    /// must become more even.
    fn displaced_by(&self, newcomer: Holder) -> Option<PeerId> {
        let active = self.active_peers();
        let others = self.reservations.iter().copied().filter(|holder| holder.peer != newcomer.peer);
        let share = 1 + others.clone().filter(|holder| holder.address == newcomer.address).count();
        let idle = others.clone().filter(|holder| !active.contains(&holder.peer));
        if active.contains(&newcomer.peer) {
            self.heaviest(idle, 0).or_else(|| self.heaviest(others, share))
        } else {
            self.heaviest(idle, share)
        }
    }

    /// Counts a request for a circuit. A full relay admits it if that makes the shares of addresses more even, or
    /// if the peer has few: a member may share its address with a stranger.
    pub(crate) fn admits_circuit(
        &mut self,
        asker: Holder,
        is_within_rates: &mut dyn FnMut() -> bool,
    ) -> bool {
        let unanswered = self.unanswered.entry(asker.peer).or_default();
        *unanswered += 1;
        if *unanswered > UNANSWERED_MAX {
            self.evict(Limit::Circuits, Some(asker.peer));
            return false;
        }
        // libp2p answers that the peer is absent, which costs nothing.
        if self.reservations.iter().all(|holder| Some(holder.peer) != self.destination) {
            return true;
        }
        let of_peer = self.sources().filter(|holder| holder.peer == asker.peer).count();
        let of_address = self.sources().filter(|holder| holder.address == asker.address).count();
        let spare = if self.circuits.len() < self.circuits_max / 2 { self.circuits_max / 4 } else { 0 };
        let above = if of_peer < CIRCUITS_GUARANTEED { CIRCUITS_GUARANTEED } else { of_address + 1 };
        of_peer < CIRCUITS_OF_PEER_MAX.max(spare)
            && (self.circuits.len() < self.circuits_max || self.heaviest(self.sources(), above).is_some())
            && self.destination_has_room_for(asker)
            && is_within_rates()
    }

    /// A peer with many circuits gets further ones only from the addresses that have few, and then only first ones.
    fn destination_has_room_for(&self, asker: Holder) -> bool {
        let inbound = self.circuits.iter().filter(|(_, to)| Some(*to) == self.destination);
        let of_address = inbound.clone().filter(|(source, _)| source.address == asker.address).count();
        match inbound.count().checked_sub(CIRCUITS_TO_PEER_MAX) {
            None => true,
            Some(..CIRCUITS_GUARANTEED) => of_address < CIRCUITS_GUARANTEED,
            Some(_) => of_address == 0,
        }
    }

    /// Follows an event of libp2p's relay. `holder` gives none for a peer that has left.
    #[expect(deprecated, reason = "only these events tell that the answer to a request has failed")]
    pub(crate) fn record(&mut self, event: &Event, holder: impl Fn(&PeerId) -> Option<Holder>) {
        match event {
            Event::ReservationReqAccepted { src_peer_id, .. } => {
                self.reservations.retain(|holder| holder.peer != *src_peer_id);
                self.reservations.extend(holder(src_peer_id));
                if self.reservations.len() > self.reservations_max {
                    let displaced = holder(src_peer_id).and_then(|newcomer| self.displaced_by(newcomer));
                    let heaviest = || self.heaviest(self.reservations.iter().copied(), 0);
                    self.evict(Limit::Reservations, displaced.or_else(heaviest));
                }
            }
            Event::ReservationTimedOut { src_peer_id } => {
                self.reservations.retain(|holder| holder.peer != *src_peer_id);
            }
            // libp2p reports this for every connection that closes, with or without a reservation.
            Event::ReservationClosed { src_peer_id } => self.last_closed = Some(*src_peer_id),
            Event::CircuitReqAccepted { src_peer_id, dst_peer_id } => {
                self.answered(src_peer_id);
                self.circuits.extend(holder(src_peer_id).map(|source| (source, *dst_peer_id)));
                if self.circuits.len() > self.circuits_max {
                    self.evict(Limit::Circuits, self.heaviest(self.sources(), CIRCUITS_GUARANTEED));
                }
            }
            Event::CircuitReqDenied { src_peer_id, .. }
            | Event::CircuitReqDenyFailed { src_peer_id, .. }
            | Event::CircuitReqAcceptFailed { src_peer_id, .. } => self.answered(src_peer_id),
            Event::CircuitClosed { src_peer_id, dst_peer_id, error } => {
                let cause = error.as_ref().map(std::io::Error::kind);
                tracing::debug!(?cause, "a circuit has ended");
                // A circuit whose destination has left is reported again when the source's stream ends.
                let is_early =
                    cause == Some(ErrorKind::ConnectionAborted) && self.last_closed == Some(*dst_peer_id);
                let at = self
                    .circuits
                    .iter()
                    .position(|(from, to)| from.peer == *src_peer_id && to == dst_peer_id);
                if let Some(at) = at.filter(|_| !is_early) {
                    self.circuits.remove(at);
                }
            }
            _ => {}
        }
    }

    /// Frees all that a peer holds.
    pub(crate) fn forget(&mut self, peer: &PeerId) {
        self.reservations.retain(|holder| holder.peer != *peer);
        self.circuits.retain(|(source, _)| source.peer != *peer);
        self.unanswered.remove(peer);
        self.cars.remove(peer);
    }

    fn answered(&mut self, peer: &PeerId) {
        self.unanswered.entry(*peer).and_modify(|count| *count = count.saturating_sub(1));
    }

    fn evict(&mut self, limit: Limit, peer: Option<PeerId>) {
        if let Some(peer) = peer {
            self.forget(&peer);
            self.evicted.push((peer, limit));
        }
    }

    fn sources(&self) -> impl Iterator<Item = Holder> {
        self.circuits.iter().map(|(source, _)| *source)
    }

    /// The peer that holds most at the address that holds most, if that address holds more than `above`. Among
    /// equals it is the one that has held longest.
    fn heaviest(&self, held: impl Iterator<Item = Holder>, above: usize) -> Option<PeerId> {
        let mut by_address: BTreeMap<Option<IpAddr>, Vec<PeerId>> = BTreeMap::new();
        for holder in held.filter(|holder| Some(holder.peer) != self.desk) {
            by_address.entry(holder.address).or_default().push(holder.peer);
        }
        let peers = by_address.into_values().max_by_key(Vec::len).filter(|peers| peers.len() > above)?;
        let mut counts: BTreeMap<&PeerId, usize> = BTreeMap::new();
        for peer in &peers {
            *counts.entry(peer).or_default() += 1;
        }
        peers.iter().rev().max_by_key(|peer| counts.get(peer)).copied()
    }
}
