//! What a rider asks for, and for whom.

use std::time::Duration;

use hailmesh_account::orders::{DEADLINE_DEFAULT, OrderOptions};
use hailmesh_market::STOPS_MAX;
use hailmesh_types::{Class, Features, GeoPoint, Money, PublicKey, Seats, Text};

use super::Error;
use super::running::Running;
use crate::node::{Refusal, RideOrder, Waypoint};

/// What a rider asks for.
///
/// ```no_run
#[doc = include_str!("../../tests/sdk/rustdoc/trip.rs")]
/// ```
#[derive(Debug, Clone, Copy)]
#[must_use]
pub struct Trip {
    from: GeoPoint,
    to: Option<GeoPoint>,
    stops: [Option<GeoPoint>; STOPS_MAX],
    /// It may be above the limit, which an order then refuses.
    stop_count: usize,
    seats: u8,
    class: Option<Class>,
    features: Features,
    max_fare: Option<Money>,
    deadline: Option<Duration>,
    first_driver: Option<PublicKey>,
    allows_next_ride: Option<bool>,
    allows_taximeter: bool,
}

impl Trip {
    /// A trip for one person, in a standard car or the co-op's usual class.
    pub const fn new(from: GeoPoint, to: GeoPoint) -> Self {
        Self { to: Some(to), ..Self::metered(from) }
    }

    /// A trip without a destination, which goes by the meter.
    pub const fn metered(from: GeoPoint) -> Self {
        Self {
            from,
            to: None,
            stops: [None; STOPS_MAX],
            stop_count: 0,
            seats: 1,
            class: None,
            features: Features::NONE,
            max_fare: None,
            deadline: None,
            first_driver: None,
            allows_next_ride: None,
            allows_taximeter: false,
        }
    }

    /// Adds a stop on the way, after the earlier ones. A trip can have three.
    pub const fn stop_at(mut self, place: GeoPoint) -> Self {
        if self.stop_count < STOPS_MAX {
            self.stops[self.stop_count] = Some(place);
        }
        Self { stop_count: self.stop_count + 1, ..self }
    }

    /// Sets the number of passengers, from 1 to 16.
    pub const fn seats(self, seats: u8) -> Self {
        Self { seats, ..self }
    }

    /// Sets the vehicle class, such as `Class::LARGE`.
    pub const fn class(self, class: Class) -> Self {
        Self { class: Some(class), ..self }
    }

    /// Sets the features that the vehicle must have, such as `Features::CHILD_SEAT`.
    pub const fn features(self, features: Features) -> Self {
        Self { features, ..self }
    }

    /// Sets the maximum fare, including waiting. Without a maximum, the node skips unusually expensive cars (P14.7).
    pub const fn max_fare(self, limit: Money) -> Self {
        Self { max_fare: Some(limit), ..self }
    }

    /// Sets how long a [placed order](crate::Rider::place_order) looks for cars: 1 s to 2 h, and 30 min by default. A
    /// car that is on its way by then still comes.
    pub const fn deadline(self, after: Duration) -> Self {
        Self { deadline: Some(after), ..self }
    }

    /// Asks the `driver` of a [quote](crate::Rider::quote) first, and others if that one does not agree.
    pub const fn first_driver(self, driver: PublicKey) -> Self {
        Self { first_driver: Some(driver), ..self }
    }

    /// Sets whether the driver may offer a next ride during this one, which tells others roughly where it ends. By default
    /// the driver may not, unless the rider has the option [`allow_next_ride`](crate::Builder::allow_next_ride).
    pub const fn allow_next_ride(self, is_allowed: bool) -> Self {
        Self { allows_next_ride: Some(is_allowed), ..self }
    }

    /// Sets whether a car may come that charges by its taximeter; by default none does. Its fare is only an
    /// [estimate](crate::Rider::is_estimate), and the node signs its sum by itself only within
    /// [`max_fare`](Self::max_fare).
    pub const fn allow_taximeter(self, is_allowed: bool) -> Self {
        Self { allows_taximeter: is_allowed, ..self }
    }

    pub(super) const fn options(self) -> OrderOptions {
        OrderOptions { is_personal: false, is_class_open: self.class.is_none() }
    }

    /// The order of this trip. As over HTTP, a passenger who has been told of a car gets no nearer one instead.
    pub(super) fn order(self, rider: &Running, passenger: &Passenger) -> Result<RideOrder, Error> {
        if self.stop_count > STOPS_MAX {
            return Err(Refusal::BadStops { count: self.stop_count }.into());
        }
        let Passenger { name, phone, note } = passenger;
        let invalid =
            |what: &'static str| move |error| Error::Invalid(format!("the passenger's {what}: {error}"));
        let deadline = self.deadline.unwrap_or(DEADLINE_DEFAULT.into());
        let patience_ms = deadline.as_millis().try_into().unwrap_or(u32::MAX);
        let mut order = RideOrder {
            max_fare: self.max_fare,
            class: self.class.or_else(|| rider.account.usual_class()).unwrap_or(Class::STANDARD),
            party: Seats::new(self.seats).map_err(Error::invalid)?,
            features: self.features,
            first: self.first_driver,
            patience: hailmesh_types::Duration::from_millis(patience_ms),
            open: rider.settings.rider.open,
            change_car: false,
            name: Text::typed(name).map_err(invalid("name"))?,
            phone: Text::phone(phone).map_err(invalid("phone"))?,
            note: Text::typed(note).map_err(invalid("note"))?,
            ..RideOrder::new(self.from, self.to)
        };
        order.via =
            self.stops.into_iter().flatten().map(|stop| Waypoint::new(stop, Text::default())).collect();
        order.is_for_passenger = true;
        order.is_parallel = true;
        order.allows_next_ride = self.allows_next_ride;
        order.allows_taximeter = self.allows_taximeter;
        Ok(order)
    }
}

/// A passenger's contact details. Only the driver of the agreed ride sees them, and each field may be empty.
#[derive(Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Passenger {
    /// The passenger's name, of at most 32 bytes.
    pub name: String,
    /// The passenger's phone number, of at most 24 bytes.
    pub phone: String,
    /// A note for the driver, of at most 200 bytes.
    pub note: String,
}

impl Passenger {
    /// A passenger without a note.
    #[must_use]
    pub fn new(name: impl Into<String>, phone: impl Into<String>) -> Self {
        Self { name: name.into(), phone: phone.into(), note: String::new() }
    }

    /// Adds a note for the driver.
    #[must_use]
    pub fn note(self, note: impl Into<String>) -> Self {
        Self { note: note.into(), ..self }
    }
}

/// Shows no personal details, which a log must not get by accident.
impl std::fmt::Debug for Passenger {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Passenger").finish_non_exhaustive()
    }
}
