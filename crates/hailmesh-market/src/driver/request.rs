//! How a driver answers a REQUEST: the checks of P6.20, and the ACCEPT that uses up a slot.

use std::sync::Arc;

use hailmesh_types::{Amount, CashStep, Cell, Currency, Duration, Money, PublicKey, Resolution, Role};
use hailmesh_wire::{
    Accept, AcceptMode, Counter, DriverOffer, Extensions, FareKind, Frame, FrameContent, Kind, Opening,
    Outcome, Prev, Purpose, RejectReason, Request, RideState, Verified, agreement_id, commit, fare_limit,
    pow_ok, tariff_hash,
};

use super::Driver;
use crate::exchange::Responder;
use crate::exchange::frames::Rejection;
use crate::handshake::{DriverEvent, DriverWrite, Guard};
use crate::journal::{Bound, Record, SecretPurpose};
use crate::matching::{
    DRIVE_MAX, StraightLine, TimeExtension, TravelTime, desk_pickup_at, is_probe, least_ride_time, may_offer,
    rounded_up,
};
use crate::ride::Agreement;
use crate::ride::agreement::opening_bytes;
use crate::shared::Shared;
use crate::timers::Timer;
use crate::trust::certificates::Level;

/// How much later than the estimate a pickup may be: half of it, and at least this.
const PICKUP_SLACK: Duration = Duration::from_secs(180);

/// The terms of an ACCEPT, if the driver agrees.
pub(super) struct Plan {
    offer: Verified<DriverOffer>,
    counter: Option<Verified<Counter>>,
    pub(super) fare: Amount,
    /// The fare by the tariff of the offer.
    pub(super) by_tariff: Amount,
    hold: Duration,
    /// The rider's identity key, if an issuer vouches for it.
    identity: Option<PublicKey>,
}

impl Plan {
    pub(super) fn currency(&self) -> Currency {
        self.offer.body().live.as_ref().map_or(Currency::USD, |terms| terms.tariff.currency)
    }
}

/// P16.5: the least level of riders that a driver serves; L0 without issuers.
pub(super) fn rider_level(shared: &Shared) -> Level {
    if shared.config.issuers.is_empty() { Level::L0 } else { shared.config.rider_level }
}

/// Whether an issuer may stand behind the rider. Without issuers, no certificate replaces the
/// work (P20.1).
fn may_be_vouched(shared: &Shared, request: &Request) -> bool {
    request.cert_id.is_some() && !shared.config.issuers.is_empty()
}

/// Whether a REQUEST shows the proof of work of its signer (P16.6).
fn has_worked(shared: &Shared, request: &Request, signer: &PublicKey) -> bool {
    let bits = shared.config.pow_bits;
    bits == 0 || request.pow.is_some_and(|pow| pow_ok(shared.network, signer, 0, request.issued, &pow, bits))
}

impl Driver {
    /// The checks before the signature of a REQUEST: proof of work, and the rate limits of P20. What a
    /// REQUEST says of its certificates is checked after the signature, in [`Driver::plan`].
    pub(crate) fn admits(
        &mut self,
        shared: &Shared,
        from: &Responder,
        request: &Request,
        signer: &PublicKey,
    ) -> Result<(), RejectReason> {
        if may_be_vouched(shared, request) {
            return Ok(());
        }
        if !has_worked(shared, request, signer) {
            return Err(RejectReason::Credential);
        }
        if self.abuse.allows_origin(shared, from) { Ok(()) } else { Err(RejectReason::Rate) }
    }

    /// Answers a REQUEST with a valid signature.
    pub(crate) fn on_request(&mut self, shared: &mut Shared, to: &mut Responder, request: Verified<Request>) {
        let (key, rider, id) = (request.body().to, *request.signer(), request.id());
        let refused = |guard| DriverEvent::Request { request: id, rider, guard, accept: id };
        // The driver is bound, or knows this REQUEST: the table has the answer without any check.
        let known = !self.is_free() || self.lane.past.values().any(|past| past.held.request == id);
        if self.shift.key != key || known {
            return self.apply(shared, to, key, refused(Guard::Refuse(RejectReason::Unknown)));
        }
        // One REQUEST per rider is collected: otherwise one could keep the others out.
        let is_collected = !self.decides()
            && self.requests.collected.iter().any(|one| {
                one.request.signer() == &rider && is_probe(one.request.body()) == is_probe(request.body())
            });
        if is_collected || self.requests.pending.values().any(|pending| pending.request.id() == id) {
            let ms = request.body().ttl.as_millis();
            return to.answer(Frame::new(FrameContent::Wait { ms }));
        }
        if self.requests.declined.contains(&rider) {
            return self.turn_down(shared, to, &request, RejectReason::Policy);
        }
        let plan = match self.plan(shared, &request) {
            Ok(plan) => plan,
            Err(Guard::Counter) => return self.counter(shared, to, &request, request.body().max_fare),
            Err(guard) => return self.apply(shared, to, key, refused(guard)),
        };
        let is_allowed = match plan.identity {
            Some(identity) => self.abuse.by_identity.take(&identity, shared.now),
            None => {
                let from = || shared.origin(to.peer);
                if let Some(until) = self.abuse.hold_budget.refused_until(shared.now, from, to.peer) {
                    let (slot, retry) = (Some(self.lane.slot), Duration::between(shared.now, until));
                    let refusal = Rejection { to: rider, about: id, reason: RejectReason::Rate, slot, retry };
                    return shared.reject(to, &self.shift.signer, &refusal);
                }
                !may_be_vouched(shared, request.body()) || self.abuse.allows_origin(shared, to)
            }
        };
        if !is_allowed {
            return self.apply(shared, to, key, refused(Guard::Refuse(RejectReason::Rate)));
        }
        if self.is_ruled_out(shared, request.body(), Money { amount: plan.fare, currency: plan.currency() }) {
            return self.turn_down(shared, to, &request, RejectReason::Policy);
        }
        if !self.decides() && self.has_choice(shared) || self.lacks_route(shared, request.body()) {
            return self.collect(shared, to, request);
        }
        self.agree_or_ask(shared, to, request, plan);
    }

    /// Whether the user decides on each REQUEST (P5.9).
    pub(super) fn decides(&self) -> bool {
        self.profile.as_ref().is_some_and(|profile| profile.accept_mode == AcceptMode::Ask)
    }

    /// Answers a REQUEST that has passed the checks.
    pub(super) fn agree_or_ask(
        &mut self,
        shared: &mut Shared,
        to: &mut Responder,
        request: Verified<Request>,
        plan: Plan,
    ) {
        if is_probe(request.body()) {
            return match self.drives_to(shared, request.body()) {
                Some(drives) => self.tell_drive(shared, to, &request, drives.told),
                None => to.refuse(RejectReason::TooFar),
            };
        }
        // If the fare is from a COUNTER of the user, the user has already agreed.
        if self.decides() && plan.counter.is_none() {
            self.enqueue(shared, to, request, &plan);
        } else {
            self.bind(shared, to, &request, plan);
        }
    }

    /// Whether several riders may want this car: it has invited them, or more riders wait than drivers
    /// are free in an area of the same size, as far as this node hears.
    fn has_choice(&self, shared: &Shared) -> bool {
        if self.ignores_other_cars(shared) {
            return false;
        }
        if self.requests.invites.iter().filter(|invite| invite.until > shared.now).count() > 1 {
            return true;
        }
        // The node listens to one topic of drivers, and to more of riders.
        let drivers = shared.book.live_count(Role::Driver, shared.now) + 1;
        let topics = shared.listening.partners.len().max(1);
        shared.book.live_count(Role::Rider, shared.now) > drivers * topics
    }

    /// Whether this rider may ask (P16.5, P20). Returns its hold, and its identity if an issuer vouches for it.
    fn check_rider(
        &mut self,
        shared: &mut Shared,
        request: &Verified<Request>,
    ) -> Result<(Duration, Option<PublicKey>), Guard> {
        let refuse = |reason| Err(Guard::Refuse(reason));
        let (now, body) = (shared.now, request.body());
        let standing = shared.admission.verify_certificates(
            now,
            request.signer(),
            Role::Rider,
            body.issued,
            body.cert_id,
            &body.certs,
        );
        let Ok(standing) = standing else { return refuse(RejectReason::Credential) };
        if shared.admission.is_banned(request.signer(), standing.identity.as_ref(), now) {
            return refuse(RejectReason::Policy);
        }
        let is_desk = desk_pickup_at(body).is_some();
        let is_vouched =
            standing.level.is_credentialed() || !is_desk && has_worked(shared, body, request.signer());
        if standing.level < rider_level(shared) || !is_vouched {
            return refuse(RejectReason::Credential);
        }
        // A desk's credential is no sign that other riders can get one (P20.1).
        if !is_desk {
            self.abuse.note_level(now, standing.level);
        }
        let hold = self.abuse.hold_for(shared, standing.level, standing.identity)?;
        Ok((hold, standing.identity.filter(|_| standing.level.is_credentialed())))
    }

    /// P6.20: whether this REQUEST gets an ACCEPT, and on which terms.
    pub(super) fn plan(&mut self, shared: &mut Shared, request: &Verified<Request>) -> Result<Plan, Guard> {
        let refuse = |reason| Err(Guard::Refuse(reason));
        let (now, body) = (shared.now, request.body());
        if !shared.has_room() {
            return refuse(RejectReason::Busy);
        }
        let (hold, identity) = self.check_rider(shared, request)?;
        // P6.20: the refusals below depend on the car's place, which its driver does not show now.
        if !self.online || self.is_home(shared) {
            return refuse(RejectReason::Busy);
        }
        if self.cell().is_some_and(|here| shared.is_reserved_against(here, body)) {
            return refuse(RejectReason::Policy);
        }
        let promise = shared.promise_of(body);
        if promise.is_none() && self.cell().is_some_and(|here| !is_near(shared, here, body.pickup_cell)) {
            return refuse(RejectReason::TooFar);
        }
        let drive = |here| shared.unless_guessed(|| shared.drive(here, body.pickup_cell));
        // A driver that tells its drive checks the limit later, from where the car is.
        let limit = TimeExtension::PickupLimit.read(&body.ext).filter(|_| !self.tells_drive(body));
        if limit
            .zip(self.cell())
            .is_some_and(|(limit, here)| limit == Duration::ZERO || drive(here) > Some(limit))
        {
            return refuse(RejectReason::TooFar);
        }
        // P8.9: a signature outside the certificate's time proves nothing later.
        if now < self.shift.from.max(self.quiet_until(shared)) || now >= self.shift.until {
            return refuse(RejectReason::Busy);
        }
        // P27.3: the rider would leave this car.
        if self.shift.has_old_vehicle(shared) {
            return refuse(RejectReason::Busy);
        }
        let offer = match self.offer.history.honoured(&body.offer_id, now, &*shared.signatures) {
            Ok(offer) => offer,
            Err(reason) => return refuse(reason),
        };
        if body.driver_slot > self.lane.slot {
            return refuse(RejectReason::SlotAhead);
        }
        let Some(terms) = offer.body().live.clone() else { return refuse(RejectReason::Unknown) };
        if body.class != terms.class || !terms.features.contains(body.features) {
            return refuse(RejectReason::Class);
        }
        if body.party > terms.seats {
            return refuse(RejectReason::Seats);
        }
        // A coarser cell would hide the length of most rides.
        if let Some(drop) = body.drop_cell
            && (drop.resolution() < Resolution::TOPIC
                || f64::from(body.dist) + 1.0 < body.pickup_cell.least_distance_m(drop))
        {
            return refuse(RejectReason::Bad);
        }
        // The centre of a cell may lie across a river, where a router of roads needs long: both must agree.
        let is_hurried =
            |travel: &dyn TravelTime, drop| body.ride_time < least_ride_time(travel, body.pickup_cell, drop);
        let line = StraightLine { speed_kmh: shared.config.speed_kmh };
        if body.drop_cell.is_some_and(|drop| is_hurried(&line, drop) && is_hurried(&*shared.travel, drop)) {
            return refuse(RejectReason::Tariff);
        }
        let counter = match body.counter_id {
            None => None,
            Some(id) => match self.requests.counters.get(&id) {
                Some(counter) if counter.body().to == *request.signer() => Some(counter.clone()),
                _ => return refuse(RejectReason::Unknown),
            },
        };
        let Ok(ask) = terms.tariff.fare(body.dist, body.ride_time, Duration::ZERO) else {
            return refuse(RejectReason::Tariff);
        };
        // P9.9: a rider repeats the step of the offer, or knows of none.
        let (step, named) = (offer.body().ext.cash_step(), body.ext.cash_step());
        if named != step && named != CashStep::ONE {
            return refuse(RejectReason::Tariff);
        }
        // The offer is from before the node knew its co-op's step. The rider asks again with the next one.
        if step != shared.coop.cash_step(terms.tariff.currency) {
            return refuse(RejectReason::Busy);
        }
        let ask = named.round(ask.total).min(promise.map_or(Amount::MAX, |promise| promise.fare));
        // The driver sees what a rider offers below the tariff: P9.2 binds to that.
        let profile = self.profile.as_ref();
        let is_offer = self.decides() && may_offer(body.max_fare, ask);
        if counter.is_none() && ask > body.max_fare && !is_offer {
            let discount = u64::from(profile.map_or(0, |profile| profile.discount.min(1_000)));
            let least = ask.minor() - ask.minor() * discount / 1_000;
            let more =
                self.requests.counters_to(request.signer()) < usize::from(shared.config.limits.counters);
            return Err(if discount > 0 && body.max_fare.minor() >= least && more {
                Guard::Counter
            } else {
                Guard::Refuse(RejectReason::Tariff)
            });
        }
        let limit = fare_limit(&terms.tariff, body, counter.as_ref().map(|counter| counter.body()));
        let limit = limit.map(|limit| promise.map_or(limit, |promise| limit.min(promise.fare)));
        let mut fares = limit.into_iter().flat_map(|limit| [step.round(limit), limit]);
        match fares.find(|fare| promise.is_some() || shared.coop.allows_fare(body, *fare)) {
            Some(fare) => {
                Ok(Plan { offer, counter, fare, by_tariff: step.round(ask).max(fare), hold, identity })
            }
            None => refuse(RejectReason::Tariff),
        }
    }

    /// P6.1: signs the ACCEPT that uses up the open slot.
    pub(super) fn bind(
        &mut self,
        shared: &mut Shared,
        to: &mut Responder,
        request: &Verified<Request>,
        plan: Plan,
    ) {
        let Some(peer) = to.peer else { return };
        let mut plan = plan;
        if plan.identity.is_none()
            && self.abuse.hold_budget.is_known(shared.now, shared.origin(to.peer), to.peer)
        {
            plan.hold = plan.hold.min(shared.config.limits.hold_short);
        }
        // The ACCEPT and the CONFIRM take one round trip together.
        plan.hold = plan.hold.max(shared.round_trips(2));
        let Some((accept, vehicle)) = self.draft_accept(shared, request, &plan) else {
            return to.refuse(RejectReason::Busy);
        };
        let (rider, id, now) = (*request.signer(), request.id(), shared.now);
        let event = DriverEvent::Request { request: id, rider, guard: Guard::Pass, accept: accept.id() };
        let step = self.lane.transition(event);
        let [DriverWrite::Bind { slot, .. }] = step.writes.as_slice() else { return };
        let slot = self.slot_ref(*slot);
        let ride = self.requests.ride_for_request(shared, &id);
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
            currency: plan.currency(),
            at: now,
            deadline: now + accept.body().hold,
        };
        let Plan { offer, counter, .. } = plan;
        let mut one =
            Agreement::new(bound.clone(), offer.clone(), counter.clone(), request.clone(), accept.clone());
        one.asked_from = shared.origin(Some(bound.peer));
        one.is_from_browser = shared.peers.get(&peer).is_some_and(|peer| peer.is_browser);
        let mut records = vec![Record::Bound(bound)];
        records.extend(one.note(&offer, true));
        records.extend(counter.and_then(|counter| one.note(&counter, true)));
        records.extend(one.note(request, false));
        records.extend(one.note(&accept, true));
        records.push(one.keep(SecretPurpose::Vehicle, opening_bytes(&vehicle)));
        shared.add_agreement(one);
        let retry = now + shared.config.timers.outbox;
        records.extend(shared.queue(slot, Kind::Accept, accept.id(), accept.bytes(), retry));
        shared.persist(records);
        if let Some(entry) = shared.rides.get_mut(&ride) {
            (entry.slot, entry.request) = (Some(slot), Some(id));
        }
        shared.set_ride(ride, RideState::Held, None);
        shared.timers.set(Timer::Hold(slot), now + accept.body().hold);
        self.carry_out(shared, to, slot.key, &step.sends);
    }

    fn draft_accept(
        &self,
        shared: &mut Shared,
        request: &Verified<Request>,
        plan: &Plan,
    ) -> Option<(Verified<Accept>, Opening)> {
        let salt = shared.random();
        let slot = self.lane.slot;
        let prev = self.prev(shared, slot)?;
        let terms = plan.offer.body().live.as_ref()?;
        let vehicle = shared.vehicle_to_show(&self.profile.as_ref()?.vehicle).to_opening(salt);
        // P14.6: an ACCEPT names the time that the user has seen. Without a user it follows from the published cell.
        let (here, pickup) = (self.cell()?, request.body().pickup_cell);
        let shown = self.requests.pending.values().find(|pending| pending.request.id() == request.id());
        let eta = shown.map_or_else(|| shared.eta(here, pickup), |shown| shown.wanted.pickup);
        let fixed = request.body().drop_cell.is_some();
        let slack = eta.half().max(PICKUP_SLACK);
        // Waiting and lateness count from this time, so it is not before that of a booking.
        let delay = desk_pickup_at(request.body()).map(|at| Duration::between(shared.now, at).min(DRIVE_MAX));
        let eta = delay.map_or(eta, |delay| eta.max(rounded_up(delay)));
        let body = Accept {
            to: *request.signer(),
            issued: shared.now,
            request_id: request.id(),
            offer_id: plan.offer.id(),
            tariff_hash: tariff_hash(&terms.tariff),
            lane: 0,
            slot,
            prev,
            fare_kind: if fixed { FareKind::Fixed } else { FareKind::Metered },
            fare: plan.fare,
            eta,
            hold: plan.hold,
            pickup_by: shared.now + eta.saturating_add(slack),
            vehicle_commit: commit(Purpose::Vehicle, &vehicle),
            ext: Extensions::of_route_support(),
        };
        Some((shared.sign(&self.shift.signer, body), vehicle))
    }

    /// P3.5: how the slot before `slot` ended. None if that is unknown, which only a damaged store
    /// can cause; then the driver signs nothing.
    fn prev(&self, shared: &Shared, slot: u64) -> Option<Prev> {
        let Some(before) = slot.checked_sub(1) else {
            let lost = Prev { outcome: Outcome::KeyReplaced, ..Prev::FIRST };
            return Some(if self.shift.replaces_lost { lost } else { Prev::FIRST });
        };
        let past = self.lane.past.get(&before)?;
        let one = shared.agreements.get(&self.slot_ref(before));
        let proof = match (past.outcome, past.proof) {
            (Outcome::CompletedUnilateral, _) => Some(one?.boarding_secret()?.to_vec()),
            (_, Some(id)) => {
                let stored = one?.statements.iter().find(|stored| stored.id == id)?;
                Some(Arc::clone(&stored.bytes).to_vec())
            }
            (_, None) => None,
        };
        Some(Prev { outcome: past.outcome, accept_id: Some(past.held.accept), proof })
    }
}

/// Whether a pickup is within the longest drive that this driver makes for one.
pub(super) fn is_near(shared: &Shared, here: Cell, pickup: Cell) -> bool {
    let drive = shared.drive(here, pickup);
    drive <= shared.config.pickup_max && drive < DRIVE_MAX
}
