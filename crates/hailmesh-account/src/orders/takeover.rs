//! Takes orders that are stored in files (versions 1 and 2) into the journal.
//!
//! One transaction stores all that the journal lacks, and then the files are removed. A node that is killed in between
//! does the same again.

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_node::market::RideId;
use hailmesh_order::{Digests, Order, OrderReason, SavedTrip, Terms, stored};
use hailmesh_types::{Duration, plain_text};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::feed::FeedEntry;
use crate::storage::{Document, Storage};

/// The one file of version 1.
const SDK_FILE: &str = "orders.json";
/// Version 2 has the open orders and the newest entries in this file, beside `feed-N.json` and `ended-XXX.json`.
const CURRENT_FILE: &str = "orders/current.json";
const VERSION_MAX: u32 = 2;

#[derive(Deserialize)]
struct Content<O> {
    version: u32,
    orders: Vec<O>,
    #[serde(default)]
    feed: Vec<FeedEntry>,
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
        let mut order =
            Self::single_search(ride, key, search.and_then(|trip| trip.resumed(Duration::ZERO)).as_ref());
        // Whether such a search has had a car is asked of the journal.
        if order.trip.is_none() {
            order.give_up();
        }
        order
    }
}

#[derive(Deserialize)]
struct Version2Order {
    #[serde(flatten)]
    order: Order,
    /// Set if the order itself was cancelling its ride.
    leaving: Option<OrderReason>,
    #[serde(with = "stored")]
    replaced_ride: Option<RideId>,
}

impl From<Version2Order> for Order {
    fn from(Version2Order { mut order, leaving, replaced_ride }: Version2Order) -> Self {
        order.former_rides.extend(replaced_ride.filter(|ride| *ride != order.ride));
        order.terms = order.trip.as_ref().map_or_default(Terms::of);
        order.retry_at = order.retry_at.or(leaving.and(order.id.made()));
        order
    }
}

/// What a home's files hold.
#[derive(Default)]
pub(super) struct OrderFiles {
    pub(super) orders: BTreeMap<RideId, Order>,
    pub(super) feed: BTreeMap<u64, FeedEntry>,
    /// The files that were read whole.
    pub(super) names: Vec<String>,
    /// Why a file of ended orders cannot be read, by the first digits of its keys' digests.
    pub(super) damaged: BTreeMap<String, String>,
}

impl OrderFiles {
    /// Fails if the open orders cannot be read. A damaged file of the feed is a gap for its readers.
    pub(super) fn read(home: &Arc<dyn Storage>) -> Result<Self, String> {
        let mut files = Self::default();
        files.add::<Version1Order>(home, SDK_FILE)?;
        let names = home.list("orders").map_err(|error| format!("{}: {error}", home.describe("orders")))?;
        for name in names.iter().filter(|name| name.ends_with(".json") && *name != CURRENT_FILE) {
            let Err(error) = files.add::<Version2Order>(home, name) else { continue };
            tracing::warn!(error, "a file of orders is not taken over");
            let digits = name.strip_prefix("orders/ended-").and_then(|rest| rest.strip_suffix(".json"));
            files.damaged.extend(digits.map(|digits| (digits.to_owned(), error)));
        }
        if names.iter().any(|name| name == CURRENT_FILE) {
            files.add::<Version2Order>(home, CURRENT_FILE)?;
        }
        Ok(files)
    }

    fn add<O: DeserializeOwned + Into<Order>>(
        &mut self,
        home: &Arc<dyn Storage>,
        name: &str,
    ) -> Result<(), String> {
        let document = Document::new(Some(Arc::clone(home)), name);
        let Some(bytes) = document.bytes()? else { return Ok(()) };
        let text = plain_text(&bytes).map_err(|error| document.explain(error.to_string()))?;
        let content: Content<O> = serde_json::from_str(&text).map_err(|error| {
            document
                .explain(format!("{error}; repair it: without it, a repeated order may send a second car"))
        })?;
        if content.version > VERSION_MAX {
            return Err(document.explain(format!("no release has written version {}", content.version)));
        }
        self.orders.extend(content.orders.into_iter().map(O::into).map(|order| (order.id, order)));
        self.feed.extend(content.feed.into_iter().map(|entry| (entry.number, entry)));
        self.names.push(name.to_owned());
        Ok(())
    }
}
