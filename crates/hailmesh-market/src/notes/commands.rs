//! What the local user says by notes, and sees of them.

use hailmesh_types::{Private, Timestamp};
use hailmesh_wire::NoteContent;

use super::{NoteCommand, RideNotes, notes_of};
use crate::codes::Refusal;
use crate::journal::RideId;
use crate::marketplace::Marketplace;
use crate::shared::Shared;

impl Marketplace {
    /// The notes of a ride; none while this node holds no agreement of it.
    #[must_use]
    pub fn notes(&self, ride: RideId, now: Timestamp) -> Option<RideNotes> {
        let one = self.shared.agreements.get(&self.shared.rides.get(&ride)?.slot?)?;
        let book = one.notebook();
        let push = book.push_view(one, |id| self.shared.outbox.contains(id));
        let live = book.live_view(one, self.shared.shown_car(one), self.shared.is_car_hidden(now, one));
        Some(RideNotes {
            push,
            live,
            ..notes_of(one, self.shared.may_sign_notes(one, now), |id| self.shared.mail.holds(one.slot(), id))
        })
    }
}

impl Shared {
    pub(crate) fn on_note_command(&mut self, command: NoteCommand) -> Result<(), Refusal> {
        let (ride, content) = match command {
            NoteCommand::Phrase(ride, phrase) => (ride, NoteContent::Phrase(phrase)),
            NoteCommand::Text(ride, Private(text)) => (ride, NoteContent::Text(text)),
            NoteCommand::Phone(ride, number) => (ride, NoteContent::Phone(number)),
            NoteCommand::Tip(ride, amount) => (ride, NoteContent::Tip(amount)),
            NoteCommand::PushToken(ride, token) => (ride, NoteContent::PushToken(token)),
            NoteCommand::LiveLink(ride, link) => (ride, NoteContent::LiveLink(link)),
            NoteCommand::Paid(ride, amount, method) => {
                (ride, NoteContent::Paid { amount, method, payee: None })
            }
            NoteCommand::Card(card) => {
                self.prepared.card = card;
                // A driver may think of its code only when the rider wants to pay.
                let last = self.agreements.values().max_by_key(|one| one.bound.at);
                let last = last.map(|one| self.ride_before(one).unwrap_or(one));
                if let Some(slot) =
                    last.filter(|one| one.signed_cost().or(one.claim()).is_some()).map(|one| one.slot())
                {
                    self.send_payee(slot);
                }
                self.send_prepared_notes(None);
                return Ok(());
            }
            NoteCommand::Places(ride, labels) => {
                self.rides.get(&ride).ok_or(Refusal::UnknownRide { ride })?;
                self.prepared
                    .places
                    .retain(|ride, _| self.rides.get(ride).is_some_and(|it| !it.state.is_over()));
                self.prepared.places.insert(ride, labels);
                self.send_prepared_notes(None);
                return Ok(());
            }
        };
        self.send_note(self.slot_of_ride(ride)?, content)
    }
}
