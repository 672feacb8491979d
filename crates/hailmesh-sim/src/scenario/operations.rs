//! How a taxi company runs its cars, alike under every policy: shifts, bookings, hires, and when idle cars return.

use hailmesh_types::{Period, Periods, Tariff};

use super::{Scenario, stands};
use crate::roads::Junction;
use crate::start_time::{DAY_MS, FIRST_MONDAY_MS, lead_ms};

/// How long a car is idle before it returns to its stand.
pub(crate) const RETURN_DELAY_MS: u64 = 120_000;
/// How often a car that stays idle looks whether its stand has moved.
const RETURN_INTERVAL_MS: u64 = 1_800_000;
/// A car that is nearer to its stand stays where it is.
const RETURN_DRIVE_MIN_MS: u32 = 300_000;

/// The daily working time of a car. A ride that is agreed by its end is still driven.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Shift {
    /// Since the start of the run, on any day.
    pub start_ms: i64,
    /// How long the car works.
    pub length_ms: i64,
}

/// How a taxi company runs its cars. By default, cars always work and stay where their rides end, and no trip is booked.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Operations {
    /// Whether idle cars return to where the latest trips began.
    pub returns: bool,
    /// Whether cars that return go to where they started instead.
    pub has_fixed_stands: bool,
    /// The periods of the cars' tariff, on the clock of simulated nodes.
    pub(crate) periods: Periods,
    /// The seed that chooses the first car of the fleet.
    pub(super) seed: u64,
    /// For each car.
    pub shifts: Vec<Option<Shift>>,
    /// For each request, how long before its time it was booked.
    pub notices_ms: Vec<u64>,
    /// For each request, the result of [`Operations::hire_ms`].
    pub hires_ms: Vec<u64>,
}

impl Operations {
    /// Operations with these periods, in a run that begins at midnight before a Monday.
    pub(crate) fn with_periods(periods: &[Period]) -> Self {
        let mut operations = Self::default();
        operations.set_periods(periods, vec![(0, lead_ms(FIRST_MONDAY_MS) / 1_000)]);
        operations
    }

    /// Sets the periods of the cars' tariff, with the offsets that turn simulated clocks into those of the town.
    pub fn set_periods(&mut self, periods: &[Period], utc_offsets: Vec<(i64, i64)>) {
        self.periods = Periods { list: periods.to_vec(), utc_offsets };
    }

    /// The tariff at a time of the run.
    pub(crate) fn tariff_at(&self, usual: &Tariff, t_ms: u64) -> Tariff {
        self.periods.tariff_at(usual, crate::start_time::timestamp(t_ms))
    }

    /// The operations with the shifts in the order of this seed's [`Scenario::fleet`].
    pub(crate) fn of_seed(&self, seed: u64) -> Self {
        let mut own = Self { seed, ..self.clone() };
        own.shifts.rotate_left(Scenario::first_vehicle(self.shifts.len(), seed));
        own
    }

    /// Whether a car works at a time, and when that changes.
    pub(crate) fn shift_at(&self, car: u32, at_ms: u64) -> (bool, u64) {
        let Some(Some(shift)) = self.shifts.get(car as usize) else { return (true, u64::MAX) };
        let since_start_ms = (at_ms.cast_signed() - shift.start_ms).rem_euclid(DAY_MS);
        let works = since_start_ms < shift.length_ms;
        (works, at_ms + since_start_ms.abs_diff(if works { shift.length_ms } else { DAY_MS }))
    }

    /// Whether a car works at a time.
    pub fn works(&self, car: u32, at_ms: u64) -> bool {
        self.shift_at(car, at_ms).0
    }

    /// How long before its time a request was booked; zero for a street ride.
    pub fn notice_ms(&self, request: u32) -> u64 {
        self.notices_ms.get(request as usize).copied().unwrap_or(0)
    }

    /// The number of requests that were booked.
    pub fn booking_count(&self) -> usize {
        self.notices_ms.iter().filter(|ms| **ms > 0).count()
    }

    /// How long a request keeps its car beyond its drive on the map.
    pub fn hire_ms(&self, request: u32) -> u64 {
        self.hires_ms.get(request as usize).copied().unwrap_or(0)
    }

    /// When a request that is picked up at its time frees its car.
    pub fn end_ms(&self, scenario: &Scenario, request: u32) -> u64 {
        let trip = &scenario.requests[request as usize];
        let drive = scenario.roads.drive_at(trip.from_junction, trip.to_junction, trip.t_ms);
        trip.t_ms + scenario.boarding_ms + u64::from(drive.ms) + self.hire_ms(request)
    }

    /// The maximum number of cars that are busy at once, if each comes at the last moment and drives back after its ride.
    #[must_use]
    pub fn peak_cars(&self, scenario: &Scenario) -> u32 {
        let requests = (0..).zip(&scenario.requests);
        let back_ms =
            |request, start_ms| 2 * self.end_ms(scenario, request) - start_ms - self.hire_ms(request);
        let mut ends_ms: Vec<u64> = requests
            .clone()
            .map(|(request, trip)| back_ms(request, trip.t_ms) + scenario.patience_ms)
            .collect();
        ends_ms.sort_unstable();
        let busy = requests
            .map(|(request, trip)| request + 1 - ends_ms.partition_point(|end| *end < trip.t_ms) as u32);
        busy.max().unwrap_or(1)
    }

    /// When an idle car next looks whether to return, after its latest look.
    pub(crate) const fn return_ms(&self, idle_since_ms: u64, looked_ms: u64) -> u64 {
        match self.returns {
            false => u64::MAX,
            true if looked_ms > idle_since_ms => looked_ms + RETURN_INTERVAL_MS,
            true => idle_since_ms + RETURN_DELAY_MS,
        }
    }

    /// The stand to which an idle car drives from a junction; none if it stays.
    pub(crate) fn stand(
        &self,
        scenario: &Scenario,
        fleet: u32,
        car: u32,
        from: Junction,
        at_ms: u64,
    ) -> Option<Junction> {
        if !self.returns || !self.works(car, at_ms) {
            return None;
        }
        if self.has_fixed_stands {
            let cars = &scenario.vehicles;
            let start = cars[(Scenario::first_vehicle(cars.len(), self.seed) + car as usize) % cars.len()];
            return Some(start.junction).filter(|stand| *stand != from);
        }
        let working = |cars: u32| (0..cars).filter(|car| self.works(*car, at_ms)).count();
        let stand = *stands::at(scenario, &self.notices_ms, working(fleet), at_ms).get(working(car))?;
        (scenario.roads.drive_at(from, stand, at_ms).ms >= RETURN_DRIVE_MIN_MS).then_some(stand)
    }
}
