//! Erases contact details: first from the store, beside the loop, then from the marketplace.

use hailmesh_market::codes::Notice;
use hailmesh_market::{RideId, RideView};
use hailmesh_rt::JoinSet;
use hailmesh_rt::time::Duration;
use hailmesh_store::{EndedRides, Error};
use hailmesh_types::Timestamp;
use tokio::sync::oneshot;

use super::Engine;
use crate::contacts::Retention;
use crate::error::NodeError;

/// How often the node looks for expired contact details; a shorter retention period takes
/// its place.
const ERASE_INTERVAL: Duration = Duration::from_hours(1);

pub(super) type Reply = oneshot::Sender<Result<usize, NodeError>>;

/// The store's answer, and the caller that waits for it; the retention period has no caller.
pub(super) type Erased = (Result<Vec<RideId>, Error>, Option<Reply>);

/// The erasures of a running node.
pub(crate) struct Erasing {
    retention: Retention,
    /// Until when no details expire.
    spared_until: Timestamp,
    /// When the node last looked for expired contact details. It is a time of the wall clock,
    /// which also runs while the machine sleeps.
    looked: Timestamp,
    pub(super) running: JoinSet<Erased>,
    /// Rides whose details the store has erased and the marketplace may still hold.
    stale: Vec<RideId>,
}

impl Erasing {
    pub(crate) fn new(retention: Retention, spared_until: Timestamp, now: Timestamp) -> Self {
        Self { retention, spared_until, looked: now, running: JoinSet::new(), stale: Vec::new() }
    }

    fn expired(&self, now: Timestamp) -> Option<EndedRides> {
        self.retention.expired(now).filter(|_| now >= self.spared_until)
    }
}

impl Engine {
    /// Erases the expired contact details before the node can show them. A failure does not
    /// stop the start, because an open ride may need the node.
    pub(super) async fn erase_at_start(&mut self) {
        if let Some(rides) = self.erasing.expired(self.clock.now()).filter(|_| self.link.car.is_none()) {
            let result = self.journal.store().erase_contacts(rides, &self.open_rides()).await;
            self.on_erased((result, None));
        }
    }

    /// Begins to erase the expired contact details, if it is time to look for them. Returns how soon to look again.
    pub(super) fn erase_when_due(&mut self) -> Option<Duration> {
        let Retention::Limited(period) = self.erasing.retention else { return None };
        let (now, interval) = (self.clock.now(), period.min(ERASE_INTERVAL));
        // The clock may also have been set back.
        let since = Duration::from_millis(now.as_millis().abs_diff(self.erasing.looked.as_millis()));
        if since < interval || self.halt.is_some() || !self.erasing.running.is_empty() {
            return Some(interval.saturating_sub(since));
        }
        self.erasing.looked = now;
        match self.erasing.expired(now) {
            Some(EndedRides::Before(time)) if self.link.car.is_some() => self.forget_contacts_before(time),
            Some(rides) => self.erase(rides, None),
            None => {}
        }
        Some(interval)
    }

    /// The fleet's node erases in the journal for all its cars.
    fn forget_contacts_before(&mut self, time: Timestamp) {
        let is_expired =
            |view: &RideView| view.state.is_over() && view.history.last().is_some_and(|end| end.at < time);
        let rides = self.market.rides(self.clock.now()).into_iter().filter(is_expired);
        self.market.forget_contacts(&Vec::from_iter(rides.map(|view| view.ride)));
    }

    pub(super) fn erase(&mut self, rides: EndedRides, reply: Option<Reply>) {
        let (store, open) = (self.journal.store().clone(), self.open_rides());
        self.erasing.running.spawn(async move { (store.erase_contacts(rides, &open).await, reply) });
    }

    /// A rider whose driver has left searches again: the ride is open, though the store sees
    /// only slots that have ended.
    fn open_rides(&self) -> Vec<RideId> {
        let rides = self.market.rides(self.clock.now());
        rides.iter().filter(|view| !view.state.is_over()).map(|view| view.ride).collect()
    }

    pub(super) fn on_erased(&mut self, (result, reply): Erased) {
        if let Ok(rides) = &result {
            self.erasing.stale.extend(rides);
            self.forget_erased();
        }
        match (result.map(|rides| rides.len()), reply) {
            // The caller may be gone: then the answer is dropped.
            (count, Some(reply)) => drop(reply.send(count.map_err(NodeError::of_store))),
            (Ok(0), None) => {}
            (Ok(count), None) => {
                let retention = self.erasing.retention.to_string();
                self.notify(Notice::ContactsErased { count, retention }.into());
            }
            (Err(error), None) => self.problem(
                &format!("expired contact details were not erased: {error}"),
                "check the disk space, or the database server; the node tries again within an hour",
            ),
        }
    }

    /// Takes the erased details out of the marketplace. A halted node waits for its new
    /// marketplace, whose records may have been read before the erasure.
    pub(super) fn forget_erased(&mut self) {
        if self.halt.is_none() {
            self.market.forget_contacts(&std::mem::take(&mut self.erasing.stale));
        }
    }
}
