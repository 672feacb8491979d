//! Why riders got no car.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::roads::Junction;
use crate::scenario::VehicleStart;
use crate::scenario::{Operations, RETURN_DELAY_MS};
use crate::{RideOutcome, RunOutcome, Scenario};

/// A car that is free for a shorter time has gone straight on to another rider, milliseconds.
const FREE_TIME_MIN_MS: u64 = 20_000;

/// Why a request was not served.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Reason {
    /// No car of the fleet has enough seats.
    TooManyPeople,
    /// The fare is above the rider's limit, or above what its node accepts without one.
    TooDear,
    /// A driver has declined the request, or left it unanswered.
    Declined,
    /// Every car was busy at the request, or every car within reach was, and none became free in time.
    NoFreeCar,
    /// Cars were free at the request, but neither they nor the busy ones were within reach.
    TooFar,
    /// A free car could have come in time by the true driving times, and was not sent.
    Missed,
}

impl Reason {
    /// The name in tables and files.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::TooManyPeople => "too many people",
            Self::TooDear => "too dear",
            Self::Declined => "declined",
            Self::NoFreeCar => "no free car",
            Self::TooFar => "too far",
            Self::Missed => "missed",
        }
    }
}

/// How many requests of a run were not served, for each [`Reason`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Unserved {
    /// See [`Reason::NoFreeCar`].
    pub no_free_car: u64,
    /// See [`Reason::TooFar`].
    pub too_far: u64,
    /// See [`Reason::Declined`].
    pub declined: u64,
    /// See [`Reason::TooDear`].
    pub too_dear: u64,
    /// See [`Reason::TooManyPeople`].
    pub too_many_people: u64,
    /// See [`Reason::Missed`].
    pub missed: u64,
}

impl Unserved {
    /// Each reason with its count, in the order of a report.
    #[must_use]
    pub const fn counts(&self) -> [(Reason, u64); 6] {
        [
            (Reason::NoFreeCar, self.no_free_car),
            (Reason::TooFar, self.too_far),
            (Reason::Declined, self.declined),
            (Reason::TooDear, self.too_dear),
            (Reason::TooManyPeople, self.too_many_people),
            (Reason::Missed, self.missed),
        ]
    }
}

impl FromIterator<Reason> for Unserved {
    fn from_iter<I: IntoIterator<Item = Reason>>(reasons: I) -> Self {
        let mut all = Self::default();
        for reason in reasons {
            *match reason {
                Reason::TooManyPeople => &mut all.too_many_people,
                Reason::TooDear => &mut all.too_dear,
                Reason::Declined => &mut all.declined,
                Reason::NoFreeCar => &mut all.no_free_car,
                Reason::TooFar => &mut all.too_far,
                Reason::Missed => &mut all.missed,
            } += 1;
        }
        all
    }
}

/// The requests for which a run has seen a refusal. The other reasons follow from its outcome.
#[derive(Debug, Clone, Default)]
pub(crate) struct Refusals {
    pub(crate) declined: BTreeSet<u32>,
    pub(crate) too_dear: BTreeSet<u32>,
}

/// A time in which a car was free, and where it became so.
struct FreeTime {
    car: u32,
    from_ms: u64,
    until_ms: u64,
    at: Junction,
}

/// The free times of each car, in order.
fn free_times(cars: &[VehicleStart], run: &RunOutcome) -> Vec<Vec<FreeTime>> {
    let free = |car, from_ms, at| FreeTime { car, from_ms, until_ms: u64::MAX, at };
    let mut all: Vec<Vec<FreeTime>> =
        (0..).zip(cars).map(|(car, start)| vec![free(car, 0, start.junction)]).collect();
    let mut served: Vec<&RideOutcome> = run.rides.iter().filter(|ride| ride.picked_up_ms.is_some()).collect();
    served.sort_by_key(|ride| ride.picked_up_ms);
    for ride in served {
        let Some(times) = ride.vehicle.and_then(|car| all.get_mut(car as usize)) else { continue };
        if let Some(last) = times.last_mut() {
            last.until_ms = ride.matched_ms.unwrap_or(ride.requested_ms).max(last.from_ms);
        }
        times.push(free(times[0].car, ride.dropped_ms.unwrap_or(u64::MAX), ride.to));
    }
    all
}

/// The reason for each request of a run; none for one that was served.
pub(crate) fn reasons(
    scenario: &Scenario,
    operations: &Operations,
    run: &RunOutcome,
    refusals: &Refusals,
) -> Vec<Option<Reason>> {
    let cars = scenario.fleet(run.fleet, run.seed).unwrap_or_default();
    let free = free_times(&cars, run);
    let reason = |ride: &RideOutcome| {
        let trip = scenario.requests.get(ride.request as usize).filter(|_| ride.picked_up_ms.is_none())?;
        let deadline_ms = ride.requested_ms + run.patience_ms;
        let fitting = cars.iter().zip(&free).filter(|(car, _)| car.has_seats_for(trip));
        let later = fitting
            .clone()
            .filter(|(_, times)| operations.works(times[0].car, ride.requested_ms))
            .map(|(_, times)| &times[times.partition_point(|time| time.until_ms <= ride.requested_ms)..]);
        let during_wait =
            later.clone().flat_map(|times| times.iter().take_while(|time| time.from_ms < deadline_ms));
        let start_ms = |time: &FreeTime| time.from_ms.max(ride.requested_ms);
        let mut free = during_wait.filter(|time| time.until_ms >= start_ms(time) + FREE_TIME_MIN_MS);
        let drive_ms = |time: &FreeTime| {
            let driven_ms = ride
                .requested_ms
                .saturating_sub(time.from_ms.saturating_add(RETURN_DELAY_MS))
                .try_into()
                .unwrap_or(u32::MAX);
            let stand = operations.stand(scenario, run.fleet, time.car, time.at, ride.requested_ms);
            let at = stand.map_or(time.at, |stand| scenario.roads.junction_after(time.at, stand, driven_ms));
            u64::from(scenario.roads.drive_at(at, ride.from, ride.requested_ms).ms)
        };
        let is_in_time = |time: &FreeTime| start_ms(time) + drive_ms(time) <= deadline_ms;
        // A busy car counts where its ride ends.
        let is_any_within_reach =
            || later.clone().filter_map(<[_]>::first).any(|time| drive_ms(time) <= run.patience_ms);
        Some(if fitting.clone().next().is_none() {
            Reason::TooManyPeople
        } else if refusals.too_dear.contains(&ride.request) {
            Reason::TooDear
        } else if refusals.declined.contains(&ride.request) {
            Reason::Declined
        } else if free.clone().any(is_in_time) {
            Reason::Missed
        } else if free.any(|time| time.from_ms <= ride.requested_ms) && !is_any_within_reach() {
            Reason::TooFar
        } else {
            Reason::NoFreeCar
        })
    };
    run.rides.iter().map(reason).collect()
}
