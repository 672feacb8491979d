//! The driving times of simulated nodes, from the code of real ones.

use std::sync::Arc;

use hailmesh_market::Config;
use hailmesh_market::matching::{Spot, StraightLine, TravelTime};
use hailmesh_types::{Cell, Duration, Resolution};

use crate::roads::Roads;

/// Driving times for the nodes of each thread. All give the same answers, and none waits for another.
pub(super) fn for_threads(roads: &Roads, config: &Config, threads: usize) -> Vec<Arc<dyn TravelTime>> {
    let line = StraightLine { speed_kmh: config.speed_kmh };
    match roads.estimators(line, threads) {
        Some(estimators) => estimators.into_iter().map(|estimator| estimator as _).collect(),
        None => (0..threads).map(|_| Arc::new(line) as _).collect(),
    }
}

/// The driving times that a node with the default configuration expects on the roads of a scenario.
pub struct RoadTimes(Arc<dyn TravelTime>);

impl RoadTimes {
    /// The times between cells of any resolution.
    #[must_use]
    pub fn new(roads: &Arc<Roads>, _resolutions: &[Resolution]) -> Self {
        Self(for_threads(roads, &Config::default(), 1).remove(0))
    }

    /// Expected driving time from somewhere in one cell to somewhere in the other, milliseconds.
    #[must_use]
    pub fn drive_ms(&self, from: Cell, to: Cell) -> u32 {
        self.drive(Spot::Cell(from), Spot::Cell(to)).as_millis()
    }
}

impl TravelTime for RoadTimes {
    fn drive(&self, from: Spot, to: Spot) -> Duration {
        self.0.drive(from, to)
    }
}

impl std::fmt::Debug for RoadTimes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RoadTimes").finish_non_exhaustive()
    }
}
