//! The prices that a co-op allows at a time (P27.2), and the periods that a driver follows (P9.14).

use std::borrow::Cow;
use std::sync::Arc;

use hailmesh_types::{Amount, CashStep, Class, Duration, Period, Periods, SURGE_ONE, Tariff, Timestamp};
use hailmesh_wire::Request;

use super::{Coop, FareBand};
use crate::matching::desk_priced_at;
use crate::order::RideOrder;

/// How long after the end of a period its offers may still bind (P9.2), and how far a car's clock may be ahead.
const OFFER_LIFE_MAX: Duration = Duration::from_mins(3);
const CLOCK_LEAD_MAX: Duration = Duration::from_mins(1);

/// The prices of one class of a co-op.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClassPrices {
    /// The class.
    pub class: Class,
    /// The default tariff outside all periods.
    pub usual: Tariff,
    /// The lowest and the highest price of a member, percent of each default one.
    pub band_percent: [u16; 2],
    /// The periods, with their default prices.
    pub periods: Periods,
    /// Whether members charge by their taximeters, so that all these prices give only estimates (P9.15).
    pub has_taximeter: bool,
}

impl FareBand {
    /// The band between two percentages of a tariff's prices.
    #[must_use]
    pub fn around(class: Class, tariff: &Tariff, percent: [u16; 2]) -> Self {
        let [least, most] = percent.map(|percent| {
            let part = |price: u32| {
                u32::try_from((u64::from(price) * u64::from(percent) + 50) / 100).unwrap_or(u32::MAX)
            };
            let [base, per_km, per_min, minimum, _] = tariff.period_prices().map(part);
            Tariff {
                currency: tariff.currency,
                base,
                per_km,
                per_min,
                minimum,
                ..Tariff::usual_fees(base, per_min, minimum)
            }
        });
        Self { class, least, most }
    }

    /// The smallest band that holds both.
    fn widened(self, other: &Self) -> Self {
        let combine = |left: &Tariff, right: &Tariff, pick: fn(u32, u32) -> u32| Tariff {
            base: pick(left.base, right.base),
            per_km: pick(left.per_km, right.per_km),
            per_min: pick(left.per_min, right.per_min),
            minimum: pick(left.minimum, right.minimum),
            ..*left
        };
        Self {
            least: combine(&self.least, &other.least, u32::min),
            most: combine(&self.most, &other.most, u32::max),
            ..self
        }
    }
}

impl ClassPrices {
    /// The default price of a minute of waiting, unless it is that of a minute under way.
    #[must_use]
    pub fn stated_waiting(&self) -> Option<u32> {
        Some(self.usual.wait_per_min).filter(|price| *price != self.usual.per_min)
    }

    /// Sets that price, within its bound (P4.4).
    pub fn state_waiting(&mut self, wait_per_min: Option<u32>) {
        self.usual.wait_per_min = wait_per_min.unwrap_or(self.usual.per_min);
        self.usual.cap_fees();
    }

    /// The band of a period, or the usual one.
    #[must_use]
    pub fn band_of(&self, period: Option<&Period>) -> FareBand {
        let tariff = period.map_or(self.usual, |period| period.tariff(&self.usual));
        FareBand::around(self.class, &tariff, self.band_percent)
    }

    /// The band for rides that are priced at these times. It always holds the usual prices.
    #[must_use]
    pub fn band_at(&self, times: impl IntoIterator<Item = Timestamp>) -> FareBand {
        let periods = times.into_iter().filter_map(|at| self.periods.at(at));
        periods.fold(self.band_of(None), |band, period| band.widened(&self.band_of(Some(period))))
    }

    /// The periods of a member: each price changes in the same proportion as the default one.
    #[must_use]
    pub fn periods_for(&self, own: &Tariff) -> Periods {
        let is_in_band = self.band_of(None).allows(own);
        let scaled = |period: &Period| {
            let FareBand { least, most, .. } = self.band_of(Some(period));
            period.map_prices(|index, default| {
                let [own_price, usual, least, most] =
                    [own, &self.usual, &least, &most].map(|tariff| u64::from(tariff.period_prices()[index]));
                let price =
                    (own_price * u64::from(default) + usual / 2).checked_div(usual).unwrap_or(default.into());
                // Rounding must not take a member out of the band, whose first three prices include surge.
                let surge = u64::from(if index < 3 { own.surge } else { SURGE_ONE });
                let [least, most] = [(least * 1_000).div_ceil(surge), most * 1_000 / surge];
                let price = if is_in_band && index < 4 { price.max(least).min(most) } else { price };
                u32::try_from(price).unwrap_or(default)
            })
        };
        Periods {
            list: self.periods.list.iter().map(scaled).collect(),
            utc_offsets: self.periods.utc_offsets.clone(),
        }
    }

    /// The periods that a driver with this tariff follows: its own, or else those of its co-op.
    #[must_use]
    pub fn followed<'a>(
        coop: Option<&Self>,
        own: Option<&'a OwnPeriods>,
        tariff: &Tariff,
    ) -> Cow<'a, Periods> {
        match own.filter(|own| own.currency == tariff.currency && !own.periods.list.is_empty()) {
            Some(own) => Cow::Borrowed(&own.periods),
            None => Cow::Owned(
                coop.filter(|coop| coop.usual.currency == tariff.currency)
                    .map_or_default(|coop| coop.periods_for(tariff)),
            ),
        }
    }
}

/// The periods of a driver's own settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OwnPeriods {
    /// The currency of their prices. They do not change a tariff in another one.
    pub currency: hailmesh_types::Currency,
    /// The periods.
    pub periods: Periods,
}

impl Coop {
    /// Returns whether the prices have changed.
    pub(crate) fn set_prices(&mut self, prices: Vec<ClassPrices>) -> bool {
        std::mem::replace(&mut self.prices, prices) != self.prices
    }

    pub(crate) fn own_periods(&self) -> Option<Arc<OwnPeriods>> {
        self.own_periods.clone()
    }

    pub(crate) fn set_own_periods(&mut self, periods: Option<Arc<OwnPeriods>>) {
        self.own_periods = periods;
    }

    /// The periods that this node follows as a driver.
    pub(crate) fn periods_of(&self, class: Class, tariff: &Tariff) -> Cow<'_, Periods> {
        ClassPrices::followed(self.prices(class), self.own_periods.as_deref(), tariff)
    }

    pub(crate) fn prices(&self, class: Class) -> Option<&ClassPrices> {
        self.prices.iter().find(|prices| prices.class == class)
    }

    pub(crate) fn has_periods(&self, class: Class) -> bool {
        self.prices(class).is_some_and(|prices| !prices.periods.list.is_empty())
    }

    /// The band for the offers that may bind now, and for a ride that is priced at another time.
    pub(crate) fn band(
        &self,
        class: Class,
        now: Timestamp,
        priced_at: Option<Timestamp>,
    ) -> Option<FareBand> {
        let Some(prices) = self.prices(class) else {
            return self.rules.as_ref()?.bands.iter().find(|band| band.class == class).copied();
        };
        let since = now - OFFER_LIFE_MAX;
        let changes = prices.periods.changes(since, now + CLOCK_LEAD_MAX);
        Some(prices.band_at([since].into_iter().chain(changes).chain(priced_at)))
    }

    /// Whether this fare for the ride of a REQUEST is in the band, however it was agreed.
    pub(crate) fn allows_fare(&self, request: &Request, fare: Amount, now: Timestamp) -> bool {
        let by = |tariff: &Tariff| tariff.fare(request.dist, request.ride_time, Duration::ZERO).ok();
        // Each of two prices is rounded, and so is the surge.
        let slack = 6;
        self.band(request.class, now, desk_priced_at(request)).is_none_or(|band| {
            // A rider that names no step does not know that fares are rounded.
            let is_rounded = request.ext.cash_step() != CashStep::ONE;
            let step = if is_rounded { self.cash_step(band.least.currency) } else { CashStep::ONE };
            let lowest = |least: Amount| Amount::from_minor(least.minor().saturating_sub(slack));
            by(&band.least)
                .is_some_and(|least| lowest(least.total).is_ok_and(|least| fare >= step.round(least)))
                && by(&band.most).is_none_or(|most| fare.minor() <= most.total.minor() + slack)
        })
    }

    /// Whether the tariffs of present offers say nothing about the fare of a desk's order: a member has promised it,
    /// or it is priced in another period (P31.8).
    pub(crate) fn is_priced_apart(&self, order: &RideOrder, now: Timestamp) -> bool {
        let is_across = |(desk, prices): (&crate::order::DeskTerms, &ClassPrices)| {
            let offered = [now - OFFER_LIFE_MAX, now];
            offered.into_iter().any(|at| prices.periods.at(at) != prices.periods.at(desk.pickup_at))
        };
        order.is_promised() || order.desk.as_deref().zip(self.prices(order.class)).is_some_and(is_across)
    }
}
