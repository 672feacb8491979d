//! The journal's orders and feed. Only the node's account may use them.

use hailmesh_store::orders::{OrderKey, OrderWrite, StoredOrders};

use super::NodeHandle;
use crate::engine::Request;
use crate::error::NodeError;

#[doc(hidden)]
impl NodeHandle {
    /// The open orders and the feed.
    pub async fn stored_orders(&self) -> Result<StoredOrders, NodeError> {
        self.shared.journal.orders().await.map_err(NodeError::of_store)
    }

    /// The keys of the ended orders in a database.
    pub async fn ended_order_keys(&self) -> Result<Vec<OrderKey>, NodeError> {
        Ok(self.shared.journal.order_keys().await.map_err(NodeError::of_store)?.ended)
    }

    /// The last order that has ended under this key.
    pub async fn ended_order(&self, key: OrderKey) -> Result<Option<String>, NodeError> {
        self.shared.journal.ended_order(key).await.map_err(NodeError::of_store)
    }

    /// Makes these changes durable in the node's next commit.
    pub async fn write_orders(&self, writes: Vec<OrderWrite>) -> Result<(), NodeError> {
        self.ask(|reply| Request::WriteOrders(writes, reply)).await?
    }

    /// Whether the journal outlasts the process.
    #[must_use]
    pub fn is_journal_durable(&self) -> bool {
        self.shared.journal.kind() != "memory"
    }

    /// Whether orders and the feed outlast the process.
    #[doc(hidden)]
    #[must_use]
    pub fn has_durable_orders(&self) -> bool {
        self.shared.journal.has_durable_orders()
    }
}
