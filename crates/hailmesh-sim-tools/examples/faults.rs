//! Tiny cities with random faults, as many as there is time for. With `--towns`, whole towns with the checks of service.
//! The program prints each failing seed, and the rate of failures. For towns it adds the minutes that riders lose, for
//! each town and for all, and for a single seed their stories. With `--hashes` it prints the trace hash and the
//! hash of all effects for each town, and the latter for `sim day`. An edit keeps them if it changes no behaviour.
//!
//! ```text
//! cargo run --release -p hailmesh-sim-tools --example faults -- --seeds 0..1000000 [--threads 2] [--towns | --hashes]
//! ```

use std::ops::Range;
use std::process::ExitCode;

use hailmesh_sim::city::{Tally, Trial, measure_towns, trials};
use hailmesh_sim::effect_hash;
use hailmesh_sim_tools::day::Day;

/// So many seeds between two progress reports.
const SEEDS_PER_REPORT: u64 = 1_000;
const USAGE: &str = "usage: faults --seeds FROM..TO [--threads N] [--towns | --hashes]";

#[derive(PartialEq)]
enum Mode {
    TinyCities,
    Towns,
    Hashes,
}

fn main() -> ExitCode {
    match arguments() {
        Some((seeds, _, Mode::Hashes)) => print_hashes(seeds),
        Some((seeds, threads, Mode::Towns)) => measure(seeds, threads),
        Some((seeds, threads, Mode::TinyCities)) => check(seeds, threads),
        None => {
            eprintln!("{USAGE}");
            ExitCode::from(2)
        }
    }
}

fn print_hashes(seeds: Range<u64>) -> ExitCode {
    for seed in seeds {
        let (run, effects) = effect_hash::of(|| Trial::in_town(seed).run());
        match run {
            Ok(run) => println!("{seed} {} {effects:016x}", blake3::Hash::from(run.outcome.trace_hash)),
            Err(error) => {
                eprintln!("seed {seed}: {error}");
                return ExitCode::FAILURE;
            }
        }
    }
    let (_, effects) = effect_hash::of(|| Day::default().run());
    println!("day {effects:016x}");
    ExitCode::SUCCESS
}

fn measure(seeds: Range<u64>, threads: usize) -> ExitCode {
    let all = match measure_towns(seeds, threads) {
        Ok(all) => all,
        Err(error) => {
            eprintln!("{error}");
            return ExitCode::FAILURE;
        }
    };
    for (seed, town) in &all.by_seed {
        println!(
            "town {seed}: {} orders, {} lose, {} avoidably",
            town.orders, town.in_hindsight, town.avoidable
        );
        town.stories.iter().filter(|_| all.by_seed.len() == 1).for_each(|story| println!("{story}"));
    }
    println!("{all}");
    replay_hint(&all.tally, "random_towns")
}

fn check(seeds: Range<u64>, threads: usize) -> ExitCode {
    let mut all = Tally::default();
    let mut from = seeds.start;
    while from < seeds.end {
        let until = (from + SEEDS_PER_REPORT).min(seeds.end);
        match trials(from..until, threads, None) {
            Ok(tally) => {
                for failure in &tally.failures {
                    println!("seed {} fails", failure.trial.seed);
                }
                all.add(tally);
            }
            Err(error) => {
                eprintln!("seeds {from}..{until}: {error}");
                return ExitCode::FAILURE;
            }
        }
        from = until;
        println!("up to seed {from}: {:.0} node-hours, {} violations", all.node_hours(), all.violations);
    }
    println!("{all}");
    replay_hint(&all, "faults::")
}

fn replay_hint(all: &Tally, test: &str) -> ExitCode {
    match all.failures.first() {
        None => ExitCode::SUCCESS,
        Some(first) => {
            println!(
                "replay: HAILMESH_FAULT_SEED={} cargo test --test sim {test} -- --nocapture",
                first.trial.seed
            );
            ExitCode::FAILURE
        }
    }
}

fn arguments() -> Option<(Range<u64>, usize, Mode)> {
    let (mut seeds, mut threads) = (None, 2);
    let mut mode = Mode::TinyCities;
    let mut arguments = std::env::args().skip(1);
    while let Some(argument) = arguments.next() {
        match argument.as_str() {
            "--towns" => mode = Mode::Towns,
            "--hashes" => mode = Mode::Hashes,
            "--seeds" => {
                let value = arguments.next()?;
                let (from, to) = value.split_once("..")?;
                seeds = Some(from.parse().ok()?..to.parse().ok()?);
            }
            "--threads" => {
                threads = arguments.next()?.parse().ok().filter(|threads| (1..=64).contains(threads))?
            }
            _ => return None,
        }
    }
    Some((seeds?, threads, mode))
}
