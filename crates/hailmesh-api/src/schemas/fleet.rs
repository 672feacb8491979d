//! The cars of a fleet, their positions, and their common feed and statement.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{AreaJson, Code, EventJson, FeedEntryJson, LaggedJson, Money, Point, ProfileJson};

/// A car of a fleet.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct CarJson {
    /// The taxi company's name for the car.
    pub car: String,
    /// `free`, `held` or `firm` as for a driver; `paused` without a fresh position; `offline` if the taxi company has ended the
    /// shift; `failed` if the car does not run. Later releases may add values.
    pub state: String,
    /// Whether riders can find the car now.
    pub offered: bool,
    /// What keeps the car from working, or why its last fix was refused.
    pub problem: Option<String>,
    /// The key with which the car signs at present, for `only_drivers` of an order.
    pub key: Option<String>,
    /// The label of its shift.
    pub driver: Option<String>,
    /// The car's last fix. The scope `read` gets none.
    pub position: Option<Point>,
    /// The age of its last fix; null before the first one since the fleet's start.
    pub position_age_ms: Option<u64>,
    /// The ids of its open rides and requests; null if the car has failed, since they are then unknown.
    pub open_rides: Option<Vec<String>>,
    /// The car's offer, published or not; null if the car has failed.
    pub offer: Option<ProfileJson>,
}

/// The cars in service.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct CarsJson {
    /// The cars, by name.
    pub items: Vec<CarJson>,
}

/// Who takes a car.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewShiftJson {
    /// Your label for the driver, such as a name or a number. No rider sees it.
    pub driver: String,
}

/// A driver's shift in a car.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ShiftJson {
    /// The car.
    pub car: String,
    /// The label of the driver.
    pub driver: String,
    /// When the shift began.
    pub since: String,
    /// A token that drives only this car, until the shift ends.
    pub token: String,
    /// Opens the driver's app with that token. A simulated fleet has none.
    pub link: Option<String>,
}

/// The car that shall take a ride.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HandOverJson {
    /// Your name for that car.
    pub car: String,
    /// `breakdown` or `nearer`.
    pub cause: String,
}

/// What has become of a handover.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HandedOverJson {
    /// `taken` if the rider has agreed with the new car; `kept` if it stays with the first one; `waiting` if the new car is
    /// kept for a rider who has not answered after a breakdown; `ended` if the ride has ended in another way.
    pub outcome: String,
    /// The ride at the new car, if it is taken.
    pub ride_id: Option<String>,
}

/// Where a car is.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FixJson {
    /// The taxi company's name for the car.
    pub car: String,
    /// Degrees north.
    #[schema(minimum = -90, maximum = 90)]
    pub lat: f64,
    /// Degrees east.
    #[schema(minimum = -180, maximum = 180)]
    pub lon: f64,
    /// When the car was there, Unix milliseconds. The default is now. A parked car may repeat its last fix.
    #[schema(minimum = 0)]
    pub at_ms: Option<f64>,
    /// Whether the place is right although its coordinates look exchanged, or their signs wrong.
    #[serde(default)]
    pub sure: bool,
}

/// Fixes of a fleet's cars.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PositionsJson {
    /// The fixes. Those of one car count in this order.
    #[schema(max_items = 5000)]
    pub items: Vec<FixJson>,
}

/// What has become of the fixes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct TakenPositionsJson {
    /// The number of fixes that count.
    pub accepted: u64,
    /// Each of the others.
    pub refused: Vec<RefusedFixJson>,
}

/// A fix that does not count.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct RefusedFixJson {
    /// The item's place in `items`, from 0.
    pub index: u64,
    /// The car that it names, if it names one.
    pub car: Option<String>,
    /// Why it is refused, for programs.
    pub code: Code,
    /// Why it is refused, for people.
    pub detail: String,
}

/// An entry of a car's feed. Its `number` is its place in the fleet's feed.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
pub struct FleetFeedEntryJson {
    /// The car.
    pub car: String,
    /// The label of the shift in which the ride began.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub driver: Option<String>,
    /// The change.
    #[serde(flatten)]
    pub entry: FeedEntryJson,
}

/// Entries of a fleet's feed.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
pub struct FleetFeedJson {
    /// The entries, oldest first, at most 256; empty if none came in time.
    pub items: Vec<FleetFeedEntryJson>,
    /// The `after` of the next call. Store it together with what you have done for these entries.
    pub next: u64,
    /// Whether entries were lost: `after` was over 16,384 entries old, or belongs to another feed.
    pub has_gap: bool,
    /// The id of the feed, which lasts as long as the fleet's journal. Store it with `next`, and send both back.
    pub feed_id: String,
}

/// An event of a car.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
pub struct FleetEventJson {
    /// The car.
    pub car: String,
    /// In an event `asked`, the area of the pickup. The scope `read` gets none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pickup_area: Option<AreaJson>,
    /// The event.
    #[serde(flatten)]
    pub event: EventJson,
}

/// Events of a fleet's cars, oldest first.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
pub struct FleetEventPageJson {
    /// The events; empty if none came in time.
    pub items: Vec<FleetEventJson>,
    /// The `after` of the next page.
    pub next: u64,
    /// Null unless events were lost, or `after` is of an earlier run.
    pub lagged: Option<LaggedJson>,
}

/// A fleet's statement.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
pub struct FleetStatementJson {
    /// The rides, oldest first.
    pub items: Vec<FleetStatementRowJson>,
    /// The zone in which days and `local_time` count, if it has a name.
    pub time_zone: Option<String>,
}

/// A ride that has ended with a sum. The fields are the columns of the table, and mean the same in a rider's export.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
pub struct FleetStatementRowJson {
    /// When the ride began.
    pub time: String,
    /// The car.
    pub car: String,
    /// The plate that the car had in this ride.
    pub plate: String,
    /// The name that both sides use for the ride.
    pub ride: Option<String>,
    /// The ride's id at this car.
    pub ride_id: String,
    /// The agreement, which is the same in the rider's books.
    pub agreement: Option<String>,
    /// How the ride ended.
    pub state: String,
    /// The currency of all sums.
    pub currency: String,
    /// The fare or fee, without the tip: `earned` and `claimed` together.
    pub total: Option<Money>,
    /// The part of `total` that counts as earnings: the rider has signed it, or the driver has collected it.
    pub earned: Option<Money>,
    /// The part of `total` that the rider has neither signed nor paid.
    pub claimed: Option<Money>,
    /// Whether the rider has signed `total`. Otherwise it is only the driver's claim.
    pub signed_by_rider: bool,
    /// The tolls and extras in the sum that the rider has signed.
    pub extras: Option<Money>,
    /// What the rider has meant as a tip.
    pub tip: Option<Money>,
    /// All that the driver has received, by its own word.
    pub paid: Option<Money>,
    /// All that the driver has given back, by its own word.
    pub refunded: Option<Money>,
    /// Who owes whom: `unknown`, `settled`, `rider_owes`, `driver_owes` or `claimed`.
    pub balance: Option<String>,
    /// The sum that is owed.
    pub open: Option<Money>,
    /// Whether a side disputes the ride.
    pub disputed: bool,
    /// Whether the fare came from a taximeter.
    pub taximeter: bool,
    /// Whether rider and driver have signed a correction of the ending.
    pub corrected: bool,
    /// When the ride began in the company's zone, such as `2027-03-01 18:30:00`.
    pub local_time: String,
    /// The label of the shift in which the ride began.
    pub driver: Option<String>,
    /// The part of `paid` with the method `cash`.
    pub paid_cash: Option<Money>,
    /// The part of `paid` with the method `transfer`.
    pub paid_transfer: Option<Money>,
    /// The part of `paid` with the method `card`.
    pub paid_card: Option<Money>,
    /// The part of `paid` with the method `account`.
    pub paid_account: Option<Money>,
    /// The part of `refunded` with the method `cash`.
    pub refunded_cash: Option<Money>,
    /// The part of `refunded` with the method `transfer`.
    pub refunded_transfer: Option<Money>,
    /// The part of `refunded` with the method `card`.
    pub refunded_card: Option<Money>,
    /// The part of `refunded` with the method `account`.
    pub refunded_account: Option<Money>,
}
