//! The stages of a search: seeking, holding a pending ACCEPT, agreed. A ride that falls through leads back to the first.

use hailmesh_types::PublicKey;

use super::asked::PendingAccept;

pub(super) enum Stage {
    /// No driver has accepted.
    Seeking,
    /// A driver has accepted, and the planner waits whether a better one does (P5.15).
    HoldingAccept(Box<PendingAccept>),
    /// The rider is bound. It asks no other driver, except for one that is nearer (P7.24).
    Agreed {
        /// The car that the rider has first left for a nearer one, while it may need that car back.
        left_car: Option<PublicKey>,
    },
}

impl Stage {
    pub(super) const fn is_agreed(&self) -> bool {
        matches!(self, Self::Agreed { .. })
    }

    pub(super) fn pending_accept(&self) -> Option<&PendingAccept> {
        if let Self::HoldingAccept(pending) = self { Some(pending) } else { None }
    }

    /// Holds a pending ACCEPT, and returns the one that was held before.
    pub(super) fn hold_accept(&mut self, pending: PendingAccept) -> Option<PendingAccept> {
        let before = self.take_pending_accept();
        *self = Self::HoldingAccept(Box::new(pending));
        before
    }

    /// Returns the pending ACCEPT, and seeks again. Other stages stay.
    pub(super) fn take_pending_accept(&mut self) -> Option<PendingAccept> {
        match std::mem::replace(self, Self::Seeking) {
            Self::HoldingAccept(pending) => Some(*pending),
            other => {
                *self = other;
                None
            }
        }
    }

    /// The rider has confirmed an ACCEPT: its first, or that of a nearer car.
    pub(super) fn agree(&mut self) {
        *self = Self::Agreed { left_car: self.left_car() };
    }

    pub(super) const fn left_car(&self) -> Option<PublicKey> {
        if let Self::Agreed { left_car } = self { *left_car } else { None }
    }

    /// The rider changes to a nearer car. It may come back to the first one that it has left while that was coming.
    pub(super) fn change_car(&mut self, coming: Option<PublicKey>, nearer: PublicKey) {
        *self = Self::Agreed { left_car: self.left_car().or(coming).filter(|first| *first != nearer) };
    }
}

#[cfg(test)]
mod tests {
    use ed25519_dalek::SigningKey;

    use super::*;

    #[test]
    fn the_first_car_that_was_left_is_remembered_until_the_rider_is_back_with_it() {
        let [first, second, third] =
            [1, 2, 3].map(|seed| SigningKey::from_bytes(&[seed; 32]).verifying_key().into());
        let mut stage = Stage::Seeking;
        stage.agree();
        stage.change_car(Some(first), second);
        stage.agree();
        stage.change_car(Some(second), third);
        assert!(stage.take_pending_accept().is_none());
        assert_eq!(stage.left_car(), Some(first));
        stage.change_car(None, first);
        assert!(stage.is_agreed() && stage.left_car().is_none());
    }
}
