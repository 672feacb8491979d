//! When a node checks that it still has its journal, and room for it.

use std::sync::Arc;

use hailmesh_rt::FileWatch;
use hailmesh_rt::time::{Duration, Instant, sleep_until};
use hailmesh_store::Store;
use tokio::sync::Notify;

/// The least time between two checks.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// Calls for a check when the journal's file has changed or its node is at work. An idle node needs none, except that a
/// session with a database server must be kept alive, since it holds the journal's lock.
#[derive(Debug)]
pub struct JournalWatch {
    file: FileWatch,
    is_on_server: bool,
    activity: Arc<Notify>,
    interval: Duration,
    checked_at: Instant,
}

impl JournalWatch {
    /// A watch that calls for at most one check in each `tick`. `activity` tells that the node is at work.
    #[must_use]
    pub fn new(store: &Store, activity: Arc<Notify>, tick: Duration) -> Self {
        let file = FileWatch::new(store.file().map(Into::into).as_slice());
        Self {
            file: file
                .inspect_err(|error| tracing::warn!(%error, "the journal is not watched"))
                .unwrap_or_default(),
            is_on_server: store.kind() == "postgres",
            activity,
            interval: CHECK_INTERVAL.max(tick),
            checked_at: Instant::now(),
        }
    }

    /// Waits until a check is due.
    pub async fn due(&mut self) {
        if !self.is_on_server {
            tokio::select! {
                () = self.file.changed() => {}
                () = self.activity.notified() => {}
            }
        }
        sleep_until(self.checked_at + self.interval).await;
        self.checked_at = Instant::now();
    }
}
