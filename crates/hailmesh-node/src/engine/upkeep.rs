//! What the loop does beside the marketplace: its diagnostics, its metrics, and work that falls due.
//!
//! It follows each input within one tick. An idle node has none, unless some work has a time.

use hailmesh_rt::time::{Duration, Instant};

use super::{Engine, write_peers};
use crate::status::diagnostics;

pub(crate) struct Upkeep {
    /// The least time between two rounds.
    tick: Duration,
    done_at: Instant,
    pub(super) due_at: Option<Instant>,
    /// When the node next stores good peers.
    remember_at: Option<Instant>,
}

impl Upkeep {
    pub(crate) fn new(tick: Duration, remember_at: Option<Instant>) -> Self {
        let now = Instant::now();
        Self { tick, done_at: now, due_at: Some(now), remember_at }
    }

    /// An input has come. Returns whether a round is due now.
    pub(super) fn note_input(&mut self) -> bool {
        let soonest = self.done_at + self.tick;
        *self.due_at.insert(self.due_at.map_or(soonest, |at| at.min(soonest))) <= Instant::now()
    }
}

impl Engine {
    pub(super) async fn keep_up(&mut self) {
        let is_car = self.link.car.is_some();
        self.writer.note_activity();
        self.mail.iter().for_each(|mail| mail.expire(self.clock.now()));
        if !is_car && self.link.city().is_none() && hailmesh_rt::fd_limit::none_left() {
            self.on_lack_of_files();
        }
        let has_young_flaw = self.report_findings();
        self.note_coop_changes();
        self.update_uplink();
        #[cfg(test)]
        if self.journal.faults.network.swap(false, std::sync::atomic::Ordering::SeqCst) {
            self.link.shutdown().await;
        }
        if self.link.is_due(self.clock.now()) {
            self.on_network_ended().await;
        }
        self.remember_peers_when_due();
        let now = Instant::now();
        let is_unsettled = has_young_flaw || self.clock.lag_ms() != 0 || self.link.retry_at.is_some();
        let times = [
            is_unsettled.then(|| now + self.upkeep.tick),
            self.erase_when_due().map(|delay| now + delay.max(self.upkeep.tick)),
            self.upkeep.remember_at,
            self.evict_when_due().await,
            self.end_idle_service().await,
        ];
        (self.upkeep.done_at, self.upkeep.due_at) = (now, times.into_iter().flatten().min());
    }

    /// Reports new problems, and updates the metrics. Returns whether a flaw may yet last long enough to be one.
    fn report_findings(&mut self) -> bool {
        let now = self.clock.now();
        let flaw = self.market.own_flaw(now);
        self.flawed_since = flaw.map(|_| self.flawed_since.unwrap_or(now));
        let lasted_ms = self.flawed_since.map_or(0, |since| now.millis_since(since));
        let mut urgent = diagnostics::urgent(&self.seen, &self.skew, now);
        if flaw.is_some() {
            urgent.extend(diagnostics::urgent_flaw(flaw, &self.snapshot(), lasted_ms));
        }
        for found in &urgent {
            if !self.reported.contains(&found.name) {
                self.problem(&found.what, &found.hint);
            }
        }
        self.reported = urgent.iter().map(|found| found.name).collect();
        // The gauges of a fleet are those of its own node.
        if self.link.car.is_none() {
            let snapshot = self.snapshot();
            self.metrics.observe(&snapshot, self.halt.is_some(), self.clock.uptime());
            self.metrics.outside_peers(self.peers.len() - usize::from(self.is_desk_connected()));
        }
        flaw.is_some() && lasted_ms < diagnostics::CREDENTIAL_COMES_MS
    }

    /// Wakes the account when there is something to store, or to ask the co-op.
    fn note_coop_changes(&mut self) {
        let view = self.market.coop_view(self.clock.now());
        let news = (view.revocations, view.unknown_issuer, view.flaw);
        if self.coop_news != news {
            self.coop_news = news;
            self.log.coop_changed.notify_one();
        }
    }

    /// Stores good peers within this time. The fleet's node does so for its cars.
    pub(super) fn remember_within(&mut self, delay: Duration) {
        if self.link.car.is_none() {
            let latest = Instant::now() + delay;
            self.upkeep.remember_at = Some(self.upkeep.remember_at.map_or(latest, |at| at.min(latest)));
        }
    }

    fn remember_peers_when_due(&mut self) {
        if self.upkeep.remember_at.take_if(|at| *at <= Instant::now()).is_some() {
            hailmesh_rt::spawn(write_peers(self.journal.clone(), self.link.handle()));
        }
    }
}
