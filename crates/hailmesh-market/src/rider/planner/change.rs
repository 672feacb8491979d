//! A search beside an agreed car (P7.24) asks the cars that beat it, one at a time.

use super::{Pause, Planner, Question};

/// Maximum number of open REQUESTs for a nearer car. All but one wait behind those of other riders.
const ASKS_MAX: usize = 4;

impl Planner<'_, '_> {
    /// Asks the nearest of the cars whose turn has come. A change only improves the choice, so it needs spare room.
    pub(super) fn change_car(&mut self) -> Result<(), Pause> {
        let Self { search, cars, now, .. } = *self;
        let Some(limit) = cars.change_limit else { return Ok(()) };
        let has_room = search.asks.len() < ASKS_MAX && search.asks.values().all(|asked| asked.is_queued);
        let due = cars.ranked.iter().filter(|car| has_room && car.due <= now);
        if let Some(car) = due.min_by_key(|car| car.compared_drive) {
            self.link.room = self.link.spare_room;
            self.fit_window()?;
            self.ask(Question::Request { limit: Some(limit) }, car);
        }
        Err(Pause { until: None })
    }
}
