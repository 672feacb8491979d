//! How statements mark a ride that its driver has begun without the boarding secret (P8.19).

use crate::{Dispute, EndReason, Extensions, Void};

const TYPED_CODE: u16 = 0x005d;

impl EndReason {
    /// The driver has driven a rider whose node has not confirmed the boarding.
    pub const UNCONFIRMED_RIDE: Self = Self::Other(10);
    /// The rider says that its passenger is not in the car.
    pub const WRONG_PASSENGER: Self = Self::Other(11);
    /// The driver has gone on to its next rider, and the bill still waits for an answer (P34.2).
    pub const NEXT_RIDE: Self = Self::Other(12);
}

impl Dispute {
    /// The dispute text by which a rider denies a boarding that rests on the driver's word.
    pub const NOT_ABOARD: &str = "the passenger was not in this car";
}

impl Void {
    /// Whether only the driver says that the ride took place.
    #[must_use]
    pub fn ends_unconfirmed_ride(&self) -> bool {
        self.reason == EndReason::UNCONFIRMED_RIDE && self.agreement_id.is_some()
    }
}

impl Extensions {
    /// Adds the boarding code that the driver has typed to the extensions of a COMPLETE.
    #[must_use]
    pub fn with_typed_code(self, code: Option<[u8; 6]>) -> Self {
        self.and(TYPED_CODE, code.map(Vec::from))
    }

    /// The boarding code in a COMPLETE.
    #[must_use]
    pub fn typed_code(&self) -> Option<[u8; 6]> {
        self.get(TYPED_CODE)?.try_into().ok()
    }
}
