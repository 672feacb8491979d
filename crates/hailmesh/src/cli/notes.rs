//! Messages and payment.

use std::path::PathBuf;

use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args};

use super::RideIdArg;

/// `hailmesh ride say`.
#[derive(Debug, Clone, Args)]
#[command(allow_missing_positional = true)]
#[non_exhaustive]
pub struct SayArgs {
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
#[non_exhaustive]
pub struct PayArgs {
    /// The ride.
    #[command(flatten)]
    pub ride: RideIdArg,
    /// As the rider, add this sum.
    #[arg(long, value_name = "AMOUNT", env = "HAILMESH_PAY_TIP")]
    pub tip: Option<String>,
    /// Write the driver's word that the ride is paid to this file, for `hailmesh verify --payment`.
    #[arg(long, value_name = "FILE", env = "HAILMESH_PAY_OUT")]
    pub out: Option<PathBuf>,
}

/// `hailmesh ride paid`.
#[derive(Debug, Clone, Args)]
#[non_exhaustive]
pub struct PaidArgs {
    /// The ride.
    #[command(flatten)]
    pub ride: RideIdArg,
    /// It came by a bank or a wallet, not in cash.
    #[arg(long, env = "HAILMESH_PAID_TRANSFER", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub transfer: bool,
    /// What you have received, if not the sum that `hailmesh ride pay` shows.
    #[arg(long, value_name = "AMOUNT", env = "HAILMESH_PAID_AMOUNT")]
    pub amount: Option<String>,
    /// The amount is right, although it is over twice the sum that is due or under half of it.
    #[arg(long, env = "HAILMESH_PAID_SURE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub sure: bool,
}

/// `hailmesh payee`.
#[derive(Debug, Clone, Args)]
#[non_exhaustive]
pub struct PayeeArgs {
    /// The text of your bank's QR code, an IBAN and your name, or a UPI id; "" removes it.
    #[arg(long, env = "HAILMESH_PAYEE_CODE", hide_env_values = true)]
    pub code: Option<String>,
    /// Your telephone number; "" removes it.
    #[arg(long, value_name = "NUMBER", env = "HAILMESH_PAYEE_PHONE", hide_env_values = true)]
    pub phone: Option<String>,
}
