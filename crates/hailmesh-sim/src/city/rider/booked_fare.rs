//! A booking has the prices of its pickup time, as at a desk (P31.8). The nodes of a simulated firm have no desk, and
//! sign the prices of the call. So the rider's limit and its fare are converted.

use hailmesh_types::{Amount, Money, Tariff};

use crate::city::prices::route_fare;
use crate::city::shared::Shared;
use crate::start_time::WARM_UP_MS;

impl Shared {
    /// What the route of a booking costs by a tariff, and by that tariff with the prices of its pickup. None for a street
    /// ride, and without periods.
    fn booking_fares(&self, request: u32, tariff: &Tariff) -> Option<[u64; 2]> {
        self.periods.as_ref().filter(|_| self.operations.notice_ms(request) > 0)?;
        let due = self.operations.tariff_at(&self.options.tariff, self.request(request).t_ms);
        let due = Tariff { surge: tariff.surge, ..due };
        let fare = |tariff| Some(route_fare(tariff, &self.scenario, request)?.minor());
        Some([fare(tariff)?, fare(&due)?])
    }

    /// What a rider pays for a fare that was signed by a tariff.
    pub(super) fn due_fare(&self, request: u32, tariff: Option<&Tariff>, signed: Amount) -> Amount {
        let fares = tariff.and_then(|tariff| self.booking_fares(request, tariff));
        let due = fares.map(|[by_call, by_pickup]| (signed.minor() + by_pickup).saturating_sub(by_call));
        due.and_then(|minor| Amount::from_minor(minor).ok()).unwrap_or(signed)
    }

    /// A rider's limit in the prices of the offers at a time.
    pub(super) fn limit_at(&self, request: u32, limit: Money, at_ms: u64) -> Money {
        let offered = self.operations.tariff_at(&self.options.tariff, at_ms.saturating_sub(WARM_UP_MS));
        let fares = self.booking_fares(request, &offered);
        let minor = fares
            .map(|[by_call, by_pickup]| (limit.amount.minor() + by_call).saturating_sub(by_pickup).max(1));
        Money {
            amount: minor.and_then(|minor| Amount::from_minor(minor).ok()).unwrap_or(limit.amount),
            ..limit
        }
    }
}
