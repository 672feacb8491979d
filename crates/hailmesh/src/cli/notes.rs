//! Messages and payment.

use std::path::PathBuf;

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args};

use super::RideIdArg;
use super::fleet::FleetCarArg;

/// `hailmesh ride say`.
#[derive(Debug, Clone, Args)]
#[command(allow_missing_positional = true)]
pub(crate) struct SayArgs {
    /// The ride.
    #[command(flatten)]
    pub ride: RideIdArg,
    /// At most 600 bytes. The other side reads a phrase such as "I am here" in its own language.
    pub text: String,
    /// TEXT is your telephone number, for a call.
    #[arg(long, env = "HAILMESH_SAY_PHONE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub phone: bool,
}

/// `hailmesh ride pay`.
#[derive(Debug, Clone, Args)]
pub(crate) struct PayArgs {
    /// The ride.
    #[command(flatten)]
    pub ride: RideIdArg,
    /// As the rider, add this sum.
    #[arg(long, value_name = "AMOUNT", env = "HAILMESH_PAY_TIP")]
    pub tip: Option<String>,
    /// The tip is right, although it is above the fare.
    #[arg(long, env = "HAILMESH_PAY_SURE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub sure: bool,
    /// Write the driver's word on the payment to this file, for `hailmesh verify --payment`.
    #[arg(long, value_name = "FILE", env = "HAILMESH_PAY_OUT")]
    pub out: Option<PathBuf>,
}

/// The methods of payment, which are only labels.
pub(super) const METHODS: [&str; 4] = ["cash", "transfer", "card", "account"];

/// `hailmesh ride paid` and `ride refund`.
#[derive(Debug, Clone, Args)]
pub(crate) struct PaidArgs {
    /// The ride.
    #[command(flatten)]
    pub ride: RideIdArg,
    /// How the money has changed hands [default: cash].
    #[arg(long, env = "HAILMESH_PAID_METHOD", value_parser = METHODS)]
    pub method: Option<String>,
    /// The same as --method transfer.
    #[arg(long, env = "HAILMESH_PAID_TRANSFER", conflicts_with = "method", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub transfer: bool,
    /// How much has changed hands [default: all that is open].
    #[arg(long, value_name = "AMOUNT", env = "HAILMESH_PAID_AMOUNT")]
    pub amount: Option<String>,
    /// The total that is recorded already. A further payment or refund needs it, so that a retry never counts twice.
    #[arg(long, value_name = "AMOUNT", env = "HAILMESH_PAID_AFTER")]
    pub after: Option<String>,
    /// The amount is right, although it is over twice the sum that is open or under half of it.
    #[arg(long, env = "HAILMESH_PAID_SURE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub sure: bool,
    /// Record it only in your own books, unsigned, once it is too late to sign and for 90 days. REFERENCE is your name for
    /// the entry: the same one replaces it, and --amount 0 removes it.
    #[arg(
        long,
        value_name = "REFERENCE",
        env = "HAILMESH_PAID_LATE",
        requires = "amount",
        conflicts_with = "after"
    )]
    pub late: Option<String>,
    #[command(flatten)]
    pub(crate) fleet: FleetCarArg,
}

/// `hailmesh ride confirm-refund`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ConfirmRefundArgs {
    #[command(flatten)]
    pub(crate) ride: RideIdArg,
    /// All that you have got back: 4.00.
    #[arg(long, value_name = "MONEY", env = "HAILMESH_REFUND_TOTAL")]
    pub(crate) total: String,
}

/// `hailmesh payee`.
#[derive(Debug, Clone, Args)]
pub(crate) struct PayeeArgs {
    /// The text of your bank's QR code, an IBAN and your name, or a UPI id; "" removes it.
    #[arg(long, env = "HAILMESH_PAYEE_CODE", hide_env_values = true)]
    pub code: Option<String>,
    /// Your telephone number; "" removes it.
    #[arg(long, value_name = "NUMBER", env = "HAILMESH_PAYEE_PHONE", hide_env_values = true)]
    pub phone: Option<String>,
}
