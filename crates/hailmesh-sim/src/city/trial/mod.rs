//! Trials: thousands of tiny cities, each with a random subset of all faults.
//!
//! A trial has a few cars, and a few more riders who ask in bursts, so that they want the same cars.
//! Faults of random kinds and strengths happen for some minutes. Then nothing goes wrong for a
//! minute. Everything follows from one seed.
//!
//! A trial in a [`town`] also draws the town, lasts up to two days, and has the checks of service.

mod tally;
mod town;

use std::fmt;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use hailmesh_market::Config;
use hailmesh_types::Duration;
use hailmesh_wire::relays::KNOWN_RELAYS_MAX;

pub use self::tally::{Failure, Tally, TownTally};
use self::town::Town;
use super::engine::{Run, run_ruled};
use super::fault::{Faults, Slow, Spike};
use super::settings::{Options, Partition, RunError, Settings};
use crate::checker::Losses;
use crate::city::Shares;
use crate::cluster::SeededBug;
use crate::draws::Draws;
use crate::scenario::{GridCity, Scenario};
use crate::start_time::WARM_UP_MS;

/// The speed of the streets, and that which nodes expect. It is high so that rides end within the trial.
const SPEED_KMH: u16 = 80;
/// How long riders ask for rides, milliseconds.
const DEMAND_MS: u32 = 90_000;
/// How long a rider waits for a car, milliseconds.
const WAIT_MAX_MS: u64 = 90_000;
/// How long faults go on after the last request, milliseconds.
const FAULT_TAIL_MS: u64 = 40_000;
/// After the last fault both sides of every agreement have this long to agree, milliseconds.
const RECOVERY_MS: u64 = 60_000;
/// When faults begin: nodes are up, and the first request is about to come.
const FAULTS_START_MS: u32 = 50_000;
/// When faults end.
const FAULTS_END_MS: u64 = WARM_UP_MS + DEMAND_MS as u64 + FAULT_TAIL_MS;

/// A city and what goes wrong in it.
#[derive(Debug, Clone)]
pub struct Trial {
    /// The seed from which the trial's city and faults are drawn.
    pub seed: u64,
    /// The number of cars.
    pub drivers: u32,
    /// People who want a ride, at the most.
    pub riders: u32,
    /// The settings of the run, with its plan of faults.
    pub settings: Settings,
    capped: bool,
    options: Options,
    /// None for a tiny city.
    town: Option<Town>,
}

impl Trial {
    /// The trial of a seed in a tiny city.
    #[must_use]
    pub fn of(seed: u64) -> Self {
        let mut draws = Draws::of(seed, 0x7e57, 0, 0);
        let drivers = draws.between(2, 4);
        let riders = draws.between(2, 7);
        let mut settings = Settings {
            latency_ms: (50, *pick(&mut draws, &[100, 200, 800, 2_000])),
            loss: 0.0,
            duplication: 0.0,
            down_ms: (500, 20_000),
            verify_receipts: true,
            node: node(),
            ..Settings::default()
        };
        if draws.chance(0.2) {
            settings.acceptance = 0.8;
        }
        let faults = faults(&mut draws, &mut settings);
        settings.faults = Some(faults);
        let capped = draws.chance(0.25);
        if capped {
            cap(&mut draws, &mut settings.node);
        }
        let freezing = if draws.chance(0.3) { *pick(&mut draws, &[0.3, 1.0]) } else { 0.0 };
        settings.node.hide_start = draws.chance(0.5);
        let is_relayed = draws.chance(0.5);
        let options = Options { freezing, is_relayed, ..Options::default() };
        Self { seed, drivers, riders, settings, capped, options, town: None }
    }

    /// Sets the share of nodes that freeze now and then, as phones with locked screens do.
    #[must_use]
    pub const fn with_freezing(mut self, share: f64) -> Self {
        self.options.freezing = share;
        self
    }

    /// Makes every node a phone behind a group of so many relays: at least one, and at most 64.
    #[must_use]
    pub fn with_relays(mut self, count: u8) -> Self {
        self.options.is_relayed = true;
        self.options.relay_partners = count.clamp(1, KNOWN_RELAYS_MAX as u8) - 1;
        self
    }

    /// Seeds this bug in every host, if the trial has a plan of faults.
    #[must_use]
    pub fn with_bug(mut self, bug: SeededBug) -> Self {
        if let Some(faults) = self.settings.faults.as_mut() {
            faults.bug = Some(bug);
        }
        self
    }

    /// Runs the trial.
    ///
    /// # Errors
    /// A setting or a parameter outside its bounds.
    pub fn run(&self) -> Result<Run, RunError> {
        self.run_with_losses().map(|(run, _)| run)
    }

    fn run_with_losses(&self) -> Result<(Run, Losses), RunError> {
        let scenario = Arc::new(self.scenario()?);
        let period = self.options.everyday.and_then(|everyday| everyday.period(&self.options.tariff));
        let report = run_ruled(
            (&scenario, &crate::scenario::Operations::with_periods(period.as_slice())),
            &self.settings,
            &self.options,
            &Shares::default(),
            self.drivers,
            self.seed,
            &mut |_| {},
        )?;
        let mut run = report.run;
        run.violations.extend(report.service_faults.into_iter().flatten());
        Ok((run, report.losses))
    }

    fn scenario(&self) -> Result<Scenario, RunError> {
        if let Some(town) = &self.town {
            return town.scenario(self.riders);
        }
        let mut draws = Draws::of(self.seed, 0x7e57, 1, 0);
        let grid = GridCity {
            blocks_x: 6,
            blocks_y: 6,
            block_m: 200,
            speed_kmh: SPEED_KMH.into(),
            one_way: false,
            centres: Vec::new(),
            // More than wanted, because the number of a Poisson process varies. The rest is cut off.
            riders_per_hour: f64::from(self.riders) * 1.5 * 3_600_000.0 / f64::from(DEMAND_MS),
            hours: f64::from(DEMAND_MS) / 3_600_000.0,
            vehicles: self.drivers,
            peak: 1.0,
            seed: self.seed,
            ..GridCity::default()
        };
        let mut scenario = grid.generate()?;
        scenario.requests.truncate(self.riders as usize);
        // One or two bursts, in which all riders want the same cars.
        let bursts = [draws.between(0, 10_000), draws.between(30_000, DEMAND_MS - 5_000)];
        for request in &mut scenario.requests {
            let burst = bursts[draws.between(0, 1) as usize];
            request.t_ms = u64::from(burst + draws.between(0, 4_000));
        }
        scenario.requests.sort_by_key(|request| request.t_ms);
        scenario.hour_ms = u64::from(DEMAND_MS);
        scenario.drain_ms = FAULT_TAIL_MS + RECOVERY_MS;
        scenario.patience_ms = WAIT_MAX_MS;
        scenario.boarding_ms = 3_000;
        Ok(scenario)
    }
}

fn node() -> Config {
    let mut node = Config { speed_kmh: SPEED_KMH, ..Config::default() };
    node.timers.cosign = Duration::from_secs(30);
    node.timers.unreach = Duration::from_secs(30);
    node
}

/// Each kind of fault with a chance of its own, and a strength.
fn faults(draws: &mut Draws, settings: &mut Settings) -> Faults {
    let mut faults = Faults { until_ms: FAULTS_END_MS, ..Faults::default() };
    if draws.chance(0.5) {
        settings.loss = *pick(draws, &[0.02, 0.1, 0.3, 0.6]);
    }
    if draws.chance(0.4) {
        settings.duplication = *pick(draws, &[0.05, 0.3, 1.0]);
    }
    if draws.chance(0.5) {
        settings.churn_per_min = *pick(draws, &[0.2, 0.5, 1.0]);
    }
    if draws.chance(0.1) {
        settings.restart_all_ms = Some(u64::from(within(draws)));
    }
    if draws.chance(0.3) {
        settings.drift_ppm = 10_000;
        settings.skew_ms = *pick(draws, &[0, 5_000, 12_000]);
    }
    if draws.chance(0.4) {
        for _ in 0..draws.between(1, 2) {
            let from_ms = u64::from(within(draws));
            let until_ms = (from_ms + u64::from(draws.between(2_000, 60_000))).min(FAULTS_END_MS);
            let share = *pick(draws, &[0.2, 0.5]);
            settings.partitions.push(Partition { from_ms, until_ms, share, one_way: draws.chance(0.5) });
        }
    }
    if draws.chance(0.3) {
        for _ in 0..draws.between(1, 3) {
            let from_ms = u64::from(within(draws));
            let until_ms = from_ms + u64::from(draws.between(1_000, 20_000));
            let extra_ms = *pick(draws, &[1_000, 5_000, 15_000]);
            faults.spikes.push(Spike { from_ms, until_ms, extra_ms });
        }
    }
    if draws.chance(0.25) {
        faults.slow = Some(Slow { share: 0.3, extra_ms: *pick(draws, &[500, 2_000, 8_000]) });
    }
    if draws.chance(0.3) {
        faults.disk = *pick(draws, &[0.02, 0.1, 0.3]);
    }
    if draws.chance(0.25) {
        faults.backups = *pick(draws, &[0.2, 1.0]);
    }
    if draws.chance(0.3) {
        faults.moves = *pick(draws, &[0.3, 1.0]);
    }
    if draws.chance(0.2) {
        faults.jumps = *pick(draws, &[0.2, 0.5]);
    }
    faults
}

/// Small limits, so that every table that strangers can fill is full.
fn cap(draws: &mut Draws, node: &mut Config) {
    let limits = &mut node.limits;
    let mut set_limit = |limit: &mut usize, value: usize| {
        if draws.chance(0.5) {
            *limit = value;
        }
    };
    set_limit(&mut limits.offers, 3);
    set_limit(&mut limits.authors, 3);
    set_limit(&mut limits.certificates, 2);
    set_limit(&mut limits.peer_buckets, 2);
    set_limit(&mut limits.request_buckets, 1);
    set_limit(&mut limits.identities, 1);
    set_limit(&mut limits.invites_open, 1);
    set_limit(&mut limits.pending_asks, 1);
    set_limit(&mut limits.witnessed_accepts, 1);
    set_limit(&mut limits.sticky_answers, 1);
    set_limit(&mut limits.outbox, 2);
}

fn within(draws: &mut Draws) -> u32 {
    draws.between(FAULTS_START_MS, u32::try_from(FAULTS_END_MS).unwrap_or(u32::MAX) - 2_000)
}

fn pick<'a, T>(draws: &mut Draws, from: &'a [T]) -> &'a T {
    &from[draws.between(0, u32::try_from(from.len()).unwrap_or(1) - 1) as usize]
}

impl fmt::Display for Trial {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let settings = &self.settings;
        write!(
            f,
            "seed {}: {} drivers, {} riders, latency {:?} ms",
            self.seed, self.drivers, self.riders, settings.latency_ms
        )?;
        if let Some((town, everyday)) = self.town.as_ref().zip(self.options.everyday) {
            write!(
                f,
                ", a minimum fare of {} {}",
                self.options.tariff.minimum, self.options.tariff.currency
            )?;
            write!(f, ", {town}, {everyday}, riders open the app {} ms ahead", settings.rider_lead_ms)?;
        }
        for (is_set, name) in [
            (settings.node.hide_start, "hidden starts"),
            (self.options.has_traffic, "traffic"),
            (self.options.has_next_rides, "next rides"),
            (self.options.heading > 0.0, "cars with goals"),
            (self.options.is_relayed, "relayed"),
        ] {
            if is_set {
                write!(f, ", {name}")?;
            }
        }
        if self.options.relay_partners > 0 {
            write!(f, ", {} relays", self.options.relay_partners + 1)?;
        }
        let mut share = |name: &str, value: f64| {
            if value > 0.0 { write!(f, ", {name} {value}") } else { Ok(()) }
        };
        share("loss", settings.loss)?;
        share("duplication", settings.duplication)?;
        share("churn", settings.churn_per_min)?;
        share("choosy", 1.0 - settings.acceptance)?;
        if let Some(faults) = &settings.faults {
            share("disk", faults.disk)?;
            share("backups", faults.backups)?;
            share("moves", faults.moves)?;
            share("jumps", faults.jumps)?;
            if let Some(slow) = faults.slow {
                write!(f, ", slow {} by {} ms", slow.share, slow.extra_ms)?;
            }
            for Spike { from_ms, until_ms, extra_ms } in &faults.spikes {
                write!(f, ", spike {from_ms}..{until_ms} by {extra_ms} ms")?;
            }
            if let Some(bug) = faults.bug {
                write!(f, ", bug {bug:?}")?;
            }
        }
        if settings.drift_ppm > 0 {
            write!(f, ", clocks {} ms and {} ppm off", settings.skew_ms, settings.drift_ppm)?;
        }
        if let Some(at_ms) = settings.restart_all_ms {
            write!(f, ", all restart at {at_ms}")?;
        }
        for Partition { from_ms, until_ms, share, one_way } in &settings.partitions {
            let way = if *one_way { "one way" } else { "both ways" };
            write!(f, ", {way} cut {from_ms}..{until_ms} of {share}")?;
        }
        if self.options.freezing > 0.0 {
            write!(f, ", {} of the nodes freeze", self.options.freezing)?;
        }
        if self.capped {
            write!(f, ", small limits")?;
        }
        Ok(())
    }
}

/// Runs the trials of these seeds on `threads` threads, if need be with a bug in every host.
///
/// # Errors
/// A setting or a parameter outside its bounds, which no seed draws.
pub fn trials(seeds: Range<u64>, threads: usize, bug: Option<SeededBug>) -> Result<Tally, RunError> {
    run_all(seeds, threads, &|seed| bug.into_iter().fold(Trial::of(seed), Trial::with_bug))
        .map(|all| all.tally)
}

/// Runs the trials of these seeds [in towns](Trial::in_town) on `threads` threads, and measures the minutes that
/// riders lose.
///
/// # Errors
/// A setting or a parameter outside its bounds, which no seed draws.
pub fn measure_towns(seeds: Range<u64>, threads: usize) -> Result<TownTally, RunError> {
    run_all(seeds, threads, &Trial::in_town)
}

/// Runs the same towns with cars that are one fleet, which hands rides from car to car.
///
/// # Errors
/// As [`measure_towns`].
pub fn measure_fleet_towns(seeds: Range<u64>, threads: usize) -> Result<TownTally, RunError> {
    run_all(seeds, threads, &|seed| {
        let mut trial = Trial::in_town(seed);
        trial.options.everyday.iter_mut().for_each(|everyday| everyday.has_handovers = true);
        trial
    })
}

fn run_all(
    seeds: Range<u64>,
    threads: usize,
    draw: &(dyn Fn(u64) -> Trial + Sync),
) -> Result<TownTally, RunError> {
    let next = AtomicU64::new(seeds.start);
    let all = Mutex::new(Ok(TownTally::default()));
    std::thread::scope(|scope| {
        for _ in 0..threads.max(1) {
            scope.spawn(|| {
                let tally = work(&next, seeds.end, draw);
                // A thread that panicked has poisoned it, and the scope panics with it.
                let Ok(mut all) = all.lock() else { return };
                match (all.as_mut(), tally) {
                    (Ok(all), Ok(tally)) => all.add(tally),
                    (Ok(_), Err(error)) => *all = Err(error),
                    (Err(_), _) => {}
                }
            });
        }
    });
    all.into_inner().unwrap_or_else(|_| Ok(TownTally::default()))
}

fn work(next: &AtomicU64, end: u64, draw: &dyn Fn(u64) -> Trial) -> Result<TownTally, RunError> {
    let mut tally = TownTally::default();
    loop {
        let seed = next.fetch_add(1, Ordering::Relaxed);
        if seed >= end {
            return Ok(tally);
        }
        let trial = draw(seed);
        let (run, losses) = trial.run_with_losses()?;
        tally.by_seed.insert(seed, losses);
        tally.tally.count(trial, run);
    }
}
