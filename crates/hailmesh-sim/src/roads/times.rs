//! Roads whose times follow recorded trips.

use std::sync::Arc;

use hailmesh_roads::times::{RoutedDrive, TimeModel};
use hailmesh_types::Duration;

use super::{Drive, Junction, Kind, Roads};
use crate::start_time::timestamp;

/// The recorded times of a town.
#[derive(Debug, Clone, Default)]
pub(super) struct Times {
    /// What the drives of cars take.
    pub(super) of_cars: Option<TimeModel>,
    /// The model of a map without speeds, in place of the map's own.
    pub(super) of_nodes: Option<TimeModel>,
}

impl Roads {
    /// [`Roads::drive`] from this time of the scenario on. The two differ where recorded trips have set the times.
    #[must_use]
    pub fn drive_at(&self, from: Junction, to: Junction, t_ms: u64) -> Drive {
        let plain = self.drive(from, to);
        let estimate =
            |times: &TimeModel| times.estimate(self.routed_in(from, to, t_ms, plain.ms)).as_millis();
        Drive { ms: self.times.of_cars.as_ref().map_or(plain.ms, estimate), ..plain }
    }

    /// A drive on the plain map, from which a model of times makes its estimate.
    pub fn routed(&self, from: Junction, to: Junction, t_ms: u64) -> RoutedDrive {
        self.routed_in(from, to, t_ms, self.drive(from, to).ms)
    }

    fn routed_in(&self, from: Junction, to: Junction, t_ms: u64, ms: u32) -> RoutedDrive {
        RoutedDrive {
            ends: [self.point(from), self.point(to)],
            start: timestamp(t_ms),
            time: Duration::from_millis(ms),
        }
    }

    /// Replaces the models that are given.
    pub fn set_times(&mut self, of_cars: Option<TimeModel>, of_nodes: Option<TimeModel>) {
        self.times = Times { of_cars: of_cars.or(self.times.of_cars.take()), of_nodes };
        if let Kind::Network { estimators, .. } = &mut self.kind {
            *estimators = Arc::default();
        }
    }

    /// Sets the clock of a fitted map, so that a run's first hour is that of its trips.
    pub fn with_clock(mut self, utc_offsets: &[(i64, i64)]) -> Self {
        if let Some(times) =
            self.times.of_cars.take().map(|times| times.with_utc_offsets(utc_offsets.to_vec()))
        {
            self.map =
                self.map.map(|map| Arc::new(Arc::unwrap_or_clone(map).with_times(Some(times.clone()))));
            self.set_times(Some(times), None);
        }
        self
    }
}
