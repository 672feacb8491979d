//! The proofs of work that uncredentialed keys owe (P16.6): ordered, and kept for their hour.

use hailmesh_types::{Duration, PublicKey, Timestamp};

use crate::input::WorkOrder;

/// How long a proof of work lasts, milliseconds.
const PERIOD_MS: u64 = 3_600_000;
/// Work of the next hour is ordered when an offer goes out so shortly before it: a refresh
/// comes sooner than that (P13.9).
const WORK_LEAD_TIME: Duration = Duration::from_mins(3);
/// Proofs remembered.
const KEPT_MAX: usize = 64;

/// Proofs that are done or being looked for.
#[derive(Default)]
pub(crate) struct ProofsOfWork(Vec<Work>);

struct Work {
    order: WorkOrder,
    done: Option<[u8; 8]>,
}

const fn period(at: Timestamp) -> u64 {
    at.as_millis() / PERIOD_MS
}

impl ProofsOfWork {
    fn find(&self, key: &PublicKey, cell: u64, at: Timestamp) -> Option<&Work> {
        self.0.iter().find(|Work { order, .. }| {
            order.signer == *key && order.cell == cell && period(order.issued) == period(at)
        })
    }

    /// The proof for a statement of that time.
    pub(crate) fn done(&self, key: &PublicKey, cell: u64, at: Timestamp) -> Option<[u8; 8]> {
        self.find(key, cell, at)?.done
    }
    /// Whether it is done or being looked for.
    pub(crate) fn is_ordered(&self, key: &PublicKey, cell: u64, at: Timestamp) -> bool {
        self.find(key, cell, at).is_some()
    }

    /// Remembers an order, and forgets those of past hours.
    pub(crate) fn add(&mut self, order: WorkOrder) {
        let oldest = period(order.issued).saturating_sub(1);
        self.0.retain(|work| period(work.order.issued) >= oldest);
        if self.0.len() >= KEPT_MAX {
            self.0.remove(0);
        }
        self.0.push(Work { order, done: None });
    }

    /// Takes a proof that was ordered. Says whether it is of use now.
    pub(crate) fn take(&mut self, order: &WorkOrder, pow: [u8; 8], now: Timestamp) -> bool {
        if let Some(work) = self.0.iter_mut().find(|work| work.order == *order) {
            work.done = Some(pow);
        }
        period(order.issued) <= period(now)
    }
}

/// The time for which the next hour's work is ordered now, if it is so near.
pub(crate) fn next_hour(now: Timestamp) -> Option<Timestamp> {
    Some(now + WORK_LEAD_TIME).filter(|ahead| period(*ahead) > period(now))
}
