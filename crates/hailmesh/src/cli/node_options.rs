//! Every command accepts the options of a node, but only those that use them list them in `--help`.

use clap::{Arg, Command};
use hailmesh_terminal::flags::{is_node_option, without_node_options};

/// The commands that run a node, or check its settings.
const NODE_COMMANDS: [&[&str]; 8] = [
    &["driver"],
    &["rider"],
    &["fleet"],
    &["relay"],
    &["coop", "serve"],
    &["doctor"],
    &["config", "show"],
    &["config", "check"],
];

/// `hailmesh inspect` runs no node, and reads only the flag: neither its variable nor its default.
const INSPECTED_NETWORK_HELP: &str =
    "The network to which the signed messages must belong. Default: any network";

/// Hides the node options, and gives each node command visible ones. Clap joins global options of one id.
pub(crate) fn listed_where_they_apply(program: Command) -> Command {
    let visible: Vec<Arg> = program
        .get_arguments()
        .filter(|option| is_node_option(option))
        .map(|option| option.clone().help_heading("Node options"))
        .collect();
    let network = visible.iter().filter(|option| option.get_id() == "network");
    let network: Vec<Arg> =
        network.map(|option| option.clone().help_heading(None).help(INSPECTED_NETWORK_HELP)).collect();
    let program = without_node_options(program);
    let program = with_options(program, &["inspect"], &network);
    NODE_COMMANDS.into_iter().fold(program, |program, path| with_options(program, path, &visible))
}

fn with_options(command: Command, path: &[&str], options: &[Arg]) -> Command {
    match path {
        [] => command.args(options),
        [name, rest @ ..] => command.mut_subcommands(|inner| {
            if inner.get_name() == *name { with_options(inner, rest, options) } else { inner }
        }),
    }
}
