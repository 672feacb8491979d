//! What a home notes about its journal, so that it notices when the journal is replaced.

use hailmesh_market::journal::{Record, SlotRef};
use hailmesh_types::StatementId;

use crate::Error;
use crate::orders::{OrderKey, OrderWrite};

/// Keeps track of a journal's writes in another place.
pub trait Witness: Send + Sync {
    /// As [`StoredOrders::missing`](crate::orders::StoredOrders::missing).
    fn missing_orders(&self) -> &[OrderKey];
    /// These changes are about to be committed.
    fn before(&self, orders: &[OrderWrite]);
    /// These changes are durable.
    fn after(&self, batches: &[&[Record]], orders: &[OrderWrite]);
    /// The newest statement that the journal has stored in this run.
    fn last_statement(&self) -> Option<(SlotRef, StatementId)>;
    /// Checks that the notes are still where the next start looks for them.
    ///
    /// # Errors
    /// [`Error::Missing`].
    fn check(&self) -> Result<(), Error>;
}
