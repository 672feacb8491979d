//! A rider's orders, which outlast restarts and cars, and the feed of any node's rides (ADR 0047).
//!
//! The journal holds a ride only from its first agreement on. So an order is stored before the node hears of it, with
//! the id that its ride will get.
//!
//! * `order`: one order and its next step; `status`: what callers see of it; `follow`: the task that takes the steps.
//! * `searches`: orders that are over with their first car; `pace`: when searches begin.
//! * `feed`: what has changed; `store`, `stored`, `saved_trip`: the files.

mod feed;
mod follow;
mod order;
mod pace;
mod saved_trip;
mod searches;
mod status;
mod store;
mod stored;

use std::sync::Arc;

use hailmesh_node::market::codes::Refusal;
use hailmesh_node::market::{Action, RideId, RideOrder, Role};
use hailmesh_node::{ActionError, NodeError, NodeHandle};
use hailmesh_types::{Amount, Duration, Message};
use tokio::sync::{Mutex, Notify, OnceCell, OwnedMutexGuard};
use tokio_util::sync::CancellationToken;

pub use self::feed::{FeedEntry, FeedPage};
use self::order::{Order, digests};
use self::pace::SearchPace;
use self::saved_trip::SavedTrip;
pub use self::status::{OrderReason, OrderState, OrderStatus};
use self::store::OrderStore;
use crate::error::Error;
use crate::storage::Storage;

/// For how long an order looks for cars, unless its caller says otherwise.
pub const DEADLINE_DEFAULT: Duration = Duration::from_secs(1_800);
const DEADLINE_MIN: Duration = Duration::from_secs(1);
const DEADLINE_MAX: Duration = Duration::from_secs(7_200);
/// Most open orders. They stay below the size limit of a home's files.
const ORDERS_MAX: usize = 200;
const KEY_BYTES_MAX: usize = 128;

/// The orders and the feed of one node.
pub struct Orders {
    node: NodeHandle,
    /// Locked from a look at an order until its step is taken.
    store: Arc<Mutex<OrderStore>>,
    resumed: OnceCell<()>,
    pace: SearchPace,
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
        let store = Arc::new(Mutex::new(OrderStore::open(home)));
        Arc::new(Self {
            node,
            store,
            resumed: OnceCell::new(),
            pace: SearchPace::new(),
            feed_grown: Notify::new(),
            closing,
        })
    }

    /// Places an order, unless its key has one. The patience of the trip is the time to its deadline.
    pub async fn place(self: &Arc<Self>, key: String, mut trip: RideOrder) -> Result<OrderStatus, Error> {
        check_key(&key)?;
        if self.node.role() != Some(Role::Rider) {
            return Err(Error::WrongRole("only a rider's node places orders"));
        }
        trip.check().map_err(ActionError::from)?;
        let request = &mut trip.request;
        if !(DEADLINE_MIN..=DEADLINE_MAX).contains(&request.patience) {
            return Err(bad_value(format!(
                "a deadline in {} ms: expected 1 s to 2 h",
                request.patience.as_millis()
            )));
        }
        request.patience = request.patience.min(request.pickup_within.unwrap_or(DEADLINE_MAX));
        trip.is_parallel = true;
        self.change(|orders, mut store| async move {
            store.check()?;
            let digests = Some(digests(&key, &SavedTrip::of(&trip).identity()));
            if let Some(known) = store.find(&key)? {
                return known.status().filter(|_| known.digests == digests).ok_or(Error::KeyReused(key));
            }
            let mut order = Order::new(orders.node.new_ride_id().await?, digests, Some(&trip));
            order.key = Some(key);
            orders.begin(&mut store, &order, trip, true).await?;
            status_of(Some(&order))
        })
        .await
    }

    /// The order with this key, or [`Error::NotFound`].
    pub async fn status(&self, key: &str) -> Result<OrderStatus, Error> {
        let store = self.store.lock().await;
        store.check()?;
        status_of(store.find(key)?.as_ref())
    }

    /// The open orders, the oldest first.
    pub async fn open_orders(&self) -> Result<Vec<OrderStatus>, Error> {
        let store = self.store.lock().await;
        store.check()?;
        Ok(store.open_orders().filter_map(Order::status).collect())
    }

    /// Ends an order for good, unless that costs more than `fee_max`. One that is over stays as it is.
    pub async fn cancel(self: &Arc<Self>, key: String, fee_max: Amount) -> Result<OrderStatus, Error> {
        self.change(|orders, mut store| async move {
            store.check()?;
            let mut order = store.find(&key)?.filter(|order| order.key.is_some());
            if let Some(order) = order.as_mut().filter(|order| order.is_open()) {
                orders.cancel_open(&mut store, order, fee_max).await?;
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
        fee_max: Amount,
    ) -> Result<(), Error> {
        use hailmesh_node::wire::RideState::Completed;
        match self.node.execute(Action::CancelWithin(order.ride, fee_max)).await {
            // The order may be between two searches.
            Ok(_) | Err(ActionError::Refused(Refusal::UnknownRide { .. })) => {}
            Err(ActionError::Refused(Refusal::WrongState { state, .. }))
                if state.is_over() && state != Completed => {}
            Err(error) => return Err(error.into()),
        }
        self.note_cancelled(store, order).await
    }

    async fn note_cancelled(&self, store: &mut OrderStore, order: &mut Order) -> Result<(), Error> {
        order.enter(OrderState::Cancelled, None);
        store.put(order);
        self.advance(store, order).await
    }

    /// The entries of the feed after the one with this number.
    pub async fn feed(&self, after: u64) -> Result<FeedPage, Error> {
        let store = self.store.lock().await;
        store.check()?;
        let mut page = store.feed.page(after);
        drop(store);
        // Only the journal holds a car's details, so that erasing them there is enough.
        for entry in page.entries.iter_mut().filter(|entry| entry.agreement.is_some()) {
            let view = self.node.ride(entry.ride).await?.filter(|view| view.agreement == entry.agreement);
            entry.vehicle = view.and_then(|view| view.vehicle).map(|vehicle| vehicle.0);
        }
        Ok(page)
    }

    /// Waits until the feed ends at another entry than `after`, and returns the number of that entry.
    pub async fn wait_for_feed(&self, after: u64) -> Result<u64, Error> {
        loop {
            let grown = self.feed_grown.notified();
            let store = self.store.lock().await;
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
        drop(self.store.lock().await);
    }

    /// Runs a change in a task, so that a caller who leaves interrupts nothing.
    async fn change<T: Send + 'static, F: Future<Output = Result<T, Error>> + Send + 'static>(
        self: &Arc<Self>,
        change: impl FnOnce(Arc<Self>, OwnedMutexGuard<OrderStore>) -> F,
    ) -> Result<T, Error> {
        let store = Arc::clone(&self.store).lock_owned().await;
        hailmesh_rt::spawn(change(Arc::clone(self), store)).await.map_err(|_| NodeError::Stopped)?
    }

    /// Stores a new order, and begins its first search. An order that is refused leaves no trace.
    async fn begin(
        &self,
        store: &mut OrderStore,
        order: &Order,
        mut trip: RideOrder,
        needs_disk: bool,
    ) -> Result<(), Error> {
        let has_room = store.open_orders().count() < ORDERS_MAX;
        if has_room {
            store.put(order);
        } else if needs_disk {
            return Err(bad_value(format!("{ORDERS_MAX} orders are open: wait for one to end")));
        }
        order.prepare(&mut trip);
        let begun = match self.save(store).await {
            Err(error) if needs_disk => Err(error),
            _ if order.key.is_some() && !self.pace.take_turn() => Ok(()),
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
        if store.is_changed() {
            store.write().await?;
            self.feed_grown.notify_waiters();
        }
        Ok(())
    }
}
