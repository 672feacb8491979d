//! Superseded names that released programs use. The note of each says what replaces it.
#![expect(deprecated, missing_docs, reason = "superseded names")]

use std::path::PathBuf;
use std::time::Duration;

use clap::error::ErrorKind;
use clap::{ArgMatches, Args, Error, FromArgMatches, Subcommand};
use hailmesh_api::types::{ExplainJson, RideJson};
use hailmesh_market::RideId;

use crate::client::Client;
use crate::exit::{Exit, Failure};

#[deprecated(note = "use `receipt_report`")]
pub mod proof {
    pub use crate::receipt_report::{Proof, Refuted, broken, check, document, in_words, refutation};
}

#[deprecated(note = "use `track`")]
pub mod route {
    pub use crate::track::{SPEED_KMH, Stop};

    #[deprecated(note = "use `track::Track`")]
    pub type Route = crate::track::Track;
}

impl Client {
    #[deprecated(note = "use `find_ride`")]
    pub async fn ride(&self, ride: RideId) -> Result<Option<RideJson>, Failure> {
        Ok(self.find_ride(ride).await?.map(Into::into))
    }
}

/// Declares a released enum of subcommands, which the current enum parses. A tuple variant names the field of the
/// current variant that holds its value; `+ name` is a field that the released variant lacks.
macro_rules! released {
    (@value $key:tt $value:ident) => { $value };
    ($(#[$meta:meta])* enum $name:ident = $current:ty $(, struct $wrapper:ident)?;
     $($variant:ident $(($key:tt: $inner:ty))? $({ $($field:ident: $type:ty),* })? $(+ $later:ident)*,)*) => {
        $(#[$meta])*
        #[deprecated(note = "use `cli::CommandLine`")]
        #[derive(Debug)]
        pub enum $name {
            $($variant $(($inner))? $({ $($field: $type),* })?,)*
        }

        impl From<$name> for $current {
            fn from(released: $name) -> Self {
                match released {$(
                    $name::$variant $((released!(@value $key value)))? $({ $($field),* })? =>
                        Self::$variant { $($key: value.into(),)? $($($field,)*)? $($later: Default::default(),)* },
                )*}
            }
        }

        impl TryFrom<$current> for $name {
            type Error = ();

            fn try_from(current: $current) -> Result<Self, ()> {
                type Current = $current;
                $(if let Current::$variant { $($key: value,)? $($($field,)*)? .. } = current {
                    return Ok(Self::$variant $((<$inner>::try_from(value).map_err(drop)?))? $({ $($field),* })?);
                })*
                Err(())
            }
        }

        impl FromArgMatches for $name {
            fn from_arg_matches(matches: &ArgMatches) -> Result<Self, Error> {
                <$current>::from_arg_matches(matches)?.try_into().map_err(|()| Error::new(ErrorKind::InvalidSubcommand))
            }

            fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), Error> {
                if matches.subcommand().is_some() {
                    *self = Self::from_arg_matches(matches)?;
                }
                Ok(())
            }
        }

        impl Subcommand for $name {
            fn augment_subcommands(command: clap::Command) -> clap::Command {
                <$current>::augment_subcommands(command)
            }

            fn augment_subcommands_for_update(command: clap::Command) -> clap::Command {
                <$current>::augment_subcommands_for_update(command)
            }

            fn has_subcommand(name: &str) -> bool {
                <$current>::has_subcommand(name)
            }
        }

        $(
            #[deprecated(note = "use `cli::CommandLine`")]
            #[derive(Debug, Args)]
            pub struct $wrapper {
                #[command(subcommand)]
                pub action: $name,
            }

            impl From<$wrapper> for $current {
                fn from(released: $wrapper) -> Self {
                    released.action.into()
                }
            }

            impl TryFrom<$current> for $wrapper {
                type Error = ();

                fn try_from(current: $current) -> Result<Self, ()> {
                    Ok(Self { action: current.try_into()? })
                }
            }
        )?
    };
}

pub(crate) mod in_cli {
    use clap::Parser;
    use clap_complete::Shell;
    use hailmesh_types::Place;

    use super::*;
    use crate::cli::*;

    /// A peer-to-peer ride marketplace without a central server.
    #[derive(Debug, Parser)]
    #[command(name = "hailmesh", version, max_term_width = 110)]
    #[command(help_template = HELP_TEMPLATE, before_help = COMMAND_GROUPS_HELP, after_help = AFTER_HELP)]
    #[deprecated(note = "use `CommandLine`")]
    pub struct Cli {
        #[command(flatten)]
        pub global: Global,
        #[command(subcommand)]
        pub command: Command,
    }

    impl From<Cli> for CommandLine {
        fn from(Cli { global, command }: Cli) -> Self {
            Self { global, command: command.into() }
        }
    }

    released! {
        enum Command = command::Command;
        Driver(args: DriverArgs) + shift, Rider(0: RiderArgs), Relay + web, App(0: app::AppArgs), Here { place: place::Spot },
        Ride(0: RideArgs), Quote(args: trip::TripArgs) + quote, Offer(args: offer::OfferArgs) + start,
        Payee(0: notes::PayeeArgs), Earnings { days: u16 }, Offers(0: OffersArgs), Status, Peers(0: PeersArgs),
        Invite, Events(0: EventsArgs), Doctor, Demo(0: DemoArgs), Sim(0: sim::SimArgs),
        Verify(args: VerifyArgs) + file, Key(0: KeyArgs), Config(0: ConfigArgs), Export(0: history::ExportArgs),
        Erase(0: history::EraseArgs), Map(0: app::MapArgs), Join(0: member::JoinArgs), Enrol(0: member::EnrolArgs),
        Member(0: member::MemberArgs), Drivers(0: member::DriversArgs), Completions { shell: Shell },
        Man { out: Option<PathBuf> }, Openapi, Statement(0: statement::StatementArgs), Coop(0: coop::CoopArgs),
    }

    released! {
        enum RideAction = RideCommand, struct RideArgs;
        Request(args: trip::RequestArgs) + order, Quote(args: trip::TripArgs) + quote, List(0: ListArgs),
        Show(0: RideIdArg), Watch(0: RideIdArg), Cancel { ride: RideIdArg, fee: Option<String> },
        Receipt { ride: RideIdArg, out: Option<PathBuf> }, Accept { ride: RideIdArg, total: Option<String> } + car,
        Decline(ride: RideIdArg) + car, Counter { ride: RideIdArg, fare: String },
        EnRoute { ride: RideIdArg, eta: Option<Duration> }, Arrive(0: RideIdArg),
        Share { ride: RideIdArg, at: Option<Place>, off: bool }, Board { ride: RideIdArg, code: Option<String> },
        Complete { ride: RideIdArg, distance: Option<u32>, duration: Option<Duration>,
            extra: Option<String>, discount: Option<String> } + reading,
        End(0: RideIdArg), NoShow(0: RideIdArg), Dispute { ride: RideIdArg, text: String },
        Rate { ride: RideIdArg, stars: u8, text: String }, Say(0: notes::SayArgs), Pay(0: notes::PayArgs),
        Paid(0: notes::PaidArgs), Hail(args: member::HailArgs) + stops + consent, Complain(0: member::ComplainArgs),
    }
}

pub(crate) mod in_app {
    use super::*;
    use crate::cli::app::*;
    use crate::cli::place::Spot;

    released! {
        enum MapAction = MapCommand, struct MapArgs;
        Save { name: Kept, place: Spot },
        Import { extract: PathBuf, speeds: Option<PathBuf>, out: Option<PathBuf> } + rights + times, Pack { file: PathBuf },
    }
}

pub(crate) mod in_coop {
    use super::*;
    use crate::cli::coop::*;

    released! {
        #[non_exhaustive] enum CoopAction = CoopCommand, struct CoopArgs;
        Init(0: InitArgs), Sign(0: SignArgs), Serve(0: ServeArgs), Staff { new: bool },
        Poster { out: Option<PathBuf> }, Members, Approve { code: String, papers: PapersArgs },
        Decline { code: String }, Renew { member: String, papers: PapersArgs },
        Revoke { member: String, reason: Option<String> } + unknown, Complaints { close: Option<u32> },
        Backup { dir: PathBuf } + storage, Report { files: Vec<PathBuf> }, Clerk(0: ClerkAction),
        Audit(0: AuditArgs), Erase(0: EraseArgs), ClosedComplaints(0: PageArgs), Desk(0: DeskArgs),
    }
}

pub(crate) mod in_sim {
    use super::*;
    use crate::cli::sim::*;

    released! {
        enum SimAction = SimCommand, struct SimArgs;
        Run(args: Box<SimRunArgs>) + demand + drivers, Scale(0: SimScaleArgs), Live(args: SimLiveArgs) + town,
        Import(0: SimImportArgs), Report(0: SimReportArgs), Watch(0: SimWatchArgs),
    }
}

pub(crate) mod in_commands {
    use super::*;

    #[deprecated(note = "use `execute`")]
    pub async fn run(cli: in_cli::Cli) -> Result<Exit, Failure> {
        crate::commands::execute(cli.into()).await
    }
}

pub(crate) mod in_output {
    #[deprecated(note = "use `no_match_hint`")]
    #[must_use]
    pub fn advice(explain: &super::ExplainJson) -> String {
        crate::output::no_match_hint(explain)
    }
}
