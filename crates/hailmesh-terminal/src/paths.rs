//! Expands `~` in every argument that is a path.

use std::path::PathBuf;

use clap::builder::{PathBufValueParser, TypedValueParser as _};
use clap::{Arg, Command, value_parser};
use hailmesh_node::config::expand_home;

/// The same command, in which paths may begin with `~`: no shell expands it in `--home=~/car`, in a unit of
/// systemd or in a file of variables.
pub fn with_home(command: Command) -> Command {
    let expand = |argument: Arg| {
        if argument.get_value_parser().type_id() == value_parser!(PathBuf).type_id() {
            argument.value_parser(PathBufValueParser::new().map(|path| expand_home(&path)))
        } else {
            argument
        }
    };
    command.mut_args(expand).mut_subcommands(with_home)
}
