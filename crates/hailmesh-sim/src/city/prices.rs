//! What rides cost, and what riders are willing to pay.

use std::ops::RangeInclusive;

use hailmesh_types::{Amount, Duration, Money, Tariff};

use crate::Scenario;
use crate::city::{Options, SettingsError};
use crate::draws::Draws;
use crate::scenario::Operations;

/// The most that a simulated rider pays.
#[derive(Debug, Clone, Copy, PartialEq)]
#[non_exhaustive]
pub enum FareLimit {
    /// One sum for every trip, in the currency of the tariff.
    Sum(Money),
    /// A multiple of the trip's fare without surge. Each rider draws one between these two, 0.1 to 100.
    Times(f64, f64),
}

impl From<Money> for FareLimit {
    fn from(sum: Money) -> Self {
        Self::Sum(sum)
    }
}

impl From<f64> for FareLimit {
    fn from(times: f64) -> Self {
        Self::Times(times, times)
    }
}

impl From<RangeInclusive<f64>> for FareLimit {
    fn from(times: RangeInclusive<f64>) -> Self {
        Self::Times(*times.start(), *times.end())
    }
}

impl Options {
    /// Checks the tariff and the riders' limit.
    ///
    /// # Errors
    /// The first value outside its bounds.
    pub fn check_prices(&self) -> Result<(), SettingsError> {
        let refuse = |what, value, expected| Err(SettingsError { what, value, expected });
        if let Err(error) = self.tariff.check() {
            return refuse("the tariff", format!("invalid ({error})"), "one that a node can offer");
        }
        match self.fare_limit {
            Some(FareLimit::Sum(sum))
                if sum.currency != self.tariff.currency || sum.amount == Amount::ZERO =>
            {
                refuse("the fare limit", sum.to_string(), "more than 0, in the currency of the tariff")
            }
            Some(FareLimit::Times(least, most)) if ![0.1, least, most, 100.0].is_sorted() => refuse(
                "the fare limit",
                format!("{least} to {most} times the fare"),
                "0.1 to 100, the smaller first",
            ),
            _ => Ok(()),
        }
    }

    /// The limit of a request's rider, the same at nodes and under dispatchers.
    pub(crate) fn limit_of(&self, scenario: &Scenario, seed: u64, request: u32) -> Option<Money> {
        match self.fare_limit? {
            FareLimit::Sum(sum) => Some(sum),
            FareLimit::Times(least, most) => {
                let times = least + (most - least) * Draws::of(seed, 0xfa2e, request.into(), 0).unit();
                let plain =
                    route_fare(&Tariff { surge: Tariff::default().surge, ..self.tariff }, scenario, request)?;
                let amount = Amount::from_minor((plain.minor() as f64 * times).round() as u64).ok()?;
                Some(Money { amount, currency: self.tariff.currency })
            }
        }
    }

    /// Whether a dispatcher's fare is above the rider's limit.
    pub(crate) fn is_too_dear(&self, firm: (&Scenario, &Operations), seed: u64, request: u32) -> bool {
        self.limit_of(firm.0, seed, request)
            .is_some_and(|limit| self.dispatched_fare(firm, request) > Some(limit.amount))
    }

    /// What a dispatcher charges for a request, by the tariff of its time.
    pub(crate) fn dispatched_fare(
        &self,
        (scenario, operations): (&Scenario, &Operations),
        request: u32,
    ) -> Option<Amount> {
        route_fare(
            &operations.tariff_at(&self.tariff, scenario.requests.get(request as usize)?.t_ms),
            scenario,
            request,
        )
    }
}

/// The fare of a request on the fastest route.
pub(crate) fn route_fare(tariff: &Tariff, scenario: &Scenario, request: u32) -> Option<Amount> {
    let trip = scenario.requests.get(request as usize)?;
    let drive = scenario.roads.drive_at(trip.from_junction, trip.to_junction, trip.t_ms);
    tariff.fare(drive.m, Duration::from_millis(drive.ms), Duration::ZERO).ok().map(|fare| fare.total)
}
