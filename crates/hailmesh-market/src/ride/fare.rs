//! A sum together with what it means, so that no screen can print an estimate as a price.

use hailmesh_types::{Amount, Money};
use hailmesh_wire::RideState;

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

/// What the sum of a [`Fare`] means.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum FareBasis {
    /// A fixed price. After the end, it is the fare or fee that the rider has signed.
    Agreed,
    /// The most that a ride by the nodes' meter costs, without waiting.
    Limit,
    /// An estimate, which binds neither side: the taximeter decides.
    Estimate,
    /// A sum that only the driver has signed.
    Claim,
    /// A sum that both sides have signed in place of an earlier ending (P35).
    Correction,
}

impl FareBasis {
    /// All bases.
    pub const ALL: &[Self] = &[Self::Agreed, Self::Limit, Self::Estimate, Self::Claim, Self::Correction];

    /// The basis's word in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Agreed => "agreed",
            Self::Limit => "limit",
            Self::Estimate => "estimate",
            Self::Claim => "claim",
            Self::Correction => "correction",
        }
    }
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
        let (sum, basis) = match self.final_sum() {
            Some((sum, basis)) => (Some(self.money(sum)), basis),
            None if self.is_by_taximeter() => (self.estimate(), FareBasis::Estimate),
            None if self.is_metered() => (Some(self.money(self.fare())), FareBasis::Limit),
            None => (Some(self.money(self.fare())), FareBasis::Agreed),
        };
        Fare { sum, basis, period: None }
    }

    /// None while the ride is open, and for a completed one whose sum neither side has stated.
    fn final_sum(&self) -> Option<(Amount, FareBasis)> {
        self.ended?;
        if let Some(claim) = self.open_claim() {
            return Some((
                claim,
                if self.claims_estimate() { FareBasis::Estimate } else { FareBasis::Claim },
            ));
        }
        if self.lacks_sum() {
            return None;
        }
        let signed = self.signed_cost();
        let basis = match signed {
            Some(_) if self.corrected_ending().is_some() => FareBasis::Correction,
            None if self.state() == RideState::Completed => FareBasis::Claim,
            _ => FareBasis::Agreed,
        };
        Some((signed.unwrap_or_default(), basis))
    }

    /// Whether the claim is only the estimate of a ride by the taximeter, as drivers of 0.1.7 state it without a bill.
    pub(super) fn claims_estimate(&self) -> bool {
        self.is_by_taximeter()
            && self.state() == RideState::Completed
            && !self.was_billed()
            && self.claimed_proposal().is_none()
    }
}
