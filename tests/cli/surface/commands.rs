//! Commands, flags and their environment variables, from the parser of the program. Hidden ones
//! and aliases count.

use std::collections::BTreeSet;

use clap::{Arg, ArgAction, Command, CommandFactory as _, value_parser};

use super::assert_kept;
use super::facts::{Facts, REQUIRES};

/// The type of a value shows in which of these its parser takes. A parser that takes the last takes
/// any text and leaves the check to the command, so a record says nothing of its type.
const SAMPLES: [&str; 7] = ["3", "0.5", "10s", "3 USD", "40.75,-73.98", "127.0.0.1:80", ANY_TEXT];
const ANY_TEXT: &str = "word";

#[test]
fn released_commands_and_flags_are_kept() {
    let command = hailmesh::cli::CommandLine::command;
    let now = facts(command(), Purpose::Check);
    let record = || facts(command(), Purpose::Record).to_string();
    assert_kept("commands.txt", record, |released| Facts::read(released).broken_by(&now));
}

#[derive(Clone, Copy, PartialEq)]
enum Purpose {
    /// What a release promises.
    Record,
    /// All that the parser takes.
    Check,
}

fn facts(mut command: Command, purpose: Purpose) -> Facts {
    command.build();
    let mut facts = Facts::default();
    add_command(&mut facts, "hailmesh", &command, purpose);
    facts
}

fn add_command(facts: &mut Facts, path: &str, command: &Command, purpose: Purpose) {
    let groups = command.get_groups().filter(|group| group.is_required_set());
    facts.of(path).extend(groups.map(|group| format!("{REQUIRES}one of the group {}", group.get_id())));
    if command.is_subcommand_required_set() {
        facts.of(path).insert(format!("{REQUIRES}a command"));
    }
    for arg in command.get_arguments().filter(|arg| arg.get_id() != "help") {
        let is_inherited = arg.is_global_set() && path != "hailmesh";
        if is_inherited && purpose == Purpose::Record {
            continue;
        }
        let names = names(arg);
        for name in &names {
            facts.of(&format!("{path} {name}")).extend(facts_of(arg, purpose));
        }
        if arg.is_required_set() {
            // After a rename the alias is the released name.
            let oldest = arg.get_all_aliases().and_then(|aliases| Some(format!("--{}", aliases.first()?)));
            facts.of(path).insert(format!("{REQUIRES}{}", oldest.as_ref().unwrap_or(&names[0])));
        }
    }
    for inner in command.get_subcommands().filter(|inner| inner.get_name() != "help") {
        for name in inner.get_all_aliases().chain([inner.get_name()]) {
            add_command(facts, &format!("{path} {name}"), inner, purpose);
        }
    }
}

/// All spellings of a flag, or the position of an argument.
fn names(arg: &Arg) -> Vec<String> {
    let long = arg.get_long().into_iter().chain(arg.get_all_aliases().unwrap_or_default());
    let short = arg.get_short().into_iter().chain(arg.get_all_short_aliases().unwrap_or_default());
    let position = arg.get_index().map(|index| format!("<{index}>"));
    long.map(|name| format!("--{name}")).chain(short.map(|name| format!("-{name}"))).chain(position).collect()
}

fn facts_of(arg: &Arg, purpose: Purpose) -> BTreeSet<String> {
    let values = arg.get_num_args().expect("a built command");
    let flags = [
        ("global", arg.is_global_set()),
        ("switch", values.min_values() == 0 && !arg.is_positional()),
        ("value", values.takes_values()),
        ("repeats", matches!(arg.get_action(), ArgAction::Append | ArgAction::Count)),
        ("list", arg.get_value_delimiter().is_some()),
    ];
    let mut facts: BTreeSet<String> =
        flags.iter().filter(|(_, holds)| *holds).map(|(fact, _)| (*fact).to_owned()).collect();
    facts.extend(arg.get_env().map(|name| format!("${}", name.display())));
    if values.takes_values() {
        let possible = arg.get_possible_values();
        let mut taken: Vec<&str> = possible.iter().flat_map(|value| value.get_name_and_aliases()).collect();
        if purpose == Purpose::Check || !takes(arg, ANY_TEXT) {
            taken.extend(SAMPLES.iter().filter(|sample| takes(arg, sample)));
        }
        facts.extend(taken.iter().map(|value| format!("takes {value}")));
    }
    facts
}

fn takes(arg: &Arg, value: &str) -> bool {
    let alone = Arg::new("value").value_parser(arg.get_value_parser().clone());
    Command::new("try").arg(alone).try_get_matches_from(["try", value]).is_ok()
}

#[test]
fn additions_and_aliases_pass_and_other_changes_of_flags_fail() {
    let wait = || Arg::new("wait").long("wait").env("WAIT").value_parser(value_parser!(f64));
    let program = |args: &[Arg]| Command::new("hailmesh").subcommand(Command::new("ride").args(args));
    let released = Facts::read(&facts(program(&[wait()]), Purpose::Record).to_string());
    let faults = |args: &[Arg]| released.broken_by(&facts(program(args), Purpose::Check)).join("\n");
    let new = || Arg::new("new").long("new");
    assert_eq!(faults(&[wait().long("patience").alias("wait").hide(true), new()]), "");
    assert_eq!(faults(&[wait().long("patience")]), "hailmesh ride --wait is gone");
    assert_eq!(faults(&[wait().env("PATIENCE")]), "hailmesh ride --wait has lost `$WAIT`");
    assert_eq!(
        faults(&[wait().value_parser(value_parser!(u32))]),
        "hailmesh ride --wait has lost `takes 0.5`"
    );
    assert_eq!(faults(&[wait(), new().required(true)]), "hailmesh ride now requires --new");
}
