//! The arguments of `hailmesh store`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::RoleArg;

#[derive(Debug, Args)]
pub(crate) struct StoreArgs {
    /// Use the data directory of this role, if --home is not given.
    #[arg(long, env = "HAILMESH_ROLE", value_enum, global = true)]
    pub(crate) role: Option<RoleArg>,
    #[command(subcommand)]
    pub(crate) command: StoreCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum StoreCommand {
    #[command(flatten)]
    Stopped(StoreAction),
    /// Copy the data directory of a running fleet, with its journal, to a new folder.
    ///
    /// Rides wait while the journal is copied. The folder holds the keys of all cars, so keep it private. To restore it, put
    /// it in the place of the data directory, run `hailmesh store forget` there, and start the fleet. A journal on Postgres
    /// needs pg_dump instead.
    Backup {
        /// The folder, which must not exist yet.
        #[arg(value_name = "DIR")]
        dir: PathBuf,
    },
}

// The actions on a home whose node does not run.
#[derive(Debug, Clone, Subcommand)]
pub(crate) enum StoreAction {
    /// Move the whole journal to an empty store, and delete it from the present one.
    ///
    /// Stop the node first. --store or PGPASSWORD gives the password of the present server.
    Move {
        /// The new store: sqlite:PATH, postgres://…, or home for the file in the data directory.
        #[arg(value_name = "URL")]
        to: String,
    },
    /// Declare that this data directory was moved here, so that its node keeps its keys and its open rides.
    ///
    /// Run it before the first start in the new place, and delete the original.
    Adopt,
    /// Delete the earlier stores of this data directory, after taking in their rides.
    ///
    /// Stop the node first. PGPASSWORD gives the password of a server.
    Clear,
    /// Start from a copy, or accept the loss of a journal. Sums then leave out lost rides, and lost orders' keys call cars again.
    ///
    /// Stop the node first. Its next start gives up only what it still cannot find. A copy also takes new keys, and gives
    /// up its open orders and rides, whose ending is then unknown.
    Forget,
}
