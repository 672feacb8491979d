//! `hailmesh sim run --sweep`: the same command for each value of a flag.

use std::ffi::OsString;

use hailmesh_sim::report::groups;
use hailmesh_sim_tools::report::PEOPLE;

use super::preset::Setup;
use super::run::{self, unique};
use super::table;
use crate::cli::CommandLine;
use crate::cli::command::Command;
use crate::cli::sim::SimCommand;
use crate::cli::sim_experiment::Sweep;
use crate::exit::{Exit, Failure};
use crate::output::Output;

/// The most combinations of values.
const POINTS_MAX: usize = 1_000;

/// The swept flags, each with one of its values.
pub(super) type Point = Vec<(String, String)>;

pub(super) fn run(sweeps: &[Sweep], out: Output) -> Result<Exit, Failure> {
    let mut points = vec![Point::new()];
    for Sweep { flag, values } in sweeps {
        if points.len() * values.len() > POINTS_MAX {
            return Err(Failure::usage(format!("--sweep: expected at most {POINTS_MAX} combinations")));
        }
        let with = |point: Point| {
            unique(values).into_iter().map(move |value| [&point[..], &[(flag.clone(), value)]].concat())
        };
        points = points.into_iter().flat_map(with).collect();
    }
    // A wrong last value shows before the first run.
    let setups = points.into_iter().map(setup).collect::<Result<Vec<_>, _>>()?;
    let (mut exit, mut rows) = (Exit::Ok, Vec::new());
    for setup in &setups {
        let (verdict, runs) = run::run(setup, out)?;
        exit = if exit == Exit::Ok { verdict } else { exit };
        let values: Vec<String> = setup.swept.iter().map(|(_, value)| value.clone()).collect();
        rows.extend(
            table::rows(&PEOPLE, &groups(&runs), setup.options.tariff.currency.as_str())
                .into_iter()
                .map(|row| [values.clone(), row].concat()),
        );
    }
    if !out.json {
        let currency = setups.first().map_or("", |setup| setup.options.tariff.currency.as_str());
        let figures = table::heads(&PEOPLE, currency);
        let heads = sweeps.iter().map(|sweep| &sweep.flag).chain(&figures);
        out.table(&Vec::from_iter(heads.map(String::as_str)), rows)?;
    }
    Ok(exit)
}

/// Parses the program's arguments again with these flags, so that each flag's own checks apply.
fn setup(swept: Point) -> Result<Setup, Failure> {
    let flags: Vec<String> = swept.iter().map(|(flag, value)| format!("{flag}={value}")).collect();
    let mut line: Vec<OsString> = std::env::args_os().collect();
    let end = line.iter().position(|word| word == "--").unwrap_or(line.len());
    line.splice(end..end, flags.iter().map(|flag| format!("--{flag}").into()));
    let line = CommandLine::try_parse_from(line).map_err(|error| {
        let text = error.to_string();
        Failure::usage(format!(
            "--sweep: {}",
            text.lines().next().unwrap_or_default().trim_start_matches("error: ")
        ))
    })?;
    let Command::Sim(SimCommand::Run { mut args, demand, drivers }) = line.command else {
        return Err(Failure::usage("--sweep works only on the command line of `hailmesh sim run`"));
    };
    args.out = args.out.take().map(|folder| folder.join(flags.join(",").replace('/', "-per-")));
    Ok(Setup { swept, ..Setup::of_run(*args, &drivers, &demand)?.answering() })
}
