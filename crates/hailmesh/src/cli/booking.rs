//! `hailmesh booking`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

/// Rides for later: a rider's bookings, and a member's promises. `hailmesh ride request --pickup-at TIME` books one.
#[derive(Debug, Args)]
pub(crate) struct BookingArgs {
    #[command(subcommand)]
    pub(crate) action: BookingAction,
}

#[derive(Debug, Subcommand)]
pub(crate) enum BookingAction {
    /// List your bookings (rider), or your promises and the open bookings (driver).
    List,
    /// Show how a booking or a promise stands.
    Show(BookingIdArg),
    /// Cancel a booking (rider).
    Cancel {
        #[command(flatten)]
        booking: BookingIdArg,
        /// The cancellation fee that you agree to, if there is one: 3.00USD.
        #[arg(long, value_name = "MONEY", env = "HAILMESH_FEE")]
        fee: Option<String>,
    },
    /// Get the receipt of a booked ride (rider).
    Receipt {
        #[command(flatten)]
        booking: BookingIdArg,
        /// File to write it to. Default: stdout.
        #[arg(long, value_name = "FILE", env = "HAILMESH_RECEIPT_OUT")]
        out: Option<PathBuf>,
    },
    /// Promise to drive an open booking; the first promise wins (driver).
    Promise {
        /// Its id from `hailmesh booking list`, or the beginning of it.
        #[arg(value_name = "BOOKING", value_parser = id)]
        id: String,
    },
    /// Take a promise back (driver).
    Withdraw(BookingIdArg),
}

#[derive(Debug, Args)]
pub(crate) struct BookingIdArg {
    /// Its id, or the beginning of it. Not needed when only one is possible.
    #[arg(value_name = "BOOKING", value_parser = id)]
    pub(crate) id: Option<String>,
}

fn id(text: &str) -> Result<String, &'static str> {
    let id = text.trim().to_lowercase();
    let is_id = !id.is_empty() && id.chars().all(|c| c.is_ascii_hexdigit());
    is_id.then_some(id).ok_or("expected an id of `hailmesh booking list`, such as 3fa9c27e")
}
