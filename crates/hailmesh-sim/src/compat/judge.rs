//! Other names for a part of [`checker`].

use crate::checker;

pub const EXPOSED_WITHIN_MS: u64 = checker::EXPOSED_WITHIN_MS;

pub type AttackTally = checker::AttackTally;
pub type Attacks = checker::Attacks;
pub type Bindings = checker::Bookings;
