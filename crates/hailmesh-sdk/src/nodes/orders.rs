//! `orders.json`: which ride an order's key stands for, and the searches that a restart resumes.
//!
//! The journal holds a ride only from its first agreement on. So an order is written here before the node hears of
//! it, with the id that its ride will get. Places and names stay only until the search is over.

use std::sync::Arc;

use hailmesh_account::{Document, Saved};
use hailmesh_types::{Duration, Hash};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::Error;
use super::running::{Running, watch_ride};
use super::saved_order::SavedOrder;
use crate::node::{Response, RideId, RideOrder, RideState, RideView};

pub(super) const ORDERS_FILE: &str = "orders.json";
const VERSION: u32 = 1;
/// Most keys that are remembered, the latest.
const KEYS_MAX: usize = 2_000;
/// Most searches at once. With the keys, their orders stay below the size limit of a home's files.
const SEARCHES_MAX: usize = 200;

pub(super) struct Orders {
    file: Saved<OrdersFile>,
    is_on_disk: bool,
    /// Held from the look at a key until its ride has begun.
    placing: tokio::sync::Mutex<()>,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
struct OrdersFile {
    version: u32,
    /// The oldest first.
    orders: Vec<Entry>,
}

impl Default for OrdersFile {
    fn default() -> Self {
        Self { version: VERSION, orders: Vec::new() }
    }
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Entry {
    ride: String,
    /// The SHA-256 of the key, and that of the key with its trip.
    key: Option<[String; 2]>,
    /// While the ride has no car.
    search: Option<SavedOrder>,
}

fn digest(text: &str) -> String {
    Hash::from_bytes(Sha256::digest(text).into()).to_string()
}

/// Whether a ride uses up its key: it is open, or has had a car.
fn counts(view: &RideView) -> bool {
    view.state.is_open() || view.history.iter().any(|step| step.state == RideState::Firm)
}

impl Orders {
    pub(super) fn open(document: Document, is_on_disk: bool) -> Self {
        Self { file: Saved::open(document), is_on_disk, placing: tokio::sync::Mutex::default() }
    }

    fn entries(&self) -> Result<Vec<Entry>, Error> {
        let file = self.file.get().map_err(Error::of_account)?;
        if file.version != VERSION {
            return Err(Error::Home(format!(
                "{ORDERS_FILE} has version {}: it needs a later release",
                file.version
            )));
        }
        Ok(file.orders)
    }

    /// A disk is written on another thread, so that the application's tasks go on. A city's nodes have no disk.
    async fn change(
        self: &Arc<Self>,
        change: impl FnOnce(&mut Vec<Entry>) + Send + 'static,
    ) -> Result<(), Error> {
        if !self.is_on_disk {
            return self.write(change);
        }
        let orders = Arc::clone(self);
        tokio::task::spawn_blocking(move || orders.write(change))
            .await
            .map_err(|_| crate::node::NodeError::Stopped)?
    }

    fn write(&self, change: impl FnOnce(&mut Vec<Entry>)) -> Result<(), Error> {
        self.entries()?;
        let changed = self.file.change(|file| {
            change(&mut file.orders);
            file.orders.retain(|entry| entry.key.is_some() || entry.search.is_some());
            let mut excess = file.orders.len().saturating_sub(KEYS_MAX);
            file.orders.retain(|entry| {
                let is_dropped = excess > 0 && entry.search.is_none();
                excess -= usize::from(is_dropped);
                !is_dropped
            });
            Ok(())
        });
        changed.map(drop).map_err(Error::of_account)
    }

    /// No restart resumes the search of this ride.
    pub(super) async fn end_search(self: &Arc<Self>, ride: RideId) -> Result<(), Error> {
        let ride = ride.to_string();
        // A file that cannot be read resumes nothing.
        if self.entries().is_err() {
            return Ok(());
        }
        self.change(move |entries| {
            entries.iter_mut().filter(|entry| entry.ride == ride).for_each(|entry| entry.search = None)
        })
        .await
    }

    fn entry_of(&self, key: &str) -> Result<Option<Entry>, Error> {
        let key = digest(key);
        Ok(self
            .entries()?
            .into_iter()
            .rfind(|entry| entry.key.as_ref().is_some_and(|[known, _]| *known == key)))
    }

    async fn add(self: &Arc<Self>, entry: Entry) -> Result<(), Error> {
        if self.entries()?.iter().filter(|entry| entry.search.is_some()).count() >= SEARCHES_MAX {
            return Err(Error::Invalid(format!(
                "{SEARCHES_MAX} orders are looking for a car: wait for one to end"
            )));
        }
        self.change(|entries| entries.push(entry)).await
    }
}

impl Running {
    /// The last ride that was begun under a key, if the node knows it.
    pub(super) async fn ride_of(&self, key: &str) -> Result<Option<RideView>, Error> {
        let Some(ride) = self.orders.entry_of(key)?.and_then(|entry| entry.ride.parse().ok()) else {
            return Ok(None);
        };
        Ok(self.node().ride(ride).await?)
    }

    /// Begins a ride, unless its key has one. It runs in a task, so that a caller who leaves changes nothing.
    pub(super) async fn place(
        self: &Arc<Self>,
        key: Option<&str>,
        order: RideOrder,
    ) -> Result<RideId, Error> {
        let rider = Arc::clone(self);
        let key = key.map(str::to_owned);
        let placing = tokio::spawn(async move {
            let _one_at_a_time = rider.orders.placing.lock().await;
            match key {
                Some(key) => rider.place_once(&key, order).await,
                None => rider.place_new(None, order).await,
            }
        });
        placing.await.map_err(|_| crate::node::NodeError::Stopped)?
    }

    async fn place_once(&self, key: &str, order: RideOrder) -> Result<RideId, Error> {
        let digests = [digest(key), digest(&format!("{key}\n{}", SavedOrder::of(&order).identity()))];
        let Some(view) = self.ride_of(key).await?.filter(counts) else {
            return self.place_new(Some(digests), order).await;
        };
        if self.orders.entry_of(key)?.is_some_and(|entry| entry.key != Some(digests)) {
            return Err(Error::Invalid(format!("the key {key:?} belongs to another trip or passenger")));
        }
        Ok(view.ride)
    }

    async fn place_new(&self, key: Option<[String; 2]>, mut order: RideOrder) -> Result<RideId, Error> {
        // Whoever has chosen the id of a ride keeps its order, too.
        if order.desk.is_some() || order.id.is_some() {
            return self.execute_order(order).await;
        }
        let ride = self.node().new_ride_id().await?;
        order.id = Some(ride);
        let has_key = key.is_some();
        let saved = self
            .orders
            .add(Entry { ride: ride.to_string(), key, search: Some(SavedOrder::of(&order)) })
            .await;
        // Without a key, the order only loses its search at a restart.
        if has_key {
            saved?;
        }
        self.search(ride, order).await
    }

    async fn execute_order(&self, order: RideOrder) -> Result<RideId, Error> {
        match self.node().execute(order).await? {
            Response::Ride(ride) => Ok(ride),
            _ => Err(Error::invalid("the order began no ride")),
        }
    }

    /// Gives the node a saved order, and takes it out of the file when the search is over.
    async fn search(&self, ride: RideId, order: RideOrder) -> Result<RideId, Error> {
        if let Err(error) = self.execute_order(order).await {
            self.orders.end_search(ride).await?;
            return Err(error);
        }
        let node = self.node().clone();
        let orders = Arc::clone(&self.orders);
        tokio::spawn(self.account.closing().clone().run_until_cancelled_owned(async move {
            let has_car =
                |view: &RideView| !matches!(view.state, RideState::Requested | RideState::Committed);
            if watch_ride(&node, ride, has_car).await.is_ok() {
                // The next start drops the search, too: it finds the ride in the journal, or its patience over.
                let _ = orders.end_search(ride).await;
            }
        }));
        Ok(ride)
    }

    /// Goes on with the searches of the last run, for what is left of their patience.
    pub(super) async fn resume_searches(&self) -> Result<(), Error> {
        for entry in self.orders.entries().unwrap_or_default() {
            let (Some(saved), Ok(ride)) = (entry.search, entry.ride.parse::<RideId>()) else { continue };
            let now = self.node().now().await?;
            let waited = Duration::between(ride.made().unwrap_or(now), now);
            // A failure leaves the key free, and `begin` reports it when the program repeats its order.
            let _ = match saved.resumed(waited) {
                Some(mut order) if matches!(self.node().ride(ride).await, Ok(None)) => {
                    order.id = Some(ride);
                    self.search(ride, order).await.map(drop)
                }
                _ => self.orders.end_search(ride).await,
            };
        }
        Ok(())
    }
}
