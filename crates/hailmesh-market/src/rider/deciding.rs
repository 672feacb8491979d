//! Which ACCEPT counts, and when the other phones stop ringing (P5.15).

use std::collections::BTreeSet;

use hailmesh_types::{Duration, PublicKey};
use hailmesh_wire::{Accept, Extensions, Frame, Reject, RejectReason, Verified};

use super::asked::PendingAccept;
use super::{Asked, Rider};
use crate::context::Context;
use crate::journal::RideId;
use crate::peers::{About, Peers, Responder};
use crate::ride::MarketMut;
use crate::shared::Shared;
use crate::signing::Signing;
use crate::timers::Timer;

impl Rider {
    /// The drivers who decide on, or have just accepted, another ride of this node. A desk's rides do not compete.
    pub(super) fn ringing_for_others(&self, ride: RideId) -> BTreeSet<PublicKey> {
        let others = self.searches.values().filter(|search| search.ride != ride);
        let asked = others.flat_map(|search| {
            search.asks.values().chain(search.stage.pending_accept().map(|pending| &pending.asked))
        });
        asked.filter(|asked| asked.human).map(|asked| *asked.offer.key()).collect()
    }

    /// A valid ACCEPT has come while the rider searches. The planner gets the better of it and the one that waits, and
    /// the other is released.
    pub(super) fn weigh_accept(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        to: &mut Responder,
        asked: Asked,
        accept: &Verified<Accept>,
    ) {
        let Some(search) = self.searches.get_mut(&ride) else { return };
        match search.stage.pending_accept() {
            Some(first) if first.accept.id() == accept.id() => return to.nothing(),
            Some(first) if first.asked.preference <= asked.preference => {
                self.take_accept(&mut shared.market_mut(), to, None, accept);
                return self.continue_search(shared, ride);
            }
            _ => {}
        }
        let hold = accept.body().hold;
        let until = shared.context.now()
            + hold.half().min(hold.saturating_sub(shared.peers.round_trips(2, &shared.context)));
        let worse = search.stage.hold_accept(PendingAccept { asked, accept: accept.clone(), until });
        self.evaluate(shared, ride, to);
        to.nothing();
        if let Some(worse) = worse {
            self.take_accept(&mut shared.market_mut(), &mut Responder::none(), None, &worse.accept);
        }
    }

    /// P5.15: the rider no longer needs the drivers who decide, or have accepted.
    pub(super) fn dismiss_deciding(&mut self, shared: &mut MarketMut<'_>, ride: RideId) {
        let Some(search) = self.searches.get_mut(&ride) else { return };
        let waiting = search.stage.take_pending_accept();
        let deciding: Vec<_> = search.asks.extract_if(.., |_, asked| asked.takes_time()).collect();
        for (request, asked) in deciding {
            shared.context.clear_timer(Timer::Ask(request));
            // Without a WAIT the REQUEST may be on its way still: it is withdrawn when the WAIT comes.
            if asked.waits {
                self.withdraw_request(shared.context, shared.signing, shared.peers, &asked);
            }
        }
        if let Some(waiting) = waiting {
            self.take_accept(shared, &mut Responder::none(), None, &waiting.accept);
        }
    }

    /// P5.15: takes a REQUEST off its driver's screen.
    pub(super) fn withdraw_request(
        &self,
        context: &mut Context,
        signing: &Signing,
        peers: &mut Peers,
        asked: &Asked,
    ) {
        let Some(chain) = self.chains.get(asked.request.signer()).filter(|_| signing.halted().is_none())
        else {
            return;
        };
        let driver = *asked.offer.key();
        let body = Reject {
            to: driver,
            issued: context.now(),
            about: asked.request.id(),
            reason: RejectReason::Ended,
            slot: None,
            retry: Duration::ZERO,
            ext: Extensions::NONE,
        };
        let frame = Frame::statement(signing.sign(&chain.signer, body).bytes());
        let addrs = asked.offer.offer.body().addrs.clone();
        peers.send(&mut Responder::none(), driver.to_peer_key(), addrs, frame, About::Once, context);
    }
}
