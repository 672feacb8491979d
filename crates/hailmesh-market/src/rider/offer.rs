//! The rider's offer, by which drivers find its search (P5.13).

use hailmesh_types::{Cell, Duration, Role, Timestamp};
use hailmesh_wire::{AnyStatement, Extensions, RiderOffer, RiderTerms, Verified};

use super::{Chain, Rider};
use crate::context::Context;
use crate::journal::{Record, RideId};
use crate::offers::Offers;
use crate::output::Output;
use crate::peers::Peers;
use crate::shared::Shared;
use crate::signing::{SEQ_BLOCK_SIZE, Signing, spare_seq};
use crate::timers::Timer;
use crate::update::Update;

/// P5.13: when a search that begins now publishes its offer. Its probes and its handshake come first, unless the
/// user wants no delay.
pub(super) fn opens_at(context: &Context, peers: &Peers) -> Timestamp {
    match context.config().timers.open_after {
        Duration::ZERO => context.now(),
        delay => context.now() + delay.max(peers.round_trips(8, context)),
    }
}

impl Rider {
    /// Publishes the search, unless the ride request forbids it.
    pub(super) fn open_search(&mut self, shared: &mut Shared, ride: RideId) {
        if !self.is_shopping(ride) {
            return;
        }
        // P12.4: the offer would reach every neighbour on the line, and bring a connection from every free car.
        if let Some(delay) = shared.peers.link().congestion_delay(shared.context.now()) {
            return shared.context.set_timer(Timer::OpenAfter.of(ride), shared.context.now() + delay);
        }
        shared.context.clear_timer(Timer::OpenAfter.of(ride));
        if let Some(search) =
            self.searches.get_mut(&ride).filter(|search| search.order.open && !search.is_open_to_invites)
        {
            search.is_open_to_invites = true;
            self.publish(&mut shared.context, &mut shared.signing, &mut shared.offers, ride);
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
    pub(crate) fn publish(
        &mut self,
        context: &mut Context,
        signing: &mut Signing,
        offers: &mut Offers,
        ride: RideId,
    ) {
        let Some(search) = self.searches.get_mut(&ride).filter(|_| signing.halted().is_none()) else {
            return;
        };
        let Some(chain) = self.chains.get_mut(&search.key) else { return };
        let ride_request = &search.order;
        let cell = Cell::at(*ride_request.from.expose(), context.config().rider_precision);
        if !signing.has_worked_for_offer(&search.key, cell, context) {
            return;
        }
        let seq = chain.next_seq(context, &search.key);
        if search.stage.is_agreed() {
            return;
        }
        let body = RiderOffer {
            seq,
            issued: context.now(),
            ttl: context.config().timers.offer_ttl,
            cell,
            slot: chain.chain.slot,
            live: Some(RiderTerms {
                class: ride_request.class,
                seats: ride_request.party,
                features: ride_request.features,
                attempt: search.attempt,
                max_fare: ride_request.max_fare.map(|most| (most.amount, most.currency)),
                peer: signing.transport(),
            }),
            cert_id: None,
            certs: Vec::new(),
            pow: signing.work_for_offer(&search.key, cell, context),
            ext: Extensions::NONE,
        };
        let offer = signing.sign(&chain.signer, body);
        offers.publish_offer(cell, offer.bytes(), true, context);
        search.offer = Some(offer);
        context.tell(Update::OfferPublished { role: Role::Rider, seq });
        let refresh = context.refresh_after();
        context.set_timer(Timer::Publish.of(ride), refresh);
    }

    /// Withdraws the rider offer if it is out.
    pub(super) fn withdraw(
        &mut self,
        context: &mut Context,
        signing: &Signing,
        offers: &mut Offers,
        ride: RideId,
    ) {
        let Some(search) = self.searches.get_mut(&ride).filter(|_| signing.halted().is_none()) else {
            return;
        };
        let Some(live) = search.offer.clone() else { return };
        let Some(chain) = self.chains.get_mut(live.signer()) else { return };
        let seq = chain.next_seq(context, live.signer());
        let withdrawn = withdrawal(&live, seq, context.now(), live.body().pow);
        let offer = signing.sign(&chain.signer, withdrawn);
        search.offer = None;
        offers.publish_offer(live.body().cell, offer.bytes(), false, context);
        context.tell(Update::OfferWithdrawn { role: Role::Rider });
        context.clear_timer(Timer::Publish.of(ride));
    }

    /// The withdrawal of the offer that was sent last, see
    /// [`Marketplace::final_withdrawal`](crate::Marketplace::final_withdrawal).
    pub(crate) fn final_withdrawal(
        &mut self,
        context: &Context,
        signing: &Signing,
        sent: &AnyStatement,
    ) -> Option<Output> {
        let AnyStatement::RiderOffer(offer) = sent else { return None };
        let (key, body) = (offer.signer(), offer.body());
        let chain = self.chains.get_mut(key).filter(|_| body.live.is_some())?;
        let seq = spare_seq(&mut chain.seq, chain.seq_limit, body.seq)?;
        let pow = signing.work_for_offer(key, body.cell, context);
        let bytes = signing.sign(&chain.signer, withdrawal(offer, seq, context.now(), pow)).bytes().clone();
        Some(Output::Publish { topic: context.offer_topic(Role::Rider, body.cell), bytes })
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
    fn next_seq(&mut self, context: &mut Context, key: &hailmesh_types::PublicKey) -> u64 {
        self.seq += 1;
        if self.seq >= self.seq_limit {
            self.seq_limit = self.seq + SEQ_BLOCK_SIZE;
            context.persist([Record::SeqReserved { key: *key, below: self.seq_limit }]);
        }
        self.seq
    }
}
