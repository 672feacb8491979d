//! A driver, and its side of a ride.

use std::sync::Arc;

use hailmesh_coop::{Application, Vehicle};
use hailmesh_node::config::VehicleSettings;
use hailmesh_types::{GeoPoint, Private, Role};
use tokio::time::timeout;

use super::running::Running;
use super::{Builder, Error, Network, Receipt};
use crate::node::RideState::{Arrived, EnRoute, InProgress};
use crate::node::{Action, Completion, NodeError, NodeHandle, RideId, RideView, Update, UpdateStream};
use crate::rules::DriverRule;

/// A car's node. It offers rides and agrees to requests by itself, until it is stopped or its clones and jobs are
/// all dropped.
#[derive(Debug, Clone)]
pub struct Driver(Arc<Running>);

impl Builder<Driver> {
    /// Follows this rule from the first offer on. A home does not keep the rule, so give it at each start.
    pub fn rule(mut self, rule: impl DriverRule) -> Self {
        self.0.rules.driver = Some(Arc::new(rule));
        self
    }

    /// Starts the node, and goes online.
    pub async fn start(self, network: &Network) -> Result<Driver, Error> {
        self.0.start(network).await.map(Driver)
    }
}

impl Driver {
    /// The options of a car at this place.
    pub fn at(place: GeoPoint) -> Builder<Self> {
        Builder::new(Role::Driver, place)
    }

    /// Waits until the car has an agreed ride. An open ride is returned at once, also after a restart from a home.
    pub async fn next_ride(&self) -> Result<Job, Error> {
        let mut events = self.events();
        let agreed = async {
            loop {
                let rides = self.node().rides().await?;
                if let Some(view) =
                    rides.iter().rfind(|view| matches!(view.state, EnRoute | Arrived | InProgress))
                {
                    return Ok(Job { driver: Arc::clone(&self.0), id: view.ride });
                }
                events.next().await.ok_or(NodeError::Stopped)?;
            }
        };
        timeout(self.0.timeout, agreed).await.unwrap_or(Err(Error::Timeout("a ride")))
    }

    /// Where the free car should wait, by [`DriverRule::waits_at`] and to about 200 m; none to stay.
    pub async fn waits_at(&self) -> Result<Option<GeoPoint>, Error> {
        Ok(self.node().status().await?.snapshot.advice.map(|advice| advice.cell.centre()))
    }

    /// Applies to the [co-op](Network::coop), and returns the code to show its clerk; none if nothing is left to
    /// decide. The node fetches its credential by itself after the approval. Class, model and colour come from the
    /// settings `driver.class` and `driver.vehicle`.
    pub async fn enrol(&self, name: &str, licence: &str, plate: &str) -> Result<Option<String>, Error> {
        let coop = self.0.account.restored_coop().await.map_err(Error::invalid)?;
        let class = self.0.settings.driver.profile().map_err(Error::invalid)?.class;
        let VehicleSettings { model, colour, .. } = self.0.settings.driver.vehicle.clone();
        let vehicle = Vehicle { class, plate: plate.into(), model, colour };
        coop.apply(&Application { name: name.into(), licence: licence.into(), vehicle })
            .map_err(Error::invalid)?;
        self.0.account.refresh_coop().await;
        let state = coop.membership_state().map_err(Error::invalid)?;
        if state.application.is_some() && state.status.code.is_none() {
            return Err(coop
                .problem()
                .map_or(Error::Timeout("the office"), |why| Error::coop(why.message())));
        }
        Ok(state.status.code)
    }

    /// Tells the node its new position.
    pub async fn move_to(&self, place: GeoPoint) -> Result<(), Error> {
        self.0.execute(Action::Move(Private(place))).await
    }

    /// The node's events from now on, as a `Stream` that ends with the node.
    #[must_use]
    pub fn events(&self) -> UpdateStream {
        self.node().updates(None)
    }

    /// The node's full interface.
    #[must_use]
    pub fn node(&self) -> &NodeHandle {
        self.0.node()
    }

    /// Stops the node, and returns when its home is free. An agreed ride stays agreed.
    pub async fn stop(&self) {
        self.0.stop().await;
    }
}

/// A driver's side of an agreed ride: [`arrive`](Self::arrive), [`board`](Self::board), [`complete`](Self::complete).
#[derive(Debug, Clone)]
pub struct Job {
    driver: Arc<Running>,
    id: RideId,
}

impl Job {
    /// The ride now: its id, state, places and fare. Its `agreement` is the same on both sides.
    pub async fn view(&self) -> Result<RideView, Error> {
        self.driver.view(self.id).await
    }

    /// Records that the car is at the pickup. The node tells the rider.
    pub async fn arrive(&self) -> Result<(), Error> {
        self.driver.execute(Action::Arrive(self.id)).await
    }

    /// Returns when the rider's node has taken its [code](crate::Ride::code). A wrong one is [`Error::Boarding`].
    pub async fn board(&self, code: impl Into<String>) -> Result<(), Error> {
        let mut events = self.driver.node().updates(None);
        self.driver.execute(Action::Board(self.id, code.into())).await?;
        let refused = async {
            loop {
                if let Some(Update::BoardingRefused { ride, refusal }) = events.next().await?.update
                    && ride == self.id
                {
                    return Some(refusal);
                }
            }
        };
        tokio::select! {
            boarded = self.driver.until(self.id, &[InProgress], "boarding", self.driver.timeout) => boarded,
            Some(refusal) = refused => Err(Error::Boarding(refusal)),
        }
    }

    /// Signs the bill for the agreed fare and any waiting. The node sends it to the rider, who [pays](crate::Ride::pay).
    /// The car is then at the destination, unless your program has moved it during the ride.
    pub async fn complete(&self) -> Result<(), Error> {
        self.driver.execute(Action::Complete(self.id, Completion::default())).await
    }

    /// Waits until the rider has signed the bill, or the node has ended the ride alone after two minutes.
    pub async fn receipt(&self) -> Result<Receipt, Error> {
        self.driver.receipt(self.id).await
    }

    /// Ends the ride before boarding. The rider's node may look for another car.
    pub async fn cancel(&self) -> Result<(), Error> {
        self.driver.execute(Action::Cancel(self.id)).await
    }
}
