//! Gives a scenario the recorded times of its trips, with the model of `hailmesh map import --trips`. Every second
//! trip is fitted, and the others check the result.

use std::sync::Arc;

use hailmesh_roads::times::TimeModel;
use hailmesh_sim::quoted::counted;
use hailmesh_sim::scenario::{Scenario, TripRequest};
use hailmesh_types::Duration;
use serde::{Deserialize, Serialize};

use super::hires::RecordedTime;
use super::recorded::{TRIPS_MAX, router};
use super::untimed::{Untimed, UntimedTrips};
use crate::fit::{Fit, Sample, fitted, median};

/// The classes of trips by their length in metres.
const LENGTHS: [(&str, std::ops::Range<u32>); 3] =
    [("under 3 km", 0..3_000), ("of 3 to 10 km", 3_000..10_000), ("over 10 km", 10_000..u32::MAX)];

/// Simulated against recorded times of the trips of one length that did not set the speeds.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TimeCheck {
    /// The length, such as `under 3 km`.
    pub length: String,
    /// The number of trips.
    pub trips: u64,
    /// The median of the simulated time from pickup to arrival, divided by the recorded one.
    pub ratio: f64,
}

impl std::fmt::Display for TimeCheck {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:.2} for {} {}", self.ratio, counted(self.trips, "trip"), self.length)
    }
}

/// A trip with its recorded time in milliseconds.
type Timed = (TripRequest, f64);

/// The drive of a trip, which begins after boarding.
fn sample(scenario: &Scenario, (trip, recorded_ms): &Timed) -> Sample {
    let drive = scenario.roads.routed(trip.from_junction, trip.to_junction, trip.t_ms);
    Sample { drive, took: Duration::from_millis((recorded_ms - scenario.boarding_ms as f64) as u32) }
}

fn ratio(scenario: &Scenario, (trip, recorded_ms): &Timed) -> f64 {
    let drive = scenario.roads.drive_at(trip.from_junction, trip.to_junction, trip.t_ms);
    (f64::from(drive.ms) + scenario.boarding_ms as f64) / recorded_ms
}

/// The trips with a likely recorded time: those that set the speeds, and those that check them. Then the other trips.
pub(super) fn halves(scenario: &Scenario, recorded: &[RecordedTime]) -> ([Vec<Timed>; 2], UntimedTrips) {
    let step = recorded.iter().filter(|time| time.ms.is_ok() && !time.leaves_map).count() / TRIPS_MAX + 1;
    let mut on_map = 0_usize;
    let mut likely = |trip: TripRequest, time: &RecordedTime| {
        let timed = (trip, time.ms? as f64);
        if time.leaves_map {
            return Err(Untimed::LeavesMap);
        }
        on_map += 1;
        if !(on_map - 1).is_multiple_of(step) {
            return Err(Untimed::Surplus);
        }
        sample(scenario, &timed).is_likely().then_some(timed).ok_or(Untimed::Unlikely)
    };
    let mut untimed = UntimedTrips::default();
    let trips = scenario.requests.iter().zip(recorded);
    let likely: Vec<Timed> = trips
        .filter_map(|(trip, time)| likely(*trip, time).map_err(|cause| untimed.add(cause, time.line)).ok())
        .collect();
    ([0, 1].map(|first| likely.iter().skip(first).step_by(2).copied().collect()), untimed)
}

pub(super) fn check(scenario: &Scenario, trips: &[Timed]) -> Vec<TimeCheck> {
    let of_length = |(length, metres): (&str, std::ops::Range<u32>)| {
        let own = trips.iter().filter(|(trip, _)| {
            metres.contains(&scenario.roads.drive(trip.from_junction, trip.to_junction).m)
        });
        let ratio = median(own.clone().map(|trip| ratio(scenario, trip)))?;
        Some(TimeCheck {
            length: length.to_owned(),
            trips: own.count() as u64,
            ratio: (ratio * 1e3).round() / 1e3,
        })
    };
    LENGTHS.into_iter().filter_map(of_length).collect()
}

/// Fits the nodes' map to the trips, and with `sets_speeds` also the drives of the cars. These need a model of their
/// own, because simulated cars turn in no time.
pub(super) fn fit(scenario: &mut Scenario, trips: &[Timed], clock: Vec<(i64, i64)>, sets_speeds: bool) {
    let Some((first, _)) = trips.first() else { return };
    let town = TimeModel::around(first.from).with_utc_offsets(clock);
    let samples: Vec<Sample> = trips.iter().map(|trip| sample(scenario, trip)).collect();
    let of_cars = sets_speeds.then(|| fitted(&town, &samples));
    let of_nodes = scenario.roads.known_map().and_then(|map| {
        Fit::of(&town, samples.into_iter().filter_map(router(map.without_speeds())).collect(), None)?.model
    });
    Arc::make_mut(&mut scenario.roads).set_times(of_cars, of_nodes);
}
