//! The arguments of `hailmesh store`.

use clap::{Args, Subcommand};

use super::RoleArg;

#[derive(Debug, Args)]
pub(crate) struct StoreArgs {
    /// Use the data directory of this role, if --home is not given.
    #[arg(long, env = "HAILMESH_ROLE", value_enum, global = true)]
    pub(crate) role: Option<RoleArg>,
    #[command(subcommand)]
    pub(crate) action: StoreAction,
}

#[derive(Debug, Clone, Copy, Subcommand)]
pub(crate) enum StoreAction {
    /// Delete the orders and the feed from the earlier stores that a start has copied them from. Rides stay.
    ///
    /// Stop the node first. PGPASSWORD gives the password of a server.
    Clear,
    /// Give up the earlier stores that the next start cannot read. The keys of their orders can then call cars again.
    ///
    /// Stop the node first.
    Forget,
}
