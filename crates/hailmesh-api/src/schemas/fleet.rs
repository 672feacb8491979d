//! The cars of a fleet, their positions, and their common feed and statement.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use super::{AreaJson, Code, EventJson, FeedEntryJson, LaggedJson, Money, ProfileJson};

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
    /// What keeps the car from working.
    pub problem: Option<String>,
    /// The age of its last fix; null before the first one since the fleet's start.
    pub position_age_ms: Option<u64>,
    /// The ids of its open rides and requests.
    pub open_rides: Vec<String>,
    /// The car's offer, published or not; null if the car has failed.
    pub offer: Option<ProfileJson>,
}

/// The cars in service.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct CarsJson {
    /// The cars, by name.
    pub items: Vec<CarJson>,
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
    /// When the car was there, Unix milliseconds. The default is now.
    pub at_ms: Option<u64>,
    /// Whether the place is right although its coordinates look exchanged.
    #[serde(default)]
    pub sure: bool,
}

/// Fixes of a fleet's cars.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PositionsJson {
    /// The fixes. Those of one car count in this order.
    #[schema(value_type = Vec<FixJson>, max_items = 5000)]
    pub items: Vec<Value>,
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
}
