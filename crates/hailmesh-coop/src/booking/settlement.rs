//! What the sum of an ended booking means, and which answer is still to come (P31.2, P35).

use hailmesh_wire::{Balance, RideEnding};
use serde::{Deserialize, Serialize};

/// How an ended booking stands with its driver.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Settlement {
    /// What the booking's `fare` means.
    pub basis: SumBasis,
    /// The driver's claim or correction, while rider or clerk can agree to it.
    pub asked: Option<ProposedEnding>,
    /// Whether nobody has answered `asked` yet, by a refusal or by another sum.
    pub is_waiting: bool,
    /// The correction of rider or clerk, while the driver has not answered it.
    pub proposed: Option<ProposedEnding>,
    /// The last correction of rider or clerk, if the driver has refused it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub declined: Option<ProposedEnding>,
    /// The last ending that a clerk has proposed or accepted in the passenger's place.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by_clerk: Option<ProposedEnding>,
    /// How a rider with the app stands to `by_clerk`, if that would raise its sum. Only a yes sends it to the driver.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub riders_answer: Option<RidersAnswer>,
    /// Who owes whom.
    #[serde(with = "crate::balance", skip_serializing_if = "Balance::is_unknown")]
    pub balance: Balance,
    /// Whether the driver has recorded a payment.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_payment: bool,
    /// Whether rider or clerk can propose a correction.
    pub can_correct: bool,
    /// Whether the desk still follows the ride, so that the ending may change.
    pub is_open: bool,
    /// Rises with each change of the ending. A rider ignores a lower one, which comes from a backup.
    pub revision: u32,
}

/// How a rider stands to a clerk's higher sum.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RidersAnswer {
    /// The rider has yet to answer.
    Awaited,
    /// The rider has refused it.
    Declined,
}

/// What the sum of an ended booking means. The words are those of a ride's fare.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SumBasis {
    /// The desk has signed the sum, or nothing is owed.
    #[default]
    Agreed,
    /// Both sides have signed the sum in place of an earlier ending.
    Correction,
    /// The driver has lowered a signed sum, and the desk has not answered yet.
    Discount,
    /// The driver has stated no sum, and this one is only an estimate.
    Estimate,
    /// The desk has not signed the sum. A basis of a later release is read as this one.
    #[serde(other)]
    Claim,
}

/// An ending that only one side has signed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ProposedEnding {
    /// All that the passenger would owe, minor units.
    pub total: u64,
    /// The part of the total that is for tolls and other additions.
    pub extras: u64,
    /// Whether the passenger rode in that car. Otherwise the total is a fee.
    pub took_place: bool,
    /// Whether it is about a car that the desk had given up.
    pub is_of_earlier_car: bool,
}

impl ProposedEnding {
    /// An ending of the booking's own car, or of one that the desk had given up.
    #[must_use]
    pub const fn new(ending: RideEnding, is_of_earlier_car: bool) -> Self {
        let (total, extras) = (ending.total.minor(), ending.extras.minor());
        Self { total, extras, took_place: ending.took_place, is_of_earlier_car }
    }
}
