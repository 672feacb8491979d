//! A rider's orders, which outlast restarts and cars, and the feed of any node's rides (ADR 0047).
//!
//! The journal holds a ride only from its first agreement on. So an order is stored before the node hears of it, with
//! the id that its ride will get.
//!
//! * `follow`: the task that takes the steps which `hailmesh-order` decides; `search_queue`: when searches begin.
//! * `searches`: orders that are over with their first car.
//! * `feed`: what has changed; `store`: the journal's documents; `takeover`: older files.

pub(crate) mod feed;
mod follow;
mod search_queue;
mod searches;
pub(crate) mod store;
mod takeover;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use hailmesh_node::market::codes::Refusal;
use hailmesh_node::market::{Action, RideId, RideOrder, RideView, Role};
use hailmesh_node::{NodeError, NodeHandle};
use hailmesh_order::{Order, OrderKind, SavedTrip, digests, leaves_nothing_to_cancel};
pub use hailmesh_order::{OrderOptions, OrderReason, OrderState, OrderStatus};
use hailmesh_types::{Amount, Duration, Message};
use tokio::sync::{Mutex, Notify, OnceCell, OwnedMutexGuard};
use tokio_util::sync::CancellationToken;

pub use self::feed::{FeedEntry, FeedPage};
use self::search_queue::SearchQueue;
use self::store::{OrderStore, decode};
use crate::error::Error;
use crate::storage::Storage;

/// For how long an order looks for cars, unless its caller says otherwise.
pub const DEADLINE_DEFAULT: Duration = Duration::from_mins(30);
/// The fields in which a repeated order may differ, since they decide no fare. The two times count from the call, so a
/// careful client lowers them at each retry.
const FIELDS_BESIDE_TERMS: [&str; 3] = ["deadline_ms", "note", "pickup_within_ms"];
const DEADLINE_MIN: Duration = Duration::from_secs(1);
const DEADLINE_MAX: Duration = Duration::from_hours(2);
/// Maximum number of open orders.
const ORDERS_MAX: usize = 200;
const KEY_BYTES_MAX: usize = 128;

/// The orders and the feed of one node.
pub struct Orders {
    node: NodeHandle,
    home: Option<Arc<dyn Storage>>,
    /// Read from the journal at its first use. The lock is held for one reconciliation step.
    store: OnceCell<Arc<Mutex<OrderStore>>>,
    resumed: OnceCell<()>,
    search_queue: SearchQueue,
    feed_grown: Notify,
    closing: CancellationToken,
}

impl std::fmt::Debug for Orders {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Orders").finish_non_exhaustive()
    }
}

/// Checks the key of an order, which must stand in a URL as it is.
pub fn check_key(key: &str) -> Result<(), Error> {
    let is_plain = key.starts_with(|c: char| c.is_ascii_alphanumeric())
        && key.chars().all(|c| c.is_ascii_alphanumeric() || "-_.:".contains(c));
    if is_plain && key.len() <= KEY_BYTES_MAX {
        return Ok(());
    }
    Err(bad_value(format!(
        "the order's key: expected 1 to {KEY_BYTES_MAX} letters or digits of ASCII, and -_.: after the first"
    )))
}

fn bad_value(text: String) -> Error {
    Error::BadValue(Message::plain(text))
}

fn status_of(order: Option<&Order>) -> Result<OrderStatus, Error> {
    order.and_then(Order::status).ok_or_else(|| Error::NotFound(Message::plain("no order has this key")))
}

impl Orders {
    pub(crate) fn open(
        node: NodeHandle,
        home: Option<Arc<dyn Storage>>,
        closing: CancellationToken,
    ) -> Arc<Self> {
        Arc::new(Self {
            node,
            home,
            store: OnceCell::new(),
            resumed: OnceCell::new(),
            search_queue: SearchQueue::new(),
            feed_grown: Notify::new(),
            closing,
        })
    }

    /// Places an order, unless its key has one. The patience of the trip is the time to its deadline.
    pub async fn place(
        self: &Arc<Self>,
        key: String,
        trip: RideOrder,
        options: OrderOptions,
    ) -> Result<OrderStatus, Error> {
        check_key(&key)?;
        if self.node.role() != Some(Role::Rider) {
            return Err(Error::WrongRole("only a rider's node places orders"));
        }
        trip.check().map_err(NodeError::from)?;
        if !(DEADLINE_MIN..=DEADLINE_MAX).contains(&trip.patience) {
            return Err(bad_value(format!(
                "a deadline in {} ms: expected 1 s to 2 h",
                trip.patience.as_millis()
            )));
        }
        let saved = SavedTrip::of(&trip);
        self.change(|orders, mut store| async move {
            store.check()?;
            let digests = Some(digests(&key, &saved.identity()));
            if let Some(mut known) = store.find(&key).await? {
                if std::mem::take(&mut known.is_tombstone) {
                    known.digests.clone_from(&digests);
                    orders.note_cancelled(&mut store, &mut known).await?;
                    orders.save(&mut store).await?;
                }
                let mut status = known
                    .status()
                    .filter(|_| known.digests == digests)
                    .ok_or_else(|| Error::other_trip(&key))?;
                let differences = known.terms.differences(&saved).into_iter();
                let (ignored_fields, terms): (Vec<_>, Vec<_>) =
                    differences.partition(|name| FIELDS_BESIDE_TERMS.contains(&name.as_str()));
                if !terms.is_empty() {
                    let terms = terms.join(", ");
                    return Err(Error::KeyReused {
                        key,
                        other: format!("an order with other terms ({terms})"),
                    });
                }
                status.ignored_fields = ignored_fields;
                return Ok(status);
            }
            if let Some(own) =
                store.open_orders().find(|open| open.kind() == OrderKind::Personal && options.is_personal)
            {
                return Err(NodeError::from(Refusal::Busy { ride: own.ride }).into());
            }
            let order = Order::new(key, orders.node.new_ride_id().await?, &trip, options);
            orders.begin(&mut store, &order, trip, true).await?;
            status_of(Some(&order))
        })
        .await
    }

    /// The order with this key, or [`Error::NotFound`].
    pub async fn status(self: &Arc<Self>, key: &str) -> Result<OrderStatus, Error> {
        self.reconcile_personal().await?;
        let store = self.lock().await?;
        store.check()?;
        status_of(store.find(key).await?.as_ref())
    }

    /// The open orders, the oldest first.
    pub async fn open_orders(self: &Arc<Self>) -> Result<Vec<OrderStatus>, Error> {
        self.reconcile_personal().await?;
        let store = self.lock().await?;
        store.check()?;
        Ok(store.open_orders().filter_map(Order::status).collect())
    }

    /// Reads an order's ride, and adds to the order what its search waits for and its car's delay, all of one moment.
    /// The node does not know a search that has yet to begin.
    pub async fn with_ride(&self, mut status: OrderStatus) -> Result<(OrderStatus, Option<RideView>), Error> {
        let ride = self.node.ride(status.ride).await?;
        if let (Some(ride), OrderState::Searching | OrderState::Firm) = (&ride, status.state) {
            status.waits_for.clone_from(&ride.details.waits_for);
            status.delay = ride.details.delay;
        }
        Ok((status, ride))
    }

    /// An app reads its order after each event of the ride, and must find the two in step.
    async fn reconcile_personal(self: &Arc<Self>) -> Result<(), Error> {
        self.change(|orders, mut store| async move {
            let personal = store.open_orders().find(|order| order.kind() == OrderKind::Personal).cloned();
            let Some(mut order) = personal else { return Ok(()) };
            orders.advance(&mut store, &mut order).await?;
            orders.save(&mut store).await
        })
        .await
    }

    /// Ends an order for good, unless that costs more than `fee_max`. One that is over stays as it is. An unknown key
    /// is [`Error::NotFound`], and an order that comes under it later is cancelled from the start.
    pub async fn cancel(self: &Arc<Self>, key: String, fee_max: Amount) -> Result<OrderStatus, Error> {
        self.end(key, move |ride| Action::CancelWithin(ride, fee_max)).await
    }

    /// Ends an order as [`Orders::cancel`] does, but leaves its car at no cost, which denies no boarding (P8.22). The order
    /// asks no other car in between, so the order that replaces it finds them all free.
    pub async fn leave(self: &Arc<Self>, key: String) -> Result<OrderStatus, Error> {
        self.end(key, Action::Leave).await
    }

    async fn end(
        self: &Arc<Self>,
        key: String,
        ending: impl FnOnce(RideId) -> Action + Send + 'static,
    ) -> Result<OrderStatus, Error> {
        check_key(&key)?;
        self.change(|orders, mut store| async move {
            store.check()?;
            let mut order = store.find(&key).await?;
            match &mut order {
                Some(order) if order.kind() == OrderKind::SingleSearch => {}
                Some(order) if order.is_open() => {
                    let ending = ending(order.ride);
                    orders.cancel_open(&mut store, order, ending).await?;
                }
                // The rider may yet deny the driver's word, and now wants no other car then.
                Some(order) if order.trip.is_some() => {
                    order.trip = None;
                    store.put(order);
                }
                Some(_) => {}
                None => store.put(&Order::tombstone(key, orders.node.new_ride_id().await?)),
            }
            orders.save(&mut store).await?;
            status_of(order.as_ref())
        })
        .await
    }

    /// Cancels any ride, together with the order that follows it.
    pub async fn cancel_ride(self: &Arc<Self>, ride: RideId, fee_max: Amount) -> Result<(), Error> {
        self.change(|orders, mut store| async move {
            orders.node.execute(Action::CancelWithin(ride, fee_max)).await?;
            let Some(mut order) = store.open_orders().find(|order| order.ride == ride).cloned() else {
                return Ok(());
            };
            orders.note_cancelled(&mut store, &mut order).await?;
            // A full disk must not keep a rider from cancelling.
            let _written_later = orders.save(&mut store).await;
            Ok(())
        })
        .await
    }

    async fn cancel_open(
        &self,
        store: &mut OrderStore,
        order: &mut Order,
        ending: Action,
    ) -> Result<(), Error> {
        match self.node.execute(ending).await {
            Ok(_) => {}
            // The order may be between two searches.
            Err(NodeError::Refused(refusal)) if leaves_nothing_to_cancel(&refusal) => {}
            Err(error) => return Err(error.into()),
        }
        self.note_cancelled(store, order).await
    }

    async fn note_cancelled(&self, store: &mut OrderStore, order: &mut Order) -> Result<(), Error> {
        order.cancel();
        store.put(order);
        self.advance(store, order).await
    }

    /// The entries of the feed after the one with this number.
    pub async fn feed(&self, after: u64) -> Result<FeedPage, Error> {
        let store = self.lock().await?;
        store.check()?;
        let mut page = store.feed.page(after);
        drop(store);
        add_vehicles(&self.node, page.entries.iter_mut().collect()).await?;
        Ok(page)
    }

    /// The key of each ride's order, as far as the journal still has the orders.
    pub async fn keys_by_ride(&self) -> Result<BTreeMap<RideId, String>, Error> {
        let store = self.lock().await?;
        store.check()?;
        let (mut keys, is_whole) = store.keys_in_feed();
        drop(store);
        // The journal keeps orders for longer than their entries.
        let ended = if is_whole { Vec::new() } else { self.node.ended_order_keys().await? };
        for row_key in ended {
            let Some(body) = self.node.ended_order(row_key).await? else { continue };
            if let Order { key: Some(key), ride, former_rides, .. } = decode(&body)? {
                keys.extend(former_rides.into_iter().chain([ride]).map(|ride| (ride, key.clone())));
            }
        }
        Ok(keys)
    }

    /// The id of the feed. It fails while orders are not available, so it is also their health check.
    pub async fn feed_id(&self) -> Result<String, Error> {
        let store = self.lock().await?;
        store.check().map(|()| store.feed.id.clone())
    }

    /// Waits until the feed ends at another entry than `after`, and returns the number of that entry.
    pub async fn wait_for_feed(&self, after: u64) -> Result<u64, Error> {
        loop {
            let grown = self.feed_grown.notified();
            let store = self.lock().await?;
            store.check()?;
            if store.feed.stored != after {
                return Ok(store.feed.stored);
            }
            drop(store);
            self.closing.run_until_cancelled(grown).await.ok_or(NodeError::Stopped)?;
        }
    }

    /// Waits for a write that is under way. After the account has closed, no other follows.
    pub async fn finish_writing(&self) {
        drop(self.lock().await);
    }

    async fn lock(&self) -> Result<OwnedMutexGuard<OrderStore>, Error> {
        let open =
            || async { OrderStore::open(&self.node, self.home.as_ref()).await.map(Mutex::new).map(Arc::new) };
        Ok(Arc::clone(self.store.get_or_try_init(open).await?).lock_owned().await)
    }

    /// Runs a change in a task, so that a caller who leaves interrupts nothing.
    async fn change<T: Send + 'static, F: Future<Output = Result<T, Error>> + Send + 'static>(
        self: &Arc<Self>,
        change: impl FnOnce(Arc<Self>, OwnedMutexGuard<OrderStore>) -> F,
    ) -> Result<T, Error> {
        let store = self.lock().await?;
        hailmesh_rt::spawn(change(Arc::clone(self), store)).await.map_err(|_| NodeError::Stopped)?
    }

    /// Stores a new order, and begins its first search. An order that is refused leaves no trace.
    async fn begin(
        &self,
        store: &mut OrderStore,
        order: &Order,
        mut trip: RideOrder,
        needs_room: bool,
    ) -> Result<(), Error> {
        let has_room = store.open_orders().count() < ORDERS_MAX;
        if has_room {
            store.put(order);
        } else if needs_room {
            return Err(bad_value(format!("{ORDERS_MAX} orders are open: wait for one to end")));
        }
        order.prepare(&mut trip);
        let begun = match self.save(store).await {
            Err(error) => Err(error),
            _ if order.kind() == OrderKind::Parallel && !self.search_queue.take_turn() => Ok(()),
            _ => self.node.execute(trip).await.map(drop).map_err(Error::from),
        };
        if begun.is_err() {
            store.remove(order);
            let _written_later = self.save(store).await;
        }
        begun
    }

    async fn save(&self, store: &mut OrderStore) -> Result<(), Error> {
        if self.closing.is_cancelled() {
            return Err(NodeError::Stopped.into());
        }
        let has_grown = store.feed.stored < store.feed.last();
        store.write().await?;
        if has_grown {
            self.feed_grown.notify_waiters();
        }
        Ok(())
    }
}

/// Gives entries their cars. Only the journal holds a car's details, so that erasing them there is enough.
pub(crate) async fn add_vehicles(node: &NodeHandle, entries: Vec<&mut FeedEntry>) -> Result<(), Error> {
    let mut cars = BTreeMap::new();
    for entry in entries {
        if entry.agreement.is_none() {
            continue;
        }
        let car = match cars.entry(entry.ride) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => {
                new.insert(node.ride(entry.ride).await?.map(|it| (it.agreement, it.vehicle)))
            }
        };
        let own = car.as_ref().filter(|(agreement, _)| *agreement == entry.agreement);
        entry.vehicle = own.and_then(|(_, vehicle)| Some(vehicle.clone()?.0));
    }
    Ok(())
}
