//! How soon riders know that a car comes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Figures;
use crate::{RideOutcome, RunOutcome};

/// The shares of riders whose first car agreed soon after their request, from 0 to 1.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FirstCar {
    /// The share of all riders with a car within 30 s.
    pub all_within_30s: f64,
    /// The share of the served riders with a car within 30 s.
    pub served_within_30s: f64,
    /// The share of the served riders with a car within 60 s.
    pub served_within_60s: f64,
}

impl FirstCar {
    /// The heads of the table of [`FirstCar::row`].
    pub const COLUMNS: &[&str] =
        &["policy", "fleet", "seed", "car within 30 s", "of those served", "… within 60 s"];

    pub(crate) fn of(run: &RunOutcome, first_car_ms: &BTreeMap<u32, u64>) -> Self {
        let search_ms = |ride: &RideOutcome| {
            let last = ride.matched_ms.map(|at| at.saturating_sub(ride.requested_ms));
            first_car_ms.get(&ride.request).copied().or(last)
        };
        let share = |rides: &[&RideOutcome], limit_ms| {
            let within = rides.iter().filter(|ride| search_ms(ride).is_some_and(|ms| ms <= limit_ms)).count();
            (1e6 * within as f64 / rides.len().max(1) as f64).round() / 1e6
        };
        let served = Vec::from_iter(run.rides.iter().filter(|ride| ride.picked_up_ms.is_some()));
        Self {
            all_within_30s: share(&Vec::from_iter(&run.rides), 30_000),
            served_within_30s: share(&served, 30_000),
            served_within_60s: share(&served, 60_000),
        }
    }

    /// The cells of a run. The caller must escape them.
    #[must_use]
    pub fn row(&self, run: &Figures) -> Vec<String> {
        let shares = [self.all_within_30s, self.served_within_30s, self.served_within_60s];
        let names = [run.policy.clone(), run.fleet.to_string(), run.seed.to_string()];
        [names, shares.map(|share| format!("{:.1} %", 100.0 * share))].concat()
    }
}
