//! Orders that a node looks after, and the feed of its rides.

use hailmesh_types::Message;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{BalanceJson, MessageSchema, Money, RideJson, RideRequestJson, VehicleJson};

/// A new order.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderRequestJson {
    /// The trip, without `patience_ms`. A `max_fare` needs its `currency`. For a guest, set `for_passenger` and `name`.
    pub trip: RideRequestJson,
    /// For how long from now the node looks for cars; the default is 30 min. A car that is on its way by then still comes.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1000, maximum = 7200000)]
    pub deadline_ms: Option<u32>,
    /// Whether a person at this node follows the order. There is one such order at a time. Its deadline moves on for as
    /// long as the node follows a car, and any no-show ends it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub personal: Option<bool>,
}

/// An order.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct OrderJson {
    /// The caller's name for the order.
    pub order_key: String,
    /// How far the order has come. After a car is lost, it is `searching` again.
    pub order_state: String,
    /// Why the order is searching again, or has failed: `driver_cancelled`, `car_lost`, `no_car`, `no_show`,
    /// `wrong_passenger`, `refused` or `journal_restored`. Later releases may add values.
    pub order_reason: Option<String>,
    /// `order_reason` in English.
    pub detail: Option<String>,
    /// How much later than promised a delayed car is expected, if it drives on now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delay_ms: Option<u64>,
    /// What the search waits for, while it has no car. Beside a late car, `car_too_dear` names a sooner one, which the
    /// ride's `allow-fare` takes. No event tells of a change, so ask again after some seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = MessageSchema, required = false)]
    pub waits_for: Option<Message>,
    /// Until when the node looks for cars.
    pub deadline: String,
    /// The latest ride or search. Null while a search waits to begin, or if it has ended without a car before a restart.
    pub ride: Option<RideJson>,
    /// Whether the order was placed as `personal`.
    #[serde(default)]
    pub personal: bool,
    /// In the answer to a repeated `PUT`: `deadline_ms`, `note` and `pickup_within_ms` if they differ from the first
    /// call, and so were not applied.
    #[serde(default)]
    pub ignored_fields: Vec<String>,
}

/// Lists the open orders.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct OrdersJson {
    /// The orders, oldest first.
    pub items: Vec<OrderJson>,
}

/// A ride and its order just after a change. It replaces all earlier entries of that ride.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct FeedEntryJson {
    /// The entry's place in the feed, from 1.
    pub number: u64,
    /// When the node noted the change.
    pub at: String,
    /// The ride or search.
    pub ride_id: String,
    /// The ride's state. A search is `requested`.
    pub state: String,
    /// The key of the ride's order, if it has one.
    pub order_key: Option<String>,
    /// The order's state. Absent for a ride that the order has replaced.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub order_state: Option<String>,
    /// Why the order is searching again, or has failed: `driver_cancelled`, `car_lost`, `no_car`, `no_show`,
    /// `wrong_passenger`, `refused` or `journal_restored`. Later releases may add values.
    pub order_reason: Option<String>,
    /// The agreement, which is the same on both sides. Each car has another.
    pub agreement: Option<String>,
    /// A rider's car, unless its details are erased or another car has taken over the ride since.
    pub vehicle: Option<VehicleJson>,
    /// The six digits that the passenger gives this car's driver. The rider's node checks them.
    pub boarding_code: Option<String>,
    /// The long boarding code of 26 characters, which also works while the rider's node is down.
    pub boarding_secret: Option<String>,
    /// The agreed fare, or the limit of a metered one.
    pub fare: Option<Money>,
    /// Whether the car charges by its taximeter, so that `fare` is only an estimate.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub taximeter: bool,
    /// The total of a bill that waits for the rider's consent, which `POST /v1/rides/{id}/accept` gives.
    pub bill: Option<Money>,
    /// What the rider has signed to pay for a ride that is over: the fare, or a fee.
    pub signed: Option<Money>,
    /// What only the driver has signed.
    pub claimed: Option<Money>,
    /// All that the driver has received, by its own word. The ride is paid once `balance` is settled.
    pub paid: Option<Money>,
    /// Whether the passenger has boarded: `no`, `drivers_word` or `proven`. A rider answers the driver's word with
    /// `confirm-boarding` or `deny-boarding`.
    pub boarding: Option<String>,
    /// Why a rider's node has not signed `bill` or `claimed` by itself.
    #[serde(default)]
    #[schema(value_type = Vec<MessageSchema>)]
    pub objections: Vec<Message>,
    /// Whether rider and driver have signed a correction of the ending, so that `signed` replaces an earlier sum.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub corrected: bool,
    /// What the rider has meant as a tip.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tip: Option<Money>,
    /// All that the driver has given back, by its own word.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refunded: Option<Money>,
    /// Whether the rider has signed that it has got all of `refunded`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub refund_confirmed: bool,
    /// The total of the other side's correction, while it waits for `accept` or `decline`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asked: Option<Money>,
    /// The total of this side's correction, while it waits for an answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proposed: Option<Money>,
    /// Who owes whom, once the ride has ended with a sum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub balance: Option<BalanceJson>,
    /// Whether a side disputes the ride.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub disputed: bool,
    /// How many messages the other side has sent, if any. `GET /v1/rides/{id}/messages` has them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub messages: Option<u8>,
    /// Why a taxi company has handed the ride to this car: `breakdown` or `nearer`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub handover: Option<String>,
    /// The agreement with the car that has handed the ride over.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
}

/// Entries of the feed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct FeedJson {
    /// The entries, oldest first, at most 256; empty if none came in time.
    pub items: Vec<FeedEntryJson>,
    /// The `after` of the next call. Store it together with what you have done for these entries.
    pub next: u64,
    /// Whether entries were lost: `after` was over 16,384 entries old, or belongs to another feed.
    pub has_gap: bool,
    /// The id of the feed, which lasts as long as the journal. Store it with the cursor `next`, and send both back.
    #[serde(default)]
    pub feed_id: String,
}
