//! Other names for a part of [`checker`].

use crate::checker;

/// [`checker::EXPOSED_WITHIN_MS`].
pub const EXPOSED_WITHIN_MS: u64 = checker::EXPOSED_WITHIN_MS;

/// [`checker::AttackTally`].
pub type AttackTally = checker::AttackTally;
/// [`checker::Attacks`].
pub type Attacks = checker::Attacks;
/// [`checker::Bookings`].
pub type Bindings = checker::Bookings;
