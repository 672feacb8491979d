//! A whole command line, parsed.

use std::ffi::OsString;

use clap::error::ErrorKind;
use clap::{ArgMatches, CommandFactory as _, Error, FromArgMatches as _};

use super::extensions::Extensions;
use super::{Cli, Command, Global, paths, place};

/// Any command line of the program, for [`execute`](crate::commands::execute). A [`Cli`] holds only the
/// subcommands and flags that its types name.
#[derive(Debug)]
#[non_exhaustive]
pub struct CommandLine {
    pub(crate) global: Global,
    /// None for a subcommand of `extensions`.
    pub(crate) command: Option<Command>,
    pub(crate) extensions: Extensions,
}

impl CommandLine {
    /// Parses arguments as the program does. The first is the name of the program.
    ///
    /// # Errors
    /// A usage error, or the text that `--help` or `--version` asks for.
    pub fn try_parse_from(arguments: impl IntoIterator<Item: Into<OsString>>) -> Result<Self, Error> {
        let arguments = place::joined(arguments.into_iter().map(Into::into));
        Self::from_matches(&paths::with_home(Cli::command()).try_get_matches_from(arguments)?)
    }

    pub(super) fn from_matches(matches: &ArgMatches) -> Result<Self, Error> {
        let command = match Command::from_arg_matches(matches) {
            Ok(command) => Some(command),
            // clap has accepted the name, so it is that of an extension.
            Err(error) if error.kind() == ErrorKind::InvalidSubcommand => None,
            Err(error) => return Err(error),
        };
        Ok(Self {
            global: Global::from_arg_matches(matches)?,
            command,
            extensions: Extensions::parse(matches)?,
        })
    }
}

impl From<Cli> for CommandLine {
    fn from(Cli { global, command }: Cli) -> Self {
        Self { global, command: Some(command), extensions: Extensions::default() }
    }
}
