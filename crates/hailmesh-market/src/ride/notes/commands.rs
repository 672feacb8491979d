//! What the local user says by notes, and sees of them.

use hailmesh_types::{Amount, Private, Timestamp};
use hailmesh_wire::{MovementKind, NoteContent};

use super::{MovementEntry, NoteCommand, RideNotes, notes_of};
use crate::codes::Refusal;
use crate::journal::RideId;
use crate::ride::possible::PossibleAction;
use crate::ride::{RidesMut, RidesView};

impl RidesView<'_> {
    pub(crate) fn notes(&self, ride: RideId, now: Timestamp) -> Option<RideNotes> {
        let agreement = self.rides.agreements.get(&self.rides.by_id.get(&ride)?.slot?)?;
        let book = agreement.notebook();
        let push = book.push_view(agreement, |id| self.rides.outbox.contains(id));
        let live = book.live_view(agreement, self.shown_car(agreement), self.is_car_hidden(now, agreement));
        Some(RideNotes {
            push,
            live,
            account: Some(
                agreement.account_in(agreement.state_after_crossing(now).unwrap_or(agreement.state())),
            ),
            ..notes_of(agreement, self.may_sign_notes(agreement, now), |id| {
                self.rides.mail.holds(agreement.slot(), id)
            })
        })
    }
}

impl RidesMut<'_> {
    pub(crate) fn on_note_command(&mut self, command: NoteCommand) -> Result<(), Refusal> {
        let (ride, content) = match command {
            NoteCommand::Phrase(ride, phrase) => (ride, NoteContent::Phrase(phrase)),
            NoteCommand::Text(ride, Private(text)) => (ride, NoteContent::Text(text)),
            NoteCommand::Phone(ride, number) => (ride, NoteContent::Phone(number)),
            NoteCommand::Tip(ride, amount) => {
                self.view().permit(ride, PossibleAction::Tip)?;
                (ride, NoteContent::Tip(amount))
            }
            NoteCommand::PushToken(ride, token) => (ride, NoteContent::PushToken(token)),
            NoteCommand::LiveLink(ride, link) => (ride, NoteContent::LiveLink(link)),
            NoteCommand::Paid(ride, amount, method) => {
                return self
                    .record_movement(ride, MovementEntry::new(MovementKind::Payment, method).of(amount));
            }
            NoteCommand::Record(ride, entry) => return self.record_movement(ride, entry),
            NoteCommand::CorrectPayment(ride, total, method) => {
                return self.replace_movements(ride, MovementKind::Payment, total, method);
            }
            NoteCommand::CorrectRefund(ride, total, method) => {
                return self.replace_movements(ride, MovementKind::Refund, total, method);
            }
            NoteCommand::ConfirmRefund(ride, total) => return self.confirm_refund(ride, total),
            NoteCommand::Card(card) => {
                self.rides.prepared.card = card;
                // A driver may think of its code only when the rider wants to pay.
                let last = self.rides.agreements.values().max_by_key(|agreement| agreement.bound.at);
                let last = last.map(|agreement| self.rides.ride_before(agreement).unwrap_or(agreement));
                if let Some(slot) = last
                    .filter(|agreement| {
                        agreement.account().due().is_some_and(|due| due.amount > Amount::ZERO)
                    })
                    .map(|agreement| agreement.slot())
                {
                    self.send_payee(slot);
                }
                self.send_prepared_notes(None);
                return Ok(());
            }
            NoteCommand::Places(ride, labels) => {
                self.rides.by_id.get(&ride).ok_or(Refusal::UnknownRide { ride })?;
                self.rides
                    .prepared
                    .places
                    .retain(|ride, _| self.rides.by_id.get(ride).is_some_and(|it| !it.state.is_over()));
                self.rides.prepared.places.insert(ride, labels);
                self.send_prepared_notes(None);
                return Ok(());
            }
        };
        self.send_note(self.rides.slot_of_ride(ride)?, content)
    }
}
