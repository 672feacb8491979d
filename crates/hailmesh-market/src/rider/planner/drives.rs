//! The stages before a car is picked: connections ahead (P12.3), and probes (P5.20).
//!
//! Even a fine cell hides minutes of driving on a hillside and among one-way streets. So before a phone rings, the
//! rider probes each car that may be the best.

use hailmesh_types::{Duration, Timestamp};

use super::{Planner, Question};
use crate::matching::{DECISION_PERIOD, TOLD_DRIVE_STEP};
use crate::peers::link::INITIAL_WINDOW;
use crate::rider::choice::Ranked;

/// How much farther than the next best a car may be for its phone to ring, when it is asked without a probe.
const RUNNER_UP_MARGIN: Duration = Duration::from_secs(45);

impl<'a> Planner<'_, 'a> {
    /// Connects to the best cars, where the round trips of a connection would delay a REQUEST.
    pub(super) fn dial_ahead(&mut self) {
        let Self { search, cars, link, now, .. } = *self;
        let room = if link.has_long_round_trip() { link.spare_room } else { 0 };
        let best = cars.ranked.iter().take(INITIAL_WINDOW);
        let new =
            best.filter(|car| !car.is_connected && !search.conducts.is_being_dialled(car.booked.key(), now));
        new.take(room).for_each(|car| self.ask(Question::Dial, car));
    }

    /// Probes the cars that may be the best. Returns until when the choice is to wait for news of cars, if it is.
    pub(super) fn learn_drives(&mut self) -> Option<Timestamp> {
        let Self { search, now, .. } = *self;
        let contenders = self.contenders();
        // Other riders ask a car that has just become free, so there is no time for a probe.
        let has_time = |car: &&Ranked| search.was_standing(&car.booked);
        let new =
            contenders.iter().copied().filter(has_time).filter(|car| !search.drives.is_probed(&car.booked));
        let new: Vec<_> = new.take(search.drives.probe_room().min(self.link.spare_room)).collect();

        new.iter().for_each(|car| self.ask(Question::Probe, car));
        if self.cars.is_early {
            return Some(now + DECISION_PERIOD);
        }
        let has_open_probe =
            !new.is_empty() || contenders.iter().any(|car| search.drives.awaits(&car.booked));
        Some(search.drives.answers_due(now, self.link.round_trip)).filter(|due| has_open_probe && now < *due)
    }

    /// The pickup limit for a car that has named no drive yet, so that its phone rings only if it is a good choice.
    pub(super) fn limit_for(&self, chosen: &Ranked) -> Option<Duration> {
        let runner_up = self.cars.ranked.iter().find(|car| car.booked.key() != chosen.booked.key())?;
        (!chosen.is_first && chosen.may_be_nearer())
            .then(|| runner_up.drive.max(chosen.drive).saturating_add(RUNNER_UP_MARGIN))
    }

    /// The cars whose answers may change which one is the best, the likeliest first. None if the user has chosen a car.
    fn contenders(&self) -> Vec<&'a Ranked> {
        let Some(best) = self.cars.ranked.first().filter(|best| !best.is_first) else { return Vec::new() };
        let to_beat =
            self.search.deciding(self.now).map(|asked| asked.preference).fold(best.preference(), u64::min);
        let may_win = |car: &&Ranked| {
            let least = car.least_drive.saturating_add(TOLD_DRIVE_STEP);
            car.may_be_nearer() && car.fare_ms.saturating_add(least.as_millis().into()) < to_beat
        };
        let mut contenders: Vec<_> = self.cars.ranked.iter().filter(may_win).collect();
        if contenders.iter().all(|car| car.booked.key() == best.booked.key()) {
            contenders.clear();
        }
        contenders.sort_by_key(|car| car.preference().saturating_add(car.least_drive.as_millis().into()));
        contenders
    }
}
