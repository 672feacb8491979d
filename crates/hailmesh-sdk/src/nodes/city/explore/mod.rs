//! Runs a test with many seeds and drawn faults.
//!
//! * `verdict`: whether a run has failed, and its message; `shrink`: the fewest faults for that failure.
//! * `variables`: what the environment chooses; `parallel`: the cores; `coverage`: what was tried.

mod coverage;
mod parallel;
mod shrink;
mod variables;
mod verdict;

use std::time::Duration;

use hailmesh_sim::City;
use parking_lot::Mutex;

pub use self::coverage::Coverage;
use self::variables::Variables;
use self::verdict::Failure;
use super::OpenCity;
use super::execution::Execution;
use super::faults::{FaultId, FaultKind, FaultLimits, Injector, Plan};

const DEFAULT_RUNS: u32 = 32;
const DEFAULT_OUTAGE_MAX: Duration = Duration::from_mins(12);
const OUTAGE_MAX_LIMIT: Duration = Duration::from_hours(365 * 24);

impl OpenCity {
    /// Runs a test with 32 seeds, on all cores, and injects faults into its [programs](Self::program). Each run asserts
    /// the guarantees, as [`Report::assert_sound`](crate::Report::assert_sound) does. Call it from a plain `#[test]`.
    /// [`Exploration`] changes the defaults.
    ///
    /// ```no_run
    #[doc = include_str!("../../../../tests/sdk/rustdoc/explore.rs")]
    /// ```
    ///
    /// # Faults
    ///
    /// Each run draws some of the [kinds](FaultKind), and up to 100 faults. Most strike just after the program has called
    /// a node or has been told something. All are over when the city's [`minutes`](City::minutes) are, and none holds up
    /// a passenger beyond 15 minutes after the order. [`until_end`](Self::until_end) waits for the rides that they have
    /// delayed.
    ///
    /// # Environment variables
    ///
    /// | variable | effect |
    /// |---|---|
    /// | `HAILMESH_TEST_RUNS` | sets the number of runs |
    /// | `HAILMESH_TEST_SEED` | runs only this seed, or with `HAILMESH_TEST_RUNS` begins at it |
    /// | `HAILMESH_TEST_FAULTS` | runs that seed once, with only the faults that a failure has listed |
    ///
    /// # Panics
    /// When a run fails. The lowest failing seed is run a second time, to see whether the test is deterministic, and is
    /// then shrunk to the fewest faults in at most 200 further runs. The message has the failed assertion, those faults,
    /// the stories of their rides, and a command that replays the run.
    #[track_caller]
    pub fn explore(
        city: &City,
        test: impl AsyncFn(Self) -> Result<(), Box<dyn std::error::Error>> + Sync,
    ) -> Coverage {
        Exploration::of(city).run(test)
    }
}

/// The settings of [`OpenCity::explore`]: `Exploration::of(&city).without(FaultKind::CarVanishes).run(test)`.
#[derive(Debug, Clone)]
#[must_use = "no test runs before `run`"]
pub struct Exploration {
    city: City,
    runs: u32,
    limits: FaultLimits,
    varies_demand: bool,
}

impl Exploration {
    /// Begins with the defaults. The runs have the city's [`seed`](City::seed) and the following ones.
    pub fn of(city: &City) -> Self {
        let limits =
            FaultLimits { kinds: FaultKind::ALL.iter().copied().collect(), outage_max: DEFAULT_OUTAGE_MAX };
        Self { city: city.clone(), runs: DEFAULT_RUNS, limits, varies_demand: false }
    }

    /// Sets the number of runs, unless `HAILMESH_TEST_RUNS` does. The default is 32, and the minimum is 1.
    pub fn runs(self, runs: u32) -> Self {
        Self { runs: runs.max(1), ..self }
    }

    /// Switches a kind of fault off.
    pub fn without(mut self, kind: FaultKind) -> Self {
        self.limits.kinds.remove(&kind);
        self
    }

    /// Switches all kinds of faults off but these. With none, only the seeds differ.
    pub fn only(mut self, kinds: impl IntoIterator<Item = FaultKind>) -> Self {
        self.limits.kinds = kinds.into_iter().collect();
        self
    }

    /// Sets how long a crashed program may stay down, and a link may stay cut. The default is 12 minutes. After a longer
    /// outage, an order may have passed its deadline.
    pub fn outage_max(mut self, outage: Duration) -> Self {
        self.limits.outage_max = outage.min(OUTAGE_MAX_LIMIT);
        self
    }

    /// Makes each run's seed its [`demand_seed`](City::demand_seed) too. By default all runs have the same simulated
    /// trips and streets.
    pub fn vary_demand(self) -> Self {
        Self { varies_demand: true, ..self }
    }

    /// Explores a test.
    ///
    /// # Panics
    /// As [`OpenCity::explore`] does. Also for a setting or an environment variable outside its bounds.
    #[track_caller]
    pub fn run(
        &self,
        test: impl AsyncFn(OpenCity) -> Result<(), Box<dyn std::error::Error>> + Sync,
    ) -> Coverage {
        // Without the type of the test, the rest is compiled here and not in each program.
        match self.explore(&|run, injector| Execution::of(run, Some(injector), &test)) {
            Ok(coverage) => coverage,
            Err(message) => panic!("{message}"),
        }
    }

    fn explore(&self, execute: &Execute<'_>) -> Result<Coverage, String> {
        let variables = Variables::read()?;
        let first_seed = variables.seed.unwrap_or(self.city.chosen_seed());
        let runs = match variables {
            Variables { faults: Some(_), .. } | Variables { seed: Some(_), runs: None, .. } => 1,
            Variables { runs, .. } => runs.unwrap_or(self.runs),
        };
        let coverage = Mutex::new(Coverage::default());
        let stopped = parallel::first_error(runs as usize, |number| {
            let seed = first_seed.wrapping_add(number as u64);
            let passed = self.run_seed(execute, seed, variables.faults.clone()).map_err(Err)?.map_err(Ok)?;
            if number == 0 {
                passed.write_replay();
            }
            coverage.lock().add_run(&passed.strikes);
            Ok(())
        });
        match stopped.map(|(_, failure)| failure).transpose()? {
            Some(failure) if variables.faults.is_some() || failure.execution.is_stalled => {
                failure.execution.write_replay();
                Err(failure.message(0, true))
            }
            Some(failure) => Err(self.investigate(execute, failure)),
            None => {
                let coverage = coverage.into_inner();
                if coverage.faults() == 0 && runs > 1 && !self.limits.kinds.is_empty() {
                    eprintln!(
                        "warning: no fault has struck; faults strike only the nodes on the network that `program` passes"
                    );
                }
                Ok(coverage)
            }
        }
    }

    /// Repeats and shrinks a failure, and returns its message.
    fn investigate(&self, execute: &Execute<'_>, failure: Box<Failure>) -> String {
        let (seed, drawn_count) = (failure.seed, failure.execution.strikes.len());
        eprintln!("seed {seed} has failed with {drawn_count} faults; looking for fewer");
        // The city has opened with this seed before.
        let replay =
            |script| self.run_seed(execute, seed, script).map_or(Ok(()), |checked| checked.map(drop));
        let again = parallel::first_error(1, |_| replay(None));
        let is_deterministic = again.is_some_and(|(_, again)| again.is_same_as(&failure));
        let smallest = shrink::shrink(failure, |script| replay(Some(script)));
        smallest.execution.write_replay();
        smallest.message(drawn_count, is_deterministic)
    }

    /// The outer error is a setting of the city outside its bounds.
    fn run_seed(
        &self,
        execute: &Execute<'_>,
        seed: u64,
        script: Option<Vec<FaultId>>,
    ) -> Result<Result<Execution, Box<Failure>>, String> {
        let city = self.city.clone().seed(seed);
        let city = if self.varies_demand { city.demand_seed(seed) } else { city };
        let run = city.open(false).map_err(|error| error.to_string())?;
        Ok(Failure::check(seed, execute(run, Injector::new(Plan::draw(seed, &self.limits), script))))
    }
}

type Execute<'test> = dyn Fn(hailmesh_sim::city::OpenRun, Injector) -> Execution + Sync + 'test;
