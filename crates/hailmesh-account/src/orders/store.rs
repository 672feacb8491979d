//! The folder `orders` of a home. No file grows with the number of past orders, beyond a small bound.
//!
//! | file | holds |
//! |---|---|
//! | `current.json` | the open orders and the newest entries of the feed, which so change together |
//! | `feed-N.json` | older entries; the files are used in turn |
//! | `ended-XXX.json` | the ended orders whose key's digest begins with XXX |
//!
//! `current.json` is written last, so a crash loses nothing that has moved out of it.

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_node::NodeError;
use hailmesh_node::market::RideId;
use hailmesh_types::Duration;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::feed::{FEED_ENTRIES_MAX, Feed, FeedEntry};
use super::order::{Digests, Order, digest};
use super::saved_trip::SavedTrip;
use super::stored;
use crate::error::Error;
use crate::storage::{Document, MemoryStorage, Storage};

const FOLDER: &str = "orders";
const CURRENT_FILE: &str = "current.json";
const VERSION: u32 = 2;
/// The SDK of release 0.1.3 kept its orders in this file of the home, with version 1.
const VERSION_1_FILE: &str = "orders.json";
const ENTRIES_PER_FILE: u64 = 64;
const FEED_FILES: u64 = FEED_ENTRIES_MAX / ENTRIES_PER_FILE;
/// Most orders in each of the 4,096 files of ended ones, which so hold the last 10,000 and more.
/// An order reads and writes its whole file, so the files are small.
const ENDED_PER_FILE_MAX: usize = 16;

/// The content of any of the files.
#[derive(Serialize, Deserialize)]
struct Content<O = Order> {
    version: u32,
    orders: Vec<O>,
    #[serde(default)]
    feed: Vec<FeedEntry>,
}

impl<O: DeserializeOwned> Content<O> {
    const EMPTY: Self = Self { version: VERSION, orders: Vec::new(), feed: Vec::new() };

    fn read(document: &Document) -> Result<Self, String> {
        match document.read_whole::<Self>()?.unwrap_or(Self::EMPTY) {
            Self { version, .. } if version > VERSION => {
                Err(document.explain(format!("version {version} needs a later release")))
            }
            content => Ok(content),
        }
    }
}

#[derive(Deserialize)]
struct Version1Order {
    #[serde(with = "stored")]
    ride: RideId,
    key: Option<Digests>,
    search: Option<SavedTrip>,
}

impl From<Version1Order> for Order {
    fn from(Version1Order { ride, key, search }: Version1Order) -> Self {
        let mut order = Self::new(ride, key, search.and_then(|trip| trip.resumed(Duration::ZERO)).as_ref());
        // Whether such a search has had a car is asked of the journal.
        if order.trip.is_none() {
            order.give_up();
        }
        order
    }
}

fn ended_file(digest: &str) -> String {
    format!("ended-{digest:.3}.json")
}

fn feed_file(number: u64) -> String {
    format!("feed-{}.json", number % FEED_FILES)
}

/// How many files are full before the entry with this number.
const fn files_before(number: u64) -> u64 {
    number.saturating_sub(1) / ENTRIES_PER_FILE
}

pub(super) struct OrderStore {
    storage: Arc<dyn Storage>,
    /// Why the home's files cannot be used. They then stay as they are, and the storage is memory.
    damage: Option<String>,
    /// The open orders, and those that have ended since the last write.
    orders: BTreeMap<RideId, Order>,
    are_orders_changed: bool,
    /// The file whose orders are taken over, until the next write empties it.
    version_1: Option<Document>,
    pub(super) feed: Feed,
}

impl OrderStore {
    fn new(storage: Arc<dyn Storage>, damage: Option<String>) -> Self {
        Self {
            storage,
            damage,
            orders: BTreeMap::new(),
            are_orders_changed: false,
            version_1: None,
            feed: Feed::default(),
        }
    }

    pub(super) fn open(home: Option<Arc<dyn Storage>>) -> Self {
        let in_memory = |damage| Self::new(Arc::new(MemoryStorage::default()), damage);
        let Some(folder) = home.clone().and_then(|home| home.subfolder(FOLDER)) else {
            return in_memory(None);
        };
        Self::new(folder, None).load(Document::new(home, VERSION_1_FILE)).unwrap_or_else(|error| {
            tracing::warn!(error, "orders and the feed are not available");
            in_memory(Some(error))
        })
    }

    fn document(&self, name: &str) -> Document {
        Document::new(Some(Arc::clone(&self.storage)), name)
    }

    fn load(mut self, version_1: Document) -> Result<Self, String> {
        let earlier = Content::<Version1Order>::read(&version_1)?;
        let current: Content = Content::read(&self.document(CURRENT_FILE))?;
        self.version_1 = (earlier.version < VERSION).then_some(version_1);
        self.are_orders_changed = self.version_1.is_some();
        let orders = earlier.orders.into_iter().map(Order::from).chain(current.orders);
        self.orders = orders.map(|order| (order.id, order)).collect();

        let full_files = files_before(current.feed.first().map_or(0, |entry| entry.number));
        for file in full_files.saturating_sub(FEED_FILES)..full_files {
            // Readers see a damaged file as a gap.
            let older: Content = Content::read(&self.document(&feed_file(file))).unwrap_or(Content::EMPTY);
            older
                .feed
                .into_iter()
                .filter(|entry| files_before(entry.number) == file)
                .for_each(|entry| self.feed.push(entry));
        }
        current.feed.into_iter().for_each(|entry| self.feed.push(entry));
        self.feed.stored = self.feed.last();
        Ok(self)
    }

    /// Fails if the home's files are damaged.
    pub(super) fn check(&self) -> Result<(), Error> {
        self.damage.clone().map_or(Ok(()), |damage| Err(Error::Storage(damage)))
    }

    /// The open orders, the oldest first.
    pub(super) fn open_orders(&self) -> impl Iterator<Item = &Order> {
        self.orders.values().filter(|order| order.is_open())
    }

    /// The latest order with this key.
    pub(super) fn find(&self, key: &str) -> Result<Option<Order>, Error> {
        let wanted = digest(key);
        let has_key = |order: &Order| order.digests.as_ref().is_some_and(|[key, _]| *key == wanted);
        if let Some(order) = self.orders.values().rfind(|order| has_key(order)) {
            return Ok(Some(order.clone()));
        }
        let ended = Content::read(&self.document(&ended_file(&wanted))).map_err(Error::Storage)?;
        Ok(ended.orders.into_iter().rfind(has_key))
    }

    pub(super) fn put(&mut self, order: &Order) {
        self.are_orders_changed |= self.orders.insert(order.id, order.clone()).as_ref() != Some(order);
    }

    pub(super) fn remove(&mut self, order: &Order) {
        self.are_orders_changed |= self.orders.remove(&order.id).is_some();
    }

    pub(super) fn is_changed(&self) -> bool {
        self.are_orders_changed || self.feed.stored < self.feed.last()
    }

    /// Makes all changes durable. A disk is written on another thread, so that the application's tasks go on.
    pub(super) async fn write(&mut self) -> Result<(), Error> {
        let (mut files, kept) = self.sort_out_ended();
        let last = self.feed.last();
        let entries = |file: u64| {
            self.feed.after(file * ENTRIES_PER_FILE).take(ENTRIES_PER_FILE as usize).cloned().collect()
        };
        for file in files_before(self.feed.stored)..files_before(last) {
            files.insert(feed_file(file), Content { feed: entries(file), ..Content::EMPTY });
        }
        let current = Content {
            version: VERSION,
            orders: kept.values().cloned().collect(),
            feed: entries(files_before(last)),
        };
        let mut writes: Vec<_> =
            files.into_iter().map(|(name, content)| (self.document(&name), content)).collect();
        writes.push((self.document(CURRENT_FILE), current));
        writes.extend(self.version_1.clone().map(|document| (document, Content::EMPTY)));

        let write = move || {
            writes.iter().try_for_each(|(document, content)| document.write(content)).map_err(Error::Storage)
        };
        if self.storage.blocks() {
            hailmesh_rt::spawn_blocking(write).await.map_err(|_| NodeError::Stopped)??;
        } else {
            write()?;
        }
        self.orders = kept;
        self.are_orders_changed = false;
        self.version_1 = None;
        self.feed.stored = last;
        Ok(())
    }

    /// The files that take the ended orders, and the orders that stay: the open ones, and those whose file is damaged.
    fn sort_out_ended(&self) -> (BTreeMap<String, Content>, BTreeMap<RideId, Order>) {
        let mut files = BTreeMap::<String, Content>::new();
        let mut kept = self.orders.clone();
        for order in self.orders.values().filter(|order| !order.is_open()) {
            if let Some([key, _]) = &order.digests {
                let name = ended_file(key);
                let Some(mut file) =
                    files.remove(&name).or_else(|| Content::read(&self.document(&name)).ok())
                else {
                    continue;
                };
                file.orders.retain(|earlier| earlier.digests.as_ref().is_some_and(|[other, _]| other != key));
                file.orders.push(order.clone());
                file.orders.drain(..file.orders.len().saturating_sub(ENDED_PER_FILE_MAX));
                files.insert(name, file);
            }
            kept.remove(&order.id);
        }
        (files, kept)
    }
}
