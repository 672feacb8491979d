//! How frames to and from one peer are sent, repeated, refused and opened.

use std::sync::Arc;

use hailmesh_types::{Duration, PeerKey, PublicKey, Role, StatementId, Timestamp};
use hailmesh_wire::{
    Address, AnyStatement, Attachment, Extensions, Frame, Header, Kind, Reject, RejectReason,
};

use super::{About, Open, Responder, SILENCE_THRESHOLD};
use crate::input::OutboundId;
use crate::journal::{Record, SlotRef};
use crate::output::Output;
use crate::ride::Agreement;
use crate::shared::{Shared, Signer};
use crate::timers::{Timer, TimerKey};

/// The longest `retry` of a REJECT (P4.8), and the extension that holds a longer one (P20.2).
const RETRY_MAX: Duration = Duration::from_secs(600);
const LONG_RETRY_EXTENSION: u16 = 0x0050;

/// After which time a REJECT says that it is worth asking again.
pub(crate) fn retry_of(reject: &Reject) -> Duration {
    let long = reject.ext.get(LONG_RETRY_EXTENSION).and_then(|bytes| bytes.try_into().ok());
    long.map_or(reject.retry, |bytes| Duration::from_millis(u32::from_be_bytes(bytes)))
}

/// A refusal, and what it says beside its reason.
pub(crate) struct Rejection {
    pub(crate) to: PublicKey,
    pub(crate) about: StatementId,
    pub(crate) reason: RejectReason,
    /// The driver's open slot.
    pub(crate) slot: Option<u64>,
    /// After which time it is worth asking again; zero: not said.
    pub(crate) retry: Duration,
}

impl Shared {
    /// Puts a statement of ours into the outbox and gives its record. It is first sent at `due`.
    pub(crate) fn queue(
        &mut self,
        slot: SlotRef,
        kind: Kind,
        statement: StatementId,
        bytes: &Arc<[u8]>,
        due: Timestamp,
    ) -> Option<Record> {
        let one = self.agreements.get(&slot)?;
        let (to, peer) = (one.counterparty(), one.peer());
        let periods = self.config.timers;
        self.outbox.put(slot, statement, kind, peer, Arc::clone(bytes), due, &periods);
        self.post_unless_delivered(slot, kind, due);
        self.arm_outbox();
        Some(Record::OutboxPut { slot, statement, to, peer, bytes: Arc::clone(bytes), at: due })
    }

    /// Sends a frame to a peer: as the answer if the peer waits for one, otherwise in a new
    /// exchange.
    pub(crate) fn send(
        &mut self,
        to: &mut Responder,
        peer: PeerKey,
        addrs: Vec<Address>,
        frame: Frame,
        about: About,
    ) -> Option<OutboundId> {
        if to.answers(&peer) {
            to.answer(frame);
            return None;
        }
        Some(self.begin_exchange(peer, addrs, frame.encode(), about))
    }

    /// Sends an encoded frame in a new exchange.
    pub(crate) fn begin_exchange(
        &mut self,
        peer: PeerKey,
        addrs: Vec<Address>,
        frame: Vec<u8>,
        about: About,
    ) -> OutboundId {
        let ask = OutboundId(self.exchanges.next);
        self.exchanges.next += 1;
        self.link.on_sent(self.now, ask, about.traffic());
        let is_judged = match about {
            About::Request(_) | About::Row(_, Kind::Confirm) => true,
            About::Near(near) => self.role == Some(Role::Rider) && near.side == Role::Driver,
            About::Status(slot) => {
                self.role == Some(Role::Rider)
                    && self.agreements.get(&slot).is_some_and(Agreement::is_unheard)
            }
            _ => false,
        };
        let due = is_judged.then(|| self.now + SILENCE_THRESHOLD.max(self.answer_time(&peer)));
        if let Some(due) = due {
            self.timers.set_by(TimerKey::LINK_CHECK, due);
        }
        self.exchanges.open.insert(ask, Open { peer, about, sent_at: self.now, due });
        self.out(Output::Send { ask, peer, addrs, frame });
        ask
    }

    /// Sends the answer, if the peer waits for one.
    pub(crate) fn conclude(&mut self, responder: Responder) {
        if let Some((exchange, frame)) = responder.finish() {
            self.out(Output::Reply { exchange, frame: frame.encode() });
        }
    }

    /// An exchange that this node began is over. Returns its purpose.
    pub(crate) fn answered(&mut self, id: OutboundId) -> Option<(PeerKey, About)> {
        self.link.on_ended(self.now, id);
        self.exchanges.open.remove(&id).map(|open| (open.peer, open.about))
    }

    /// Sends a stored statement of a slot with its opening, and notes that in the outbox if the
    /// statement is there.
    pub(crate) fn send_stored(&mut self, to: &mut Responder, slot: SlotRef, id: StatementId) {
        let Some(one) = self.agreements.get(&slot) else { return };
        let Some(stored) = one.statements.iter().find(|stored| stored.id == id) else { return };
        let (kind, bytes) = (stored.kind, Arc::clone(&stored.bytes));
        let (peer, addrs) = (one.peer(), one.addrs.clone());
        let frame = self.stored_frame(slot, kind, &bytes, to.answers(&peer));
        let about = if self.outbox.contains(&id) { About::Row(id, kind) } else { About::Once };
        let ask = self.send(to, peer, addrs, frame, about);
        let periods = self.config.timers;
        self.outbox.sent(&id, ask, self.now, &periods);
        self.arm_outbox();
    }

    /// Sends the latest statement of this kind that this side made about a slot.
    pub(crate) fn send_last(&mut self, to: &mut Responder, slot: SlotRef, kind: Kind) {
        let id = self.agreements.get(&slot).and_then(|one| Some(one.last_statement(kind, true)?.id));
        if let Some(id) = id {
            self.send_stored(to, slot, id);
        }
    }

    /// A stored statement. An ACK comes with the vehicle, and a VOID behind a bill that the rider may yet sign (P9.10).
    fn stored_frame(&self, slot: SlotRef, kind: Kind, bytes: &Arc<[u8]>, is_answer: bool) -> Frame {
        let frame = Frame::statement(bytes);
        let Some(one) = self.agreements.get(&slot) else { return frame };
        // A rider answers an attached VOID with a new RELEASE, so the answer to a RELEASE is the VOID alone.
        let has_crossed = || !is_answer && one.cancellation().is_some();
        let is_unanswered = || !one.is_declined() && (one.count_heard(Kind::Release) == 0 || has_crossed());
        if let Some(bill) = one.complete.as_ref().filter(|_| kind == Kind::Void && is_unanswered()) {
            return Frame::statement(bill.bytes()).with(Attachment::Statement(bytes.to_vec()));
        }
        // Only to the peer that brought the CONFIRM: the agreement's peer is that one.
        if kind == Kind::Ack { one.vehicle_shown().fold(frame, Frame::with) } else { frame }
    }

    /// Sends the statements of the outbox that are due, directly and by mail.
    pub(crate) fn send_due(&mut self) {
        let periods = self.config.timers;
        for row in self.outbox.due(self.now) {
            if row.kind == Kind::Note && !self.is_note_due(&row.slot) {
                self.outbox.forget(&row.statement);
                continue;
            }
            let has_ended = self.agreements.get(&row.slot).is_some_and(|one| one.ended.is_some());
            let waits_at_relay =
                has_ended && !self.peers.contains_key(&row.peer) && self.mail.holds(row.slot, &row.statement);
            if waits_at_relay && self.outbox.postpone(&row.statement, self.now) {
                continue;
            }
            let addrs = self.agreements.get(&row.slot).map(|one| one.addrs.clone()).unwrap_or_default();
            let frame = self.stored_frame(row.slot, row.kind, &row.bytes, false);
            let about = About::Row(row.statement, row.kind);
            let ask = self.send(&mut Responder::none(), row.peer, addrs, frame, about);
            self.outbox.sent(&row.statement, ask, self.now, &periods);
        }
        self.on_mail_due();
        self.arm_outbox();
    }

    pub(crate) fn arm_outbox(&mut self) {
        let due = self.outbox.next_due().filter(|due| *due != Timestamp::MAX);
        self.timers.set_or_clear(Timer::Outbox, due.into_iter().chain(self.mail.next_due()).min());
    }

    /// The peer has received a statement of the outbox. No output waits for the record of that.
    pub(crate) fn heard(&mut self, statement: &StatementId) {
        if self.outbox.done(statement) {
            self.flush_later();
        }
    }

    /// The peer has received statements of a slot: its answer to them has come.
    pub(crate) fn heard_where(&mut self, slot: &SlotRef, which: impl Fn(Kind) -> bool) {
        if self.outbox.done_where(slot, which) {
            self.flush_later();
        }
    }

    fn flush_later(&mut self) {
        self.timers.set_by(Timer::Flush, self.now + self.config.timers.outbox_max);
    }

    /// Sends a refusal.
    pub(crate) fn reject(&mut self, responder: &mut Responder, signer: &Signer, refusal: &Rejection) {
        let Rejection { to, about, reason, slot, retry } = *refusal;
        let long =
            (retry > RETRY_MAX).then(|| (LONG_RETRY_EXTENSION, retry.as_millis().to_be_bytes().to_vec()));
        let ext = Extensions::new(long.into_iter().collect()).unwrap_or(Extensions::NONE);
        let body = Reject { to, issued: self.now, about, reason, slot, retry: retry.min(RETRY_MAX), ext };
        self.send_reject(responder, signer, body);
    }

    /// Refuses a REQUEST because its offer does not hold for it, with one that does (P31.8).
    pub(crate) fn reject_with_offer(
        &mut self,
        responder: &mut Responder,
        signer: &Signer,
        body: Reject,
        offer: &[u8],
    ) {
        self.send_reject_with(responder, signer, body, Some(Attachment::DriverOffer(offer.to_vec())));
    }

    /// Signs and sends a REJECT, and repeats the same one for ten minutes (P6.2).
    pub(crate) fn send_reject(&mut self, responder: &mut Responder, signer: &Signer, body: Reject) {
        self.send_reject_with(responder, signer, body, None);
    }

    fn send_reject_with(
        &mut self,
        responder: &mut Responder,
        signer: &Signer,
        body: Reject,
        attachment: Option<Attachment>,
    ) {
        let Reject { about, reason, .. } = body;
        let statement = self.sign(signer, body);
        let frame = attachment.into_iter().fold(Frame::statement(statement.bytes()), Frame::with);
        // A wrong or early question gets a new check next time.
        if !matches!(reason, RejectReason::Bad | RejectReason::Unknown) {
            self.exchanges.replies.put(self.now, about, frame.encode(), &self.config.limits);
        }
        match responder.peer {
            Some(peer) => {
                self.send(responder, peer, Vec::new(), frame, About::Once);
            }
            None => responder.answer(frame),
        }
    }

    /// The checks of P5.6 before the signature. Returns a statement that passes, and answers the
    /// others.
    pub(crate) fn open(&mut self, to: &mut Responder, bytes: Vec<u8>) -> Option<AnyStatement> {
        // Another version, or a kind that this node does not handle.
        if Header::peek(&bytes).is_ok_and(|header| header.kind().is_err()) {
            to.refuse(RejectReason::Unsupported);
            return None;
        }
        let Ok(statement) = AnyStatement::decode(bytes) else {
            self.blame(to.peer);
            to.refuse(RejectReason::Bad);
            return None;
        };
        let refused = match statement.to() {
            _ if statement.network() != self.network => Some(RejectReason::Bad),
            None => Some(RejectReason::Unsupported),
            Some(_) if statement.ext().unknown_critical().is_some() => Some(RejectReason::Unsupported),
            Some(key) if !self.keys.holds(key) => Some(RejectReason::Unknown),
            Some(_) if !self.is_fresh(&statement) => Some(RejectReason::Expired),
            Some(_) => None,
        };
        if let Some(reason) = refused {
            to.refuse(reason);
            return None;
        }
        let before = self.exchanges.replies.get(&statement.id());
        if let Some(answer) = before.and_then(|frame| Frame::decode(frame).ok()) {
            to.answer(answer);
            return None;
        }
        Some(statement)
    }

    /// P5.6: whether a statement that only invites an action is recent enough.
    fn is_fresh(&self, statement: &AnyStatement) -> bool {
        let lasts = match statement {
            AnyStatement::Request(request) => request.body().ttl,
            AnyStatement::Invite(invite) => invite.body().valid,
            AnyStatement::Counter(counter) => counter.body().valid,
            _ => return true,
        };
        let slack = self.config.limits.clock_tolerance;
        let now = self.now;
        statement.issued().is_some_and(|issued| issued <= now + slack && now <= issued + lasts + slack)
    }
}
