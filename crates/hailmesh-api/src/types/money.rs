//! Money as a user types it.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// An amount to read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct MoneyQuery {
    /// The amount in whole units, as people write it: `8.50`, `8,50 €`, `Rp 2.500`.
    pub typed: String,
    /// Its currency, ISO 4217.
    pub currency: String,
}

/// An amount as the node has read it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReadMoneyJson {
    /// Minor units, such as cents.
    pub amount: u64,
    /// ISO 4217.
    pub currency: String,
    /// Digits of the minor unit behind the decimal point. Browsers and systems have other figures for some
    /// currencies.
    pub digits: u32,
    /// As the command line shows it: `2500.00 IDR`.
    pub text: String,
}
