//! The events of all cars in one sequence, which lasts as long as the process.

use std::collections::VecDeque;

use hailmesh_node::market::Update;
use hailmesh_node::{EVENTS_KEPT, NodeEvent, NodeUpdate};
use hailmesh_types::{Cell, Private};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

/// Maximum number of events that are kept for a reader who falls behind.
const FLEET_EVENTS_KEPT: usize = 16_384;

/// An event of a car, with its id in the fleet's sequence.
#[derive(Debug, Clone)]
pub struct FleetEvent {
    /// The car's name.
    pub car: String,
    /// The event.
    pub update: NodeUpdate,
    /// The cell of the pickup, if the event is a request that still waits.
    pub pickup: Option<Private<Cell>>,
}

/// Events, the oldest first.
#[derive(Debug, Clone)]
pub struct FleetEventPage {
    /// The events.
    pub events: Vec<FleetEvent>,
    /// How many events before them are lost; zero for a reader of another run.
    pub missed: Option<u64>,
}

#[derive(Default)]
pub(super) struct FleetEvents {
    kept: Mutex<VecDeque<FleetEvent>>,
    grown: Notify,
}

impl FleetEvents {
    /// Adds an event of a car.
    pub(super) fn push(&self, car: &str, update: NodeUpdate, pickup: Option<Private<Cell>>) {
        let pickup = match update.event {
            // The connections and the offers of many cars would crowd out their requests.
            NodeEvent::PeerUp { .. }
            | NodeEvent::PeerDown { .. }
            | NodeEvent::Market(Update::OfferPublished { .. } | Update::OfferWithdrawn { .. }) => return,
            NodeEvent::Market(Update::Asked { .. }) => pickup,
            _ => None,
        };
        let mut kept = self.kept();
        let id = kept.back().map_or(0, |last| last.update.id) + 1;
        if kept.len() == FLEET_EVENTS_KEPT {
            kept.pop_front();
        }
        kept.push_back(FleetEvent { car: car.to_owned(), update: NodeUpdate { id, ..update }, pickup });
        self.grown.notify_waiters();
    }

    pub(super) fn page(&self, after: u64) -> FleetEventPage {
        let kept = self.kept();
        let is_of_other_run = after > kept.back().map_or(0, |last| last.update.id);
        let after = if is_of_other_run { 0 } else { after };
        let first = kept.partition_point(|event| event.update.id <= after);
        let events: Vec<_> = kept.range(first..).take(EVENTS_KEPT).cloned().collect();
        let missed = events.first().map_or(0, |first| first.update.id - after - 1);
        FleetEventPage { events, missed: (is_of_other_run || missed > 0).then_some(missed) }
    }

    /// Waits until [`Self::page`] has an event or a gap.
    pub(super) async fn wait(&self, after: u64) {
        loop {
            let grown = self.grown.notified();
            if self.kept().back().map_or(0, |last| last.update.id) != after {
                return;
            }
            grown.await;
        }
    }

    fn kept(&self) -> MutexGuard<'_, VecDeque<FleetEvent>> {
        self.kept.lock()
    }
}
