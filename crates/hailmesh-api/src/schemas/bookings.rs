//! Bookings and promises.

use std::collections::BTreeMap;

use hailmesh_coop::booking::TownClock;
use hailmesh_types::Message;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::{BalanceJson, MessageSchema, Money, PassengerTextJson, Point, VehicleJson, WaypointJson};

/// The desk of the co-op, which takes bookings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DeskJson {
    /// The town's time zone, by its IANA name.
    pub time_zone: String,
    /// The offsets of that zone by the desk's rules, which count.
    #[serde(default)]
    #[schema(value_type = Vec<UtcOffsetJson>)]
    pub offsets: TownClock,
    /// How far ahead a pickup must be.
    pub lead_min_ms: u32,
    /// How far ahead a pickup may be.
    pub lead_max_ms: u32,
    /// The co-op reads a booking, and erases it so long after its end. Tell the rider so.
    pub retention_days: u32,
}

/// The offset from UTC that the town's clocks have from an instant on.
#[derive(ToSchema)]
#[expect(dead_code, reason = "it only describes the items of a `TownClock`")]
pub(crate) struct UtcOffsetJson {
    /// Milliseconds since 1970.
    from_ms: i64,
    /// Seconds ahead of UTC.
    offset_s: i32,
    /// The abbreviation, such as `WEST`.
    name: String,
}

/// Where the desk pushes its news.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct DeskPushJson {
    /// A browser's `PushSubscription` as JSON, made with the key of the co-op's site. With null the node sends none.
    pub(crate) subscription: Option<SubscriptionJson>,
}

/// A subscription for Web Push.
#[derive(Serialize, Deserialize, ToSchema)]
pub(crate) struct SubscriptionJson {
    /// The address of the push service.
    endpoint: String,
    #[schema(inline)]
    keys: SubscriptionKeys,
    /// Whether the service worker reads a booking's tag after the reason (P31.9).
    #[serde(default)]
    tags: bool,
}

/// The subscription's keys, in base64url.
#[derive(Serialize, Deserialize, ToSchema)]
struct SubscriptionKeys {
    /// The public key.
    p256dh: String,
    /// The secret.
    auth: String,
}

/// Whether to ask the desk first.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct RefreshQuery {
    /// Ask the desk first, and wait up to 8 s for it.
    pub(crate) refresh: Option<bool>,
}

/// A page of open bookings.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct SkipQuery {
    /// How many to leave out.
    #[param(maximum = 65535)]
    pub(crate) skip: Option<u16>,
}

/// A ride for later.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BookingRequestJson {
    /// When the passenger is ready, with an offset or `Z`: from 30 minutes to 30 days ahead.
    pub pickup_at: String,
    /// The pickup.
    pub from: WaypointJson,
    /// The stops in their order.
    #[serde(default)]
    #[schema(max_items = 3)]
    pub via: Vec<WaypointJson>,
    /// The destination.
    pub to: WaypointJson,
    /// Class of vehicle; the default is the co-op's first.
    pub class: Option<String>,
    /// Seats needed; the default is one.
    #[schema(minimum = 1, maximum = 16)]
    pub seats: Option<u8>,
    /// Features required.
    #[serde(default)]
    pub features: Vec<String>,
    /// The highest fare, minor units of the co-op's currency; the default is the top of its band.
    pub max_fare: Option<u64>,
    /// Name of the passenger.
    #[serde(default)]
    pub name: String,
    /// The passenger's number.
    #[serde(default)]
    pub phone: String,
    /// A note for the driver.
    #[serde(default)]
    pub note: String,
    /// Whether the ride is for someone else. Then the node's settings fill neither `name` nor `phone`.
    #[serde(default)]
    pub for_passenger: bool,
    /// Whether the user will read the ride's messages and bills under `ride_id`. Otherwise the driver is told that the
    /// desk answers.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub follows: bool,
    /// Whether the driver may offer a next ride during this one, which tells others roughly where it ends.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_next_ride: bool,
    /// Whether a car may come that charges by its taximeter. A class with taximeters cannot be booked without it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_taximeter: bool,
}

/// A booking, as the desk has last described it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct BookingJson {
    /// The booking's id, the same for rider, desk and members.
    pub booking_id: String,
    /// `unsent` (the desk has not confirmed it; the node keeps trying), `refused`, `noted` (no driver yet),
    /// `promised`, `searching`, `firm`, `arrived`, `in_progress`, `completed`, `cancelled` or `failed`.
    pub state: String,
    /// Whether the booking has ended. For a day, a correction can still change its `state` and its `fare`.
    pub over: bool,
    /// Whether a cancellation is not confirmed yet. A car may still come.
    pub cancelling: bool,
    /// When the passenger is ready.
    pub pickup_at: String,
    /// The pickup.
    pub from: WaypointJson,
    /// The stops.
    pub via: Vec<WaypointJson>,
    /// The destination.
    pub to: WaypointJson,
    /// Class of vehicle.
    pub class: String,
    /// Seats needed.
    pub seats: u8,
    /// Name of the passenger.
    pub name: String,
    /// The passenger's number.
    pub phone: String,
    /// Whether the ride is for someone else.
    pub for_passenger: bool,
    /// The note for the driver.
    pub note: String,
    /// The fare at the co-op's default prices.
    pub usual_fare: Option<Money>,
    /// The highest fare without waiting.
    pub max_fare: Option<Money>,
    /// The fare of the promised or confirmed car; at the end what is owed, which may be a fee.
    pub fare: Option<Money>,
    /// What `fare` means once the booking has ended: `agreed`, `correction` (both sides have signed it in place of an
    /// earlier ending), `claim` (it is unsigned) or `estimate` (the driver has stated no sum). It is absent if the
    /// booking had no car.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fare_basis: Option<String>,
    /// The driver's claim or correction, while you or a clerk can agree to it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub claimed: Option<Money>,
    /// Who owes whom, once the booking has ended with a sum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub balance: Option<BalanceJson>,
    /// A clerk's higher sum, which waits for your answer in the booking's ride.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asked_by_coop: Option<Money>,
    /// Your correction or a clerk's, while the driver has not answered it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proposed: Option<Money>,
    /// Whether a taximeter may decide the fare, so that these sums are estimates until the end.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub taximeter: bool,
    /// Length of the ride.
    pub dist_m: Option<u32>,
    /// The ride's time.
    pub ride_time_ms: Option<u32>,
    /// What the passenger tells the driver.
    pub boarding_code: Option<String>,
    /// The boarding code as 26 characters, which work while the desk is off.
    pub boarding_secret: Option<String>,
    /// The promised car, or the one that comes.
    pub vehicle: Option<VehicleJson>,
    /// The name on the card of the confirmed driver.
    pub driver_name: Option<String>,
    /// The telephone number of the booking's driver.
    pub driver_phone: Option<String>,
    /// What is left of the drive to the pickup.
    pub eta_ms: Option<u32>,
    /// Where the car is.
    pub car_at: Option<Point>,
    /// The fee of cancelling now.
    pub cancel_fee: Option<Money>,
    /// A link that shows the car to anyone who opens it.
    pub live_link: Option<String>,
    /// Whether there is a receipt.
    pub has_receipt: bool,
    /// Whether the desk pushes its news.
    pub pushes: bool,
    /// The last news, the oldest first. Each has also been a notice.
    #[schema(value_type = Vec<MessageSchema>)]
    pub news: Vec<Message>,
    /// Why it is `refused`.
    #[schema(value_type = Option<MessageSchema>)]
    pub refusal: Option<Message>,
    /// Since when the desk has not answered. The other fields may be out of date then.
    pub desk_silent_since: Option<String>,
    /// Returns a text to forward to the passenger, until boarding.
    pub passenger_text: Option<PassengerTextJson>,
    /// The booking's ride under `/v1/rides/{id}`, once a driver is bound.
    pub ride_id: Option<String>,
    /// Changes whenever that ride does. A booked ride causes no events.
    pub ride_revision: Option<u32>,
    /// The name of the period at the time of the pickup, such as `night`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub period: Option<String>,
}

/// The bookings of this rider.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct BookingsJson {
    /// Open ones by their time, and then ended ones, the newest first.
    pub items: Vec<BookingJson>,
    /// The town's time zone, once the desk has named it.
    pub time_zone: Option<String>,
    /// The offsets of that zone by the desk's rules, which count.
    #[serde(default)]
    #[schema(value_type = Vec<UtcOffsetJson>)]
    pub offsets: TownClock,
}

/// A booking as members see it: without addresses and names.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct OpenBookingJson {
    /// The booking's id.
    pub booking_id: String,
    /// When the passenger is ready.
    pub pickup_at: String,
    /// The middle of the pickup's area, with the name of its district.
    pub from: WaypointJson,
    /// The destination, as coarse as `from`.
    pub to: WaypointJson,
    /// The number of stops.
    pub stops: usize,
    /// Class of vehicle.
    pub class: String,
    /// Seats needed.
    pub seats: u8,
    /// Features required.
    pub features: Vec<String>,
    /// Length of the ride.
    pub dist_m: u32,
    /// The ride's time.
    pub ride_time_ms: u32,
    /// The fare by this driver's tariff, or as it was promised.
    pub fare: Money,
    /// Whether `fare` is only an estimate for a taximeter.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub taximeter: bool,
    /// Why this driver cannot promise the booking.
    #[schema(value_type = Option<MessageSchema>)]
    pub obstacle: Option<Message>,
    /// The name of the period at the time of the pickup, such as `night`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub period: Option<String>,
}

/// Bookings that no member has promised.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct OpenBookingsJson {
    /// The soonest first.
    pub items: Vec<OpenBookingJson>,
    /// Whether later ones follow.
    pub has_more: bool,
    /// For each `agreement` that binds this driver to the desk now: whether its rider reads messages and bills.
    #[serde(default)]
    pub followed: BTreeMap<String, bool>,
    /// The town's time zone.
    pub time_zone: Option<String>,
    /// The offsets of that zone by the desk's rules, which count.
    #[serde(default)]
    #[schema(value_type = Vec<UtcOffsetJson>)]
    pub offsets: TownClock,
}

/// A promise of this driver.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PromiseJson {
    /// The promise's booking.
    #[serde(flatten)]
    pub booking: OpenBookingJson,
    /// `pending` or `withdrawing` (the desk has not answered), `promised`, `kept` (it is a confirmed ride), `taken`
    /// (another was first), `refused`, `withdrawn`, `lapsed`, `cancelled` or `unknown` (the desk has lost the booking).
    pub state: String,
    /// From then on the driver must be online and free.
    pub online_by: String,
}

/// The promises of this driver, until a day after their time.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PromisesJson {
    /// Open ones first, each kind by its time.
    pub items: Vec<PromiseJson>,
    /// The town's time zone, once the desk has named it.
    pub time_zone: Option<String>,
    /// The offsets of that zone by the desk's rules, which count.
    #[serde(default)]
    #[schema(value_type = Vec<UtcOffsetJson>)]
    pub offsets: TownClock,
    /// Since when the desk has not answered about the open ones.
    pub desk_silent_since: Option<String>,
    /// Why the desk has not answered.
    #[schema(value_type = Option<MessageSchema>)]
    pub problem: Option<Message>,
}
