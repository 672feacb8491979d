//! Changes the state of the driver's slots (P6): the table in `handshake` decides, and this module signs,
//! stores and sends what it asks for.

use hailmesh_types::{Amount, Duration, PublicKey, StatementId, Timestamp};
use hailmesh_wire::{EndReason, Extensions, Fault, Kind, Outcome, RejectReason, Release, Void};

use super::Driver;
use super::hold_budget::{Waste, WastedHold};
use crate::codes::Notice;
use crate::context::Context;
use crate::handshake::{DriverEvent, DriverSend, DriverWrite};
use crate::input::Origin;
use crate::journal::{Record, SlotRef};
use crate::matching::desk_pickup_at;
use crate::peers::frames::Rejection;
use crate::peers::{Peers, Responder};
use crate::ride::agreement::decoded;
use crate::ride::ending::EndingTerms;
use crate::ride::outbox::outlives_end;
use crate::ride::{Agreement, MarketMut, OffersMut, Rides, RidesMut};
use crate::seeded_bug::ServiceBug;
use crate::signing::Signing;
use crate::timers::Timer;

/// The user is told that its node refuses an address if the refusal lasts at least this long.
const REFUSAL_NOTICE_MIN: Duration = Duration::from_mins(1);
/// How much of the time with another passenger on board counts against a rider who leaves the car.
const COUNTED_OCCUPIED_TIME_MAX: Duration = Duration::from_mins(2);

impl Driver {
    /// Applies an event to the lane of `key` and does what it asks for.
    pub(super) fn apply(
        &mut self,
        shared: &mut MarketMut<'_>,
        to: &mut Responder,
        key: PublicKey,
        event: DriverEvent,
    ) {
        self.apply_with(shared, to, key, event, None, EndingTerms::default());
    }

    /// Applies an event to a lane, with a record for the same transaction and the terms of an end.
    pub(super) fn apply_with(
        &mut self,
        shared: &mut MarketMut<'_>,
        to: &mut Responder,
        key: PublicKey,
        event: DriverEvent,
        record: Option<Record>,
        terms: EndingTerms,
    ) {
        // P8.19: without the secret, a claim has the outcome that needs no proof of a meeting.
        let is_unconfirmed = || {
            shared
                .rides
                .agreement(&self.slot_ref(self.chain.lane.slot))
                .is_some_and(Agreement::drives_without_secret)
        };
        let event = if matches!(event, DriverEvent::EndAlone) && is_unconfirmed() {
            DriverEvent::NoShow
        } else {
            event
        };
        let Some(chain) = self.chain_of(&key) else {
            return to.refuse(RejectReason::Unknown, Fault::new("P5.6", "to"));
        };
        let step = chain.transition(event);
        let mut records: Vec<Record> = record.into_iter().collect();
        for write in &step.writes {
            if let DriverWrite::End { slot, outcome, proof } = *write {
                let slot = SlotRef { key, lane: 0, slot };
                records.extend(self.end_slot(shared, slot, outcome, proof, to.is_asked(), terms));
            }
        }
        if !records.is_empty() {
            shared.context.persist(records);
        }
        // P5.5: an answer that changes nothing is not answered.
        if !(to.is_answer() && step.writes.is_empty()) {
            self.carry_out(&mut shared.rides_mut(), to, key, &step.sends);
        }
    }

    /// Sends the stored statements that a transition asks for.
    pub(super) fn carry_out(
        &self,
        shared: &mut RidesMut<'_>,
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
                DriverSend::Reject(about, reason) => {
                    self.refuse(shared.context, shared.signing, shared.peers, to, about, reason)
                }
                DriverSend::Counter(_) => {}
                DriverSend::WithdrawOffer => {
                    let delay = shared.context.jitter(shared.context.config().timers.withdraw);
                    shared.context.set_timer(Timer::Withdraw, shared.context.now() + delay);
                }
                DriverSend::Nothing => to.nothing(),
            }
        }
    }

    pub(super) fn refuse(
        &self,
        context: &mut Context,
        signing: &Signing,
        peers: &mut Peers,
        to: &mut Responder,
        about: StatementId,
        reason: RejectReason,
    ) {
        let Some(rider) = to.signer else { return };
        // A rider that asks now has missed the withdrawal. An offer from before a ride or from an
        // ended shift is over for good; a hold may end soon.
        let is_over = reason == RejectReason::Busy && (self.is_taken() || !self.online);
        let retry = if is_over { context.config().timers.offer_ttl } else { Duration::ZERO };
        let refusal = Rejection { to: rider, about, reason, slot: Some(self.chain.lane.slot), retry };
        peers.reject(to, &self.shift.signer, &refusal, context, signing);
    }

    /// Ends a slot: signs the VOID, unless both signed the end, and gives the records for one
    /// transaction. `answered`: the end itself goes as the answer to the rider.
    fn end_slot(
        &mut self,
        shared: &mut MarketMut<'_>,
        slot: SlotRef,
        outcome: Outcome,
        proof: Option<StatementId>,
        answered: bool,
        terms: EndingTerms,
    ) -> Vec<Record> {
        let Some(agreement) = shared.rides.agreement(&slot).cloned() else { return Vec::new() };
        let firm = agreement.firm_at.is_some();
        let release = agreement.last_statement(Kind::Release, false).map(|stored| stored.id);
        // P35.7: a rider who has left the car may have taken its yes back, in a note that is still on its way.
        let is_on_riders_word = firm && agreement.is_confirmed() && agreement.cancellation().is_none()
            || ServiceBug::ClaimsOnTakenBackWord.is_active() && agreement.riders_word.is_some();
        let is_on_word = (agreement.drives_without_secret() || is_on_riders_word)
            && matches!(outcome, Outcome::NoShowClaimed | Outcome::RiderReleased);
        let is_wrong_passenger = is_on_word && agreement.is_denied();
        let is_unconfirmed = is_on_word && !is_wrong_passenger;
        let has_crossed = (agreement.is_in_progress() || is_on_word) && agreement.cancellation().is_some();
        let alone = outcome == Outcome::CompletedUnilateral || is_unconfirmed;
        let is_misstated = terms.reason == EndReason::PlaceMismatch;
        let claims_fare = alone && !is_misstated;
        // After a RELEASE the VOID names that: it shows who ended the ride (P10.5).
        let behind = release.or(agreement.complete.as_ref().map(|complete| complete.id())).filter(|_| alone);
        let void = (outcome != Outcome::Completed).then(|| {
            let body = Void {
                to: agreement.counterparty(),
                issued: shared.context.now(),
                accept_id: agreement.bound.accept,
                agreement_id: firm.then_some(agreement.bound.agreement),
                lane: 0,
                slot: slot.slot,
                outcome,
                reason: if is_unconfirmed && claims_fare {
                    EndReason::UNCONFIRMED_RIDE
                } else {
                    terms.reason
                },
                fee: if claims_fare {
                    agreement.fare_to_claim(shared.context.now(), shared.whereabouts.here().as_ref())
                } else {
                    terms.fee
                },
                ref_id: terms.ref_id.or(proof).or(behind),
                board_secret: agreement.boarding_secret().filter(|_| alone),
                ext: Extensions::of_handover(terms.handover),
            };
            shared.signing.sign(&self.shift.signer, body)
        });
        // The rider's peer may have disconnected to avoid blame.
        let origin = agreement.asked_from.or_else(|| shared.peers.origin(Some(agreement.peer())));
        // Both sides of a ride on one machine belong to one person, who tries things out.
        let is_silent = terms.reason == EndReason::Unreachable;
        let is_wasted = is_silent || is_misstated || is_left(&agreement, outcome, shared.context.now());
        // A desk's address does not answer for its callers (P31.8).
        let is_desk = desk_pickup_at(agreement.request.body()).is_some();
        let is_exempt = is_desk || shared.context.is_customer(Some(agreement.peer()));
        if !is_exempt && (!firm || is_wasted && origin != Some(Origin::Loopback)) {
            let kept = kept_time(shared.context, shared.rides, &agreement);
            let waste = match outcome {
                Outcome::HoldLapsed => Waste::Lapsed,
                _ if !firm => Waste::NotChosen,
                _ if is_silent => Waste::Vanished,
                _ if is_left_by_node(&agreement) => Waste::Changed,
                _ => Waste::Cancelled,
            };
            let hold = WastedHold { slot, from: origin, peer: agreement.peer(), kept, waste };
            let refused = self.abuse.hold_budget.note(
                shared.context.now(),
                hold,
                shared.peers.round_trips(2, shared.context),
            );
            if refused >= REFUSAL_NOTICE_MIN {
                shared.context.tell(Notice::RidersRefused { time_ms: refused });
            }
        }
        if let Some(boarded) = agreement.boarded_at.filter(|_| outcome == Outcome::Completed) {
            self.abuse.hold_budget.ridden(origin, Duration::between(boarded, shared.context.now()));
        }
        if outcome == Outcome::HoldLapsed {
            self.abuse.note_lapse(shared.context, shared.offers, &agreement);
        }
        shared.rides.drop_rows(&slot, |kind| !outlives_end(kind), shared.context);
        let mut records = Vec::new();
        if let Some(void) = &void {
            records
                .extend(shared.rides.agreement_mut(&slot).and_then(|agreement| agreement.note(void, true)));
            // P5.5: only a firm rider needs to be told. Another rider, or one that has signed an
            // end itself, repeats its own statement until this VOID answers it, unless it was deferred.
            if firm && (release.is_none() || has_crossed) && !answered {
                let now = shared.context.now();
                records.extend(shared.rides_mut().queue(slot, Kind::Void, void.id(), void.bytes(), now));
            }
        }
        records.push(shared.close(slot, outcome, proof));
        if shared.rides.agreement(&slot).is_some_and(Agreement::lacks_sum) {
            shared.context.tell(Notice::SumMissing { ride: shared.rides.name_of(agreement.bound.ride) });
        }
        let owed = shared.rides.agreement(&slot).and_then(|ended| Some(ended.account().owed?.total.amount));
        if is_wrong_passenger {
            self.hold_back_requests(&mut shared.offers_mut(), agreement.bound.ride);
            shared.context.tell(Notice::WrongPassenger { ride: shared.rides.name_of(agreement.bound.ride) });
        } else if alone && release.is_some() && !has_crossed && owed < Some(agreement.fare()) {
            self.left_in_the_car(&mut shared.offers_mut(), &agreement);
        } else if claims_fare || outcome == Outcome::Completed {
            self.move_with_ride(shared, agreement.boarded_at, agreement.destination());
            if self.decides()
                && let Some((position, destination)) = self.position.as_mut().zip(agreement.destination())
            {
                position.show_drop_off(destination);
            }
        }
        if self.shift.key == slot.key {
            self.slot_opened(&mut shared.offers_mut(), firm);
        }
        records
    }

    /// The rider has ended a ride after boarding and may still sit in the car. So the next offer waits
    /// until the ride would have ended, but no longer than the driver waits for a signature.
    fn left_in_the_car(&mut self, shared: &mut OffersMut<'_>, agreement: &Agreement) {
        self.withdraw(shared);
        self.denied_ride = None;
        let wait = shared.context.config().timers.cosign;
        shared.rides.set_occupied_until(
            agreement
                .boarded_at
                .map_or(shared.context.now(), |at| at + agreement.ride_time())
                .min(shared.context.now() + wait),
        );
        let sum = agreement
            .money(agreement.fare_to_claim(shared.context.now(), shared.whereabouts.here().as_ref()));
        if sum.amount > Amount::ZERO {
            let ride = shared.rides.name_of(agreement.bound.ride);
            shared.context.tell(Notice::EndedUnsigned { ride, sum, time_ms: wait });
        }
    }
}

/// For how long a rider has kept the car from others (P20.2).
fn kept_time(context: &Context, rides: &Rides, agreement: &Agreement) -> Duration {
    let freed =
        rides.ride_before(agreement).map(|before| before.ended.map_or(context.now(), |ended| ended.at));
    let occupied = Duration::between(agreement.bound.at, freed.unwrap_or(agreement.bound.at));
    Duration::between(agreement.bound.at, context.now())
        .saturating_sub(occupied.saturating_sub(COUNTED_OCCUPIED_TIME_MAX))
}

/// Whether a rider has left this car, or has not come to it, although it was not late.
fn is_left(agreement: &Agreement, outcome: Outcome, now: Timestamp) -> bool {
    let is_late =
        agreement.arrived_at.is_none() && (agreement.was_late || now > agreement.accept.body().pickup_by);
    outcome != Outcome::DriverCancelled && !agreement.is_in_progress() && !is_late
}

/// Whether the rider's node has left a ride without its user, as for a nearer car or a lost ACK.
fn is_left_by_node(agreement: &Agreement) -> bool {
    let release = agreement.last_statement(Kind::Release, false).and_then(decoded::<Release>);
    release.is_some_and(|release| release.body().reason != EndReason::User)
}
