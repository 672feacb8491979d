//! The types of [`schemas`], of which those below lack the later fields.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub use super::Problem;
pub use super::orders::{FeedEntryJson, FeedJson, OrderJson, OrderRequestJson, OrdersJson};
use crate::schemas;
pub use crate::schemas::*;

fn without_later_fields<T: DeserializeOwned>(whole: impl Serialize) -> T {
    serde_json::to_value(whole).and_then(serde_json::from_value).expect("a schema keeps every released field")
}

impl From<schemas::RideJson> for RideJson {
    fn from(whole: schemas::RideJson) -> Self {
        without_later_fields(whole)
    }
}

impl RideRequestJson {
    pub fn at(from: Point) -> Self {
        Self {
            from,
            ..without_later_fields(schemas::RideRequestJson::at(Point { lat: 0.0, lon: 0.0, sure: false }))
        }
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct RideJson {
    #[serde(flatten)]
    pub summary: RideSummary,
    pub history: Vec<StepJson>,
    pub created: String,
    pub total: Option<Money>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub doubt: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub disputes: Vec<DisputedJson>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tariff: Option<TariffJson>,
    pub eta_ms: Option<u64>,
    pub settle_ms: Option<u64>,
    pub asked: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub boarding_code: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub boarding_secret: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pickup: Option<Point>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drop: Option<Point>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contact: Option<ContactJson>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vehicle: Option<VehicleJson>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen_at: Option<Point>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen: Option<String>,
    #[serde(default)]
    pub sharing: bool,
    #[serde(default)]
    pub silent: bool,
    #[serde(default)]
    pub relayed: bool,
    pub has_receipt: bool,
    pub cancel_fee: Option<Money>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub late_at: Option<String>,
    pub no_match: Option<NoMatchJson>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wanted: Option<WantedJson>,
    pub next: Option<NextJson>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StepJson {
    pub at: String,
    pub state: String,
    pub reason: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DisputedJson {
    pub by: String,
    pub text: String,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct QuotesJson {
    pub items: Vec<QuoteJson>,
    pub currency: Option<String>,
    pub explain: ExplainJson,
    #[serde(default)]
    pub fallback: Option<Fallback>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct QuoteJson {
    pub driver: String,
    pub fare: Money,
    pub tariff: TariffJson,
    pub eta_ms: u64,
    pub accept: String,
    pub dist_m: u32,
    pub ride_time_ms: u64,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct QuoteRequestJson {
    pub from: Point,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<Point>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 16)]
    pub seats: Option<u8>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub features: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 60000, maximum = 7200000)]
    pub pickup_within_ms: Option<u32>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RideRequestJson {
    pub from: Point,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<Point>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_fare: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 60000, maximum = 7200000)]
    pub pickup_within_ms: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 16)]
    pub seats: Option<u8>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub features: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1000, maximum = 600000)]
    pub patience_ms: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open: Option<bool>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change_car: Option<bool>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub phone: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub note: String,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct MapJson {
    pub attribution: String,
    pub bounds: Vec<f64>,
    pub places: u64,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PlacesJson {
    pub items: Vec<PlaceJson>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct RouteJson {
    pub line: Vec<Point>,
    pub dist_m: Option<u32>,
    pub time_ms: Option<u32>,
    pub fallback: Option<Fallback>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct StateJson {
    pub as_of_event: u64,
    pub state: String,
    pub slot: u64,
    pub offer: Option<OwnOfferJson>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cell: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub advice: Option<AdviceJson>,
    pub drivers: u64,
    pub riders: u64,
    pub heard: u64,
    pub stopped: BTreeMap<String, u64>,
    pub last_offer_ms: Option<u64>,
    pub topics: u64,
    pub peers: u64,
    pub outbox: u64,
    pub bans: u64,
    pub halted: Option<String>,
    pub rides: Vec<RideSummary>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ExportJson {
    pub items: Vec<RideJson>,
}
