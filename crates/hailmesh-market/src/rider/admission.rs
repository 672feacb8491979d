//! The first stage of a rider's choice (P14.7): the nearest cars that fit the order and could come in time.

use std::cell::{LazyCell, RefCell};

use hailmesh_types::{Duration, Money, PublicKey, Role, Timestamp};
use hailmesh_wire::DriverOffer;
use itertools::Itertools as _;

use super::choice::{Evaluation, Ranked, Survey, longest_drive};
use super::conduct::{Neighbourhood, neighbourhood};
use super::drives::Drives;
use crate::book::BookedDriver;
use crate::coop::Ineligibility;
use crate::matching::{
    COMPARED_CARS_MIN, Candidate, DRIVE_MAX, DriverWant, Exclusion, Explain, Query, fare_as_time, inflated,
    search_drivers, usual_ms,
};
use crate::offers::Offers;
use crate::order::RideOrder;
use crate::topics::published_cell::START_RESOLUTION;
use crate::trust::certificates::Level;

/// Maximum number of drivers that a rider compares while they answer.
const VIEW_MAX: usize = 64;
/// Maximum number of cars that a rider looks through to find `FINE_CARS_MIN` that show a fine cell.
const COARSE_VIEW_MAX: usize = 384;
const FINE_CARS_MIN: usize = 12;

/// The least by which a car ranks worse while it has a passenger, who may delay it.
const BUSY_CAR_PENALTY_MIN: Duration = Duration::from_mins(1);
/// P34.5: a car with a passenger must still be in time if its wait grows by this part.
const BUSY_CAR_DELAY_DIVISOR: u32 = 4;

/// Cars, each with its shortest drive, its expected one, and the one by which it is compared.
type Found = Vec<(Candidate<DriverOffer>, [Duration; 3])>;

impl Evaluation<'_> {
    /// The admitted cars. While there is none, the rider asks for less.
    pub(super) fn admit(&self) -> Survey {
        let want = self.want();
        let max_fare = self.order.max_fare;
        let silences = self.search.map_or_default(|search| search.conducts.silences());
        let shunned: Vec<_> =
            silences.iter().filter(|(_, it)| it.has_vanished).map(|(area, _)| *area).collect();
        let (mut cars, mut explain) = self.find(want.clone(), &shunned);
        if cars.is_empty() && !shunned.is_empty() {
            (cars, explain) = self.find(want.clone(), &[]);
        }
        if cars.is_empty()
            && max_fare.is_none()
            && let Some(cheapest) = explain.passed_over
            && let Some(hour) = inflated(want.hour_value, cheapest.currency)
        {
            // Every car costs more than the table allows. If several do, or did a while ago, prices have risen.
            let dearer = self.find(DriverWant { hour_value: Some(hour), ..want }, &[]);
            if dearer.0.len() >= COMPARED_CARS_MIN || self.known_rate().is_some() {
                (cars, explain) = dearer;
            }
        }
        if let Some(offered) = max_fare.filter(|_| cars.is_empty() && self.search.is_some()) {
            // No tariff is low enough, so the rider may offer its limit to drivers who decide themselves.
            let (dearer, _) = self.find(DriverWant { max_fare: None, ..want }, &[]);
            cars = dearer
                .into_iter()
                .filter_map(|(car, drives)| Some((car.offered(offered)?, drives)))
                .collect();
        }
        let capped = |fare: Option<Money>| match fare.zip(self.handed_fare()) {
            Some((fare, old)) if fare.currency == old.currency && fare.amount > old.amount => Some(old),
            _ => fare,
        };
        let ranked = cars.into_iter().map(|(car, [least_drive, drive, compared_drive])| Ranked {
            drive,
            compared_drive,
            least_drive,
            penalty: busy_car_penalty(&car.booked, drive, self.now),
            is_connected: self.shared.peers.is_connected(&car.booked.key().to_peer_key()),
            booked: car.booked,
            fare: capped(car.fare),
            fare_ms: capped(car.fare).and_then(|fare| self.fare_ms(fare)).unwrap_or(0),
            rule_ms: 0,
            due: self.now,
            is_first: false,
        });
        Survey { ranked: ranked.collect(), explain, ..Survey::default() }
    }

    /// The fare that holds with the car to which the ride was handed.
    pub(super) fn handed_fare(&self) -> Option<Money> {
        Some(self.search?.handed_to(self.now)?.fare)
    }

    fn want(&self) -> DriverWant {
        let (dist_m, ride_time) = self.trip;
        let request = &self.order;
        let config = &self.shared.context.config();
        DriverWant {
            class: Some(request.class),
            seats: request.party,
            features: request.features,
            max_fare: request.max_fare.filter(|_| !self.is_priced_apart() && self.handed_fare().is_none()),
            hour_value: config.hour_value,
            dist_m: Some(dist_m),
            ride_time: Some(ride_time),
            min_level: self.level_min(),
        }
    }

    /// P16.5: without issuers every driver is L0.
    pub(super) fn level_min(&self) -> Level {
        let config = &self.shared.context.config();
        if config.issuers.is_empty() { Level::L0 } else { config.driver_level }
    }

    /// Searches the book. It passes over the `shunned` addresses, where drivers have agreed and vanished (P5.14).
    fn find(&self, want: DriverWant, shunned: &[Neighbourhood]) -> (Found, Explain) {
        let Self { shared, now, order, search, .. } = *self;
        let request = &order;
        let hailed = shared.coop.hailed_by(order);
        let unasked = LazyCell::new(|| Drives::new(request, now));
        let estimates = search.map_or_else(|| &*unasked, |search| &search.drives);
        let range = longest_drive(shared.context, now, request, search);
        let examined = RefCell::new(Vec::new());
        let exclude = |key: &PublicKey| {
            let car = shared.offers.book().driver(key)?;
            let is_other = hailed.is_some() && car.identity() != hailed.as_ref() || !order.allows(key);
            if is_other || search.is_some_and(|search| search.leaves_alone(car, now)) {
                return Some(Exclusion::Busy);
            }
            if order.rules_out_taximeter_of(car.offer.body()) {
                return Some(Exclusion::Fare);
            }
            if !shunned.is_empty() && shunned.contains(&neighbourhood(car)) {
                return Some(Exclusion::Unreachable);
            }
            if let Some(why) = self.barred(car) {
                return Some(why);
            }
            if estimates.is_out_of_range(shared, car, range) {
                return Some(Exclusion::TooFar);
            }
            let drives = estimates.of(shared, car);
            examined.borrow_mut().push((*key, drives));
            self.is_too_far(car, drives, estimates).then_some(Exclusion::TooFar)
        };
        let limit = view_size(shared.offers, now, request)
            .max(VIEW_MAX << search.map_or(0, |search| search.escalation(now)));
        let query = Query {
            near: request.from.0,
            radius_m: None,
            limit,
            want,
            speed_kmh: shared.context.config().speed_kmh,
            exclude: &exclude,
        };
        let report = search_drivers(shared.offers.book(), now, &query);
        // Candidates come in the order in which they were examined.
        let mut examined = examined.into_inner().into_iter();
        let mut compared_drive = estimates.comparison(shared);
        let cars = report.candidates.into_iter().filter_map(|car| {
            let (_, [least, drive]) = examined.find(|(key, _)| key == car.booked.key())?;
            let compared = compared_drive(&car.booked, drive);
            Some((car, [least, drive, compared]))
        });
        (cars.collect(), report.explain)
    }

    pub(super) fn is_priced_apart(&self) -> bool {
        self.shared.coop.is_priced_apart(self.order, self.now)
    }

    /// Why the rider does not deal with a driver.
    pub(super) fn barred(&self, car: &BookedDriver) -> Option<Exclusion> {
        let is_excused = self.is_priced_apart()
            && self.shared.coop.flaw_of(car, self.now, self.shared.context)
                == Some(Ineligibility::OutsideBand);
        self.shared
            .offers
            .exclusion(car.key(), self.now, self.shared.context, self.shared.signing, self.shared.coop)
            .filter(|why| !is_excused || *why != Exclusion::Level)
    }

    pub(super) fn is_too_far(&self, car: &BookedDriver, drives: [Duration; 2], estimates: &Drives) -> bool {
        let Self { shared, now, order, search, .. } = *self;
        let limit = longest_drive(shared.context, now, order, search);
        let [least, drive] = estimates.wait_for_limit(car, drives[1], now).map_or(drives, |wait| [wait; 2]);
        let delay = Duration::from_millis(drive.as_millis() / BUSY_CAR_DELAY_DIVISOR);
        least > limit
            || drive >= DRIVE_MAX
            || drive > limit && estimates.told(car).is_some()
            || !car.is_free() && drive.saturating_add(delay) > limit
    }

    /// A fare as time. For a currency outside the table, the user's limit shows its value.
    fn fare_ms(&self, fare: Money) -> Option<u64> {
        let by_limit =
            |limit: Money| usual_ms(self.length) * fare.amount.minor() / limit.amount.minor().max(1);
        fare_as_time(self.shared.context.config().hour_value, fare)
            .or_else(|| self.order.max_fare.map(by_limit))
    }
}

/// P34.5: the empty drive from a drop-off counts twice. Riders who took far cars early would leave the town fewer cars.
fn busy_car_penalty(car: &BookedDriver, wait: Duration, now: Timestamp) -> Duration {
    let empty_drive = |free_at| wait.saturating_sub(Duration::between(now, free_at));
    car.free_at().map_or(Duration::ZERO, |at| empty_drive(at).max(BUSY_CAR_PENALTY_MIN))
}

/// How many of the nearest cars a rider compares. Those of a coarse cell all seem to stand in its middle, so they
/// would hide cars that are surely near.
fn view_size(offers: &Offers, now: Timestamp, ride_request: &RideOrder) -> usize {
    if offers.book().live_count(Role::Driver, now) <= VIEW_MAX {
        return VIEW_MAX;
    }
    let nearest = offers.book().nearest_drivers(*ride_request.from.expose(), now).take(COARSE_VIEW_MAX);
    let is_fine = |car: &BookedDriver| car.cell().resolution() > START_RESOLUTION;
    nearest.positions(|(car, _)| is_fine(car)).take(FINE_CARS_MIN).last().map_or(0, |last| last + 1)
}
