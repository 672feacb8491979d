//! How the node follows a step of the wall clock (P12).
//!
//! Other nodes tolerate a small difference, so the node's clock makes that up gradually, and no timer notices. After a
//! larger step they would ignore this node, so its clock jumps.

use super::Engine;

impl Engine {
    pub(super) async fn follow_clock(&mut self) {
        // The fleet's node reports a step for all its cars.
        if let Some(step) = self.clock.slew().filter(|_| self.link.car.is_none()) {
            self.metrics.clock_jump();
            self.skew.forget();
            let seconds = step.by_ms / 1_000;
            self.problem(
                &format!("the clock of this machine has moved by {seconds} s (after sleep, or it was set)"),
                "do nothing if the time is right now; NTP keeps it right",
            );
        }
        if self.clock.is_off_by_more_than(self.config.limits.clock_tolerance) {
            self.jump().await;
        } else if self.clock.lag_ms() > 0 && !self.market.is_matching(self.clock.now()) {
            // Most steps forwards are sleep, which has really passed for the other side of a ride.
            self.clock.check();
        }
    }

    async fn jump(&mut self) {
        if self.halt.is_none() {
            self.market.prepare_for_clock_jump(self.clock.now());
            self.drain().await;
        }
        // After a step back every timer would be late by that much, so the node sets them again from the store.
        if self.clock.check().is_some_and(|jump| jump.by_ms < 0) && self.halt.is_none() {
            self.rebuild_due = true;
            self.rebuild_when_due();
        }
    }
}
