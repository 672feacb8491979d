//! A quote together with all that a user must know of its car.

use hailmesh_types::{Duration, Timestamp};

use super::Marketplace;
use crate::order::RideOrder;
use crate::ride::fare::Fare;
use crate::view::Quote;

/// A car's quote, and what its figures mean.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct QuotedCar {
    /// The quote.
    pub quote: Quote,
    /// The quote's fare with its meaning.
    pub fare: Fare,
    /// When the car drops off its passenger; none for a free car.
    pub drop_off_at: Option<Timestamp>,
    /// The shortest and the longest likely drive to the pickup, for a car with a coarse cell and no answered probe.
    pub drive_range: Option<[Duration; 2]>,
}

impl Marketplace {
    /// Describes a quote that this marketplace has given for an order since its last input.
    #[must_use]
    pub fn quoted_car(&self, now: Timestamp, quote: Quote, order: &RideOrder) -> QuotedCar {
        let car = self.shared.offers.book().driver(&quote.driver);
        let has_taximeter = car.is_some_and(|car| car.offer.body().has_taximeter());
        let prices = self.shared.coop.prices(order.request.class);
        let period = prices.and_then(|prices| prices.periods.period_of(&quote.tariff, &prices.usual, now));
        let period = period.map(|period| period.name().to_owned());
        QuotedCar {
            fare: Fare::asked(quote.fare, has_taximeter, order.request.to.is_some(), period),
            drop_off_at: car.and_then(|car| car.free_at()),
            drive_range: self.drive_ranges(&[quote.driver], &order.request).pop().flatten(),
            quote,
        }
    }
}
