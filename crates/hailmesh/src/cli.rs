//! The command line and its help texts, for clap.

pub(crate) mod app;
pub(crate) mod backup;
pub(crate) mod booking;
pub(crate) mod command;
pub(crate) mod coop;
pub(crate) mod correct;
pub(crate) mod driver;
pub(crate) mod fleet;
pub(crate) mod history;
pub(crate) mod itinerary;
pub(crate) mod member;
mod node_options;
pub(crate) mod notes;
pub(crate) mod offer;
pub(crate) mod order;
pub mod place;
pub(crate) mod quote;
mod ride;
pub(crate) mod sim;
pub(crate) mod sim_compare;
pub(crate) mod sim_day;
pub(crate) mod sim_drivers;
pub(crate) mod sim_experiment;
mod sim_help;
pub(crate) mod sim_serve;
pub(crate) mod sim_town;
pub(crate) mod sim_trips;
pub(crate) mod statement;
pub(crate) mod store;
pub(crate) mod taximeter;
pub(crate) mod trip;
pub(crate) mod web;

use std::path::PathBuf;

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args, Subcommand, ValueEnum};
pub(crate) use hailmesh_terminal::flags::Global;
use hailmesh_types::{Class, Place};

pub use self::command::CommandLine;
use self::place::position;
pub(crate) use self::ride::RideCommand;
pub(crate) use self::ride::{ListArgs, RideIdArg};

/// The groups of commands in `--help`. Tests compare the commands and their lists of subcommands with the parser.
pub(crate) const COMMAND_GROUPS_HELP: &str = "\
RUN A NODE
  demo         take a ride, or drive, in a made-up town of real nodes; needs no configuration
  driver       offer rides: hailmesh driver --at 40.7580,-73.9855 --tariff example
  rider        run a rider node, for `hailmesh ride` and other programs
  fleet        run many drivers behind one API, for a taxi firm's backend
  app          open the node in a browser: hailmesh app, or hailmesh app --drive
  relay        run a public node, through which others connect; with --web, phones too
USE A RUNNING NODE
  here         tell the node its position: hailmesh here 40.7580,-73.9855
  ride         request, show, watch, list, change, cancel, receipt, arrive, board, complete …
  order        rides that the node looks after, for guests: place, show, list, cancel, feed
  booking      rides for later: list, show, cancel, receipt, promise, withdraw
  quote        what a ride would cost: hailmesh quote --from home --to work
  offer        show or change the driver's offer: price, seats, who decides
  payee        the driver's payment code and number
  earnings     show the driver's earnings by day
  statement    write the driver's rides of a period with their receipts, as CSV
  offers       list the offers near a place, or the reasons why there are none
  status       identity, reachability, peers, offers heard, current ride, last error
  peers        connections to other nodes: list, add
  invite       print an invite line that connects another machine
  events       follow the events of the node
  doctor       find problems and say how to solve them
RIDE AND DRIVE IN A CO-OP
  join         take a co-op's network, prices and map: hailmesh join 'https://HOST/#KEY'
  enrol        apply to become a member
  member       show the co-op, and the driver's membership
  drivers      the drivers that a rider prefers or avoids: favourite, block, forget
RUN A CO-OP
  coop         init, serve, clerk, poster, members, approve, revoke, complaints, audit, backup …
TRY AND TEST
  sim          simulate a city: run, watch, compare, serve, day, scale, live, import, report
  verify       check a receipt or evidence offline
  inspect      decode a frame or a signed message, for authors of other clients
MANAGE
  key          the node's identity key: new, show, export, import
  config       the node's settings: init, show, check
  store        the journal: move, adopt, clear, forget, backup
  prices       the week's prices of a driver or a co-op, by the hour
  export       write all rides as a table: hailmesh export --out rides.csv
  erase        erase other people's contact details: hailmesh erase --older-than 30d
  map          the map of your town, for the app: import, pack, save
  completions  print completions for your shell
  man          print manual pages
  openapi      print the OpenAPI document of the local API";

pub(crate) const HELP_TEMPLATE: &str = "\
{about-with-newline}
{usage-heading} {usage}

{before-help}Options:
{options}{after-help}";

pub(crate) const AFTER_HELP: &str = "\
`hailmesh driver --help` lists the options of a node, such as --network and --bootstrap.

Every key of the configuration is also a variable HAILMESH_<SECTION>__<KEY>, such as \
HAILMESH_NETWORK__NAME or HAILMESH_DRIVER__TARIFF__BASE. Flags win over variables, variables over \
the file config.toml in the node's data directory (--home), and the file over the defaults.

Exit codes: 0 ok, 1 failed, 2 usage, 3 node not reachable, 4 no match, declined or expired, \
5 not authorised, 6 already running, 7 bad configuration or scenario, 8 verification failed, \
10 simulation assertion failed, 130 interrupted.";

/// `hailmesh driver`.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct DriverArgs {
    /// Position of the driver at the start, in degrees [env: HAILMESH_DRIVER__AT].
    #[arg(long, value_name = "LAT,LON", allow_hyphen_values = true, value_parser = position)]
    pub at: Option<Place>,
    /// Seats for passengers, 1 to 16 [env: HAILMESH_DRIVER__SEATS] [default: 4].
    #[arg(long, value_parser = clap::value_parser!(u8).range(1..=16))]
    pub seats: Option<u8>,
    /// Class of the vehicle: standard, large, premium, two-wheeler, three-wheeler,
    /// wheelchair [env: HAILMESH_DRIVER__CLASS] [default: standard].
    #[arg(long, value_parser = class)]
    pub class: Option<Class>,
    /// Prices: base=2.50,km=1.20,min=0.30,minimum=5.00,currency=USD, or `example` for a trial. Outside a co-op, the node offers
    /// nothing without them. Write them with their decimals: a whole number counts the smallest unit. Prices and the flags above
    /// hold until you change them, also after a restart [env:
    /// HAILMESH_DRIVER__TARIFF__BASE and so on].
    #[arg(long, value_name = "TARIFF")]
    pub tariff: Option<String>,
    /// Accept requests automatically, or ask you each time [env: HAILMESH_DRIVER__ACCEPT]
    /// [default: auto].
    #[arg(long, value_enum)]
    pub accept: Option<AcceptArg>,
    /// Precision of the published position: 7 (5 km²) to 10 (0.015 km²) [env:
    /// HAILMESH_DRIVER__PRECISION] [default: 10].
    #[arg(long, value_name = "7..10", value_parser = clap::value_parser!(u8).range(7..=10))]
    pub precision: Option<u8>,
    /// Drive along a track, GPX or GeoJSON, with the times of the file or at --speed.
    #[arg(long, value_name = "FILE", env = "HAILMESH_ROUTE")]
    pub route: Option<PathBuf>,
    /// Speed along the track, km/h; it overrides the track's own times.
    #[arg(long, value_name = "KMH", env = "HAILMESH_SPEED", requires = "route", value_parser = clap::value_parser!(u16).range(1..=200))]
    pub speed: Option<u16>,
}

/// Who accepts requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum AcceptArg {
    /// The node accepts them.
    Auto,
    /// The user decides.
    Ask,
}

impl AcceptArg {
    /// The value in the configuration and the API.
    #[must_use]
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Auto => "auto",
            Self::Ask => "ask",
        }
    }
}

/// `hailmesh rider`.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct RiderArgs {
    /// Position of the rider, in degrees; the node then listens before you request a ride
    /// [env: HAILMESH_RIDER__AT].
    #[arg(long, value_name = "LAT,LON", allow_hyphen_values = true, value_parser = position)]
    pub at: Option<Place>,
}

/// `hailmesh offers`.
#[derive(Debug, Clone, Args)]
pub(crate) struct OffersArgs {
    /// Search near this place instead of the node's position, in degrees.
    #[arg(long, value_name = "LAT,LON", env = "HAILMESH_NEAR", hide_env_values = true, allow_hyphen_values = true, value_parser = position)]
    pub near: Option<Place>,
    /// Radius of the search: 500m, 2km.
    #[arg(long, value_name = "DISTANCE", env = "HAILMESH_RADIUS", value_parser = radius)]
    pub radius: Option<u32>,
    /// List riders' offers instead of drivers' offers.
    #[arg(long, env = "HAILMESH_RIDERS", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub riders: bool,
    /// Class of vehicle.
    #[arg(long, env = "HAILMESH_CLASS", value_parser = class)]
    pub class: Option<Class>,
    /// Least number of seats.
    #[arg(long, env = "HAILMESH_SEATS", value_parser = clap::value_parser!(u8).range(1..=16))]
    pub seats: Option<u8>,
    /// Print the list again when it changes.
    #[arg(long, env = "HAILMESH_WATCH", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub watch: bool,
}

/// `hailmesh peers`.
#[derive(Debug, Args)]
pub(crate) struct PeersArgs {
    /// The action.
    #[command(subcommand)]
    pub action: PeersAction,
}

/// What to do with peers.
#[derive(Debug, Subcommand)]
pub(crate) enum PeersAction {
    /// List the connected peers.
    List,
    /// Dial a peer and remember it.
    Add {
        /// The peer's multiaddress, or an invite line from `hailmesh invite`.
        #[arg(value_name = "MULTIADDR")]
        address: String,
    },
}

/// `hailmesh events`.
#[derive(Debug, Clone, Args)]
pub(crate) struct EventsArgs {
    /// Begin after this event instead of now; 0 for all stored events.
    #[arg(long, value_name = "ID", env = "HAILMESH_AFTER")]
    pub after: Option<u64>,
}

/// `hailmesh verify`.
#[derive(Debug, Clone, Args)]
pub(crate) struct VerifyArgs {
    /// File with a receipt, a proof that the app has saved, or evidence.
    pub file: PathBuf,
    /// Key of an issuer whose credentials count, hexadecimal; repeatable.
    #[arg(long, value_name = "KEY", env = "HAILMESH_ISSUERS", value_delimiter = ',')]
    pub issuer: Vec<hailmesh_types::PublicKey>,
    /// Also check this file of `hailmesh ride pay --out` against the receipt.
    #[arg(long, value_name = "FILE", env = "HAILMESH_VERIFY_PAYMENT")]
    pub payment: Option<PathBuf>,
    /// The change file of the same ride [default: the receipt's name with .change added, if that exists].
    #[arg(long, value_name = "FILE", env = "HAILMESH_VERIFY_CHANGE")]
    pub change: Option<PathBuf>,
    /// The correction file of the same ride [default: the receipt's name with .correction added, if that exists].
    #[arg(long, value_name = "FILE", env = "HAILMESH_VERIFY_CORRECTION")]
    pub correction: Option<PathBuf>,
}

/// `hailmesh key`.
#[derive(Debug, Args)]
pub(crate) struct KeyArgs {
    /// Use the data directory of this role, if --home is not given.
    #[arg(long, env = "HAILMESH_ROLE", value_enum, global = true)]
    pub role: Option<RoleArg>,
    /// The action.
    #[command(subcommand)]
    pub action: KeyAction,
}

/// A kind of node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(crate) enum RoleArg {
    /// A driver's node.
    Driver,
    /// A rider's node.
    Rider,
    /// A public node, through which others connect.
    Relay,
    /// Many drivers in one process.
    Fleet,
}

impl RoleArg {
    /// The name of the role, which is also that of its folder.
    #[must_use]
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Driver => "driver",
            Self::Rider => "rider",
            Self::Relay => "relay",
            Self::Fleet => "fleet",
        }
    }
}

/// What to do with the key.
#[derive(Debug, Subcommand)]
pub(crate) enum KeyAction {
    /// Make a key. --passphrase-file encrypts it.
    New,
    /// Print the public key.
    Show,
    /// Print the key file, or write it to a file. --passphrase-file encrypts it.
    Export {
        /// File to write it to (mode 0600). Default: stdout.
        #[arg(long, value_name = "FILE", env = "HAILMESH_KEY_OUT")]
        out: Option<PathBuf>,
    },
    /// Import an exported key into a data directory without a key.
    Import {
        /// The exported file.
        file: PathBuf,
    },
}

/// `hailmesh config`.
#[derive(Debug, Args)]
pub(crate) struct ConfigArgs {
    /// Use the data directory of this role, if --home is not given.
    #[arg(long, env = "HAILMESH_ROLE", value_enum, global = true)]
    pub role: Option<RoleArg>,
    /// The action.
    #[command(subcommand)]
    pub action: ConfigAction,
}

/// What to do with the configuration.
#[derive(Debug, Subcommand)]
pub(crate) enum ConfigAction {
    /// Write config.toml with an explanation of every key; never overwrites a file.
    Init,
    /// Print every value that is in force, and where it comes from.
    Show,
    /// Check the configuration.
    Check,
}

fn class(text: &str) -> Result<Class, String> {
    text.parse().map_err(|error: hailmesh_types::ClassError| error.to_string())
}

fn ride_id(text: &str) -> Result<hailmesh_market::RideId, String> {
    text.parse().map_err(|_| "expected 26 characters as printed by `hailmesh ride list`".to_owned())
}

/// Metres from `500m`, `2km`, `1.5km` or a bare number of metres.
fn radius(text: &str) -> Result<u32, String> {
    let bad = || "expected 1m to 100km, such as 500m or 2km".to_owned();
    let (number, unit) = match text.strip_suffix("km") {
        Some(number) => (number, 1_000.0),
        None => (text.strip_suffix('m').unwrap_or(text), 1.0),
    };
    let metres = number.trim().parse::<f64>().map_err(|_| bad())? * unit;
    if !(1.0..=100_000.0).contains(&metres) {
        return Err(bad());
    }
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "1 to 100,000")]
    Ok(metres.round() as u32)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;

    #[test]
    fn the_command_line_is_sound_and_its_help_names_every_command() {
        let command = CommandLine::command();
        command.clone().debug_assert();
        for sub in command.get_subcommands() {
            let entry = format!("\n  {} ", sub.get_name());
            assert!(COMMAND_GROUPS_HELP.contains(&entry), "{} is missing in the help", sub.get_name());
        }
    }

    #[test]
    fn every_flag_names_its_variable() {
        fn check(command: &clap::Command) {
            for argument in command.get_arguments().filter(|argument| !argument.is_positional()) {
                let id = argument.get_id().as_str();
                let help = argument.get_help().map_or_default(ToString::to_string);
                let exempt = ["help", "version"].contains(&id);
                assert!(
                    exempt || argument.get_env().is_some() || help.contains("[env: HAILMESH_"),
                    "{} --{id} has no environment variable",
                    command.get_name()
                );
            }
            command.get_subcommands().for_each(check);
        }
        check(&CommandLine::command());
    }

    #[test]
    fn variables_of_flags_do_not_look_like_configuration_keys() {
        // HAILMESH_A__B is a key of the configuration, so the variable of another flag must
        // not have this form.
        fn check(command: &clap::Command) {
            for argument in command.get_arguments() {
                if let Some(env) = argument.get_env() {
                    assert!(!env.to_string_lossy().contains("__"), "{env:?}");
                }
            }
            command.get_subcommands().for_each(check);
        }
        check(&CommandLine::command());
    }

    #[test]
    fn parses_distances() {
        assert_eq!(radius("500m"), Ok(500));
        assert_eq!(radius("2km"), Ok(2_000));
        assert_eq!(radius("1.5km"), Ok(1_500));
        assert_eq!(radius("300"), Ok(300));
        for bad in ["", "km", "NaN", "inf", "-1m", "0", "101km", "2 miles"] {
            assert!(radius(bad).is_err(), "{bad}");
        }
    }
}
