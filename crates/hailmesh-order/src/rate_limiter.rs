//! A rate limiter for the searches of a node's orders.
//!
//! Each search asks the same near cars. Fifty at once would outbid each other, and reach those cars' limits (P20).

use std::time::Duration;

/// How many further searches may begin together with one.
const BURST_SEARCHES: u32 = 3;

/// Limits how often the orders of one node begin a search.
#[derive(Debug, Default)]
pub struct SearchRateLimiter {
    /// When all searches so far would have begun without a burst.
    next_at: Duration,
}

impl SearchRateLimiter {
    /// The time between two searches, and after which one that was put off should be tried again.
    pub const INTERVAL: Duration = Duration::from_millis(500);

    /// Whether a search may begin now. `now` is the time on a monotonic clock.
    pub fn take_turn(&mut self, now: Duration) -> bool {
        let is_due = self.next_at <= now + Self::INTERVAL * BURST_SEARCHES;
        if is_due {
            self.next_at = now.max(self.next_at) + Self::INTERVAL;
        }
        is_due
    }
}
