//! What a user says about a ride.

use hailmesh_types::{Amount, Message};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// What a user accepts when it cancels.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct CancelQuery {
    /// The fee that the user has seen (`cancel_fee` of the ride), minor units. Without it, only a
    /// ride that costs nothing to cancel is cancelled.
    pub fee: Option<u64>,
}

impl CancelQuery {
    pub(crate) fn fee_max(&self) -> Amount {
        Amount::from_minor(self.fee.unwrap_or(0)).unwrap_or(Amount::MAX)
    }
}

/// A dispute of one side.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct DisputedJson {
    /// `driver` or `rider`.
    pub by: String,
    /// What happened, in its own words.
    pub text: String,
    /// What this object says in English, with a code. Absent for a person's words, and where there is no code.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = super::MessageSchema, required = false)]
    pub message: Option<Message>,
}

/// A dispute of a ride.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DisputeJson {
    /// What happened, at most 256 bytes of UTF-8. The other side sees it, and the receipt keeps it.
    pub text: String,
}

/// The start of the drive to the pickup.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct EnRouteJson {
    /// Time to the pickup; without it, the node's own estimate.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub eta_ms: Option<u32>,
}

/// A counter-offer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CounterJson {
    /// The fare, minor units.
    pub fare: u64,
}

/// The proof that the rider is on board.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BoardJson {
    /// The boarding code of six digits, or the boarding secret of 26 characters.
    pub code: String,
}

/// The figures of a finished ride; missing ones are taken from the request.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct CompleteJson {
    /// Distance driven, metres.
    pub dist_m: Option<u32>,
    /// Ride time.
    pub ride_time_ms: Option<u32>,
    /// Tolls and agreed additions, minor units; they need the rider's consent.
    pub extra: Option<u64>,
    /// What the driver takes off the fare, minor units.
    pub discount: Option<u64>,
}

/// A rating.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RateJson {
    /// Stars, 1 to 5.
    #[schema(minimum = 1, maximum = 5)]
    pub stars: u8,
    /// A comment, at most 140 bytes of UTF-8.
    #[serde(default)]
    pub text: String,
}

/// A receipt in JSON.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReceiptJson {
    /// The ride.
    pub ride_id: String,
    /// The file, base 64.
    pub receipt: String,
    /// The receipt's length.
    pub bytes: u64,
}
