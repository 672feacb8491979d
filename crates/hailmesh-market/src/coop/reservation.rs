//! Bookings in the handshake (P31): what a desk's REQUEST says, and the times that a driver keeps free.

use hailmesh_types::{Amount, Cell, Duration, Private, Timestamp};
use hailmesh_wire::Request;

use crate::matching::TimeExtension;
use crate::shared::Shared;

/// The time for boarding and paying.
const BOARDING_TIME: Duration = Duration::from_secs(120);

/// The time that a driver keeps free for a booking that it has promised (P31.5).
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reservation {
    /// Other rides must have ended by then.
    pub from: Timestamp,
    /// The time of the pickup.
    pub pickup_at: Timestamp,
    /// The desk asks no later.
    pub until: Timestamp,
    /// The cell of the pickup.
    pub pickup: Private<Cell>,
    /// The promised fare.
    pub fare: Amount,
}

/// When the passenger of a desk is ready; none for the REQUEST of any other rider (P31.8).
pub(crate) fn desk_pickup_at(request: &Request) -> Option<Timestamp> {
    Some(request.issued + TimeExtension::PickupDelay.read(&request.ext)?)
}

impl Shared {
    /// The promise that a desk's REQUEST calls on. Promises do not overlap, so the time names it.
    pub(crate) fn promise_of(&self, request: &Request) -> Option<Reservation> {
        let pickup_at = desk_pickup_at(request)? - TimeExtension::PromiseOverdue.read(&request.ext)?;
        self.coop.reservations.iter().find(|one| one.pickup_at == pickup_at).copied()
    }

    /// Whether a car that is busy until then, and there, would miss a promise.
    pub(crate) fn runs_into_promise(&self, end: Timestamp, place: Cell) -> bool {
        let next =
            self.coop.reservations.iter().filter(|one| self.now < one.until).min_by_key(|one| one.from);
        next.is_some_and(|one| end > one.from || end + self.drive(place, one.pickup.0) > one.pickup_at)
    }

    /// Whether a car that is here would miss a promise by the ride of this REQUEST.
    pub(crate) fn is_reserved_against(&self, here: Cell, request: &Request) -> bool {
        if self.coop.reservations.is_empty() || self.promise_of(request).is_some() {
            return false;
        }
        let there = self.now + self.drive(here, request.pickup_cell);
        let start = desk_pickup_at(request).map_or(there, |at| at.max(there));
        self.runs_into_promise(
            start + BOARDING_TIME + request.ride_time,
            request.drop_cell.unwrap_or(request.pickup_cell),
        )
    }
}
