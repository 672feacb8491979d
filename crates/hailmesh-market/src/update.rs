//! The one way out of a marketplace. A new event is a variant of [`Update`], with the [`Event`] that stands for it.

use hailmesh_types::{Amount, Message, Role};
use hailmesh_wire::RideState;

use crate::codes::{BoardingRefusal, Notice, Objection, Reason};
use crate::journal::RideId;
use crate::output::{Event, Output};

/// What [`Marketplace::poll_effect`](crate::Marketplace::poll_effect) gives. A caller converts a variant that it
/// does not know to an [`Output`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Effect {
    /// An output for the caller to carry out. It is never [`Output::Notify`].
    Output(Output),
    /// Tell the user.
    Notify(Update),
}

impl From<Effect> for Output {
    fn from(effect: Effect) -> Self {
        match effect {
            Effect::Output(output) => output,
            Effect::Notify(update) => Self::Notify(update.into()),
        }
    }
}

/// An event for the user, with typed values where [`Event`] has English.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Update {
    /// A ride has changed its state.
    Ride {
        /// The ride.
        ride: RideId,
        /// The side of this node.
        role: Role,
        /// The new state.
        state: RideState,
        /// Why the state changed, when that is not obvious.
        reason: Option<Reason>,
    },
    /// The final fare needs the user's consent (P9.4).
    FareDisputed {
        /// The ride.
        ride: RideId,
        /// The total that the driver asks, minor units.
        total: Amount,
        /// Why the node does not auto-accept the bill.
        objection: Objection,
    },
    /// The rider's node did not take the boarding code (P8.6).
    BoardingRefused {
        /// The ride.
        ride: RideId,
        /// Why the boarding code was refused.
        refusal: BoardingRefusal,
    },
    /// Something that the user should know.
    Notice(Notice),
    /// An event that holds no English.
    Event(Event),
    /// A notice of a layer above the marketplace.
    #[doc(hidden)]
    Message(Message),
}

impl Update {
    /// The update's notice, reason, objection or refusal, if it has one.
    #[must_use]
    pub fn message(&self) -> Option<Message> {
        match self {
            Self::Ride { reason, .. } => reason.as_ref().map(Reason::message),
            Self::FareDisputed { objection, .. } => Some(objection.message()),
            Self::BoardingRefused { refusal, .. } => Some(refusal.message()),
            Self::Notice(notice) => Some(notice.message()),
            Self::Message(message) => Some(message.clone()),
            Self::Event(_) => None,
        }
    }
}

impl From<Notice> for Update {
    fn from(notice: Notice) -> Self {
        Self::Notice(notice)
    }
}

impl From<Update> for Event {
    fn from(update: Update) -> Self {
        match update {
            Update::Ride { ride, role, state, reason } => {
                Self::Ride { ride, role, state, reason: reason.as_ref().map(Reason::to_string) }
            }
            Update::FareDisputed { ride, total, objection } => {
                Self::FareDisputed { ride, total, doubt: objection.into() }
            }
            Update::BoardingRefused { ride, refusal } => {
                Self::BoardingRefused { ride, reason: refusal.into() }
            }
            Update::Notice(notice) => Self::Notice(notice.to_string()),
            Update::Message(message) => Self::Notice(message.text),
            Update::Event(event) => event,
        }
    }
}
