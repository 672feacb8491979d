//! The notes of one slot as the journal keeps them (P26.6).
//!
//! They are two secrets of the slot and not among its statements, so that STATUS and the receipt never name
//! them, and so that those with personal details can be erased. Beside envelopes they hold what this side keeps
//! unsigned, as type and content of a note.

use std::sync::Arc;

use hailmesh_types::{Amount, Duration, StatementId, Text, Timestamp};
use hailmesh_wire::route::{Progress, RouteNote};
use hailmesh_wire::{
    Balance, CorrectionStep, MoneyNotes, MovementKind, Note, NoteContent, RideEnding, Signed,
};

use crate::journal::{Record, SecretPurpose};
use crate::order::{RideOrder, Waypoint};
use crate::ride::Agreement;
use crate::seeded_bug::ServiceBug;

/// How long after the end of a ride notes still pass (P26.3).
const WINDOW_AFTER_END: Duration = Duration::from_hours(24);
/// How long after it payments and refunds still pass, while they settle an account. A transfer takes days.
pub(crate) const SETTLING_WINDOW: Duration = Duration::from_hours(7 * 24);
/// How long a note may be on its way after the last moment to sign it. The other side may be away just then, or may
/// have learned of the end earlier, so that its own day is over sooner.
const DELIVERY_TIME: Duration = Duration::from_hours(24);

/// The bits of a notebook's flags.
const REFUSED: u8 = 1;
const HAS_PAYEE: u8 = 2;
const OWES_STOPS: u8 = 4;
const FOR_PASSENGER: u8 = 8;
const PARALLEL: u8 = 16;
const CODE_MISTYPED: u8 = 32;

/// A note, and what it says.
pub(super) struct Entry {
    pub(super) note: Signed<Note>,
    pub(super) content: NoteContent,
    pub(super) is_own: bool,
}

#[derive(Default)]
pub(crate) struct Notebook {
    /// How many notes this side has signed, and how many of them have arrived.
    pub(super) sent: u8,
    pub(super) delivered: u8,
    /// How many of the other side have come.
    pub(super) heard: u8,
    /// The other side's node takes no notes.
    pub(super) is_refused: bool,
    /// There has been a payee note, even if it is erased.
    pub(super) has_payee: bool,
    /// The stops of a rider's order, and whether it has yet to send them.
    pub(crate) stops: Vec<Waypoint>,
    pub(crate) owes_stops: bool,
    pub(crate) progress: Progress,
    is_for_passenger: bool,
    is_parallel: bool,
    is_code_mistyped: bool,
    /// Messages are in the order in which this node got them.
    pub(super) entries: Vec<Entry>,
}

impl Notebook {
    pub(super) fn first<T>(&self, find: impl Fn(&Entry) -> Option<T>) -> Option<T> {
        self.entries.iter().find_map(find)
    }

    pub(super) fn last<T>(&self, find: impl Fn(&Entry) -> Option<T>) -> Option<T> {
        self.entries.iter().rev().find_map(find)
    }

    pub(crate) fn drop_label(&self) -> Option<Text<200>> {
        self.first(|entry| match &entry.content {
            NoteContent::DropLabel(label) => Some(label.clone()),
            _ => None,
        })
    }

    pub(super) fn payee(&self) -> Option<&Entry> {
        self.entries.iter().find(|entry| matches!(entry.content, NoteContent::Payee(_)))
    }

    /// The driver's last word on the payment, unless that says that it has received nothing.
    pub(super) fn paid(&self) -> Option<&Entry> {
        let last = self.entries.iter().rev().find_map(|entry| Some((entry, entry.content.payment()?)));
        last.filter(|(_, totals)| totals.received > Amount::ZERO).map(|(entry, _)| entry)
    }

    /// The driver's last record of a payment, if the record of a refund has followed it.
    pub(super) fn paid_before_refund(&self) -> Option<&Entry> {
        let last = self.paid()?.content.payment().filter(|totals| totals.kind == MovementKind::Refund)?;
        let is_payment = |entry: &&Entry| {
            entry.content.payment().is_some_and(|totals| {
                totals.kind == MovementKind::Payment && totals.received == last.received
            })
        };
        self.entries.iter().rfind(is_payment)
    }

    /// The envelope by which a side has signed a proposal.
    pub(super) fn signature_of(&self, (number, ending): (u8, RideEnding), is_own: bool) -> Option<&[u8]> {
        let signs = |entry: &&Entry| match entry.content {
            NoteContent::Correction(note) => {
                note.step != CorrectionStep::Declines && (note.number, note.ending) == (number, ending)
            }
            _ => false,
        };
        self.entries
            .iter()
            .filter(signs)
            .find(|entry| entry.is_own == is_own)
            .map(|entry| &entry.note.bytes()[..])
    }

    pub(super) fn add(&mut self, note: Signed<Note>, content: NoteContent, is_own: bool) {
        self.has_payee |= matches!(content, NoteContent::Payee(_));
        self.entries.push(Entry { note, content, is_own });
    }

    /// The first note of this side that has not arrived.
    pub(super) fn undelivered(&self) -> Option<&Signed<Note>> {
        let is_next = |entry: &&Entry| entry.is_own && entry.note.body().counter == self.delivered;
        self.entries.iter().find(is_next).map(|entry| &entry.note).filter(|_| !self.is_refused)
    }

    /// The notes of this side that have not arrived, in order.
    pub(crate) fn undelivered_envelopes(&self) -> impl Iterator<Item = &[u8]> {
        let own =
            |counter| self.entries.iter().find(|entry| entry.is_own && entry.note.body().counter == counter);
        (self.delivered..self.sent)
            .filter(|_| !self.is_refused)
            .map_while(own)
            .map(|entry| &entry.note.bytes()[..])
    }

    /// How many notes of the other side have come.
    pub(crate) const fn heard(&self) -> u8 {
        self.heard
    }

    /// Whether the driver has withdrawn this bill (P9.12).
    pub(crate) fn is_withdrawn(&self, bill: &StatementId) -> bool {
        let names_it =
            |content: &NoteContent| matches!(content, NoteContent::BillsWithdrawn(ids) if ids.contains(bill));
        self.entries.iter().any(|entry| names_it(&entry.content))
    }

    /// The envelopes that outlast an erasure, or the others, each behind its length.
    fn envelopes(&self, are_lasting: bool) -> Vec<u8> {
        let lasts = |entry: &Entry| {
            matches!(
                entry.content,
                NoteContent::Tip(_)
                    | NoteContent::Paid { .. }
                    | NoteContent::PaymentCorrected { .. }
                    | NoteContent::RefundConfirmed(_)
                    | NoteContent::Correction(_)
                    | NoteContent::Passenger(_)
                    | NoteContent::Agreed(_)
                    | NoteContent::BillsWithdrawn(_)
                    | NoteContent::Route(RouteNote::Change(_) | RouteNote::Answer(..))
            ) || matches!(entry.content, NoteContent::Totals(_)) && !ServiceBug::ErasesPayments.is_active()
        };
        let unsigned = if are_lasting {
            (self.progress != Progress::default()).then_some(RouteNote::Progress(self.progress))
        } else {
            (!self.stops.is_empty()).then(|| RouteNote::Stops(self.stops.clone()))
        };
        let unsigned = unsigned.map(|note| [vec![note.content_type()], note.encode()].concat());
        let entries = self.entries.iter().filter(|entry| lasts(entry) == are_lasting);
        let mut bytes = Vec::new();
        for envelope in entries.map(|entry| &entry.note.bytes()[..]).chain(unsigned.as_deref()) {
            bytes.extend(u16::try_from(envelope.len()).unwrap_or(u16::MAX).to_be_bytes());
            bytes.extend_from_slice(envelope);
        }
        bytes
    }
}

impl Agreement {
    /// Whether any note passes now. After the first day, only those about payments and refunds do.
    pub(crate) fn takes_notes(&self, now: Timestamp) -> bool {
        let is_settling = || match self.money.record_count() {
            0 => false,
            1 => self.account().balance != Balance::Settled,
            _ => true,
        };
        self.takes_all_notes(now) || self.is_within(SETTLING_WINDOW, now) && is_settling()
    }

    /// Whether notes that were signed in time are still sent and taken.
    pub(crate) fn delivers_notes(&self, now: Timestamp) -> bool {
        self.takes_notes(now - DELIVERY_TIME)
    }

    /// Whether messages and corrections pass now.
    pub(crate) fn takes_all_notes(&self, now: Timestamp) -> bool {
        self.is_within(WINDOW_AFTER_END, now)
    }

    fn is_within(&self, window: Duration, now: Timestamp) -> bool {
        // A clock that was set back may have dated the end before the agreement.
        self.firm_at
            .is_some_and(|firm_at| self.ended.is_none_or(|ended| now < ended.at.max(firm_at) + window))
    }

    /// Whether a note of this side has not arrived.
    pub(crate) fn has_undelivered_notes(&self) -> bool {
        matches!(self.secret(SecretPurpose::Notes), [sent, delivered, ..] if delivered < sent)
    }

    fn secret(&self, purpose: SecretPurpose) -> &[u8] {
        self.secrets.get(&purpose).map_or(&[], |bytes| bytes.expose())
    }

    /// Whether this rider has asked for the ride for someone else (P30.12).
    pub(crate) fn is_for_passenger(&self) -> bool {
        self.has_flag(FOR_PASSENGER)
    }

    /// Whether this rider has asked for the ride as one of several, each with a passenger of its own.
    pub(crate) fn is_parallel(&self) -> bool {
        self.has_flag(PARALLEL)
    }

    /// Whether this rider has seen its driver type the boarding code with a single slip (P8.23).
    pub(crate) fn is_code_mistyped(&self) -> bool {
        self.has_flag(CODE_MISTYPED)
    }

    /// Keeps that the driver has mistyped the code, and returns the records.
    pub(crate) fn keep_mistyped_code(&mut self) -> Vec<Record> {
        self.keep_notebook(&Notebook { is_code_mistyped: true, ..self.notebook() })
    }

    fn has_flag(&self, bit: u8) -> bool {
        matches!(self.secret(SecretPurpose::Notes), [_, _, _, flags, ..] if flags & bit != 0)
    }

    /// Keeps what the CONFIRM does not hold of a rider's order, and returns its records.
    pub(crate) fn keep_order(&mut self, order: &RideOrder) -> Vec<Record> {
        let RideOrder { is_for_passenger, is_parallel, .. } = *order;
        let owes_stops = !order.via.is_empty();
        if !owes_stops && !is_for_passenger && !is_parallel {
            return Vec::new();
        }
        let stops = order.via.iter().map(Waypoint::shortened).collect();
        self.keep_notebook(&Notebook {
            stops,
            owes_stops,
            is_for_passenger,
            is_parallel,
            ..Notebook::default()
        })
    }

    /// Reads anew from the secrets what follows from the notes.
    pub(crate) fn restore_notes(&mut self) {
        self.route = Default::default();
        self.follow_notes(&self.notebook());
    }

    /// Takes route, money and the rider's word from the notes, and drops a bill that they withdraw.
    fn follow_notes(&mut self, book: &Notebook) {
        if self.complete.as_ref().is_some_and(|bill| book.is_withdrawn(&bill.id())) && !self.is_cosigned() {
            self.complete = None;
        }
        let notes = book.entries.iter().filter_map(|entry| match &entry.content {
            NoteContent::Route(content) => Some((&entry.note, content)),
            _ => None,
        });
        self.route.read(&book.stops, book.progress, notes);
        self.money = MoneyNotes::default();
        for entry in &book.entries {
            let signer = if entry.is_own { self.role() } else { self.other_role() };
            self.money.add(signer, entry.note.body().issued, &entry.content);
        }
        self.is_fee_waived =
            book.entries.iter().any(|entry| matches!(entry.content, NoteContent::Handover(_)));
        let heard = book.entries.iter().filter(|entry| !entry.is_own && entry.content.is_message());
        self.messages_heard = heard.count().try_into().unwrap_or(u8::MAX);
        self.riders_word = book.last(|entry| match entry.content {
            NoteContent::Passenger(state) => Some((state, entry.note.body().issued)),
            _ => None,
        });
    }

    pub(crate) fn notebook(&self) -> Notebook {
        let Some((&[sent, delivered, heard, flags], lasting)) =
            self.secret(SecretPurpose::Notes).split_first_chunk()
        else {
            return Notebook::default();
        };
        let [is_refused, has_payee, owes_stops, is_for_passenger, is_parallel, is_code_mistyped] =
            [REFUSED, HAS_PAYEE, OWES_STOPS, FOR_PASSENGER, PARALLEL, CODE_MISTYPED]
                .map(|bit| flags & bit != 0);
        let mut book = Notebook {
            sent,
            delivered,
            heard,
            is_refused,
            has_payee,
            owes_stops,
            is_for_passenger,
            is_parallel,
            is_code_mistyped,
            ..Notebook::default()
        };
        for mut rest in [self.secret(SecretPurpose::PersonalNotes), lasting] {
            while let Some((length, after)) = rest.split_first_chunk()
                && let Some((envelope, after)) = after.split_at_checked(u16::from_be_bytes(*length).into())
            {
                rest = after;
                if let Ok(note) = Signed::<Note>::decode(Arc::<[u8]>::from(envelope))
                    && let Some(content) = note.body().read()
                {
                    let is_own = *note.signer() == self.slot().key;
                    book.add(note, content, is_own);
                } else {
                    match envelope.split_first().and_then(|(kind, content)| RouteNote::decode(*kind, content))
                    {
                        Some(RouteNote::Stops(stops)) => book.stops = stops,
                        Some(RouteNote::Progress(progress)) => book.progress = progress,
                        _ => {}
                    }
                }
            }
        }
        book
    }

    /// Keeps a notebook, and returns the records of what has changed.
    pub(super) fn keep_notebook(&mut self, book: &Notebook) -> Vec<Record> {
        self.follow_notes(book);
        let flags = u8::from(book.is_refused) * REFUSED
            + u8::from(book.has_payee) * HAS_PAYEE
            + u8::from(book.owes_stops) * OWES_STOPS
            + u8::from(book.is_for_passenger) * FOR_PASSENGER
            + u8::from(book.is_parallel) * PARALLEL
            + u8::from(book.is_code_mistyped) * CODE_MISTYPED;
        let lasting = [vec![book.sent, book.delivered, book.heard, flags], book.envelopes(true)].concat();
        let mut records = Vec::new();
        for (purpose, bytes) in
            [(SecretPurpose::PersonalNotes, book.envelopes(false)), (SecretPurpose::Notes, lasting)]
        {
            if bytes != self.secret(purpose) {
                records.push(self.keep(purpose, bytes));
            }
        }
        records
    }
}
