//! `hailmesh sim run`.

use std::ffi::OsString;
use std::time::Instant;

use clap::CommandFactory as _;
use clap::parser::ValueSource;
use hailmesh_sim::city::{Settings, Violation};
use hailmesh_sim::policy::P2P_ALIASES;
use hailmesh_sim::report::{CURRENCY_LABEL, Curves, Failed, Figures, Map, Replay, Report, Summary};
use hailmesh_sim::{Policy, Unserved};
use hailmesh_sim_tools::report::Answer;
use hailmesh_sim_tools::trip_files::minimum_fleet;

use super::files::Files;
use super::preset::{NODE_SETTINGS_LABEL, Setup};
use super::runner::{Case, Ran, Runner};
use super::table::{KNOWLEDGE_LABEL, OwnData, REMARK_LABEL, RunDetails, show};
use super::{machine, progress, replay, search};
use crate::cli::CommandLine;
use crate::cli::sim::SimRunArgs;
use crate::exit::{Exit, Failure};
use crate::output::{Output, say};

pub(super) fn run(setup: &Setup, out: Output) -> Result<(Exit, Vec<Figures>), Failure> {
    let args = &setup.args;
    let begun = Instant::now();
    let policies = unique(&args.policy);
    for alias in aliases() {
        say(format!("warning: the policy {alias} runs as p2p: nodes have only one rule"));
    }
    let names: Vec<String> = policies.iter().map(ToString::to_string).collect();
    // Checked first, so that a misspelt policy shows before the roads are loaded.
    let check =
        |fleets: &[u32]| args.assertions.iter().try_for_each(|assertion| assertion.check(&names, fleets));
    if !args.fleet.is_empty() {
        check(&args.fleet).map_err(Failure::usage)?;
    }
    let mut bench = Runner::new(setup, out)?;
    if let Some(level) = setup.service_level() {
        bench.reading.check_usable(level.share).map_err(super::wanted::bad)?;
    }
    let mut files = args.out.as_deref().map(Files::create).transpose()?;
    let seeds = unique(&args.seed);
    bench.reading.remarks = unique(&[bench.reading.remarks, crate::output::warnings()].concat());
    let mut answer =
        setup.service_level().map(|level| Answer::new(level, setup.searches, notes(&bench.reading.remarks)));
    let mut known = Vec::new();
    let mut minimum_fleet_wall_s = None;
    if let Some(answer) = answer.as_mut().filter(|_| setup.searches) {
        let started = Instant::now();
        let minimum_fleet = minimum_fleet(&bench.reading.operations, &bench.scenario);
        minimum_fleet_wall_s = Some(started.elapsed().as_secs_f64());
        let found = search::run(bench, &policies, &seeds, minimum_fleet)?;
        answer.set_bounds(minimum_fleet, found.fixed_stands_saving);
        bench = found.runner;
        known = found.runs;
        known.iter().for_each(|(_, ran)| answer.add(ran.result.outcome()));
        bench.scenario = bench.with_placed_cars(answer.fleet().unwrap_or(1));
    }
    let knowledge = policies.contains(&Policy::PeerToPeer).then(|| bench.scenario.roads.knowledge());
    let all = u32::try_from(bench.scenario.vehicles.len()).unwrap_or(u32::MAX);
    let fleets = if args.fleet.is_empty() { vec![all] } else { unique(&args.fleet) };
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
    let mut examples = Vec::new();
    let mut past = progress::PastRuns::default();
    for (place, case) in cases.iter().enumerate() {
        let earlier = known.extract_if(.., |(known, _)| known == case).next().map(|(_, ran)| ran);
        let is_new = earlier.is_none();
        let Ran { result, figures, drivers, violations } =
            earlier.map_or_else(|| bench.run(*case, past.outlook(&cases, place)), Ok)?;
        let unserved = result.reasons().into_iter().flatten().collect();
        if let Some(answer) = &mut answer {
            if is_new {
                answer.add(result.outcome());
            }
            examples.extend((case.policy == policies[0]).then(|| result.clone()));
        }
        past.add(*case, figures.wall_s);
        if let Some(files) = &mut files {
            let outcome = result.outcome();
            curves.push(Curves::of(outcome));
            files.rides(&result.rides_csv_with(&bench.reading.ids))?;
            // One run of each policy, so that all show the same riders and cars.
            if let Some(replay) = replay.as_mut().filter(|_| place < policies.len()) {
                replay.add(&bench.scenario, outcome);
            }
            if place == shown {
                map = Some(Map::of(&bench.scenario.roads, outcome));
                files.trips(outcome, &bench.scenario);
            }
        }
        if let Some(first) = violations.into_iter().next() {
            broken.push((*case, first));
        }
        if setup.options.heading > 0.0 && case.policy == Policy::PeerToPeer {
            out.remark(format!("{} cars, seed {}: {}", case.fleet, case.seed, result.heading_rides()));
        }
        runs.push(figures);
        asked.drivers.push(drivers);
        asked.first_car.push(result.first_car());
        asked.search_s.push(result.search_times().clone());
        asked.unserved.push(unserved);
        asked.signed_earnings.push(result.earnings());
    }
    if let Some(answer) = &mut answer {
        let searched = known.iter().filter(|(case, _)| case.policy == policies[0]);
        examples.extend(searched.map(|(_, ran)| ran.result.clone()));
        illustrate(answer, &bench, &examples);
    }
    broken
        .extend(known.into_iter().filter_map(|(case, ran)| Some((case, ran.violations.into_iter().next()?))));
    asked.own = OwnData {
        start_s: Some(bench.reading.start_s()),
        time_checks: bench.reading.time_checks.clone(),
        answer,
        minimum_fleet_wall_s,
    };
    let summary = Summary {
        scenario: bench.scenario.name.clone(),
        requests: bench.scenario.requests.len() as u64,
        left_out: bench.scenario.left_out.clone(),
        wall_s: super::rounded(begun.elapsed().as_secs_f64(), 3),
        peak_rss_mib: machine::peak_rss_mib(),
        runs,
    };
    let failed: Vec<Failed> =
        args.assertions.iter().flat_map(|assertion| assertion.judge(&summary.runs)).collect();
    let command = bench.command(&fleets, &seeds, &names);
    let remarks = bench.reading.remarks.iter().map(|remark| (REMARK_LABEL.to_owned(), remark.clone()));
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

/// Gives the answer the details of its fleet and of the next smaller one, from the runs of its policy.
fn illustrate(answer: &mut Answer, bench: &Runner<'_>, runs: &[hailmesh_sim::Report]) {
    let unserved = |run: &hailmesh_sim::Report| run.reasons().into_iter().flatten().collect();
    let Some(chosen) = runs.iter().find(|run| Some(run.outcome().fleet) == answer.fleet()) else { return };
    let outcome = chosen.outcome();
    let smaller =
        runs.iter().filter(|run| run.outcome().fleet < outcome.fleet).max_by_key(|run| run.outcome().fleet);
    let cars = bench.scenario.fleet(outcome.fleet, outcome.seed).unwrap_or_default();
    answer.illustrate(outcome, unserved(chosen), bench.reading.start_hour());
    answer.describe(&bench.reading, &cars, smaller.map_or_default(unserved));
}

/// The remarks that belong beside an answer: what was understood, how true the times are, and the warnings.
fn notes(remarks: &[String]) -> Vec<String> {
    const NOTABLE: [&str; 5] =
        ["columns of", "for example", "warning", "these trips run", "simulated against"];
    let is_notable = |remark: &&String| NOTABLE.iter().any(|start| remark.starts_with(start));
    remarks.iter().take(1).chain(remarks.iter().skip(1).filter(is_notable)).cloned().collect()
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

/// The values of a flag as the user has typed them; none if the default counts.
pub(super) fn typed(flag: &str) -> Vec<OsString> {
    let line = CommandLine::command().try_get_matches().ok();
    let run = line.as_ref().and_then(|line| line.subcommand_matches("sim")?.subcommand_matches("run"));
    let run = run.filter(|run| run.value_source(flag) != Some(ValueSource::DefaultValue));
    run.and_then(|run| run.get_raw(flag)).into_iter().flatten().map(ToOwned::to_owned).collect()
}

/// The other names of `p2p` that the user gave; a parsed policy no longer shows them.
fn aliases() -> Vec<&'static str> {
    let typed = typed("policy");
    P2P_ALIASES.into_iter().filter(|alias| typed.iter().any(|name| name == alias)).collect()
}

impl Runner<'_> {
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
        let mut command = self.command(&fleets, seeds, policies);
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
