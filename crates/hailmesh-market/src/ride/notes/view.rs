//! The notes of a ride as its user sees them.

use std::sync::Arc;

use hailmesh_types::{Money, Private, Role, StatementId, Timestamp};
use hailmesh_wire::{CorrectionProof, NoteContent, Payment, PhoneNumber, Phrase, RideAccount};

use super::notebook::{Entry, Notebook};
use super::site::{LiveView, PushView};
use crate::ride::Agreement;

/// A phrase or a text.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Message {
    /// The side that sent the message.
    pub by: Role,
    /// Whether this side sent the message.
    pub is_own: bool,
    /// When the message was sent, by the sender's clock.
    pub at: Timestamp,
    /// The phrase, if the message is one.
    pub phrase: Option<Phrase>,
    /// The text; of a phrase, its English.
    pub text: Private<String>,
    /// Whether the other side's node has the message.
    pub is_delivered: bool,
    /// Whether a relay keeps the message for the other side (P33).
    pub is_posted: bool,
}

/// What the two people of a ride have told each other. The default is that of a ride without an agreement.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RideNotes {
    /// The messages of both sides, oldest first.
    pub messages: Vec<Message>,
    /// Whether the other side's node has answered that it takes no notes.
    pub is_refused: bool,
    /// How many more messages this side may send.
    pub messages_left: usize,
    /// The other side's number.
    pub phone: Option<PhoneNumber>,
    /// The rider's name for the pickup.
    pub pickup: Option<Private<String>>,
    /// The rider's name for the destination.
    pub drop: Option<Private<String>>,
    /// While the car waits: since when that counts, moved on by its absences, and from when its driver may claim a no-show.
    pub waiting: Option<(Timestamp, Timestamp)>,
    /// Until when waiting at the pickup is free.
    pub waiting_free_until: Option<Timestamp>,
    /// Whether `waiting` is only the driver's word, because this rider's node has heard of the arrival late (P8.20).
    pub is_waiting_unwitnessed: bool,
    /// What is owed, proposed, paid, tipped and returned.
    pub account: Option<RideAccount>,
    /// Whether this side is the rider, and can still agree to the driver's claim.
    pub may_agree: bool,
    /// The envelope of the note by which the rider has agreed to the driver's claim.
    pub agreed_note: Option<Arc<[u8]>>,
    /// The envelope of the rider's last tip.
    pub tip_note: Option<Arc<[u8]>>,
    /// The driver's code for transfers, as it came.
    pub payee: Option<Private<String>>,
    /// The proof of what the driver has received and returned (P26.7).
    pub payment: Option<Payment>,
    /// The proof of the correction in force, and of a proposal that stands as the driver's claim (P35.6).
    pub correction: Option<CorrectionProof>,
    /// How a driver has its rider notified.
    pub push: Option<PushView>,
    /// How others follow the ride.
    pub live: Option<LiveView>,
}

impl RideNotes {
    /// The sum and the tip, whether or not they are paid. A claim counts as it does in [`due`](Self::due).
    #[must_use]
    pub fn payable(&self) -> Option<Money> {
        let account = self.account.as_ref()?;
        let total = account.claim().filter(|_| !self.may_agree).or(account.owed)?.total;
        Some(Money { amount: total.amount.saturating_add(account.tip.amount), ..total })
    }

    /// What is left to pay, with the tip. A claim is part of it, unless this rider can still agree to that. None while the
    /// ride has no sum.
    #[must_use]
    pub fn due(&self) -> Option<Money> {
        let account = self.account.as_ref()?;
        if self.may_agree {
            return account.owed.map(|owed| Money { amount: account.balance.left_to_pay(), ..owed.total });
        }
        account.owed.or(account.claim()).and(account.due())
    }
}

/// The notes of an agreement; `may_send` says whether this side can still sign one.
pub(crate) fn notes_of(
    agreement: &Agreement,
    may_send: bool,
    is_posted: impl Fn(&StatementId) -> bool,
) -> RideNotes {
    let book = agreement.notebook();
    let message = |entry: &Entry| {
        let (phrase, text) = match &entry.content {
            NoteContent::Phrase(phrase) => (Some(*phrase), phrase.english()),
            NoteContent::Text(text) => (None, text.as_str()),
            _ => return None,
        };
        Some(Message {
            by: if entry.is_own == (agreement.role() == Role::Driver) { Role::Driver } else { Role::Rider },
            is_own: entry.is_own,
            at: entry.note.body().issued,
            phrase,
            text: Private(text.to_owned()),
            is_posted: is_posted(&entry.note.id()),
            is_delivered: !entry.is_own || entry.note.body().counter < book.delivered,
        })
    };
    let given = book.last(|entry| match &entry.content {
        NoteContent::Phone(number) if !entry.is_own => Some(number.clone()),
        _ => None,
    });
    let on_card = || agreement.contact().filter(|_| agreement.role() == Role::Driver).map(|card| card.phone);
    let envelope = |entry: &Entry| Arc::clone(entry.note.bytes());
    let is_waiting = agreement.is_firm() && !agreement.is_in_progress() && agreement.is_car_waiting();
    let clock_start = |arrived: Option<Timestamp>| {
        arrived.filter(|_| is_waiting).map(|at| agreement.clock_start(agreement.wait_start(at)))
    };
    let said_since = clock_start(agreement.unwitnessed_arrival());
    let waits_since = clock_start(agreement.arrived_at);
    let is_waiting_unwitnessed = said_since.is_some() && said_since < waits_since;
    let has_room = may_send && !book.is_refused;
    let drop = agreement.changed_destination().map(|to| to.label.0.clone()).or_else(|| book.drop_label());
    let account = agreement.account();
    RideNotes {
        messages: book.entries.iter().filter_map(message).collect(),
        is_refused: book.is_refused,
        messages_left: if has_room {
            book.room_for(agreement.role(), &NoteContent::Phrase(Phrase::Okay))
        } else {
            0
        },
        phone: given.or_else(|| PhoneNumber::from_text(on_card()?.as_str())),
        pickup: book.first(|entry| match &entry.content {
            NoteContent::PickupLabel(label) => Some(Private(label.to_string())),
            _ => None,
        }),
        drop: drop.filter(|label| !label.is_empty()).map(|label| Private(label.to_string())),
        is_waiting_unwitnessed,
        waiting: said_since.or(waits_since).map(|since| (since, since + agreement.no_show_wait())),
        waiting_free_until: waits_since
            .filter(|_| !is_waiting_unwitnessed)
            .map(|since| since + agreement.free_wait()),
        may_agree: may_send && account.claim().is_some() && agreement.role() == Role::Rider,
        account: Some(account),
        agreed_note: book
            .first(|entry| matches!(entry.content, NoteContent::Agreed(_)).then(|| envelope(entry))),
        tip_note: book.last(|entry| matches!(entry.content, NoteContent::Tip(_)).then(|| envelope(entry))),
        payee: book.first(|entry| match &entry.content {
            NoteContent::Payee(code) => Some(Private(code.clone())),
            _ => None,
        }),
        payment: book.paid().map(|entry| Payment {
            paid: envelope(entry),
            before_refund: book.paid_before_refund().map(envelope),
            payee: book.payee().map(envelope),
        }),
        correction: correction_proof(agreement, &book),
        push: None,
        live: None,
    }
}

/// None for a ride that has neither a correction nor a proposal as its claim.
fn correction_proof(agreement: &Agreement, book: &Notebook) -> Option<CorrectionProof> {
    let signature = |proposal, side: Role| book.signature_of(proposal, side == agreement.role());
    let by_both = |proposal| Some([signature(proposal, Role::Driver)?, signature(proposal, Role::Rider)?]);
    let signed = agreement.money.corrections.signed().and_then(by_both);
    let claim = agreement.claimed_proposal().and_then(|proposal| signature(proposal, Role::Driver));
    (signed.is_some() || claim.is_some()).then(|| CorrectionProof::new(signed, claim))
}
