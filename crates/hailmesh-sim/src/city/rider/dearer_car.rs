//! A rider whose search outlasts a rise of the tariff. Its node takes no such car unasked, so the app offers one.

use hailmesh_market::codes::WaitsFor;
use hailmesh_market::{Action, RideId};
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
    pub(super) fn dearer_fare(&self, shared: &Shared, at_ms: u64) -> Option<Money> {
        let Person::Rider(person) = &self.person else { return None };
        let WaitsFor::CarTooDear { sum, .. } = self.waits_for()? else { return None };
        let tariff_at =
            |ms: u64| shared.operations.tariff_at(&shared.options.tariff, ms.saturating_sub(WARM_UP_MS));
        let mut minutes =
            (person.outcome.requested_ms.saturating_sub(OFFER_AGE_MAX_MS)..at_ms).step_by(60_000);
        let has_no_limit = shared.options.fare_limit.is_none() && person.raised_limit.is_none();
        (has_no_limit && minutes.any(|ms| tariff_at(ms) != tariff_at(at_ms))).then_some(*sum)
    }

    /// The rider begins to read such an offer.
    pub(in crate::city) fn notice_dearer_car(&mut self, shared: &Shared, at_ms: u64) {
        if self.dearer_fare(shared, at_ms).is_some() {
            let person = self.rider();
            person.next_ms = Some(person.next_ms.unwrap_or(u64::MAX).min(at_ms + READING_MS));
        }
    }

    /// As the app does, the rider replaces the order by one with that fare as its limit. Beside a car, it only consents.
    pub(super) fn take_dearer_car(&mut self, shared: &Shared, at_ms: u64, ride: RideId, fare: Money) {
        self.rider().next_ms = Some(self.next_watch_ms(shared, at_ms));
        let action = if self.ride(at_ms, ride).is_some_and(|view| view.state == RideState::Requested) {
            self.rider().raised_limit = Some(fare);
            Action::Cancel(ride)
        } else {
            Action::AllowFare(ride, fare)
        };
        self.execute(shared, at_ms, action);
    }
}
