//! Fares by a taximeter (P9.15). The agreed fare is then an estimate, and the bill holds the sum that the driver has read.

use hailmesh_types::{Amount, CashStep, FareError};

use crate::{Complete, DriverOffer, Extensions, FareItem, FinalFare, ItemCode, Request};

/// In a DRIVER_OFFER: the car charges by its taximeter. In a REQUEST: a [`TaximeterConsent`].
const TAXIMETER: u16 = 0x0061;

/// A rider's consent to a fare by the taximeter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TaximeterConsent {
    /// The rider's user signs the sum.
    SignedByUser = 1,
    /// The REQUEST's `max_fare` is the user's own limit, within which the node signs.
    SignedWithinLimit = 2,
}

impl Extensions {
    /// Adds the mark of a car with a taximeter to the extensions of an offer, which must all have lower ids.
    #[must_use]
    pub fn with_taximeter(self, has_taximeter: bool) -> Self {
        self.and(TAXIMETER, has_taximeter.then(|| vec![1]))
    }

    /// Adds a consent to the extensions of a REQUEST, which must all have lower ids.
    #[must_use]
    pub fn with_taximeter_consent(self, consent: Option<TaximeterConsent>) -> Self {
        self.and(TAXIMETER, consent.map(|consent| vec![consent as u8]))
    }
}

impl DriverOffer {
    /// Whether the car charges by its taximeter, so that its tariff gives only an estimate.
    #[must_use]
    pub fn has_taximeter(&self) -> bool {
        self.ext.get(TAXIMETER).is_some()
    }
}

impl Request {
    /// The rider's consent to a fare by the taximeter.
    #[must_use]
    pub fn taximeter_consent(&self) -> Option<TaximeterConsent> {
        self.ext.get(TAXIMETER).map(|value| match value {
            [2] => TaximeterConsent::SignedWithinLimit,
            _ => TaximeterConsent::SignedByUser,
        })
    }

    /// Whether the ride of this REQUEST, which names that offer, goes by the taximeter.
    #[must_use]
    pub fn is_by_taximeter(&self, offer: &DriverOffer) -> bool {
        offer.has_taximeter() && self.taximeter_consent().is_some()
    }
}

impl Complete {
    /// The taximeter's sum in the bill of such a ride: all items but the extra and the discount.
    #[must_use]
    pub fn taximeter_sum(&self) -> Amount {
        let items =
            self.items.iter().filter(|item| !matches!(item.code, ItemCode::Extra | ItemCode::Discount));
        items.fold(Amount::ZERO, |sum, item| sum.checked_add(item.amount).unwrap_or(Amount::MAX))
    }
}

impl FinalFare {
    /// The bill for a taximeter's sum and an extra, rounded to the cash step.
    ///
    /// # Errors
    /// When the total is above the greatest amount.
    pub fn of_taximeter(sum: Amount, extra: Amount, step: CashStep) -> Result<Self, FareError> {
        let total = crate::fare::sum(&[sum, extra])?;
        let mut items = vec![FareItem { code: ItemCode::Base, amount: sum }];
        items.extend((extra > Amount::ZERO).then_some(FareItem { code: ItemCode::Extra, amount: extra }));
        Ok(Self { items, total, amended: true }.rounded(step))
    }
}
