//! Changes the state of the rider's slots for one ride (P7): the table in `handshake` decides, and this module
//! signs, stores and sends what it asks for.

use hailmesh_types::{Duration, PublicKey, StatementId};
use hailmesh_wire::{Cosign, EndReason, Extensions, Frame, Kind, Outcome, Release, RideState, Void};

use super::Rider;
use super::conduct::REFUSAL_BACKOFF;
use crate::codes::{Notice, Reason};
use crate::context::Context;
use crate::handshake::{RiderEvent, RiderSend, RiderWrite};
use crate::journal::{Record, RideId, SlotRef};
use crate::peers::{About, Peers, Responder};
use crate::ride::boarding::Boarding;
use crate::ride::ending::EndingTerms;
use crate::ride::outbox::outlives_end;
use crate::ride::{Agreement, MarketMut, OffersMut, RidesMut};
use crate::shared::Shared;

/// For so long after the latest pickup, a rider whose driver cancels still waits for a car. One that reads of it in the
/// evening does not.
const SEARCH_AGAIN_PERIOD: Duration = Duration::from_mins(30);

impl Rider {
    /// Applies an event to the chain of a slot and does what it asks for.
    pub(super) fn apply(
        &mut self,
        shared: &mut Shared,
        to: &mut Responder,
        slot: SlotRef,
        event: RiderEvent,
        record: Option<Record>,
        terms: EndingTerms,
    ) {
        // Mail may come after the key is erased.
        let Some(chain) = self.chains.get_mut(&slot.key) else { return shared.context.persist(record) };
        let was_firm = shared.rides.agreement(&slot).is_some_and(|agreement| agreement.firm_at.is_some());
        let step = chain.chain.transition(event);
        let mut records: Vec<Record> = record.into_iter().collect();
        let mut ended = None;
        for write in &step.writes {
            if let RiderWrite::End { slot: number, outcome } = *write {
                let slot = SlotRef { slot: number, ..slot };
                records.extend(self.end_slot(&mut shared.market_mut(), slot, outcome, to.is_asked(), terms));
                ended = Some((slot, outcome));
            }
        }
        if !records.is_empty() {
            shared.context.persist(records);
        }
        // P5.5: without a change, the stored end would be answered by the other side's
        // stored end, and that by ours, for ever.
        if !(to.is_answer() && step.writes.is_empty()) {
            self.carry_out(&mut shared.offers_mut(), to, slot, &step.sends);
        }
        if let Some((slot, outcome)) = ended {
            self.after_end(shared, slot, outcome, was_firm, terms.reason);
            shared.rides_mut().agree_to_lower_sum(slot);
        }
    }

    pub(super) fn end_slot(
        &self,
        shared: &mut MarketMut<'_>,
        slot: SlotRef,
        outcome: Outcome,
        answered: bool,
        terms: EndingTerms,
    ) -> Vec<Record> {
        let Some(chain) = self.chains.get(&slot.key) else { return Vec::new() };
        let Some(agreement) = shared.rides.agreement(&slot) else { return Vec::new() };
        let (to, issued) = (agreement.counterparty(), shared.context.now());
        let (kind, id, bytes) = match (outcome, agreement.complete.as_ref()) {
            (Outcome::Completed, Some(complete)) => {
                let body = Cosign {
                    to,
                    issued,
                    agreement_id: agreement.bound.agreement,
                    accept_id: agreement.bound.accept,
                    complete_id: complete.id(),
                    slot: slot.slot,
                    total: complete.body().total,
                    ext: Extensions::NONE,
                };
                let cosign = shared.signing.sign(&chain.signer, body);
                (Kind::Cosign, cosign.id(), cosign.bytes().clone())
            }
            _ => {
                let body = Release {
                    to,
                    issued,
                    accept_id: agreement.bound.accept,
                    agreement_id: Some(agreement.bound.agreement),
                    slot: Some(slot.slot),
                    outcome,
                    reason: terms.reason,
                    fee: terms.fee,
                    ref_id: terms.ref_id,
                    ext: Extensions::NONE,
                };
                let release = shared.signing.sign(&chain.signer, body);
                (Kind::Release, release.id(), release.bytes().clone())
            }
        };
        shared.rides.drop_rows(&slot, |kind| !outlives_end(kind), shared.context);
        let mut records = Vec::new();
        records.extend(
            shared
                .rides
                .agreement_mut(&slot)
                .and_then(|agreement| agreement.note_bytes(kind, id, true, &bytes)),
        );
        // Also when it goes as an answer: one that is lost with this process could not be
        // asked for again, since a rider that comes back has another transport identity.
        let due = if answered { issued + shared.context.config().timers.outbox } else { issued };
        records.extend(shared.rides_mut().queue(slot, kind, id, &bytes, due));
        records.push(shared.close(slot, outcome, None));
        records
    }

    /// Sends the stored statements that a transition asks for.
    pub(super) fn carry_out(
        &mut self,
        shared: &mut OffersMut<'_>,
        to: &mut Responder,
        slot: SlotRef,
        sends: &[RiderSend],
    ) {
        for send in sends {
            let at = |number: u64| SlotRef { slot: number, ..slot };
            match *send {
                RiderSend::Confirm(number) => shared.rides_mut().send_last(to, at(number), Kind::Confirm),
                RiderSend::End(number) => {
                    let own_end = shared.rides.agreement(&at(number)).and_then(Agreement::own_end);
                    if let Some(id) = own_end.map(|stored| stored.id) {
                        shared.rides_mut().send_stored(to, at(number), id);
                    }
                }
                RiderSend::NoShow(number) => shared.rides_mut().send_last(to, at(number), Kind::NoShow),
                RiderSend::Dispute(number) => shared.rides_mut().send_last(to, at(number), Kind::Dispute),
                RiderSend::NotChosen(accept, driver) => {
                    self.turn_down(&mut shared.rides_mut(), to, slot, accept, driver)
                }
                RiderSend::WithdrawOffer => self
                    .ride_of_key(&slot.key)
                    .into_iter()
                    .for_each(|ride| self.withdraw(shared.context, shared.signing, shared.offers, ride)),
                RiderSend::Nothing => to.nothing(),
            }
        }
    }

    /// Declines an ACCEPT (P7.3, P7.7). The rider stores nothing: it declines a repeated ACCEPT
    /// again.
    fn turn_down(
        &mut self,
        shared: &mut RidesMut<'_>,
        to: &mut Responder,
        slot: SlotRef,
        accept: StatementId,
        driver: PublicKey,
    ) {
        let Some(chain) = self.chains.get(&slot.key) else { return };
        if !self.unasked.take(shared.context.config().limits.unasked_releases, shared.context.now()) {
            return;
        }
        let body = Release {
            to: driver,
            issued: shared.context.now(),
            accept_id: accept,
            agreement_id: None,
            slot: None,
            outcome: Outcome::NotChosen,
            reason: EndReason::User,
            fee: hailmesh_types::Amount::ZERO,
            ref_id: None,
            ext: Extensions::NONE,
        };
        let release = shared.signing.sign(&chain.signer, body);
        let addrs = shared.offers.book().driver(&driver).map(|booked| booked.offer.body().addrs.clone());
        let frame = Frame::statement(release.bytes());
        shared.peers.send(
            to,
            driver.to_peer_key(),
            addrs.unwrap_or_default(),
            frame,
            About::Once,
            shared.context,
        );
    }

    /// A driver has cancelled a firm ride. Returns whether the search goes on, which it does once for each passenger
    /// (P8.16): the next driver may only want to know where people wait. A car that has replaced another does not count.
    fn note_cancellation(&mut self, context: &mut Context, ride: RideId, driver: PublicKey) -> bool {
        let is_first = self.experience.standings.left(context.now(), driver);
        if self.searches.get(&ride).is_some_and(|search| search.stage.left_car().is_some()) {
            return true;
        }
        if let Some(search) = self.searches.get_mut(&ride).filter(|search| search.order.is_parallel) {
            return !std::mem::replace(&mut search.was_left, true);
        }
        if self.experience.standings.leavers(context.now()) == 2 {
            context.tell(Notice::CancelledTwice);
        }
        is_first
    }

    /// After its slot has ended, the ride is over, or the rider searches again.
    fn after_end(
        &mut self,
        shared: &mut Shared,
        slot: SlotRef,
        outcome: Outcome,
        was_firm: bool,
        why: EndReason,
    ) {
        let Some(agreement) = shared.rides.agreement(&slot) else { return };
        let (ride, driver) = (agreement.bound.ride, agreement.counterparty());
        // A rider who gets out early still owes a fixed fare, so the node signs the bill, and says so.
        let on_board = agreement.boarded_at.map(|at| Duration::between(at, shared.context.now()));
        let on_board =
            on_board.filter(|_| agreement.unwitnessed_boarding().is_none() && !agreement.is_by_taximeter());
        let early = on_board.filter(|span| outcome == Outcome::Completed && agreement.is_early(*span));
        let is_completed = agreement.state_by_boarding() == Some(RideState::Completed);
        let theirs =
            if is_completed { Some(Outcome::CompletedUnilateral) } else { shared.rides.drivers_end(&slot) };
        let is_current = shared.context.now() < agreement.accept.body().pickup_by + SEARCH_AGAIN_PERIOD;
        // P7.25: a false nearer car may name any outcome.
        let is_nearer_car = self.searches.get(&ride).is_some_and(|search| search.stage.left_car().is_some());
        let is_cancellation = theirs == Some(Outcome::DriverCancelled)
            || is_nearer_car && agreement.is_rider_stranded(shared.context.now());
        let was_away = is_ended_by_own_absence(&shared.peers, agreement);
        let was_left = was_firm
            && agreement.boarding() != Boarding::Proven
            && is_current
            && outcome == Outcome::CounterpartyVoid
            && is_cancellation
            && (was_away || self.note_cancellation(&mut shared.context, ride, driver));
        if let Some(search) = self.searches.get_mut(&ride).filter(|_| was_left || is_nearer_car) {
            search.deadline = shared.context.now() + search.order.patience;
        }
        if let Some((search, handed)) = self.searches.get_mut(&ride).zip(agreement.handed_to()) {
            search.follow_handover(handed, shared.context.now());
        }
        let was_alone = was_firm && outcome == Outcome::RiderCancelled && why == EndReason::Unreachable;
        if outcome == Outcome::NoAck || was_alone {
            self.experience.standings.stayed_silent(shared.context.now(), driver, REFUSAL_BACKOFF);
            if let (Some(search), Some(booked)) =
                (self.searches.get_mut(&ride), shared.offers.book().driver(&driver))
            {
                search.note_silent(booked, true);
            }
        }
        let was_other = outcome == Outcome::RiderCancelled && why == EndReason::VehicleMismatch;
        let reason = match outcome {
            Outcome::RiderCancelled if was_other => Some(Reason::OtherVehicle),
            Outcome::RiderCancelled if was_alone => Some(Reason::DriverSilent),
            Outcome::RiderCancelled if why == EndReason::WRONG_PASSENGER => Some(Reason::NotAboard),
            Outcome::NoAck => Some(Reason::NoAck),
            Outcome::CounterpartyVoid => theirs.map(|theirs| match theirs {
                Outcome::HoldLapsed => Reason::HoldLapsed,
                Outcome::DriverCancelled => Reason::DriverCancelled,
                Outcome::NoShowClaimed => Reason::NoShowClaimed,
                Outcome::CompletedUnilateral => Reason::DriverEndedAlone,
                _ => Reason::DriverEnded,
            }),
            _ => None,
        };
        let again = matches!(outcome, Outcome::NoAck | Outcome::CounterpartyVoid) && !was_firm;
        let is_silence =
            outcome == Outcome::NoAck || was_alone || was_away || theirs == Some(Outcome::HoldLapsed);
        if (again || was_alone || was_left || was_other)
            && self.search_again(&mut shared.market_mut(), ride, driver, is_silence)
        {
            shared.rides.set_ride(ride, RideState::Requested, reason, &mut shared.context);
            if is_silence && shared.peers.presence().grace_until(shared.context.now()).is_some() {
                self.on_reconnected(shared);
            }
            return;
        }
        let shown = shared.rides.shown(&slot, outcome);
        // The view of a cancelled ride already says who cancelled, see `RideView::cancelled_by`.
        let reason = reason.filter(|_| shown != RideState::Cancelled || outcome == Outcome::RiderCancelled);
        self.drop_search(shared, ride);
        shared.rides.set_ride(ride, shown, reason, &mut shared.context);
        if let Some(span) = early {
            shared.context.tell(Notice::CompletedEarly { ride: shared.rides.name_of(ride), time_ms: span });
        }
    }
}

/// Whether the driver's node has given up waiting for the pickup (P8.15), and this node knows that it was itself
/// stopped or cut off. Such a cancellation counts against no driver (P8.17).
fn is_ended_by_own_absence(peers: &Peers, agreement: &Agreement) -> bool {
    let has_been_away = peers.presence().online_since().is_none_or(|since| since > agreement.bound.at);
    let blames_silence =
        |void: &Void| void.outcome == Outcome::DriverCancelled && void.reason == EndReason::Unreachable;
    has_been_away && agreement.void().is_some_and(|void| blames_silence(void.body()))
}
