//! Orders and the feed, as a journal holds them: JSON documents that only the node's account interprets.

use hailmesh_market::journal::RideId;

use crate::fleet::CarDocument;

/// Maximum number of ended orders in a journal. The oldest are deleted.
pub const ENDED_ORDERS_KEPT: u64 = 65_536;
/// Maximum number of entries of the feed. The oldest are deleted.
pub const FEED_ENTRIES_KEPT: u64 = 16_384;

/// The SHA-256 of an order's idempotency key.
pub type OrderKey = [u8; 32];

/// One change, which is safe to repeat.
#[derive(Clone, PartialEq, Eq)]
pub enum OrderWrite {
    /// Sets the document that names the feed and the version of all others.
    Header(String),
    /// Inserts or replaces an open order.
    Open(OrderKey, String),
    /// Deletes an open order.
    Close(OrderKey),
    /// Inserts or replaces an ended order, which is then the newest.
    Ended(OrderKey, String),
    /// Inserts or replaces the feed's entry with this number, from 1.
    Entry(u64, String),
    /// The same in a fleet's feed, which is longer.
    FleetEntry(u64, String),
    /// Inserts or replaces a document of a fleet's car.
    Document(CarDocument),
    /// Sets whether a car's start leaves this ended ride out (P11.10).
    Evicted(RideId, bool),
}

/// Shows no document, since one may hold places and names.
impl std::fmt::Debug for OrderWrite {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("OrderWrite")
    }
}

/// What a node reads at its start.
#[derive(Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct StoredOrders {
    /// None in a journal that has had no feed.
    pub header: Option<String>,
    /// The open orders, by their keys.
    pub open: Vec<String>,
    /// The feed, by its numbers; of a fleet's only the newest entries.
    pub feed: Vec<String>,
    /// The orders whose newest state is in a store that is gone. Their rows in this one, if any, are outdated.
    pub missing: Vec<OrderKey>,
}

/// The keys of a journal's orders.
#[derive(Debug, Clone, Default)]
pub struct OrderKeys {
    /// The keys of the open orders.
    pub open: Vec<OrderKey>,
    /// The keys of the ended orders.
    pub ended: Vec<OrderKey>,
}
