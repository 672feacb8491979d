//! The writer: a task that makes batches of records durable, in order, and reports each
//! commit.

use std::time::Duration;

use hailmesh_market::Record;
use hailmesh_store::orders::OrderWrite;
use hailmesh_store::{Error, Store};
use tokio::sync::mpsc;

use super::fail_point::{FailPoint, FailPoints};
use crate::clock::Stopwatch;
use crate::home_types::Mark;

/// How often the node checks that it still has its journal. Without a connection to its server, it holds no lock.
const VERIFY_INTERVAL: Duration = Duration::from_secs(2);

/// The store as the loop uses it. Tests of this crate can make it fail.
#[derive(Debug, Clone)]
pub(crate) struct Journal {
    store: Store,
    points: Option<FailPoints>,
    #[cfg(test)]
    pub(crate) faults: std::sync::Arc<crate::faults::Faults>,
}

/// What becomes durable in one transaction.
#[derive(Debug, Default)]
pub(crate) struct Commit {
    pub(crate) batches: Vec<Vec<Record>>,
    pub(crate) orders: Vec<OrderWrite>,
}

/// A message of the writer.
#[derive(Debug)]
pub(crate) enum WriterEvent {
    /// The result of a commit, and its duration.
    Commit(Result<(), Error>, Duration),
    /// The store has no room for new promises.
    Full(Error),
    /// The journal has gone, or another node has it.
    Lost(Error),
}

impl Journal {
    pub(crate) fn new(store: Store, points: Option<FailPoints>) -> Self {
        Self {
            store,
            points,
            #[cfg(test)]
            faults: std::sync::Arc::default(),
        }
    }

    /// The store, for everything except new records.
    pub(crate) fn store(&self) -> &Store {
        &self.store
    }

    fn fault(&self) -> Result<(), Error> {
        #[cfg(test)]
        if self.faults.store.load(std::sync::atomic::Ordering::SeqCst) {
            let detail = "a fault caused by the test".to_owned();
            return Err(Error::Unavailable { what: "the journal".to_owned(), detail });
        }
        Ok(())
    }

    pub(crate) async fn append_all(&self, Commit { batches, orders }: Commit) -> Result<(), Error> {
        self.fault()?;
        self.reach(FailPoint::BeforeCommit(&batches));
        self.store.append_with_orders(&batches, &orders).await?;
        self.reach(FailPoint::AfterCommit(&batches));
        Ok(())
    }

    /// Calls the callback of the fail points, if there is one.
    pub(crate) fn reach(&self, point: FailPoint<'_>) {
        if let Some(points) = &self.points {
            points.reach(point);
        }
    }

    /// Checks that the store can hold new records.
    pub(crate) async fn check(&self) -> Result<(), Error> {
        self.fault()?;
        self.store.check().await
    }

    /// Checks the store again and reads the journal.
    pub(crate) async fn reload(&self, mark: Option<Mark>) -> Result<Vec<Record>, Error> {
        self.check().await?;
        if let Some(mark) = mark {
            self.store.set_start_mark(mark).await?;
        }
        self.store.load().await
    }
}

/// Starts the writer, which checks for disk space at the interval `look`. It ends when the sender of
/// commits is dropped.
pub(crate) fn spawn_writer(
    journal: Journal,
    look: Duration,
) -> (mpsc::Sender<Commit>, mpsc::Receiver<WriterEvent>) {
    let (commits, mut inbox) = mpsc::channel(1);
    let (events, outbox) = mpsc::channel(1);
    hailmesh_rt::spawn(async move {
        let mut looks = hailmesh_rt::time::interval(look);
        looks.set_missed_tick_behavior(hailmesh_rt::time::MissedTickBehavior::Delay);
        let mut checked_at = hailmesh_rt::time::Instant::now();
        loop {
            let event = tokio::select! {
                biased;
                commit = inbox.recv() => {
                    let Some(commit) = commit else { break };
                    let watch = Stopwatch::start();
                    let result = journal.append_all(commit).await;
                    WriterEvent::Commit(result, watch.elapsed())
                }
                _ = looks.tick() => {
                    let mut verified = Ok(());
                    if checked_at.elapsed() >= VERIFY_INTERVAL {
                        verified = journal.store.verify().await;
                        checked_at = hailmesh_rt::time::Instant::now();
                    }
                    match (verified, journal.store.room()) {
                        // An outage matters only to the next write.
                        (Ok(()) | Err(Error::Unavailable { .. }), Ok(())) => continue,
                        (Ok(()) | Err(Error::Unavailable { .. }), Err(error)) => WriterEvent::Full(error),
                        (Err(error), _) => WriterEvent::Lost(error),
                    }
                }
            };
            let is_lost = matches!(event, WriterEvent::Lost(_));
            if events.send(event).await.is_err() {
                break;
            }
            // Another check would take the lock of a journal that its owner is restoring.
            if is_lost {
                journal.store.close().await;
            }
        }
    });
    (commits, outbox)
}
