//! What a ride would cost with one car.

use hailmesh_types::{Duration, Money, PublicKey, Tariff, Timestamp};
use hailmesh_wire::AcceptMode;

use crate::ride::fare::Fare;

/// The price of a ride with one car.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Quote {
    /// The driver.
    pub driver: PublicKey,
    /// The fare by its signed tariff, before waiting: what the driver's node agrees to. For a car with a
    /// [taximeter](crate::RideOrder::allows_taximeter) it is an estimate.
    pub fare: Money,
    /// The driver's signed tariff, with the price of waiting and the fees.
    pub tariff: Tariff,
    /// Expected drive to the pickup.
    pub drive: Duration,
    /// Whether the driver's node auto-accepts or asks its user.
    pub accept_mode: AcceptMode,
    /// Estimated length of the ride, metres.
    pub dist_m: u32,
    /// Estimated time of the ride.
    pub ride_time: Duration,
    /// The fare with its meaning.
    pub price: Fare,
    /// When the car drops off its passenger; none for a free car.
    pub drop_off_at: Option<Timestamp>,
    /// The shortest and the longest likely drive to the pickup, for a car with a coarse cell and no answered probe.
    pub drive_range: Option<[Duration; 2]>,
}
