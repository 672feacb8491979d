//! What a rider asks for, with its stops (P30) and the terms of a desk (P31).

use hailmesh_types::{
    Amount, Cell, Class, Duration, Features, GeoPoint, Money, Private, PublicKey, Seats, Text, Timestamp,
};
pub use hailmesh_wire::Waypoint;
use hailmesh_wire::{DriverOffer, TaximeterConsent};

use crate::Preferences;
use crate::codes::Refusal;
use crate::journal::{RideId, SecretSeed};
use crate::matching::{DETOUR_FACTOR, RIDE_MAX_M};

/// Maximum number of stops of a ride.
pub const STOPS_MAX: usize = hailmesh_wire::route::STOPS_MAX;

/// All that a rider's user asks for. From it the node makes its REQUESTs and its rider offer.
///
/// It may gain fields, so write `RideOrder { max_fare, ..RideOrder::new(from, to) }`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RideOrder {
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
    /// The only drivers that may take the ride, by their present keys. Without any, all may.
    pub only_drivers: Vec<PublicKey>,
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
    /// a taximeter's sum by itself only within [`RideOrder::max_fare`].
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
    /// The car to which a fleet has handed the ride (P37).
    #[doc(hidden)]
    pub handed_to: Option<Box<crate::handover::HandedTo>>,
}

impl RideOrder {
    /// A search of one minute for a standard car for one person, without a limit or contact details.
    #[must_use]
    pub fn new(from: GeoPoint, to: Option<GeoPoint>) -> Self {
        Self {
            from: Private(from),
            to: to.map(Private),
            max_fare: None,
            class: Class::STANDARD,
            party: Seats::ONE,
            features: Features::NONE,
            first: None,
            only_drivers: Vec::new(),
            patience: Duration::from_mins(1),
            pickup_within: None,
            open: true,
            change_car: true,
            name: Text::default(),
            phone: Text::default(),
            note: Text::default(),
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
            handed_to: None,
        }
    }

    /// Whether the user allows this driver.
    pub(crate) fn allows(&self, driver: &PublicKey) -> bool {
        self.only_drivers.is_empty() || self.only_drivers.contains(driver)
    }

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
        let has_own_limit = self.max_fare.is_some() && !self.asks_about_taximeter;
        let consent =
            if has_own_limit { TaximeterConsent::SignedWithinLimit } else { TaximeterConsent::SignedByUser };
        (self.allows_taximeter && offer.has_taximeter()).then_some(consent)
    }

    /// Checks the route.
    ///
    /// # Errors
    /// When it has too many stops, or is too long.
    pub fn check(&self) -> Result<(), Refusal> {
        if self.via.len() > STOPS_MAX || !self.via.is_empty() && self.to.is_none() {
            return Err(Refusal::BadStops { count: self.via.len() });
        }
        let points = self.points().unwrap_or_default();
        let line_m: f64 = points.array_windows().map(|[from, to]| from.distance_m(*to)).sum();
        if line_m * DETOUR_FACTOR > RIDE_MAX_M.into() { Err(Refusal::RideTooLong) } else { Ok(()) }
    }

    /// Pickup, stops and destination; none without a destination.
    #[must_use]
    pub fn points(&self) -> Option<Vec<GeoPoint>> {
        let stops = self.via.iter().map(|stop| stop.point.0);
        Some([self.from.0].into_iter().chain(stops).chain([self.to?.0]).collect())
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
