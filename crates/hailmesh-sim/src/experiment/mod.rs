//! The city of a test: its settings, with rules, prices or a dispatcher of one's own.

mod policies;

use std::sync::Arc;

use hailmesh_market::rules::{DriverRule, RiderRule};
use hailmesh_types::{GeoPoint, Period, Resolution, Tariff};

use crate::adversary::Behaviour;
use crate::city::{
    self, FareLimit, OpenRun, Options, Partition, Report, RunError, Settings, SettingsError, Shares, Signing,
};
use crate::scenario::{GridCity, Operations, RoadReading, Scenario, ScenarioError};
use crate::start_time::WARM_UP_MS;
use crate::{Dispatcher, DriverModel, Policy, Roads, Rule, baseline, built_in_town, import};

/// A simulated city in which every car and every rider is a node. Equal settings give equal results.
///
/// Begin with [`grid`](Self::grid), [`town`](Self::town), [`on_map`](Self::on_map) or
/// [`from_scenario`](Self::from_scenario), change some settings, and call [`run`](Self::run). Each setting consumes the
/// city, so clone it for variants. A share is a number from 0 to 1. The defaults of demand are those of the grid.
///
/// # Demand
///
/// [`drivers`](Self::drivers), [`riders_per_hour`](Self::riders_per_hour) and [`minutes`](Self::minutes) set the size of
/// a run. By default, 200 cars serve about 600 riders in one hour. [`demand_seed`](Self::demand_seed) draws other trips,
/// while [`seed`](Self::seed) gives another run of the same trips. [`acceptance`](Self::acceptance),
/// [`breaks_per_hour`](Self::breaks_per_hour) and [`traffic`](Self::traffic) make drivers and roads less reliable.
///
/// # Faults
///
/// By default, a message takes 50 to 200 ms, one message in a hundred is lost, and one in a hundred arrives twice.
/// Nothing else goes wrong until you ask for it:
///
/// * **The network:** [`partition`](Self::partition), [`loss`](Self::loss), [`latency_ms`](Self::latency_ms).
/// * **Machines:** [`churn_per_min`](Self::churn_per_min), [`restart_all`](Self::restart_all), [`clocks`](Self::clocks).
/// * **Attackers:** [`adversaries`](Self::adversaries), [`adversary`](Self::adversary), [`cheats`](Self::cheats).
///
/// ```
/// # use hailmesh_sim::City;
/// let city = City::grid().drivers(40).riders_per_hour(240.0).minutes(10);
/// // From minute 2 to minute 8, one half of the nodes cannot reach the other half.
/// let split = city.clone().partition(2, 8, 0.5).run();
/// split.assert_sound(); // no car is double-booked
/// assert!(split.mean_wait_s() > city.run().mean_wait_s());
/// ```
///
/// # Results
///
/// A run returns a [`Report`], which prints as a summary. [`Report::assert_sound`] checks the guarantees of safety, such
/// as that no car is double-booked, and [`Report::assert_served`] checks that every rider who could be served was served.
/// [`served`](Report::served), [`mean_wait_s`](Report::mean_wait_s) and [`earnings`](Report::earnings) are
/// the main figures. [`dispatch`](Self::dispatch) runs the same trips under a central dispatcher, for comparison.
///
/// A new release can change the run that a seed gives, so compare two runs in a test instead of asserting exact figures.
///
/// # Rules and prices
///
/// [`driver_rule`](Self::driver_rule) and [`rider_rule`](Self::rider_rule) give your rule to a share of the nodes.
/// [`tariff`](Self::tariff), [`period`](Self::period) and
/// [`fare_limit`](Self::fare_limit) set the prices.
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
    pub(crate) grid: GridCity,
    scenario: Option<Arc<Scenario>>,
    /// The roads of made-up demand, in place of the grid's.
    map: Option<DemandMap>,
    pub(crate) drivers: Option<u32>,
    pub(crate) seed: u64,
    pub(crate) settings: Settings,
    pub(crate) hostile_share: f64,
    /// The last setting of made-up demand, which a given scenario ignores.
    pub(crate) demand_setting: Option<&'static str>,
    options: Options,
    periods: Vec<Period>,
    rules: Shares,
}

/// Roads, and where on them the demand is.
#[derive(Debug, Clone)]
struct DemandMap {
    roads: Roads,
    centre: GeoPoint,
    /// The scenario's name, if not that of the grid.
    name: Option<&'static str>,
}

/// The time of a minute of the run.
fn minute_ms(minute: u32) -> u64 {
    WARM_UP_MS + u64::from(minute) * 60_000
}

impl City {
    /// A downtown of 6 × 4 km with 200 cars and 600 riders in an hour. Its south-west corner is at 40, -74.
    pub fn grid() -> Self {
        Self::of(GridCity::default())
    }

    /// The made-up town of the demo, with 30 cars and 120 riders in an hour. It is 3 km wide, around 45, -30.
    pub fn town() -> Self {
        let name = Some(built_in_town::SCENARIO_NAME);
        let map = DemandMap { roads: built_in_town::roads(), centre: hailmesh_town::centre(), name };
        Self { map: Some(map), ..Self::of(built_in_town::demand()) }
    }

    /// A synthetic city with these parameters.
    pub fn of(grid: GridCity) -> Self {
        Self {
            grid,
            scenario: None,
            map: None,
            drivers: None,
            seed: 1,
            settings: Settings { verify_receipts: true, ..Settings::default() },
            hostile_share: 0.0,
            demand_setting: None,
            options: Options::default(),
            periods: Vec::new(),
            rules: Shares::default(),
        }
    }

    /// A city with given trips. A run ignores `riders_per_hour`, `minutes` and `demand_seed`, with a warning.
    pub fn from_scenario(scenario: Arc<Scenario>) -> Self {
        Self { scenario: Some(scenario), ..Self::grid() }
    }

    /// The cars and riders of [`City::grid`] where the roads of an extract of OpenStreetMap are densest:
    /// `City::on_map(File::open("town.osm.pbf")?)?`. Clone the city for further runs, since its routes take seconds.
    ///
    /// # Errors
    /// When the extract cannot be read, or has no roads for cars.
    pub fn on_map(extract: impl std::io::Read + Send) -> Result<Self, ScenarioError> {
        let files = import::roads("the extract", extract, None)?;
        let reading =
            RoadReading::of_tables("the extract", files.nodes.as_bytes(), files.edges.as_bytes(), None)?;
        let (roads, _) = reading.into_parts();
        Ok(Self { map: Some(DemandMap { centre: roads.downtown(), roads, name: None }), ..Self::grid() })
    }

    /// Gives the nodes the settings of real ones again, after [`City::with`] has changed them. They have those by
    /// default, so a car hides the exact place where it went online.
    pub fn real_node_settings(self) -> Self {
        self.with(|settings| settings.node = city::settings::real_node())
    }

    /// Sets the number of cars. The default is 200 on the grid, 30 in the town, and all cars of a given scenario.
    pub fn drivers(self, drivers: u32) -> Self {
        Self { drivers: Some(drivers), ..self }
    }

    /// Sets the mean number of requests an hour. The default is 600 on the grid, and 120 in the town. A rider gives up
    /// after ten minutes.
    pub fn riders_per_hour(self, riders: f64) -> Self {
        self.with_demand("riders_per_hour", |grid| grid.riders_per_hour = riders)
    }

    /// Sets for how many minutes new riders come. The default is 60. The run takes ten minutes more.
    pub fn minutes(self, minutes: u32) -> Self {
        self.with_demand("minutes", |grid| grid.hours = f64::from(minutes) / 60.0)
    }

    /// Sets the seed of the trips, of the places where cars start, and of the streets' speeds. The default is 1.
    pub fn demand_seed(self, seed: u64) -> Self {
        self.with_demand("demand_seed", |grid| grid.seed = seed)
    }

    fn with_demand(mut self, setting: &'static str, change: impl FnOnce(&mut GridCity)) -> Self {
        change(&mut self.grid);
        Self { demand_setting: Some(setting), ..self }
    }

    /// Sets the seed that selects the fleet and the nodes that get a rule, and that decides all random events. The
    /// default is 1. The trips stay the same.
    pub fn seed(self, seed: u64) -> Self {
        Self { seed, ..self }
    }

    /// Sets the share of messages that a link loses, from 0 to 0.9. The default is 0.01.
    pub fn loss(self, loss: f64) -> Self {
        self.with(|settings| settings.loss = loss)
    }

    /// Sets the range of the time that a message takes one way, within 1 to 10,000 ms. The default is 50 to 200 ms.
    pub fn latency_ms(self, least: u32, most: u32) -> Self {
        self.with(|settings| settings.latency_ms = (least, most))
    }

    /// Sets the share of the simulated nodes that crash in a minute. The default is 0. A crashed node restarts from its
    /// journal after 5 to 30 seconds.
    pub fn churn_per_min(self, churn: f64) -> Self {
        self.with(|settings| settings.churn_per_min = churn)
    }

    /// Makes each simulated node's clock wrong by up to `skew_ms`, and lets it gain or lose up to `drift_ppm` parts per
    /// million. By default all clocks are exact.
    pub fn clocks(self, skew_ms: u32, drift_ppm: u32) -> Self {
        self.with(|settings| (settings.skew_ms, settings.drift_ppm) = (skew_ms, drift_ppm))
    }

    /// Splits the network in two from minute `from_min` to minute `until_min`. About this share of the nodes, chosen at
    /// random, can then reach only each other. Each call adds a partition. By default there is none.
    pub fn partition(self, from_min: u32, until_min: u32, share: f64) -> Self {
        let partition =
            Partition { from_ms: minute_ms(from_min), until_ms: minute_ms(until_min), share, one_way: false };
        self.with(|settings| settings.partitions.push(partition))
    }

    /// Crashes every simulated node at this minute. Each restarts with its journal and its rule. By default this does
    /// not happen.
    pub fn restart_all(self, minute: u32) -> Self {
        self.with(|settings| settings.restart_all_ms = Some(minute_ms(minute)))
    }

    /// Sets the H3 resolutions, from 7 to 10, at which drivers and waiting riders publish where they are. The default
    /// is 10 for drivers and 8 for riders.
    pub fn precision(self, drivers: Resolution, riders: Resolution) -> Self {
        self.with(|settings| (settings.driver_precision, settings.rider_precision) = (drivers, riders))
    }

    /// Draws each drive's time from the spread of recorded trips. Neither nodes nor dispatchers know the draw. By
    /// default a drive takes the time of its route.
    pub const fn traffic(mut self) -> Self {
        self.options.has_traffic = true;
        self
    }

    /// Allows back-to-back trips: a car with a passenger may take its next ride, under nodes and built-in dispatchers
    /// alike. By default only free cars take rides.
    pub const fn next_ride(mut self) -> Self {
        self.options.has_next_rides = true;
        self
    }

    /// Gives this share of the drivers' nodes a destination filter, and a new destination on arrival. The default is 0.
    /// Dispatchers ignore it.
    pub const fn heading(mut self, share: f64) -> Self {
        self.options.heading = share;
        self
    }

    /// Makes riders give up if they have found no car within this time. By default they search until their patience
    /// ends, which is after ten minutes on the grid.
    pub fn search_limit(mut self, limit: std::time::Duration) -> Self {
        self.options.search_limit_ms = limit.as_millis().try_into().ok();
        self
    }

    /// Lets drivers decide by hand, within seconds, and agree to this share of requests. The default is 1, at which
    /// their nodes answer for them.
    pub fn acceptance(self, share: f64) -> Self {
        self.with(|settings| settings.acceptance = share)
    }

    /// Sets the mean number of a driver's breaks in an hour. Each lasts 5 to 15 minutes. The default is 0.
    pub fn breaks_per_hour(self, breaks: f64) -> Self {
        self.with(|settings| settings.breaks_per_h = breaks)
    }

    /// Adds this many attackers of one kind. By default there are none.
    pub fn adversary(self, behaviour: Behaviour, nodes: u32) -> Self {
        self.with(|settings| settings.adversaries.push((behaviour, nodes)))
    }

    /// Adds attackers of every kind, until they are this share of all nodes, from 0 to 0.9. The default is 0.
    pub fn adversaries(self, share: f64) -> Self {
        Self { hostile_share: share.clamp(0.0, 0.9), ..self }
    }

    /// Adds this many cheating nodes, among which five attacks take turns. The default is 0.
    pub fn cheats(self, cheats: u32) -> Self {
        self.with(|settings| settings.cheats = cheats)
    }

    /// Signs with Ed25519, as real nodes do. The default is a stand-in that is hundreds of times faster.
    pub fn real_signatures(self) -> Self {
        self.with(|settings| settings.signing = Signing::Real)
    }

    /// Sets whether the relay of an open city stores and forwards messages (mail) for absent nodes, as a real relay
    /// does. By default it does not.
    pub const fn mail(mut self, has_mail: bool) -> Self {
        self.options.has_mail = has_mail;
        self
    }

    /// Sets the number of worker threads, which does not change the result. The default is 1.
    pub fn threads(self, threads: usize) -> Self {
        self.with(|settings| settings.threads = threads)
    }

    /// Changes any other of the [`Settings`].
    pub fn with(mut self, change: impl FnOnce(&mut Settings)) -> Self {
        change(&mut self.settings);
        self
    }

    /// Gives a rule to a share of the cars, 0 to 1. Each call takes other cars, so the shares add up to at most 1.
    /// [`Report::by_rule`] compares them. A car always drives to a place that its rule has chosen. By default no node
    /// has a rule.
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

    /// Adds a time-of-day tariff: a period in which all cars charge other prices. The first period that matches counts,
    /// and by default there is none. A run begins on a Monday at 00:00.
    pub fn period(mut self, period: Period) -> Self {
        self.periods.push(period);
        self
    }

    /// The most that riders pay: a sum of `Money`, or a multiple of their trip's fare without surge, such as `1.5`
    /// or `1.2..=2.0`. By default there is no limit, and a rider's node refuses only fares far above the going rate.
    pub fn fare_limit(mut self, limit: impl Into<FareLimit>) -> Self {
        self.options.fare_limit = Some(limit.into());
        self
    }

    /// The roads, cars and trips that a run has.
    ///
    /// # Errors
    /// A parameter of the synthetic city outside its bounds.
    pub fn scenario(&self) -> Result<Arc<Scenario>, ScenarioError> {
        if let Some(scenario) = &self.scenario {
            return Ok(Arc::clone(scenario));
        }
        let vehicles = self.grid.vehicles.max(self.drivers.unwrap_or(0));
        let grid = GridCity { vehicles, ..self.grid.clone() };
        let Some(map) = &self.map else { return Ok(Arc::new(grid.generate()?)) };
        let scenario = grid.generate_on(map.roads.clone(), map.centre)?;
        Ok(Arc::new(Scenario { name: map.name.map_or(scenario.name, str::to_owned), ..scenario }))
    }

    /// The scenario, settings, fleet and seed of a run.
    fn plan(&self) -> Result<(Arc<Scenario>, Settings, u32, u64), RunError> {
        if let Some(setting) = self.demand_setting.filter(|_| self.scenario.is_some()) {
            eprintln!("warning: {setting} is ignored, because the trips of from_scenario are given");
        }
        let scenario = self.scenario()?;
        let cars = u32::try_from(scenario.vehicles.len()).unwrap_or(u32::MAX);
        let drivers = self.drivers.unwrap_or(cars);
        let mut settings = self.settings.clone();
        settings.adversaries.extend(self.attackers(drivers as usize + scenario.requests.len()));
        Ok((scenario, settings, drivers, self.seed))
    }

    /// The attackers that make up the wanted share of all nodes, beside the `honest` ones.
    fn attackers(&self, honest: usize) -> Vec<(Behaviour, u32)> {
        let share = self.hostile_share;
        let all = (honest as f64 * share / (1.0 - share)).ceil() as usize;
        let kinds = Behaviour::ALL.len();
        let of = |place: usize| u32::try_from((all + kinds - 1 - place) / kinds).unwrap_or(u32::MAX);
        Behaviour::ALL.iter().enumerate().map(|(place, behaviour)| (*behaviour, of(place))).collect()
    }

    fn announce(&self) {
        println!("city: {}; node settings: {}", self.seeds(), self.settings.node_settings_in_words());
    }

    fn seeds(&self) -> String {
        match self.scenario {
            Some(_) => format!("seed {}", self.seed),
            None => format!("seed {}, demand seed {}", self.seed, self.grid.seed),
        }
    }

    /// Takes the options of the command line.
    #[doc(hidden)]
    pub const fn with_options(mut self, options: Options) -> Self {
        self.options = options;
        self
    }

    /// The value of [`City::seed`].
    #[doc(hidden)]
    #[must_use]
    pub const fn chosen_seed(&self) -> u64 {
        self.seed
    }

    /// Begins a run that nodes of an application can join.
    #[doc(hidden)]
    pub fn open(&self, prints_seed: bool) -> Result<OpenRun, RunError> {
        if prints_seed {
            self.announce();
        }
        let (scenario, settings, fleet, seed) = self.plan()?;
        OpenRun::new(&scenario, &settings, &self.options, &self.rules, (fleet, seed), self.seeds())
    }

    /// Runs the nodes. Prints the seed first, so that a failure can be repeated.
    ///
    /// # Panics
    /// On an error of [`City::try_run`].
    #[must_use]
    pub fn run(&self) -> Report {
        self.announce();
        self.try_run().unwrap_or_else(|error| panic!("{error}"))
    }

    /// Runs the nodes.
    ///
    /// # Errors
    /// A setting that is outside its bounds.
    pub fn try_run(&self) -> Result<Report, RunError> {
        let (scenario, settings, fleet, seed) = self.plan()?;
        let mut options = self.options;
        options.checks_service = true;
        city::run_ruled(
            (&scenario, &Operations::with_periods(&self.periods)),
            &settings,
            &options,
            &self.rules,
            fleet,
            seed,
            &mut |_| {},
        )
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
        let (scenario, mut settings, fleet, seed) = self.plan()?;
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
        let operations = Operations::with_periods(&self.periods);
        let ran = baseline::dispatch(
            (&scenario, &operations),
            fleet,
            seed,
            policy,
            &options,
            1,
            Some(&mut dispatcher),
        )?;
        Ok(Report::of_dispatcher(name, (&scenario, &operations), &options, ran))
    }
}
