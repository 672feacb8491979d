//! A car of a town that stops on its way, while its node stays online. It drives again once its ride has ended.

use super::Task;
use crate::city::host::Host;
use crate::city::link::Draws;
use crate::city::shared::Shared;

impl Host {
    /// Stops the car if its time for that has come.
    pub(super) fn stop_if_due(&mut self, shared: &Shared, at_ms: u64) -> Option<()> {
        let share = shared.options.everyday?.stopping;
        let host = self.id;
        let driver = self.driver();
        let (leg, share) = match &mut driver.task {
            Task::ToPickup(trip) => (&mut trip.leg, share),
            Task::ToDrop(trip) => (&mut trip.leg, share / 3.0),
            _ => return None,
        };
        let mut draws = Draws::of(shared.seed, 0x570b, host.into(), leg.left_ms);
        let stop_ms = leg.left_ms + draws.next() % (leg.due_ms - leg.left_ms).max(1);
        let is_due = draws.chance(share) && (stop_ms..leg.due_ms).contains(&at_ms);
        (is_due && driver.stopped_ms.is_none()).then(|| {
            leg.stop(at_ms);
            driver.stopped_ms = Some(at_ms);
        })
    }
}
