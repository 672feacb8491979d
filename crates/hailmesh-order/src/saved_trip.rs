//! The trip of an order, as the journal holds it.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_market::{RideOrder, Waypoint};
use hailmesh_types::{Amount, Class, Duration, Features, GeoPoint, Money, Private, Seats, Text};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

/// Latitude and longitude in 1e-7 degrees.
type Place = (i32, i32);

/// The fields that an order keeps only as a digest, because it outlasts the erasure of contact details.
const PRIVATE_FIELDS: [&str; 2] = ["note", "phone"];

/// The fields of an order's first call beside its identity, by their names in the API.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Terms {
    #[serde(default, rename = "terms")]
    values: BTreeMap<String, Value>,
    /// Two bytes show most changes, and reveal no telephone number. A stored order may have them for every field.
    #[serde(default, rename = "field_digests")]
    digests: BTreeMap<String, u16>,
}

impl Terms {
    /// The terms of a first call.
    pub fn of(trip: &SavedTrip) -> Self {
        let mut values = trip.fields();
        let private = values.extract_if(.., |name, _| PRIVATE_FIELDS.contains(&name.as_str()));
        let digests = private.map(|(name, value)| (name, short_digest(&value))).collect();
        Self { values, digests }
    }

    /// The names of the fields in which a repeated call differs, in the order of the alphabet.
    pub fn differences(&self, repeated: &SavedTrip) -> Vec<String> {
        let differs = |(name, value): &(String, Value)| {
            self.values.get(name).is_some_and(|first| first != value)
                || self.digests.get(name).is_some_and(|first| *first != short_digest(value))
        };
        repeated.fields().into_iter().filter(differs).map(|(name, _)| name).collect()
    }
}

fn short_digest(value: &Value) -> u16 {
    let digest = Sha256::digest(value.to_string());
    u16::from_be_bytes([digest[0], digest[1]])
}

/// An order's trip, with the passenger's contact details.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedTrip {
    from: Place,
    to: Option<Place>,
    /// Each stop with its label.
    via: Vec<(Place, String)>,
    /// Minor units, and the currency.
    max_fare: Option<(u64, String)>,
    /// The code of the class.
    pub class: u16,
    seats: u8,
    features: u32,
    first_driver: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    only_drivers: Vec<String>,
    pub(crate) patience_ms: u32,
    pickup_within_ms: Option<u32>,
    open: bool,
    change_car: bool,
    name: String,
    phone: String,
    note: String,
    pub(crate) is_for_passenger: bool,
    is_parallel: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    allows_next_ride: Option<bool>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) allows_taximeter: bool,
}

impl SavedTrip {
    /// The stored form of a trip.
    pub fn of(order: &RideOrder) -> Self {
        let place = |point: Private<GeoPoint>| (point.0.lat_e7(), point.0.lon_e7());
        let request = &order;
        Self {
            from: place(request.from),
            to: request.to.map(place),
            via: order.via.iter().map(|stop| (place(stop.point), stop.label.0.as_str().to_owned())).collect(),
            max_fare: request.max_fare.map(|limit| (limit.amount.minor(), limit.currency.to_string())),
            class: request.class.code(),
            seats: request.party.get(),
            features: request.features.bits(),
            first_driver: request.first.map(|key| key.to_string()),
            only_drivers: request.only_drivers.iter().map(ToString::to_string).collect(),
            patience_ms: request.patience.as_millis(),
            pickup_within_ms: request.pickup_within.map(Duration::as_millis),
            open: request.open,
            change_car: request.change_car,
            name: request.name.as_str().to_owned(),
            phone: request.phone.as_str().to_owned(),
            note: request.note.as_str().to_owned(),
            is_for_passenger: order.is_for_passenger,
            is_parallel: order.is_parallel,
            allows_next_ride: order.allows_next_ride,
            allows_taximeter: order.allows_taximeter,
        }
    }

    /// What makes two orders the same: where they go, and for whom.
    pub fn identity(&self) -> String {
        json!([self.from, self.to, self.via, self.seats, self.name]).to_string()
    }

    /// Each further field, by its name in the API.
    fn fields(&self) -> BTreeMap<String, Value> {
        let fields = [
            ("allow_next_ride", json!(self.allows_next_ride)),
            ("allow_taximeter", json!(self.allows_taximeter)),
            ("change_car", json!(self.change_car)),
            ("class", json!(self.class)),
            ("deadline_ms", json!(self.patience_ms)),
            ("driver", json!(self.first_driver)),
            ("features", json!(self.features)),
            ("for_passenger", json!(self.is_for_passenger)),
            ("max_fare", json!(self.max_fare)),
            ("note", json!(self.note)),
            ("only_drivers", json!(BTreeSet::from_iter(&self.only_drivers))),
            ("open", json!(self.open)),
            ("phone", json!(self.phone)),
            ("pickup_within_ms", json!(self.pickup_within_ms)),
        ];
        fields.map(|(name, value)| (name.to_owned(), value)).into()
    }

    /// The trip with this name, telephone number and note, and without the labels of its stops.
    pub(crate) fn with_contact(self, [name, phone, note]: [String; 3]) -> Self {
        let via = self.via.iter().map(|(place, _)| (*place, String::new())).collect();
        Self { via, name, phone, note, ..self }
    }

    /// The order after it has waited for so long; none if the document has a value that no order has.
    pub fn resumed(&self, waited: Duration) -> Option<RideOrder> {
        let point = |(lat_e7, lon_e7): Place| GeoPoint::from_e7(lat_e7, lon_e7).ok();
        let money = |(minor, currency): &(u64, String)| {
            Some(Money { amount: Amount::from_minor(*minor).ok()?, currency: currency.parse().ok()? })
        };
        let left = |ms| Duration::from_millis(ms).saturating_sub(waited);
        let mut order = RideOrder {
            max_fare: optional(self.max_fare.as_ref(), money)?,
            class: Class::from_code(self.class),
            party: Seats::new(self.seats).ok()?,
            features: Features::from_bits(self.features),
            first: optional(self.first_driver.as_ref(), |key| key.parse().ok())?,
            only_drivers: self.only_drivers.iter().map(|key| key.parse().ok()).collect::<Option<_>>()?,
            patience: left(self.patience_ms),
            pickup_within: self.pickup_within_ms.map(left),
            open: self.open,
            change_car: self.change_car,
            name: Text::new(&self.name).ok()?,
            phone: Text::new(&self.phone).ok()?,
            note: Text::new(&self.note).ok()?,
            ..RideOrder::new(point(self.from)?, optional(self.to, point)?)
        };
        for (place, label) in &self.via {
            order.via.push(Waypoint::new(point(*place)?, Text::new(label).ok()?));
        }
        order.is_for_passenger = self.is_for_passenger;
        order.is_parallel = self.is_parallel;
        order.allows_next_ride = self.allows_next_ride;
        order.allows_taximeter = self.allows_taximeter;
        Some(order)
    }
}

/// Reads a field that may be missing; none if it is there and is invalid.
fn optional<Saved, Value>(
    field: Option<Saved>,
    read: impl Fn(Saved) -> Option<Value>,
) -> Option<Option<Value>> {
    field.map_or(Some(None), |saved| read(saved).map(Some))
}
