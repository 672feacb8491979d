//! The task that takes the orders' steps, and writes the feed.

use std::collections::BTreeSet;

use hailmesh_coop::booking::RideReport;
use hailmesh_node::market::codes::{Reason, Refusal};
use hailmesh_node::market::{Action, RideId};
use hailmesh_node::{ActionError, NodeError};
use hailmesh_rt::time::{Duration, Instant, sleep_until};
use hailmesh_types::Amount;

use super::Orders;
use super::order::{Order, Step};
use super::store::OrderStore;
use crate::error::Error;

/// How often all open orders are looked at, and what has failed is tried again.
const LOOK_INTERVAL: Duration = Duration::from_secs(5);

impl Orders {
    /// Gives the node the searches of its last run, after `prepare`. Later calls only wait for the first.
    pub(crate) async fn resume(&self, prepare: impl Future<Output = ()>) {
        let resume = async {
            if self.store.lock().await.open_orders().next().is_some() {
                prepare.await;
                // A failure is repeated by `follow`.
                let _ = self.advance_all(&mut *self.store.lock().await).await;
            }
        };
        self.resumed.get_or_init(|| resume).await;
    }

    /// Runs until the account closes or its node ends.
    pub(crate) async fn follow(&self) {
        // Any ride may have changed just before a crash.
        let mut is_behind = true;
        let mut has_warned = false;
        let mut changed = BTreeSet::new();
        let mut look_at = Instant::now();
        loop {
            let is_look_due = Instant::now() >= look_at;
            if is_look_due {
                look_at = Instant::now() + LOOK_INTERVAL;
            }
            let mut store = self.store.lock().await;
            let round = async {
                if is_behind {
                    changed.extend(self.node.rides().await?.iter().map(|view| view.ride));
                    is_behind = false;
                }
                self.note_changes(&mut store, &mut changed).await?;
                if is_look_due {
                    self.advance_all(&mut store).await?;
                }
                self.save(&mut store).await
            };
            let failure = round.await.err();
            match &failure {
                Some(Error::Node(ActionError::Node(NodeError::Stopped))) => return,
                Some(Error::Storage(error)) if !has_warned => {
                    tracing::warn!(error, "orders and the feed are not stored")
                }
                _ => {}
            }
            has_warned = failure.is_some();
            let needs_look = failure.is_some() || store.open_orders().next().is_some();
            drop(store);
            tokio::select! {
                biased;
                () = self.closing.cancelled() => return,
                rides = self.node.changed_rides() => changed.extend(rides),
                at = self.pace.put_off() => look_at = look_at.min(at),
                () = sleep_until(look_at), if needs_look => {}
            }
        }
    }

    /// Takes each ride out of `changed` once it is dealt with.
    async fn note_changes(
        &self,
        store: &mut OrderStore,
        changed: &mut BTreeSet<RideId>,
    ) -> Result<(), Error> {
        while let Some(&ride) = changed.first() {
            let order = store.open_orders().find(|order| order.ride == ride).cloned();
            if let Some(mut order) = order {
                self.advance(store, &mut order).await?;
            } else if let Some(report) = self.report(ride).await? {
                store.feed.note_ride(self.node.now().await?, &report);
            }
            changed.remove(&ride);
        }
        Ok(())
    }

    async fn advance_all(&self, store: &mut OrderStore) -> Result<(), Error> {
        for mut order in store.open_orders().cloned().collect::<Vec<_>>() {
            self.advance(store, &mut order).await?;
        }
        Ok(())
    }

    /// Takes the steps of an order that are due.
    pub(super) async fn advance(&self, store: &mut OrderStore, order: &mut Order) -> Result<(), Error> {
        self.return_to_boarded_ride(order).await?;
        loop {
            let now = self.node.now().await?;
            let report = self.report(order.ride).await?;
            let step = order.is_open().then(|| order.advance(now, report.as_ref())).flatten();
            store.put(order);
            store.feed.note_order(now, order, report.as_ref());
            let action = match step {
                None => return Ok(()),
                Some(Step::NewRide) => {
                    order.begin_ride(self.node.new_ride_id().await?);
                    continue;
                }
                Some(Step::Search(_)) if order.key.is_some() && !self.pace.take_turn() => return Ok(()),
                Some(Step::Search(search)) => Action::Order(search),
                Some(Step::Execute(action)) => *action,
            };
            self.save(store).await?;
            match self.node.execute(action).await {
                Err(ActionError::Refused(Refusal::Busy { .. })) => order.give_up(),
                // The next look sees what has come of it.
                _ => return Ok(()),
            }
        }
    }

    /// The passenger may have boarded the silent car after all, and then needs no other.
    async fn return_to_boarded_ride(&self, order: &mut Order) -> Result<(), Error> {
        let Some(replaced) = order.replaced_ride else { return Ok(()) };
        if self.report(replaced).await?.is_some_and(|report| report.details.has_boarded) {
            let _unless_it_costs = self.node.execute(Action::CancelWithin(order.ride, Amount::ZERO)).await;
            order.begin_ride(replaced);
        }
        Ok(())
    }

    async fn report(&self, ride: RideId) -> Result<Option<RideReport>, NodeError> {
        let Some(view) = self.node.ride(ride).await? else { return Ok(None) };
        let details = self.node.details(ride).await?;
        // A node ends its searches as it stops. Their orders go on at the next start.
        if details.reasons.last() == Some(&Some(Reason::NodeStopped)) {
            return Err(NodeError::Stopped);
        }
        Ok(Some(RideReport { view, details, driver: None }))
    }
}
