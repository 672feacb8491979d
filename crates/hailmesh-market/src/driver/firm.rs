//! The rider's statements from HELD to FIRM and to the end, on the driver's side (P6.6 to P6.19).

use hailmesh_types::Duration;
use hailmesh_wire::{
    Ack, Confirm, Cosign, Extensions, Fault, Kind, RejectReason, Release, RideState, Verified,
};

use super::Driver;
use crate::codes::{Notice, Reason};
use crate::handshake::{DriverEvent, DriverWrite};
use crate::journal::{Record, SlotRef};
use crate::peers::{About, Responder};
use crate::ride::ending::EndingTerms;
use crate::ride::{Agreement, MarketMut, OffersMut};
use crate::timers::Timer;
use crate::update::Update;

/// How long after its ACK a driver asks where to come. By then the rider is firm, too.
const PICKUP_QUERY_DELAY: Duration = Duration::from_millis(300);

impl Agreement {
    /// P8.22: whether the rider's cancellation has crossed the boarding, so that the ride runs on to its bill.
    fn defers_release(&self) -> bool {
        let has_passenger =
            self.is_firm() && self.is_in_progress() && !(self.runs_on_word() && self.is_denied());
        has_passenger && self.complete.is_none() && self.cancellation().is_some()
    }
}

impl Driver {
    /// P6.10: the rider has not confirmed in time.
    pub(super) fn on_hold_ended(&mut self, shared: &mut MarketMut<'_>, slot: SlotRef) {
        if self.slot_ref(self.chain.lane.slot) == slot {
            self.apply(shared, &mut Responder::none(), slot.key, DriverEvent::HoldEnded);
        }
    }

    /// Handles a rider's CONFIRM (P6.6 to P6.9).
    pub(crate) fn on_confirm(
        &mut self,
        shared: &mut OffersMut<'_>,
        to: &mut Responder,
        confirm: &Verified<Confirm>,
    ) {
        let body = confirm.body();
        let (rider, key) = (*confirm.signer(), body.to);
        let slot = shared.rides.slot_by_accept(&body.accept_id);
        let agreement = slot.and_then(|slot| shared.rides.agreement(&slot));
        let fault =
            agreement.map_or(Some(Fault::new("P6.6", "accept_id")), |agreement| fault_of(body, agreement));
        let sound = fault.is_none();
        let is_of_other_rider = agreement.is_some_and(|agreement| agreement.counterparty() != rider);
        if let Some(fault) = fault.or(is_of_other_rider.then_some(Fault::new("P6.6", "signer"))) {
            to.note_fault(fault);
        }
        let ours = slot.filter(|_| agreement.is_some_and(|agreement| agreement.counterparty() == rider));
        if agreement.is_some_and(|held| ours.is_some() && sound && self.defers_confirm(to, held, confirm)) {
            return;
        }
        let Some(chain) = self.chain_of(&key) else {
            return to.refuse(RejectReason::Unknown, Fault::new("P5.6", "to"));
        };
        let event = DriverEvent::Confirm { confirm: confirm.id(), accept: body.accept_id, rider, sound };
        let step = chain.transition(event);
        let witnessed =
            shared.offers.witness().observe_confirm(shared.context.now(), confirm, ours.is_some());
        shared.offers.accuse(witnessed, shared.context, shared.signing);
        if let Some(slot) = ours {
            shared.rides_mut().follow_peer(slot, to.peer);
            self.abuse.note_answer(shared.context.now(), slot);
            match step.writes.as_slice() {
                [DriverWrite::Firm { .. }] => self.become_firm(shared, slot, confirm),
                [DriverWrite::Contradiction { .. }] => {
                    let record = shared.rides.note_theirs(slot, confirm, shared.context);
                    shared.context.persist(record);
                }
                _ => {}
            }
        }
        self.carry_out(&mut shared.rides_mut(), to, key, &step.sends);
        if self.is_taken() {
            self.refuse_pending(&mut shared.rides_mut(), &Reason::NoLongerFree);
        }
    }

    /// P6.6, W2: CONFIRM is in, ACK goes out.
    fn become_firm(&mut self, shared: &mut OffersMut<'_>, slot: SlotRef, confirm: &Verified<Confirm>) {
        let now = shared.context.now();
        let Some(agreement) = shared.rides.agreement(&slot) else { return };
        let body = Ack {
            to: agreement.counterparty(),
            issued: now,
            agreement_id: agreement.bound.agreement,
            confirm_id: confirm.id(),
            lane: 0,
            slot: slot.slot,
            ext: Extensions::NONE,
        };
        let ack = shared.signing.sign(&self.shift.signer, body);
        let ride = agreement.bound.ride;
        shared.rides.drop_rows(&slot, |kind| kind == Kind::Accept, shared.context);
        let mut records = vec![Record::Firm { slot, at: now }];
        if let Some(agreement) = shared.rides.agreement_mut(&slot) {
            agreement.heard = now;
            agreement.phase = RideState::Firm;
            agreement.firm_at = Some(now);
            agreement.confirm = Some(confirm.clone());
            records.extend(agreement.note(confirm, false));
            records.extend(agreement.note(&ack, true));
        }
        let retry = now + shared.context.config().timers.outbox;
        records.extend(shared.rides_mut().queue(slot, Kind::Ack, ack.id(), ack.bytes(), retry));
        shared.context.persist(records);
        shared.context.clear_timer(Timer::Hold(slot));
        shared.context.set_timer(Timer::Status(slot), now + PICKUP_QUERY_DELAY);
        shared.rides_mut().begin_sharing();
        self.requests.invites.clear();
        self.requests.expected = None;
        self.expect_end(shared.context, shared.peers, shared.offers, shared.rides, slot);
        shared.rides.set_ride(ride, RideState::Firm, None, shared.context);
    }

    pub(crate) fn on_release(
        &mut self,
        shared: &mut MarketMut<'_>,
        to: &mut Responder,
        release: &Verified<Release>,
    ) {
        let body = release.body();
        let rider = *release.signer();
        let event = DriverEvent::Release { release: release.id(), accept: body.accept_id, rider };
        let slot = shared.rides.slot_by_accept(&body.accept_id);
        let ours = slot.filter(|slot| {
            shared.rides.agreement(slot).is_some_and(|agreement| agreement.counterparty() == rider)
        });
        if ours.is_none() {
            to.note_fault(Fault::new("P6.11", "accept_id"));
        }
        let record = ours.and_then(|slot| {
            shared.rides_mut().follow_peer(slot, to.peer);
            // The answer to a bill says nothing of the VOID that follows that bill.
            if !matches!(to.about, Some(About::Row(_, Kind::Complete))) {
                shared.rides.note_delivered_where(&slot, |kind| kind == Kind::Void, shared.context);
            }
            let record = shared.rides.note_theirs(slot, release, shared.context);
            let contradiction = shared.offers.witness().observe_release(shared.context.now(), release);
            shared.offers.accuse(contradiction, shared.context, shared.signing);
            record
        });
        if let Some(agreement) =
            ours.and_then(|slot| shared.rides.agreement(&slot)).filter(|agreement| agreement.defers_release())
        {
            let notice = record
                .as_ref()
                .map(|_| Notice::CancelledAboard { ride: shared.rides.name_of(agreement.bound.ride) });
            shared.context.persist(record);
            notice.into_iter().for_each(|notice| shared.context.tell(notice));
            return to.nothing();
        }
        self.apply_with(shared, to, body.to, event, record, EndingTerms::default());
        if let Some(slot) = ours {
            shared.rides.correct_end(slot, shared.context);
            self.abuse.note_answer(shared.context.now(), slot);
        }
    }

    /// P8.22: ends a ride that has outlasted its rider's RELEASE, once it is billed or its boarding is denied.
    pub(crate) fn apply_deferred_release(&mut self, shared: &mut MarketMut<'_>) {
        let slot = self.current_slot();
        let agreement = shared
            .rides
            .agreement(&slot)
            .filter(|agreement| agreement.is_firm() && !agreement.defers_release());
        if let Some(release) = agreement.and_then(Agreement::cancellation) {
            let accept = release.body().accept_id;
            let event = DriverEvent::Release { release: release.id(), accept, rider: *release.signer() };
            self.apply(shared, &mut Responder::none(), slot.key, event);
        }
    }

    pub(crate) fn on_cosign(
        &mut self,
        shared: &mut MarketMut<'_>,
        to: &mut Responder,
        cosign: &Verified<Cosign>,
    ) {
        let body = cosign.body();
        let slot = shared.rides.slot_by_accept(&body.accept_id);
        let agreement = slot.and_then(|slot| shared.rides.agreement(&slot));
        // P6.17: finds the COMPLETE that the COSIGN names.
        let named = agreement
            .and_then(|agreement| agreement.complete_by_id(&body.complete_id, shared.signing.signatures()));
        let same_total = agreement.is_some_and(|agreement| agreement.bound.agreement == body.agreement_id)
            && named.as_ref().is_some_and(|complete| complete.body().total == body.total);
        let event = DriverEvent::Cosign {
            cosign: cosign.id(),
            accept: body.accept_id,
            complete: body.complete_id,
            rider: *cosign.signer(),
            same_total,
        };
        let ours =
            slot.filter(|_| agreement.is_some_and(|agreement| agreement.counterparty() == *cosign.signer()));
        let is_of_agreement =
            agreement.is_some_and(|agreement| agreement.bound.agreement == body.agreement_id);
        let wrong = [
            (ours.is_none(), "accept_id"),
            (!is_of_agreement, "agreement_id"),
            (named.is_none(), "complete_id"),
            (!same_total, "total"),
        ];
        if let Some((_, field)) = wrong.into_iter().find(|(is_wrong, _)| *is_wrong) {
            to.note_fault(Fault::new("P6.17", field));
        }
        let was_on_word = agreement.is_some_and(Agreement::drives_without_secret);
        if ours.is_some() {
            let witnessed = shared.offers.witness().observe_cosign(shared.context.now(), cosign);
            shared.offers.accuse(witnessed, shared.context, shared.signing);
        }
        let record = ours.filter(|_| same_total).and_then(|slot| {
            shared.rides_mut().follow_peer(slot, to.peer);
            shared.rides.note_delivered_where(&slot, |kind| kind == Kind::Void, shared.context);
            // The first COSIGN settles the fare: a later one for another COMPLETE changes nothing.
            let open = shared
                .rides
                .agreement_mut(&slot)
                .filter(|agreement| agreement.count_heard(Kind::Cosign) == 0);
            if let (Some(agreement), Some(named)) = (open, named) {
                agreement.complete = Some(named);
            }
            shared.rides.note_theirs(slot, cosign, shared.context)
        });
        // P6.19: a COSIGN after the end changes no state, only what the user sees.
        let ended =
            ours.and_then(|slot| shared.rides.agreement(&slot)).filter(|agreement| agreement.ended.is_some());
        let settled = ended.filter(|_| record.is_some()).map(|agreement| agreement.bound.ride);
        if let Some(slot) = ours.filter(|_| same_total && was_on_word) {
            self.confirm_boarding(shared, slot);
        }
        self.apply_with(shared, to, body.to, event, record, EndingTerms::default());
        if let Some(ride) = settled {
            shared.context.tell(Update::Seen { ride });
        }
    }
}

/// P6.6: what in a CONFIRM does not fit its agreement.
fn fault_of(confirm: &Confirm, agreement: &Agreement) -> Option<Fault> {
    let request = agreement.request.body();
    if confirm.agreement_id != agreement.bound.agreement {
        Some(Fault::new("P6.6", "agreement_id"))
    } else if confirm.drop_commit.is_some() != request.drop_cell.is_some() {
        Some(Fault::new("P4.7", "drop_commit"))
    } else if confirm.slot != request.rider_slot {
        Some(Fault::new("P6.6", "slot"))
    } else {
        confirm.prev.check_rider(confirm.slot).err().as_ref().map(Fault::from)
    }
}
