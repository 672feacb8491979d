//! The notes of one slot as the journal keeps them (P26.6).
//!
//! They are two secrets of the slot and not among its statements, so that STATUS and the receipt never name
//! them, and so that those with personal details can be erased.

use std::sync::Arc;

use hailmesh_types::{Amount, Duration, Timestamp};
use hailmesh_wire::{Note, NoteContent, Signed};

use crate::journal::{Record, SecretPurpose};
use crate::ride::Agreement;

/// How long after the end of a ride notes still pass (P26.3).
const WINDOW_AFTER_END: Duration = Duration::from_secs(24 * 3_600);

/// A note, and what it says.
pub(super) struct Entry {
    pub(super) note: Signed<Note>,
    pub(super) content: NoteContent,
    pub(super) is_own: bool,
}

#[derive(Default)]
pub(super) struct Notebook {
    /// How many notes this side has signed, and how many of them have arrived.
    pub(super) sent: u8,
    pub(super) delivered: u8,
    /// How many of the other side have come.
    pub(super) heard: u8,
    /// The other side's node takes no notes.
    pub(super) is_refused: bool,
    /// There has been a payee note, even if it is erased.
    pub(super) has_payee: bool,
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

    pub(super) fn payee(&self) -> Option<&Entry> {
        self.entries.iter().find(|entry| matches!(entry.content, NoteContent::Payee(_)))
    }

    pub(super) fn paid(&self) -> Option<&Entry> {
        self.entries.iter().find(|entry| matches!(entry.content, NoteContent::Paid { .. }))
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

    /// The envelopes that outlast an erasure, or the others, each behind its length.
    fn envelopes(&self, are_lasting: bool) -> Vec<u8> {
        let lasts = |entry: &Entry| {
            matches!(entry.content, NoteContent::Tip(_) | NoteContent::Paid { .. } | NoteContent::Agreed(_))
        };
        let mut bytes = Vec::new();
        for envelope in
            self.entries.iter().filter(|entry| lasts(entry) == are_lasting).map(|it| it.note.bytes())
        {
            bytes.extend(u16::try_from(envelope.len()).unwrap_or(u16::MAX).to_be_bytes());
            bytes.extend_from_slice(envelope);
        }
        bytes
    }
}

impl Agreement {
    /// Whether notes pass now.
    pub(crate) fn takes_notes(&self, now: Timestamp) -> bool {
        self.firm_at.is_some() && self.ended.is_none_or(|ended| now < ended.at + WINDOW_AFTER_END)
    }

    /// The driver's claim, if the rider has agreed to it (P9.10).
    pub(crate) fn agreed_claim(&self) -> Option<Amount> {
        self.claim()?;
        self.notebook()
            .first(|entry| if let NoteContent::Agreed(sum) = entry.content { Some(sum) } else { None })
    }

    fn secret(&self, purpose: SecretPurpose) -> &[u8] {
        self.secrets.get(&purpose).map_or(&[], |bytes| bytes.expose())
    }

    pub(super) fn notebook(&self) -> Notebook {
        let Some((&[sent, delivered, heard, flags], lasting)) =
            self.secret(SecretPurpose::Notes).split_first_chunk()
        else {
            return Notebook::default();
        };
        let (is_refused, has_payee) = (flags & 1 != 0, flags & 2 != 0);
        let mut book = Notebook { sent, delivered, heard, is_refused, has_payee, entries: Vec::new() };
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
                }
            }
        }
        book
    }

    /// Keeps a notebook, and returns the records of what has changed.
    pub(super) fn keep_notebook(&mut self, book: &Notebook) -> Vec<Record> {
        let flags = u8::from(book.is_refused) | u8::from(book.has_payee) << 1;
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
