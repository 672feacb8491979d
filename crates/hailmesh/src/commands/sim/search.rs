//! Searches for the smallest fleet that meets a level of service with every seed.
//!
//! One seed that fails rules a fleet out, so the other seeds run only for the candidate. The runs of a round share the
//! cores, and which runs there are does not depend on their number.

use hailmesh_sim::Policy;
use hailmesh_sim::city::Settings;
use hailmesh_sim_tools::report::{Answer, ServiceLevel};
use indicatif::MultiProgress;

use super::progress::{self, PastRuns};
use super::runner::{Case, Ran, Runner};
use crate::exit::Failure;

/// The search gives up at so many times the cars that the busiest moment takes.
const SPARE_FACTOR: u32 = 3;

/// A search with one rule for idle cars.
struct Search<'a, 's> {
    runner: Runner<'a>,
    level: ServiceLevel,
    seeds: &'s [u64],
    /// The largest fleet that is tried.
    most: u32,
    runs: Vec<(Case, Ran)>,
}

pub(super) struct SearchResult<'a> {
    /// The runner with the rule for idle cars that the answer is about.
    pub(super) runner: Runner<'a>,
    /// The runs, in the order of the policies.
    pub(super) runs: Vec<(Case, Ran)>,
    /// How many cars fewer the dispatcher needs with fixed stands, if the answer is not about those.
    pub(super) fixed_stands_saving: u32,
}

/// Stands that follow the latest trips need no foresight, and so give the answer. Fixed stands replace them where
/// they leave rare pickups out of reach: no fleet suffices, or only one far above the minimum.
pub(super) fn run<'a>(
    runner: Runner<'a>,
    policies: &[Policy],
    seeds: &[u64],
    minimum_fleet: u32,
) -> Result<SearchResult<'a>, Failure> {
    // A dispatcher runs far more quickly than nodes, and finds the range for them.
    let scout = super::compare::DISPATCHER.parse().map_err(Failure::failed)?;
    let mut search = Search::new(runner, seeds);
    let needed = search.smallest(scout, search.most / SPARE_FACTOR / 2)?;
    if search.runner.setup.trips.idle_cars.is_some() {
        search.answer(scout, policies)?;
        return Ok(search.result(policies, 0));
    }
    let mut fixed = Search::new(search.runner.clone().with_fixed_stands(), seeds);
    let needed_if_fixed = fixed.smallest(scout, needed.unwrap_or(minimum_fleet))?;
    let saving = needed.zip(needed_if_fixed).map_or(0, |(cars, fewer)| cars.saturating_sub(fewer));
    let lacks_reach =
        |cars| Answer::is_far_above(cars, minimum_fleet) && saving > Answer::usual_noise_cars(cars);
    if needed_if_fixed.is_some() && needed.is_none_or(lacks_reach) && fixed.answer(scout, policies)? {
        return Ok(fixed.result(policies, 0));
    }
    if !search.answer(scout, policies)? && needed_if_fixed.is_some() && fixed.answer(scout, policies)? {
        return Ok(fixed.result(policies, 0));
    }
    Ok(search.result(policies, saving))
}

impl<'a, 's> Search<'a, 's> {
    fn new(runner: Runner<'a>, seeds: &'s [u64]) -> Self {
        let level = runner.setup.service_level().unwrap_or_default();
        let peak = runner.reading.operations.peak_cars(&runner.scenario);
        let most = SPARE_FACTOR.saturating_mul(peak.max(runner.planned_fleet()));
        Self { runner, level, seeds, most, runs: Vec::new() }
    }

    fn share_of(&self, ran: &Ran) -> f64 {
        self.level.share_of(ran.result.outcome())
    }

    fn result(mut self, policies: &[Policy], fixed_stands_saving: u32) -> SearchResult<'a> {
        self.runs.retain(|(case, _)| policies.contains(&case.policy));
        self.runs.sort_by_key(|(case, _)| policies.iter().position(|policy| *policy == case.policy));
        SearchResult { runner: self.runner, runs: self.runs, fixed_stands_saving }
    }

    /// Searches for each policy near the scout's result. Returns whether all have found a fleet.
    fn answer(&mut self, scout: Policy, policies: &[Policy]) -> Result<bool, Failure> {
        let guess = self.smallest(scout, self.most / SPARE_FACTOR)?.unwrap_or(self.most);
        // These fleets are for the chart.
        self.round(scout, [1, 2, 3].map(|quarter| (guess * quarter).div_ceil(4)), &self.seeds[..1])?;
        policies.iter().try_fold(true, |all, policy| Ok(self.smallest(*policy, guess)?.is_some() && all))
    }

    /// The smallest fleet that suffices, if any does.
    fn smallest(&mut self, policy: Policy, guess: u32) -> Result<Option<u32>, Failure> {
        let most = self.most;
        let mut step = (guess / 16).max(1);
        loop {
            let (failed, enough) = self.bounds(policy);
            let fleets = match (failed, enough) {
                (_, Some(enough)) if enough == failed + 1 => {
                    self.round(policy, [enough], self.seeds)?;
                    if self.bounds(policy).1 == Some(enough) {
                        return Ok(Some(enough));
                    }
                    step = 1;
                    continue;
                }
                (_, None) if failed >= most => return Ok(None),
                (0, None) => [guess, guess + step],
                (_, None) => [failed + step.div_ceil(3), failed + step.max(2)],
                (0, Some(enough)) if step <= 2 => [enough - 1; 2],
                (0, Some(enough)) => [step.max(2), step.div_ceil(3)].map(|step| enough.saturating_sub(step)),
                (_, Some(enough)) => [1, 2].map(|third| failed + ((enough - failed) * third / 3).max(1)),
            };
            step = step.saturating_mul(if failed == 0 && enough.is_none() { 2 } else { 4 }).min(most);
            self.round(policy, fleets.map(|fleet| fleet.clamp(1, most)), &self.seeds[..1])?;
        }
    }

    /// The smallest fleet that has not failed, after the largest below it that has, or 0.
    fn bounds(&self, policy: Policy) -> (u32, Option<u32>) {
        let own = self.runs.iter().filter(|(case, _)| case.policy == policy);
        let misses = own.clone().filter(|(_, ran)| self.share_of(ran) < self.level.share);
        let failed: Vec<u32> = misses.map(|(case, _)| case.fleet).collect();
        let enough = own.map(|(case, _)| case.fleet).filter(|fleet| !failed.contains(fleet)).min();
        (
            failed.into_iter().filter(|fleet| enough.is_none_or(|enough| *fleet < enough)).max().unwrap_or(0),
            enough,
        )
    }

    /// Runs these fleets with these seeds side by side, unless they have run.
    fn round(
        &mut self,
        policy: Policy,
        fleets: impl IntoIterator<Item = u32>,
        seeds: &[u64],
    ) -> Result<(), Failure> {
        let all =
            fleets.into_iter().flat_map(|fleet| seeds.iter().map(move |&seed| Case { policy, fleet, seed }));
        let mut cases: Vec<Case> =
            all.filter(|case| self.runs.iter().all(|(known, _)| known != case)).collect();
        cases.dedup();
        let runner = &self.runner;
        let cores = runner.setup.settings.threads;
        for cases in cases.chunks(cores) {
            let settings = &Settings { threads: cores / cases.len(), ..runner.setup.settings.clone() };
            let bars = MultiProgress::new();
            let results: Vec<_> = std::thread::scope(|scope| {
                let start = |&case: &Case| {
                    let bar = progress::bar(runner.out, case, PastRuns::default().outlook(&[case], 0));
                    let bar = if bar.is_hidden() { bar } else { bars.add(bar) };
                    scope.spawn(move || {
                        runner.run_on(&runner.with_placed_cars(case.fleet), settings, case, &bar)
                    })
                };
                let threads: Vec<_> = cases.iter().map(start).collect();
                threads.into_iter().map(std::thread::ScopedJoinHandle::join).collect()
            });
            for (case, result) in cases.iter().zip(results) {
                self.runs
                    .push((*case, result.map_err(|_| Failure::failed("the run has failed with a bug"))??));
            }
        }
        self.tell(policy, cases.len());
        Ok(())
    }

    /// Says what so many of the latest runs have reached.
    fn tell(&self, policy: Policy, runs: usize) {
        let result = |(case, ran): &(Case, Ran)| {
            format!("fleet {}, seed {}: {:.1} %", case.fleet, case.seed, self.share_of(ran) * 100.0)
        };
        let results: Vec<String> = self.runs[self.runs.len() - runs..].iter().map(result).collect();
        let who = if policy == Policy::PeerToPeer { "Hailmesh" } else { "a dispatcher" };
        let stands = if self.runner.reading.operations.has_fixed_stands { " and fixed stands" } else { "" };
        if runs > 0 {
            self.runner.out.remark(format!("searching with {who}{stands}: {} on time", results.join("; ")));
        }
    }
}
