//! The flags that every command accepts.

use std::path::PathBuf;

use clap::builder::FalseyValueParser;
use clap::{Arg, ArgAction, Args, Command};
use hailmesh_node::home;

use crate::exit::{Exit, Failure};
use crate::output::Output;
use crate::telemetry::LogFormat;

/// The ids of the fields of [`Global`] that only a node uses.
const NODE_OPTIONS: [&str; 8] =
    ["listen", "external", "bootstrap", "network", "no_mdns", "saver", "store", "api"];

/// Flags of all commands.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Global options")]
pub struct Global {
    /// The node's data directory, also called its home [default: a folder for each role below the user's data
    /// folder].
    #[arg(long, value_name = "DIR", env = "HAILMESH_HOME", global = true)]
    pub home: Option<PathBuf>,
    /// Configuration file instead of config.toml in the data directory.
    #[arg(long, value_name = "FILE", env = "HAILMESH_CONFIG", global = true)]
    pub config: Option<PathBuf>,
    /// Address to listen on; repeatable [env: HAILMESH_NETWORK__LISTEN].
    #[arg(long, value_name = "MULTIADDR", global = true)]
    pub listen: Vec<String>,
    /// Public address at which others reach this node, where a router or a cloud passes it on;
    /// repeatable [env: HAILMESH_NETWORK__EXTERNAL].
    #[arg(long, value_name = "MULTIADDR", global = true)]
    pub external: Vec<String>,
    /// Address to dial first, or an invite line from `hailmesh invite`; repeatable
    /// [env: HAILMESH_NETWORK__BOOTSTRAP].
    #[arg(long, value_name = "MULTIADDR", global = true)]
    pub bootstrap: Vec<String>,
    /// Name of the network; nodes connect only within one [env: HAILMESH_NETWORK__NAME]
    /// [default: main].
    #[arg(long, value_name = "NAME", global = true)]
    pub network: Option<String>,
    /// Do not look for peers on the local network [env: HAILMESH_NETWORK__MDNS=false].
    #[arg(long, global = true, action = ArgAction::SetTrue)]
    pub no_mdns: bool,
    /// Wake up less often, for a phone on battery [env: HAILMESH_NETWORK__SAVER].
    #[arg(long, global = true, action = ArgAction::SetTrue)]
    pub saver: bool,
    /// Journal: sqlite:PATH, postgres://… or memory [env: HAILMESH_STORE__URL].
    #[arg(long, value_name = "URL", global = true)]
    pub store: Option<String>,
    /// Address of the local API; port 0 takes a free port [env: HAILMESH_API__ADDR]
    /// [default: 127.0.0.1:0].
    #[arg(long, value_name = "ADDR", global = true)]
    pub api: Option<String>,
    /// Print JSON on stdout: one document, or one per line for streams.
    #[arg(long, env = "HAILMESH_JSON", global = true, action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub json: bool,
    /// Print only errors on stderr.
    #[arg(short, long, env = "HAILMESH_QUIET", global = true, action = ArgAction::SetTrue, conflicts_with = "verbose", value_parser = FalseyValueParser::new())]
    pub quiet: bool,
    /// Print more on stderr; -vv prints everything [env: HAILMESH_LOG__LEVEL].
    #[arg(short, long, global = true, action = ArgAction::Count)]
    pub verbose: u8,
    /// Format of log lines [env: HAILMESH_LOG__FORMAT] [default: pretty].
    #[arg(long, value_name = "FORMAT", global = true, value_enum)]
    pub log_format: Option<LogFormat>,
    /// File with the passphrase of the key file; /dev/fd/N works.
    #[arg(long, value_name = "FILE", env = "HAILMESH_PASSPHRASE_FILE", global = true)]
    pub passphrase_file: Option<PathBuf>,
}

impl Global {
    /// The output that the flags ask for.
    #[must_use]
    pub const fn output(&self) -> Output {
        Output { json: self.json, quiet: self.quiet }
    }

    /// The folder of what all nodes of this user share, such as the map.
    ///
    /// # Errors
    /// When neither a flag nor the system names a folder.
    pub fn shared_folder(&self) -> Result<PathBuf, Failure> {
        match &self.home {
            Some(dir) if dir.as_os_str().is_empty() => {
                Err(Failure::usage("--home is empty: expected a folder"))
            }
            Some(dir) => Ok(dir.clone()),
            None => home::default_dir().map_err(|error| Failure::new(Exit::BadConfig, error)),
        }
    }
}

/// Whether only a node uses this flag.
#[must_use]
pub fn is_node_option(option: &Arg) -> bool {
    NODE_OPTIONS.contains(&option.get_id().as_str())
}

/// Hides the flags that only a node uses from the `--help` of a command.
#[must_use]
pub fn without_node_options(command: Command) -> Command {
    command.mut_args(|option| if is_node_option(&option) { option.hide(true) } else { option })
}
