//! Money as a user types it, and as a driver has earned it.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{BalanceJson, Money};

/// An amount to read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct MoneyQuery {
    /// The amount in whole units, as people write it: `8.50`, `8,50 €`, `Rp 2.500`.
    pub typed: String,
    /// The amount's currency, ISO 4217.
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
    /// As the command line shows it: `8.50 USD`, `2500 IDR`.
    pub text: String,
}

/// What a driver has earned.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct EarningsJson {
    /// The sums of all rides, one for each currency; that of the newest ride comes first.
    pub totals: Vec<EarnedJson>,
    /// The period that begins at `from`, and one for each time in `split`.
    pub periods: Vec<PeriodJson>,
    /// The newest 500 of these rides, newest first.
    pub rides: Vec<EarnedRideJson>,
}

/// The earnings of a period, which ends where the next begins.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PeriodJson {
    /// When it begins, Unix milliseconds.
    pub from_ms: u64,
    /// The period's sums, one for each currency; that of the newest ride comes first.
    pub totals: Vec<EarnedJson>,
}

/// The sums of rides in one currency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct EarnedJson {
    /// Rides with a fare, a fee or a claim.
    pub rides: u64,
    /// Completed rides.
    pub completed: u64,
    /// Fares and fees, without tips.
    pub total: Money,
    /// Tips.
    pub tips: Money,
    /// What the driver claims besides, and riders have neither signed nor paid.
    pub claimed: Money,
    /// The part of `total` that the driver has collected, and only the driver has signed.
    pub driver_signed: Option<Money>,
    /// The part of `total` that came from rides by the taximeter.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by_taximeter: Option<Money>,
    /// The part of `by_taximeter` that the taximeter has shown, which leaves out tolls and extras.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub taximeter_sum: Option<Money>,
    /// The part of `total` that comes from corrections which rider and driver have signed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub corrected: Option<Money>,
    /// What riders have left to pay of `total` and `tips`, by the payments that the driver has recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left_to_pay: Option<Money>,
    /// What the driver has to give back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to_refund: Option<Money>,
}

/// What one ride has brought.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct EarnedRideJson {
    /// The ride.
    pub ride_id: String,
    /// The name that both sides use for the ride.
    pub name: Option<String>,
    /// How the ride ended.
    pub state: String,
    /// When it began, Unix milliseconds.
    pub created_ms: u64,
    /// The fare or fee, without the tip.
    pub total: Money,
    /// What the rider has meant as a tip.
    pub tip: Money,
    /// What the driver claims besides, and the rider has neither signed nor paid.
    pub claimed: Money,
    /// Whether only the driver has signed `total`, and has collected it.
    #[serde(default)]
    pub driver_signed: bool,
    /// Whether the fare came from a taximeter.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub taximeter: bool,
    /// Whether rider and driver have signed a correction of the ending.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub corrected: bool,
    /// The rider's stars, 1 to 5.
    pub stars: Option<u8>,
    /// Who owes whom.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub balance: Option<BalanceJson>,
}

/// What a ride costs by the prices of a co-op, before waiting.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct CoopFareJson {
    /// The fare by the co-op's default prices.
    pub usual: Money,
    /// The most that its fare band lets a member ask.
    pub most: Money,
    /// Estimated length of the ride, metres.
    pub dist_m: u32,
    /// Estimated time of the ride.
    pub ride_time_ms: u32,
    /// The name of the period at the start of the ride, such as `night`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub period: Option<String>,
    /// Whether members charge by their taximeters, so that both sums are estimates.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub taximeter: bool,
}
