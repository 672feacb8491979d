//! Subcommands and flags that the released types of the command line have no place for.
//!
//! A released type that is not `#[non_exhaustive]` gets no variant and no field. What would have been one is a
//! struct that derives [`Args`], with a row in the table below. Help, completions and manual pages then show it,
//! and [`execute`](crate::commands::execute) receives it in [`Extensions`].

use clap::{ArgMatches, Args, Command, Error, FromArgMatches};

use super::app::RightsArgs;
use super::backup::BackupArgs;
use super::booking::BookingArgs;
use super::itinerary::{ChangeArgs, ChangeFileArg, ContinueArgs, OrderArgs, PassengerTextArgs, StopArgs};
use super::offer::StartArgs;
use super::quote::QuoteArgs;
use super::sim_compare::{DemandArg, SimCompareArgs};
use super::sim_day::SimDayArgs;
use super::sim_drivers::SimDriverArgs;
use super::web::WebArgs;

macro_rules! extensions {
    ($($field:ident: $args:ty = $path:expr,)*) => {
        /// The parsed rows of the table. Only those of the subcommand that was given are `Some`.
        #[derive(Debug, Default)]
        pub(crate) struct Extensions {
            $(pub(crate) $field: Option<$args>,)*
        }

        impl Extensions {
            pub(super) fn parse(matches: &ArgMatches) -> Result<Self, Error> {
                Ok(Self { $($field: parse(matches, &$path)?,)* })
            }
        }

        impl WithExtensions for Command {
            fn with_extensions(mut self) -> Self {
                $(self = extend::<$args>(self, &$path);)*
                self
            }
        }
    };
}

// The path of a subcommand that exists adds flags to it. Any other path adds that subcommand, whose help is the
// doc comment of the struct.
extensions! {
    web: WebArgs = ["relay"],
    booking: BookingArgs = ["booking"],
    order: OrderArgs = ["ride", "request"],
    hail_stops: StopArgs = ["ride", "hail"],
    quote: QuoteArgs = ["quote"],
    ride_quote: QuoteArgs = ["ride", "quote"],
    change: ChangeArgs = ["ride", "change"],
    pass_stop: ContinueArgs = ["ride", "continue"],
    passenger_text: PassengerTextArgs = ["ride", "passenger-text"],
    change_file: ChangeFileArg = ["verify"],
    rights: RightsArgs = ["map", "import"],
    backup: BackupArgs = ["coop", "backup"],
    start: StartArgs = ["offer"],
    sim_compare: SimCompareArgs = ["sim", "compare"],
    sim_demand: DemandArg = ["sim", "run"],
    sim_day: SimDayArgs = ["sim", "day"],
    sim_drivers: SimDriverArgs = ["sim", "run"],
}

/// A method, so that the attribute of [`super::Command`] can call it.
pub(super) trait WithExtensions {
    fn with_extensions(self) -> Self;
}

fn extend<A: Args>(command: Command, path: &[&'static str]) -> Command {
    match *path {
        [] => {
            let flags = A::augment_args(Command::default());
            // Without an order of their own they follow the flags that are there.
            command.args(flags.get_arguments().map(|flag| flag.clone().display_order(None)))
        }
        [name] if command.find_subcommand(name).is_none() => {
            command.subcommand(A::augment_args(Command::new(name)))
        }
        // `mut_subcommand` would move the subcommand to the end.
        [name, ref rest @ ..] => {
            command.mut_subcommands(|sub| if sub.get_name() == name { extend::<A>(sub, rest) } else { sub })
        }
    }
}

fn parse<A: FromArgMatches>(matches: &ArgMatches, path: &[&str]) -> Result<Option<A>, Error> {
    let subcommand = path.iter().try_fold(matches, |matches, name| matches.subcommand_matches(name));
    subcommand.map(A::from_arg_matches).transpose()
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;
    use crate::cli::{Cli, CommandLine};

    /// Share a ride.
    #[derive(Debug, PartialEq, Args)]
    struct PoolArgs {
        #[arg(long)]
        detour: u8,
    }

    #[test]
    fn a_row_adds_a_subcommand_or_flags_at_any_depth() {
        for (path, is_released) in [
            (&["pool"][..], false),
            (&["ride", "pool"], false),
            (&["status"], true),
            (&["ride", "list"], true),
        ] {
            let command = extend::<PoolArgs>(Cli::command(), path);
            let added = path.iter().try_fold(&command, |parent, name| parent.find_subcommand(name)).unwrap();
            assert_eq!(added.get_about().unwrap().to_string() == "Share a ride", !is_released, "{path:?}");
            let matches = command.get_matches_from([&["hailmesh"], path, &["--detour=5", "--json"]].concat());
            assert_eq!(parse(&matches, path).unwrap(), Some(PoolArgs { detour: 5 }));
            assert_eq!(parse::<PoolArgs>(&matches, &["ride", "show"]).unwrap(), None);
            let line = CommandLine::from_matches(&matches).unwrap();
            assert_eq!((line.command.is_some(), line.global.json), (is_released, true), "{path:?}");
        }
    }
}
