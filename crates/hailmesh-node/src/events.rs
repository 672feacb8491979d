//! The events of a node, numbered and kept for readers that reconnect.

use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};

use futures::{FutureExt, Stream, StreamExt};
use hailmesh_market::{RideId, RideView, Role, Update};
use hailmesh_types::{Cell, Private, Timestamp};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

use crate::changed_rides::ChangedRides;
use crate::status::Problem;

/// Events kept for readers that fall behind or come back.
pub const EVENTS_KEPT: usize = 1_024;
/// The same for a fleet's car. The fleet keeps the events of all.
pub(crate) const CAR_EVENTS_KEPT: usize = 32;
/// Offsets lie above the small numbers that a reader may send in place of an id.
const OFFSET_MIN: u64 = 1 << 32;

/// Something that happened on this node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NodeEvent {
    /// An event of the marketplace: rides, offers, evidence.
    Market(Update),
    /// A peer has connected.
    PeerUp {
        /// The number of connected peers.
        peers: usize,
    },
    /// The last connection to a peer has ended.
    PeerDown {
        /// The number of connected peers.
        peers: usize,
    },
    /// Something is wrong with this node, and what to do about it.
    Problem(Problem),
    /// This reader has missed events: it should query the state, then continue.
    Lagged {
        /// The number of missed events; 0 when the reader has an id that this process has not used yet.
        missed: u64,
    },
}

impl NodeEvent {
    /// The ride that the event is about, if any.
    #[must_use]
    pub const fn ride(&self) -> Option<RideId> {
        match self {
            Self::Market(update) => update.ride(),
            _ => None,
        }
    }

    /// Whether this ride may have changed: the event is about it, or is a gap.
    #[must_use]
    pub fn may_concern(&self, ride: RideId) -> bool {
        matches!(self, Self::Lagged { .. }) || self.ride() == Some(ride)
    }
}

/// An item of [`NodeHandle::updates`](crate::NodeHandle::updates): an event with its place in the sequence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeUpdate {
    /// The event's sequence number, which counts up by one from 1 at the start of the process. A gap has that of the last
    /// event that is lost.
    pub id: u64,
    /// When the event happened.
    pub at: Timestamp,
    /// What has happened.
    pub event: NodeEvent,
    /// The name of the event's ride that both sides use, once they know of each other.
    pub ride_name: Option<String>,
    /// The side whose user cancelled the event's ride, if it is cancelled.
    pub cancelled_by: Option<Role>,
}

/// Hears of all that happens on a node, in the node's own task. A fleet needs no task for each car that way.
pub trait Watcher: Send + Sync {
    /// An event, with the cell of the pickup if its ride is a request that waits.
    fn on_event(&self, update: NodeUpdate, pickup: Option<Private<Cell>>);
    /// A ride may have changed. The change is durable once [`NodeHandle::ride`](crate::NodeHandle::ride) shows it.
    fn on_change(&self, ride: RideId);
    /// A ride is in memory when the watcher begins. It may have changed just before a crash.
    fn on_loaded(&self, ride: RideId);
    /// Whether the watcher has yet to store a change of this ride.
    fn lacks(&self, ride: RideId) -> bool;
}

/// The sequence of events of one process.
#[derive(Debug)]
pub(crate) struct EventLog {
    kept: Mutex<VecDeque<NodeUpdate>>,
    kept_max: usize,
    is_closed: AtomicBool,
    /// Wakes readers in the order in which they began to wait, so that a simulation repeats. A `watch` does not.
    changed: Notify,
    pub(crate) offset: u64,
    pub(crate) changed_rides: ChangedRides,
    pub(crate) coop_changed: Notify,
}

impl EventLog {
    pub(crate) fn new(random: &[u8; 32], kept_max: usize) -> Arc<Self> {
        // With 52 bits, ids stay below 2^53 and so exact in JavaScript.
        let offset =
            OFFSET_MIN + (random.iter().fold(0_u64, |bits, byte| (bits << 8) | u64::from(*byte)) >> 12);
        Arc::new(Self {
            kept: Mutex::default(),
            kept_max,
            coop_changed: Notify::new(),
            is_closed: AtomicBool::new(false),
            changed: Notify::new(),
            changed_rides: ChangedRides::default(),
            offset,
        })
    }

    fn kept(&self) -> MutexGuard<'_, VecDeque<NodeUpdate>> {
        self.kept.lock()
    }

    pub(crate) fn push(&self, at: Timestamp, event: NodeEvent) {
        self.push_of(at, event, None);
    }

    /// Adds an event, with the ride that it is about.
    pub(crate) fn push_of(&self, at: Timestamp, event: NodeEvent, ride: Option<RideView>) {
        let mut kept = self.kept();
        let id = kept.back().map_or(0, |last| last.id) + 1;
        if kept.len() == self.kept_max {
            kept.pop_front();
        }
        let (ride_name, cancelled_by) = ride.map_or_default(|view| (view.name, view.cancelled_by));
        kept.push_back(NodeUpdate { id, at, event, ride_name, cancelled_by });
        drop(kept);
        self.changed.notify_waiters();
    }

    pub(crate) fn all(&self) -> Vec<NodeUpdate> {
        self.kept().iter().cloned().collect()
    }

    pub(crate) fn last(&self) -> Option<NodeUpdate> {
        self.kept().back().cloned()
    }

    pub(crate) fn last_id(&self) -> u64 {
        self.kept().back().map_or(0, |last| last.id)
    }

    /// Ends the streams, once they have been read.
    pub(crate) fn close(&self) {
        self.is_closed.store(true, Ordering::SeqCst);
        self.changed.notify_waiters();
    }

    /// Waits for the event with this id. Returns false if the log closes first.
    async fn reaches(self: Arc<Self>, id: u64) -> bool {
        loop {
            let changed = self.changed.notified();
            let is_closed = self.is_closed.load(Ordering::SeqCst);
            if self.last_id() >= id || is_closed {
                return !is_closed;
            }
            changed.await;
        }
    }

    /// Everything after `after`; without it only new events.
    pub(crate) fn stream(self: &Arc<Self>, after: Option<u64>) -> UpdateStream {
        let last = self.last_id();
        let next = after.map_or(last + 1, |after| after.saturating_add(1));
        let ahead = next > last + 1;
        UpdateStream {
            log: Arc::clone(self),
            next: if ahead { 1 } else { next },
            lagged: ahead.then_some(0),
            wait: None,
        }
    }
}

type Wait = Pin<Box<dyn Future<Output = bool> + Send>>;

/// Events in order, see [`NodeHandle::updates`](crate::NodeHandle::updates). Ends when the
/// node has ended and everything was read.
pub struct UpdateStream {
    log: Arc<EventLog>,
    next: u64,
    lagged: Option<u64>,
    wait: Option<Wait>,
}

impl std::fmt::Debug for UpdateStream {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("UpdateStream").field("next", &self.next).finish_non_exhaustive()
    }
}

impl UpdateStream {
    /// The next event; waits for it. None when the node has ended.
    pub async fn next(&mut self) -> Option<NodeUpdate> {
        StreamExt::next(self).await
    }

    fn take_next(&mut self) -> Option<NodeUpdate> {
        let kept = self.log.kept();
        let (first, at) = kept.front().map_or((1, Timestamp::MIN), |first| (first.id, first.at));
        let missed = match self.lagged.take() {
            Some(missed) => missed,
            None if self.next < first => first - std::mem::replace(&mut self.next, first),
            None => {
                let found = kept.get(usize::try_from(self.next - first).ok()?)?.clone();
                self.next += 1;
                return Some(found);
            }
        };
        let event = NodeEvent::Lagged { missed };
        Some(NodeUpdate { id: self.next - 1, at, event, ride_name: None, cancelled_by: None })
    }
}

impl Stream for UpdateStream {
    type Item = NodeUpdate;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<NodeUpdate>> {
        loop {
            if let Some(item) = self.take_next() {
                return Poll::Ready(Some(item));
            }
            let log = Arc::clone(&self.log);
            let next = self.next;
            let wait = self.wait.get_or_insert_with(|| Box::pin(log.reaches(next)));
            match wait.poll_unpin(context) {
                Poll::Pending => return Poll::Pending,
                Poll::Ready(arrived) => {
                    self.wait = None;
                    if !arrived {
                        return Poll::Ready(self.take_next());
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log_of(events: u64) -> Arc<EventLog> {
        let log = EventLog::new(&[0; 32], EVENTS_KEPT);
        for peers in 0..events {
            log.push(Timestamp::MIN, NodeEvent::PeerUp { peers: peers as usize });
        }
        log
    }

    async fn ids(stream: &mut UpdateStream, count: usize) -> Vec<u64> {
        let mut ids = Vec::new();
        while ids.len() < count {
            match stream.next().await {
                Some(NodeUpdate { event: NodeEvent::Lagged { missed }, .. }) => panic!("lost {missed}"),
                Some(next) => ids.push(next.id),
                None => break,
            }
        }
        ids
    }

    #[tokio::test]
    async fn ids_rise_by_one_and_the_past_can_be_read() {
        let log = log_of(5);
        let mut stream = log.stream(Some(2));
        let mut fresh = log.stream(None);
        log.push(Timestamp::MIN, NodeEvent::PeerDown { peers: 0 });
        log.close();
        assert_eq!(ids(&mut stream, 9).await, [3, 4, 5, 6]);
        assert_eq!(ids(&mut fresh, 9).await, [6]);
    }

    #[tokio::test]
    async fn a_slow_reader_is_told_what_it_lost() {
        let log = log_of(EVENTS_KEPT as u64 + 10);
        log.close();
        let mut stream = log.stream(Some(3));
        assert_eq!(stream.next().await.map(|next| next.event), Some(NodeEvent::Lagged { missed: 7 }));
        assert_eq!(ids(&mut stream, 2).await, [11, 12]);
    }

    #[tokio::test]
    async fn a_reader_of_an_earlier_run_begins_anew() {
        let log = log_of(2);
        log.close();
        let mut stream = log.stream(Some(900));
        assert_eq!(stream.next().await.map(|next| next.event), Some(NodeEvent::Lagged { missed: 0 }));
        assert_eq!(ids(&mut stream, 9).await, [1, 2]);
    }

    #[tokio::test]
    async fn waits_for_what_comes() {
        let log = log_of(0);
        let mut stream = log.stream(None);
        let reader = hailmesh_rt::spawn(async move { ids(&mut stream, 2).await });
        tokio::task::yield_now().await;
        log.push(Timestamp::MIN, NodeEvent::PeerUp { peers: 1 });
        log.push(Timestamp::MIN, NodeEvent::PeerDown { peers: 0 });
        assert_eq!(reader.await.unwrap(), [1, 2]);
    }
}
