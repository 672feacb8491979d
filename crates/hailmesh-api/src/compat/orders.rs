//! Orders and the feed with the fields of version 0.1.4.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::schemas::{Money, RideJson, RideRequestJson, VehicleJson};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[doc(hidden)]
pub struct OrderRequestJson {
    pub trip: RideRequestJson,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1000, maximum = 7200000)]
    pub deadline_ms: Option<u32>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[doc(hidden)]
pub struct OrderJson {
    pub order_key: String,
    pub order_state: String,
    pub order_reason: Option<String>,
    pub detail: Option<String>,
    pub deadline: String,
    pub ride: Option<RideJson>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[doc(hidden)]
pub struct OrdersJson {
    pub items: Vec<OrderJson>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[doc(hidden)]
pub struct FeedEntryJson {
    pub number: u64,
    pub at: String,
    pub ride_id: String,
    pub state: String,
    pub order_key: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub order_state: Option<String>,
    pub order_reason: Option<String>,
    pub agreement: Option<String>,
    pub vehicle: Option<VehicleJson>,
    pub boarding_code: Option<String>,
    pub boarding_secret: Option<String>,
    pub fare: Option<Money>,
    pub bill: Option<Money>,
    pub signed: Option<Money>,
    pub claimed: Option<Money>,
    pub paid: Option<Money>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[doc(hidden)]
pub struct FeedJson {
    pub items: Vec<FeedEntryJson>,
    pub next: u64,
    pub has_gap: bool,
}
