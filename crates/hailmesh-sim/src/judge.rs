//! Other names for a part of [`checker`].

use crate::checker;

/// Another name for [`checker::EXPOSED_WITHIN_MS`].
pub const EXPOSED_WITHIN_MS: u64 = checker::EXPOSED_WITHIN_MS;

/// Another name for [`checker::AttackTally`].
pub type AttackTally = checker::AttackTally;
/// Another name for [`checker::Attacks`].
pub type Attacks = checker::Attacks;
/// Another name for [`checker::Bookings`].
pub type Bindings = checker::Bookings;
