//! What a rider or a clerk books (P31.1), and what it costs.

use hailmesh_market::{RideOrder, Waypoint};
use hailmesh_types::{
    Amount, CashStep, Cell, Class, Currency, Duration, Features, GeoPoint, Hash, Message, Private,
    Resolution, Seats, Tariff, Text, Timestamp,
};
use hailmesh_wire::prefixed;
use serde::{Deserialize, Serialize};

use super::refusal::BookingRefusal;
use super::times::{LEAD_TIME_MAX, LEAD_TIME_MIN, SEARCH_TIME};
use crate::prices::PriceList;
use crate::text;

/// Where a rider posts a [`BookingQuestion`](super::BookingQuestion).
pub const BOOKINGS_PATH: &str = "/coop/bookings";
/// People name whole minutes, and an order takes a moment to arrive.
const LEAD_TIME_TOLERANCE: Duration = Duration::from_secs(59);

/// Names a booking to members and clerks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct BookingId(#[serde(with = "text")] pub Hash);

impl BookingId {
    /// The booking that the holder of this secret may read and cancel.
    #[must_use]
    pub fn of(secret: &Hash) -> Self {
        Self(Hash::from_bytes(prefixed("hailmesh-booking-v1", &[secret.as_bytes()])))
    }
}

/// Who has booked.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Source {
    /// A clerk, for a caller.
    Clerk,
    /// A rider's node, with a pseudonym of its network address.
    Rider(String),
}

/// A pickup, a stop or a destination.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Place {
    /// Degrees north.
    pub lat: f64,
    /// Degrees east.
    pub lon: f64,
    /// Its name.
    #[serde(default)]
    pub label: String,
}

impl Place {
    /// The same for a marketplace.
    ///
    /// # Errors
    /// When it is not on the globe, or its name is too long.
    pub fn waypoint(&self) -> Result<Waypoint, Message> {
        Ok(Waypoint::new(
            GeoPoint::from_degrees(self.lat, self.lon)?,
            Text::typed(&self.label)?.beginning(200),
        ))
    }

    pub(super) fn middle_of(cell: Cell, label: &str) -> Self {
        Self { lat: cell.centre().lat(), lon: cell.centre().lon(), label: label.to_owned() }
    }

    pub(super) fn cell(&self, resolution: Resolution) -> Option<Cell> {
        Some(Cell::at(GeoPoint::from_degrees(self.lat, self.lon).ok()?, resolution))
    }
}

/// The ride that is wanted.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Order {
    /// Milliseconds since 1970; none for a caller who wants a car now.
    pub pickup_at: Option<u64>,
    /// The pickup.
    pub from: Place,
    /// The stops.
    #[serde(default)]
    pub via: Vec<Place>,
    /// The destination.
    pub to: Place,
    /// The class of vehicle.
    #[serde(with = "text")]
    pub class: Class,
    /// The seats needed.
    pub seats: u8,
    /// The bits of P4.3.
    #[serde(default)]
    pub features: u32,
    /// The highest fare, minor units; none: the top of the band.
    pub max_fare: Option<u64>,
    /// The passenger's name.
    #[serde(default)]
    pub name: String,
    /// The passenger's number.
    #[serde(default)]
    pub phone: String,
    /// For the driver.
    #[serde(default)]
    pub note: String,
    /// Whether the passenger lets the driver offer a next ride (P34.3).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allows_next_ride: bool,
    /// Whether the passenger takes a car that charges by its taximeter (P9.15).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allows_taximeter: bool,
}

impl Order {
    /// The same for a marketplace.
    ///
    /// # Errors
    /// The first value that is not allowed.
    pub fn ride_order(&self) -> Result<RideOrder, Message> {
        fn field<T>(name: &'static str, read: Result<T, impl Into<Message>>) -> Result<T, Message> {
            read.map_err(|error| error.into().in_field(name))
        }
        let mut order = RideOrder {
            class: self.class,
            party: field("seats", Seats::new(self.seats))?,
            features: Features::from_bits(self.features),
            patience: SEARCH_TIME,
            // The passenger has been told a plate.
            change_car: false,
            name: field("name", Text::typed(&self.name))?,
            phone: field("phone", Text::phone(&self.phone))?,
            note: field("note", Text::typed(&self.note))?,
            ..RideOrder::new(
                field("from", self.from.waypoint())?.point.0,
                Some(field("to", self.to.waypoint())?.point.0),
            )
        };
        order.via = field("via", self.via.iter().map(Place::waypoint).collect::<Result<_, _>>())?;
        order.is_for_passenger = true;
        order.allows_next_ride = Some(self.allows_next_ride);
        order.allows_taximeter = self.allows_taximeter;
        // Without a limit of the passenger's, that of the desk's search is only the desk's own.
        order.asks_about_taximeter = self.max_fare.is_none();
        order.check()?;
        Ok(order)
    }

    /// The same with its texts as a driver will get them.
    pub(super) fn cleaned(mut self) -> Result<Self, Message> {
        let RideOrder { name, phone, note, .. } = self.ride_order()?;
        (self.name, self.phone, self.note) = (name.to_string(), phone.to_string(), note.to_string());
        for place in [&mut self.from, &mut self.to].into_iter().chain(&mut self.via) {
            place.label = place.waypoint()?.label.0.to_string();
        }
        Ok(self)
    }

    /// When the passenger is ready. Only a clerk books less than [`LEAD_TIME_MIN`] ahead.
    ///
    /// # Errors
    /// When that is too soon or too far ahead.
    pub fn pickup_time(&self, now: Timestamp, source: &Source) -> Result<Timestamp, BookingRefusal> {
        let earliest = now - LEAD_TIME_TOLERANCE;
        match self.pickup_at {
            at if *source != Source::Clerk
                && at < Some((now + LEAD_TIME_MIN - LEAD_TIME_TOLERANCE).as_millis()) =>
            {
                Err(BookingRefusal::TooSoon)
            }
            None => Ok(now),
            Some(at) if at < earliest.as_millis() => Err(BookingRefusal::Past),
            Some(at) => Timestamp::from_millis(at)
                .ok()
                .filter(|at| *at <= now + LEAD_TIME_MAX + LEAD_TIME_TOLERANCE)
                .ok_or(BookingRefusal::TooFarAhead),
        }
    }

    pub(super) fn labels(&self) -> Option<[Private<Text<200>>; 2]> {
        Some([self.from.waypoint().ok()?.label, self.to.waypoint().ok()?.label])
    }
}

/// The length of a ride, stops included.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RideFigures {
    /// Metres.
    pub dist_m: u32,
    /// Milliseconds.
    pub ride_time_ms: u32,
}

impl RideFigures {
    pub(super) const fn ride_time(self) -> Duration {
        Duration::from_millis(self.ride_time_ms)
    }

    /// Its fare without waiting, minor units.
    #[must_use]
    pub fn fare(self, tariff: &Tariff, step: CashStep) -> u64 {
        let fare = tariff.fare(self.dist_m, self.ride_time(), Duration::ZERO);
        fare.map_or(Amount::MAX, |fare| step.round(fare.total)).minor()
    }
}

/// What the desk has worked out for an order. It holds until the ride.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quote {
    /// What each fare follows from.
    #[serde(flatten)]
    pub figures: RideFigures,
    /// The currency of all sums, which are minor units.
    #[serde(with = "text")]
    pub currency: Currency,
    /// The fare at the co-op's default prices.
    pub usual_fare: u64,
    /// The bottom of the band.
    pub min_fare: u64,
    /// The top of the band, or the rider's limit.
    pub max_fare: u64,
    /// The districts of pickup and destination; empty where the map names none.
    pub districts: [String; 2],
    /// The name of the period at the time of the pickup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub period: Option<String>,
    /// Whether a taximeter may decide the fare, so that all sums are estimates.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_by_taximeter: bool,
}

impl Quote {
    /// The prices of an order for a pickup at a time, without districts.
    ///
    /// # Errors
    /// When no member could drive it.
    pub fn new(
        prices: &PriceList,
        order: &Order,
        pickup_at: Timestamp,
        (dist_m, time): (u32, Duration),
    ) -> Result<Self, BookingRefusal> {
        let figures = RideFigures { dist_m, ride_time_ms: time.as_millis() };
        let class = prices.of(order.class).ok_or(BookingRefusal::ClassMissing)?;
        if class.has_taximeter && !order.allows_taximeter {
            return Err(BookingRefusal::TaximeterNotAllowed);
        }
        let band = class.band_at([pickup_at]);
        let tariffs = [band.least, class.periods.tariff_at(&class.usual, pickup_at), band.most];
        let [min_fare, usual, most] = tariffs.map(|tariff| figures.fare(&tariff, prices.cash_step));
        let max_fare = order.max_fare.map_or(most, |limit| limit.min(most));
        if max_fare < min_fare {
            return Err(BookingRefusal::FareTooLow);
        }
        Ok(Self {
            figures,
            currency: prices.currency,
            usual_fare: usual.min(max_fare),
            min_fare,
            max_fare,
            districts: Default::default(),
            period: class.periods.at(pickup_at).map(|period| period.name().to_owned()),
            is_by_taximeter: order.allows_taximeter,
        })
    }
}
