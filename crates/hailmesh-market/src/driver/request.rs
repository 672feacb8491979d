//! How a driver answers a REQUEST: the checks of P6.20, and the ACCEPT that uses up a slot.

use std::sync::Arc;

use hailmesh_types::{Amount, Currency, Duration, PublicKey, Resolution, Role, StatementId, Timestamp};
use hailmesh_wire::{
    Accept, AcceptMode, Counter, DriverOffer, Extensions, FareKind, Frame, FrameContent, Kind, Opening,
    Outcome, Prev, Purpose, RejectReason, Request, RideState, Verified, agreement_id, commit, fare_limit,
    pow_ok, tariff_hash,
};

use super::Driver;
use crate::exchange::Responder;
use crate::handshake::{DriverEvent, DriverWrite, Guard};
use crate::input::Origin;
use crate::journal::{Bound, Record, RideId, SecretPurpose};
use crate::matching::{StraightLine, TravelTime, least_ride_time, may_offer};
use crate::ride::Agreement;
use crate::ride::agreement::opening_bytes;
use crate::shared::Shared;
use crate::timers::Timer;
use crate::trust::certificates::Level;

/// How much later than the estimate a pickup may be: half of it, and at least this.
const PICKUP_SLACK: Duration = Duration::from_secs(180);
/// Lapses remembered; more than this many in ten minutes change nothing further.
const LAPSES_MAX: usize = 1_024;

/// A hold that has lapsed (P20).
pub(super) struct Lapse {
    at: Timestamp,
    held_ms: u32,
    identity: Option<PublicKey>,
    credentialed: bool,
}

/// The terms of an ACCEPT, if the driver agrees.
pub(super) struct Plan {
    offer: Verified<DriverOffer>,
    counter: Option<Verified<Counter>>,
    pub(super) fare: Amount,
    /// The fare by the tariff of the offer.
    pub(super) by_tariff: Amount,
    hold: Duration,
    /// The rider's, if an issuer vouches for it.
    identity: Option<PublicKey>,
}

impl Plan {
    pub(super) fn currency(&self) -> Currency {
        self.offer.body().live.as_ref().map_or(Currency::USD, |terms| terms.tariff.currency)
    }
}

impl Shared {
    /// P16.5: the least level of riders that a driver serves; L0 without issuers.
    pub(super) fn rider_level(&self) -> Level {
        if self.config.issuers.is_empty() { Level::L0 } else { self.config.rider_level }
    }

    /// Whether an issuer may stand behind the rider. Without issuers, no certificate replaces the
    /// work (P20.1).
    fn may_be_vouched(&self, request: &Request) -> bool {
        request.cert_id.is_some() && !self.config.issuers.is_empty()
    }

    /// Whether a REQUEST shows the proof of work of its signer (P16.6).
    fn has_worked(&self, request: &Request, signer: &PublicKey) -> bool {
        let bits = self.config.pow_bits;
        bits == 0
            || request.pow.is_some_and(|pow| pow_ok(self.network, signer, 0, request.issued, &pow, bits))
    }
}

impl Driver {
    /// The checks before the signature of a REQUEST: proof of work, and the rates of P20. What a
    /// REQUEST says of its certificates is checked after the signature, in [`Driver::plan`].
    pub(crate) fn admits(
        &mut self,
        shared: &Shared,
        from: &Responder,
        request: &Request,
        signer: &PublicKey,
    ) -> Result<(), RejectReason> {
        if shared.may_be_vouched(request) {
            return Ok(());
        }
        if !shared.has_worked(request, signer) {
            return Err(RejectReason::Credential);
        }
        if self.allows_origin(shared, from) { Ok(()) } else { Err(RejectReason::Rate) }
    }

    fn allows_origin(&mut self, shared: &Shared, from: &Responder) -> bool {
        match shared.origin(from.peer) {
            None | Some(Origin::Loopback) => true,
            Some(origin) => self.by_origin.take(&origin, shared.now),
        }
    }

    /// Answers a REQUEST with a valid signature.
    pub(crate) fn on_request(&mut self, shared: &mut Shared, to: &mut Responder, request: Verified<Request>) {
        let (key, rider, id) = (request.body().to, *request.signer(), request.id());
        let refused = |guard| DriverEvent::Request { request: id, rider, guard, accept: id };
        // The driver is bound, or knows this REQUEST: the table has the answer without any check.
        let known = !self.is_free() || self.lane.past.values().any(|past| past.held.request == id);
        if self.key != key || known {
            return self.apply(shared, to, key, refused(Guard::Refuse(RejectReason::Unknown)));
        }
        // One of each rider is collected: otherwise one could keep the others out.
        let is_collected = self.collected.iter().any(|one| one.request.signer() == &rider);
        if is_collected || self.pending.values().any(|pending| pending.request.id() == id) {
            let ms = request.body().ttl.as_millis();
            return to.answer(Frame::new(FrameContent::Wait { ms }));
        }
        if self.declined.contains(&rider) {
            return self.turn_down(shared, to, &request, RejectReason::Policy);
        }
        let plan = match self.plan(shared, &request) {
            Ok(plan) => plan,
            Err(Guard::Counter) => return self.counter(shared, to, &request, request.body().max_fare),
            Err(guard) => return self.apply(shared, to, key, refused(guard)),
        };
        let is_allowed = match plan.identity {
            Some(identity) => self.by_identity.take(&identity, shared.now),
            None => {
                let is_refused = self.idled.is_refused(shared.now, || shared.origin(to.peer));
                !is_refused && (!shared.may_be_vouched(request.body()) || self.allows_origin(shared, to))
            }
        };
        if !is_allowed {
            return self.apply(shared, to, key, refused(Guard::Refuse(RejectReason::Rate)));
        }
        // If the fare is from a COUNTER of the user, the user has already agreed.
        let decides = self.profile.as_ref().is_some_and(|profile| profile.accept_mode == AcceptMode::Ask);
        if decides && plan.counter.is_none() {
            return self.ask_user(shared, to, request, &plan);
        }
        if self.has_choice(shared) {
            return self.collect(shared, to, request);
        }
        self.bind(shared, to, &request, plan);
    }

    /// Whether several riders may want this car: it has invited them, or more riders wait than drivers
    /// are free in an area of the same size, as far as this node hears.
    fn has_choice(&self, shared: &Shared) -> bool {
        if self.is_resting(shared) {
            return false;
        }
        if self.invites.iter().filter(|invite| invite.until > shared.now).count() > 1 {
            return true;
        }
        // The node listens to one topic of drivers, and to more of riders.
        let drivers = shared.book.live_count(Role::Driver, shared.now) + 1;
        let topics = shared.listening.partners.len().max(1);
        shared.book.live_count(Role::Rider, shared.now) > drivers * topics
    }

    /// P6.20: whether this REQUEST gets an ACCEPT, and on which terms.
    pub(super) fn plan(&mut self, shared: &mut Shared, request: &Verified<Request>) -> Result<Plan, Guard> {
        let refuse = |reason| Err(Guard::Refuse(reason));
        let (now, body) = (shared.now, request.body());
        if !shared.has_room() {
            return refuse(RejectReason::Busy);
        }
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
        let is_vouched = standing.level.is_credentialed() || shared.has_worked(body, request.signer());
        if standing.level < shared.rider_level() || !is_vouched {
            return refuse(RejectReason::Credential);
        }
        let hold = self.hold_for(shared, standing.level, standing.identity)?;
        if self.cell().is_some_and(|here| !shared.is_near(here, body.pickup_cell)) {
            return refuse(RejectReason::TooFar);
        }
        // P8.9: a signature outside the certificate's time proves nothing later.
        if !self.online || now < self.from.max(self.quiet_until(shared)) || now >= self.until {
            return refuse(RejectReason::Busy);
        }
        let offer = match self.offers.honoured(&body.offer_id, now, &*shared.signatures) {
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
            Some(id) => match self.counters.get(&id) {
                Some(counter) if counter.body().to == *request.signer() => Some(counter.clone()),
                _ => return refuse(RejectReason::Unknown),
            },
        };
        let Ok(ask) = terms.tariff.fare(body.dist, body.ride_time, Duration::ZERO) else {
            return refuse(RejectReason::Tariff);
        };
        // The driver sees what a rider offers below the tariff: P9.2 binds to that.
        let profile = self.profile.as_ref();
        let decides = profile.is_some_and(|profile| profile.accept_mode == AcceptMode::Ask);
        let is_offer = decides && may_offer(body.max_fare, ask.total);
        if counter.is_none() && ask.total > body.max_fare && !is_offer {
            let discount = u64::from(profile.map_or(0, |profile| profile.discount.min(1_000)));
            let least = ask.total.minor() - ask.total.minor() * discount / 1_000;
            let more = self.counters_to(request.signer()) < usize::from(shared.config.limits.counters);
            return Err(if discount > 0 && body.max_fare.minor() >= least && more {
                Guard::Counter
            } else {
                Guard::Refuse(RejectReason::Tariff)
            });
        }
        match fare_limit(&terms.tariff, body, counter.as_ref().map(|counter| counter.body())) {
            Ok(fare) => {
                let identity = standing.identity.filter(|_| standing.level.is_credentialed());
                Ok(Plan { offer, counter, fare, by_tariff: ask.total, hold, identity })
            }
            Err(_) => refuse(RejectReason::Tariff),
        }
    }

    /// How long this rider may hold the lane, by the budgets of P20 and P20.1.
    fn hold_for(
        &self,
        shared: &Shared,
        level: Level,
        identity: Option<PublicKey>,
    ) -> Result<Duration, Guard> {
        let limits = &shared.config.limits;
        let span = u64::from(limits.lapse_span.as_millis());
        let recent = || self.lapses.iter().filter(|lapse| shared.now.millis_since(lapse.at) <= span);
        if let Some(identity) = identity {
            let lapsed = recent().filter(|lapse| lapse.identity == Some(identity)).count();
            if lapsed >= limits.lapsed_holds_per_identity as usize {
                return Err(Guard::Refuse(RejectReason::Rate));
            }
        }
        let separate = !shared.config.issuers.is_empty() && level < Level::L2;
        if separate {
            let used: u64 = recent().filter(|one| !one.credentialed).map(|one| u64::from(one.held_ms)).sum();
            if used >= u64::from(limits.lapsed_uncredentialed.as_millis()) {
                return Err(Guard::Refuse(RejectReason::Rate));
            }
        }
        let used: u64 = recent().map(|lapse| u64::from(lapse.held_ms)).sum();
        if used >= u64::from(limits.lapsed_all.as_millis()) && level < Level::L3 {
            return Ok(limits.hold_short);
        }
        let timers = &shared.config.timers;
        Ok(if separate { timers.hold_uncredentialed } else { timers.hold })
    }

    /// A hold has lapsed: it counts against the budgets of P20.
    pub(super) fn note_lapse(&mut self, shared: &mut Shared, agreement: &Agreement) {
        let request = &agreement.request;
        let body = request.body();
        let standing = shared.admission.verify_certificates(
            shared.now,
            request.signer(),
            Role::Rider,
            body.issued,
            body.cert_id,
            &body.certs,
        );
        self.lapses.push_back(Lapse {
            at: shared.now,
            held_ms: agreement.accept.body().hold.as_millis(),
            identity: standing.as_ref().ok().and_then(|standing| standing.identity),
            credentialed: standing.is_ok_and(|standing| standing.level >= Level::L2),
        });
        if self.lapses.len() > LAPSES_MAX {
            self.lapses.pop_front();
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
        if plan.identity.is_none() && self.idled.is_known(shared.now, shared.origin(to.peer)) {
            plan.hold = plan.hold.min(shared.config.limits.hold_short);
        }
        let Some((accept, vehicle)) = self.draft_accept(shared, request, &plan) else {
            return to.refuse(RejectReason::Busy);
        };
        let (rider, id, now) = (*request.signer(), request.id(), shared.now);
        let event = DriverEvent::Request { request: id, rider, guard: Guard::Pass, accept: accept.id() };
        let step = self.lane.transition(event);
        let [DriverWrite::Bind { slot, .. }] = step.writes.as_slice() else { return };
        let slot = self.slot_ref(*slot);
        let ride = self.ride_for_request(shared, &id);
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

    /// The ride under which the user saw this REQUEST, or a new one.
    fn ride_for_request(&mut self, shared: &mut Shared, request: &StatementId) -> RideId {
        let shown = self.pending.iter().find(|(_, pending)| pending.request.id() == *request);
        let Some(ride) = shown.map(|(ride, _)| *ride) else { return shared.new_ride(Role::Driver) };
        self.pending.remove(&ride);
        shared.timers.clear(Timer::Pending(ride));
        ride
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
        let vehicle = self.profile.as_ref()?.vehicle.to_opening(salt);
        let eta = shared.eta(self.cell()?, request.body().pickup_cell);
        let fixed = request.body().drop_cell.is_some();
        let slack = eta.half().max(PICKUP_SLACK);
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
            ext: Extensions::NONE,
        };
        Some((shared.sign(&self.signer, body), vehicle))
    }

    /// P3.5: how the slot before `slot` ended. None if that is unknown, which only a damaged store
    /// can cause; then the driver signs nothing.
    fn prev(&self, shared: &Shared, slot: u64) -> Option<Prev> {
        let Some(before) = slot.checked_sub(1) else {
            let lost = Prev { outcome: Outcome::KeyReplaced, ..Prev::FIRST };
            return Some(if self.replaces_lost { lost } else { Prev::FIRST });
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
