//! A fleet hands an agreed ride to another of its cars (P37).

use hailmesh_types::{AgreementId, Cell, PublicKey};

use super::extensions::Extensions;
use crate::codec::codes;

/// In a VOID it holds a [`Handover`]. In an ACCEPT it holds the cause, and the agreement that is replaced.
const HANDOVER: u16 = 0x0062;

codes! {
    /// Why a ride goes to another car.
    pub enum HandoverCause {
        /// The first car cannot come.
        Breakdown = 1 "breakdown",
        /// The other car comes sooner.
        Nearer = 2 "nearer",
    }
}

/// A driver's word that another car takes its ride at no higher fare.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Handover {
    /// Why the ride goes to that car.
    pub cause: HandoverCause,
    /// The key of that car.
    pub car: PublicKey,
    /// The cell of its offer.
    pub cell: Cell,
}

impl Handover {
    pub(crate) fn encode(&self) -> Vec<u8> {
        [&[self.cause.code()][..], self.car.as_bytes(), &self.cell.index().to_be_bytes()].concat()
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let (cause, rest) = bytes.split_first()?;
        let (car, cell) = rest.split_first_chunk()?;
        Some(Self {
            cause: HandoverCause::from_code(*cause)?,
            car: PublicKey::from_bytes(car).ok()?,
            cell: Cell::from_index(u64::from_be_bytes(cell.try_into().ok()?), 7, 10).ok()?,
        })
    }
}

impl Extensions {
    /// The extensions of a VOID, which may hand its ride over.
    #[must_use]
    pub fn of_handover(handover: Option<Handover>) -> Self {
        handover.and_then(|it| Self::new(vec![(HANDOVER, it.encode())]).ok()).unwrap_or(Self::NONE)
    }

    /// The car to which a VOID hands its ride.
    #[must_use]
    pub fn handover(&self) -> Option<Handover> {
        Handover::decode(self.get(HANDOVER)?)
    }

    /// The other extensions of an ACCEPT, and the agreement that it replaces.
    #[must_use]
    pub fn with_replaced(self, replaced: Option<(HandoverCause, AgreementId)>) -> Self {
        let Some((cause, agreement)) = replaced else { return self };
        let own = (HANDOVER, [&[cause.code()][..], agreement.as_bytes()].concat());
        let mut all: Vec<_> = self.iter().map(|(id, value)| (id, value.to_vec())).chain([own]).collect();
        all.sort();
        Self::new(all).unwrap_or(self)
    }

    /// The agreement that an ACCEPT replaces, and why.
    #[must_use]
    pub fn replaced(&self) -> Option<(HandoverCause, AgreementId)> {
        let (cause, agreement) = self.get(HANDOVER)?.split_first()?;
        Some((HandoverCause::from_code(*cause)?, AgreementId::from_bytes(agreement.try_into().ok()?)))
    }
}
