//! Copies the receipts of booked rides into the office's store, so that a backup holds them.
//!
//! The desk's journal is in no backup: a node that runs on a copy of its journal signs contradictions.

use std::collections::BTreeSet;
use std::time::Duration;

use hailmesh_node::NodeHandle;
use hailmesh_node::market::{RideId, RideView};
use tokio::time::Instant;

use super::DeskService;
use crate::error::{OfficeError, Result};

/// A receipt grows after its ride, by a late signature or a rating. Those of recent rides are copied again this often.
const REFRESH_INTERVAL: Duration = Duration::from_secs(300);
/// A long history takes several steps of the desk, so that it delays no booking.
const RECEIPTS_PER_STEP: usize = 50;

/// The rides whose receipts may have changed since they were copied.
#[derive(Default)]
pub(super) struct StaleReceipts {
    rides: BTreeSet<RideId>,
    listed_at: Option<Instant>,
}

impl StaleReceipts {
    pub(super) fn add_ended<'v>(&mut self, views: impl IntoIterator<Item = &'v RideView>) {
        self.rides.extend(views.into_iter().filter(|view| view.state.is_over()).map(|view| view.ride));
    }

    /// Lists the node's whole history the first time, and later its newest page.
    async fn refresh(&mut self, node: &NodeHandle) -> Result<()> {
        if self.listed_at.is_some_and(|at| at.elapsed() < REFRESH_INTERVAL) {
            return Ok(());
        }
        let mut before = None;
        loop {
            let page = node.rides_page(before, RECEIPTS_PER_STEP).await.map_err(OfficeError::node)?;
            self.add_ended(&page.items);
            before = page.next;
            if before.is_none() || self.listed_at.is_some() {
                self.listed_at = Some(Instant::now());
                return Ok(());
            }
        }
    }
}

impl DeskService {
    /// Copies the newest of the stale receipts.
    pub(super) async fn copy_receipts(&self, node: &NodeHandle, stale: &mut StaleReceipts) -> Result<()> {
        stale.refresh(node).await?;
        let due: Vec<RideId> = stale.rides.iter().rev().take(RECEIPTS_PER_STEP).copied().collect();
        for ride in due {
            if let Some(file) = node.receipt(ride).await.map_err(OfficeError::node)? {
                let copy = "INSERT INTO receipt (ride, file) VALUES (?, ?) \
                            ON CONFLICT (ride) DO UPDATE SET file = excluded.file WHERE file != excluded.file";
                sqlx::query(copy).bind(ride.to_string()).bind(file).execute(&self.office.pool).await?;
            }
            stale.rides.remove(&ride);
        }
        Ok(())
    }

    /// The receipt of a ride that the node lacks, as after a restore.
    pub(super) async fn copied_receipt(&self, ride: RideId) -> Option<Vec<u8>> {
        let query = sqlx::query_scalar("SELECT file FROM receipt WHERE ride = ?").bind(ride.to_string());
        query.fetch_optional(&self.office.pool).await.ok()?
    }
}
