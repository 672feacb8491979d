//! Computes proofs of work outside the loop, one after the other on a blocking thread.

use std::sync::OnceLock;

use futures::future::BoxFuture;
use hailmesh_market::WorkOrder;
use hailmesh_wire::{pow_challenge, pow_search};
use tokio::sync::{Semaphore, mpsc};

/// Maximum number of proofs that may wait for the loop.
const PENDING_PROOFS_MAX: usize = 64;
/// Candidates tried in one piece: a hundredth of a second or two.
const TRIES_PER_BATCH: u64 = 1 << 14;

/// Runs `pow_solve` for a challenge, its bits and the first candidate; none if it cannot.
type WorkSolver = fn(Vec<u8>, u8, u64) -> BoxFuture<'static, Option<[u8; 8]>>;
/// The threads on which all nodes of this process compute proofs.
static THREADS: Semaphore = Semaphore::const_new(4);
static SOLVER: OnceLock<WorkSolver> = OnceLock::new();

/// Sets the proof-of-work solver for all nodes of this process. A browser has no blocking threads.
pub fn set_work_solver(solver: WorkSolver) {
    SOLVER.get_or_init(|| solver);
}

/// An order and its proof.
pub(crate) type Found = (WorkOrder, [u8; 8]);

/// Starts its task with the first order.
#[derive(Default)]
pub(crate) struct Worker(Option<(mpsc::UnboundedSender<WorkOrder>, mpsc::Receiver<Found>)>);

impl Worker {
    pub(crate) fn begin(&mut self, order: WorkOrder) {
        if self.0.get_or_insert_with(spawn_worker).0.send(order).is_err() {
            tracing::warn!("the worker for proofs of work has ended");
        }
    }

    /// The next proof; none at once if none was ever ordered.
    pub(crate) async fn next(&mut self) -> Option<Found> {
        self.0.as_mut()?.1.recv().await
    }
}

/// Starts the worker. It ends when either end of the queues is dropped. The queue of orders
/// has no limit: the marketplace gives few at a time, and none may be lost.
fn spawn_worker() -> (mpsc::UnboundedSender<WorkOrder>, mpsc::Receiver<Found>) {
    let (orders, mut inbox) = mpsc::unbounded_channel::<WorkOrder>();
    let (outbox, found) = mpsc::channel(PENDING_PROOFS_MAX);
    hailmesh_rt::spawn(async move {
        while let Some(order) = inbox.recv().await {
            let Some(pow) = find(&order, || !outbox.is_closed()).await else { break };
            if outbox.send((order, pow)).await.is_err() {
                break;
            }
        }
    });
    (orders, found)
}

async fn find(order: &WorkOrder, wanted: impl Fn() -> bool) -> Option<[u8; 8]> {
    let WorkOrder { network, signer, cell, issued, bits, mut first } = *order;
    if let Some(solve) = SOLVER.get()
        && let Some(pow) = solve(pow_challenge(network, &signer, cell, issued), bits, first).await
    {
        return Some(pow);
    }
    while wanted() {
        let piece = move || pow_search(network, &signer, cell, issued, bits, first, TRIES_PER_BATCH);
        let _thread = THREADS.acquire().await;
        let found = hailmesh_rt::spawn_blocking(piece).await.ok()?;
        if found.is_some() {
            return found;
        }
        first = first.wrapping_add(TRIES_PER_BATCH);
    }
    None
}

#[cfg(test)]
mod tests {
    use hailmesh_types::{NetworkName, PublicKey, Timestamp};
    use hailmesh_wire::{NetworkId, SigningKey, pow_ok};

    use super::*;

    #[tokio::test]
    async fn orders_come_back_as_proofs() {
        let (orders, mut found) = spawn_worker();
        let signer = PublicKey::from(SigningKey::from_bytes(&[7; 32]).verifying_key());
        let network = NetworkId::of(&NetworkName::default());
        for cell in 0..3 {
            let order =
                WorkOrder { network, signer, cell, issued: Timestamp::MIN, bits: 6, first: u64::MAX - 3 };
            orders.send(order).unwrap();
        }
        for cell in 0..3 {
            let (order, pow) = found.recv().await.unwrap();
            assert_eq!(order.cell, cell);
            assert!(pow_ok(network, &signer, cell, Timestamp::MIN, &pow, 6));
        }
    }

    #[tokio::test]
    async fn the_search_stops_when_no_answer_is_needed() {
        let signer = PublicKey::from(SigningKey::from_bytes(&[7; 32]).verifying_key());
        let network = NetworkId::of(&NetworkName::default());
        let order = WorkOrder { network, signer, cell: 0, issued: Timestamp::MIN, bits: 32, first: 0 };
        assert_eq!(find(&order, || false).await, None);
    }
}
