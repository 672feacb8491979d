//! What a fleet asks of its cars.

use std::sync::Arc;

use hailmesh_market::RideId;
use hailmesh_market::handover::HandedRide;
use hailmesh_market::journal::RideName;
use hailmesh_wire::{Handover, HandoverCause};

use super::NodeHandle;
use crate::engine::fleet::ToCar;
use crate::engine::{CarStatus, Request};
use crate::error::NodeError;
use crate::events::Watcher;

#[doc(hidden)]
impl NodeHandle {
    /// Whether this node shares the journal and the network of a fleet.
    #[must_use]
    pub fn is_car(&self) -> bool {
        self.shared.is_car
    }

    /// Whether the node has ended.
    #[must_use]
    pub fn has_ended(&self) -> bool {
        *self.shared.closed.borrow()
    }

    /// How this driver is doing.
    pub async fn car_status(&self) -> Result<CarStatus, NodeError> {
        self.ask_engine(|engine| engine.car_status()).await
    }

    /// What another car has to know to take a ride of this one, or why none can.
    pub async fn ride_to_hand_over(
        &self,
        ride: RideId,
        cause: HandoverCause,
    ) -> Result<Result<HandedRide, &'static str>, NodeError> {
        self.ask_market(move |market, _| market.ride_to_hand_over(ride, cause)).await
    }

    /// How the car that gives a ride up names this one, or why this one cannot take it.
    pub async fn check_takeover(
        &self,
        ride: HandedRide,
    ) -> Result<Result<Handover, &'static str>, NodeError> {
        self.ask_market(move |market, now| market.check_takeover(now, &ride)).await
    }

    /// Logs a problem, and tells it as an event.
    pub async fn report_problem(&self, what: &'static str, hint: &'static str) -> Result<(), NodeError> {
        self.ask_engine(move |engine| engine.problem(what, hint)).await
    }

    /// Gives the node its one watcher, which first hears of the kept events and of all rides in memory.
    pub async fn watch(&self, watcher: Arc<dyn Watcher>) -> Result<(), NodeError> {
        self.send(Request::Watch(watcher)).await
    }

    /// Waits until the revocations, an unknown issuer or this driver's standing have changed.
    pub async fn coop_changed(&self) {
        self.shared.log.coop_changed.notified().await;
    }

    /// Has a car take up an evicted ride, so that it shows what can still be done.
    pub(super) async fn reload(&self, ride: RideId) -> Result<(), NodeError> {
        self.ask(|reply| Request::OfFleet(Box::new(ToCar::Reload(RideName::Id(ride), Some(reply))))).await?
    }
}
