//! How the statements of a ride are sent, and repeated from the outbox until they have arrived (P5.5).

use std::sync::Arc;

use hailmesh_types::{PeerKey, StatementId, Timestamp};
use hailmesh_wire::{Attachment, Frame, Kind};

use super::{Agreement, Rides, RidesMut, RidesView};
use crate::context::Context;
use crate::input::OutboundId;
use crate::journal::{Record, SlotRef};
use crate::peers::{About, Responder};
use crate::timers::Timer;

impl Rides {
    /// A stored statement. An ACK comes with the vehicle, and a VOID behind a bill that the rider may yet sign (P9.10).
    fn stored_frame(&self, slot: SlotRef, kind: Kind, bytes: &Arc<[u8]>, is_answer: bool) -> Frame {
        let frame = Frame::statement(bytes);
        let Some(agreement) = self.agreements.get(&slot) else { return frame };
        // A rider answers an attached VOID with a new RELEASE, so the answer to a RELEASE is the VOID alone.
        let has_crossed = || !is_answer && agreement.cancellation().is_some();
        let is_unanswered =
            || !agreement.is_declined() && (agreement.count_heard(Kind::Release) == 0 || has_crossed());
        if let Some(bill) = agreement.complete.as_ref().filter(|_| kind == Kind::Void && is_unanswered()) {
            return Frame::statement(bill.bytes()).with(Attachment::Statement(bytes.to_vec()));
        }
        if kind == Kind::Note {
            return self
                .notes_behind_proposal(slot)
                .into_iter()
                .map(Attachment::Statement)
                .fold(frame, Frame::with);
        }
        // Only to the peer that brought the CONFIRM: the agreement's peer is that one.
        if kind == Kind::Ack { agreement.vehicle_shown().fold(frame, Frame::with) } else { frame }
    }

    pub(crate) fn arm_outbox(&self, context: &mut Context) {
        let due = self.outbox.next_due().filter(|due| *due != Timestamp::MAX);
        context.set_or_clear_timer(Timer::Outbox, due.into_iter().chain(self.mail.next_due()).min());
    }

    /// The peer has received a statement of the outbox. No output waits for the record of that.
    pub(crate) fn note_delivered(&mut self, statement: &StatementId, context: &mut Context) {
        if self.outbox.done(statement) {
            context.defer(Record::OutboxDone { statement: *statement });
            context.flush_later();
        }
    }

    /// The peer has received statements of a slot: its answer to them has come.
    pub(crate) fn note_delivered_where(
        &mut self,
        slot: &SlotRef,
        which: impl Fn(Kind) -> bool,
        context: &mut Context,
    ) {
        if self.drop_rows(slot, which, context) {
            context.flush_later();
        }
    }

    /// Stops repeating statements of a slot, and records that with the next records. Returns whether there were any.
    pub(crate) fn drop_rows(
        &mut self,
        slot: &SlotRef,
        which: impl Fn(Kind) -> bool,
        context: &mut Context,
    ) -> bool {
        let dropped = self.outbox.done_where(slot, which);
        for &statement in &dropped {
            context.defer(Record::OutboxDone { statement });
        }
        !dropped.is_empty()
    }

    /// Stops repeating a note, whose row has no record.
    pub(crate) fn forget_row(&mut self, note: &StatementId) {
        self.outbox.forget(note);
    }

    /// A peer has not denied that it is the reader of a row, so the next repetition asks it again.
    pub(crate) fn seek_again(&mut self, statement: &StatementId, peer: &PeerKey) {
        self.outbox.forget_asked(statement, peer);
    }

    /// The exchange that may have carried a row is over, with or without success.
    pub(crate) fn end_row_exchange(&mut self, exchange: OutboundId) {
        self.outbox.answered(exchange);
    }

    /// A peer has connected: its rows are due.
    pub(crate) fn wake_rows(&mut self, peer: &PeerKey, context: &Context) {
        self.outbox.wake(peer, context.now());
    }
}

impl RidesView<'_> {
    /// Whether the node still takes new business.
    pub(crate) fn has_room(&self) -> bool {
        self.signing.halted().is_none() && self.rides.outbox().len() < self.context.config().limits.outbox
    }
}

impl RidesMut<'_> {
    /// Puts a statement of ours into the outbox and gives its record. It is first sent at `due`.
    pub(crate) fn queue(
        &mut self,
        slot: SlotRef,
        kind: Kind,
        statement: StatementId,
        bytes: &Arc<[u8]>,
        due: Timestamp,
    ) -> Option<Record> {
        let agreement = self.rides.agreements.get(&slot)?;
        let (to, peer) = (agreement.counterparty(), agreement.peer());
        let periods = self.context.config().timers;
        self.rides.outbox.put(slot, statement, kind, peer, Arc::clone(bytes), due, &periods);
        self.post_unless_delivered(slot, kind, due);
        self.rides.arm_outbox(self.context);
        Some(Record::OutboxPut { slot, statement, to, peer, bytes: Arc::clone(bytes), at: due })
    }

    /// Sends a stored statement of a slot with its opening, and notes that in the outbox if the
    /// statement is there.
    pub(crate) fn send_stored(&mut self, to: &mut Responder, slot: SlotRef, id: StatementId) {
        let Some(agreement) = self.rides.agreements.get(&slot) else { return };
        let Some(stored) = agreement.statements.iter().find(|stored| stored.id == id) else { return };
        let (kind, bytes) = (stored.kind, Arc::clone(&stored.bytes));
        let (peer, addrs) = (agreement.peer(), agreement.addrs.clone());
        let frame = self.rides.stored_frame(slot, kind, &bytes, to.answers(&peer));
        let about = if self.rides.outbox.contains(&id) { About::Row(id, kind) } else { About::Once };
        let exchange = self.peers.send(to, peer, addrs, frame, about, self.context);
        let periods = self.context.config().timers;
        self.rides.outbox.sent(&id, exchange, self.context.now(), &periods);
        self.rides.arm_outbox(self.context);
    }

    /// Sends the latest statement of this kind that this side made about a slot.
    pub(crate) fn send_last(&mut self, to: &mut Responder, slot: SlotRef, kind: Kind) {
        let id = self
            .rides
            .agreements
            .get(&slot)
            .and_then(|agreement| Some(agreement.last_statement(kind, true)?.id));
        if let Some(id) = id {
            self.send_stored(to, slot, id);
        }
    }

    /// Sends the statements of the outbox that are due, directly and by mail.
    pub(crate) fn send_due(&mut self) {
        let periods = self.context.config().timers;
        for row in self.rides.outbox.due(self.context.now()) {
            if row.kind == Kind::Note && !self.rides.is_note_due(&row.slot, self.context) {
                self.rides.outbox.forget(&row.statement);
                continue;
            }
            let ended = self.rides.agreements.get(&row.slot).filter(|agreement| agreement.ended.is_some());
            let waits_at_relay = ended.is_some()
                && !self.peers.is_connected(&row.peer)
                && self.rides.mail.holds(row.slot, &row.statement);
            let may_wait = waits_at_relay && ended.is_some_and(Agreement::is_mailbox_shared);
            if may_wait && self.rides.outbox.postpone(&row.statement, self.context.now()) {
                continue;
            }
            // Mail gets its turn first, but the other side may use another relay, or none.
            if waits_at_relay || !self.rides.mail.has_relay() {
                self.seek_reader(&row);
            }
            let addrs =
                self.rides.agreements.get(&row.slot).map_or_default(|agreement| agreement.addrs.clone());
            let frame = self.rides.stored_frame(row.slot, row.kind, &row.bytes, false);
            let about = About::Row(row.statement, row.kind);
            let exchange =
                self.peers.send(&mut Responder::none(), row.peer, addrs, frame, about, self.context);
            self.rides.outbox.sent(&row.statement, exchange, self.context.now(), &periods);
        }
        self.on_mail_due();
        self.rides.arm_outbox(self.context);
    }
}
