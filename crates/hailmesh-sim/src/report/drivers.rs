//! The figures of drivers who decide by hand.

use serde::{Deserialize, Serialize};

use super::figures::{Figures, count, ratio};
use crate::driver_model::DriverCounts;
use crate::outcome::RunOutcome;

/// What a run asked of its drivers, for each ride that led to a pickup; none without such a ride.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DriverFigures {
    /// The most drivers to whom a dispatcher offered a ride at once; none for nodes.
    pub offered_to: Option<u8>,
    /// Requests that came on a driver's screen.
    pub requests_shown_per_ride: Option<f64>,
    /// Drivers' yeses that led to no pickup, per ride.
    pub yeses_in_vain_per_ride: Option<f64>,
    /// Drivers' yeses after which the rider changed to another car, per ride.
    pub yeses_lost_to_changes_per_ride: Option<f64>,
}

impl DriverFigures {
    /// The figures of a run.
    #[must_use]
    pub fn of(run: &RunOutcome, counts: &DriverCounts) -> Self {
        let served = run.rides.iter().filter(|ride| ride.picked_up_ms.is_some()).count() as u64;
        let changes = run.rides.iter().map(|ride| u64::from(ride.changes)).sum();
        let per_ride = |n: u64| ratio(count(n), count(served), 3);
        Self {
            offered_to: counts.offered_to,
            requests_shown_per_ride: per_ride(counts.shown),
            yeses_in_vain_per_ride: per_ride(counts.yeses.saturating_sub(served)),
            yeses_lost_to_changes_per_ride: per_ride(changes),
        }
    }
}

/// The [`DriverFigures`] of several runs as text, the same in the terminal and in the report.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct DriverTable {
    /// One row for each run whose drivers decided. The caller must escape a cell before showing it.
    pub rows: Vec<Vec<String>>,
}

impl DriverTable {
    /// The title of each column.
    pub const COLUMNS: &[&str] = &["fleet", "policy", "seed", "shown/ride", "in vain", "offered to"];
    /// The title of the table.
    pub const TITLE: &str = "What drivers were asked";
    /// What the columns mean.
    pub const LEGEND: &str = "For each pickup: requests that came on a driver's screen, and yeses that \
                                     led to no pickup. A dispatcher offers a ride to one driver or to several at once.";

    /// The table of these runs. `drivers` has their figures in the same order.
    #[must_use]
    pub fn of(runs: &[Figures], drivers: &[Option<DriverFigures>]) -> Self {
        let cell = |value: Option<f64>| value.map_or_else(|| "-".to_owned(), |value| format!("{value:.2}"));
        let row = |(run, drivers): (&Figures, &Option<DriverFigures>)| {
            let drivers = drivers.as_ref()?;
            let offered_to = match drivers.offered_to {
                None => "-".to_owned(),
                Some(1) => "one driver".to_owned(),
                Some(most) => format!("up to {most} drivers"),
            };
            Some(vec![
                run.fleet.to_string(),
                run.policy.clone(),
                run.seed.to_string(),
                cell(drivers.requests_shown_per_ride),
                cell(drivers.yeses_in_vain_per_ride),
                offered_to,
            ])
        };
        Self { rows: runs.iter().zip(drivers).filter_map(row).collect() }
    }
}
