//! Notes between the two people of a firm ride: messages, numbers, names of places, and the payment (P26).
//!
//! * `commands`: what the user says; `payments`: what it records of the money.
//! * `notebook`: how the notes of a slot are stored; `limits`: which of them a side may sign.
//! * `exchange`: how they are sent and taken, one at a time and in order.
//! * `view`: what the user sees of them.
//! * `site`: what follows from a push token and a live link.

mod commands;
mod exchange;
mod limits;
mod notebook;
mod payments;
mod site;
mod view;

use std::collections::BTreeMap;

use hailmesh_types::{Amount, Private, Text};
use hailmesh_wire::limits::NOTE_BYTES_MAX;
use hailmesh_wire::site::{LiveLink, SiteToken};
use hailmesh_wire::{PaymentMethod, PhoneNumber, Phrase};

use crate::journal::RideId;

pub(crate) use notebook::{Notebook, SETTLING_WINDOW};
pub use payments::MovementEntry;
pub use site::{LiveView, PushView};
pub(crate) use view::notes_of;
pub use view::{Message, RideNotes};

/// What a driver tells each of its riders.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DriverCard {
    /// The code by which the driver takes transfers.
    pub payee: Option<Private<String>>,
    /// Where the driver can be called.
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
    /// A driver has received this sum, as the first payment of a ride.
    Paid(RideId, Amount, PaymentMethod),
    /// A driver's card from now on. The journal does not keep it.
    Card(DriverCard),
    /// A rider's names for the places of a ride. The journal keeps each from when it is sent.
    Places(RideId, PlaceLabels),
    /// A rider's push token, for the driver of this ride.
    #[doc(hidden)]
    PushToken(RideId, SiteToken),
    /// A rider starts a live link, or stops it.
    #[doc(hidden)]
    LiveLink(RideId, Option<LiveLink>),
    /// A driver has received another sum in all than it has said, or in another way. Zero says that the ride is not paid.
    CorrectPayment(RideId, Amount, PaymentMethod),
    /// A driver has received a payment, or has given money back.
    Record(RideId, MovementEntry),
    /// A driver has given back another sum in all than it has said. Zero says that it has given back nothing.
    CorrectRefund(RideId, Amount, PaymentMethod),
    /// A rider has got back this much in all, as the driver has recorded.
    ConfirmRefund(RideId, Amount),
}

/// What the node sends by itself, each at its moment of the ride.
#[derive(Debug, Default)]
pub(crate) struct PreparedNotes {
    card: DriverCard,
    places: BTreeMap<RideId, PlaceLabels>,
}

impl PreparedNotes {
    pub(crate) fn drop_label(&self, ride: RideId) -> Option<Text<200>> {
        self.places.get(&ride).map(|labels| labels.drop.0.clone())
    }
}
