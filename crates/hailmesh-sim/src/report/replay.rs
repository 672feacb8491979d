//! `replay.json`.

use std::collections::BTreeMap;

use serde::Serialize;

use super::map::streets;
use crate::outcome::{RideOutcome, RunOutcome};
use crate::roads::{Junction, Roads};
use crate::scenario::Scenario;

/// What cars did under each policy, for a page that plays the city. All times are seconds.
#[derive(Debug, Clone, Serialize)]
pub struct Replay {
    name: String,
    /// The end of the last ride.
    end: f64,
    /// How long riders wait at most.
    patience: f64,
    /// Latitude and longitude, in 1e-5 degrees.
    points: Vec<[i32; 2]>,
    /// The ends of each piece of street, as indices into `points`.
    streets: Vec<[usize; 2]>,
    runs: Vec<ReplayRun>,
    #[serde(skip)]
    known: BTreeMap<Junction, usize>,
}

#[derive(Debug, Clone, Serialize)]
struct ReplayRun {
    policy: String,
    fleet: u32,
    seed: u64,
    /// Where each car stands at first.
    cars: Vec<usize>,
    rides: Vec<ReplayRide>,
}

#[derive(Debug, Clone, Serialize)]
struct ReplayRide {
    asked: f64,
    /// Where the rider waits.
    at: usize,
    /// None: the request was lost.
    #[serde(flatten)]
    drive: Option<ReplayDrive>,
}

/// Times and ways of the car.
#[derive(Debug, Clone, Serialize)]
struct ReplayDrive {
    car: u32,
    set_out: f64,
    picked_up: f64,
    left: f64,
    dropped: f64,
    there: Vec<usize>,
    on: Vec<usize>,
}

impl Replay {
    /// A replay of the scenario's city, with no runs yet.
    #[must_use]
    pub fn of(scenario: &Scenario) -> Self {
        let mut replay = Self {
            name: scenario.name.clone(),
            end: 0.0,
            patience: seconds(scenario.patience_ms),
            points: Vec::new(),
            streets: Vec::new(),
            runs: Vec::new(),
            known: BTreeMap::new(),
        };
        for ends in streets(&scenario.roads) {
            let ends = ends.map(|junction| replay.point(&scenario.roads, junction));
            replay.streets.push(ends);
        }
        replay
    }

    /// Adds a run of this scenario.
    pub fn add(&mut self, scenario: &Scenario, run: &RunOutcome) {
        let roads = &scenario.roads;
        let fleet = scenario.fleet(run.fleet, run.seed).unwrap_or_default();
        let cars = fleet.iter().map(|car| self.point(roads, car.junction)).collect();
        let rides = run.rides.iter().map(|ride| {
            let drive = self.drive(roads, scenario.boarding_ms, ride);
            self.end = drive.as_ref().map_or(self.end, |drive| self.end.max(drive.dropped));
            ReplayRide { asked: seconds(ride.requested_ms), at: self.point(roads, ride.from), drive }
        });
        let rides = rides.collect();
        let (policy, fleet, seed) = (run.policy.to_string(), run.fleet, run.seed);
        self.runs.push(ReplayRun { policy, fleet, seed, cars, rides });
    }

    fn drive(&mut self, roads: &Roads, boarding_ms: u64, ride: &RideOutcome) -> Option<ReplayDrive> {
        let (car, picked_up) = (ride.vehicle?, ride.picked_up_ms?);
        let left = picked_up + boarding_ms;
        // A ride that was under way at the end of the run goes on as it would have.
        let dropped =
            ride.dropped_ms.unwrap_or_else(|| left + u64::from(roads.drive_at(ride.from, ride.to, left).ms));
        let mut way = |from, to| roads.path(from, to).into_iter().map(|at| self.point(roads, at)).collect();
        Some(ReplayDrive {
            car,
            set_out: seconds(picked_up.saturating_sub(ride.pickup_ms.into())),
            picked_up: seconds(picked_up),
            left: seconds(left.min(dropped)),
            dropped: seconds(dropped),
            there: way(ride.set_out.unwrap_or(ride.from), ride.from),
            on: way(ride.from, ride.to),
        })
    }

    fn point(&mut self, roads: &Roads, junction: Junction) -> usize {
        *self.known.entry(junction).or_insert_with(|| {
            let point = roads.point(junction);
            self.points.push([point.lat_e7() / 100, point.lon_e7() / 100]);
            self.points.len() - 1
        })
    }
}

fn seconds(ms: u64) -> f64 {
    ms as f64 / 1_000.0
}
