//! Quotes, ride requests and rides.

use std::collections::BTreeMap;

use hailmesh_types::Message;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{
    AccountJson, BalanceJson, ContactJson, CoopFareJson, DisputedJson, EndingJson, ExplainJson, Fallback,
    MessageSchema, Money, NextJson, Point, PriceJson, TariffJson, VehicleJson, WantedJson, WaypointJson,
};

/// A ride whose fare is asked for.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct QuoteRequestJson {
    /// The pickup.
    pub from: Point,
    /// The destination; without it the ride is metered, and the fares are caps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<Point>,
    /// Class of vehicle; the default is standard.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<String>,
    /// Seats needed; the default is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 16)]
    pub seats: Option<u8>,
    /// Features required.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub features: Vec<String>,
    /// The longest time to the pickup; the default is 30 min, or the setting of the node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 60000, maximum = 7200000)]
    pub pickup_within_ms: Option<u32>,
    /// The stops in their order; they need `to`. A return trip has one, and ends at the pickup.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 3)]
    pub via: Vec<WaypointJson>,
    /// Whether cars that charge by their taximeter are quoted too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_taximeter: bool,
}

/// The fares of a ride with each car that this node would ask.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct QuotesJson {
    /// The quotes, in the order in which the node would ask: by fare and time to the
    /// pickup.
    pub items: Vec<QuoteJson>,
    /// The currency of an amount without one: that of the rider, or that of all the cars.
    /// Null if neither is known.
    pub currency: Option<String>,
    /// Why the node would not ask the others.
    pub explain: ExplainJson,
    /// Why the ride is estimated by the straight line. Null if it is by road, or has no destination.
    #[serde(default)]
    pub fallback: Option<Fallback>,
    /// The price of this node's co-op, whether or not a car is near; null without one for this class, or without a
    /// destination.
    #[schema(inline)]
    pub coop_fare: Option<CoopFareJson>,
    /// Why the node cannot hear cars at the pickup, or that only cars with a taximeter are near, and what to do. Otherwise
    /// null.
    pub hint: Option<String>,
    /// The nearest fitting car beyond the pickup limit. Null if there is none, or if there are quotes.
    #[schema(inline)]
    pub far_car: Option<FarCarJson>,
}

/// A car beyond the rider's pickup limit.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct FarCarJson {
    /// The car's fare and time to the pickup.
    pub quote: QuoteJson,
    /// Whether its driver comes that far. To ask it, order with a `pickup_within_ms` above its `eta_ms`.
    pub can_ask: bool,
}

/// The quote of a car.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct QuoteJson {
    /// The driver's key.
    pub driver: String,
    /// The fare by the signed tariff, before waiting: exactly the fare of an agreement. With `taximeter` it is an estimate.
    pub fare: Money,
    /// The tariff, with the price of waiting and the fees.
    pub tariff: TariffJson,
    /// Estimated time to the pickup.
    pub eta_ms: u64,
    /// `auto` or `ask`.
    pub accept: String,
    /// Estimated length of the ride.
    pub dist_m: u32,
    /// Estimated time of the ride.
    pub ride_time_ms: u64,
    /// The shortest likely time to the pickup, if the car shows only a coarse cell, as where its shift began.
    /// `eta_ms` is then a mean over that cell, and may be off by minutes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub eta_ms_min: Option<u32>,
    /// The longest likely time to the pickup; present with `eta_ms_min`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub eta_ms_max: Option<u32>,
    /// Whether the car first drops off another passenger. `eta_ms` includes that.
    #[serde(default)]
    pub finishing_another_ride: bool,
    /// Whether the car charges by its taximeter. Only an order with `allow_taximeter` gets it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub taximeter: bool,
    /// The name of the period of the co-op whose prices this car asks, such as `night`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub period: Option<String>,
    /// The fare with its meaning.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<PriceJson>,
}

/// A request for a ride.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct RideRequestJson {
    /// The pickup.
    pub from: Point,
    /// The destination; without it the ride is metered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<Point>,
    /// The highest fare, waiting included, that the node pays without asking the user,
    /// minor units of `currency`. The default is the usual fare of such a ride, and a
    /// quarter more for waiting.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_fare: Option<u64>,
    /// Currency of `max_fare`; the node does not ask cars with another one. It may be left out
    /// if a quote for this ride names a `currency`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// The longest time to the pickup, from now on. By default each car may take 30 min, or
    /// the setting of the node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 60000, maximum = 7200000)]
    pub pickup_within_ms: Option<u32>,
    /// Class of vehicle; the default is standard.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<String>,
    /// Seats needed; the default is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 16)]
    pub seats: Option<u8>,
    /// Features required.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub features: Vec<String>,
    /// The key of the driver to ask first, from a quote.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver: Option<String>,
    /// The keys of the only cars that may take the ride. No other learns the passenger's name, number or pickup.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 64)]
    pub only_drivers: Vec<String>,
    /// How long to search; the default is 30 s, at most 10 min.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1000, maximum = 600000)]
    pub patience_ms: Option<u32>,
    /// Whether to gossip a rider offer when no driver accepts at first; the default is
    /// true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open: Option<bool>,
    /// Whether to change to a nearer car that costs no more, while the first one is on its way and
    /// leaving it is free. The default is true, and false with a `driver`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change_car: Option<bool>,
    /// Name of the passenger; only the chosen driver sees it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// Telephone number; only the chosen driver sees it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub phone: String,
    /// A note; only the chosen driver sees it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub note: String,
    /// As in a request for a quote.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 3)]
    pub via: Vec<WaypointJson>,
    /// Whether the ride is for someone else. Then the driver gets `name` and `phone` with the pickup, the node's
    /// settings fill neither, its position is never shared, and the default of `change_car` is false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub for_passenger: bool,
    /// Whether the driver may offer a next ride during this one, which tells others roughly where it ends. The default
    /// is the node's preference `next_ride`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allow_next_ride: Option<bool>,
    /// Whether the node may ask cars that charge by their taximeter. `max_fare` then limits their estimate, and the sum
    /// that the node signs by itself. Without `max_fare`, and in a `personal` order, the user signs every such sum.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_taximeter: bool,
}

impl RideRequestJson {
    /// A request for a ride from here, with defaults for the rest.
    #[must_use]
    pub fn at(from: Point) -> Self {
        Self {
            from,
            to: None,
            max_fare: None,
            currency: None,
            pickup_within_ms: None,
            class: None,
            seats: None,
            features: Vec::new(),
            driver: None,
            only_drivers: Vec::new(),
            patience_ms: None,
            open: None,
            change_car: None,
            name: String::new(),
            phone: String::new(),
            note: String::new(),
            via: Vec::new(),
            for_passenger: false,
            allow_next_ride: None,
            allow_taximeter: false,
        }
    }
}

/// A ride in a list.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct RideSummary {
    /// The ride's id on this node; the other side has another one.
    pub ride_id: String,
    /// The name that both sides use for it, such as `amber-otter`, once they know of each
    /// other. Two rides of a node may have the same name.
    pub name: Option<String>,
    /// `driver` or `rider`: the role of this node.
    pub role: String,
    /// The state.
    pub state: String,
    /// `driver` or `rider`: the side whose user cancelled it, if it is `cancelled`.
    pub cancelled_by: Option<String>,
    /// The other side's signing key.
    pub counterparty: Option<String>,
    /// The id of the agreement that both have signed.
    pub agreement: Option<String>,
    /// Agreed fare or cap.
    pub fare: Option<Money>,
    /// What the ended ride cost, as far as the rider has signed it: the final fare, or the fee
    /// for cancelling it.
    #[serde(default)]
    pub cost: Option<Money>,
    /// What only the driver of the ended ride has signed.
    #[serde(default)]
    pub claimed: Option<Money>,
    /// Who owes whom, once the ride has ended with a sum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub balance: Option<BalanceJson>,
    /// Whether a side disputes the ride.
    #[serde(default)]
    pub disputed: bool,
    /// When it began, milliseconds since 1970.
    pub created_ms: u64,
}

/// A ride with all data that its user may see.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct RideJson {
    /// The fields that a list of rides has, too.
    #[serde(flatten)]
    pub summary: RideSummary,
    /// Every state of the ride, oldest first.
    pub history: Vec<StepJson>,
    /// When the ride began.
    pub created: String,
    /// The final fare of the driver.
    pub total: Option<Money>,
    /// Why the user has to decide on the final fare.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub doubt: Option<String>,
    /// What the two sides dispute. A declined bill is settled once the rider has signed a fare.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub disputes: Vec<DisputedJson>,
    /// The driver's binding tariff, with the price of waiting and the fees.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tariff: Option<TariffJson>,
    /// Remaining time to the pickup; null once the car is there.
    pub eta_ms: Option<u64>,
    /// Time from the first request until the ride was confirmed.
    pub settle_ms: Option<u64>,
    /// Number of drivers asked.
    pub asked: u32,
    /// What the rider tells the driver: six digits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub boarding_code: Option<String>,
    /// The boarding code as 26 characters, for a QR code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub boarding_secret: Option<String>,
    /// Exact pickup. A driver sees it half a second after the ride is confirmed, when that is `en_route`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pickup: Option<Point>,
    /// Exact destination.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drop: Option<Point>,
    /// The rider, for the driver.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contact: Option<ContactJson>,
    /// The vehicle, for the rider.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vehicle: Option<VehicleJson>,
    /// The last position of the other side.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen_at: Option<Point>,
    /// When the other side was there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen: Option<String>,
    /// Whether the other side sees the position of this node (P8.10).
    #[serde(default)]
    pub sharing: bool,
    /// Whether the node of the other side does not answer now, during an agreed ride.
    #[serde(default)]
    pub silent: bool,
    /// Whether the car first drops off another passenger. A rider reads this until it sees the car.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub finishing_another_ride: bool,
    /// Whether a relay carries what the two nodes say, during an agreed ride.
    #[serde(default)]
    pub relayed: bool,
    /// Whether there is a receipt.
    pub has_receipt: bool,
    /// The fee of cancelling now.
    pub cancel_fee: Option<Money>,
    /// From then on a car that is not there is late, and its rider cancels for nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub late_at: Option<String>,
    /// Why the search found no driver, if so.
    pub no_match: Option<NoMatchJson>,
    /// The request of the rider, while the user of this driver decides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wanted: Option<WantedJson>,
    /// The next step of this node's user, if there is one.
    pub next: Option<NextJson>,
    /// `doubt` with a code.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = MessageSchema, required = false)]
    pub doubt_message: Option<Message>,
    /// The name of the period whose prices the ride has, such as `night`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub period: Option<String>,
    /// Whether the car charges by its taximeter, so that `fare` is no agreed price.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub taximeter: bool,
    /// The estimate of a ride by the taximeter. Without a destination there is none before the bill.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub estimate: Option<Money>,
    /// What the ride costs, with the meaning of that sum. A search has no price.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<PriceJson>,
    /// The money of an agreed ride.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub account: Option<AccountJson>,
    /// Whether rider and driver have signed a correction of the ending.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub corrected: bool,
    /// The other side's correction, which waits for `accept` or `decline`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub correction_asked: Option<EndingJson>,
    /// In an export, the key of the ride's order. The scope `read` gets none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order_key: Option<String>,
}

/// A change of a ride's state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct StepJson {
    /// When the state changed.
    pub at: String,
    /// The new state.
    pub state: String,
    /// The reason, if it is not obvious.
    pub reason: Option<String>,
    /// What this object says in English, with a code. Absent for a person's words, and where there is no code.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = MessageSchema, required = false)]
    pub message: Option<Message>,
}

/// Why a search found no driver.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NoMatchJson {
    /// The offers in the book.
    #[serde(flatten)]
    pub explain: ExplainJson,
    /// Number of drivers asked.
    pub asked: u32,
    /// The answers of the drivers, by reason. `taximeter` says that only such a car was left, which the order did not allow.
    pub answers: BTreeMap<String, u32>,
    /// The lowest fare that a driver proposed, if it is above the rider's limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub countered: Option<Money>,
}

impl From<RideRequestJson> for QuoteRequestJson {
    fn from(request: RideRequestJson) -> Self {
        let RideRequestJson {
            from, to, class, seats, features, pickup_within_ms, via, allow_taximeter, ..
        } = request;
        Self { from, to, class, seats, features, pickup_within_ms, via, allow_taximeter }
    }
}
