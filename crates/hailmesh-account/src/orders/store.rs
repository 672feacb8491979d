//! The open orders and the feed in memory, and their way into the node's journal.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hailmesh_node::NodeHandle;
use hailmesh_node::market::RideId;
use hailmesh_node::orders::{OrderKey, OrderWrite};
use hailmesh_order::{Order, digest};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::feed::Feed;
use super::takeover::OrderFiles;
use crate::error::{AccountRefusal, Error};
use crate::storage::Storage;

/// The version of the documents. Versions 1 and 2 were files.
const VERSION: u32 = 3;

#[derive(Serialize, Deserialize)]
struct Header {
    version: u32,
    feed_id: String,
}

pub(super) struct OrderStore {
    node: NodeHandle,
    /// The open orders, and those that have ended since the last write.
    orders: BTreeMap<RideId, Order>,
    changed: BTreeSet<RideId>,
    /// Further changes for the next write.
    unwritten: Vec<OrderWrite>,
    /// Why the stored orders cannot be read. Nothing is written then, and only single searches work.
    damage: Option<String>,
    /// As [`OrderFiles::damaged`].
    damaged_files: BTreeMap<String, String>,
    /// The orders whose newest state the journal lacks. Any of them may have a car.
    missing: BTreeSet<OrderKey>,
    pub(super) feed: Feed,
}

pub(super) fn decode<T: DeserializeOwned>(body: &str) -> Result<T, Error> {
    // The parser's message could quote a name.
    serde_json::from_str(body)
        .map_err(|_| Error::Storage("the journal has a damaged order or feed entry".to_owned()))
}

/// JSON in ASCII, since the encoding of a Postgres database may lack the letters of a name.
pub(crate) fn encode(document: &impl Serialize) -> String {
    let json = serde_json::to_string(document).expect("the keys of all maps are text");
    let mut ascii = String::with_capacity(json.len());
    for unit in json.encode_utf16() {
        match u8::try_from(unit).ok().filter(u8::is_ascii) {
            Some(byte) => ascii.push(byte.into()),
            None => ascii.push_str(&format!("\\u{unit:04x}")),
        }
    }
    ascii
}

impl OrderStore {
    fn new(node: &NodeHandle, damage: Option<String>) -> Self {
        Self {
            node: node.clone(),
            orders: BTreeMap::new(),
            changed: BTreeSet::new(),
            unwritten: Vec::new(),
            damage,
            damaged_files: BTreeMap::new(),
            missing: BTreeSet::new(),
            feed: Feed::default(),
        }
    }

    /// Fails while the journal is unavailable.
    pub(super) async fn open(node: &NodeHandle, home: Option<&Arc<dyn Storage>>) -> Result<Self, Error> {
        match Self::new(node, None).load(home).await {
            Err(Error::Storage(error)) => {
                tracing::warn!(error, "orders and the feed are not available");
                Ok(Self::new(node, Some(error)))
            }
            loaded => loaded,
        }
    }

    async fn load(mut self, home: Option<&Arc<dyn Storage>>) -> Result<Self, Error> {
        let stored = self.node.stored_orders().await?;
        let header = match &stored.header {
            Some(body) => decode(body)?,
            None => Header { version: VERSION, feed_id: self.node.new_ride_id().await?.to_string() },
        };
        if header.version > VERSION {
            return Err(Error::Storage(format!("orders of version {} need a later release", header.version)));
        }
        self.unwritten.extend(stored.header.is_none().then(|| OrderWrite::Header(encode(&header))));
        self.feed.id = header.feed_id;
        self.missing = stored.missing.iter().copied().collect();
        for body in &stored.open {
            let order: Order = decode(body)?;
            if !self.missing.contains(&order.row_key()) {
                self.orders.insert(order.id, order);
            }
        }
        for body in &stored.feed {
            self.feed.push(decode(body)?);
        }
        self.feed.stored = self.feed.last();
        match home {
            Some(home) => self.take_over(home).await?,
            None => self.write().await?,
        }
        Ok(self)
    }

    async fn take_over(&mut self, home: &Arc<dyn Storage>) -> Result<(), Error> {
        let files = OrderFiles::read(home).map_err(Error::Storage)?;
        let open: BTreeSet<OrderKey> = self.orders.values().map(Order::row_key).collect();
        for order in files.orders.values().filter(|order| !open.contains(&order.row_key())) {
            if self.node.ended_order(order.row_key()).await?.is_none() {
                self.put(order);
            }
        }
        if self.feed.last() == 0 {
            files.feed.into_values().for_each(|entry| self.feed.push(entry));
        }
        self.damaged_files = files.damaged;
        self.write().await?;
        for name in files.names.iter().filter(|_| self.node.has_durable_orders()) {
            home.remove(name)
                .unwrap_or_else(|error| tracing::warn!(%error, "a file of orders is not removed"));
        }
        Ok(())
    }

    /// Fails if the stored orders are damaged.
    pub(super) fn check(&self) -> Result<(), Error> {
        self.damage.clone().map_or(Ok(()), |damage| Err(Error::Storage(damage)))
    }

    /// The open orders, the oldest first.
    pub(super) fn open_orders(&self) -> impl Iterator<Item = &Order> {
        self.orders.values().filter(|order| order.is_open())
    }

    /// The latest order with this key.
    pub(super) async fn find(&self, key: &str) -> Result<Option<Order>, Error> {
        let wanted = digest(key);
        if self.missing.contains(wanted.as_bytes()) {
            return Err(Error::WrongState(AccountRefusal::OrderLost.into()));
        }
        let digits = wanted.to_string();
        let has_key = |order: &&Order| order.digests.as_ref().is_some_and(|[key, _]| *key == digits);
        if let Some(order) = self.orders.values().rfind(has_key) {
            return Ok(Some(order.clone()));
        }
        if let Some(body) = self.node.ended_order(*wanted.as_bytes()).await? {
            return decode(&body).map(Some);
        }
        let damaged = self.damaged_files.iter().find(|(first, _)| digits.starts_with(*first));
        damaged.map_or(Ok(None), |(_, error)| Err(Error::Storage(error.clone())))
    }

    /// As [`OrderStore::find`], for a caller that can do without a damaged order.
    pub(super) async fn find_readable(&self, key: &str) -> Result<Option<Order>, Error> {
        match self.find(key).await {
            Err(Error::Storage(_) | Error::WrongState(_)) => Ok(None),
            found => found,
        }
    }

    /// The keys of the orders that the feed knows, by their rides, and whether those are all orders.
    pub(super) fn keys_in_feed(&self) -> (BTreeMap<RideId, String>, bool) {
        let keys = self.feed.after(0).filter_map(|entry| Some((entry.ride, entry.order_key.clone()?)));
        (keys.collect(), self.feed.after(0).next().is_some_and(|first| first.number == 1))
    }

    pub(super) fn put(&mut self, order: &Order) {
        if self.orders.insert(order.id, order.clone()).as_ref() != Some(order) {
            self.changed.insert(order.id);
        }
    }

    pub(super) fn remove(&mut self, order: &Order) {
        self.orders.remove(&order.id);
        self.unwritten.push(OrderWrite::Close(order.row_key()));
    }

    /// Makes all changes durable, in one transaction.
    pub(super) async fn write(&mut self) -> Result<(), Error> {
        let mut writes = self.unwritten.clone();
        for order in self.changed.iter().filter_map(|id| self.orders.get(id)) {
            let key = order.row_key();
            if order.is_open() {
                writes.push(OrderWrite::Open(key, encode(order)));
            } else {
                writes.push(OrderWrite::Close(key));
                writes.extend(order.digests.as_ref().map(|_| OrderWrite::Ended(key, encode(order))));
            }
        }
        writes.extend(
            self.feed.after(self.feed.stored).map(|entry| OrderWrite::Entry(entry.number, encode(entry))),
        );
        if writes.is_empty() || self.damage.is_some() {
            return Ok(());
        }
        self.node.write_orders(writes).await?;
        self.unwritten.clear();
        self.changed.clear();
        self.orders.retain(|_, order| order.is_open());
        self.feed.stored = self.feed.last();
        Ok(())
    }
}
