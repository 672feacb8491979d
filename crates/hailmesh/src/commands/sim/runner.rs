//! Loads the scenario of a command, and runs it.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Instant;

use hailmesh_sim::city::settings::RunError;
use hailmesh_sim::city::{self, Settings, Violation};
use hailmesh_sim::report::{DriverFigures, Figures};
use hailmesh_sim::scenario::VehicleStart;
use hailmesh_sim::{Policy, Scenario};
use hailmesh_sim_tools::trip_files::{Reading, plan_stands};
use indicatif::ProgressBar;

use super::preset::Setup;
use super::wanted::{Wanted, bad};
use super::{progress, scenario};
use crate::exit::{Exit, Failure};
use crate::output::Output;

/// One run: its policy, fleet and seed.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Case {
    pub(super) policy: Policy,
    pub(super) fleet: u32,
    pub(super) seed: u64,
}

/// The largest fleet of the synthetic city.
const FLEET_MAX: u32 = 1_000_000;

/// What came of one run.
pub(super) struct Ran {
    pub(super) result: hailmesh_sim::Report,
    pub(super) figures: Figures,
    pub(super) drivers: Option<DriverFigures>,
    pub(super) violations: Vec<Violation>,
}

/// The common parts of all runs of a command.
#[derive(Clone)]
pub(super) struct Runner<'a> {
    pub(super) setup: &'a Setup,
    pub(super) scenario: Arc<Scenario>,
    /// The scenario as it was read, with what else its files say.
    pub(super) reading: Reading,
    /// The cars at fixed stands that serve all trips. Empty if cars are placed in another way.
    planned_cars: Vec<VehicleStart>,
    pub(super) out: Output,
}

/// Only a search chooses seats. The cars of `--fleet` have four.
fn seated_share(setup: &Setup) -> f64 {
    setup.service_level().filter(|_| setup.searches).map_or(0.0, |level| level.share)
}

impl<'a> Runner<'a> {
    /// Loads the scenario, and checks that it has the cars of every fleet.
    pub(super) fn new(setup: &'a Setup, out: Output) -> Result<Self, Failure> {
        let args = &setup.args;
        let wanted = Wanted {
            uniform_speed_kmh: args.uniform_speed,
            demand_seed: setup.demand_seed,
            trips: &setup.trips,
            seated_share: seated_share(setup),
            fleet: args.fleet.iter().max().map(|most| FLEET_MAX.min(*most)).or(setup.searches.then_some(1)),
        };
        let periods = scenario::periods(&args.scenario, setup.options.tariff.currency)?;
        let mut reading = scenario::read(&args.scenario, &wanted, out)?;
        reading.set_periods(&periods).map_err(bad)?;
        for warning in (hailmesh_types::Periods { list: periods, utc_offsets: Vec::new() }).gap_warnings() {
            scenario::tell(format!("warning: {warning}"), out);
        }
        let mut scenario = reading.scenario.clone();
        if let Some(patience_ms) = setup.patience_ms {
            scenario.patience_ms = patience_ms.into();
            scenario.drain_ms = scenario.drain_ms.max(scenario.patience_ms);
        }
        if let Some(knowledge) = setup.knowledge(scenario.roads.knowledge()) {
            scenario = scenario.with_knowledge(knowledge).map_err(|error| {
                Failure::usage(error)
                    .hint("a grid has a map with one_way = true; `map import --speeds` adds speeds")
            })?;
        }
        let all = u32::try_from(scenario.vehicles.len()).unwrap_or(u32::MAX);
        // A synthetic city has as many cars as you want: further ones start where the others do.
        // Whole copies of the list keep the cars of smaller fleets the same.
        let most = args.fleet.iter().copied().max().unwrap_or_default();
        if scenario::is_synthetic(&args.scenario) && most >= all {
            if most > FLEET_MAX {
                return Err(Failure::new(
                    Exit::BadConfig,
                    format!("a fleet of {most}: expected 1 to {FLEET_MAX}"),
                ));
            }
            scenario.vehicles = scenario.vehicles.repeat(most.div_ceil(all) as usize);
        }
        for fleet in if args.fleet.is_empty() { std::slice::from_ref(&all) } else { &args.fleet } {
            scenario.fleet(*fleet, 0).map_err(bad)?;
        }
        let are_cars_made_up = reading.ids.vehicles.is_empty() && !reading.ids.requests.is_empty();
        let plans_stands = are_cars_made_up && reading.operations.has_fixed_stands;
        let runner = Self { setup, scenario: Arc::new(scenario), reading, planned_cars: Vec::new(), out };
        Ok(if plans_stands { runner.with_fixed_stands() } else { runner })
    }

    /// Moves the cars to stands that are chosen from all trips.
    pub(super) fn with_fixed_stands(mut self) -> Self {
        let Reading { operations, remarks, .. } = &mut self.reading;
        operations.has_fixed_stands = true;
        let outdated = remarks.iter_mut().filter(|remark| *remark == scenario::RETURN_REMARK);
        outdated.for_each(|remark| scenario::FIXED_STANDS_REMARK.clone_into(remark));
        let level_ms = self.setup.service_level().map(|level| u64::from(level.within_s) * 1_000);
        let within_ms = level_ms.unwrap_or(u64::MAX).min(self.scenario.patience_ms);
        self.planned_cars = plan_stands(operations, &self.scenario, within_ms, seated_share(self.setup));
        self.scenario = self.with_placed_cars(self.scenario.vehicles.len() as u32);
        self
    }

    /// The number of cars that serve all trips from fixed stands, or 0.
    pub(super) const fn planned_fleet(&self) -> u32 {
        self.planned_cars.len() as u32
    }

    /// The scenario with so many cars, as `--fleet` would place them.
    pub(super) fn with_placed_cars(&self, fleet: u32) -> Arc<Scenario> {
        if !self.planned_cars.is_empty() {
            let vehicles = self.planned_cars.iter().cycle().take(fleet as usize).copied().collect();
            return Arc::new(Scenario { vehicles, ..Scenario::clone(&self.scenario) });
        }
        let scenario = Scenario { vehicles: Vec::new(), ..Scenario::clone(&self.scenario) };
        Arc::new(Reading::from(scenario).with_placed_cars(fleet, seated_share(self.setup)).scenario)
    }

    /// One run.
    pub(super) fn run(&self, case: Case, outlook: progress::TimeEstimate) -> Result<Ran, Failure> {
        self.run_on(&self.scenario, &self.setup.settings, case, &progress::bar(self.out, case, outlook))
    }

    pub(super) fn run_on(
        &self,
        scenario: &Arc<Scenario>,
        settings: &Settings,
        case: Case,
        bar: &ProgressBar,
    ) -> Result<Ran, Failure> {
        let Case { policy, fleet, seed } = case;
        let begun = Instant::now();
        let Setup { options, offer_to, .. } = self.setup;
        let mut tell = |progress: city::Progress| {
            bar.set_length(progress.end_ms / 1_000);
            bar.set_position(progress.at_ms / 1_000);
        };
        let run = (policy, fleet, seed);
        let run_next = || {
            hailmesh_sim::Report::of_policy(
                scenario,
                &self.reading.operations,
                settings,
                options,
                run,
                *offer_to,
                &mut tell,
            )
        };
        // If a run breaks an invariant, the user needs the command that repeats it.
        let result = catch_unwind(AssertUnwindSafe(run_next));
        bar.finish_and_clear();
        let result = match result {
            Ok(Ok(result)) => result,
            Ok(Err(RunError::Scenario(error))) => return Err(bad(error)),
            Ok(Err(RunError::Settings(error))) => return Err(Failure::usage(error)),
            Err(_) => return Err(Failure::failed("the run has failed with a bug").hint(self.replay(case))),
        };
        let figures =
            Figures { wall_s: super::rounded(begun.elapsed().as_secs_f64(), 3), ..result.figures() };
        let drivers = result.asked.map(|counts| DriverFigures::of(result.outcome(), &counts));
        Ok(Ran { violations: result.run.violations.clone(), result, figures, drivers })
    }

    pub(super) fn replay(&self, case: Case) -> String {
        format!("repeat it with: {}", self.command(&[case.fleet], &[case.seed], &[case.policy.to_string()]))
    }

    /// The command for these fleets, seeds and policies.
    pub(super) fn command(&self, fleets: &[u32], seeds: &[u64], policies: &[String]) -> String {
        let is_chosen_by_search =
            self.reading.operations.has_fixed_stands && self.setup.trips.idle_cars.is_none();
        self.setup.command(fleets, seeds, policies)
            + if is_chosen_by_search { " --idle-cars fixed" } else { "" }
    }
}
