//! What the actions of the local user carry: an offer, a ride request, the figures of a ride.

use hailmesh_types::{
    Amount, Class, Duration, Features, GeoPoint, Money, Private, PublicKey, Resolution, Seats, Tariff, Text,
};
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

/// The ride that a rider's user asks for. From it the node makes its REQUESTs and its rider offer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RideRequest {
    /// The pickup.
    pub from: Private<GeoPoint>,
    /// The destination; without it the ride is metered as directed.
    pub to: Option<Private<GeoPoint>>,
    /// The most that the node auto-accepts, waiting included, and the only accepted
    /// currency. None: the usual fare of such a ride, and a quarter more for waiting. If no tariff
    /// is that low, the node offers the amount to drivers who decide themselves.
    pub max_fare: Option<Money>,
    /// Class of vehicle.
    pub class: Class,
    /// Seats needed.
    pub party: Seats,
    /// Features that the vehicle must have.
    pub features: Features,
    /// The driver to ask first, if it can be asked at all.
    pub first: Option<PublicKey>,
    /// How long to search at most.
    pub patience: Duration,
    /// The latest useful pickup, counted from the request. The node does not ask or choose drivers
    /// who cannot arrive in time. None: any drive up to
    /// [`Config::pickup_max`](crate::Config::pickup_max).
    pub pickup_within: Option<Duration>,
    /// Whether to gossip a rider offer when no driver agrees at first (P5.13).
    pub open: bool,
    /// Whether to change to a nearer car that costs no more, while the first one is on its way and leaving it
    /// is free (P7.24).
    pub change_car: bool,
    /// The rider's name, shown to the chosen driver only.
    pub name: Text<32>,
    /// The rider's phone number, shown to the chosen driver only.
    pub phone: Text<24>,
    /// The rider's note for the pickup, shown to the chosen driver only.
    pub note: Text<200>,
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
