//! A car keeps its ended rides only in the journal, and reloads one when a frame, a letter or a call names it (P11.10).

use std::collections::BTreeSet;

use hailmesh_market::RideId;
use hailmesh_market::journal::RideName;
use hailmesh_rt::time::{Duration, Instant};
use hailmesh_store::orders::OrderWrite;

use super::pacer::{Pace, Pacer};
use crate::engine::Engine;
use crate::error::NodeError;

/// How often a car looks for rides to evict. One that has been used since the last look stays.
const EVICTION_INTERVAL: Duration = Duration::from_secs(10);
/// How often the frames of strangers may make one car read the journal.
const RELOAD_PACE: Pace = Pace { interval: Duration::from_secs(1), burst: 16 };

#[derive(Default)]
pub(crate) struct Eviction {
    /// The rides that have been changed or reloaded since the last look.
    pub(in crate::engine) used: BTreeSet<RideId>,
    look_at: Option<Instant>,
    reloads: Pacer,
}

impl Engine {
    /// Evicts the rides at rest, if that is due. Returns when to look again.
    pub(in crate::engine) async fn evict_when_due(&mut self) -> Option<Instant> {
        let now = Instant::now();
        if let Some(watcher) = self.watcher.as_ref().filter(|_| self.halt.is_none())
            && self.eviction.look_at.take_if(|at| *at <= now).is_some()
        {
            let mut spared = std::mem::take(&mut self.eviction.used);
            // A start looks only at the loaded rides for changes that the feed lacks.
            spared
                .extend(self.market.ride_index().map(|(ride, ..)| ride).filter(|ride| watcher.lacks(*ride)));
            let evicted = self.market.evict(self.clock.now(), &spared);
            if !evicted.is_empty() {
                self.queue
                    .push_orders(evicted.into_iter().map(|ride| OrderWrite::Evicted(ride, true)).collect());
                self.flush().await;
            }
        }
        let next = self.eviction.look_at.filter(|at| *at > now).unwrap_or(now + EVICTION_INTERVAL);
        self.eviction.look_at = self.market.has_evictable_rides().then_some(next);
        self.eviction.look_at
    }

    /// Reloads a ride, unless it is in memory, unknown, or too old to change.
    pub(in crate::engine) async fn reload(&mut self, name: RideName) -> Result<(), NodeError> {
        if self.halt.is_some() || self.market.knows_ride(name) {
            return Ok(());
        }
        let records = self.journal.store().named_ride(name).await.map_err(NodeError::of_store)?;
        let reloaded = self.market.reload(self.clock.now(), records);
        if let Some(ride) = reloaded.map_err(|error| NodeError::History(error.to_string()))? {
            self.eviction.used.insert(ride);
            self.queue.push_orders(vec![OrderWrite::Evicted(ride, false)]);
            self.drain().await;
        }
        Ok(())
    }

    /// Returns false if a ride may be missing. Its rider would take the answer "unknown" as final, so it gets none.
    pub(super) async fn reload_rides_of(&mut self, frame: &[u8]) -> bool {
        for name in self.market.absent_rides_of(frame) {
            if !self.eviction.reloads.take(RELOAD_PACE, Instant::now()) || self.reload(name).await.is_err() {
                return false;
            }
        }
        true
    }
}
