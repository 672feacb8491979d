//! The money of one ride.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::Money;

/// What is owed, proposed, paid, tipped and returned in a ride. Both sides have the same account once their notes have
/// arrived. A client shows these sums, and adds none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct AccountJson {
    /// The fare or fee that binds the rider: what it has signed, or less if the driver has offered less since.
    pub owed: Option<SumJson>,
    /// The bill, the claim and the corrections that only one side has signed. The driver's comes first.
    pub proposals: Vec<SumJson>,
    /// By how much the driver's bill or claim is above the agreed fare.
    pub excess: Option<Money>,
    /// What the rider has promised on top, or has paid beyond the sum that the driver asked at the time.
    pub tip: Money,
    /// The payments and refunds, the oldest first.
    pub movements: Vec<MovementJson>,
    /// All that the driver has received, with the tip, by its own word.
    pub paid: Option<Money>,
    /// All that the driver has given back, by its own word.
    pub refunded: Option<Money>,
    /// What the driver has yet to collect, with the tip and its claim. Null while the ride has no sum.
    pub due: Option<Money>,
    /// Who owes whom.
    pub balance: BalanceJson,
    /// Whether the ride is paid: there is a payment, and it leaves the balance settled.
    pub is_paid: bool,
}

/// Who owes whom: the sum owed and the tip, less payments, plus refunds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct BalanceJson {
    /// `unknown`: the ride is open, or has no sum. `settled`: nobody owes anything. `rider_owes`: `sum` is left to pay.
    /// `driver_owes`: the driver has `sum` to give back. `claimed`: the rider owes nothing that it has signed, and the
    /// driver claims `sum`.
    pub state: String,
    /// The sum that is open.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sum: Option<Money>,
}

/// A fare or a fee, with its meaning and its signers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SumJson {
    /// The whole sum, without a tip.
    pub total: Money,
    /// The total without the extras.
    pub fare: Money,
    /// The part of the total that is for tolls and other additions.
    pub extras: Money,
    /// Whether the passenger rode in this car. Otherwise the total is a fee.
    pub took_place: bool,
    /// What the sum means, as in a price.
    pub basis: String,
    /// Who has signed exactly this sum: `driver`, `rider` or `both`.
    pub signers: String,
}

/// A payment or a refund. No bank has confirmed it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MovementJson {
    /// `payment` or `refund`.
    pub kind: String,
    /// How much has changed hands. A payment includes the tip.
    pub sum: Money,
    /// `cash`, `transfer`, `card` or `account`.
    pub method: Option<String>,
    /// When the driver has recorded it.
    pub at: String,
    /// `driver`, or `both` once the rider has confirmed a refund.
    pub signers: String,
}

/// A total before it is sent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TotalJson {
    /// The total, rounded down to the smallest coin or note.
    pub total: Money,
    /// The total before it is rounded.
    pub exact: Money,
}
