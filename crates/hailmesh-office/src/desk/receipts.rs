//! Copies the receipts of booked rides, with their corrections and payments, into the office's store, so that a backup
//! holds them and complaints follow them.
//!
//! The desk's journal is in no backup: a node that runs on a copy of its journal signs contradictions.

use std::collections::BTreeSet;
use std::time::Duration;

use hailmesh_coop::RideProof;
use hailmesh_node::NodeHandle;
use hailmesh_node::market::{RideId, RideNotes, RideView};
use hailmesh_wire::{CorrectionProof, Payment};
use tokio::time::Instant;

use super::DeskService;
use crate::error::{OfficeError, Result};

/// A receipt grows after its ride, by a late signature or a rating. Those of recent rides are copied again this often.
const REFRESH_INTERVAL: Duration = Duration::from_mins(5);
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
            self.copy_files(node, ride).await?;
            stale.rides.remove(&ride);
        }
        Ok(())
    }

    /// Copies the files of one ride, if it has a receipt.
    pub(super) async fn copy_files(&self, node: &NodeHandle, ride: RideId) -> Result<()> {
        let Some(receipt) = node.receipt(ride).await.map_err(OfficeError::node)? else { return Ok(()) };
        let notes = node.notes(ride).await.map_err(OfficeError::node)?;
        let RideFiles { correction, payment, .. } = RideFiles::new(Vec::new(), &notes);
        let copy = sqlx::query(
            "INSERT INTO receipt (ride, file, correction, payment) VALUES (?1, ?2, ?3, ?4) \
             ON CONFLICT (ride) DO UPDATE SET file = ?2, correction = ?3, payment = ?4 \
             WHERE (file, correction, payment) IS NOT (?2, ?3, ?4)",
        );
        let copy = copy.bind(ride.to_string()).bind(&receipt).bind(correction).bind(payment);
        if copy.execute(&self.office.pool).await?.rows_affected() > 0 {
            let _unless_the_receipt_is_invalid =
                self.office.update_complaints(&RideProof::of_account(receipt, &notes)).await;
        }
        Ok(())
    }

    /// The files of a ride that the node lacks, as after a restore.
    pub(super) async fn copied_files(&self, ride: RideId) -> Option<RideFiles> {
        let query = sqlx::query_as("SELECT file, correction, payment FROM receipt WHERE ride = ?")
            .bind(ride.to_string());
        let (receipt, correction, payment) = query.fetch_optional(&self.office.pool).await.ok()??;
        Some(RideFiles { receipt, correction, payment })
    }
}

/// The signed files of an ended ride.
pub(super) struct RideFiles {
    pub(super) receipt: Vec<u8>,
    pub(super) correction: Option<Vec<u8>>,
    pub(super) payment: Option<Vec<u8>>,
}

impl RideFiles {
    /// The payment file leaves out the driver's payment code, which no erasure could take from a backup.
    pub(super) fn new(receipt: Vec<u8>, notes: &RideNotes) -> Self {
        let payment = notes.payment.clone().map(|payment| Payment { payee: None, ..payment }.encode());
        Self { receipt, correction: notes.correction.as_ref().map(CorrectionProof::encode), payment }
    }
}
