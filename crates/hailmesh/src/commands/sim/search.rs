//! Searches for the smallest fleet that meets a level of service with every seed.
//!
//! One seed that fails rules a fleet out, so the other seeds run only for the candidate. The runs of a round share the
//! cores, and which runs there are does not depend on their number.

use std::collections::BTreeSet;

use hailmesh_sim::Policy;
use hailmesh_sim::city::Settings;
use hailmesh_sim::report::ServiceLevel;
use indicatif::MultiProgress;

use super::progress::{self, PastRuns};
use super::runner::{Case, Ran, Runner};
use crate::exit::Failure;

/// The search gives up at so many times the cars that the busiest moment takes.
const SPARE_FACTOR: u32 = 3;

struct Search<'a> {
    runner: &'a Runner<'a>,
    level: ServiceLevel,
    seeds: &'a [u64],
    runs: Vec<(Case, Ran)>,
    unservable: BTreeSet<u32>,
}

pub(super) struct SearchResult {
    /// The runs, in the order of the policies.
    pub(super) runs: Vec<(Case, Ran)>,
    /// The requests that even the largest fleet misses, and that the search has left out.
    pub(super) unservable: BTreeSet<u32>,
}

pub(super) fn run(runner: &Runner<'_>, policies: &[Policy], seeds: &[u64]) -> Result<SearchResult, Failure> {
    let level = runner.setup.service_level().unwrap_or_default();
    let mut search = Search { runner, level, seeds, runs: Vec::new(), unservable: BTreeSet::new() };
    let peak = runner.reading.operations.peak_cars(&runner.scenario);
    let most = SPARE_FACTOR.saturating_mul(peak);
    // A dispatcher runs far more quickly than nodes, and finds the range for them.
    let scout = super::compare::DISPATCHER.parse().map_err(Failure::failed)?;
    search.round(scout, [most], &seeds[..1])?;
    search.leave_out_unservable(most);
    search.runs.clear();
    let guess = search.smallest(scout, peak / 2, most)?;
    let curve = [1, 2, 3].map(|quarter| (guess * quarter).div_ceil(4));
    // These fleets are for the chart.
    search.round(scout, curve, &seeds[..1])?;
    loop {
        for policy in policies {
            search.smallest(*policy, guess, most)?;
        }
        if !search.leave_out_unservable(most) {
            break;
        }
    }
    search.runs.retain(|(case, _)| policies.contains(&case.policy));
    search.runs.sort_by_key(|(case, _)| policies.iter().position(|policy| *policy == case.policy));
    Ok(SearchResult { runs: search.runs, unservable: search.unservable })
}

impl Search<'_> {
    fn share_of(&self, ran: &Ran) -> f64 {
        self.level.share_without(ran.result.outcome(), &self.unservable)
    }

    /// Leaves out the requests that the largest fleet misses, if they are over half of the misses that the level
    /// allows. The search would otherwise add cars that cannot help. Returns whether it has left out further requests.
    fn leave_out_unservable(&mut self, most: u32) -> bool {
        let is_hindered = |(case, ran): &&(Case, Ran)| {
            case.fleet == most && self.share_of(ran) < self.level.share.midpoint(1.0)
        };
        let missed =
            self.runs.iter().filter(is_hindered).flat_map(|(_, ran)| self.level.missed(ran.result.outcome()));
        // A larger car could serve a party that the level allows to miss.
        let scenario = &self.runner.scenario;
        let is_seated = |request: &u32| {
            scenario.vehicles.iter().any(|car| car.seats >= scenario.requests[*request as usize].party)
        };
        let all: BTreeSet<u32> = missed.filter(is_seated).chain(self.unservable.iter().copied()).collect();
        // An answer for less than half of the trips would be none.
        let is_growing =
            all.len() > self.unservable.len() && 2 * all.len() <= self.runner.scenario.requests.len();
        if is_growing {
            self.unservable = all;
        }
        is_growing
    }

    /// The smallest fleet that suffices, or else `most`.
    fn smallest(&mut self, policy: Policy, guess: u32, most: u32) -> Result<u32, Failure> {
        let mut step = (guess / 16).max(1);
        loop {
            let (failed, enough) = self.bounds(policy);
            let fleets = match (failed, enough) {
                (_, Some(enough)) if enough == failed + 1 => {
                    self.round(policy, [enough], self.seeds)?;
                    if self.bounds(policy).1 == Some(enough) {
                        return Ok(enough);
                    }
                    step = 1;
                    continue;
                }
                (_, None) if failed >= most => return Ok(most),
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
        let runner = self.runner;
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
        if runs > 0 {
            self.runner.out.remark(format!("searching with {who}: {} on time", results.join("; ")));
        }
    }
}
