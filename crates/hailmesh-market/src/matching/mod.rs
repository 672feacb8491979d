//! Whom to ask, when, and why the others were passed over.
//!
//! [`candidates`](search_drivers) answers a search from the book. A rider asks the car that costs
//! it least in time and money together ([`fare_as_time`]), a free driver invites the nearest rider,
//! and a car serves the rider with the least weighted drive (P5.17). [`TravelTime`] is how far
//! apart they are. Two riders may ask one driver: the handshake refuses one, and a round trip is
//! lost, never a booking.

mod candidates;
pub(crate) mod extensions;
mod price;
pub(crate) mod priority;
mod told_drive;
mod travel;

use hailmesh_types::{Amount, Duration};

pub use candidates::{
    Candidate, DriverWant, Exclusion, Explain, Query, RiderWant, SearchReport, search_drivers, search_riders,
};
pub use extensions::free_at;
pub(crate) use extensions::{
    FinePickup, TimeExtension, allows_next_ride, busy_time, desk_pickup_at, desk_priced_at, is_probe,
    next_ride_consent, tells_drive, with_drive_mark,
};
pub(crate) use price::{COMPARED_CARS_MIN, GoingRate, inflated, ride_length, usual_ms, with_headroom};
pub use price::{fare_as_time, hour_value};
pub(crate) use told_drive::ToldDrive;
pub(crate) use travel::{DETOUR_FACTOR, least_ride_time};
pub use travel::{DRIVE_MAX, Spot, StraightLine, TravelTime};

/// Statements give times in steps of 30 s (P14.6).
pub const ETA_STEP: Duration = Duration::from_secs(30);
/// A car offers its next ride at most this long before its drop-off (P34.4).
pub const NEXT_RIDE_LEAD_MAX: Duration = Duration::from_mins(10);
/// A published time of drop-off is rounded up to this step, so the car may be empty that much sooner.
pub(crate) const DROP_OFF_STEP: Duration = Duration::from_mins(1);
/// Nodes tell each other drives in these steps, because they follow from exact places (P5.17, P5.20).
pub(crate) const TOLD_DRIVE_STEP: Duration = Duration::from_secs(10);
/// The greatest length that a REQUEST can state (P4.5).
pub(crate) const RIDE_MAX_M: u32 = 500_000;
/// Shortest time between two decisions on the offers.
pub(crate) const DECISION_PERIOD: Duration = Duration::from_millis(100);
/// From this number of waiting riders on, a free car is asked within seconds.
pub(crate) const CONTESTED_RIDERS_MIN: usize = 8;
/// The radius within which a node counts offers to judge how dense its market is, metres.
pub(crate) const DENSE_RADIUS_M: f64 = 1_500.0;

/// The time a car takes over a great-circle distance, rounded up to 30 s and at most two
/// hours (P14.6): 1.3 times the distance at this mean speed. Metres and km/h.
#[must_use]
pub fn eta_over(distance_m: f64, speed_kmh: u16) -> Duration {
    rounded_up(StraightLine { speed_kmh }.over(distance_m))
}

/// A driving time for a statement: rounded up to 30 s, at most two hours (P14.6).
#[must_use]
pub fn rounded_up(drive: Duration) -> Duration {
    let steps = drive.as_millis().div_ceil(ETA_STEP.as_millis());
    ETA_STEP.saturating_mul(steps).min(DRIVE_MAX)
}

/// Whether a rider may offer a driver who decides this much instead of the fare by tariff.
/// Less than half of it would only ring phones.
pub(crate) const fn may_offer(offered: Amount, fare: Amount) -> bool {
    offered.minor().saturating_mul(2) >= fare.minor()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_rounded_up_to_half_minutes() {
        assert_eq!(eta_over(0.0, 20), Duration::ZERO);
        assert_eq!(eta_over(1.0, 20), Duration::from_secs(30));
        // 1 km is 1.3 km of road, 234 s at 20 km/h.
        assert_eq!(eta_over(1_000.0, 20), Duration::from_mins(4));
        assert_eq!(eta_over(2e7, 20), Duration::from_hours(2));
        assert_eq!(rounded_up(Duration::from_secs(30)), Duration::from_secs(30));
    }
}
