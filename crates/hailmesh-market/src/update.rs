//! What a marketplace tells its user. A new event is a variant of [`Update`].

use hailmesh_types::{Amount, Message, PublicKey, Role};
use hailmesh_wire::RideState;

use crate::codes::{BoardingRefusal, Notice, Objection, Reason};
use crate::journal::RideId;
use crate::view::Wanted;

/// An event for the user.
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
    /// Mode `ask`: a rider wants this ride; accept or decline.
    Asked {
        /// The ride.
        ride: RideId,
        /// What the rider asks for.
        wanted: Wanted,
    },
    /// The other side of a firm ride has told where it is (P8.10) or what is due at this stage (P8.7). The ride
    /// holds that, the event does not.
    Seen {
        /// The ride.
        ride: RideId,
    },
    /// Our offer is out, or has changed.
    OfferPublished {
        /// Driver or rider offer.
        role: Role,
        /// The offer's sequence number.
        seq: u64,
    },
    /// Our offer was withdrawn.
    OfferWithdrawn {
        /// Driver or rider offer.
        role: Role,
    },
    /// A key has signed two statements that contradict each other (P18).
    Evidence {
        /// The accused key.
        accused: PublicKey,
        /// The kind of evidence, as its code in P18.
        kind: u8,
    },
    /// A statement of one of our keys appeared that this journal does not hold: the
    /// home was rolled back or copied (P11.9). The key signs nothing any more.
    Cloned {
        /// The key.
        key: PublicKey,
    },
    /// A shift key was replaced; the transport identity must follow.
    KeyReplaced {
        /// The new key.
        key: PublicKey,
    },
    /// A notice of a layer above the marketplace, such as one about a booking.
    Message(Message),
}

impl Update {
    /// The ride that the event is about, if any.
    #[must_use]
    pub const fn ride(&self) -> Option<RideId> {
        match self {
            Self::Ride { ride, .. }
            | Self::Asked { ride, .. }
            | Self::FareDisputed { ride, .. }
            | Self::Seen { ride }
            | Self::BoardingRefused { ride, .. } => Some(*ride),
            _ => None,
        }
    }

    /// The update's notice, reason, objection or refusal, if it has one.
    #[must_use]
    pub fn message(&self) -> Option<Message> {
        match self {
            Self::Ride { reason, .. } => reason.as_ref().map(Reason::message),
            Self::FareDisputed { objection, .. } => Some(objection.message()),
            Self::BoardingRefused { refusal, .. } => Some(refusal.message()),
            Self::Notice(notice) => Some(notice.message()),
            Self::Message(message) => Some(message.clone()),
            _ => None,
        }
    }
}

/// The arguments of notices have no hash of their own, and their debug form shows them all.
impl std::hash::Hash for Update {
    fn hash<H: std::hash::Hasher>(&self, hasher: &mut H) {
        format!("{self:?}").hash(hasher);
    }
}

impl From<Notice> for Update {
    fn from(notice: Notice) -> Self {
        Self::Notice(notice)
    }
}
