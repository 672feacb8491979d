//! When a rider asks a car (P5.17). Riders ask a car that has become free in the order of their weighted drives, so
//! most of them never need to.

use hailmesh_types::{Duration, Timestamp};

use super::choice::{Survey, longest_drive};
use super::search::Search;
use crate::book::BookedDriver;
use crate::context::Context;
use crate::matching::{GoingRate, busy_time, priority};
use crate::ride::RidesView;

/// A car that is free within this time after a search starts was there before, and other riders have had their
/// turn.
const STANDING_CAR_TOLERANCE: Duration = Duration::from_secs(2);

/// The part of a rider's wait in which the car drives empty. The rest of a ride on board is the same for all riders.
fn empty_drive(context: &Context, car: &BookedDriver, wait: Duration) -> Duration {
    wait.saturating_sub(busy_time(car.offer.body(), context.now()))
}

impl Search {
    /// Gives each ranked car its turn. A dearer car counts as farther.
    pub(super) fn set_turns(&self, context: &Context, survey: &mut Survey) {
        // P34.5: a price that no car asks any more is no reason to ask a car with a passenger later.
        let present_rate = GoingRate::of(survey.ranked.iter().map(|car| car.fare_ms).collect());
        for car in survey.ranked.iter_mut().filter(|car| !car.is_first) {
            let rate = if car.booked.is_free() { survey.rate } else { Some(present_rate) };
            let surplus = rate.map_or(Duration::ZERO, |rate| rate.surplus(car.fare_ms));
            car.due = self.turn_with(context, &car.booked, car.drive.saturating_add(surplus));
        }
        // Turns follow the drive, so a near car would otherwise overtake the one that a rule prefers.
        if let Some((best, others)) = survey.ranked.split_first_mut() {
            for car in others.iter_mut().filter(|car| car.rule_ms > best.rule_ms) {
                car.due = car.due.max(best.due);
            }
        }
    }

    /// Whether a car was free before this search.
    pub(super) fn was_standing(&self, car: &BookedDriver) -> bool {
        car.since <= self.informed + STANDING_CAR_TOLERANCE
    }

    /// From when on the rider asks a car that could be at the pickup after this wait.
    pub(super) fn turn_with(&self, context: &Context, car: &BookedDriver, wait: Duration) -> Timestamp {
        let drive = empty_drive(context, car, wait);
        let since = self.conducts.askable_since(car);
        let is_left_over = since <= self.informed + STANDING_CAR_TOLERANCE;
        if !self.stage.is_agreed() && (is_left_over || !context.config().has_turns()) {
            return since;
        }
        since + priority::ask_delay(self.weighted_drive(context, drive, since), self.other_riders)
    }

    /// P5.17: the weighted drive for a REQUEST. It is omitted without competing riders.
    pub(super) fn weighted_drive_to_tell(
        &self,
        shared: RidesView<'_>,
        car: &BookedDriver,
    ) -> Option<Duration> {
        let competes = self.other_riders > 0
            || shared.context.now() > self.started + shared.context.config().timers.ask_human;
        competes.then(|| {
            let [_, wait] = self.drives.of(shared, car);
            self.weighted_drive(
                shared.context,
                priority::rounded(empty_drive(shared.context, car, wait)),
                shared.context.now(),
            )
        })
    }

    fn weighted_drive(&self, context: &Context, drive: Duration, at: Timestamp) -> Duration {
        if self.stage.is_agreed() {
            return priority::weighted_change(drive);
        }
        priority::weighted_drive(drive, longest_drive(context, at, &self.order, Some(self)))
    }
}
