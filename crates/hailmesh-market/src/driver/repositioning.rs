//! Advice to reposition (P20.5): a car that stands beyond the reach of a large shortage is sent toward it.
//!
//! Only there does the drive pay for its fuel. Where few riders wait, a standing car gets one as soon as a moving one.

use hailmesh_types::{Cell, Duration, Role, Timestamp};

use super::Driver;
use crate::context::Context;
use crate::estimator::Estimator;
use crate::matching::Spot;
use crate::offers::Offers;
use crate::ride::RidesView;
use crate::view::Repositioning;

/// How long a car has been free before it is sent elsewhere.
const IDLE_TIME_MIN: Duration = Duration::from_mins(1);
/// Fewest waiting riders that count as a shortage. The shortage lasts while half as many wait.
const SHORTAGE_RIDERS_MIN: usize = 100;
/// How many of the nearest riders the advice leads past: they are only the edge of the shortage.
const EDGE_RIDERS: usize = 32;
/// Riders within this drive ask the car where it stands. If more than a few do not, their offers are fake.
const ASKING_DRIVE_MAX: Duration = Duration::from_mins(4);
const SILENT_RIDERS_MAX: usize = 3;
/// Shortest advised drive. If the whole edge of a shortage were nearer, one of its riders would have asked the car.
const GOAL_DRIVE_MIN: Duration = Duration::from_mins(8);
/// Least time between two pieces of advice, which bounds what fake demand can cost a driver.
const ADVICE_INTERVAL_MIN: Duration = Duration::from_hours(1);

impl Driver {
    /// Chooses where this free car is to go, if there is a shortage that does not reach it.
    pub(super) fn watch_for_shortage(&mut self, shared: RidesView<'_>) -> Option<()> {
        let now = shared.context.now();
        if now < self.free_since + IDLE_TIME_MIN
            || self.advised.is_some_and(|(_, at)| now < at + ADVICE_INTERVAL_MIN)
            || shared.offers.book().live_count(Role::Rider, now) < SHORTAGE_RIDERS_MIN
        {
            return None;
        }
        let riders = self.suited(shared, self.cell()?, SHORTAGE_RIDERS_MIN);
        let cells: Vec<Cell> =
            riders.get(..SHORTAGE_RIDERS_MIN)?.iter().map(|candidate| candidate.booked.cell()).collect();
        let is_within = |cell: Cell, most| {
            self.drive_to(shared.context, shared.estimator, cell).is_some_and(|drive| drive <= most)
        };
        let is_worthwhile = || {
            let silent =
                cells[..EDGE_RIDERS].iter().filter(|cell| is_within(**cell, ASKING_DRIVE_MAX)).count();
            silent <= SILENT_RIDERS_MAX
                && !is_within(cells[EDGE_RIDERS], GOAL_DRIVE_MIN)
                && is_within(cells[EDGE_RIDERS], shared.context.config().pickup_max)
        };
        shared
            .estimator
            .unless_guessed(is_worthwhile)?
            .then(|| self.advised = Some((cells[EDGE_RIDERS], now)))
    }

    /// Where this car is to go. The advice ends with a ride, near its goal, and with the shortage.
    pub(super) fn toward_shortage(
        &self,
        context: &Context,
        estimator: &Estimator,
        offers: &Offers,
        now: Timestamp,
    ) -> Option<Repositioning> {
        let (cell, at) = self.advised.filter(|_| self.online && self.is_free())?;
        if at < self.free_since
            || now > at + context.config().pickup_max
            || offers.book().live_count(Role::Rider, now) < SHORTAGE_RIDERS_MIN / 2
        {
            return None;
        }
        let drive = self.drive_to(context, estimator, cell).filter(|drive| *drive > ASKING_DRIVE_MAX)?;
        let there =
            offers.book().nearest_riders(cell.centre(), now).take_while(|(rider, _)| rider.cell() == cell);
        let riders = u32::try_from(there.count()).ok().filter(|riders| *riders > 0)?;
        Some(Repositioning { cell, drive, riders })
    }

    pub(super) fn drive_to(&self, context: &Context, estimator: &Estimator, cell: Cell) -> Option<Duration> {
        Some(estimator.drive_by(estimator.class(), Spot::Point(self.place()?), Spot::Cell(cell), context))
    }
}
