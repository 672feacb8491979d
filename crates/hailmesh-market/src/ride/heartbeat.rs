//! When a side may leave out its STATUS (P8.8). While the car drives and neither side lacks anything, each position and
//! its answer show that both are there, so a signed STATUS would say nothing new.

use hailmesh_types::{Duration, Role, Timestamp};
use hailmesh_wire::{Kind, RideState};

use super::agreement::{Agreement, InStep};
use crate::config::Timers;
use crate::journal::SecretPurpose;

/// The longest time between two exchanges of STATUS.
const STATUS_INTERVAL_MAX: Duration = Duration::from_mins(1);

impl Agreement {
    /// Notes what a STATUS of the other side has shown. Openings come only with an answer, so each side asks once in
    /// each state.
    pub(super) fn note_step(&mut self, is_level: bool, is_answer: bool, now: Timestamp) {
        let state = self.phase;
        let has_asked = is_answer || self.in_step.is_some_and(|before| before.state == state);
        self.in_step = (is_level && has_asked).then_some(InStep { state, at: now });
    }

    /// Until when this side needs no STATUS. The rider waits longer, so that only one side asks.
    pub(super) fn quiet_until(&self, timers: &Timers) -> Option<Timestamp> {
        let in_step = self.in_step.filter(|in_step| in_step.state == self.phase && self.is_uneventful())?;
        // Several STATUS may be lost before a side counts as out of reach.
        let silence_max =
            timers.status.saturating_mul(2).min(Duration::from_millis(timers.unreach.as_millis() / 3));
        let delay = if self.role() == Role::Rider { timers.status.half() } else { Duration::ZERO };
        Some((self.heard + silence_max).min(in_step.at + STATUS_INTERVAL_MAX) + delay)
    }

    /// Whether the car is driving, and this side has nothing to ask for or to tell.
    fn is_uneventful(&self) -> bool {
        let has = |purpose| self.secrets.contains_key(&purpose);
        match (self.phase, self.role()) {
            (RideState::EnRoute, Role::Driver) => self.motion.standstill_to_tell().is_none(),
            (RideState::EnRoute, Role::Rider) => {
                self.motion.told == Duration::ZERO && has(SecretPurpose::Vehicle)
            }
            (RideState::InProgress, _) if self.complete.is_some() => false,
            (RideState::InProgress, Role::Driver) => has(SecretPurpose::Boarding),
            (RideState::InProgress, Role::Rider) => self.count_heard(Kind::Boarded) > 0,
            _ => false,
        }
    }
}
