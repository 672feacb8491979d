//! What the actions of the local user carry: an offer, and the figures of a ride.

use hailmesh_types::{Amount, Class, Duration, Features, Resolution, Seats, Tariff};
use hailmesh_wire::{AcceptMode, VehicleCard};

/// What a driver offers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DriverProfile {
    /// Class of the vehicle.
    pub class: Class,
    /// Seats for passengers.
    pub seats: Seats,
    /// Features of the vehicle.
    pub features: Features,
    /// The driver's prices.
    pub tariff: Tariff,
    /// Whether the node auto-accepts or asks its user.
    pub accept_mode: AcceptMode,
    /// How finely the position is published, resolution 7 to 10.
    pub precision: Resolution,
    /// How far below the driver's fare a rider's limit may be for a COUNTER at that limit instead
    /// of a refusal, thousandths, 0 to 1,000 (P5.10).
    pub discount: u16,
    /// The description of the vehicle, which the rider sees once the ride is firm.
    pub vehicle: VehicleCard,
}

/// The figures of a finished ride. Missing ones come from the request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Completion {
    /// Metres driven.
    pub dist_m: Option<u32>,
    /// Time driven.
    pub ride_time: Option<Duration>,
    /// Tolls and agreed additions, minor units; need the rider's consent.
    pub extra: Option<Amount>,
    /// What the driver takes off the fare, minor units.
    pub discount: Option<Amount>,
}

/// What a driver has read from its taximeter at the end of a ride (P9.15).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct TaximeterReading {
    /// The sum, with the waiting and without tolls, minor units.
    pub sum: Amount,
    /// Whether the driver has checked the sum again. Otherwise the node refuses one of over twice the estimate, or
    /// under half of it.
    pub is_confirmed: bool,
}

impl TaximeterReading {
    /// A sum that the driver has typed once.
    #[must_use]
    pub const fn new(sum: Amount) -> Self {
        Self { sum, is_confirmed: false }
    }

    /// Marks the sum as one that the driver has checked again.
    #[must_use]
    pub const fn confirmed(self) -> Self {
        Self { is_confirmed: true, ..self }
    }
}
