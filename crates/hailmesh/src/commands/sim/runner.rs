//! Loads the scenario of a command, and runs it.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Instant;

use hailmesh_sim::city::settings::RunError;
use hailmesh_sim::city::{self, Settings, Violation};
use hailmesh_sim::report::{DriverFigures, Figures};
use hailmesh_sim::scenario::Reading;
use hailmesh_sim::{Policy, Scenario};
use indicatif::ProgressBar;

use super::preset::Setup;
use super::{progress, scenario};
use crate::exit::Failure;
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
pub(super) struct Runner<'a> {
    pub(super) setup: &'a Setup,
    pub(super) scenario: Arc<Scenario>,
    /// The scenario as it was read, with what else its files say.
    pub(super) reading: Reading,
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
        let wanted = scenario::Wanted {
            uniform_speed_kmh: args.uniform_speed,
            demand_seed: setup.demand_seed,
            trips: &setup.trips,
            seated_share: seated_share(setup),
            fleet: args.fleet.iter().max().map(|most| FLEET_MAX.min(*most)).or(setup.searches.then_some(1)),
        };
        let reading = scenario::read(&args.scenario, &wanted, out)?;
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
        if scenario::is_synthetic(&args.scenario) && (all..=FLEET_MAX).contains(&most) {
            scenario.vehicles = scenario.vehicles.repeat(most.div_ceil(all) as usize);
        }
        for fleet in if args.fleet.is_empty() { std::slice::from_ref(&all) } else { &args.fleet } {
            scenario.fleet(*fleet, 0).map_err(scenario::bad)?;
        }
        Ok(Self { setup, scenario: Arc::new(scenario), reading, out })
    }

    /// The scenario with so many cars, as `--fleet` would place them.
    pub(super) fn with_placed_cars(&self, fleet: u32) -> Arc<Scenario> {
        let scenario = Scenario { vehicles: Vec::new(), ..Scenario::clone(&self.scenario) };
        Arc::new(Reading::from(scenario).with_cars_that_seat(fleet, seated_share(self.setup)).scenario)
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
        let one = || {
            hailmesh_sim::Report::of_firm(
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
        let result = catch_unwind(AssertUnwindSafe(one));
        bar.finish_and_clear();
        let result = match result {
            Ok(Ok(result)) => result,
            Ok(Err(RunError::Scenario(error))) => return Err(scenario::bad(error)),
            Ok(Err(RunError::Settings(error))) => return Err(Failure::usage(error)),
            Err(_) => return Err(Failure::failed("the run has failed with a bug").hint(self.replay(case))),
        };
        let figures =
            Figures { wall_s: super::rounded(begun.elapsed().as_secs_f64(), 3), ..result.figures() };
        let drivers = result.asked.map(|counts| DriverFigures::of(result.outcome(), &counts));
        Ok(Ran { violations: result.run.violations.clone(), result, figures, drivers })
    }

    pub(super) fn replay(&self, case: Case) -> String {
        let command = self.setup.command(&[case.fleet], &[case.seed], &[case.policy.to_string()]);
        format!("repeat it with: {command}")
    }
}
