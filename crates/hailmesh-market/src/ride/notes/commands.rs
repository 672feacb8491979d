//! What the local user says by notes, and sees of them.

use hailmesh_types::{Amount, Private, Role, Timestamp};
use hailmesh_wire::{NoteContent, PaymentMethod};

use super::{NoteCommand, RideNotes, notes_of};
use crate::codes::Refusal;
use crate::journal::RideId;
use crate::ride::correction::Correction;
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
            NoteCommand::Tip(ride, amount) => (ride, NoteContent::Tip(amount)),
            NoteCommand::PushToken(ride, token) => (ride, NoteContent::PushToken(token)),
            NoteCommand::LiveLink(ride, link) => (ride, NoteContent::LiveLink(link)),
            NoteCommand::Paid(ride, amount, method) => {
                return self.record_payment(ride, amount, method, false);
            }
            NoteCommand::CorrectPayment(ride, amount, method) => {
                return self.record_payment(ride, amount, method, true);
            }
            NoteCommand::Card(card) => {
                self.rides.prepared.card = card;
                // A driver may think of its code only when the rider wants to pay.
                let last = self.rides.agreements.values().max_by_key(|agreement| agreement.bound.at);
                let last = last.map(|agreement| self.rides.ride_before(agreement).unwrap_or(agreement));
                if let Some(slot) = last
                    .filter(|agreement| agreement.signed_cost().or(agreement.open_claim()).is_some())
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

    /// The driver says what it has received. Only a correction replaces a record that stands.
    fn record_payment(
        &mut self,
        ride: RideId,
        amount: Amount,
        method: PaymentMethod,
        is_correction: bool,
    ) -> Result<(), Refusal> {
        let slot = self.rides.slot_of_ride(ride)?;
        let agreement = self.rides.agreements.get(&slot).ok_or(Refusal::MessagesClosed)?;
        let book = agreement.notebook();
        let lacks_sum = agreement.lacks_sum();
        let recorded = book.paid().and_then(|entry| entry.content.payment());
        let is_unchanged =
            recorded.map_or(amount == Amount::ZERO, |(sum, way, _)| (sum, way) == (amount, method));
        if is_correction && is_unchanged && agreement.role() == Role::Driver {
            return Ok(());
        }
        let content = if book.has_payment() && (is_correction || recorded.is_none()) {
            NoteContent::PaymentCorrected { amount, method, payee: None }
        } else {
            NoteContent::Paid { amount, method, payee: None }
        };
        self.send_note(slot, content)?;
        if lacks_sum && amount > Amount::ZERO {
            // P35.5: a payment is no tip for a ride without a sum, so it states that sum.
            let _unless_out_of_notes = self.correct(slot, Correction::new(amount));
        }
        Ok(())
    }
}
