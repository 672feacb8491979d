//! A rider's answer to a bill that its node has not signed, and the rider's part of the check *settled*.

use hailmesh_market::codes::Refusal;
use hailmesh_market::{Action, RideId};
use hailmesh_types::Amount;

use super::{LINGER_MS, Phase};
use crate::city::host::{Host, Person};
use crate::city::messages::OutgoingKind;
use crate::city::people::TrueSum;
use crate::city::shared::Shared;
use crate::draws::Draws;

/// How long a rider at its destination takes to answer a bill, milliseconds.
const READING_MS: u64 = 5_000;
const TOWN_READING_MS: (u32, u32) = (2_000, 90_000);
/// The share of a town's riders who walk off without an answer.
const WALKING_OFF_SHARE: f64 = 0.2;
/// A bill stands for at least this long (P9.4), milliseconds.
const BILL_TIME_MIN_MS: u64 = 100_000;

impl Host {
    /// The node asks its user about a bill.
    pub(in crate::city) fn note_bill(&mut self, total: Amount) {
        if let Person::Rider(person) = &mut self.person {
            person.shown_total = Some(total);
        }
    }

    /// The driver names the true sum to whoever sits in the car.
    pub(super) fn hear_true_sum(&mut self, truth: TrueSum) {
        let person = self.rider();
        let is_aboard = person.boarded == Some(truth.agreement)
            && matches!(person.mood, Phase::Riding | Phase::Paying { .. });
        if let Some(ride) = person.ride.filter(|_| is_aboard) {
            self.true_sums.insert(ride, truth);
        }
    }

    /// The user has read a sum, and answers for it.
    pub(in crate::city) fn note_answer(&mut self, truth: TrueSum) {
        if let Person::Rider(person) = &mut self.person {
            person.answered = Some((truth.agreement, Some(truth.total)));
        }
    }

    /// The rider has arrived, and begins to read the bill.
    pub(super) fn get_out(&mut self, shared: &Shared, at_ms: u64, billed_ms: u64) {
        let mut draws = Draws::of(shared.seed, 0xb111, self.id.into(), 0);
        let (reading_ms, answers) = match shared.options.everyday {
            Some(_) => (
                draws.log_uniform(TOWN_READING_MS.0, TOWN_READING_MS.1).into(),
                !draws.chance(WALKING_OFF_SHARE),
            ),
            None => (READING_MS, true),
        };
        let person = self.rider();
        person.mood = if answers { Phase::Paying { billed_ms } } else { Phase::Leaving };
        person.next_ms = Some(at_ms + reading_ms);
    }

    /// Agrees to the bill that the node has shown last, if it is that of the car which the rider has entered. If
    /// the driver sends none, the rider ends the ride.
    pub(super) fn answer_bill(&mut self, shared: &Shared, at_ms: u64, billed_ms: u64) -> Option<()> {
        let person = self.rider();
        person.mood = Phase::Leaving;
        person.next_ms = Some(at_ms + LINGER_MS - READING_MS);
        let (ride, shown_total, boarded) = (person.ride?, person.shown_total, person.boarded);
        let Some(total) = shown_total else {
            self.true_sums.get(&ride).filter(|truth| truth.is_unbilled)?;
            self.ride(at_ms, ride).filter(|view| view.agreement == boarded)?;
            return self.execute(shared, at_ms, Action::EndAlone(ride)).map(drop);
        };
        self.answer_drivers_word(shared, at_ms, ride);
        self.ride(at_ms, ride).filter(|view| !view.signed && view.agreement == boarded)?;
        let refusal = self.execute(shared, at_ms, Action::AcceptFare(ride, total))?.err()?;

        let is_whole = self.host_faults.as_ref().is_none_or(|faults| faults.lost.is_empty());
        let is_in_time = shared.calm_since_ms(at_ms) <= billed_ms && at_ms < billed_ms + BILL_TIME_MIN_MS;
        let is_acceptable = !matches!(refusal, Refusal::BillUnacceptable { .. });
        (shared.options.everyday.is_some() && is_whole && is_in_time && is_acceptable).then(|| {
            let what = format!("host {} cannot sign the bill that it was shown: {refusal}", self.id);
            self.say(at_ms, OutgoingKind::Violation("settled", what));
        })
    }

    fn is_by_taximeter(&self, at_ms: u64, ride: RideId) -> bool {
        self.ride(at_ms, ride).is_some_and(|view| view.details.is_by_taximeter)
    }

    /// Checks that a firm ride has no taximeter without the rider's consent (P9.15).
    pub(super) fn check_consent(&mut self, shared: &Shared, at_ms: u64, ride: RideId) {
        let is_unwanted = shared.options.everyday.is_some() && !shared.allows_taximeter(self.rider().request);
        if is_unwanted && self.is_by_taximeter(at_ms, ride) {
            let what = format!("host {} has a car with a taximeter, which it did not allow", self.id);
            self.say(at_ms, OutgoingKind::Violation("settled", what));
        }
    }

    /// Checks a completed ride of a rider who has set no limit: its node has asked before it signed a
    /// taximeter's sum.
    pub(super) fn check_signature(&mut self, shared: &Shared, at_ms: u64, ride: RideId) {
        let person = self.rider();
        let is_unasked =
            person.raised_limit.is_none() && person.shown_total.is_none() && person.answered.is_none();
        if shared.options.everyday.is_some()
            && is_unasked
            && self.is_by_taximeter(at_ms, ride)
            && self.ride(at_ms, ride).is_some_and(|view| view.signed)
        {
            let what = format!("host {} has signed a taximeter's sum without its user", self.id);
            self.say(at_ms, OutgoingKind::Violation("settled", what));
        }
    }
}
