//! tokio, and the operating system.

pub mod fd_limit;
mod file_watch;

pub use std::time::{Instant as Monotonic, SystemTime};

pub use tokio::task::{JoinHandle, JoinSet, spawn, spawn_blocking};
pub use tokio::time::error::Elapsed;
pub use tokio::time::{Instant, MissedTickBehavior, interval, sleep, sleep_until, timeout, timeout_at};

pub use self::file_watch::FileWatch;

/// The time of day.
#[must_use]
pub fn now() -> SystemTime {
    SystemTime::now()
}

pub(crate) fn deadline(at: Monotonic) -> Instant {
    at.into()
}

pub(crate) fn monotonic(at: Instant) -> Monotonic {
    at.into()
}
