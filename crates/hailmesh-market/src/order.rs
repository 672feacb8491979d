//! A ride request with what [`RideRequest`] has no room for: stops (P30), and the terms of a desk (P31).

use hailmesh_types::{Amount, Cell, Duration, GeoPoint, Private, PublicKey, Timestamp};
pub use hailmesh_wire::Waypoint;
use hailmesh_wire::{DriverOffer, TaximeterConsent};

use crate::Preferences;
use crate::codes::Refusal;
use crate::command::RideRequest;
use crate::journal::{RideId, SecretSeed};
use crate::matching::{DETOUR_FACTOR, RIDE_MAX_M};

/// Maximum number of stops of a ride.
pub const STOPS_MAX: usize = hailmesh_wire::route::STOPS_MAX;

/// All that a rider's user asks for.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct RideOrder {
    /// The ride.
    pub request: RideRequest,
    /// The ride's stops in their order, at most [`STOPS_MAX`]. They need a destination.
    pub via: Vec<Waypoint>,
    /// Whether someone else rides. The driver then gets name and number with the pickup (P30.12).
    pub is_for_passenger: bool,
    /// Whether the ride runs beside the node's other rides, as those of a hotel's guests do (P3.4).
    pub is_parallel: bool,
    /// The id that the ride gets. A second order with the id of a ride that the node remembers does nothing.
    pub id: Option<RideId>,
    /// The starting time for which the ride is estimated and priced. By default it is that of the quote or the order.
    pub priced_at: Option<Timestamp>,
    /// Whether the driver may offer a next ride during this one (P34.3). Without a choice, the node's
    /// [preference](Preferences::next_ride) holds.
    pub allows_next_ride: Option<bool>,
    /// Whether the node may ask cars that charge by their taximeter, whose fare is only an estimate (P9.15). It signs
    /// a taximeter's sum by itself only within [`RideRequest::max_fare`].
    pub allows_taximeter: bool,
    /// Whether the user signs every taximeter's sum, and is asked before a taximeter replaces an agreed fixed fare.
    #[doc(hidden)]
    pub asks_about_taximeter: bool,
    /// The terms of a desk. With them, the ride runs beside the node's other rides.
    #[doc(hidden)]
    pub desk: Option<Box<DeskTerms>>,
    /// Drivers who have cancelled on this passenger, and are not asked again (P8.16).
    #[doc(hidden)]
    pub excluded_drivers: Vec<PublicKey>,
    /// Whether the user is asked before a car that has fallen silent near the pickup is replaced (P7.26).
    #[doc(hidden)]
    pub asks_about_silent_car: bool,
    /// Whether a dearer car may replace one that has cancelled or is lost, although the user has set no limit (P14.7).
    #[doc(hidden)]
    pub takes_dearer_replacement: bool,
}

impl From<RideRequest> for RideOrder {
    fn from(request: RideRequest) -> Self {
        Self {
            request,
            via: Vec::new(),
            is_for_passenger: false,
            is_parallel: false,
            id: None,
            priced_at: None,
            allows_next_ride: None,
            allows_taximeter: false,
            asks_about_taximeter: false,
            desk: None,
            excluded_drivers: Vec::new(),
            asks_about_silent_car: false,
            takes_dearer_replacement: false,
        }
    }
}

impl RideOrder {
    /// Whether a desk calls on a promise. Its fare holds whatever tariff and band have become (P31.8).
    pub(crate) fn is_promised(&self) -> bool {
        self.desk.as_ref().is_some_and(|desk| desk.member.is_some())
    }

    /// P34.3: no answer means no. A desk consents only with its passenger, and only if its own node does not refuse.
    pub(crate) fn consents_to_next_ride(&self, preferences: Preferences) -> bool {
        match self.desk {
            Some(_) => preferences.next_ride != Some(false) && self.allows_next_ride == Some(true),
            None => self.allows_next_ride.or(preferences.next_ride) == Some(true),
        }
    }

    /// P9.15: whether the order lacks the consent that the car of this offer needs.
    pub(crate) fn rules_out_taximeter_of(&self, offer: &DriverOffer) -> bool {
        !self.allows_taximeter && offer.has_taximeter()
    }

    /// What a REQUEST to the car of this offer says of its taximeter.
    pub(crate) fn taximeter_consent(&self, offer: &DriverOffer) -> Option<TaximeterConsent> {
        let has_own_limit = self.request.max_fare.is_some() && !self.asks_about_taximeter;
        let consent =
            if has_own_limit { TaximeterConsent::SignedWithinLimit } else { TaximeterConsent::SignedByUser };
        (self.allows_taximeter && offer.has_taximeter()).then_some(consent)
    }

    /// Checks the route.
    ///
    /// # Errors
    /// When it has too many stops, or is too long.
    pub fn check(&self) -> Result<(), Refusal> {
        if self.via.len() > STOPS_MAX || !self.via.is_empty() && self.request.to.is_none() {
            return Err(Refusal::BadStops { count: self.via.len() });
        }
        let points = self.points().unwrap_or_default();
        let line_m: f64 = points.windows(2).map(|leg| leg[0].distance_m(leg[1])).sum();
        if line_m * DETOUR_FACTOR > RIDE_MAX_M.into() { Err(Refusal::RideTooLong) } else { Ok(()) }
    }

    /// Pickup, stops and destination; none without a destination.
    #[must_use]
    pub fn points(&self) -> Option<Vec<GeoPoint>> {
        let stops = self.via.iter().map(|stop| stop.point.0);
        Some([self.request.from.0].into_iter().chain(stops).chain([self.request.to?.0]).collect())
    }
}

/// What a desk has settled before it looks for a car.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeskTerms {
    /// The desk has stored this id, so it finds the ride after a crash. A second order with it does nothing.
    pub ride: RideId,
    /// The key that vouches for the ride.
    pub issuer: SecretSeed,
    /// The boarding code that the passenger has been told, below 1,000,000.
    pub code: Private<u32>,
    /// Metres and time, as they were quoted.
    pub estimate: (u32, Duration),
    /// The highest fare without waiting.
    pub fare_max: Amount,
    /// The time from which the passenger is ready.
    pub pickup_at: Timestamp,
    /// The identity of the member who has promised the ride. No other is asked.
    pub member: Option<PublicKey>,
    /// The cell in which the offer of the member who has promised the ride is heard.
    pub member_area: Option<Private<Cell>>,
}
