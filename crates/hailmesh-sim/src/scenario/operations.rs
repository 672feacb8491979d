//! How a firm runs its cars, alike under every policy: shifts, bookings, and the stands at which idle cars wait.

use super::period::DAY_MS;
use super::{Scenario, TripRequest};
use crate::roads::Junction;

/// How long a car is idle before it returns to its stand.
pub(crate) const RETURN_DELAY_MS: u64 = 120_000;
/// How often a car that stays idle looks whether its stand has moved.
const RETURN_INTERVAL_MS: u64 = 1_800_000;
/// A car that is nearer to its stand stays where it is.
const RETURN_DRIVE_MIN_MS: u32 = 300_000;
/// Stands follow so many of the latest pickups.
const RECENT_PICKUPS: usize = 256;
/// Fewer pickups are not divided among stands, so that no car waits at a place of one trip.
const DIVIDED_PICKUPS_MIN: usize = 8;
/// What a booked car has to spare, beyond the drive from the middle of the work.
const CALL_MARGIN_MS: u64 = 480_000;
/// The longest time before its pickup at which a booked car is called.
pub(super) const CALL_LEAD_MAX_MS: u64 = 1_800_000;

/// The daily working time of a car. A ride that is agreed by its end is still driven.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Shift {
    /// Since the start of the run, on any day.
    pub(super) start_ms: i64,
    pub(super) length_ms: i64,
}

/// How a firm runs its cars. By default, cars always work and stay where their rides end, and no trip is booked.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Operations {
    /// Whether idle cars return to where the latest trips began.
    pub returns: bool,
    /// For each car.
    pub(super) shifts: Vec<Option<Shift>>,
    /// For each request, how long before its time it was booked.
    pub(super) notices_ms: Vec<u64>,
}

impl Operations {
    /// The operations with the shifts in the order of this seed's [`Scenario::fleet`].
    pub(crate) fn of_seed(&self, seed: u64) -> Self {
        let mut own = self.clone();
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

    pub(crate) fn works(&self, car: u32, at_ms: u64) -> bool {
        self.shift_at(car, at_ms).0
    }

    /// When a car is called for a request: at its time, or early enough for a booked one.
    pub(crate) fn call_ms(&self, scenario: &Scenario, request: u32) -> u64 {
        let trip = &scenario.requests[request as usize];
        let Some(&notice_ms @ 1..) = self.notices_ms.get(request as usize) else { return trip.t_ms };
        let earliest_ms = trip.t_ms.saturating_sub(notice_ms.min(CALL_LEAD_MAX_MS));
        let drive_ms = middle(&mut recent(scenario, earliest_ms))
            .map_or(0, |middle| scenario.roads.drive_at(middle, trip.from_junction, trip.t_ms).ms);
        earliest_ms.max(trip.t_ms.saturating_sub(CALL_MARGIN_MS + u64::from(drive_ms)))
    }

    /// The requests with the times of their calls, the earliest first.
    pub(crate) fn calls(&self, scenario: &Scenario) -> Vec<(u64, u32)> {
        let requests = (0..).take(scenario.requests.len());
        let mut calls: Vec<_> = requests.map(|request| (self.call_ms(scenario, request), request)).collect();
        calls.sort_unstable();
        calls
    }

    /// When an idle car next looks whether to return, after its latest look.
    pub(crate) const fn return_ms(&self, idle_since_ms: u64, looked_ms: u64) -> u64 {
        match self.returns {
            false => u64::MAX,
            true if looked_ms > idle_since_ms => looked_ms + RETURN_INTERVAL_MS,
            true => idle_since_ms + RETURN_DELAY_MS,
        }
    }

    /// The stand to which an idle car drives from a junction; none if it stays. The latest pickups are divided into
    /// districts of equal demand, one for each working car, and a stand is the middle of a district.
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
        let working = |cars: u32| (0..cars).filter(|car| self.works(*car, at_ms)).count();
        let stand = middle(district(&mut recent(scenario, at_ms), working(car), working(fleet)))?;
        (scenario.roads.drive_at(from, stand, at_ms).ms >= RETURN_DRIVE_MIN_MS).then_some(stand)
    }
}

/// The latest requests before a time.
fn recent(scenario: &Scenario, at_ms: u64) -> Vec<TripRequest> {
    let past = scenario.requests.partition_point(|request| request.t_ms < at_ms);
    scenario.requests[past.saturating_sub(RECENT_PICKUPS)..past].to_vec()
}

/// The pickups of one of so many cars, found by cutting them across their longer side again and again.
fn district(pickups: &mut [TripRequest], car: usize, cars: usize) -> &mut [TripRequest] {
    if cars < 2 || pickups.len() < DIVIDED_PICKUPS_MIN {
        return pickups;
    }
    let quarter = pickups.len() / 4;
    let spread = |sorted: &[TripRequest], degrees: fn(&TripRequest) -> f64| {
        degrees(&sorted[3 * quarter]) - degrees(&sorted[quarter])
    };
    pickups.sort_by_key(|trip| trip.from.lon_e7());
    let width = spread(pickups, |trip| trip.from.lon()) * pickups[0].from.lat().to_radians().cos();
    pickups.sort_by_key(|trip| trip.from.lat_e7());
    if width > spread(pickups, |trip| trip.from.lat()) {
        pickups.sort_by_key(|trip| trip.from.lon_e7());
    }
    let half = cars / 2;
    let (first, second) = pickups.split_at_mut(pickups.len() * half / cars);
    if car < half { district(first, car, half) } else { district(second, car - half, cars - half) }
}

/// The pickup nearest to the median latitude and longitude of all.
pub(super) fn middle(pickups: &mut [TripRequest]) -> Option<Junction> {
    let half = pickups.len().checked_sub(1)? / 2;
    let lat = pickups.select_nth_unstable_by_key(half, |trip| trip.from.lat_e7()).1.from.lat_e7();
    let lon = pickups.select_nth_unstable_by_key(half, |trip| trip.from.lon_e7()).1.from.lon_e7();
    let distance = |trip: &TripRequest| {
        trip.from.lat_e7().abs_diff(lat).saturating_add(trip.from.lon_e7().abs_diff(lon))
    };
    pickups.iter().map(|trip| (distance(trip), trip.from_junction)).min().map(|(_, junction)| junction)
}
