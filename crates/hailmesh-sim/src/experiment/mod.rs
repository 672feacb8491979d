//! A city with rules, prices or a dispatcher of one's own.

mod prices;
mod results;
mod shares;

use std::sync::Arc;

use hailmesh_market::rules::{DriverRule, RiderRule};
use hailmesh_types::{Resolution, Tariff};

pub use self::prices::FareLimit;
pub use self::results::{ByRule, Report, RuleFigures};
pub(crate) use self::shares::{Assigned, Shares};
use crate::adversary::Behaviour;
use crate::city::{self, Options, RunError, Settings, SettingsError};
use crate::scenario::{GridCity, Scenario};
use crate::{Dispatcher, DriverModel, Policy, Rule, baseline};

/// A simulated city in which every car and every rider is a node. Equal settings give equal results.
///
/// ```
/// # use hailmesh_market::rules::{DriverRule, Surroundings};
/// # use hailmesh_sim::City;
/// struct Dear;
/// impl DriverRule for Dear {
///     fn surge(&self, _: &Surroundings<'_>) -> Option<f64> { Some(3.0) }
/// }
/// let city = City::grid().drivers(20).riders_per_hour(120.0).minutes(10);
/// let report = city.fare_limit(1.5).driver_rule(0.5, Dear).run();
/// report.assert_sound();
/// assert!(report.by_rule()["Dear"].rides < report.by_rule()["default"].rides, "{report}");
/// ```
#[derive(Debug, Clone)]
#[must_use]
pub struct City {
    base: city::City,
    options: Options,
    rules: Shares,
}

/// Setters that [`city::City`] implements.
macro_rules! setters {
    ($($(#[$doc:meta])+ $name:ident($($argument:ident: $kind:ty),*);)+) => {$(
        $(#[$doc])+
        pub fn $name(self, $($argument: $kind),*) -> Self {
            Self { base: self.base.$name($($argument),*), ..self }
        }
    )+};
}

impl From<city::City> for City {
    fn from(base: city::City) -> Self {
        Self { base, options: Options::default(), rules: Shares::default() }
    }
}

impl City {
    /// Gives the nodes the settings of real ones, which makes a run slower. Without it, cars show where their shifts
    /// begin and exchange fewer messages during a ride, and a run prints "not those of a real node".
    pub fn real_node_settings(self) -> Self {
        let real = hailmesh_market::Config { hide_start: true, ..hailmesh_market::Config::default() };
        Self { base: self.base.with(|settings| settings.node = real), ..self }
    }

    /// A downtown of 6 × 4 km with 200 cars and 600 riders in an hour. Its south-west corner is at 40, -74.
    pub fn grid() -> Self {
        city::City::grid().into()
    }

    /// A synthetic city with these parameters.
    pub fn of(grid: GridCity) -> Self {
        city::City::of(grid).into()
    }

    /// A city with given trips. A run ignores `riders_per_hour`, `minutes` and `demand_seed`, with a warning.
    pub fn from_scenario(scenario: Arc<Scenario>) -> Self {
        city::City::from_scenario(scenario).into()
    }

    setters! {
        /// The number of cars.
        drivers(drivers: u32);
        /// The mean number of requests an hour. A rider gives up after ten minutes.
        riders_per_hour(riders: f64);
        /// How long demand lasts. The run takes ten minutes more.
        minutes(minutes: u32);
        /// The seed of the fleet, of the nodes that get a rule, and of all random events. The trips stay.
        seed(seed: u64);
        /// The seed of the trips, of the cars' starts and of the streets' speeds.
        demand_seed(seed: u64);
        /// The share of messages that a link loses, 0 to 0.9.
        loss(loss: f64);
        /// One-way latency, milliseconds.
        latency_ms(least: u32, most: u32);
        /// The share of the nodes that crash in a minute, 0 to 1.
        churn_per_min(churn: f64);
        /// The greatest error and drift of clocks.
        clocks(skew_ms: u32, drift_ppm: u32);
        /// Cuts this share of the nodes off from one minute of the run to another.
        partition(from_min: u32, until_min: u32, share: f64);
        /// Every node crashes at this minute, and comes back with its journal and its rule.
        restart_all(minute: u32);
        /// How finely drivers and waiting riders tell where they are.
        precision(drivers: Resolution, riders: Resolution);
        /// Drivers decide by hand, within seconds, and agree to this share of requests.
        acceptance(share: f64);
        /// The mean number of a driver's breaks, of 5 to 15 minutes each.
        breaks_per_hour(breaks: f64);
        /// Adds attackers of one kind.
        adversary(behaviour: Behaviour, nodes: u32);
        /// Adds attackers of every kind, until they are this share of all nodes, 0 to 0.9.
        adversaries(share: f64);
        /// Worker threads; the result is the same.
        threads(threads: usize);
        /// Changes any other setting.
        with(change: impl FnOnce(&mut Settings));
    }

    /// Gives a rule to a share of the cars, 0 to 1. Each call takes other cars, so the shares add up to at most 1.
    /// [`Report::by_rule`] compares them. A car always drives to a place that its rule has chosen.
    pub fn driver_rule(mut self, share: f64, rule: impl DriverRule) -> Self {
        self.rules.add_driver(share, Arc::new(rule));
        self
    }

    /// Gives a rule to a share of the riders, as [`City::driver_rule`] does. [`Report::by_rider_rule`] compares them.
    pub fn rider_rule(mut self, share: f64, rule: impl RiderRule) -> Self {
        self.rules.add_rider(share, Arc::new(rule));
        self
    }

    /// What all cars charge. The default is 2.50 USD, 1.20 a kilometre and 0.30 a minute, and at least 5.00.
    pub const fn tariff(mut self, tariff: Tariff) -> Self {
        self.options.tariff = tariff;
        self
    }

    /// The most that riders pay: a sum of `Money`, or a multiple of their trip's fare without surge, such as `1.5`
    /// or `1.2..=2.0`. Without a limit a rider's node refuses only fares far above the going rate.
    pub fn fare_limit(mut self, limit: impl Into<FareLimit>) -> Self {
        self.options.fare_limit = Some(limit.into());
        self
    }

    /// Runs the nodes. Prints the seed first, so that a failure can be repeated.
    ///
    /// # Panics
    /// On an error of [`City::try_run`].
    #[must_use]
    pub fn run(&self) -> Report {
        self.base.announce();
        self.try_run().unwrap_or_else(|error| panic!("{error}"))
    }

    /// Runs the nodes.
    ///
    /// # Errors
    /// A setting that is outside its bounds.
    pub fn try_run(&self) -> Result<Report, RunError> {
        let (scenario, settings, fleet, seed) = self.base.plan()?;
        city::run_ruled(&scenario, &settings, &self.options, &self.rules, fleet, seed, &mut |_| {})
    }

    /// Runs the same trips and cars without nodes. The dispatcher gets a batch every 1 to 600 seconds.
    ///
    /// # Panics
    /// On an error of [`City::try_dispatch`].
    #[must_use]
    pub fn dispatch(&self, every_s: u32, dispatcher: impl Dispatcher) -> Report {
        self.try_dispatch(every_s, dispatcher).unwrap_or_else(|error| panic!("{error}"))
    }

    /// Runs the same trips and cars under a dispatcher.
    ///
    /// # Errors
    /// An impossible order, a setting outside its bounds, or one that only nodes have, such as a rule or loss.
    pub fn try_dispatch(&self, every_s: u32, mut dispatcher: impl Dispatcher) -> Result<Report, RunError> {
        let (scenario, mut settings, fleet, seed) = self.base.plan()?;
        settings.check()?;
        let refuse = |what, value, expected| Err(SettingsError { what, value, expected }.into());
        let name = dispatcher.name().to_owned();
        let is_plain = name.chars().all(|c| c.is_alphanumeric() || "-_:+".contains(c));
        if !is_plain || !name.starts_with(char::is_alphabetic) || name.starts_with("p2p") {
            let expected = "a letter, then letters, digits or -_:+, and no p2p at the start";
            return refuse("the dispatcher's name", format!("{name:?}"), expected);
        }
        if !(1..=600).contains(&every_s) {
            return refuse("the time between batches", format!("{every_s} s"), "1 to 600 s");
        }
        settings.adversaries.retain(|(_, nodes)| *nodes > 0);
        let Settings { acceptance, threads, verify_receipts, .. } = settings;
        if !self.rules.is_empty()
            || settings != (Settings { acceptance, threads, verify_receipts, ..Settings::default() })
        {
            let what = "a rule, or a setting of links, faults, breaks or nodes,";
            return refuse(what, "set".to_owned(), "none under a dispatcher, which runs no nodes");
        }
        let mut options = self.options;
        options.drivers = (acceptance < 1.0).then(|| DriverModel::accepting(acceptance, 1.0));
        let policy = Policy::Dispatcher { rule: Rule::Batched { seconds: every_s }, moves: false };
        let ran = baseline::dispatch(&scenario, fleet, seed, policy, &options, 1, Some(&mut dispatcher))?;
        Ok(Report::of_dispatcher(name, &scenario, &options, ran))
    }
}
