//! The event loop of a browser.

use std::sync::OnceLock;
use std::time::Duration;

pub use n0_future::task::{JoinHandle, JoinSet, spawn};
pub use n0_future::time::{
    Elapsed, Instant, Instant as Monotonic, MissedTickBehavior, SystemTime, interval, sleep, sleep_until,
    timeout,
};

static SOURCE: OnceLock<fn() -> Duration> = OnceLock::new();

/// The time of day: that of [`set_source`], or else the phone's.
#[must_use]
pub fn now() -> SystemTime {
    SOURCE.get().map_or_else(SystemTime::now, |since_1970| SystemTime::UNIX_EPOCH + since_1970())
}

/// Replaces the phone's clock, which may be wrong, by one that gives the time since 1970. The first call counts.
pub fn set_source(since_1970: fn() -> Duration) {
    SOURCE.get_or_init(|| since_1970);
}

/// Runs a computation as a task. A browser has one thread, so timers and messages that are due come first,
/// and later ones wait for it.
pub fn spawn_blocking<T: 'static>(compute: impl FnOnce() -> T + 'static) -> JoinHandle<T> {
    spawn(async move {
        sleep(Duration::from_millis(1)).await;
        compute()
    })
}

/// Waits for a future until a deadline.
///
/// # Errors
/// When the deadline comes first.
pub async fn timeout_at<F: Future>(deadline: Instant, future: F) -> Result<F::Output, Elapsed> {
    timeout(deadline.saturating_duration_since(Instant::now()), future).await
}

pub(crate) const fn deadline(at: Monotonic) -> Instant {
    at
}

pub(crate) const fn monotonic(at: Instant) -> Monotonic {
    at
}

/// A browser opens no files, and never lacks any.
pub mod fd_limit {
    /// There is no limit.
    #[must_use]
    pub const fn limit() -> Option<u64> {
        None
    }

    /// Never.
    #[must_use]
    pub const fn none_left() -> bool {
        false
    }

    /// No error means too many open files.
    #[must_use]
    pub const fn are_lacking(_reason: &str) -> bool {
        false
    }
}

/// A browser has no files.
#[derive(Debug, Default)]
pub struct FileWatch;

impl FileWatch {
    /// Watches nothing.
    ///
    /// # Errors
    /// Never.
    pub fn new(_files: &[std::path::PathBuf]) -> std::io::Result<Self> {
        Ok(Self)
    }

    /// Never returns.
    pub async fn changed(&mut self) {
        std::future::pending().await
    }
}
