//! REQUESTs that are not answered at once: they get a counter-offer, or wait for the user's decision, or briefly
//! for the route to their pickup (P5.9, P5.10).

use hailmesh_types::{Amount, Duration, PeerKey, PublicKey, Role, StatementId, Timestamp};
use hailmesh_wire::{Counter, Extensions, Fault, Frame, Reject, RejectReason, Request, RideState, Verified};

use super::terms::{AcceptTerms, refuse};
use super::{Driver, Pending, Requests, Unrouted};
use crate::action::Response;
use crate::codes::{Reason, Refusal};
use crate::context::Context;
use crate::handshake::DriverEvent;
use crate::journal::RideId;
use crate::matching::{DECISION_PERIOD, is_probe, rounded_up};
use crate::peers::frames::Rejection;
use crate::peers::{About, Peers, Responder};
use crate::ride::{MarketMut, OffersMut, Rides, RidesMut};
use crate::signing::Signing;
use crate::timers::Timer;
use crate::update::Update;
use crate::view::{Trip, Wanted};

/// Declined ride keys remembered; a key lives as long as one wanted ride.
const DECLINED_MAX: usize = 64;
/// How long a COUNTER is valid (P12).
const COUNTER_TTL: Duration = Duration::from_secs(20);
/// How long a REQUEST waits for the route to its pickup. A rider takes a longer wait for silence (P5.14).
const ROUTE_TIMEOUT: Duration = Duration::from_secs(1);

impl Requests {
    /// COUNTERs to this rider that still stand.
    pub(super) fn counters_to(&self, rider: &PublicKey) -> usize {
        self.counters.values().filter(|counter| counter.body().to == *rider).count()
    }

    /// The user does not drive this ride, whatever its rider's node asks.
    pub(super) fn decline_for_good(&mut self, rider: PublicKey) {
        self.declined.truncate(DECLINED_MAX - 1);
        self.declined.push_front(rider);
        self.queue.retain(|queued| *queued.request.signer() != rider);
    }

    /// The screen may be free for the next REQUEST, once the user has been told what became of the last.
    pub(super) fn serve_next_soon(&self, context: &mut Context) {
        if !self.queue.is_empty() {
            context.set_timer(Timer::Collect, context.now());
        }
    }

    /// The ride under which the user saw this REQUEST, or a new one.
    pub(super) fn ride_for_request(
        &mut self,
        context: &mut Context,
        rides: &mut Rides,
        request: &StatementId,
    ) -> RideId {
        let shown = self.pending.iter().find(|(_, pending)| pending.request.id() == *request);
        let Some(ride) = shown.map(|(ride, _)| *ride) else {
            return rides.new_ride(Role::Driver, context);
        };
        self.pending.remove(&ride);
        context.clear_timer(Timer::Pending(ride));
        ride
    }
}

impl Driver {
    /// A REQUEST leaves the user's screen without an ACCEPT.
    fn take_pending(
        &mut self,
        context: &mut Context,
        rides: &Rides,
        ride: RideId,
    ) -> Result<Pending, Refusal> {
        let pending = self.requests.pending.remove(&ride);
        let pending = pending.ok_or_else(|| rides.wrong_state(ride, &[RideState::Requested]))?;
        context.clear_timer(Timer::Pending(ride));
        self.open_since = context.now();
        self.requests.serve_next_soon(context);
        context.set_timer_by(Timer::Invite, context.now());
        Ok(pending)
    }

    /// P5.15: the rider takes its REQUEST back.
    pub(crate) fn on_request_withdrawn(
        &mut self,
        context: &mut Context,
        rides: &mut Rides,
        from: &mut Responder,
        reject: &Verified<Reject>,
    ) {
        from.nothing();
        let is_it = |request: &Verified<Request>| {
            request.id() == reject.body().about && request.signer() == reject.signer()
        };
        self.requests.queue.retain(|queued| !is_it(&queued.request));
        let ride =
            self.requests.pending.iter().find(|(_, pending)| is_it(&pending.request)).map(|(ride, _)| *ride);
        if let Some(ride) = ride
            && self.take_pending(context, rides, ride).is_ok()
        {
            rides.set_ride(ride, RideState::Expired, Some(Reason::RequestWithdrawn), context);
        }
    }

    /// Whether a REQUEST waits for the user's decision, or for its turn.
    pub(crate) fn has_pending(&self) -> bool {
        !self.requests.pending.is_empty() || !self.requests.queue.is_empty()
    }

    /// P5.9: the driver's user will not answer, so the riders who wait for it can ask others.
    pub(crate) fn refuse_pending(&mut self, shared: &mut RidesMut<'_>, reason: &Reason) {
        for queued in std::mem::take(&mut self.requests.queue) {
            self.refuse(
                shared.context,
                shared.signing,
                shared.peers,
                &mut queued.responder(),
                queued.request.id(),
                RejectReason::Busy,
            );
        }
        for (ride, Pending { request, peer, .. }) in std::mem::take(&mut self.requests.pending) {
            shared.context.clear_timer(Timer::Pending(ride));
            self.refuse(
                shared.context,
                shared.signing,
                shared.peers,
                &mut Responder::toward(peer, *request.signer()),
                request.id(),
                RejectReason::Busy,
            );
            shared.rides.set_ride(ride, RideState::Expired, Some(reason.clone()), shared.context);
        }
    }

    /// P5.10: proposes another fare.
    pub(super) fn counter(
        &mut self,
        shared: &mut RidesMut<'_>,
        to: &mut Responder,
        request: &Verified<Request>,
        fare: Amount,
    ) {
        let (rider, now) = (*request.signer(), shared.context.now());
        let Some(cell) = self.cell() else {
            return to.refuse(RejectReason::Busy, Fault::new("P6.20", "the car has no position"));
        };
        let body = Counter {
            to: rider,
            issued: now,
            request_id: request.id(),
            n: u8::try_from(self.requests.counters_to(&rider) + 1).unwrap_or(3).min(3),
            fare,
            eta: rounded_up(self.busy_time(now).saturating_add(shared.estimator.drive(
                cell,
                request.body().pickup_cell,
                shared.context,
            ))),
            valid: COUNTER_TTL,
            ext: Extensions::NONE,
        };
        let counter = shared.signing.sign(&self.shift.signer, body);
        let frame = Frame::statement(counter.bytes());
        shared.peers.remember_answer(request.id(), &frame, shared.context);
        self.requests.counters.retain(|_, counter| now <= counter.body().issued + counter.body().valid);
        if self.requests.counters.len() < shared.context.config().limits.sticky_answers {
            self.requests.counters.insert(counter.id(), counter);
        }
        if let Some(peer) = to.peer {
            shared.peers.send(to, peer, Vec::new(), frame, About::Once, shared.context);
        }
    }

    /// Declines a REQUEST, and every copy of it.
    pub(super) fn turn_down(
        &self,
        context: &mut Context,
        signing: &Signing,
        peers: &mut Peers,
        to: &mut Responder,
        request: &Verified<Request>,
        reason: RejectReason,
    ) {
        let rider = *request.signer();
        let about = request.id();
        let slot = Some(self.chain.lane.slot);
        let refusal = Rejection { to: rider, about, reason, slot, retry: Duration::ZERO };
        peers.reject(to, &self.shift.signer, &refusal, context, signing);
    }

    /// The ride on the screen that this REQUEST repeats. A rider that has missed the WAIT asks again, and the user
    /// decides once.
    pub(super) fn shown_as(
        &self,
        request: &Verified<Request>,
        terms: &AcceptTerms,
    ) -> Option<(RideId, Wanted)> {
        let (ride, Pending { request: shown, wanted, .. }) = self.requests.pending.first_key_value()?;
        let is_repeated = shown.signer() == request.signer()
            && shown.body().issued <= request.body().issued
            && shown.body().pickup_cell == request.body().pickup_cell
            && *wanted == what_is_wanted(request.body(), terms, wanted.pickup, wanted.until);
        is_repeated.then_some((*ride, *wanted))
    }

    /// P5.9: a human decides.
    pub(super) fn show_to_user(
        &mut self,
        shared: &mut RidesMut<'_>,
        peer: PeerKey,
        request: Verified<Request>,
        terms: &AcceptTerms,
        pickup: Duration,
        until: Timestamp,
    ) {
        let wanted = what_is_wanted(request.body(), terms, pickup, until);
        let ride = self
            .shown_as(&request, terms)
            .map_or_else(|| shared.rides.new_ride(Role::Driver, shared.context), |(ride, _)| ride);
        if let Some(entry) = shared.rides.get_mut(&ride) {
            entry.request = Some(request.id());
        }
        self.requests.pending.insert(ride, Pending { request, peer, wanted });
        shared.context.set_timer(Timer::Pending(ride), until);
        shared.context.tell(Update::Asked { ride, wanted });
    }

    pub(super) fn on_pending_overdue(&mut self, context: &mut Context, rides: &mut Rides, ride: RideId) {
        if let Ok(Pending { request, .. }) = self.take_pending(context, rides, ride) {
            self.requests.contested_since = Some(context.now());
            // An INVITE would make the phone ring again at once.
            self.note_invited(*request.signer(), request.body().attempt, context.now());
            rides.set_ride(ride, RideState::Expired, Some(Reason::RequestExpired), context);
        }
    }

    /// The user agrees to a REQUEST that waits (P5.9).
    pub(super) fn accept_request(
        &mut self,
        shared: &mut OffersMut<'_>,
        ride: RideId,
    ) -> Result<Response, Refusal> {
        if !shared.rides.contains(&ride) {
            return Err(Refusal::UnknownRide { ride });
        }
        if !self.can_accept() {
            let live = shared
                .rides
                .agreement(&self.slot_ref(self.chain.lane.slot))
                .or(shared.rides.agreement(&self.current_slot()))
                .map(|agreement| agreement.bound.ride);
            // A second `accept` changes nothing.
            if live == Some(ride) {
                return Ok(Response::Ride(ride));
            }
            return Err(Refusal::Busy { ride: live.unwrap_or(ride) });
        }
        let pending = self.requests.pending.get(&ride);
        let pending = pending.ok_or_else(|| shared.rides.wrong_state(ride, &[RideState::Requested]))?;
        let (request, peer) = (pending.request.clone(), pending.peer);
        let mut to = Responder::toward(peer, *request.signer());
        if let Ok(terms) = self.accept_terms(shared, &request) {
            self.bind(&mut shared.rides_mut(), &mut to, &request, terms);
            return Ok(Response::Ride(ride));
        }
        self.take_pending(shared.context, shared.rides, ride)?;
        self.turn_down(shared.context, shared.signing, shared.peers, &mut to, &request, RejectReason::Busy);
        shared.rides.set_ride(ride, RideState::Expired, Some(Reason::OfferChanged), shared.context);
        Err(shared.rides.wrong_state(ride, &[RideState::Requested]))
    }

    /// The user does not agree.
    pub(super) fn decline_request(
        &mut self,
        shared: &mut RidesMut<'_>,
        ride: RideId,
    ) -> Result<Response, Refusal> {
        let Pending { request, peer, .. } = self.take_pending(shared.context, shared.rides, ride)?;
        self.requests.decline_for_good(*request.signer());
        let mut to = Responder::toward(peer, *request.signer());
        self.turn_down(shared.context, shared.signing, shared.peers, &mut to, &request, RejectReason::Policy);
        shared.rides.set_ride(ride, RideState::Declined, None, shared.context);
        Ok(Response::Ride(ride))
    }

    /// The user names another fare.
    pub(super) fn counter_request(
        &mut self,
        shared: &mut RidesMut<'_>,
        ride: RideId,
        fare: Amount,
    ) -> Result<Response, Refusal> {
        if self.is_asked_by_taximeter(shared.context, shared.coop, ride) {
            return Err(Refusal::TaximeterFare);
        }
        // A rider's node never auto-accepts more than the signed tariff (P5.10).
        if let Some(by_tariff) = self.requests.pending.get(&ride).map(|pending| pending.wanted.by_tariff)
            && fare > by_tariff
        {
            return Err(Refusal::FareAboveTariff);
        }
        let pending = self.requests.pending.get(&ride);
        if pending.is_some_and(|pending| {
            !shared.coop.allows_fare(pending.request.body(), fare, shared.context.now())
        }) {
            return Err(Refusal::FareBelowBand);
        }
        let Pending { request, peer, .. } = self.take_pending(shared.context, shared.rides, ride)?;
        let mut to = Responder::toward(peer, *request.signer());
        self.counter(shared, &mut to, &request, fare);
        shared.rides.set_ride(ride, RideState::Declined, Some(Reason::Countered), shared.context);
        Ok(Response::Ride(ride))
    }

    /// Keeps a REQUEST until a map on another thread has the route to its pickup.
    pub(super) fn await_route(
        &mut self,
        context: &mut Context,
        to: &mut Responder,
        request: Verified<Request>,
    ) {
        let Some(peer) = to.peer else { return };
        let unrouted = &mut self.requests.unrouted;
        // One REQUEST and one probe per rider: otherwise one rider could keep the others out.
        let is_alike = |unrouted: &Unrouted| {
            unrouted.request.signer() == request.signer()
                && is_probe(unrouted.request.body()) == is_probe(request.body())
        };
        if unrouted.len() >= context.config().limits.pending_asks.max(16) || unrouted.iter().any(is_alike) {
            return to.refuse(RejectReason::Busy, Fault::new("P6.5", "the car is busy"));
        }
        unrouted.push(Unrouted { exchange: to.defer(), peer, request, since: context.now() });
        context.set_timer_by(Timer::Collect, context.now() + DECISION_PERIOD);
    }

    /// Serves the queue, and answers the REQUESTs whose routes have come or are overdue.
    pub(super) fn serve_requests(&mut self, shared: &mut MarketMut<'_>) {
        self.serve_next(&mut shared.offers_mut());
        for unrouted in std::mem::take(&mut self.requests.unrouted) {
            if shared.context.now() < unrouted.since + ROUTE_TIMEOUT
                && self.lacks_route(shared.context, shared.estimator, unrouted.request.body())
            {
                self.requests.unrouted.push(unrouted);
                shared.context.set_timer_by(Timer::Collect, shared.context.now() + DECISION_PERIOD);
                continue;
            }
            let Unrouted { exchange, peer, request, .. } = unrouted;
            let (id, rider) = (request.id(), *request.signer());
            let mut to = match exchange {
                Some(exchange) => Responder::asked_by(peer, exchange),
                None => Responder::toward(peer, rider),
            };
            to.signer = Some(rider);
            let busy = refuse(RejectReason::Busy, "P6.5", "the car is busy");
            let terms =
                if self.can_accept() { self.accept_terms(&mut shared.offers_mut(), &request) } else { busy };
            match terms {
                Ok(terms) => self.agree_or_show(&mut shared.offers_mut(), &mut to, request, terms),
                Err(unmet) => {
                    let guard = unmet.note_in(&mut to);
                    let event = DriverEvent::Request { request: id, rider, guard, accept: id };
                    self.apply(shared, &mut to, self.shift.key, event);
                }
            }
            to.conclude(shared.context);
        }
    }
}

/// What the user sees of a REQUEST.
fn what_is_wanted(request: &Request, terms: &AcceptTerms, pickup: Duration, until: Timestamp) -> Wanted {
    let trip = request.drop_cell.map(|drop| {
        let (from, to) = (request.pickup_cell.centre(), drop.centre());
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "at most half the globe")]
        let away_m = (from.distance_m(to) / 100.0).round() as u32 * 100;
        // If the pickup is in the cell of the destination, the direction is unknown.
        let towards = (from.distance_m(to) > drop.radius_m()).then(|| from.towards(to));
        Trip { dist_m: request.dist, ride_time: request.ride_time, away_m, towards }
    });
    Wanted {
        fare: terms.fare,
        by_tariff: terms.by_tariff,
        currency: terms.currency(),
        seats: request.party,
        pickup,
        trip,
        until,
    }
}
