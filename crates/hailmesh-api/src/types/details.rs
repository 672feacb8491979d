//! The warnings about a ride, and what its bill is made of.

use hailmesh_types::Message;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{MessageSchema, Money};

/// The warnings about a ride that hold now, and what its bill is made of.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct RideDetailsJson {
    /// Whether a driver is being asked.
    pub asking: bool,
    /// Whether a driver that was asked refuses this rider for now.
    pub refused: bool,
    /// Until when, if the driver has said so.
    pub refused_until: Option<String>,
    /// Whether the other side has said nothing for so long that cancelling is free.
    pub out_of_reach: bool,
    /// Each reason why the rider has to decide on the bill or the claim.
    #[schema(value_type = Vec<MessageSchema>)]
    pub objections: Vec<Message>,
    /// What the bill is made of, unless the ride has ended without the rider's signature of it.
    pub bill: Option<BillJson>,
    /// The bills that the rider declined before it signed a fare.
    pub settled: Vec<Money>,
    /// What the driver may claim if the rider does not come.
    pub no_show_fee: Option<Money>,
    /// Until when cancelling is free by the tariff.
    pub cancel_free_until: Option<String>,
}

/// A bill: `ride` + `waiting` + `extra` − `discount` is its total.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct BillJson {
    /// The agreed fare, or that of the meter.
    pub ride: Money,
    /// For waiting at the pickup.
    pub waiting: Money,
    /// Tolls and other additions.
    pub extra: Money,
    /// What the driver takes off.
    pub discount: Money,
}
