//! The writer makes batches of records durable beside the loop, and notices a journal that has gone.

use std::sync::Arc;
use std::time::Duration;

use hailmesh_market::Record;
use hailmesh_rt::{JoinHandle, JoinSet};
use hailmesh_store::orders::OrderWrite;
use hailmesh_store::{Error, Store};
use tokio::sync::{Notify, mpsc};

use super::fail_point::{FailPoint, FailPoints};
use crate::clock::Stopwatch;
use crate::home_types::Mark;
use crate::journal_watch::JournalWatch;

/// The store as the loop uses it. Tests of this crate can make it fail.
#[derive(Debug, Clone)]
pub(crate) struct Journal {
    store: Store,
    points: Option<FailPoints>,
    #[cfg(test)]
    pub(crate) faults: Arc<crate::faults::Faults>,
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
            faults: Arc::default(),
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

#[derive(Default)]
pub(crate) struct Writer {
    /// There is only one commit at a time.
    commit: Option<JoinHandle<WriterEvent>>,
    watchdog: Option<(JoinSet<()>, mpsc::Receiver<WriterEvent>)>,
    activity: Arc<Notify>,
}

impl Writer {
    /// A writer that also checks the journal, at most once in each `tick`.
    pub(crate) fn watching(journal: Journal, tick: Duration) -> Self {
        let (events, inbox) = mpsc::channel(1);
        let (mut task, activity) = (JoinSet::new(), Arc::new(Notify::new()));
        let mut watch = JournalWatch::new(&journal.store, Arc::clone(&activity), tick);
        task.spawn(async move {
            loop {
                watch.due().await;
                let event = match (journal.store.verify().await, journal.store.room()) {
                    // An outage matters only to the next write.
                    (Ok(()) | Err(Error::Unavailable { .. }), Ok(())) => continue,
                    (Ok(()) | Err(Error::Unavailable { .. }), Err(error)) => WriterEvent::Full(error),
                    (Err(error), _) => WriterEvent::Lost(error),
                };
                let is_lost = matches!(event, WriterEvent::Lost(_));
                let _ended = events.send(event).await;
                // Another check would take the lock of a journal that its owner is restoring.
                if is_lost {
                    return journal.store.close().await;
                }
            }
        });
        Self { commit: None, watchdog: Some((task, inbox)), activity }
    }

    /// The node is at work, so its journal is checked soon.
    pub(crate) fn note_activity(&self) {
        self.activity.notify_one();
    }

    pub(crate) fn commit(&mut self, journal: Journal, commit: Commit) {
        self.commit = Some(hailmesh_rt::spawn(async move {
            let watch = Stopwatch::start();
            let result = journal.append_all(commit).await;
            WriterEvent::Commit(result, watch.elapsed())
        }));
    }

    /// The result of the commit, or else of the next check that fails. Cancelling loses nothing.
    pub(crate) async fn next(&mut self) -> WriterEvent {
        if let Some(commit) = &mut self.commit {
            let event = commit.await.unwrap_or_else(|error| {
                let failure =
                    Error::Unavailable { what: "the journal".to_owned(), detail: error.to_string() };
                WriterEvent::Commit(Err(failure), Duration::ZERO)
            });
            self.commit = None;
            return event;
        }
        if let Some((_, events)) = &mut self.watchdog
            && let Some(event) = events.recv().await
        {
            return event;
        }
        std::future::pending().await
    }

    /// Ends the checks, and waits for the commit.
    pub(crate) async fn finish(&mut self) {
        if let Some((mut task, _)) = self.watchdog.take() {
            task.shutdown().await;
        }
        if self.commit.is_some() {
            self.next().await;
        }
    }
}
