//! Notes between the two people of a firm ride: messages, numbers, names of places, and the payment (P26).
//!
//! * `notebook`: how the notes of a slot are stored.
//! * `exchange`: how they are sent and taken, one at a time and in order.
//! * `view`: what the user sees of them.

mod exchange;
mod notebook;
mod view;

use hailmesh_types::{Amount, Private, Text, Timestamp};
use hailmesh_wire::{NoteContent, PaymentMethod, PhoneNumber, Phrase, limits::NOTE_BYTES_MAX};

use crate::command::CommandError;
use crate::journal::RideId;
use crate::marketplace::Marketplace;
use crate::shared::Shared;

pub(crate) use view::notes_of;
pub use view::{Message, Paid, RideNotes};

/// What a driver tells each of its riders.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DriverCard {
    /// The code by which it takes transfers.
    pub payee: Option<Private<String>>,
    /// Where it can be called.
    pub phone: Option<PhoneNumber>,
}

/// A rider's names for the two ends of a ride; either may be empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlaceLabels {
    /// The pickup. The driver gets it once it is on its way.
    pub pickup: Private<Text<200>>,
    /// The destination. The driver gets it at boarding.
    pub drop: Private<Text<200>>,
}

/// What the local user wants to tell the other side.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum NoteCommand {
    /// A message from the list.
    Phrase(RideId, Phrase),
    /// A message in the user's words.
    Text(RideId, Private<Text<NOTE_BYTES_MAX>>),
    /// The user's number, for this ride.
    Phone(RideId, PhoneNumber),
    /// What a rider adds to the total.
    Tip(RideId, Amount),
    /// A driver has received this sum.
    Paid(RideId, Amount, PaymentMethod),
    /// A driver's card from now on. The journal does not keep it.
    Card(DriverCard),
    /// A rider's names for the places of a ride. The journal keeps each from when it is sent.
    Places(RideId, PlaceLabels),
}

/// What the node sends by itself, each at its moment of the ride.
#[derive(Debug, Default)]
pub(crate) struct Prepared {
    card: DriverCard,
    places: Option<(RideId, PlaceLabels)>,
}

impl Marketplace {
    /// As [`Marketplace::command`], for notes.
    ///
    /// # Errors
    /// Why it cannot be said; nothing has changed then.
    pub fn note(&mut self, now: Timestamp, command: NoteCommand) -> Result<(), CommandError> {
        self.shared.advance_to(now);
        self.shared.is_running()?;
        let result = self.shared.on_note_command(command);
        self.run_timers();
        result
    }

    /// The notes of a ride; none while this node holds no agreement of it.
    #[must_use]
    pub fn notes(&self, ride: RideId, now: Timestamp) -> Option<RideNotes> {
        let one = self.shared.agreements.get(&self.shared.rides.get(&ride)?.slot?)?;
        Some(notes_of(one, self.shared.may_sign_notes(one, now)))
    }
}

impl Shared {
    fn on_note_command(&mut self, command: NoteCommand) -> Result<(), CommandError> {
        let (ride, content) = match command {
            NoteCommand::Phrase(ride, phrase) => (ride, NoteContent::Phrase(phrase)),
            NoteCommand::Text(ride, Private(text)) => (ride, NoteContent::Text(text)),
            NoteCommand::Phone(ride, number) => (ride, NoteContent::Phone(number)),
            NoteCommand::Tip(ride, amount) => (ride, NoteContent::Tip(amount)),
            NoteCommand::Paid(ride, amount, method) => {
                (ride, NoteContent::Paid { amount, method, payee: None })
            }
            NoteCommand::Card(card) => {
                self.prepared.card = card;
                // A driver may think of its code only when the rider wants to pay.
                let last = self.agreements.values().max_by_key(|one| one.bound.at);
                if let Some(slot) =
                    last.filter(|one| one.signed_cost().or(one.claim()).is_some()).map(|one| one.slot())
                {
                    self.send_payee(slot);
                }
                self.send_prepared_notes();
                return Ok(());
            }
            NoteCommand::Places(ride, labels) => {
                self.rides.get(&ride).ok_or(CommandError::UnknownRide(ride))?;
                self.prepared.places = Some((ride, labels));
                self.send_prepared_notes();
                return Ok(());
            }
        };
        self.send_note(self.slot_of_ride(ride)?, content)
    }
}
