//! What an order may cost (P14.7). One rule holds for its first car and for each that replaces a failed one: the user's
//! limit if there is one, and otherwise the node's own, which follows from the tariffs that were usual.
//!
//! Without a limit, a replacement that is dearer than the agreed car needs the user's consent. An order has that in
//! advance for the case that its car cancels or is lost.

use hailmesh_types::{Class, Duration, Money, Tariff, Timestamp};
use itertools::Itertools as _;

use super::{Evaluation, Ranked};
use crate::matching::{GoingRate, fare_as_time};
use crate::ride::Agreement;
use crate::rider::leaving::ReplaceableCar;
use crate::rider::search::Search;

/// How long a rider remembers what cars asked.
const TARIFF_TTL: Duration = Duration::from_hours(1);
/// Maximum number of evaluations whose tariffs are remembered. The oldest ones stay, so false cars cannot displace them.
const SAMPLES_MAX: usize = 4;
/// Legal tariffs change at full and half hours, of which a rider outside a co-op knows nothing.
const PERIOD_STEP_MS: u64 = 1_800_000;

/// The tariffs of the cars that a rider has seen at one evaluation, each with its number of cars. All are kept, because the
/// median for one trip need not be that for another.
pub(in crate::rider) struct TariffSample {
    tariffs: Vec<(usize, Tariff)>,
    class: Class,
    at: Timestamp,
}

/// The cheapest samples of the last hour. A driver that raises its price after the user has seen it, or that has booked
/// the other cars away, is compared with these.
#[derive(Default)]
pub(in crate::rider) struct UsualTariffs(Vec<TariffSample>);

impl UsualTariffs {
    pub(in crate::rider) fn note(&mut self, sample: Option<TariffSample>) {
        let Some(sample) = sample else { return };
        self.0.retain(|known| sample.at < known.at + TARIFF_TTL);
        self.0.truncate(SAMPLES_MAX - 1);
        self.0.push(sample);
    }
}

/// Whether a period with higher prices may have begun between two times.
pub(super) const fn may_have_risen(since: Timestamp, now: Timestamp) -> bool {
    since.as_millis() / PERIOD_STEP_MS < now.as_millis() / PERIOD_STEP_MS
}

impl Evaluation<'_> {
    /// The lowest going rate for this trip by the tariffs that the rider remembers.
    pub(in crate::rider) fn known_rate(&self) -> Option<GoingRate> {
        let is_current =
            |sample: &&TariffSample| sample.class == self.order.class && self.now < sample.at + TARIFF_TTL;
        self.experience.tariffs.0.iter().filter(is_current).filter_map(|sample| self.rate_by(sample)).min()
    }

    fn rate_by(&self, sample: &TariffSample) -> Option<GoingRate> {
        let (dist_m, ride_time) = self.trip;
        let fares = sample.tariffs.iter().filter_map(|(count, tariff)| {
            let amount = tariff.fare(dist_m, ride_time, Duration::ZERO).ok()?.total;
            let fare_ms = fare_as_time(
                self.shared.context.config().hour_value,
                Money { amount, currency: tariff.currency },
            )?;
            Some(std::iter::repeat_n(fare_ms, *count))
        });
        let fares_ms = Some(fares.flatten().collect::<Vec<_>>()).filter(|fares_ms| !fares_ms.is_empty())?;
        let rate = GoingRate::of(fares_ms);
        Some(if may_have_risen(sample.at, self.now) { rate.raised() } else { rate })
    }

    /// The fixed tariffs of these cars, if they are cheaper for this trip than the `known` ones.
    pub(super) fn cheaper_sample(&self, cars: &[Ranked], known: Option<GoingRate>) -> Option<TariffSample> {
        let fixed = cars.iter().filter(|car| !car.has_taximeter());
        let tariffs = fixed.filter_map(|car| Some(car.booked.offer.body().live.as_ref()?.tariff));
        let sample = TariffSample {
            tariffs: tariffs.dedup_with_count().collect(),
            class: self.order.class,
            at: self.now,
        };
        let rate = self.rate_by(&sample)?;
        known.is_none_or(|known| rate < known).then_some(sample)
    }

    /// Whether the node's own limit rules this car out. Admission has applied the user's limit, and the bound on any fare.
    pub(super) fn is_above_own_limit(&self, car: &Ranked, usual: Option<GoingRate>) -> bool {
        // Under periods the band says what is usual, and the rate of a minute ago does not.
        let has_limit = self.order.max_fare.is_some() || self.shared.coop.has_periods(self.order.class);
        let is_allowed =
            self.search.zip(car.fare).is_some_and(|(search, fare)| is_within(fare, search.allowed_fare));
        !has_limit && !is_allowed && usual.is_some_and(|rate| rate.is_dear(car.fare_ms, self.length))
    }

    /// Whether this car costs more than the terms that the passenger knows of allow.
    pub(super) fn breaks_known_terms(&self, car: &Ranked) -> bool {
        let Some(search) = self.search else { return false };
        let desk = self.order.desk.as_ref().filter(|_| !self.is_priced_apart());
        let terms = car.booked.offer.body().live.as_ref();
        let has_lost_fixed_fare =
            !search.stage.is_agreed() && search.agreed.is_some_and(|known| !known.is_estimate);
        desk.zip(car.fare).is_some_and(|(desk, fare)| fare.amount > desk.fare_max)
            || terms.is_some_and(|terms| search.has_worse_fees(&terms.tariff))
            || has_lost_fixed_fare && !car.fare.is_some_and(|fare| search.has_consent_to(fare, true))
    }
}

impl Search {
    /// Takes the user's consent to a fare, in place of an earlier one.
    pub(in crate::rider) fn allow_fare(&mut self, fare: Money) {
        self.allowed_fare = Some(fare);
        self.order.max_fare =
            self.ordered_limit.map(|limit| if is_within(limit, Some(fare)) { fare } else { limit });
    }

    /// Whether the rider changes from its car to a sooner one with this fare.
    pub(in crate::rider) fn pays(&self, car: &ReplaceableCar, agreed: &Agreement, fare: Money) -> bool {
        let present = Money { amount: agreed.bound.fare, currency: agreed.bound.currency };
        is_within(fare, Some(present)) || car.is_failing() && self.has_consent_to(fare, car.is_lost)
    }

    /// Whether the user has consented to this fare for the replacement of a failing car, or of a lost one.
    fn has_consent_to(&self, fare: Money, is_car_lost: bool) -> bool {
        if let Some(limit) = self.order.max_fare {
            // A desk's own fare is its limit.
            return self.order.desk.is_some() || is_within(fare, Some(limit));
        }
        is_car_lost && self.order.takes_dearer_replacement
            || is_within(fare, self.allowed_fare)
            || is_within(fare, self.agreed.map(|known| known.fare))
    }
}

fn is_within(fare: Money, limit: Option<Money>) -> bool {
    limit.is_some_and(|limit| fare.currency == limit.currency && fare.amount <= limit.amount)
}
