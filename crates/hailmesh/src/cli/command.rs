//! The whole command line, and its one enum of commands.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{CommandFactory as _, Error, FromArgMatches as _, Parser, Subcommand};
use clap_complete::Shell;
use hailmesh_demo::command::DemoArgs;
use hailmesh_terminal::paths;

use super::booking::BookingArgs;
use super::driver::{DRIVER_HELP, ShiftArgs};
use super::fleet::FleetCarArg;
use super::quote::QuoteArgs;
use super::web::WebArgs;
use super::{
    AFTER_HELP, COMMAND_GROUPS_HELP, ConfigArgs, DriverArgs, EventsArgs, Global, HELP_TEMPLATE, KeyArgs,
    OffersArgs, PeersArgs, RideCommand, RiderArgs, VerifyArgs, app, coop, history, member, node_options,
    notes, offer, place, ride, sim, statement,
};

const RIDER_HELP: &str = "\
The node runs until you stop it. Request rides with `hailmesh ride request` in a second terminal.

Examples:
  # Find drivers on the local network.
  hailmesh rider
  # Listen for offers near a position before the first request.
  hailmesh rider --at 40.7614,-73.9776
  # Connect through another node; `hailmesh invite` prints its invite line.
  hailmesh rider --bootstrap INVITE_LINE";

/// A parsed command line of the program.
#[derive(Debug, Parser)]
#[command(
    name = "hailmesh",
    about = "A peer-to-peer ride marketplace without a central server",
    version,
    help_template = HELP_TEMPLATE,
    before_help = COMMAND_GROUPS_HELP,
    after_help = AFTER_HELP,
    max_term_width = 110
)]
#[non_exhaustive]
pub struct CommandLine {
    #[command(flatten)]
    pub(crate) global: Global,
    #[command(subcommand)]
    pub(crate) command: Command,
}

impl CommandLine {
    /// Parses arguments as the program does. The first is the name of the program.
    ///
    /// # Errors
    /// A usage error, or the text that `--help` or `--version` asks for.
    pub fn try_parse_from(arguments: impl IntoIterator<Item: Into<OsString>>) -> Result<Self, Error> {
        let arguments = place::joined(arguments.into_iter().map(Into::into));
        let command = paths::with_home(node_options::listed_where_they_apply(Self::command()));
        Self::from_arg_matches(&command.try_get_matches_from(arguments)?)
    }
}

/// The commands.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run a driver node and offer rides.
    #[command(after_help = DRIVER_HELP)]
    Driver {
        #[command(flatten)]
        args: DriverArgs,
        #[command(flatten)]
        shift: ShiftArgs,
    },
    /// Run a rider node, for `hailmesh ride` and other programs.
    #[command(after_help = RIDER_HELP)]
    Rider(RiderArgs),
    /// Run many drivers in one process, behind one API for a taxi company's backend.
    Fleet(super::fleet::FleetArgs),
    /// Run a public node, through which others connect; it has no rides.
    Relay {
        #[command(flatten)]
        web: WebArgs,
    },
    /// Open the node in a browser; starts a rider if none runs, or a driver with --drive.
    App(app::AppArgs),
    /// Tell the node its position; a driver offers rides from there.
    Here {
        /// The position in degrees, or a name on the map of your town.
        #[arg(value_name = "PLACE", allow_hyphen_values = true, value_parser = place::spot)]
        place: place::Spot,
    },
    /// Request a ride, and manage the rides of the node.
    #[command(subcommand, help_template = HELP_TEMPLATE, before_help = ride::GROUPS_HELP)]
    Ride(RideCommand),
    /// Order rides that the node looks after: side by side, through restarts, and with another car if one fails.
    #[command(subcommand)]
    Order(super::order::OrderCommand),
    /// Show what a ride would cost now, and with which cars. Asks no driver.
    Quote(QuoteArgs),
    /// Show the driver's offer, or change it with flags; changes outlast a restart.
    Offer(offer::OfferArgs),
    /// Print the prices of the next seven days: those of a co-op's coop.toml, or else the driver's. No node need run.
    Prices,
    /// Show or set the payment code and the number that a driver gives each rider.
    Payee(notes::PayeeArgs),
    /// Show the driver's earnings by day.
    Earnings {
        /// How many days back, today included.
        #[arg(long, env = "HAILMESH_DAYS", default_value_t = 7, value_parser = clap::value_parser!(u16).range(1..=3_660))]
        days: u16,
        #[command(flatten)]
        fleet: FleetCarArg,
    },
    /// List the offers near a place, or the reasons why there are none.
    Offers(OffersArgs),
    /// Show identity, reachability, peers, offers heard, the current ride, and the last
    /// error with a hint. For a fleet, list its cars.
    Status,
    /// List the peers, or add one.
    Peers(PeersArgs),
    /// Print an invite line that connects another machine to this node.
    Invite,
    /// Follow the events of the node.
    Events(EventsArgs),
    /// Find problems and say how to solve them.
    Doctor,
    /// Take a ride, or drive, in a small town of real nodes in one process; needs no configuration.
    Demo(DemoArgs),
    /// Simulate a city: nodes on modelled links, compared with central dispatchers.
    #[command(subcommand)]
    Sim(sim::SimCommand),
    /// Check a receipt or evidence offline, and print what it proves.
    Verify(VerifyArgs),
    /// Decode a frame, a signed message (a statement) or an offer, and name the first clause of the protocol that it breaks.
    ///
    /// Add --network NAME to check also that the signed messages belong to the network of that name.
    Inspect {
        /// A file with the bytes or their hexadecimal digits, or those digits themselves.
        #[arg(value_name = "FILE_OR_HEX")]
        input: String,
    },
    /// Manage the identity key of a data directory.
    Key(KeyArgs),
    /// Manage the configuration.
    Config(ConfigArgs),
    /// Move the journal, deal with a data directory's earlier stores, or back up a running fleet.
    Store(super::store::StoreArgs),
    /// Write all rides as a table (CSV), or with --json all that the node knows of them.
    Export(history::ExportArgs),
    /// Erase other people's contact details from rides that have ended; rides and receipts stay.
    Erase(history::EraseArgs),
    /// Manage the map of your town.
    #[command(subcommand)]
    Map(app::MapCommand),
    /// Join a co-op: nodes that start later take its network, prices and map.
    Join(member::JoinArgs),
    /// Apply to become a member of the co-op, or to change the vehicle.
    Enrol(member::EnrolArgs),
    /// Show the co-op, and the driver's membership.
    Member(member::MemberArgs),
    /// List or change the rider's favourite and blocked drivers.
    Drivers(member::DriversArgs),
    /// Print completions for a shell.
    Completions {
        /// The shell.
        shell: Shell,
    },
    /// Print manual pages: hailmesh.1 on stdout, or all of them into a folder.
    Man {
        /// Folder for one page per command.
        #[arg(long, value_name = "DIR", env = "HAILMESH_MAN_OUT")]
        out: Option<PathBuf>,
    },
    /// Print the OpenAPI document of the local API.
    Openapi,
    /// Write the driver's statement for a period: a table (CSV) of the fares and fees that are signed or collected.
    ///
    /// Each row holds its receipt, so that a co-op or a tax adviser can verify the sum. Days are those of
    /// driver.time_zone, of the co-op, or else of this machine. Tips, and what a rider has not signed, are left out; disputed rides count and are marked.
    ///
    /// A fleet without --car writes one table for all its cars, without receipts, or a workbook with --out FILE.xlsx.
    Statement(statement::StatementArgs),
    /// Run a co-op: one link for riders, and credentials for the drivers that its staff have checked.
    #[command(subcommand)]
    Coop(coop::CoopCommand),
    Booking(BookingArgs),
}
