//! The offer of a driver.

use hailmesh_types::Message;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

/// The tariff of a driver; amounts in minor units.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TariffJson {
    /// ISO 4217.
    pub currency: String,
    /// The flat charge of every ride.
    pub base: u32,
    /// The price of a kilometre.
    pub per_km: u32,
    /// The price of a minute under way.
    pub per_min: u32,
    /// The least fare, before waiting.
    pub minimum: u32,
    /// The price of a minute of waiting beyond `wait_free_ms`.
    pub wait_per_min: u32,
    /// Free waiting time.
    pub wait_free_ms: u32,
    /// The fee of a rider who cancels late.
    pub cancel_fee: u32,
    /// How long after the agreement the rider cancels free of charge.
    pub cancel_free_ms: u32,
    /// The fee of a rider who does not come.
    pub no_show_fee: u32,
    /// Factor on base, distance and time, in thousandths.
    pub surge: u16,
}

/// A change of a tariff; amounts in minor units. Missing prices stay unchanged, and
/// missing fees that followed from the prices follow the new ones. Another currency needs
/// every price.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct TariffChangeJson {
    /// ISO 4217.
    pub currency: Option<String>,
    /// The flat charge of every ride.
    #[serde(deserialize_with = "minor_units")]
    pub base: Option<u32>,
    /// The price of a kilometre.
    #[serde(deserialize_with = "minor_units")]
    pub per_km: Option<u32>,
    /// The price of a minute under way.
    #[serde(deserialize_with = "minor_units")]
    pub per_min: Option<u32>,
    /// The least fare, before waiting.
    #[serde(deserialize_with = "minor_units")]
    pub minimum: Option<u32>,
    /// The price of a minute of waiting beyond `wait_free_ms`.
    #[serde(deserialize_with = "minor_units")]
    pub wait_per_min: Option<u32>,
    /// Free waiting time.
    pub wait_free_ms: Option<u32>,
    /// The fee of a rider who cancels late.
    #[serde(deserialize_with = "minor_units")]
    pub cancel_fee: Option<u32>,
    /// How long after the agreement the rider cancels free of charge.
    pub cancel_free_ms: Option<u32>,
    /// The fee of a rider who does not come.
    #[serde(deserialize_with = "minor_units")]
    pub no_show_fee: Option<u32>,
    /// Factor on base, distance and time, in thousandths.
    pub surge: Option<u16>,
}

/// Reads a price, and tells the sender of one such as `3.9` in which unit prices count.
fn minor_units<'de, D: Deserializer<'de>>(input: D) -> Result<Option<u32>, D::Error> {
    let expected = "expected a whole number of the currency's smallest unit, such as 390 for 3.90 EUR";
    Option::deserialize(input).map_err(|_| D::Error::custom(expected))
}

/// The vehicle, shown to a rider once the ride is confirmed. In a change, missing fields stay unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct VehicleJson {
    /// Licence plate.
    pub plate: String,
    /// Make and model.
    pub model: String,
    /// Colour.
    pub colour: String,
}

/// How an offer is changed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct OfferQuery {
    /// `false`: a driver that is offline stays so. The default is `true`.
    pub online: Option<bool>,
    /// Whether the driver has checked the prices again, after `unusual_prices`, `low_prices`, `free_rides` or
    /// `unknown_currency`.
    pub sure: Option<bool>,
}

/// The offer of this node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OwnOfferJson {
    /// Sequence number. Absent while no offer is published.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seq: Option<u64>,
    /// When it was issued. Absent while no offer is published.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub issued: Option<String>,
    /// The offer's content, of a driver.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub profile: Option<ProfileJson>,
    /// In `GET /v1/offer`, a notice for each chosen fee that the other prices cap at present. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<super::MessageSchema>, required = false)]
    pub capped_fees: Vec<Message>,
}

/// The times at which a driver asks other prices than those of its offer.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TariffPeriodsJson {
    /// The first period that matches counts.
    pub items: Vec<TariffPeriodJson>,
    /// Whether the driver charges by its taximeter, so that all its prices give only estimates.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub taximeter: bool,
}

/// A recurring time with prices of its own, on the town's clock.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TariffPeriodJson {
    /// The period's name, such as `night`.
    pub name: String,
    /// The weekdays on which it starts, `mon` to `sun`. Without days and dates, it starts every day.
    pub days: Vec<String>,
    /// The dates on which it starts, such as `12-25` or `2027-03-26`.
    pub dates: Vec<String>,
    /// The period's start, such as `21:00`.
    pub from: String,
    /// The period's end. One that is not after the start lies on the next day.
    pub to: String,
    /// The driver's tariff in this period.
    pub tariff: TariffJson,
    /// Whether it holds now.
    pub current: bool,
}

/// The profile of a driver. Missing fields stay unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ProfileJson {
    /// `standard`, `large`, `premium`, `two-wheeler`, `three-wheeler`, `wheelchair`.
    pub class: Option<String>,
    /// Seats for passengers, 1 to 16.
    #[schema(minimum = 1, maximum = 16)]
    pub seats: Option<u8>,
    /// `ramp`, `child-seat`, `pets`, `luggage`, `quiet`, `transfers`.
    pub features: Option<Vec<String>>,
    /// The tariff.
    pub tariff: Option<TariffChangeJson>,
    /// `auto` or `ask`.
    pub accept: Option<String>,
    /// H3 resolution of the published position, 7 to 10.
    #[schema(minimum = 7, maximum = 10)]
    pub precision: Option<u8>,
    /// Greatest discount on the fare, thousandths, 0 to 1000: if a rider's limit is lower
    /// by at most this, the driver makes a counter-offer at that limit.
    #[schema(maximum = 1000)]
    pub discount: Option<u16>,
    /// The vehicle, which the rider sees once the ride is confirmed.
    pub vehicle: Option<VehicleJson>,
}
