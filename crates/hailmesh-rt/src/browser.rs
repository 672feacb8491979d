//! The event loop of a browser.

pub use n0_future::task::{JoinHandle, JoinSet, spawn};
pub use n0_future::time::{
    Elapsed, Instant, Instant as Monotonic, MissedTickBehavior, SystemTime, interval, sleep, sleep_until,
    timeout,
};

/// Runs a computation as a task. A browser has one thread, so timers and messages that are due come first,
/// and later ones wait for it.
pub fn spawn_blocking<T: 'static>(compute: impl FnOnce() -> T + 'static) -> JoinHandle<T> {
    spawn(async move {
        sleep(std::time::Duration::from_millis(1)).await;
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
