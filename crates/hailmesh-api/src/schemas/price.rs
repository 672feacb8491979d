//! A sum with its meaning, and the corrections of a ride's ending.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{AccountJson, Money, RideSummary, VehicleJson};

/// What a ride costs, as far as that is known now. Show `sum` only together with its `basis`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PriceJson {
    /// `agreed`: a fixed price, or after the end the fare or fee that the rider has signed. `limit`: the most that a ride
    /// by the nodes' meter costs. `estimate`: the taximeter decides. `claim`: only the driver has signed the sum.
    /// `correction`: both have signed it in place of an earlier ending. `discount`: the driver has lowered a signed sum, and
    /// the rider has not answered yet. Later releases may add values.
    pub basis: String,
    /// The sum. A ride by the taximeter without a destination has none before its bill.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sum: Option<Money>,
    /// The name of the period whose prices the ride has, such as `night`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub period: Option<String>,
}

/// A ride in a list, with its price.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ListedRideJson {
    /// The ride.
    #[serde(flatten)]
    pub summary: RideSummary,
    /// What the ride costs. A search has no price.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<PriceJson>,
    /// The car, in the list of a fleet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub car: Option<String>,
    /// The label of the shift in which the ride began, in the list of a fleet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver: Option<String>,
    /// The pickup, in the list of a fleet. The scope `read` gets none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pickup: Option<super::Point>,
}

/// Rides with their prices, newest first.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ListedRidesJson {
    /// The rides.
    pub items: Vec<ListedRideJson>,
    /// The `before` of the next page; null on the last one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// How one side, or both, say that a ride has ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct EndingJson {
    /// Whether the passenger rode in this car. Otherwise the total is a fee.
    pub took_place: bool,
    /// All that the rider owes, without a tip.
    pub total: Money,
    /// The part of the total that is for tolls and other additions.
    pub extras: Money,
    /// In a booked ride: whether the co-op has said this in the passenger's place. A rider sees it for a clerk's word,
    /// and a driver for all that the desk has signed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_coop: bool,
}

/// The corrections of a ride's ending.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct CorrectionJson {
    /// The latest ending that both sides have signed. It replaces every earlier sum, claim and denial.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signed: Option<EndingJson>,
    /// The other side's proposal, which waits for `accept` or `decline`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asked: Option<EndingJson>,
    /// This user's proposal, which waits for the other side.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proposed: Option<EndingJson>,
    /// This user's last proposal, if the other side has refused it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub declined: Option<EndingJson>,
    /// The sum that a waiting proposal would replace, if the ride has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Money>,
}

/// A car that was confirmed for a ride, and is not the one that the ride shows.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OtherCarJson {
    /// The agreement with this car. An action about the car names it as `car`.
    pub agreement: String,
    /// The name by which this car's driver knows the ride.
    pub name: String,
    /// The car, if its driver has shown it. A token with the scope `read` does not get it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vehicle: Option<VehicleJson>,
    /// How the agreement has ended.
    pub state: String,
    /// Whether the passenger has boarded this car: `no`, `drivers_word` or `proven`.
    pub boarding: String,
    /// What this car costs.
    pub price: PriceJson,
    /// What this car's driver has received, by its own word.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paid: Option<Money>,
    /// What is owed to this car, and what has changed hands.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub account: Option<AccountJson>,
    /// The corrections of this car's ending.
    pub correction: CorrectionJson,
    /// What the user can do about this car now.
    pub actions: Vec<String>,
}
