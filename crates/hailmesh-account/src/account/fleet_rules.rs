//! What the cars of one fleet share: the rules for their fixes, the places of the latest ones, and their plates.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use hailmesh_node::market::DriverProfile;
use hailmesh_rt::time::Duration;
use hailmesh_types::{GeoPoint, Message};
use parking_lot::Mutex;

use super::Account;
use crate::error::Error;

/// Distance from a depot within which no shift is hidden, metres.
const DEPOT_RADIUS_M: f64 = 300.0;
/// Distance within which two fixes are of one town, metres.
pub(super) const TOWN_RADIUS_M: f64 = 100_000.0;
/// Maximum number of fixes that a new one is compared with, in all and of one car.
const RECENT_FIXES_MAX: usize = 16;
const RECENT_FIXES_OF_CAR_MAX: usize = 2;

/// What all cars of a fleet follow.
pub struct FleetRules {
    pub(crate) fix_ttl: Duration,
    depots: Vec<GeoPoint>,
    recent_fixes: Mutex<VecDeque<(Arc<str>, GeoPoint)>>,
    /// The car in service that has each plate.
    plates: Mutex<BTreeMap<String, Arc<str>>>,
}

impl FleetRules {
    /// A fix keeps its car on offer for `fix_ttl`. A car that begins its shift at a depot does not hide that place.
    #[must_use]
    pub fn new(fix_ttl: Duration, depots: Vec<GeoPoint>) -> Self {
        Self { fix_ttl, depots, recent_fixes: Mutex::default(), plates: Mutex::default() }
    }

    pub(super) fn is_depot(&self, point: GeoPoint) -> bool {
        self.depots.iter().any(|depot| depot.distance_m(point) <= DEPOT_RADIUS_M)
    }

    pub(super) fn has_car_near(&self, point: GeoPoint) -> bool {
        self.recent_fixes.lock().iter().any(|(_, known)| known.distance_m(point) < TOWN_RADIUS_M)
    }

    /// Notes a fix, and names the slip without which it would be nearer to more of the other cars.
    pub(super) fn slip_in(&self, car: &Arc<str>, point: GeoPoint) -> Option<&'static str> {
        let mut recent = self.recent_fixes.lock();
        let near = |place: GeoPoint| recent.iter().filter(move |it| it.1.distance_m(place) < TOWN_RADIUS_M);
        let (lat, lon, support) = (point.lat_e7(), point.lon_e7(), near(point).count());
        let slips = [
            (lon, lat, "latitude and longitude exchanged"),
            (lat, -lon, "another sign of its longitude"),
            (-lat, lon, "another sign of its latitude"),
        ];
        let fits_better = |meant: GeoPoint| {
            meant.distance_m(point) > 2.0 * TOWN_RADIUS_M
                && near(meant).filter(|(other, _)| other != car).count() > support
        };
        let slip =
            slips.into_iter().find(|(lat, lon, _)| GeoPoint::from_e7(*lat, *lon).is_ok_and(fits_better));
        let is_own = |(other, _): &(Arc<str>, GeoPoint)| other == car;
        if recent.iter().filter(|it| is_own(it)).count() == RECENT_FIXES_OF_CAR_MAX {
            let oldest = recent.iter().position(is_own).unwrap_or_default();
            recent.remove(oldest);
        }
        recent.push_back((Arc::clone(car), point));
        if recent.len() > RECENT_FIXES_MAX {
            recent.pop_front();
        }
        slip.map(|(.., slip)| slip)
    }
}

impl std::fmt::Debug for FleetRules {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("FleetRules").field("fix_ttl", &self.fix_ttl).finish_non_exhaustive()
    }
}

/// A plate as people compare it: without spaces, dashes and small letters.
#[must_use]
pub fn plate_key(plate: &str) -> String {
    plate.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_uppercase).collect()
}

impl Account {
    /// Gives this car the plate of an offer, unless another car of its fleet has it.
    pub(crate) fn claim_plate(&self, offer: &DriverProfile) -> Result<(), Error> {
        let key = plate_key(offer.vehicle.plate.as_str());
        let Some((car, rules)) = self.0.fleet.get().filter(|_| !key.is_empty()) else { return Ok(()) };
        let holder = Arc::clone(rules.plates.lock().entry(key).or_insert_with(|| Arc::clone(car)));
        if holder == *car {
            return Ok(());
        }
        let why = format!("car {holder} has this plate: give one of them another, or retire car {holder}");
        Err(Error::WrongState(Message::plain(why)))
    }

    /// Frees the plate of an offer, unless it is also that of `kept`.
    pub(crate) fn free_plate(&self, offer: Option<&DriverProfile>, kept: Option<&DriverProfile>) {
        let [key, kept] = [offer, kept].map(|it| it.map(|offer| plate_key(offer.vehicle.plate.as_str())));
        if let Some(((car, rules), key)) =
            self.0.fleet.get().zip(key.filter(|key| Some(key) != kept.as_ref()))
        {
            let mut plates = rules.plates.lock();
            if plates.get(&key) == Some(car) {
                plates.remove(&key);
            }
        }
    }

    /// The other car of the fleet that has this car's plate. Only stored cars can share one.
    #[must_use]
    pub fn other_car_with_plate(&self) -> Option<Arc<str>> {
        let ((car, rules), offer) = self.0.fleet.get().zip(self.chosen_offer())?;
        rules.plates.lock().get(&plate_key(offer.vehicle.plate.as_str())).filter(|it| *it != car).cloned()
    }
}
