//! Why a search has no car to ask, and which car its user could have for more money, for more time or by the taximeter.

use hailmesh_types::{Duration, Money};

use super::choice::{Evaluation, Survey};
use super::conduct::Cause;
use super::search::{Declined, Search};
use crate::book::BookedDriver;
use crate::codes::WaitsFor;
use crate::matching::{DRIVE_MAX, Exclusion, Explain, fare_as_time};

/// Maximum number of cars, the nearest, among which one is offered to the user.
const ALTERNATIVES_MAX: usize = 16;
/// Cars that have offered rides within this time count as busy, and not as unknown.
const BUSY_CARS_TTL: Duration = Duration::from_mins(30);

/// A car that fits the ride, and is not asked.
struct Alternative {
    fare: Money,
    fare_ms: u64,
    drive: Duration,
    is_too_far: bool,
    /// Whether the car has a taximeter, which the order does not allow.
    needs_consent: bool,
}

impl Alternative {
    fn cost_ms(&self) -> u64 {
        self.fare_ms.saturating_add(self.drive.as_millis().into())
    }
}

impl Evaluation<'_> {
    /// What a search waits for that has no car to ask. A car that the user could have for more money also comes before
    /// those that are busy, silent or of poor standing.
    pub(super) fn shortage(&self, search: &Search, survey: &Survey) -> Option<WaitsFor> {
        let Survey { ranked, explain, .. } = survey;
        let is_doubtful = |car: &BookedDriver| self.experience.standings.is_doubtful(self.now, car.key());
        let has_choice = survey.cars().any(|car| car.is_free() && !is_doubtful(car))
            || search.asks.values().any(|asked| !asked.is_silent(self.now) && !is_doubtful(&asked.offer));
        if has_choice || !ranked.is_empty() && explain.passed_over.is_none() {
            return None;
        }
        let is_unranked = |car: &BookedDriver| {
            ranked.is_empty()
                || car.is_free() && !is_doubtful(car) && survey.cars().all(|known| known.key() != car.key())
        };
        let nearest =
            self.shared.offers.book().nearest_drivers(self.order.from.0, self.now).take(ALTERNATIVES_MAX);
        let fitting =
            nearest.filter(|(car, _)| is_unranked(car)).filter_map(|(car, _)| self.alternative(search, car));
        let (by_taximeter, allowed): (Vec<_>, Vec<_>) = fitting.partition(|car| car.needs_consent);
        let (far, near): (Vec<_>, Vec<_>) = allowed.into_iter().partition(|car| car.is_too_far);
        let dear = near.iter().filter(|_| explain.passed_over.is_some());
        if let Some(car) = dear.min_by_key(|car| car.cost_ms()) {
            return Some(WaitsFor::CarTooDear { sum: car.fare, time_ms: WaitsFor::rounded(car.drive) });
        }
        ranked.is_empty().then(|| {
            match by_taximeter.iter().filter(|car| !car.is_too_far).min_by_key(|car| car.cost_ms()) {
                Some(car) => WaitsFor::TaximeterCar { sum: car.fare, time_ms: WaitsFor::rounded(car.drive) },
                None => self.lack_of_cars(search, explain, &far),
            }
        })
    }

    /// Why no car is left at any price.
    fn lack_of_cars(&self, search: &Search, explain: &Explain, far: &[Alternative]) -> WaitsFor {
        if let Some(answer) = self.last_answers(search) {
            answer
        } else if let Some(car) = far.iter().min_by_key(|car| car.drive) {
            WaitsFor::CarTooFar { sum: car.fare, time_ms: WaitsFor::rounded(car.drive) }
        } else if explain.excluded.keys().any(|why| !matches!(why, Exclusion::Busy | Exclusion::TooFar)) {
            WaitsFor::NoFittingCar
        } else if self.shared.peers.count() == 0 {
            WaitsFor::NoConnection
        } else if explain.last_offer.is_some_and(|at| self.now < at + BUSY_CARS_TTL) {
            WaitsFor::CarsBusy
        } else {
            WaitsFor::NoCarKnown
        }
    }

    /// What the cars have said that the search leaves alone for now.
    fn last_answers(&self, search: &Search) -> Option<WaitsFor> {
        Some(match search.conducts.backoffs(self.now).map(|backoff| backoff.cause).max()? {
            Cause::Busy => WaitsFor::CarsBusy,
            Cause::Silence if search.declined == Declined::None => WaitsFor::NoCarAnswers,
            Cause::Silence | Cause::Refusal => WaitsFor::DriversDeclined,
        })
    }

    fn alternative(&self, search: &Search, car: &BookedDriver) -> Option<Alternative> {
        let (dist_m, ride_time) = self.trip;
        let request = &self.order;
        let offer = car.offer.body();
        let terms = offer.live.as_ref().filter(|terms| {
            terms.class == request.class
                && terms.seats >= request.party
                && terms.features.contains(request.features)
        })?;
        let needs_consent = self.order.rules_out_taximeter_of(offer);
        let hailed = self.shared.coop.hailed_by(self.order);
        let is_open = (hailed.is_none() || needs_consent && car.identity() == hailed.as_ref())
            && !search.leaves_alone(car, self.now)
            && car.level >= self.level_min()
            && self.barred(car).is_none();
        let drives = is_open.then(|| search.drives.of(self.shared, car))?;
        let drive = Some(search.drives.promised(car, self.now).unwrap_or(drives[1]))
            .filter(|drive| *drive < DRIVE_MAX)?;
        let total = terms.tariff.fare(dist_m, ride_time, Duration::ZERO).ok()?.total;
        let fare = Money { amount: offer.ext.cash_step().round(total), currency: terms.tariff.currency };
        let fare_ms = fare_as_time(self.shared.context.config().hour_value, fare)?;
        let is_too_far = self.is_too_far(car, drives, &search.drives);
        Some(Alternative { fare, fare_ms, drive, is_too_far, needs_consent })
    }
}
