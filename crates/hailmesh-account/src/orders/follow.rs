//! The task that takes the orders' steps, and writes the feed.

use std::collections::BTreeSet;

use hailmesh_node::NodeError;
use hailmesh_node::market::codes::{Reason, Refusal};
use hailmesh_node::market::{Action, RideId};
use hailmesh_node::wire::RideState;
use hailmesh_order::{LOOK_INTERVAL, Order, OrderKind, Reports, RideReport, Step};
use hailmesh_rt::time::{Duration, Instant, sleep_until};
use hailmesh_types::{Class, Timestamp};

use super::Orders;
use super::store::OrderStore;
use crate::error::Error;

/// The seats of a usual car. A larger party without a class may get a large one.
const STANDARD_SEATS: u8 = 4;

impl Orders {
    /// Gives the node the searches of its last run, after `prepare`. Later calls only wait for the first.
    pub(crate) async fn resume(&self, prepare: impl Future<Output = ()>) {
        let resume = async {
            // A failure is repeated by `follow`.
            if let Ok(mut store) = self.lock().await
                && store.open_orders().next().is_some()
            {
                prepare.await;
                let _ = self.advance_all(&mut store).await;
            }
        };
        self.resumed.get_or_init(|| resume).await;
    }

    /// Runs until the account closes or its node ends.
    pub(crate) async fn follow(&self) {
        // Any ride may have changed just before a crash.
        let mut is_behind = true;
        let mut changed = BTreeSet::new();
        let mut look_at = Instant::now();
        loop {
            let is_look_due = Instant::now() >= look_at;
            if is_look_due {
                // What has failed is tried again then too.
                look_at = Instant::now() + Duration::from_millis(LOOK_INTERVAL.as_millis().into());
            }
            let round = async {
                let mut store = self.lock().await?;
                if is_behind {
                    changed.extend(self.node.rides().await?.iter().map(|view| view.ride));
                    is_behind = false;
                }
                self.note_changes(&mut store, &mut changed).await?;
                if is_look_due {
                    self.advance_all(&mut store).await?;
                }
                self.save(&mut store).await.map(|()| store.open_orders().next().is_some())
            };
            // The node itself reports a journal that fails.
            let needs_look = match round.await {
                Err(Error::Node(NodeError::Stopped)) => return,
                has_open_orders => has_open_orders.unwrap_or(true),
            };
            tokio::select! {
                biased;
                () = self.closing.cancelled() => return,
                rides = self.node.changed_rides() => changed.extend(rides),
                at = self.search_queue.put_off() => look_at = look_at.min(at),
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
            let order = store.open_orders().find(|order| order.has_ride(ride)).cloned();
            if let Some(mut order) = order {
                self.advance(store, &mut order).await?;
            } else if let Some(report) = self.report(ride).await? {
                self.note_late_change(store, &report).await?;
            }
            changed.remove(&ride);
        }
        Ok(())
    }

    /// A ride that no open order follows may have changed, which can correct the ending of its order.
    async fn note_late_change(&self, store: &mut OrderStore, report: &RideReport) -> Result<(), Error> {
        let ride = report.view.ride;
        let key = store.feed.latest_of(ride).and_then(|entry| entry.order_key.clone());
        if let Some(key) = key.filter(|_| store.feed.lacks(report) || report.view.cancel_fee.is_some())
            && let Some(mut order) = store.find_readable(&key).await?
        {
            if report.was_firm() && !order.has_ride(ride) {
                // Files of version 2 lack the former rides of an ended order.
                order.former_rides.push(ride);
                store.put(&order);
            }
            return self.advance(store, &mut order).await;
        }
        store.feed.note_ride(self.node.now().await?, report);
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
        loop {
            let now = self.node.now().await?;
            let reports = self.reports(order).await?;
            let before = order.clone();
            let mut step = order.advance(now, &reports);
            let report = reports.get(&order.ride);
            if step.is_none() && self.change_class(now, order, report).await? {
                step = Some(Step::Execute(Box::new(Action::Leave(order.ride))));
            }
            if order.is_open() || *order != before {
                store.put(order);
            }
            for ride in &order.former_rides {
                store.feed.note_former(now, order, *ride, reports.get(ride));
            }
            store.feed.note_order(now, order, report);
            for action in order.tidy_up(&reports) {
                let _unless_it_costs = self.node.execute(action).await;
            }
            let action = match step {
                None => return Ok(()),
                Some(Step::NewRide) => {
                    order.begin_ride(self.node.new_ride_id().await?, &reports);
                    continue;
                }
                Some(Step::Search(_))
                    if order.kind() != OrderKind::SingleSearch && !self.search_queue.take_turn() =>
                {
                    return Ok(());
                }
                Some(Step::Search(search)) => Action::Order(search),
                Some(Step::Execute(action)) => *action,
            };
            self.save(store).await?;
            match self.node.execute(action).await {
                Err(NodeError::Refused(Refusal::Busy { .. })) => {
                    order.give_up();
                    store.put(order);
                }
                // The next look sees what has come of it.
                _ => return Ok(()),
            }
        }
    }

    /// Gives a large party without a class the other of the two classes that may seat it, if only that has a car.
    async fn change_class(
        &self,
        now: Timestamp,
        order: &mut Order,
        report: Option<&RideReport>,
    ) -> Result<bool, Error> {
        let is_idle =
            report.is_some_and(|it| it.view.state == RideState::Requested && !it.view.details.is_asking);
        let search = (order.options.is_class_open && is_idle).then(|| order.search(now)).flatten();
        let Some(search) = search.filter(|search| search.party.get() > STANDARD_SEATS) else {
            return Ok(false);
        };
        let mut other = search.clone();
        other.class = if search.class == Class::LARGE { Class::STANDARD } else { Class::LARGE };
        let class = other.class.code();
        let is_better = self.node.quote_order(search).await?.items.is_empty()
            && !self.node.quote_order(other).await?.items.is_empty();
        order.trip.iter_mut().filter(|_| is_better).for_each(|trip| trip.class = class);
        Ok(is_better)
    }

    async fn reports(&self, order: &Order) -> Result<Reports, NodeError> {
        let mut reports = Reports::new();
        for ride in [order.ride].iter().chain(&order.former_rides) {
            reports.extend(self.report(*ride).await?.map(|report| (*ride, report)));
        }
        Ok(reports)
    }

    async fn report(&self, ride: RideId) -> Result<Option<RideReport>, NodeError> {
        let Some(view) = self.node.ride(ride).await? else { return Ok(None) };
        // A node ends its searches as it stops. Their orders go on at the next start.
        if view.last_reason() == Some(&Reason::NodeStopped) {
            return Err(NodeError::Stopped);
        }
        Ok(Some(RideReport { view, driver: None }))
    }
}
