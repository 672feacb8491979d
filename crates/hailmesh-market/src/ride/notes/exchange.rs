//! Notes on their way (P26.3 to P26.5). A side has one note of a slot in the outbox, its oldest that has not
//! arrived, and takes only the next one of the other side. So notes arrive once and in order.

use std::sync::Arc;

use hailmesh_types::{PeerKey, StatementId};
use hailmesh_wire::limits::ATTACHED_STATEMENTS_MAX;
use hailmesh_wire::route::RouteNote;
use hailmesh_wire::{
    Fault, Frame, Kind, Note, NoteContent, PaymentTotals, RejectReason, RideState, Signed, Verified,
};

use super::notebook::Notebook;
use crate::codes::{Notice, Refusal};
use crate::context::Context;
use crate::journal::SlotRef;
use crate::peers::{About, Responder};
use crate::ride::{Agreement, Rides, RidesMut, RidesView};
use crate::update::Update;

impl Rides {
    /// Puts the next note of a slot into the outbox. The row needs no record: the notebook is one.
    pub(crate) fn queue_note(&mut self, slot: SlotRef, context: &mut Context) {
        let Some(agreement) =
            self.agreements.get(&slot).filter(|agreement| agreement.delivers_notes(context.now()))
        else {
            return;
        };
        if let Some(note) =
            agreement.notebook().undelivered().filter(|note| !self.outbox.contains(&note.id()))
        {
            let (bytes, periods) = (Arc::clone(note.bytes()), context.config().timers);
            self.outbox.put(slot, note.id(), Kind::Note, agreement.peer(), bytes, context.now(), &periods);
            self.arm_outbox(context);
        }
    }

    /// The next notes of a slot behind a proposal that has not arrived. They may withdraw it (P35.4).
    pub(crate) fn notes_behind_proposal(&self, slot: SlotRef) -> Vec<Vec<u8>> {
        let agreement =
            self.agreements.get(&slot).filter(|agreement| !agreement.money.corrections.is_empty());
        let Some(book) = agreement.map(Agreement::notebook) else { return Vec::new() };
        let is_proposal =
            |note: &Signed<Note>| matches!(note.body().read(), Some(NoteContent::Correction(_)));
        let count = if book.undelivered().is_some_and(is_proposal) { ATTACHED_STATEMENTS_MAX } else { 0 };
        book.undelivered_envelopes().skip(1).take(count).map(<[u8]>::to_vec).collect()
    }

    /// Whether a note in the outbox is still to be sent: its time is not over, and it is not erased.
    pub(crate) fn is_note_due(&self, slot: &SlotRef, context: &Context) -> bool {
        let agreement = self.agreements.get(slot);
        agreement.is_some_and(|agreement| {
            agreement.delivers_notes(context.now()) && agreement.notebook().undelivered().is_some()
        })
    }
}

impl RidesView<'_> {
    /// Signs a note into a notebook. Nothing has changed before [`Shared::keep_notes`].
    pub(crate) fn sign_note(
        &self,
        slot: SlotRef,
        book: &mut Notebook,
        mut content: NoteContent,
    ) -> Result<StatementId, Refusal> {
        let agreement = self.rides.agreements.get(&slot).ok_or(Refusal::MessagesClosed)?;
        self.check_note(self.context.now(), agreement, book, &content)?;
        if !content.is_well_formed() {
            return Err(Refusal::MessageMalformed);
        }
        let signer = self.signing.signer(&slot.key).ok_or(Refusal::MessagesClosed)?;
        if let NoteContent::Paid { payee, .. } | NoteContent::Totals(PaymentTotals { payee, .. }) =
            &mut content
        {
            *payee = book.payee().map(|entry| entry.note.id());
        }
        let body = Note::new(
            agreement.counterparty(),
            self.context.now(),
            agreement.bound.agreement,
            book.sent,
            &content,
        );
        book.sent += 1;
        let note = self.signing.sign(&signer, body).into_signed();
        let id = note.id();
        book.add(note, content, true);
        Ok(id)
    }
}

impl RidesMut<'_> {
    /// Signs a note, stores it, and sends it in its turn.
    pub(crate) fn send_note(&mut self, slot: SlotRef, content: NoteContent) -> Result<(), Refusal> {
        let mut book = self.rides.agreements.get(&slot).ok_or(Refusal::MessagesClosed)?.notebook();
        let is_queued_message = content.is_message() && book.undelivered().is_some();
        let id = self.view().sign_note(slot, &mut book, content)?;
        self.keep_notes(slot, &book);
        if is_queued_message {
            self.send_ahead(slot, &book, id);
        }
        Ok(())
    }

    /// Sends a message once before its turn. On a congested link, the notes before it have often arrived long before
    /// their answers do.
    fn send_ahead(&mut self, slot: SlotRef, book: &Notebook, id: StatementId) {
        let peer = self
            .rides
            .agreements
            .get(&slot)
            .map(Agreement::peer)
            .filter(|peer| self.peers.is_connected(peer));
        let entry = book.entries.iter().find(|entry| entry.note.id() == id);
        if let Some((peer, entry)) = peer.zip(entry) {
            self.peers.begin_exchange(
                peer,
                Vec::new(),
                Frame::statement(entry.note.bytes()).encode(),
                About::Once,
                self.context,
            );
        }
    }

    /// Sends what the user has prepared for the ride under way, as far as its moment has come.
    pub(crate) fn send_prepared_notes(&mut self, sender: Option<PeerKey>) {
        if self.rides.prepared.places.is_empty() && self.rides.prepared.card == super::DriverCard::default() {
            return;
        }
        for slot in self.rides.firm_slots(sender) {
            self.send_prepared_notes_of(slot);
        }
    }

    fn send_prepared_notes_of(&mut self, slot: SlotRef) {
        let Some(agreement) =
            self.rides.agreements.get(&slot).filter(|agreement| agreement.phase != RideState::Firm)
        else {
            return;
        };
        let book = agreement.notebook();
        let mut due: Vec<NoteContent> =
            self.rides.prepared.card.phone.clone().map(NoteContent::Phone).into_iter().collect();
        if let Some(labels) = self.rides.prepared.places.get(&agreement.bound.ride) {
            due.push(NoteContent::PickupLabel(labels.pickup.expose().clone()));
            due.extend(
                agreement.is_in_progress().then(|| NoteContent::DropLabel(labels.drop.expose().clone())),
            );
        }
        let is_said = |content: &NoteContent| {
            book.entries
                .iter()
                .any(|entry| entry.is_own && entry.content.content_type() == content.content_type())
        };
        self.send_payee(slot);
        for content in due.into_iter().filter(|content| !is_said(content)) {
            // An empty label is not sent, and nothing is to a node that takes no notes.
            let _ = self.send_note(slot, content);
        }
    }

    /// Sends the driver's code, unless this ride has one or is paid.
    pub(super) fn send_payee(&mut self, slot: SlotRef) {
        let is_open =
            self.rides.agreements.get(&slot).is_some_and(|agreement| agreement.notebook().paid().is_none());
        if let Some(code) = self.rides.prepared.card.payee.clone().filter(|_| is_open) {
            let _ = self.send_note(slot, NoteContent::Payee(code.0));
        }
    }

    /// Makes a notebook durable, and then sends its next note.
    pub(crate) fn keep_notes(&mut self, slot: SlotRef, book: &Notebook) {
        let Some(agreement) = self.rides.agreements.get_mut(&slot) else { return };
        let (records, ride) = (agreement.keep_notebook(book), agreement.bound.ride);
        self.context.persist(records);
        if book.undelivered().is_some() {
            self.post_unless_delivered(slot, Kind::Note, self.context.now());
            self.rides.arm_outbox(self.context);
        }
        self.rides.queue_note(slot, self.context);
        self.rides.correct_end(slot, self.context);
        self.context.tell(Update::Seen { ride });
    }

    /// The other side has taken a note, or has answered that it knows no notes (P26.5).
    pub(crate) fn on_note_answered(&mut self, id: &StatementId, is_taken: bool) {
        let Some(slot) = self.rides.outbox.forget(id) else { return };
        let Some(agreement) = self.rides.agreements.get(&slot) else { return };
        let mut book = agreement.notebook();
        let is_waiting = |entry: &super::notebook::Entry| {
            entry.is_own && entry.content.is_message() && entry.note.body().counter >= book.delivered
        };
        let loses_message = !is_taken && book.entries.iter().any(is_waiting);
        let (ride, other) = (agreement.bound.ride, agreement.other_role());
        book.delivered += u8::from(is_taken);
        book.is_refused = !is_taken;
        self.keep_notes(slot, &book);
        if loses_message {
            self.context.tell(Notice::MessageUndeliverable { ride: self.rides.name_of(ride), to: other });
        }
    }

    /// The other side's letter says that it has so many notes (P33.5).
    pub(crate) fn on_notes_delivered(&mut self, slot: SlotRef, count: u8) {
        let Some(mut book) = self.rides.agreements.get(&slot).map(Agreement::notebook) else { return };
        let delivered = count.min(book.sent);
        if delivered > book.delivered {
            if let Some(note) = book.undelivered() {
                self.rides.outbox.forget(&note.id());
            }
            book.delivered = delivered;
            self.keep_notes(slot, &book);
        }
    }

    /// A note of the other side has come. Returns its content if that is new and counts.
    pub(crate) fn on_note(&mut self, to: &mut Responder, note: Verified<Note>) -> Option<NoteContent> {
        let slot = self.admit_note(to, &note)?;
        let agreement = self.rides.agreements.get(&slot)?;
        let mut book = agreement.notebook();
        let peer = to.peer.filter(|_| !self.peers.is_connected(&agreement.peer()));
        let ride = agreement.bound.ride;
        let sender = agreement.other_role();
        let corrected = agreement.corrected_ending();
        // What does not count uses up its number all the same.
        let content = note.body().read().filter(|content| counts(agreement, &book, content));
        book.heard += 1;
        match &content {
            Some(NoteContent::Route(RouteNote::Progress(progress))) => book.progress = *progress,
            Some(NoteContent::Route(RouteNote::Stops(_))) => {
                self.rides.agreements.get_mut(&slot)?.has_new_place = true
            }
            _ => {}
        }
        if let Some(content) = &content {
            book.add(note.into_signed(), content.clone(), false);
        }
        self.follow_peer(slot, peer);
        self.follow_new_key(slot, peer);
        self.keep_notes(slot, &book);
        to.nothing();
        match content.as_ref()? {
            NoteContent::Route(RouteNote::Answer(_, is_accepted)) => {
                self.rides.tell_answer(slot, *is_accepted, self.context)
            }
            NoteContent::Correction(note) => self.rides.hear_correction(slot, *note, corrected),
            content if content.is_message() => {
                self.context.tell(Notice::NewMessage { ride: self.rides.name_of(ride), from: sender });
            }
            _ => {}
        }
        content
    }

    /// The slot of a note that is the next one of the other side. Any other note is answered here (P26.4).
    fn admit_note(&mut self, to: &mut Responder, note: &Verified<Note>) -> Option<SlotRef> {
        let body = note.body();
        let agreement = self
            .rides
            .slot_by_agreement(&body.agreement_id)
            .and_then(|slot| self.rides.agreements.get(&slot));
        let Some(agreement) = agreement.filter(|agreement| {
            agreement.counterparty() == *note.signer() && agreement.slot().key == body.to
        }) else {
            to.refuse(RejectReason::Unknown, Fault::new("P5.6", "agreement_id"));
            return None;
        };
        let heard = agreement.notebook().heard;
        if body.counter < heard {
            // A note of an earlier run of the rider may come late, and must not lead away from the present one.
            let peer = to.peer.filter(|_| !self.peers.is_connected(&agreement.peer()));
            self.follow_peer(agreement.slot(), peer);
            to.nothing();
        } else if agreement.ended.is_some()
            && !agreement.delivers_notes(self.context.now())
            && to.peer.is_some()
        {
            // A note that comes by mail, and so from no peer, may have waited for days.
            to.refuse(RejectReason::Expired, Fault::new("P26.3", "the ride is over"));
        } else if agreement.firm_at.is_none() || body.counter > heard {
            to.refuse(RejectReason::Busy, Fault::new("P26.4", "counter"));
        } else {
            return Some(agreement.slot());
        }
        None
    }
}

/// Whether a new note of the other side has a meaning at this point of the ride (P26.2).
fn counts(agreement: &Agreement, book: &Notebook, content: &NoteContent) -> bool {
    content.may_come_from(agreement.other_role())
        && match content {
            NoteContent::Payee(_) => !book.has_payee && book.paid().is_none(),
            NoteContent::Paid { .. } => agreement.money.record_count() == 0,
            NoteContent::Agreed(sum) => agreement.open_claim_of_void() == Some(*sum),
            NoteContent::Correction(note) => note.number <= agreement.money.corrections.next_number(),
            NoteContent::PushToken(_) | NoteContent::LiveLink(_) => agreement.is_firm(),
            NoteContent::Route(note) => agreement.takes_route_note(note),
            _ => true,
        }
}
