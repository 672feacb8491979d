//! A sum together with what it means, so that no screen can print an estimate as a price.

use hailmesh_types::Money;
use hailmesh_wire::FareBasis;

use super::Agreement;

/// What a ride costs, as far as that is known now.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Fare {
    /// The sum. A ride by the taximeter without a destination has none before its bill.
    pub sum: Option<Money>,
    /// What the sum means.
    pub basis: FareBasis,
    /// The name of the period whose prices the ride has, such as `night`, if this node knows it (P9.14).
    pub period: Option<String>,
}

impl Fare {
    /// The fare of an offer or of a waiting request.
    pub(crate) fn asked(
        sum: Money,
        is_by_taximeter: bool,
        has_destination: bool,
        period: Option<String>,
    ) -> Self {
        let (sum, basis) = match (is_by_taximeter, has_destination) {
            (true, _) => (has_destination.then_some(sum), FareBasis::Estimate),
            (false, true) => (Some(sum), FareBasis::Agreed),
            (false, false) => (Some(sum), FareBasis::Limit),
        };
        Self { sum, basis, period }
    }
}

impl Agreement {
    /// What the ride costs now. Only the marketplace knows the name of its period.
    pub(crate) fn fare_shown(&self) -> Fare {
        let (sum, basis) = match self.ended.and_then(|_| self.account().price()) {
            Some((sum, basis)) => (Some(sum), basis),
            None if self.is_by_taximeter() => (self.estimate(), FareBasis::Estimate),
            None if self.is_metered() => (Some(self.money(self.fare())), FareBasis::Limit),
            None => (Some(self.money(self.fare())), FareBasis::Agreed),
        };
        Fare { sum, basis, period: None }
    }
}
