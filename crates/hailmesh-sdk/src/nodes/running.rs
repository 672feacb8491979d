//! What drivers and riders share: a running node, and waiting for its rides.

use std::time::Duration;

use hailmesh_account::Account;
use hailmesh_node::config::Settings;
use hailmesh_node::wire;
use hailmesh_types::Money;
use tokio_util::sync::DropGuard;

use super::{Error, Network};
use crate::node::{Action, NodeError, NodeHandle, ReceiptFacts, Refusal, RideId, RideState, RideView};

/// The verified record of a completed ride.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Receipt {
    /// The driver's final fare. `facts.cosigned` says whether the rider has signed it too.
    pub total: Money,
    /// All that the signatures prove.
    pub facts: ReceiptFacts,
    /// The receipt as a file, which `hailmesh verify` reads.
    pub bytes: Vec<u8>,
}

pub(super) struct Running {
    pub(super) account: Account,
    pub(super) settings: Settings,
    pub(super) timeout: Duration,
    /// Keeps the account's tasks and a local relay running.
    pub(super) _alive: (DropGuard, Network),
}

/// The settings may hold the password of a database.
impl std::fmt::Debug for Running {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.node().fmt(f)
    }
}

impl Running {
    pub(super) fn node(&self) -> &NodeHandle {
        self.account.node()
    }

    pub(super) async fn execute(&self, action: Action) -> Result<(), Error> {
        Ok(self.node().execute(action).await.map(drop)?)
    }

    pub(super) async fn view(&self, ride: RideId) -> Result<RideView, Error> {
        Ok(self.node().ride(ride).await?.ok_or(Refusal::UnknownRide { ride })?)
    }

    /// Waits until a ride is in one of these states, or has ended in another.
    pub(super) async fn until(
        &self,
        ride: RideId,
        states: &[RideState],
        step: &'static str,
        timeout: Duration,
    ) -> Result<(), Error> {
        let is_decided = |view: &RideView| states.contains(&view.state) || view.state.is_over();
        let view =
            self.node().wait_ride(ride, is_decided, timeout).await?.ok_or(Refusal::UnknownRide { ride })?;
        match (view.state, view.no_match) {
            (state, _) if states.contains(&state) => Ok(()),
            (state, _) if !state.is_over() => Err(Error::Timeout(step)),
            (_, Some(why)) if view.cancelled_by.is_none() => Err(Error::NoCar(Box::new(why))),
            (state, _) => Err(Error::Ended(state)),
        }
    }

    pub(super) async fn receipt(&self, ride: RideId) -> Result<Receipt, Error> {
        self.until(ride, &[RideState::Completed], "the end of the ride", self.timeout).await?;
        let unbilled = || Error::Ended(RideState::Completed);
        let bytes = self.node().receipt(ride).await?.ok_or_else(unbilled)?;
        let issuers = self.node().coop_view().await?.issuers;
        let facts = wire::Receipt::decode(&bytes).and_then(|receipt| receipt.verify(&issuers));
        let facts = facts.map_err(|error| NodeError::History(error.to_string()))?;
        let amount = facts.total.or(facts.asked).ok_or_else(unbilled)?;
        Ok(Receipt { total: Money { amount, currency: facts.fare.1 }, facts, bytes })
    }

    pub(super) async fn stop(&self) {
        self.account.closing().cancel();
        self.node().shutdown().await;
    }
}
