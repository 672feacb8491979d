//! From HELD to FIRM and to the end on the driver's side (P6.6 to P6.19), and how
//! transitions of the lane are carried out.

use hailmesh_types::{Duration, Money, PublicKey, StatementId, Timestamp};
use hailmesh_wire::{
    Ack, Confirm, Cosign, EndReason, Extensions, Kind, Outcome, RejectReason, Release, RideState, Verified,
    Void,
};

use super::Driver;
use crate::exchange::{Refusal, Responder, outlives_end};
use crate::handshake::{DriverEvent, DriverSend, DriverWrite};
use crate::input::Origin;
use crate::journal::{Record, SlotRef};
use crate::output::Event;
use crate::ride::{Agreement, EndingTerms};
use crate::shared::Shared;
use crate::timers::Timer;

/// How long after its ACK a driver asks where to come. By then the rider is firm, too.
const ASK_WHERE: Duration = Duration::from_millis(300);
/// A driver is told that its node refuses an address if that lasts so long.
const TOLD: Duration = Duration::from_secs(60);

impl Driver {
    /// P6.10: the rider has not confirmed in time.
    pub(super) fn on_hold_ended(&mut self, shared: &mut Shared, slot: SlotRef) {
        if self.slot_ref(self.lane.slot) == slot {
            self.apply(shared, &mut Responder::none(), slot.key, DriverEvent::HoldEnded);
        }
    }

    /// P6.6 to P6.9.
    pub(crate) fn on_confirm(
        &mut self,
        shared: &mut Shared,
        to: &mut Responder,
        confirm: &Verified<Confirm>,
    ) {
        let body = confirm.body();
        let (rider, key) = (*confirm.signer(), body.to);
        let slot = shared.slot_by_accept(&body.accept_id);
        let one = slot.and_then(|slot| shared.agreements.get(&slot));
        let sound = one.is_some_and(|one| {
            body.agreement_id == one.bound.agreement
                && body.drop_commit.is_some() == one.request.body().drop_cell.is_some()
                && body.slot == one.request.body().rider_slot
                && body.prev.check_rider(body.slot).is_ok()
        });
        let ours = slot.filter(|_| one.is_some_and(|one| one.counterparty() == rider));
        let Some(lane) = self.lane_of(&key) else { return to.refuse(RejectReason::Unknown) };
        let event = DriverEvent::Confirm { confirm: confirm.id(), accept: body.accept_id, rider, sound };
        let step = lane.transition(event);
        let witnessed = shared.witness.observe_confirm(shared.now, confirm, ours.is_some());
        shared.accuse(witnessed);
        if let Some(slot) = ours {
            shared.follow_peer(slot, to.peer);
            match step.writes.as_slice() {
                [DriverWrite::Firm { .. }] => self.become_firm(shared, slot, confirm),
                [DriverWrite::Contradiction { .. }] => {
                    let record = shared.note_theirs(slot, confirm);
                    shared.persist(record);
                }
                _ => {}
            }
        }
        self.carry_out(shared, to, key, &step.sends);
    }

    /// P6.6, W2: CONFIRM is in, ACK goes out.
    fn become_firm(&mut self, shared: &mut Shared, slot: SlotRef, confirm: &Verified<Confirm>) {
        let now = shared.now;
        let Some(one) = shared.agreements.get(&slot) else { return };
        let body = Ack {
            to: one.counterparty(),
            issued: now,
            agreement_id: one.bound.agreement,
            confirm_id: confirm.id(),
            lane: 0,
            slot: slot.slot,
            ext: Extensions::NONE,
        };
        let ack = shared.sign(&self.signer, body);
        let ride = one.bound.ride;
        shared.outbox.done_where(&slot, |kind| kind == Kind::Accept);
        let mut records = vec![Record::Firm { slot, at: now }];
        if let Some(one) = shared.agreements.get_mut(&slot) {
            one.heard = now;
            one.phase = RideState::Firm;
            one.firm_at = Some(now);
            one.confirm = Some(confirm.clone());
            records.extend(one.note(confirm, false));
            records.extend(one.note(&ack, true));
        }
        let retry = now + shared.config.timers.outbox;
        records.extend(shared.queue(slot, Kind::Ack, ack.id(), ack.bytes(), retry));
        shared.persist(records);
        shared.timers.clear(Timer::Hold(slot));
        shared.timers.set(Timer::Status(slot), now + ASK_WHERE);
        shared.begin_sharing();
        self.invites.clear();
        self.expect_end(shared, slot);
        shared.set_ride(ride, RideState::Firm, None);
    }

    pub(crate) fn on_release(
        &mut self,
        shared: &mut Shared,
        to: &mut Responder,
        release: &Verified<Release>,
    ) {
        let body = release.body();
        let rider = *release.signer();
        let event = DriverEvent::Release { release: release.id(), accept: body.accept_id, rider };
        let slot = shared.slot_by_accept(&body.accept_id);
        let ours =
            slot.filter(|slot| shared.agreements.get(slot).is_some_and(|one| one.counterparty() == rider));
        let record = ours.and_then(|slot| {
            shared.follow_peer(slot, to.peer);
            shared.heard_where(&slot, |kind| kind == Kind::Void);
            let record = shared.note_theirs(slot, release);
            let contradiction = shared.witness.observe_release(shared.now, release);
            shared.accuse(contradiction);
            record
        });
        self.apply_with(shared, to, body.to, event, record, EndingTerms::default());
    }

    pub(crate) fn on_cosign(&mut self, shared: &mut Shared, to: &mut Responder, cosign: &Verified<Cosign>) {
        let body = cosign.body();
        let slot = shared.slot_by_accept(&body.accept_id);
        let one = slot.and_then(|slot| shared.agreements.get(&slot));
        // P6.17: of those proposed, the COMPLETE that it names.
        let named = one.and_then(|one| one.complete_by_id(&body.complete_id, &*shared.signatures));
        let same_total = one.is_some_and(|one| one.bound.agreement == body.agreement_id)
            && named.as_ref().is_some_and(|complete| complete.body().total == body.total);
        let event = DriverEvent::Cosign {
            cosign: cosign.id(),
            accept: body.accept_id,
            complete: body.complete_id,
            rider: *cosign.signer(),
            same_total,
        };
        let ours = slot.filter(|_| one.is_some_and(|one| one.counterparty() == *cosign.signer()));
        if ours.is_some() {
            let witnessed = shared.witness.observe_cosign(shared.now, cosign);
            shared.accuse(witnessed);
        }
        let record = ours.filter(|_| same_total).and_then(|slot| {
            shared.follow_peer(slot, to.peer);
            shared.heard_where(&slot, |kind| kind == Kind::Void);
            // The first COSIGN settles the fare: a later one for another COMPLETE changes nothing.
            let open = shared.agreements.get_mut(&slot).filter(|one| one.count_heard(Kind::Cosign) == 0);
            if let (Some(one), Some(named)) = (open, named) {
                one.complete = Some(named);
            }
            shared.note_theirs(slot, cosign)
        });
        self.apply_with(shared, to, body.to, event, record, EndingTerms::default());
    }

    /// The rider has ended a ride after boarding and may still sit in the car. So the next offer waits
    /// until the ride would have ended, but no longer than the driver waits for a signature.
    fn left_in_the_car(&mut self, shared: &mut Shared, one: &Agreement) {
        self.withdraw(shared);
        let wait = shared.config.timers.cosign;
        self.occupied_until = self.ride_ends.unwrap_or(shared.now).min(shared.now + wait);
        let fare = Money { amount: one.owed(shared.now, shared.here.as_ref()), currency: one.bound.currency };
        let name = shared.name_of(one.bound.ride);
        shared.notify(Event::Notice(format!(
            "{name}: the rider ended the ride without signing a bill, and the receipt claims {fare}; your next \
             offer goes out in at most {} s, or as soon as you offer rides again",
            wait.as_millis() / 1_000
        )));
    }

    // ---- carrying out transitions ----

    /// Applies an event to the lane of `key` and does what it asks for.
    pub(super) fn apply(
        &mut self,
        shared: &mut Shared,
        to: &mut Responder,
        key: PublicKey,
        event: DriverEvent,
    ) {
        self.apply_with(shared, to, key, event, None, EndingTerms::default());
    }

    /// The same, with a record that belongs into the same transaction, and the terms of an end.
    pub(super) fn apply_with(
        &mut self,
        shared: &mut Shared,
        to: &mut Responder,
        key: PublicKey,
        event: DriverEvent,
        record: Option<Record>,
        terms: EndingTerms,
    ) {
        let Some(lane) = self.lane_of(&key) else { return to.refuse(RejectReason::Unknown) };
        let step = lane.transition(event);
        let mut records: Vec<Record> = record.into_iter().collect();
        for write in &step.writes {
            if let DriverWrite::End { slot, outcome, proof } = *write {
                let slot = SlotRef { key, lane: 0, slot };
                records.extend(self.end_slot(shared, slot, outcome, proof, to.is_asked(), terms));
            }
        }
        if !records.is_empty() {
            shared.persist(records);
        }
        // P5.5: an answer that changes nothing is not answered.
        if !(to.is_answer() && step.writes.is_empty()) {
            self.carry_out(shared, to, key, &step.sends);
        }
    }

    /// Sends the stored statements that a transition asks for.
    pub(super) fn carry_out(
        &self,
        shared: &mut Shared,
        to: &mut Responder,
        key: PublicKey,
        sends: &[DriverSend],
    ) {
        for send in sends {
            let at = |slot: u64| SlotRef { key, lane: 0, slot };
            match *send {
                DriverSend::Accept(slot) => shared.send_last(to, at(slot), Kind::Accept),
                DriverSend::Ack(slot) => shared.send_last(to, at(slot), Kind::Ack),
                DriverSend::Void(slot) => shared.send_last(to, at(slot), Kind::Void),
                DriverSend::NoShow(slot) => shared.send_last(to, at(slot), Kind::NoShow),
                DriverSend::Reject(about, reason) => self.refuse(shared, to, about, reason),
                DriverSend::Counter(_) => {}
                DriverSend::WithdrawOffer => {
                    let delay = shared.jitter(shared.config.timers.withdraw);
                    shared.timers.set(Timer::Withdraw, shared.now + delay);
                }
                DriverSend::Nothing => to.nothing(),
            }
        }
    }

    fn refuse(&self, shared: &mut Shared, to: &mut Responder, about: StatementId, reason: RejectReason) {
        let Some(rider) = to.signer else { return };
        // A rider that asks now has missed the withdrawal. An offer from before a ride or from an
        // ended shift is over for good; a hold may end soon.
        let is_over = reason == RejectReason::Busy && (self.is_firm() || !self.online);
        let retry = if is_over { shared.config.timers.offer_ttl } else { Duration::ZERO };
        let refusal = Refusal { to: rider, about, reason, slot: Some(self.lane.slot), retry };
        shared.reject(to, &self.signer, &refusal);
    }

    /// Ends a slot: signs the VOID, unless both signed the end, and gives the records for one
    /// transaction. `answered`: the end itself goes as the answer to the rider.
    fn end_slot(
        &mut self,
        shared: &mut Shared,
        slot: SlotRef,
        outcome: Outcome,
        proof: Option<StatementId>,
        answered: bool,
        terms: EndingTerms,
    ) -> Vec<Record> {
        let Some(one) = shared.agreements.get(&slot).cloned() else { return Vec::new() };
        let firm = one.firm_at.is_some();
        let release = one.last_statement(Kind::Release, false).map(|stored| stored.id);
        let alone = outcome == Outcome::CompletedUnilateral;
        let is_misstated = terms.reason == EndReason::PlaceMismatch;
        let claims_fare = alone && !is_misstated;
        // After a RELEASE the VOID names that: it shows who ended the ride (P10.5).
        let behind = release.or(one.complete.as_ref().map(|complete| complete.id())).filter(|_| alone);
        let void = (outcome != Outcome::Completed).then(|| {
            let body = Void {
                to: one.counterparty(),
                issued: shared.now,
                accept_id: one.bound.accept,
                agreement_id: firm.then_some(one.bound.agreement),
                lane: 0,
                slot: slot.slot,
                outcome,
                reason: terms.reason,
                fee: if claims_fare { one.owed(shared.now, shared.here.as_ref()) } else { terms.fee },
                ref_id: terms.ref_id.or(proof).or(behind),
                board_secret: one.boarding_secret().filter(|_| alone),
                ext: Extensions::NONE,
            };
            shared.sign(&self.signer, body)
        });
        // Its peer may have gone, so that nobody can blame it.
        let origin = one.asked_from.or_else(|| shared.origin(Some(one.peer())));
        // Both sides of a ride on one machine belong to one person, who tries things out.
        let is_silent = terms.reason == EndReason::Unreachable;
        let is_wasted = is_silent || is_misstated || is_left(&one, outcome, shared.now);
        if !firm || is_wasted && origin != Some(Origin::Loopback) {
            let kept = Duration::between(one.bound.at, shared.now);
            let refused = self.idled.note(shared.now, origin, kept);
            if refused >= TOLD {
                shared.notify(Event::Notice(format!(
                    "riders who share an address have booked this car and left it again, so your node \
                     refuses riders from there for {} min",
                    refused.as_millis().div_ceil(60_000)
                )));
            }
        }
        if let Some(boarded) = one.boarded_at.filter(|_| outcome == Outcome::Completed) {
            self.idled.ridden(origin, Duration::between(boarded, shared.now));
        }
        if outcome == Outcome::HoldLapsed {
            self.note_lapse(shared, &one);
        }
        shared.outbox.done_where(&slot, |kind| !outlives_end(kind));
        let mut records = Vec::new();
        if let Some(void) = &void {
            records.extend(shared.agreements.get_mut(&slot).and_then(|one| one.note(void, true)));
            // P5.5: only a firm rider needs to be told. Another rider, or one that has signed an
            // end itself, repeats its own statement until this VOID answers it.
            if firm && release.is_none() && !answered {
                records.extend(shared.queue(slot, Kind::Void, void.id(), void.bytes(), shared.now));
            }
        }
        records.push(shared.close(slot, outcome, proof));
        if alone && release.is_some() {
            self.left_in_the_car(shared, &one);
        } else if claims_fare || outcome == Outcome::Completed {
            self.brought(shared, one.boarded_at, one.destination());
        }
        if one.boarded_at.is_some() {
            self.wishes.end_wait();
        } else if firm {
            self.skip_booking(shared, Duration::between(one.bound.at, shared.now));
        }
        if self.key == slot.key {
            self.slot_opened(shared, firm);
        }
        records
    }
}

/// Whether a rider has left this car, or has not come to it, although it was not late.
fn is_left(one: &Agreement, outcome: Outcome, now: Timestamp) -> bool {
    let is_late = one.arrived_at.is_none() && now > one.accept.body().pickup_by;
    outcome != Outcome::DriverCancelled && !one.is_boarded() && !is_late
}
