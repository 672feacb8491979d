//! A rate limiter for the searches of orders.
//!
//! Each search asks the same near cars. Fifty at once would outbid each other, and reach those cars' limits (P20).

use hailmesh_rt::time::{Duration, Instant};
use parking_lot::Mutex;
use tokio::sync::Notify;

const SEARCH_INTERVAL: Duration = Duration::from_millis(500);
/// How many further searches may begin together with one.
const BURST_SEARCHES: u32 = 3;

pub(super) struct SearchRateLimiter {
    /// When all searches so far would have begun without a burst.
    next_at: Mutex<Instant>,
    refused: Notify,
}

impl SearchRateLimiter {
    pub(super) fn new() -> Self {
        Self { next_at: Mutex::new(Instant::now()), refused: Notify::new() }
    }

    /// Whether a search may begin now.
    pub(super) fn take_turn(&self) -> bool {
        let now = Instant::now();
        let mut next_at = self.next_at.lock();
        let is_due = *next_at <= now + SEARCH_INTERVAL * BURST_SEARCHES;
        if is_due {
            *next_at = now.max(*next_at) + SEARCH_INTERVAL;
        } else {
            self.refused.notify_one();
        }
        is_due
    }

    /// Waits until a search has been put off, and returns when it should be tried again.
    pub(super) async fn put_off(&self) -> Instant {
        self.refused.notified().await;
        Instant::now() + SEARCH_INTERVAL
    }
}
