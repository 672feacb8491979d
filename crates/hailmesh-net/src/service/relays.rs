//! Keeps this node's reservations at relays, and makes it a relay once others can dial it (P15.8).

use hailmesh_rt::time::Instant;
use hailmesh_types::PeerKey;
use hailmesh_wire::relays::CHOSEN_RELAYS;
use hailmesh_wire::{Header, Subject, Topic};
use libp2p::core::ConnectedPoint;
use libp2p::core::transport::ListenerId;
use libp2p::{Multiaddr, PeerId, relay, request_response};

use super::{EventLoop, Peer};
use crate::address::{self, Scope, peer_id, peer_key};
use crate::event::Event;
use crate::nat::load::Holder;
use crate::nat::origins::Note;
use crate::nat::relays::{CAR_REFUSED_BACKOFF, Candidate, REFUSED_BACKOFF, Reservation};
use crate::saturation::Limit;

impl EventLoop {
    /// Whether a node that is behind NAT can use this peer as a relay: it says that it is one, and
    /// this node has dialled it at a public address. What a relay says about its own addresses does
    /// not count, since it could name those of a third party. A browser has to take its word: others
    /// cannot dial the WebSocket. So does a node without a port of its own at a relay that its user has named.
    fn candidate(&self, peer: &PeerId, state: &Peer) -> Option<Candidate> {
        let is_dialled = state.is_relay && !state.inbound;
        let addr = match state.socket() {
            Some(_) => state.announced.native.as_ref(),
            None if self.reserves_at_bootstrap && self.discovery.is_bootstrap(peer) => {
                state.announced.native.as_ref()
            }
            None => state.links.values().find(|addr| address::is_public(addr)),
        };
        let addr = addr.filter(|_| is_dialled)?;
        Some(Candidate {
            relay: *peer,
            addr: addr.clone(),
            is_bootstrap: self.discovery.is_bootstrap(peer),
            is_web: state.announced.socket.is_some(),
            since: state.since,
        })
    }

    /// Where to look for a peer that has named no address which works here: at the relays of this node.
    /// Its offer may be older than its reservation at a relay.
    pub(crate) fn common_relays(&self) -> Vec<Multiaddr> {
        let mut candidates: Vec<Candidate> =
            self.peers.iter().filter_map(|(peer, state)| self.candidate(peer, state)).collect();
        candidates.sort_unstable_by_key(|candidate| {
            (
                !self.is_meeting_place(&candidate.relay),
                self.reservations.unchosen.contains(&candidate.relay),
                !candidate.is_bootstrap,
                candidate.since,
            )
        });
        candidates
            .iter()
            .take(CHOSEN_RELAYS)
            .map(|candidate| address::behind(&candidate.addr, candidate.relay))
            .collect()
    }

    /// Asks for a reservation at a relay while others cannot dial this node; browsers never can.
    pub(crate) fn look_for_relays(&mut self, now: Instant) {
        if self.is_dialled && self.config.is_relay || self.config.is_car_at_port() {
            return;
        }
        let candidates = self.peers.iter().filter_map(|(peer, state)| self.candidate(peer, state));
        let candidates = candidates.filter(|candidate| !self.is_dialled || candidate.is_web);
        let Some(Candidate { relay, addr, .. }) = self.reservations.choose(candidates, now) else { return };
        let addr = address::behind(&addr, relay);
        match self.swarm.listen_on(addr.clone()) {
            Ok(listener) => {
                let reservation = Reservation { listener, addr, is_granted: false };
                self.reservations.by_relay.insert(relay, reservation);
            }
            Err(error) => {
                tracing::debug!(%error, "no reservation at a relay");
                self.reservations.refused.insert(relay, now + REFUSED_BACKOFF);
            }
        }
    }

    pub(crate) fn on_relay_client(&mut self, event: &relay::client::Event) {
        if let relay::client::Event::ReservationReqAccepted { relay_peer_id, renewal: false, .. } = event
            && let Some(reservation) = self.reservations.by_relay.get_mut(relay_peer_id)
        {
            reservation.is_granted = true;
            let known = self.discovery.choice.relays.entry(*relay_peer_id);
            known.and_modify(|relay| relay.note_reservation(true, Instant::now()));
            self.release_reservations();
            tracing::debug!(relays = self.reservations.addrs().len(), "reachable through a relay");
            self.tell_addresses();
        }
    }

    /// Counts what this node passes on for others.
    pub(crate) fn on_relay(&mut self, event: &relay::Event) {
        if let relay::Event::CircuitReqAccepted { src_peer_id, dst_peer_id } = event {
            self.tell_origin(src_peer_id, dst_peer_id);
            self.tell_origin(dst_peer_id, src_peer_id);
        }
        // A circuit to a phone that has left is denied too, but by no limit.
        let limit = match event {
            relay::Event::ReservationReqDenied { .. } => Some(Limit::Reservations),
            relay::Event::CircuitReqDenied { status: relay::StatusCode::ResourceLimitExceeded, .. } => {
                Some(Limit::Circuits)
            }
            _ => None,
        };
        if let Some(limit) = limit {
            self.metrics.relay_refused.inc();
            self.metrics.saturation.note(limit);
        }
        self.served.lock().record(event, |peer| {
            let mut direct = self.peers.get(peer)?.links.values().filter(|addr| !address::is_relayed(addr));
            Some(Holder { peer: *peer, address: direct.find_map(address::household) })
        });
        self.apply_relay_load();
    }

    /// A relay notes which of its peers are cars. Any peer can claim that, so the signature does not matter.
    pub(super) fn note_car(&self, topic: &Topic, offer: &[u8]) {
        if self.config.is_relay
            && matches!(topic.subject(), Subject::Drivers(_))
            && let Ok(header) = Header::peek(offer)
        {
            let car = peer_id(&PeerKey::from_bytes(header.signer));
            self.served.lock().cars.extend(self.peers.contains_key(&car).then_some(car));
        }
    }

    /// Disconnects the peers that have to make room (P20.6), and updates the metrics.
    pub(crate) fn apply_relay_load(&mut self) {
        let mut load = self.served.lock();
        for (peer, limit) in load.evicted.drain(..) {
            self.metrics.saturation.note(limit);
            self.metrics.relay_evicted.inc();
            let _was_connected = self.swarm.disconnect_peer_id(peer);
        }
        self.metrics.relay_peers.set(i64::try_from(load.reservations.len()).unwrap_or(i64::MAX));
        self.metrics.relay_connections.set(i64::try_from(load.circuits.len()).unwrap_or(i64::MAX));
    }

    /// Tells one end of a circuit where the other comes from (P15.14).
    fn tell_origin(&mut self, of: &PeerId, reader: &PeerId) {
        let at = self.peers.get(of).and_then(|state| state.links.values().find_map(address::ip));
        if let Some((peer, at)) = peer_key(of).zip(at) {
            let note = self.origins.note(peer, at, reader);
            self.swarm.behaviour_mut().origins.send_request(reader, note);
        }
    }

    pub(crate) fn on_origin(&mut self, event: request_response::Event<Note, ()>) {
        if let request_response::Event::Message { peer: relay, message, .. } = event
            && let request_response::Message::Request { request, channel, .. } = message
        {
            let _gone = self.swarm.behaviour_mut().origins.send_response(channel, ());
            // No other peer may push the notes of this node's relays out.
            if self.peers.get(&relay).is_some_and(|state| state.is_relay && !state.inbound) {
                self.origins.hear(relay, request);
                self.report_origin(&peer_id(&request.peer));
            }
        }
    }

    /// Reports what the relay of a peer has said of it, unless the peer has a direct connection.
    pub(crate) fn report_origin(&mut self, peer: &PeerId) {
        let Some((state, peer)) = self.peers.get(peer).zip(peer_key(peer)) else { return };
        let relays: Option<Vec<_>> = state.links.values().map(address::relay).collect();
        let pseudonym = relays.and_then(|relays| self.origins.of(&relays.last()?.1, peer));
        self.backlog.extend(pseudonym.map(|pseudonym| Event::Origin { peer, pseudonym }));
    }

    /// A listener has closed. Returns whether it was a reservation at a relay.
    pub(crate) fn on_reservation_lost(&mut self, listener: ListenerId, now: Instant) -> bool {
        let refused =
            self.reservations.by_relay.iter().find(|(_, it)| it.listener == listener && !it.is_granted);
        if let Some(relay) = refused.and_then(|(relay, _)| self.discovery.choice.relays.get_mut(relay)) {
            relay.note_reservation(false, now);
        }
        let was_reservation = self.reservations.close(listener, now);
        if was_reservation {
            if self.search.is_driver {
                self.reservations
                    .refused
                    .values_mut()
                    .for_each(|until| *until = (*until).min(now + CAR_REFUSED_BACKOFF));
            }
            self.tell_addresses();
            self.look_for_relays(now);
        }
        was_reservation
    }

    pub(super) fn tell_addresses(&mut self) {
        let (relayed, is_dialled) = (self.reservations.addrs(), self.is_dialled);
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
        let is_public = |addr: &&Multiaddr| address::is_public(addr) || address::web::is_socket(addr);
        let public: Vec<Multiaddr> = own.filter(is_public).cloned().collect();
        if self.is_dialled || public.is_empty() {
            return;
        }
        tracing::info!("others can dial this node");
        self.is_dialled = true;
        for addr in public {
            self.swarm.add_external_address(addr);
        }
        self.is_relay_due = true;
        self.enable_relay();
        self.swarm.behaviour_mut().areas.serve();
        self.release_reservations();
        self.tell_addresses();
    }

    /// Begins to pass connections on once no circuit is open: libp2p would panic in the task of each.
    pub(super) fn enable_relay(&mut self) {
        if self.is_relay_due
            && !self.peers.values().flat_map(|peer| peer.links.values()).any(address::is_relayed)
        {
            self.is_relay_due = false;
            self.swarm.behaviour_mut().relay.inner.set_status(Some(relay::Status::Enable));
        }
    }

    /// A node that can be dialled keeps only the reservations by which browsers reach it. It gives up none before
    /// the relay has answered: libp2p would panic at that answer.
    fn release_reservations(&mut self) {
        let is_web =
            |relay: &PeerId| self.peers.get(relay).is_some_and(|state| state.announced.socket.is_some());
        let is_needed = |relay: &PeerId| !self.is_dialled || !self.config.is_relay && is_web(relay);
        for (_, needless) in
            self.reservations.by_relay.extract_if(.., |relay, it| it.is_granted && !is_needed(relay))
        {
            let _was_open = self.swarm.remove_listener(needless.listener);
        }
    }
}
