//! How a driver answers a REQUEST: with a refusal, or with the ACCEPT that uses up a slot.

use std::sync::Arc;

use hailmesh_types::{Duration, Money, PublicKey, Role};
use hailmesh_wire::{
    Accept, AcceptMode, Extensions, FareKind, Fault, Frame, FrameContent, Kind, Opening, Outcome, Prev,
    Purpose, RejectReason, Request, RideState, Verified, agreement_id, commit, tariff_hash,
};

use super::Driver;
use super::terms::{AcceptTerms, Unmet, has_worked};
use crate::context::Context;
use crate::handshake::{DriverEvent, DriverWrite, Guard};
use crate::journal::{Bound, Record, SecretPurpose};
use crate::matching::{DRIVE_MAX, TimeExtension, desk_pickup_at, rounded_up};
use crate::peers::frames::Rejection;
use crate::peers::{Peers, Responder};
use crate::ride::agreement::opening_bytes;
use crate::ride::{Agreement, MarketMut, OffersMut, Rides, RidesMut};
use crate::signing::Signing;
use crate::timers::Timer;

/// How much later than the estimate a pickup may be: half of it, and at least this.
const PICKUP_SLACK: Duration = Duration::from_mins(3);

/// Whether an issuer may stand behind the rider. Without issuers, no certificate replaces the
/// work (P20.1).
fn may_be_vouched(context: &Context, request: &Request) -> bool {
    request.cert_id.is_some() && !context.config().issuers.is_empty()
}

impl Driver {
    /// The checks before the signature of a REQUEST: proof of work, and the rate limits of P20. What a
    /// REQUEST says of its certificates is checked after the signature, in [`Driver::accept_terms`].
    pub(crate) fn admits(
        &mut self,
        context: &Context,
        signing: &Signing,
        peers: &Peers,
        from: &Responder,
        request: &Request,
        signer: &PublicKey,
    ) -> Result<(), (RejectReason, Fault)> {
        if may_be_vouched(context, request) {
            return Ok(());
        }
        if !has_worked(context, signing, request, signer) {
            return Err((RejectReason::Credential, Fault::new("P16.6", "pow")));
        }
        if self.abuse.allows_origin(context, peers, from) {
            Ok(())
        } else {
            Err((RejectReason::Rate, Fault::new("P20", "rate of requests")))
        }
    }

    /// Answers a REQUEST with a valid signature.
    pub(crate) fn on_request(
        &mut self,
        shared: &mut MarketMut<'_>,
        to: &mut Responder,
        request: Verified<Request>,
    ) {
        let (key, rider, id) = (request.body().to, *request.signer(), request.id());
        let refused = |guard| DriverEvent::Request { request: id, rider, guard, accept: id };
        if self.is_held_for(shared.rides, &request) {
            return shared.rides_mut().send_last(to, self.slot_ref(self.chain.lane.slot), Kind::Accept);
        }
        // The driver is bound, or knows this REQUEST: the table has the answer without any check.
        let mut bindings =
            self.chain.lane.past.values().map(|past| &past.held).chain(self.chain.current().held());
        let known = !self.can_accept() || bindings.any(|held| held.request == id);
        if self.shift.key != key || known {
            let reason = if self.shift.key == key { RejectReason::Busy } else { RejectReason::Unknown };
            return self.apply(shared, to, key, refused(Guard::Refuse(reason)));
        }
        if self.requests.pending.values().any(|pending| pending.request.id() == id) {
            let ms = request.body().ttl.as_millis();
            return to.answer(Frame::new(FrameContent::Wait { ms }));
        }
        if self.requests.declined.contains(&rider) {
            return self.turn_down(
                shared.context,
                shared.signing,
                shared.peers,
                to,
                &request,
                RejectReason::Policy,
            );
        }
        match self.reprice(&mut shared.offers_mut(), to, &request) {
            Ok(true) => return,
            Ok(false) => {}
            Err(unmet) => {
                let guard = unmet.note_in(to);
                return self.apply(shared, to, key, refused(guard));
            }
        }
        let terms = match self.accept_terms(&mut shared.offers_mut(), &request) {
            Ok(terms) => terms,
            Err(Unmet::Counter) => {
                return self.counter(&mut shared.rides_mut(), to, &request, request.body().max_fare);
            }
            Err(unmet) => {
                let guard = unmet.note_in(to);
                return self.apply(shared, to, key, refused(guard));
            }
        };
        let is_allowed = match terms.identity {
            Some(identity) => self.abuse.by_identity.take(&identity, shared.context.now()),
            None if shared.context.is_customer(to.peer) => true,
            None => {
                let from = || shared.peers.origin(to.peer);
                if let Some(until) = self.abuse.hold_budget.refused_until(shared.context.now(), from, to.peer)
                {
                    let slot = Some(self.chain.lane.slot);
                    let retry = Duration::between(shared.context.now(), until);
                    let refusal = Rejection { to: rider, about: id, reason: RejectReason::Rate, slot, retry };
                    return shared.peers.reject(
                        to,
                        &self.shift.signer,
                        &refusal,
                        shared.context,
                        shared.signing,
                    );
                }
                !may_be_vouched(shared.context, request.body())
                    || self.abuse.allows_origin(shared.context, shared.peers, to)
            }
        };
        if !is_allowed {
            return self.apply(shared, to, key, refused(Guard::Refuse(RejectReason::Rate)));
        }
        let fare = Money { amount: terms.fare, currency: terms.currency() };
        if self.refuse_if_off_course(&mut shared.rides_mut(), to, &request, fare) {
            return;
        }
        if shared
            .context
            .rules()
            .driver
            .as_deref()
            .is_some_and(|rule| self.is_refused_by(rule, shared.view(), request.body(), fare))
        {
            return self.turn_down(
                shared.context,
                shared.signing,
                shared.peers,
                to,
                &request,
                RejectReason::Policy,
            );
        }
        if self.lacks_route(shared.context, shared.estimator, request.body()) {
            return self.await_route(shared.context, to, request);
        }
        self.agree_or_show(&mut shared.offers_mut(), to, request, terms);
    }

    /// P8.17: whether a REQUEST is of the search that holds this car. Its rider has then missed the ACCEPT.
    fn is_held_for(&self, rides: &Rides, request: &Verified<Request>) -> bool {
        let search_of = |request: &Verified<Request>| {
            let Request { to, attempt, rider_slot, .. } = *request.body();
            (*request.signer(), to, attempt, rider_slot)
        };
        let held = rides.agreement(&self.slot_ref(self.chain.lane.slot)).filter(|_| self.is_held());
        held.is_some_and(|agreement| search_of(&agreement.request) == search_of(request))
    }

    /// Whether the user decides on each REQUEST (P5.9).
    pub(super) fn decides(&self) -> bool {
        self.profile.as_ref().is_some_and(|profile| profile.accept_mode == AcceptMode::Ask)
    }

    /// Answers a REQUEST that has passed the checks.
    pub(super) fn agree_or_show(
        &mut self,
        shared: &mut OffersMut<'_>,
        to: &mut Responder,
        request: Verified<Request>,
        terms: AcceptTerms,
    ) {
        let Some(drives) = self.drives_to(shared.context, shared.estimator, request.body()) else {
            return to.refuse(RejectReason::Busy, Fault::new("P6.20", "the car has no position"));
        };
        if drives.is_too_far(shared.context, shared.estimator, shared.coop, request.body()) {
            return self.refuse_as_too_far(&mut shared.rides_mut(), to, &request, drives.told);
        }
        // If the fare is from a COUNTER, the driver has already agreed.
        let is_delayed =
            to.peer.and_then(|peer| self.delay_of(shared.context, shared.peers, &terms, peer)).is_some();
        // The fleet has agreed to a ride that it hands to this car.
        let is_handed = self.handed_ride(shared.context.now(), request.body()).is_some();
        if !is_handed && (terms.counter.is_none() || is_delayed) {
            self.enqueue(shared, to, request, terms, &drives);
        } else {
            self.bind(&mut shared.rides_mut(), to, &request, terms);
        }
    }

    /// P6.1: signs the ACCEPT that uses up the open slot.
    pub(super) fn bind(
        &mut self,
        shared: &mut RidesMut<'_>,
        to: &mut Responder,
        request: &Verified<Request>,
        mut terms: AcceptTerms,
    ) {
        let Some(peer) = to.peer else { return };
        if terms.is_for_stranger(shared.context, peer)
            && self.abuse.hold_budget.shortens_hold(shared.context.now(), shared.peers.origin(to.peer))
        {
            terms.hold = terms.hold.min(shared.context.config().limits.hold_short);
        }
        // The ACCEPT and the CONFIRM take one round trip together.
        terms.hold = terms.hold.max(shared.peers.round_trips(2, shared.context));
        let Some((accept, vehicle)) = self.draft_accept(shared, request, &terms) else {
            return to.refuse(RejectReason::Busy, Fault::new("P6.20", "the car has no position"));
        };
        let (rider, id, now) = (*request.signer(), request.id(), shared.context.now());
        let event = DriverEvent::Request { request: id, rider, guard: Guard::Pass, accept: accept.id() };
        let step = self.chain.transition(event);
        let [DriverWrite::Bind { slot, .. }] = step.writes.as_slice() else { return };
        let slot = self.slot_ref(*slot);
        let ride = self.requests.ride_for_request(shared.context, shared.rides, &id);
        let bound = Bound {
            slot,
            role: Role::Driver,
            ride,
            counterparty: rider,
            peer,
            request: id,
            accept: accept.id(),
            agreement: agreement_id(&id, &accept.id()),
            fare: accept.body().fare,
            currency: terms.currency(),
            at: now,
            deadline: now + accept.body().hold,
        };
        let AcceptTerms { offer, counter, .. } = terms;
        let mut agreement =
            Agreement::new(bound.clone(), offer.clone(), counter.clone(), request.clone(), accept.clone());
        agreement.asked_from = shared.peers.origin(Some(bound.peer));
        let mut records = vec![Record::Bound(bound)];
        records.extend(agreement.note(&offer, true));
        records.extend(counter.and_then(|counter| agreement.note(&counter, true)));
        records.extend(agreement.note(request, false));
        records.extend(agreement.note(&accept, true));
        records.push(agreement.keep(SecretPurpose::Vehicle, opening_bytes(&vehicle)));
        shared.rides.add_agreement(agreement, shared.context);
        let retry = now + shared.context.config().timers.outbox;
        records.extend(shared.queue(slot, Kind::Accept, accept.id(), accept.bytes(), retry));
        shared.context.persist(records);
        if let Some(entry) = shared.rides.get_mut(&ride) {
            (entry.slot, entry.request) = (Some(slot), Some(id));
        }
        shared.rides.set_ride(ride, RideState::Held, None, shared.context);
        shared.context.set_timer(Timer::Hold(slot), now + accept.body().hold);
        self.carry_out(shared, to, slot.key, &step.sends);
    }

    fn draft_accept(
        &self,
        shared: &mut RidesMut<'_>,
        request: &Verified<Request>,
        terms: &AcceptTerms,
    ) -> Option<(Verified<Accept>, Opening)> {
        let salt = shared.context.random();
        let slot = self.chain.lane.slot;
        let prev = self.prev(shared.rides, slot)?;
        let tariff = &terms.offer.body().live.as_ref()?.tariff;
        let vehicle = shared.coop.vehicle_to_show(&self.profile.as_ref()?.vehicle).to_opening(salt);
        // P14.6: an ACCEPT names the time that the user has seen. Without a user it is the told drive.
        let shown = self.requests.pending.values().find(|pending| pending.request.id() == request.id());
        let eta = match shown {
            Some(shown) => shown.wanted.pickup,
            None => rounded_up(self.drives_to(shared.context, shared.estimator, request.body())?.told),
        };
        let fixed = request.body().drop_cell.is_some();
        let slack = eta.half().max(PICKUP_SLACK);
        // Waiting and lateness count from this time, so it is not before that of a booking.
        let delay = desk_pickup_at(request.body())
            .map(|at| Duration::between(shared.context.now(), at).min(DRIVE_MAX));
        let eta = delay.map_or(eta, |delay| eta.max(rounded_up(delay)));
        let handed = self.handed_ride(shared.context.now(), request.body());
        let body = Accept {
            to: *request.signer(),
            issued: shared.context.now(),
            request_id: request.id(),
            offer_id: terms.offer.id(),
            tariff_hash: tariff_hash(tariff),
            lane: 0,
            slot,
            prev,
            fare_kind: if fixed { FareKind::Fixed } else { FareKind::Metered },
            fare: terms.fare,
            eta,
            hold: terms.hold,
            pickup_by: shared.context.now() + eta.saturating_add(slack),
            vehicle_commit: commit(Purpose::Vehicle, &vehicle),
            ext: TimeExtension::Pace
                .append(Extensions::of_route_support(), shared.estimator.applied_pace(shared.context))
                .with_replaced(handed.map(|ride| (ride.cause, ride.agreement))),
        };
        Some((shared.signing.sign(&self.shift.signer, body), vehicle))
    }

    /// P3.5: how the slot before `slot` ended. None if that is unknown, which only a damaged store
    /// can cause; then the driver signs nothing.
    fn prev(&self, rides: &Rides, slot: u64) -> Option<Prev> {
        let Some(before) = slot.checked_sub(1) else {
            let lost = Prev { outcome: Outcome::KeyReplaced, ..Prev::FIRST };
            return Some(if self.shift.replaces_lost { lost } else { Prev::FIRST });
        };
        let accept_id = Some(self.chain.binding(before)?.accept);
        // P34.1: a slot that is still live has been boarded.
        let past = self.chain.lane.past.get(&before);
        let outcome = past.map_or(Outcome::CompletedUnilateral, |past| past.outcome);
        let agreement = rides.agreement(&self.slot_ref(before));
        let proof = match (outcome, past.and_then(|past| past.proof)) {
            (Outcome::CompletedUnilateral, _) => Some(agreement?.boarding_secret()?.to_vec()),
            (_, Some(id)) => {
                let stored = agreement?.statements.iter().find(|stored| stored.id == id)?;
                Some(Arc::clone(&stored.bytes).to_vec())
            }
            (_, None) => None,
        };
        Some(Prev { outcome, accept_id, proof })
    }
}
