//! The rider's offer, by which drivers find its search (P5.13).

use hailmesh_types::{Cell, Duration, Role, Timestamp};
use hailmesh_wire::{AnyStatement, Extensions, RiderOffer, RiderTerms, Verified};

use super::{Chain, Rider};
use crate::journal::{Record, RideId};
use crate::output::{Event, Output};
use crate::shared::{SEQ_BLOCK_SIZE, Shared, spare_seq};
use crate::timers::Timer;

/// P5.13: when a search that begins now publishes its offer. Its probes and its handshake come first, unless the
/// user wants no delay.
pub(super) fn opens_at(shared: &Shared) -> Timestamp {
    match shared.config.timers.open_after {
        Duration::ZERO => shared.now,
        delay => shared.now + delay.max(shared.round_trips(8)),
    }
}

impl Rider {
    /// Publishes the search, unless the ride request forbids it.
    pub(super) fn open_search(&mut self, shared: &mut Shared, ride: RideId) {
        if !self.is_shopping(ride) {
            return;
        }
        // P12.4: the offer would reach every neighbour on the line, and bring a connection from every free car.
        if let Some(delay) = shared.link.congestion_delay(shared.now) {
            return shared.timers.set(Timer::OpenAfter.of(ride), shared.now + delay);
        }
        shared.timers.clear(Timer::OpenAfter.of(ride));
        if let Some(search) = self
            .searches
            .get_mut(&ride)
            .filter(|search| search.order.request.open && !search.is_open_to_invites)
        {
            search.is_open_to_invites = true;
            self.publish(shared, ride);
        }
    }

    /// Whether drivers may hear of this search.
    pub(crate) fn is_open(&self, ride: RideId) -> bool {
        self.is_shopping(ride) && self.searches.get(&ride).is_some_and(|search| search.is_open_to_invites)
    }

    /// Sequence number and time of the offer that is out.
    pub(crate) fn live_offer(&self) -> Option<(u64, Timestamp)> {
        let offer = self.searches.values().next()?.offer.as_ref()?;
        Some((offer.body().seq, offer.body().issued))
    }

    /// Publishes the rider offer, which is coarse (P14.1): cell, class, seats, and the limit if there is one.
    pub(crate) fn publish(&mut self, shared: &mut Shared, ride: RideId) {
        let Some(search) = self.searches.get_mut(&ride).filter(|_| shared.halted.is_none()) else { return };
        let Some(chain) = self.chains.get_mut(&search.key) else { return };
        let ride_request = &search.order.request;
        let cell = Cell::at(*ride_request.from.expose(), shared.config.rider_precision);
        if !shared.has_worked_for_offer(&search.key, cell) {
            return;
        }
        let seq = chain.next_seq(shared, &search.key);
        if search.paused {
            return;
        }
        let body = RiderOffer {
            seq,
            issued: shared.now,
            ttl: shared.config.timers.offer_ttl,
            cell,
            slot: chain.chain.slot,
            live: Some(RiderTerms {
                class: ride_request.class,
                seats: ride_request.party,
                features: ride_request.features,
                attempt: search.attempt,
                max_fare: ride_request.max_fare.map(|most| (most.amount, most.currency)),
                peer: shared.keys.transport,
            }),
            cert_id: None,
            certs: Vec::new(),
            pow: shared.work_for_offer(&search.key, cell),
            ext: Extensions::NONE,
        };
        let offer = shared.sign(&chain.signer, body);
        shared.publish_offer(cell, offer.bytes(), true);
        search.offer = Some(offer);
        shared.notify(Event::OfferPublished { role: Role::Rider, seq });
        let refresh = shared.refresh_after();
        shared.timers.set(Timer::Publish.of(ride), refresh);
    }

    /// Withdraws the rider offer if it is out.
    pub(super) fn withdraw(&mut self, shared: &mut Shared, ride: RideId) {
        let Some(search) = self.searches.get_mut(&ride).filter(|_| shared.halted.is_none()) else { return };
        let Some(live) = search.offer.clone() else { return };
        let Some(chain) = self.chains.get_mut(live.signer()) else { return };
        let seq = chain.next_seq(shared, live.signer());
        let withdrawn = withdrawal(&live, seq, shared.now, live.body().pow);
        let offer = shared.sign(&chain.signer, withdrawn);
        search.offer = None;
        shared.publish_offer(live.body().cell, offer.bytes(), false);
        shared.notify(Event::OfferWithdrawn { role: Role::Rider });
        shared.timers.clear(Timer::Publish.of(ride));
    }

    /// The withdrawal of the offer that was sent last, see
    /// [`Marketplace::final_withdrawal`](crate::Marketplace::final_withdrawal).
    pub(crate) fn final_withdrawal(&mut self, shared: &Shared, sent: &AnyStatement) -> Option<Output> {
        let AnyStatement::RiderOffer(offer) = sent else { return None };
        let (key, body) = (offer.signer(), offer.body());
        let chain = self.chains.get_mut(key).filter(|_| body.live.is_some())?;
        let seq = spare_seq(&mut chain.seq, chain.seq_limit, body.seq)?;
        let pow = shared.work_for_offer(key, body.cell);
        let bytes = shared.sign(&chain.signer, withdrawal(offer, seq, shared.now, pow)).bytes().clone();
        Some(Output::Publish { topic: shared.offer_topic(Role::Rider, body.cell), bytes })
    }

    /// P11.9: looks at an offer with the signature of one of this rider's keys. If this node did
    /// not make it, the key is in use elsewhere. A ride key is for one ride only, so the node tells
    /// the user and stops.
    pub(crate) fn is_copied(&self, offer: &Verified<RiderOffer>) -> bool {
        self.chains.get(offer.signer()).is_some_and(|chain| offer.body().seq > chain.seq)
    }
}

/// The withdrawal that belongs to an offer.
fn withdrawal(
    live: &hailmesh_wire::Signed<RiderOffer>,
    seq: u64,
    issued: Timestamp,
    pow: Option<[u8; 8]>,
) -> RiderOffer {
    let body = live.body().clone();
    RiderOffer { seq, issued, live: None, certs: Vec::new(), pow, ext: Extensions::NONE, ..body }
}

impl Chain {
    /// The next sequence number of the ride key (W10). A search publishes little, so it needs only
    /// one block.
    fn next_seq(&mut self, shared: &mut Shared, key: &hailmesh_types::PublicKey) -> u64 {
        self.seq += 1;
        if self.seq >= self.seq_limit {
            self.seq_limit = self.seq + SEQ_BLOCK_SIZE;
            shared.persist([Record::SeqReserved { key: *key, below: self.seq_limit }]);
        }
        self.seq
    }
}
