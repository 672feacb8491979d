//! The seeded bugs of a rider's ranking. A real node has none.

use hailmesh_types::Duration;

use super::choice::Survey;
use super::search::Search;
use crate::seeded_bug::ServiceBug;

impl Survey {
    /// Spoils the order or the turns of the cars, if such a bug is active.
    pub(super) fn spoil(&mut self, search: &Search) {
        let ranked = &mut self.ranked;
        if ServiceBug::IgnoresCost.is_active() {
            ranked.sort_by_key(|car| {
                (!car.is_first, car.booked.key().as_bytes()[0] ^ search.key.as_bytes()[0])
            });
        }
        if ServiceBug::LateTurn.is_active() && search.other_riders > 0 {
            for car in ranked.iter_mut().filter(|car| !search.was_standing(&car.booked)) {
                car.due = car.booked.since + Duration::from_mins(3);
            }
        }
    }
}
