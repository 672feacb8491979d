//! Sets the speeds of roads by the recorded times of trips.
//!
//! A ride takes a time at the kerb, and its drive. Roads in the centre, where half of the trips begin, have one factor
//! on their times, and all other roads another. Every second trip sets these three numbers, and the others check them.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::operations::middle;
use super::{Scenario, TripRequest};
use crate::quoted::counted;
use crate::roads::{Junction, RoadsError};

/// With fewer trips, all roads get one factor, and the time at the kerb stays.
const FULL_FIT_TRIPS_MIN: usize = 30;
/// More trips do not improve the fit.
const TRIPS_MAX: usize = 4_000;
/// A trip that differs from the map by more than this factor was no plain drive.
const OUTLIER_FACTOR: f64 = 8.0;
/// The bounds of the factor on a road's time, and of that on the time at the kerb.
const FACTOR_RANGES: [(f64, f64); 3] = [(0.25, 6.0), (0.25, 6.0), (0.5, 8.0)];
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

pub(super) fn median(values: impl Iterator<Item = f64>) -> Option<f64> {
    let mut values: Vec<f64> = values.filter(|value| value.is_finite()).collect();
    values.sort_by(f64::total_cmp);
    Some(values.get(values.len() / 2)?.midpoint(values[(values.len() - 1) / 2]))
}

fn ratio(scenario: &Scenario, (trip, recorded_ms): &Timed) -> f64 {
    (f64::from(scenario.roads.drive(trip.from_junction, trip.to_junction).ms) + scenario.boarding_ms as f64)
        / recorded_ms
}

/// The trips with a likely recorded time: those that set the speeds, and those that check them.
pub(super) fn halves(scenario: &Scenario, recorded_ms: &[Option<u64>]) -> [Vec<Timed>; 2] {
    let all = scenario.requests.iter().zip(recorded_ms).filter_map(|(trip, ms)| Some((*trip, (*ms)? as f64)));
    let some = all.clone().step_by(all.count() / TRIPS_MAX + 1);
    let likely: Vec<Timed> =
        some.filter(|trip| ratio(scenario, trip).ln().abs() <= OUTLIER_FACTOR.ln()).collect();
    [0, 1].map(|first| likely.iter().skip(first).step_by(2).copied().collect())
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

/// Sets the speeds and the time at the kerb.
pub(super) fn calibrate(scenario: &mut Scenario, trips: &[Timed]) -> Result<(), RoadsError> {
    let roads = Arc::clone(&scenario.roads);
    let Some(centre) = middle(&mut scenario.requests.clone()).map(|middle| roads.point(middle)) else {
        return Ok(());
    };
    let radius_m = median(scenario.requests.iter().map(|trip| trip.from.distance_m(centre))).unwrap_or(0.0);
    let zone = |junction: Junction| usize::from(roads.point(junction).distance_m(centre) > radius_m);
    let shares = |(trip, recorded_ms): &Timed| {
        let mut parts_ms = [0.0, 0.0, scenario.boarding_ms as f64];
        for link in roads.timed_path(trip.from_junction, trip.to_junction).windows(2) {
            parts_ms[zone(link[0].0)] += f64::from(link[1].1 - link[0].1);
        }
        parts_ms.map(|ms| ms / recorded_ms)
    };
    let factors = fit(&trips.iter().map(shares).collect::<Vec<_>>());
    scenario.roads = Arc::new(roads.slowed(|link| factors[zone(link.from)])?);
    scenario.boarding_ms = (scenario.boarding_ms as f64 * factors[2]) as u64;
    Ok(())
}

/// The factors with which the parts of each trip, as shares of its recorded time, come closest to 1. It is a pattern
/// search for the least absolute logarithms, so that detours and waiting weigh little.
fn fit(trips: &[[f64; 3]]) -> [f64; 3] {
    let bounded = |factors: [f64; 3]| {
        std::array::from_fn(|at| factors[at].clamp(FACTOR_RANGES[at].0, FACTOR_RANGES[at].1))
    };
    let common =
        median(trips.iter().map(|[inner, outer, kerb]| (1.0 - kerb) / (inner + outer))).unwrap_or(1.0);
    let mut best: [f64; 3] = bounded([common, common, 1.0]);
    let error = |factors: [f64; 3]| -> f64 {
        trips
            .iter()
            .map(|parts| {
                parts.iter().zip(factors).map(|(part, factor)| part * factor).sum::<f64>().ln().abs()
            })
            .sum()
    };
    let mut step: f64 = 1.3;
    while step > 1.005 && trips.len() >= FULL_FIT_TRIPS_MIN {
        // The kerb is a small part of a ride, and takes larger steps.
        let neighbour = |way: i32| {
            bounded([
                best[0] * step.powi(way % 3 - 1),
                best[1] * step.powi(way / 3 % 3 - 1),
                best[2] * step.powi(3 * (way / 9 - 1)),
            ])
        };
        let least = error(best);
        match (0..27).map(neighbour).find(|factors| error(*factors) < least - 1e-6) {
            Some(better) => best = better,
            None => step = step.sqrt(),
        }
    }
    best
}
