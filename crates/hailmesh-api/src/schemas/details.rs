//! The warnings about a ride, and what its bill is made of.

use hailmesh_types::Message;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{CorrectionJson, MessageSchema, Money, OtherCarJson, Point, VehicleJson};

/// Returns the current warnings about a ride, and the line items of its bill.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct RideDetailsJson {
    /// Whether a driver is being asked.
    pub asking: bool,
    /// Whether every driver that could be asked has declined or not answered. The search goes on.
    pub declined: bool,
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
    /// All bills that the rider has declined, also if it has signed no fare since.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub declined_bills: Vec<Money>,
    /// What the driver may claim if the rider does not come.
    pub no_show_fee: Option<Money>,
    /// Until when cancelling is free by the tariff.
    pub cancel_free_until: Option<String>,
    /// The area of the pickup, while a driver decides on the request. The scope `read` gets no areas.
    pub pickup_area: Option<AreaJson>,
    /// The area of the destination, if the request names one.
    pub drop_area: Option<AreaJson>,
    /// Where the car roughly is, while its rider does not learn its position.
    pub car_area: Option<CarAreaJson>,
    /// Whether the car is at the pickup, and its driver has not said so yet.
    pub at_pickup: bool,
    /// How far this driver's car is from the pickup, metres, while it is not there before the boarding. No waiting
    /// counts then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pickup_away_m: Option<u32>,
    /// Whether the car first drops off another passenger. A rider reads this until it sees the car.
    #[serde(default)]
    pub finishing_another_ride: bool,
    /// The distance that the bill names, metres. With a fixed fare it is that of the agreed route.
    pub dist_m: Option<u32>,
    /// The time from boarding to the bill, by the driver's clock.
    pub duration_ms: Option<u64>,
    /// From when a rider's ride should be over. If the driver is silent then, ask the rider whether it is.
    pub overdue_at: Option<String>,
    /// What the driver's last bill is made of, if the ride has ended without the rider's signature of it.
    pub unsigned_bill: Option<BillJson>,
    /// This driver's bill with an extra, if the rider has left it unanswered and a bill without the extra has followed.
    /// A payment of its total claims the extra again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bill_with_extra: Option<BillJson>,
    /// Whether this driver has begun the ride on its own word, and the rider's node has not confirmed that.
    #[serde(default)]
    pub unconfirmed: bool,
    /// Whether a code that this driver has typed waits for the rider's node.
    #[serde(default)]
    pub code_waiting: bool,
    /// Whether the passenger has boarded: `no`, `drivers_word` or `proven`. A rider answers the driver's word with
    /// `confirm-boarding` or `deny-boarding`.
    #[serde(default)]
    pub boarding: String,
    /// Whether the fare goes by the meter, so that the agreed sum is its limit.
    #[serde(default)]
    pub metered: bool,
    /// What a ride by the meter has cost so far, by this node's count, until it has a bill.
    pub metered_fare: Option<Money>,
    /// Whether a rider's car has stalled, or is expected after `late_at`.
    #[serde(default)]
    pub delayed: bool,
    /// How much later than promised a delayed car is expected, if it drives on now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delay_ms: Option<u64>,
    /// What the search waits for, while it has no car. Beside a late car, `car_too_dear` names a sooner one, which the
    /// ride's `allow-fare` takes. No event tells of a change, so ask again after some seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = MessageSchema, required = false)]
    pub waits_for: Option<Message>,
    /// The car that a rider's present one has replaced, until the fare is signed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub earlier_car: Option<EarlierCarJson>,
    /// Present if a taxi company has handed the ride from another of its cars to this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub handover: Option<HandoverJson>,
    /// Whether a rider's car is silent and should be at the pickup by now, so that the passenger may sit in it. A `personal` order
    /// then keeps the car until `confirm-boarding` or `leave`.
    #[serde(default)]
    pub silent_near_pickup: bool,
    /// For how long this driver's car has stood on its way to the pickup, once its rider may leave it for that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standstill_ms: Option<u64>,
    /// What the user can do in this ride now. Each is the last part of a path below the ride, such as `accept`, `cancel` or
    /// `correct`; `accept-change` and `decline-change` answer the waiting change. Later releases may add values.
    #[serde(default)]
    pub actions: Vec<String>,
    /// The corrections of the ride's ending.
    #[serde(default)]
    pub correction: CorrectionJson,
    /// The cars that were confirmed for a rider's ride, beside the one that it shows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_cars: Vec<OtherCarJson>,
    /// Whether the user should be asked if the ride has ended.
    #[serde(default)]
    pub overdue: bool,
    /// Whether the boarding counts only because the rider has confirmed it. `deny-boarding` takes that back.
    #[serde(default)]
    pub on_riders_word: bool,
    /// Whether the ride is completed, and its driver has yet to state the sum with `correct`.
    #[serde(default)]
    pub lacks_sum: bool,
    /// Whether something that this node has signed about the ride has yet to reach the other side.
    #[serde(default)]
    pub undelivered: bool,
}

/// A car that another one has replaced.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct EarlierCarJson {
    /// The car, if its driver has shown it. A token with the scope `read` does not get it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vehicle: Option<VehicleJson>,
    /// Whether the passenger may be in that car: its driver has not been heard since it was left, or says so.
    pub may_have_passenger: bool,
    /// The ride of that car, which is this ride unless an order has begun another.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ride_id: Option<String>,
    /// The agreement with that car. An action about the car names it as `car`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub agreement: Option<String>,
}

/// A cell in which a place is.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct AreaJson {
    /// The area's middle.
    pub centre: Point,
    /// The area's corners, in order.
    pub outline: Vec<Point>,
}

/// Where a car roughly is.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct CarAreaJson {
    /// The middle of the area, which need not be on a road.
    pub centre: Point,
    /// The area's radius, metres.
    pub radius_m: u32,
    /// Since when the rider has known no more.
    pub since: String,
    /// By then a car that moves has told its position. The time of arrival counts down until then.
    pub until: String,
}

/// A bill: `ride` + `waiting` + `extra` − `discount` is its total.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct BillJson {
    /// The agreed fare, that of the meter, or a taximeter's sum.
    pub ride: Money,
    /// For waiting at the pickup.
    pub waiting: Money,
    /// Tolls and other additions.
    pub extra: Money,
    /// What the driver takes off.
    pub discount: Money,
    /// What the driver asks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total: Option<Money>,
}

/// Why a taxi company has sent another car.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HandoverJson {
    /// `breakdown` or `nearer`. Later releases may add values.
    pub cause: String,
    /// The agreement with the car before.
    pub replaces: String,
}
