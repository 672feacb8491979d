//! Passes a host's events to its driver, rider or attacker.

use super::host::{Host, Person};
use super::people::Remark;
use super::shared::Shared;

impl Host {
    pub(super) fn person_starts(&mut self, shared: &Shared, at_ms: u64) {
        match self.person {
            Person::Driver(_) => self.driver_starts(shared, at_ms),
            Person::Rider(_) => self.rider_starts(shared, at_ms),
            Person::Hostile(_) => self.hostile_starts(shared, at_ms),
        }
        self.settle_sums(shared, at_ms);
    }

    pub(super) fn hear(&mut self, shared: &Shared, at_ms: u64, from: u32, remark: Remark) {
        match self.person {
            Person::Driver(_) => self.driver_is_told(shared, at_ms, from, remark),
            Person::Rider(_) => self.rider_is_told(shared, at_ms, from, remark),
            Person::Hostile(_) => {}
        }
    }

    /// When the person next does something by itself.
    pub(super) fn person_ms(&self) -> Option<u64> {
        match &self.person {
            Person::Driver(person) => person.acts_ms(),
            Person::Rider(person) => person.acts_ms(),
            Person::Hostile(hostile) => hostile.next_ms,
        }
    }

    pub(super) fn person_acts(&mut self, shared: &Shared, at_ms: u64) {
        match self.person {
            Person::Driver(_) => self.driver_acts(shared, at_ms),
            Person::Rider(_) => self.rider_acts(shared, at_ms),
            Person::Hostile(_) => self.hostile_acts(at_ms),
        }
    }
}
