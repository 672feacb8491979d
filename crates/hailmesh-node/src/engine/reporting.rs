//! Passes the marketplace's updates on to the log, the metrics and all who listen.

use std::sync::Arc;

use hailmesh_market::{RideId, RideView, Update};
use hailmesh_types::Timestamp;
use hailmesh_wire::RideState;

use super::Engine;
use crate::events::{NodeEvent, Watcher};

impl Engine {
    pub(super) fn notify(&mut self, update: Update) {
        let now = self.clock.now();
        let view = update.ride().and_then(|ride| self.market.ride(ride, now));
        match &update {
            Update::Ride { ride, role, state, reason } => {
                let reason = reason.as_ref().map_or_default(ToString::to_string);
                tracing::info!(%ride, role = role.name(), %state, reason, "ride");
                let firm = view.as_ref().filter(|_| *state == RideState::Firm);
                self.metrics.ride(*role, *state, firm.and_then(|view| view.settle_ms));
            }
            Update::Asked { ride, .. } => tracing::info!(%ride, "a rider requests a ride: accept or decline"),
            Update::FareDisputed { ride, .. } => tracing::info!(%ride, "the final fare needs consent"),
            Update::OfferPublished { role, seq } => {
                tracing::debug!(role = role.name(), seq, "offer published")
            }
            // A fleet's cars would fill its log with these.
            Update::OfferWithdrawn { .. } | Update::KeyReplaced { .. } if self.link.car.is_some() => {}
            Update::OfferWithdrawn { role } => tracing::info!(role = role.name(), "offer withdrawn"),
            Update::Evidence { accused, kind } => tracing::warn!(?accused, kind, "evidence of fraud"),
            Update::Cloned { .. } => {
                let hint = "stop every other copy of this home, then restart this node: it replaces its key";
                self.problem("this home was copied or rolled back: its key signs nothing any more", hint);
            }
            Update::KeyReplaced { key } => tracing::info!(?key, "new shift key"),
            Update::Seen { ride } => tracing::trace!(%ride, "the other side has told something new"),
            Update::BoardingRefused { ride, .. } => tracing::warn!(%ride, "boarding was refused"),
            notice => notice.message().into_iter().for_each(|message| tracing::info!("{}", message.text)),
        }
        self.key_replaced |= matches!(update, Update::KeyReplaced { .. });
        if let Update::Ride { ride, .. } = update {
            self.note_change(ride);
        }
        self.report(now, NodeEvent::Market(update), view);
    }

    /// Tells all who listen of an event, with the ride that it is about.
    pub(super) fn report(&self, at: Timestamp, event: NodeEvent, ride: Option<RideView>) {
        self.link.city().into_iter().for_each(|city| city.observe_event(&event, ride.as_ref()));
        let pickup = ride.as_ref().and_then(|view| view.details.pickup_cell);
        self.log.push_of(at, event, ride);
        if let Some((watcher, update)) = self.watcher.as_ref().and_then(|it| Some((it, self.log.last()?))) {
            watcher.on_event(update, pickup);
        }
    }

    pub(super) fn note_change(&mut self, ride: RideId) {
        self.watcher.iter().for_each(|watcher| watcher.on_change(ride));
        if self.link.car.is_some() {
            self.eviction.used.insert(ride);
        } else {
            self.log.changed_rides.add(ride);
        }
    }

    pub(super) fn watch(&mut self, watcher: Arc<dyn Watcher>) {
        self.log.all().into_iter().for_each(|update| watcher.on_event(update, None));
        self.market.ride_index().for_each(|(ride, ..)| watcher.on_loaded(ride));
        self.watcher = Some(watcher);
    }
}
