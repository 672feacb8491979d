//! Starts the node of each rider shortly before a car is called for it.

use super::{Engine, unserved};
use crate::city::host::{Host, Person};
use crate::city::rider::RiderPerson;
use crate::city::shard::{Shard, Window};
use crate::start_time::WARM_UP_MS;

impl Engine {
    fn rider_lead_ms(&self) -> u64 {
        self.shared.settings.rider_lead_ms.min(WARM_UP_MS)
    }

    /// When the next rider's node starts.
    pub(super) fn next_rider_ms(&self) -> Option<u64> {
        Some(WARM_UP_MS + self.calls.next_call_ms()? - self.rider_lead_ms())
    }

    /// Bookings are planned as far ahead of their calls as riders start.
    pub(super) fn next_plan_ms(&self) -> Option<u64> {
        Some(WARM_UP_MS + self.calls.next_plan_ms()? - self.rider_lead_ms())
    }

    pub(super) fn bring_riders(&mut self, shards: &mut [Shard], window: Window) {
        let shared = &self.shared;
        let lead_ms = self.rider_lead_ms();
        if let Some(at_ms) = self.next_plan_ms().filter(|at_ms| *at_ms < window.until_ms()) {
            let free_cars = shards.iter().flat_map(Shard::hosts).filter_map(|host| match &host.person {
                Person::Driver(driver) if driver.is_free() => {
                    Some((driver.set_out_from(shared, at_ms), driver.seats))
                }
                _ => None,
            });
            self.calls.plan(&shared.scenario, &shared.operations, at_ms + lead_ms - WARM_UP_MS, free_cars);
        }
        while let Some(at_ms) = self.next_rider_ms().filter(|at_ms| *at_ms < window.until_ms())
            && let Some(index) = self.calls.pop(&shared.scenario, &shared.operations)
        {
            let trip = shared.request(index);
            let outcome = unserved(
                shared.roads(),
                index,
                WARM_UP_MS + trip.t_ms,
                (trip.from_junction, trip.to_junction),
            );
            let id = self.fleet + index;
            let person = Person::Rider(Box::new(RiderPerson::new(index, outcome, at_ms + lead_ms)));
            let place = id as usize % shards.len();
            shards[place].add(Host::new(shared, id, person, at_ms.max(window.start_ms())));
        }
    }
}
