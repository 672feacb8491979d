//! Cars that a node does not take unasked, so that the app offers one: a dearer car after a rise of the tariff, and one
//! with a taximeter after the loss of a fixed fare.

use hailmesh_market::Action;
use hailmesh_market::codes::WaitsFor;
use hailmesh_types::Money;
use hailmesh_wire::RideState;

use crate::city::host::{Host, Person};
use crate::city::shared::Shared;
use crate::start_time::WARM_UP_MS;

/// How long a rider reads the offer of a dearer car, milliseconds.
const READING_MS: u64 = 5_000;
/// The offers that a rider sees at its order may be this old, milliseconds.
const OFFER_AGE_MAX_MS: u64 = 120_000;

impl Host {
    /// The fare that the search names, if the tariff has changed since the first offers that a rider without a limit saw.
    fn dearer_fare(&self, shared: &Shared, at_ms: u64) -> Option<Money> {
        let Person::Rider(person) = &self.person else { return None };
        let WaitsFor::CarTooDear { sum, .. } = self.waits_for()? else { return None };
        let tariff_at =
            |ms: u64| shared.operations.tariff_at(&shared.options.tariff, ms.saturating_sub(WARM_UP_MS));
        let mut minutes =
            (person.outcome.requested_ms.saturating_sub(OFFER_AGE_MAX_MS)..at_ms).step_by(60_000);
        let has_no_limit = shared.options.fare_limit.is_none() && person.raised_limit.is_none();
        (has_no_limit && minutes.any(|ms| tariff_at(ms) != tariff_at(at_ms))).then_some(*sum)
    }

    /// Whether the search names a car with a taximeter, which this rider would take.
    fn is_offered_taximeter(&self, shared: &Shared) -> bool {
        let Person::Rider(person) = &self.person else { return false };
        matches!(self.waits_for(), Some(WaitsFor::TaximeterCar { .. }))
            && shared.allows_taximeter(person.request)
    }

    /// The rider begins to read such an offer.
    pub(in crate::city) fn notice_dearer_car(&mut self, shared: &Shared, at_ms: u64) {
        if self.dearer_fare(shared, at_ms).is_some() || self.is_offered_taximeter(shared) {
            self.rider().act_by(at_ms + READING_MS);
        }
    }

    /// As the app does, the rider replaces the order by one that allows that car. Beside a car, it only consents.
    pub(super) fn take_offered_car(&mut self, shared: &Shared, at_ms: u64) -> Option<()> {
        let ride = self.rider().ride?;
        if !self.is_offered_taximeter(shared) {
            let fare = self.dearer_fare(shared, at_ms)?;
            if self.ride(at_ms, ride).is_none_or(|view| view.state != RideState::Requested) {
                return self.execute(shared, at_ms, Action::AllowFare(ride, fare)).map(drop);
            }
            self.rider().raised_limit = Some(fare);
        }
        self.replace_order(shared, at_ms, ride);
        Some(())
    }
}
