//! `hailmesh sim run`.

use std::ffi::OsString;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Instant;

use clap::CommandFactory as _;
use clap::parser::ValueSource;
use hailmesh_sim::city::settings::RunError;
use hailmesh_sim::city::{self, Settings, Violation};
use hailmesh_sim::policy::P2P_ALIASES;
use hailmesh_sim::report::{
    CURRENCY_LABEL, Curves, DriverFigures, Failed, Figures, Map, Replay, Report, Summary,
};
use hailmesh_sim::scenario::{Ids, Reading};
use hailmesh_sim::{Policy, Scenario, Unserved};

use super::files::Files;
use super::preset::{NODE_SETTINGS_LABEL, Setup};
use super::table::{KNOWLEDGE_LABEL, REMARK_LABEL, RunDetails, show};
use super::{machine, progress, replay, scenario};
use crate::cli::CommandLine;
use crate::cli::sim::SimRunArgs;
use crate::exit::{Exit, Failure};
use crate::output::{Output, say};

/// One run: its policy, fleet and seed.
#[derive(Debug, Clone, Copy)]
pub(super) struct Case {
    pub(super) policy: Policy,
    pub(super) fleet: u32,
    pub(super) seed: u64,
}

/// The largest fleet of the synthetic city.
const FLEET_MAX: u32 = 1_000_000;

/// What came of one run.
pub(super) struct Ran {
    result: hailmesh_sim::Report,
    pub(super) figures: Figures,
    pub(super) drivers: Option<DriverFigures>,
    pub(super) violations: Vec<Violation>,
}

/// The common parts of all runs of a command.
pub(super) struct Runner<'a> {
    setup: &'a Setup,
    pub(super) scenario: Arc<Scenario>,
    ids: Ids,
    /// How the scenario's files were read.
    remarks: Vec<String>,
    out: Output,
}

pub(super) fn run(setup: &Setup, out: Output) -> Result<(Exit, Vec<Figures>), Failure> {
    let args = &setup.args;
    let begun = Instant::now();
    let policies = unique(&args.policy);
    for alias in aliases() {
        say(format!("warning: the policy {alias} runs as p2p: nodes have only one rule"));
    }
    let names: Vec<String> = policies.iter().map(ToString::to_string).collect();
    // Checked first, so that a misspelt policy shows before the roads are loaded.
    let check = |fleets: &[u32]| args.assertions.iter().try_for_each(|one| one.check(&names, fleets));
    if !args.fleet.is_empty() {
        check(&args.fleet).map_err(Failure::usage)?;
    }
    let mut files = args.out.as_deref().map(Files::create).transpose()?;
    let bench = Runner::new(setup, out)?;
    let knowledge = policies.contains(&Policy::PeerToPeer).then(|| bench.scenario.roads.knowledge());
    let all = u32::try_from(bench.scenario.vehicles.len()).unwrap_or(u32::MAX);
    let fleets = if args.fleet.is_empty() { vec![all] } else { unique(&args.fleet) };
    let seeds = unique(&args.seed);
    check(&fleets).map_err(Failure::usage)?;
    let mut cases = Vec::new();
    for fleet in &fleets {
        for seed in &seeds {
            cases.extend(policies.iter().map(|policy| Case { policy: *policy, fleet: *fleet, seed: *seed }));
        }
    }
    // Trips and map show one run: that of nodes, if there is one.
    let shown = cases.iter().position(|case| matches!(case.policy, Policy::PeerToPeer)).unwrap_or_default();
    let (mut runs, mut curves, mut map, mut broken) = (Vec::new(), Vec::new(), None, Vec::new());
    let mut replay = files.as_ref().map(|_| Replay::of(&bench.scenario));
    let mut asked = RunDetails::default();
    let mut past = progress::PastRuns::default();
    for (place, case) in cases.iter().enumerate() {
        let Ran { result, figures, drivers, violations } = bench.run(*case, past.outlook(&cases, place))?;
        past.add(*case, figures.wall_s);
        if let Some(files) = &mut files {
            let outcome = result.outcome();
            curves.push(Curves::of(outcome));
            files.rides(&result.rides_csv_with(&bench.ids))?;
            // One run of each policy, so that all show the same riders and cars.
            if let Some(replay) = replay.as_mut().filter(|_| place < policies.len()) {
                replay.add(&bench.scenario, outcome);
            }
            if place == shown {
                map = Some(Map::of(&bench.scenario.roads, outcome));
                files.trips(outcome, &bench.scenario)?;
            }
        }
        if let Some(first) = violations.into_iter().next() {
            broken.push((*case, first));
        }
        runs.push(figures);
        asked.drivers.push(drivers);
        asked.unserved.push(result.reasons().into_iter().flatten().collect());
    }
    let summary = Summary {
        scenario: bench.scenario.name.clone(),
        requests: bench.scenario.requests.len() as u64,
        left_out: bench.scenario.left_out.clone(),
        wall_s: super::rounded(begun.elapsed().as_secs_f64(), 3),
        peak_rss_mib: machine::peak_rss_mib(),
        runs,
    };
    let failed: Vec<Failed> = args.assertions.iter().flat_map(|one| one.judge(&summary.runs)).collect();
    let command = setup.command(&fleets, &seeds, &names);
    let remarks = bench.remarks.iter().map(|remark| (REMARK_LABEL.to_owned(), remark.clone()));
    let mut settings: Vec<_> = remarks.chain(setup.described()).chain(described(args)).collect();
    settings.push((CURRENCY_LABEL.to_owned(), setup.options.tariff.currency.to_string()));
    settings.extend(knowledge.map(|knowledge| (KNOWLEDGE_LABEL.to_owned(), knowledge.to_string())));
    let node_settings = setup.settings.node_settings_in_words();
    settings.extend(knowledge.map(|_| (NODE_SETTINGS_LABEL.to_owned(), node_settings.to_owned())));
    let report = Report { summary, command, settings, curves, map };
    // A sweep prints one table at its end.
    if out.json || setup.swept.is_empty() {
        show(&report, &asked, out)?;
    }
    explain_unserved(setup, &asked.unserved, out);
    if let (Some(files), Some(replay)) = (files, replay) {
        files.report(&report, &asked, &replay, out)?;
    }
    Ok((bench.verdict(&broken, &failed, &seeds, &names)?, report.summary.runs))
}

/// Names the causes of unserved requests that lie in the user's input.
fn explain_unserved(setup: &Setup, unserved: &[Unserved], out: Output) {
    let most = |count: fn(&Unserved) -> u64| unserved.iter().map(count).max().unwrap_or_default();
    match most(|run| run.too_many_people) {
        0 => {}
        1 => out.remark("1 request fits no car: it has more passengers than any car has seats"),
        count => out
            .remark(format!("{count} requests fit no car: they have more passengers than any car has seats")),
    }
    if most(|run| run.too_dear) > 0 && setup.options.fare_limit.is_none() {
        out.remark(format!(
            "riders' nodes refuse these prices as too dear in {}: name the right --currency, or add --fare-limit 2x",
            setup.options.tariff.currency
        ));
    }
}

/// The policies as the user has typed them; none if the default counts.
fn typed_policies() -> Vec<OsString> {
    let line = CommandLine::command().try_get_matches().ok();
    let run = line.as_ref().and_then(|line| line.subcommand_matches("sim")?.subcommand_matches("run"));
    let run = run.filter(|run| run.value_source("policy") != Some(ValueSource::DefaultValue));
    run.and_then(|run| run.get_raw("policy")).into_iter().flatten().map(ToOwned::to_owned).collect()
}

pub(super) fn is_policy_given() -> bool {
    !typed_policies().is_empty()
}

/// The other names of `p2p` that the user gave; a parsed policy no longer shows them.
fn aliases() -> Vec<&'static str> {
    let typed = typed_policies();
    P2P_ALIASES.into_iter().filter(|alias| typed.iter().any(|name| name == alias)).collect()
}

impl<'a> Runner<'a> {
    /// Loads the scenario, and checks that it has the cars of every fleet.
    pub(super) fn new(setup: &'a Setup, out: Output) -> Result<Self, Failure> {
        let args = &setup.args;
        let wanted = scenario::Wanted {
            uniform_speed_kmh: args.uniform_speed,
            demand_seed: setup.demand_seed,
            trips: &setup.trips,
            fleet: args.fleet.iter().max().map(|most| FLEET_MAX.min(*most)),
        };
        let Reading { mut scenario, ids, remarks, .. } = scenario::read(&args.scenario, &wanted, out)?;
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
        Ok(Self { setup, scenario: Arc::new(scenario), ids, remarks, out })
    }

    /// One run.
    pub(super) fn run(&self, case: Case, outlook: progress::TimeEstimate) -> Result<Ran, Failure> {
        let Case { policy, fleet, seed } = case;
        let bar = progress::bar(self.out, case, outlook);
        let begun = Instant::now();
        let Setup { settings, options, offer_to, .. } = self.setup;
        let mut tell = |progress: city::Progress| {
            bar.set_length(progress.end_ms / 1_000);
            bar.set_position(progress.at_ms / 1_000);
        };
        let run = (policy, fleet, seed);
        let one =
            || hailmesh_sim::Report::of_policy(&self.scenario, settings, options, run, *offer_to, &mut tell);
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

    /// The exit code. It prints violations and failed assertions, with the command that
    /// repeats them.
    fn verdict(
        &self,
        broken: &[(Case, Violation)],
        failed: &[Failed],
        seeds: &[u64],
        policies: &[String],
    ) -> Result<Exit, Failure> {
        for (case, violation) in broken {
            say(format!(
                "error: {}, {} cars, seed {}: {:.1} s: {}: {}",
                case.policy,
                case.fleet,
                case.seed,
                violation.at_ms as f64 / 1_000.0,
                violation.property,
                violation.what
            ));
            say(format!("hint: {}", self.replay(*case)));
        }
        for failure in failed {
            say(format!("error: assertion failed: {failure}"));
        }
        if failed.is_empty() {
            return Ok(if broken.is_empty() { Exit::Ok } else { Exit::Failed });
        }
        let mut fleets: Vec<u32> = failed.iter().map(|failure| failure.fleet).collect();
        fleets.sort_unstable();
        fleets.dedup();
        let mut command = self.setup.command(&fleets, seeds, policies);
        for text in unique(&failed.iter().map(|failure| failure.assertion.clone()).collect::<Vec<_>>()) {
            command += &format!(" --assert {}", replay::quoted(&text));
        }
        say(format!("hint: repeat it with: {command}"));
        Ok(Exit::AssertionFailed)
    }
}

/// The settings of the runs, for the report.
fn described(args: &SimRunArgs) -> Vec<(String, String)> {
    let conditions = &args.conditions;
    let mut settings = vec![
        ("loss".to_owned(), format!("{} %", super::rounded(conditions.loss * 100.0, 3))),
        (
            "latency".to_owned(),
            format!("{} to {} ms", conditions.latency.least_ms, conditions.latency.most_ms),
        ),
        (
            "churn".to_owned(),
            format!("{} % of the nodes a minute", super::rounded(conditions.churn * 100.0, 3)),
        ),
        ("duplication".to_owned(), format!("{} %", super::rounded(conditions.duplication * 100.0, 3))),
    ];
    let defaults = Settings::default();
    let level = |level: Option<u8>, default: u8| level.unwrap_or(default).to_string();
    let drivers = level(conditions.precision, defaults.driver_precision.get());
    let riders = level(conditions.rider_precision, defaults.rider_precision.get());
    let follow = format!("{} %", super::rounded(conditions.follow * 100.0, 3));
    settings.push(("advice to reposition that drivers follow".to_owned(), follow));
    if conditions.keep_car {
        settings.push(("riders take a nearer car".to_owned(), "no".to_owned()));
    }
    settings.push(("precision of cars".to_owned(), drivers));
    settings.push(("precision of riders".to_owned(), riders));
    if conditions.skew + conditions.drift > 0 {
        settings.push(("clocks".to_owned(), format!("±{} ms, {} ppm", conditions.skew, conditions.drift)));
    }
    if conditions.acceptance < 1.0 {
        let share = super::rounded(conditions.acceptance * 100.0, 3);
        settings.push(("requests that drivers agree to".to_owned(), format!("{share} %")));
    }
    if conditions.breaks > 0.0 {
        settings.push(("breaks of a driver an hour".to_owned(), conditions.breaks.to_string()));
    }
    if conditions.cheats > 0 {
        settings.push(("nodes that cheat".to_owned(), conditions.cheats.to_string()));
    }
    if let Some(kmh) = args.uniform_speed {
        settings.push(("speed everywhere".to_owned(), format!("{kmh} km/h")));
    }
    settings
}

/// Removes duplicates and keeps the order.
pub(super) fn unique<T: Clone + PartialEq>(items: &[T]) -> Vec<T> {
    let mut unique: Vec<T> = Vec::new();
    for item in items {
        if !unique.contains(item) {
            unique.push(item.clone());
        }
    }
    unique
}
