//! STATUS: what each side knows of an agreement, and what it lacks (P8.8).

use std::sync::Arc;

use hailmesh_types::{Duration, Role, StatementId, Timestamp};
use hailmesh_wire::{
    Attachment, Extensions, Fault, Frame, Kind, RejectReason, RideState, Status, StatusEntry, Verified,
};

use super::agreement::Agreement;
use super::{Rides, RidesMut, RidesView};
use crate::book::BookedDriver;
use crate::codes::Notice;
use crate::context::Context;
use crate::journal::SlotRef;
use crate::matching::TimeExtension;
use crate::output::Output;
use crate::peers::{About, Responder};
use crate::timers::Timer;

/// Statements that one STATUS brings along (P8.8).
const ATTACHED_MAX: usize = 4;
/// How often a driver asks where to come: as often as the rider's node answers (P20).
const PICKUP_QUERY_INTERVAL: Duration = Duration::from_secs(2);

impl Agreement {
    /// The extensions of this side's STATUS.
    fn status_extensions(&self) -> Extensions {
        let is_coming = self.role() == Role::Driver && self.awaits_car();
        TimeExtension::Standstill
            .append(Extensions::NONE, self.motion.standstill_to_tell().filter(|_| is_coming))
    }

    pub(crate) fn status_entry(&self) -> Option<StatusEntry> {
        let own_last = self.own_statements().next_back()?.id;
        let heard_last = self.last_heard().map(|stored| stored.id);
        // A trip that has begun on the rider's word must not come back to the rider as the driver's word (P35.7).
        let state = if self.drives_without_secret() && self.is_confirmed() {
            RideState::Arrived
        } else {
            self.state()
        };
        Some(StatusEntry { agreement_id: self.bound.agreement, state, own_last, heard_last })
    }
}

impl Rides {
    /// The other side has answered this statement.
    pub(crate) fn note_sign_of_life(&mut self, id: &StatementId, context: &Context) {
        let now = context.now();
        if let Some(agreement) =
            self.agreements.values_mut().find(|agreement| agreement.ended.is_none() && agreement.knows(id))
        {
            agreement.heard = now;
        }
    }

    /// The other side has taken a position of this ride.
    pub(crate) fn note_position_taken(&mut self, slot: SlotRef, context: &Context) {
        if let Some(agreement) = self.agreements.get_mut(&slot).filter(|agreement| agreement.is_firm()) {
            agreement.heard = context.now();
        }
    }

    /// Takes from the outbox what the other side has, and sends again what it lacks.
    fn take_status(
        &mut self,
        slot: SlotRef,
        entry: &StatusEntry,
        status: &Verified<Status>,
        attached: &mut Vec<Vec<u8>>,
        context: &mut Context,
    ) {
        let Some(agreement) = self.agreements.get_mut(&slot) else { return };
        agreement.heard = context.now();
        if agreement.role() == Role::Rider {
            agreement.motion.told = TimeExtension::Standstill.read(&status.body().ext).unwrap_or_default();
        }
        let own: Vec<(StatementId, Arc<[u8]>, Kind)> = agreement
            .own_statements()
            .map(|stored| (stored.id, Arc::clone(&stored.bytes), stored.kind))
            .collect();
        let delivered = entry.heard_last.and_then(|last| own.iter().position(|(id, _, _)| *id == last));
        let is_level = entry.state == agreement.phase
            && agreement.knows(&entry.own_last)
            && delivered.is_some_and(|last| last + 1 == own.len());
        agreement.note_step(is_level, status.body().reply_to.is_some(), context.now());
        // P9.7: a STATUS that names our ARRIVED is worth keeping.
        let arrived =
            delivered.is_some_and(|last| own[..=last].iter().any(|(_, _, kind)| *kind == Kind::Arrived));
        let is_kept = agreement.last_statement(Kind::Status, false).is_some();
        if arrived
            && !is_kept
            && agreement.role() == Role::Driver
            && let Some(record) = agreement.note(status, false)
        {
            context.persist([record]);
        }
        if let Some(last) = delivered {
            self.note_delivered(&own[last].0, context);
        }
        let lacking = delivered.map_or(0, |last| last + 1);
        // An earlier statement may have been lost on its way: then it still waits in the outbox.
        // A driver sends a HOLD_LAPSED only to a rider that asks (P6.10): STATUS does ask.
        let lacks =
            own.into_iter().enumerate().filter(|(at, (id, _, _))| *at >= lacking || self.outbox.contains(id));
        attached.extend(lacks.map(|(_, (_, bytes, _))| bytes.to_vec()));
    }
}

impl RidesView<'_> {
    /// Whether the other side has said nothing for T_unreach.
    pub(crate) fn is_out_of_reach(&self, now: Timestamp, agreement: &Agreement) -> bool {
        now.millis_since(agreement.heard) > u64::from(self.context.config().timers.unreach.as_millis())
    }

    /// P8.15: a rider has heard nothing of its driver since both agreed, or a driver does not know where to go,
    /// though an honest node answers within a round trip.
    pub(crate) fn is_alone(&self, slot: &SlotRef) -> bool {
        let Some(agreement) = self
            .rides
            .agreements
            .get(slot)
            .filter(|agreement| agreement.ended.is_none() && !agreement.is_in_progress())
        else {
            return false;
        };
        let is_alone = match agreement.role() {
            Role::Rider => agreement.is_unheard(),
            // After a restart it asks first.
            Role::Driver => agreement.heard < self.context.now() && agreement.pickup().is_none(),
        };
        is_alone
            && self.peers.presence().can_judge(self.context.now())
            && agreement.firm_at.is_some_and(|at| {
                self.context.now() >= at + agreement.silence_max.max(self.peers.round_trips(4, self.context))
            })
    }
}

impl RidesMut<'_> {
    /// The other side has refused a STATUS at its rate limit. An open ride sends the next one anyway.
    pub(crate) fn on_status_limited(&mut self, slot: SlotRef) {
        if self.has_new_identity_in(slot) {
            self.context
                .set_timer(Timer::Status(slot), self.context.now() + self.context.config().timers.status);
        }
    }

    fn has_new_identity_in(&self, slot: SlotRef) -> bool {
        self.rides.agreement(&slot).is_some_and(|agreement| self.view().has_new_identity(agreement))
    }

    pub(crate) fn on_status_due(&mut self, slot: SlotRef) {
        if self.has_new_identity_in(slot) {
            return self.announce_identity(slot);
        }
        let now = self.context.now();
        self.rides.ask_if_forgotten(slot, self.context);
        let Some(agreement) = self.rides.agreements.get(&slot).filter(|agreement| agreement.ended.is_none())
        else {
            return;
        };
        let periods = self.context.config().timers;
        let is_quiet = |until: &Timestamp| now < *until && self.peers.is_connected(&agreement.peer());
        if let Some(until) = agreement.quiet_until(&periods).filter(is_quiet) {
            // Until the pickup, this timer also makes both sides judge the car's progress.
            let next = if agreement.is_in_progress() { until } else { now + periods.status };
            return self.context.set_timer(Timer::Status(slot), next);
        }
        let silent = self.view().is_out_of_reach(now, agreement);
        let (ride, peer, addrs) = (agreement.bound.ride, agreement.peer(), agreement.addrs.clone());
        let next = match agreement.role() {
            Role::Driver if agreement.is_firm() && agreement.pickup().is_none() => PICKUP_QUERY_INTERVAL,
            Role::Rider if agreement.is_unheard() => agreement.silence_max.half(),
            _ => periods.status,
        };
        let before = Duration::between(agreement.heard, now).saturating_sub(periods.status);
        // The notice comes once, in the period in which it becomes true.
        if silent && before <= periods.unreach && self.peers.presence().grace_until(now).is_none() {
            self.context
                .tell(Notice::OutOfReach { ride: self.rides.name_of(ride), time_ms: periods.unreach });
        }
        if self.peers.is_connected(&peer) {
            self.send_status(slot);
        } else {
            self.context.out(Output::Dial { peer, addrs });
        }
        self.context.set_timer(Timer::Status(slot), now + next);
    }

    /// P7.19: the driver of a live agreement says that it is available, with a later
    /// slot: ask at once what it means.
    pub(crate) fn watch_counterparty(&mut self, booked: &BookedDriver) {
        let offer = booked.offer.body();
        let mut suspicious: Vec<SlotRef> = Vec::new();
        let with_it = |agreement: &&mut Agreement| {
            agreement.counterparty() == *booked.key() && agreement.ended.is_none()
        };
        for agreement in self.rides.agreements.values_mut().filter(with_it) {
            if !offer.addrs.is_empty() {
                agreement.addrs.clone_from(&offer.addrs);
            }
            if offer.is_live() && offer.slot > agreement.accept.body().slot {
                suspicious.push(agreement.slot());
            }
        }
        for slot in suspicious {
            self.send_status(slot);
        }
    }

    /// Sends a STATUS about a slot to the other side.
    pub(crate) fn send_status(&mut self, slot: SlotRef) {
        let nonce = self.context.random();
        let Some(agreement) = self.rides.agreements.get(&slot) else { return };
        let (peer, addrs, to) = (agreement.peer(), agreement.addrs.clone(), agreement.counterparty());
        if let (Some(entry), Some(signer)) = (agreement.status_entry(), self.signing.signer(&slot.key)) {
            let issued = self.context.now();
            let body = Status {
                to,
                issued,
                nonce,
                reply_to: None,
                entries: vec![entry],
                ext: agreement.status_extensions(),
            };
            let status = self.signing.sign(&signer, body);
            let frame = Frame::statement(status.bytes());
            self.peers.send(
                &mut Responder::none(),
                peer,
                addrs,
                frame,
                About::Status { slot, is_unheard: agreement.is_unheard() },
                self.context,
            );
        }
    }

    /// STATUS never changes a state; only the statements that it brings do.
    pub(crate) fn on_status(&mut self, to: &mut Responder, status: &Verified<Status>) {
        let asks = status.body().reply_to.is_none();
        if asks && !self.peers.allows_status(status.signer(), self.context) {
            return to.refuse(RejectReason::Rate, Fault::new("P20", "rate of STATUS"));
        }
        let mut entries = Vec::new();
        let mut attached = Vec::new();
        let mut known = None;
        for entry in &status.body().entries {
            let slot = self.rides.slot_by_agreement(&entry.agreement_id).filter(|slot| {
                let agreement = self.rides.agreements.get(slot);
                slot.key == status.body().to
                    && agreement.is_some_and(|agreement| agreement.counterparty() == *status.signer())
            });
            let Some(slot) = slot else {
                entries.push(StatusEntry {
                    agreement_id: entry.agreement_id,
                    state: RideState::Unknown,
                    own_last: status.id(),
                    heard_last: None,
                });
                continue;
            };
            known = Some(slot);
            self.follow_peer(slot, to.peer);
            self.follow_new_key(slot, to.peer);
            self.rides.ask_if_forgotten(slot, self.context);
            self.rides.take_status(slot, entry, status, &mut attached, self.context);
            self.rides.note_drivers_word(slot, status, self.context);
            self.rides.take_openings(slot, to, self.context);
            entries.extend(self.rides.agreements.get(&slot).and_then(Agreement::status_entry));
        }
        if !asks {
            return;
        }
        let Some(slot) = known else {
            return to.refuse(RejectReason::Unknown, Fault::new("P8.8", "entries"));
        };
        let body = Status {
            to: *status.signer(),
            issued: self.context.now(),
            nonce: self.context.random(),
            reply_to: Some(status.body().nonce),
            entries,
            ext: self.rides.agreements.get(&slot).map_or(Extensions::NONE, Agreement::status_extensions),
        };
        let Some(signer) = self.signing.signer(&slot.key) else { return to.nothing() };
        let reply = self.signing.sign(&signer, body);
        let mut frame = Frame::statement(reply.bytes());
        for bytes in attached.into_iter().take(ATTACHED_MAX) {
            frame = frame.with(Attachment::Statement(bytes));
        }
        to.answer(self.view().due_openings(slot, to).into_iter().fold(frame, Frame::with));
    }
}
