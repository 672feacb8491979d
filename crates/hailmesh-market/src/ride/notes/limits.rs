//! Which notes a side may sign now, and how many (P26.3).

use hailmesh_types::{Role, Timestamp};
use hailmesh_wire::limits::NOTES_MAX;
use hailmesh_wire::route::{CHANGES_MAX, RouteNote};
use hailmesh_wire::{CorrectionStep, MovementKind, NoteContent, PROPOSALS_MAX, PassengerState, RideState};

use super::notebook::Notebook;
use crate::codes::Refusal;
use crate::ride::{Agreement, RidesView};

/// Maximum number of phrases and texts of one side. The other notes of a ride must find room beside them.
const MESSAGES_MAX: usize = 22;
/// Maximum number of times that a driver corrects its record of payments and refunds.
const PAYMENT_CORRECTIONS_MAX: usize = 3;
/// Maximum number of a rider's words on the boarding. The last one is kept for taking a yes back.
const BOARDING_ANSWERS_MAX: usize = 6;

/// How much of the room for messages a note takes. A live link takes that of its end, too, and places that of
/// their change.
const fn weight(content: &NoteContent) -> usize {
    match content {
        NoteContent::Phrase(_) | NoteContent::Text(_) | NoteContent::PushToken(_) => 1,
        NoteContent::BillsWithdrawn(_) | NoteContent::Handover(_) => 1,
        NoteContent::Route(RouteNote::Stops(_) | RouteNote::Progress(_)) => 1,
        NoteContent::LiveLink(Some(_)) | NoteContent::Route(RouteNote::Places(_)) => 2,
        _ => 0,
    }
}

/// How many of a side's last notes this one must leave: one for a payment, and one for a refund or its confirmation.
fn reserve(side: Role, content: &NoteContent) -> u8 {
    match (content.payment().map(|totals| totals.kind), content, side) {
        (Some(MovementKind::Refund), ..) | (_, NoteContent::RefundConfirmed(_), _) => 0,
        (Some(MovementKind::Payment), ..) | (.., Role::Rider) => 1,
        (None, _, Role::Driver) => 2,
    }
}

impl Notebook {
    /// How many more notes like this one this side may send.
    pub(super) fn room_for(&self, side: Role, content: &NoteContent) -> usize {
        let own = || self.entries.iter().filter(|entry| entry.is_own).map(|entry| &entry.content);
        let left = |most: usize, is_alike: &dyn Fn(&NoteContent) -> bool| {
            most.saturating_sub(own().filter(|other| is_alike(other)).count())
        };
        let left_of = |most| left(most, &|other| other.content_type() == content.content_type());
        let is_proposal = |it: &NoteContent| matches!(it, NoteContent::Correction(note) if note.step == CorrectionStep::Proposes);
        let corrects_payment = |it: &NoteContent| it.payment().is_some_and(|totals| totals.is_correction);
        let room = match content {
            _ if weight(content) > 0 => {
                let used = own().map(weight).sum::<usize>() + usize::from(self.owes_stops);
                MESSAGES_MAX.saturating_sub(used) / weight(content)
            }
            _ if is_proposal(content) => left(PROPOSALS_MAX, &is_proposal),
            _ if corrects_payment(content) => left(PAYMENT_CORRECTIONS_MAX, &corrects_payment),
            NoteContent::Correction(_) | NoteContent::Totals(_) | NoteContent::RefundConfirmed(_) => {
                usize::MAX
            }
            NoteContent::LiveLink(_) => matches!(self.live_link(), Some((_, false))).into(),
            NoteContent::Route(_) => left_of(CHANGES_MAX.into()),
            NoteContent::Passenger(PassengerState::NotAboard) => left_of(BOARDING_ANSWERS_MAX),
            NoteContent::Passenger(_) => left_of(BOARDING_ANSWERS_MAX - 1),
            NoteContent::Tip(_) => left_of(3),
            NoteContent::Phone(_) => left_of(2),
            NoteContent::Payee(_) if self.has_payee => 0,
            _ => left_of(1),
        };
        room.min(NOTES_MAX.saturating_sub(self.sent.saturating_add(reserve(side, content))).into())
    }
}

impl RidesView<'_> {
    /// Whether messages and corrections about an agreement pass now, and its key still signs.
    pub(crate) fn may_sign_notes(&self, agreement: &Agreement, now: Timestamp) -> bool {
        agreement.takes_all_notes(now) && self.signing.signer(&agreement.slot().key).is_some()
    }

    /// Whether this side can sign a note of this type now.
    pub(crate) fn may_send_note(&self, now: Timestamp, agreement: &Agreement, content: &NoteContent) -> bool {
        self.check_note(now, agreement, &agreement.notebook(), content).is_ok()
    }

    /// Refuses a note of a type that this side cannot sign now.
    pub(crate) fn check_note(
        &self,
        now: Timestamp,
        agreement: &Agreement,
        book: &Notebook,
        content: &NoteContent,
    ) -> Result<(), Refusal> {
        let side = agreement.role();
        let is_correction = matches!(content, NoteContent::Correction(_));
        let is_movement = content.payment().is_some() || matches!(content, NoteContent::RefundConfirmed(_));
        let passes = if is_movement { agreement.takes_notes(now) } else { agreement.takes_all_notes(now) };
        let is_open = passes && self.signing.signer(&agreement.slot().key).is_some();
        let is_full = book.room_for(side, content) == 0;
        Err(match content {
            _ if is_correction && agreement.firm_at.and(agreement.ended).is_none() => {
                Refusal::CorrectionTooEarly
            }
            _ if agreement.firm_at.is_none() => {
                self.rides.wrong_state(agreement.bound.ride, &[RideState::Firm])
            }
            _ if !content.may_come_from(side) && side == Role::Driver => Refusal::RidersNote,
            _ if !content.may_come_from(side) => Refusal::DriversNote,
            _ if !is_open && is_correction => Refusal::CorrectionExpired,
            _ if !is_open && is_movement => Refusal::PaymentExpired,
            _ if !is_open => Refusal::MessagesClosed,
            _ if is_movement && agreement.ended.is_none() => Refusal::PaymentTooEarly,
            NoteContent::PushToken(_) | NoteContent::LiveLink(Some(_))
                if !agreement.is_firm() || agreement.was_billed() =>
            {
                Refusal::MessagesClosed
            }
            NoteContent::Totals(totals) if is_full && totals.is_correction => {
                Refusal::TooManyPaymentCorrections
            }
            NoteContent::Correction(_) | NoteContent::Passenger(_) if is_full => Refusal::TooManyCorrections,
            NoteContent::Tip(_) if is_full => Refusal::TooManyTips,
            _ if is_full && is_movement => Refusal::TooManyPayments,
            // Each side's own records need its word, whether or not the other's node takes it.
            _ if is_movement || is_correction => return Ok(()),
            NoteContent::Agreed(_)
            | NoteContent::LiveLink(_)
            | NoteContent::BillsWithdrawn(_)
            | NoteContent::Passenger(_)
                if !is_full =>
            {
                return Ok(());
            }
            _ if book.is_refused => Refusal::MessagesUnsupported,
            _ if is_full => Refusal::TooManyMessages,
            _ => return Ok(()),
        })
    }
}
