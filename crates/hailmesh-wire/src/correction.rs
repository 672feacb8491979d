//! The notes by which the two people of a ride correct its ending (P35).

use hailmesh_types::Amount;

use crate::codec::codes;

/// How a ride has ended, in the words of one side or both.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct RideEnding {
    /// All that the rider owes, without a tip. If the ride did not take place, this is a fee.
    pub total: Amount,
    /// The part of the total that is for tolls and other additions.
    pub extras: Amount,
    /// Whether the passenger rode in this car.
    pub took_place: bool,
}

impl RideEnding {
    /// The ride did not take place, and nothing is owed.
    pub const NO_RIDE: Self = Self { total: Amount::ZERO, extras: Amount::ZERO, took_place: false };

    /// An ending. None if the extras are above the total.
    #[must_use]
    pub fn new(took_place: bool, total: Amount, extras: Amount) -> Option<Self> {
        (extras <= total).then_some(Self { total, extras, took_place })
    }

    /// The total without the extras.
    #[must_use]
    pub fn fare(&self) -> Amount {
        self.total.saturating_sub(self.extras)
    }
}

codes! {
    /// What a side does with an ending.
    pub enum CorrectionStep {
        /// The side signs an ending of its own.
        Proposes = 1 "proposes",
        /// The side signs the other side's ending.
        Agrees = 2 "agrees",
        /// The side refuses the other side's ending, or withdraws its own.
        Declines = 3 "declines",
    }
}

codes! {
    /// What a rider says of its passenger (P35.7).
    pub enum PassengerState {
        /// The passenger is not in this car, and never was.
        NotAboard = 0 "not-aboard",
        /// The passenger is in this car.
        Aboard = 1 "aboard",
        /// The passenger has ridden in this car, and has left it.
        Alighted = 2 "alighted",
    }
}

/// The content of a note of type 18.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CorrectionNote {
    /// What the signer does.
    pub step: CorrectionStep,
    /// The number of the proposal, from 1.
    pub number: u8,
    /// What the proposal says.
    pub ending: RideEnding,
}

impl CorrectionNote {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let RideEnding { total, extras, took_place } = self.ending;
        let sums = [total, extras].map(|sum| sum.minor().to_be_bytes());
        [&[self.step.code(), self.number, took_place.into()][..], sums.as_flattened()].concat()
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let (&[step, number @ 1..=u8::MAX, took_place @ (0 | 1)], sums) = bytes.split_first_chunk()? else {
            return None;
        };
        let (&[total, extras], []) = sums.as_chunks() else { return None };
        let [total, extras] = [total, extras].map(|sum| Amount::from_minor(u64::from_be_bytes(sum)).ok());
        let ending = RideEnding::new(took_place == 1, total?, extras?)?;
        Some(Self { step: CorrectionStep::from_code(step)?, number, ending })
    }
}
