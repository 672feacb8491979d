//! The part of a report that every run has.

use super::engine::Run;
use crate::adversary::Behaviour;
use crate::checker::AttackTally;
use crate::outcome::RunOutcome;

/// What came of a city in a test.
#[derive(Debug, Clone)]
pub struct Report {
    /// The seed of the run.
    pub seed: u64,
    /// Everything about the run.
    pub run: Run,
}

impl Report {
    /// The outcome of the run: rides, distances and traffic.
    #[must_use]
    pub const fn outcome(&self) -> &RunOutcome {
        &self.run.outcome
    }

    /// Requests that were picked up in time.
    #[must_use]
    pub fn served(&self) -> usize {
        self.outcome().rides.iter().filter(|ride| ride.picked_up_ms.is_some()).count()
    }

    /// The share of requests that were picked up in time; 1 when there was none.
    #[must_use]
    #[expect(clippy::cast_precision_loss, reason = "counts of rides")]
    pub fn served_share(&self) -> f64 {
        let all = self.outcome().rides.len();
        if all == 0 { 1.0 } else { self.served() as f64 / all as f64 }
    }

    /// Mean time from request to pickup, seconds; a lost request counts as the whole of
    /// its patience.
    #[must_use]
    #[expect(clippy::cast_precision_loss, reason = "counts of milliseconds")]
    pub fn mean_wait_s(&self) -> f64 {
        let outcome = self.outcome();
        let waits = outcome.rides.iter().map(|ride| ride.wait_ms().unwrap_or(outcome.patience_ms));
        waits.sum::<u64>() as f64 / 1_000.0 / outcome.rides.len().max(1) as f64
    }

    /// What became of an attack.
    #[must_use]
    pub fn tally(&self, behaviour: Behaviour) -> Option<&AttackTally> {
        self.run.tallies.iter().find(|tally| tally.behaviour == behaviour)
    }

    /// Share of the live offers around it that a node knew, 0 to 1.
    #[must_use]
    pub fn view_share(&self) -> f64 {
        self.outcome().traffic.map_or(1.0, |traffic| traffic.view_share)
    }

    /// What must hold in every city: no person is in two live agreements, both sides have signed
    /// every agreement, all tables stay in bounds, and every hold ends in time.
    ///
    /// # Panics
    /// When something did not hold.
    pub fn assert_sound(&self) {
        let first = self.run.violations.first();
        assert!(
            first.is_none(),
            "seed {}: {} violations, first {first:?}\n{self}",
            self.seed,
            self.run.violations.len()
        );
        let double = self.outcome().traffic.map_or(0, |traffic| traffic.double_bookings);
        assert_eq!(double, 0, "seed {}: double bookings\n{self}", self.seed);
    }
}

impl std::fmt::Display for Report {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let outcome = self.outcome();
        let traffic = outcome.traffic.unwrap_or_default();
        write!(
            f,
            "seed {}: {} of {} served ({:.2} %), mean wait {:.1} s, {} agreements, {} conflicts, \
             {} restarts, view {:.3}, {} events",
            self.seed,
            self.served(),
            outcome.rides.len(),
            100.0 * self.served_share(),
            self.mean_wait_s(),
            self.run.agreements,
            traffic.conflicts,
            traffic.restarts,
            traffic.view_share,
            outcome.events,
        )
    }
}
