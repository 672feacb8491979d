//! A runtime abstraction over tokio and the browser: tasks, timers, clocks, changes to files and the limit of open files.
//!
//! Natively these are the items of tokio and `std`. In a browser they have the same names and run on its event
//! loop. Portable code takes them from here; tokio's channels and `select!` work on both.
#![forbid(unsafe_code)]

mod reply;

// The one place of this crate that knows the platform.
#[cfg(target_family = "wasm")]
mod browser;
#[cfg(not(target_family = "wasm"))]
mod native;
#[cfg(target_family = "wasm")]
use browser as platform;
#[cfg(not(target_family = "wasm"))]
use native as platform;

pub use platform::{FileWatch, JoinHandle, JoinSet, fd_limit, spawn, spawn_blocking};
pub use reply::reply;

/// Timers.
pub mod time {
    pub use std::time::Duration;

    pub use crate::platform::{
        Elapsed, Instant, MissedTickBehavior, interval, sleep, sleep_until, timeout, timeout_at,
    };
}

/// The machine's clocks. Those of `std` panic in a browser.
pub mod clock {
    #[cfg(target_family = "wasm")]
    pub use crate::platform::set_source;
    pub use crate::platform::{Monotonic as Instant, SystemTime, now};

    /// The monotonic clock as timers see it. It stands still while tokio's is paused.
    #[must_use]
    pub fn of_timers() -> Instant {
        crate::platform::monotonic(crate::time::Instant::now())
    }

    /// The timer's instant for a reading of the monotonic clock.
    #[must_use]
    pub fn deadline(at: Instant) -> crate::time::Instant {
        crate::platform::deadline(at)
    }
}
