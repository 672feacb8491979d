//! The kinds of refusal, and the English of one.

use std::borrow::Cow;

/// What a [`Refusal`](super::Refusal) is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum RefusalKind {
    /// The node has no such ride.
    UnknownRide,
    /// The state of the ride does not allow the action.
    WrongState,
    /// The action belongs to the other kind of node.
    WrongRole,
    /// Another ride or search is under way (P3.4).
    Busy,
    /// A value is not allowed.
    BadValue,
    /// The boarding secret is wrong.
    Boarding,
    /// The route or the stops cannot be changed in this way.
    Change,
    /// A bill or a claim cannot be sent or accepted.
    Bill,
    /// A rating, a dispute or a complaint cannot be signed.
    Feedback,
    /// A message, a tip or a payment cannot be sent.
    Note,
    /// The action is possible later (P9.6).
    TooEarly,
    /// The store does not work, so the node signs nothing.
    StoreUnavailable,
    /// The signing key is in use elsewhere (P11.9).
    Cloned,
    /// The node is about to end.
    ShuttingDown,
    /// Cancelling costs more than the user allows (P9.5).
    Fee,
}

/// The kind and the English of a refusal.
pub(super) struct Wording {
    pub(super) kind: RefusalKind,
    pub(super) english: Cow<'static, str>,
}

impl RefusalKind {
    pub(super) fn says(self, english: impl Into<Cow<'static, str>>) -> Wording {
        Wording { kind: self, english: english.into() }
    }
}
