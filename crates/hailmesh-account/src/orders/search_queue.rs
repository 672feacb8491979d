//! Applies the rate limit of searches by the node's clock, and wakes the follower for those that were put off.

use hailmesh_order::SearchRateLimiter;
use hailmesh_rt::time::Instant;
use parking_lot::Mutex;
use tokio::sync::Notify;

pub(super) struct SearchQueue {
    started: Instant,
    limiter: Mutex<SearchRateLimiter>,
    refused: Notify,
}

impl SearchQueue {
    pub(super) fn new() -> Self {
        Self { started: Instant::now(), limiter: Mutex::default(), refused: Notify::new() }
    }

    /// Whether a search may begin now.
    pub(super) fn take_turn(&self) -> bool {
        let is_due = self.limiter.lock().take_turn(self.started.elapsed());
        if !is_due {
            self.refused.notify_one();
        }
        is_due
    }

    /// Waits until a search has been put off, and returns when it should be tried again.
    pub(super) async fn put_off(&self) -> Instant {
        self.refused.notified().await;
        Instant::now() + SearchRateLimiter::INTERVAL
    }
}
