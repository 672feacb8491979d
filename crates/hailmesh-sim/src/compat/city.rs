//! The first builder of a city.

use std::sync::Arc;

use hailmesh_types::Resolution;

use crate::adversary::Behaviour;
use crate::city::{Report, RunError, Settings, Signing};
use crate::scenario::{GridCity, Scenario, ScenarioError};

#[deprecated(note = "use `hailmesh_sim::City`")]
#[derive(Debug, Clone)]
pub struct City(crate::City);

impl From<City> for crate::City {
    fn from(city: City) -> Self {
        city.0
    }
}

/// Setters that stay `const`, and so cannot forward.
macro_rules! const_setters {
    ($($name:ident($($argument:ident: $kind:ty),+) { $($($field:ident).+ = $value:expr),+ })+) => {$(
        #[must_use]
        pub const fn $name(mut self, $($argument: $kind),*) -> Self {
            $(self.0.$($field).+ = $value;)+
            self
        }
    )+};
}

macro_rules! forwarders {
    ($($name:ident($($argument:ident: $kind:ty),+);)+) => {$(
        #[must_use]
        pub fn $name(self, $($argument: $kind),*) -> Self {
            Self(self.0.$name($($argument),*))
        }
    )+};
}

impl City {
    #[must_use]
    pub fn grid() -> Self {
        Self(crate::City::grid())
    }

    #[must_use]
    pub fn of(grid: GridCity) -> Self {
        Self(crate::City::of(grid))
    }

    #[must_use]
    pub fn from_scenario(scenario: Arc<Scenario>) -> Self {
        Self(crate::City::from_scenario(scenario))
    }

    const_setters! {
        drivers(count: u32) { drivers = Some(count) }
        riders_per_hour(riders: f64) { grid.riders_per_hour = riders, demand_setting = Some("riders_per_hour") }
        demand_seed(seed: u64) { grid.seed = seed, demand_setting = Some("demand_seed") }
        loss(loss: f64) { settings.loss = loss }
        latency_ms(least: u32, most: u32) { settings.latency_ms = (least, most) }
        churn_per_min(churn: f64) { settings.churn_per_min = churn }
        clocks(skew_ms: u32, drift_ppm: u32) { settings.skew_ms = skew_ms, settings.drift_ppm = drift_ppm }
        precision(drivers: Resolution, riders: Resolution) {
            settings.driver_precision = drivers, settings.rider_precision = riders
        }
        acceptance(share: f64) { settings.acceptance = share }
        breaks_per_hour(breaks: f64) { settings.breaks_per_h = breaks }
        adversaries(share: f64) { hostile_share = share.clamp(0.0, 0.9) }
        cheats(cheats: u32) { settings.cheats = cheats }
        threads(threads: usize) { settings.threads = threads }
        seed(seed: u64) { seed = seed }
    }

    forwarders! {
        minutes(minutes: u32);
        partition(from_min: u32, until_min: u32, share: f64);
        restart_all(minute: u32);
        adversary(behaviour: Behaviour, nodes: u32);
        with(change: impl FnOnce(&mut Settings));
    }

    #[must_use]
    pub const fn real_signatures(mut self) -> Self {
        self.0.settings.signing = Signing::Real;
        self
    }

    #[deprecated(note = "use `restart_all`")]
    #[must_use]
    pub fn restart_everybody(self, minute: u32) -> Self {
        self.restart_all(minute)
    }

    pub fn scenario(&self) -> Result<Arc<Scenario>, ScenarioError> {
        self.0.scenario()
    }

    pub fn try_run(&self) -> Result<Report, RunError> {
        Ok(self.0.try_run()?.base)
    }

    #[must_use]
    pub fn run(&self) -> Report {
        self.0.run().base
    }
}
