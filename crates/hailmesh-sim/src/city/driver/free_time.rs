//! What a driver does without a ride: shifts, breaks, and drives to where the car is of more use.

use hailmesh_market::Action;
use hailmesh_market::rules::NodeRules;
use hailmesh_types::GeoPoint;

use super::{Leg, Task};
use crate::city::host::Host;
use crate::city::shared::Shared;
use crate::draws::Draws;
use crate::roads::Junction;
use crate::start_time::WARM_UP_MS;

/// How often a free driver looks whether it is of more use elsewhere, milliseconds.
const REPOSITION_INTERVAL_MS: u64 = 20_000;

impl Host {
    fn driver_draws(&mut self, shared: &Shared) -> Draws {
        let id = self.id;
        let driver = self.driver();
        driver.draws += 1;
        Draws::of(shared.seed, 0xb4ea, id.into(), driver.draws)
    }

    pub(super) fn plan_break(&mut self, shared: &Shared, at_ms: u64) {
        let rate = shared.settings.breaks_per_h;
        if rate <= 0.0 {
            return;
        }
        let mut draws = self.driver_draws(shared);
        // Exponential with this mean.
        let ms = -(1.0 - draws.unit()).ln() * 3_600_000.0 / rate;
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "clamped to a year")]
        let after = ms.clamp(1.0, 3e10) as u64;
        self.driver().break_ms = at_ms + after;
    }

    /// A free driver waits until it wants a break, or looks where it is of more use.
    pub(super) fn rest_or_wait(&mut self, shared: &Shared, at_ms: u64) {
        let has_goal = self.driver().goal.is_some();
        let may_move = shared.drivers.follow > 0.0 || shared.rules.rules(self.id).is_some() || has_goal;
        let (works, change_ms) = shared.shift_at(self.id, at_ms);
        let off_ms = if works { change_ms } else { at_ms };
        let driver = self.driver();
        let look = if may_move { at_ms + REPOSITION_INTERVAL_MS } else { u64::MAX };
        let return_ms = shared.operations.return_ms(driver.idle_since_ms, driver.looked_ms);
        let next = driver.break_ms.min(off_ms).min(return_ms).min(look).max(at_ms);
        driver.next_ms = (next < u64::MAX).then_some(next);
    }

    /// Where a free driver goes: always to a place of its rule, and by chance to the one that its node advises.
    fn goal(&mut self, shared: &Shared, at_ms: u64) -> Option<GeoPoint> {
        let now = self.clock.reads(at_ms);
        let market = self.market.as_mut()?;
        let cell = market.repositioning(now)?.cell;
        let is_of_rule = shared.rules.rules(self.id).is_some_and(|rules| {
            market.set_rules(NodeRules::default());
            let usual = market.repositioning(now);
            market.set_rules(rules.clone());
            usual.is_none_or(|usual| usual.cell != cell)
        });
        let goes =
            is_of_rule || shared.drivers.follow > 0.0 && shared.drivers.follows(self.driver_draws(shared));
        goes.then(|| cell.centre())
    }

    /// The stand to which a free driver returns now.
    fn stand(&mut self, shared: &Shared, at_ms: u64) -> Option<Junction> {
        let driver = self.driver();
        if at_ms < shared.operations.return_ms(driver.idle_since_ms, driver.looked_ms) {
            return None;
        }
        driver.looked_ms = at_ms;
        let here = driver.at(shared, at_ms);
        shared.operations.stand(
            &shared.scenario,
            shared.fleet,
            self.id,
            here,
            at_ms.saturating_sub(WARM_UP_MS),
        )
    }

    /// A free driver wants a break, or repositions as its node suggests.
    pub(super) fn rest_or_reposition(&mut self, shared: &Shared, at_ms: u64) {
        if self.driver().break_ms <= at_ms || !shared.shift_at(self.id, at_ms).0 {
            return self.take_break(shared, at_ms);
        }
        self.renew_goal(shared, at_ms);
        let advised = self.goal(shared, at_ms).map(|goal| shared.roads().snap(goal));
        let Some(to) = advised.or_else(|| self.stand(shared, at_ms)) else {
            return self.rest_or_wait(shared, at_ms);
        };
        let (from, left_ms) = self.driver().stop(shared, at_ms);
        let leg = Leg::new(shared, from, to, left_ms);
        let driver = self.driver();
        driver.task = Task::Roaming(leg);
        driver.next_ms = Some(leg.next_fix(at_ms));
    }

    /// The driver takes the break after a ride that was agreed on just before.
    pub(super) fn return_online(&mut self, shared: &Shared, at_ms: u64) {
        if !self.driver().online {
            self.plan_break(shared, at_ms);
            self.rest_or_wait(shared, at_ms);
            self.go_online(shared, at_ms);
        }
    }

    pub(super) fn take_break(&mut self, shared: &Shared, at_ms: u64) {
        let (least, most) = shared.settings.break_ms;
        let until_ms = match shared.shift_at(self.id, at_ms) {
            (true, _) => at_ms + u64::from(self.driver_draws(shared).between(least, most)),
            (false, start_ms) => start_ms,
        };
        self.go_offline_until(shared, at_ms, until_ms);
    }

    pub(super) fn go_offline_until(&mut self, shared: &Shared, at_ms: u64, until_ms: u64) {
        let (at, _) = self.driver().stop(shared, at_ms);
        let driver = self.driver();
        driver.task = Task::Break { at, until_ms };
        driver.next_ms = Some(until_ms);
        driver.online = false;
        self.execute(shared, at_ms, Action::GoOffline);
    }

    pub(super) fn end_break(&mut self, shared: &Shared, at_ms: u64) {
        let at = self.driver().at(shared, at_ms);
        self.driver().task = Task::Idle { at };
        self.plan_break(shared, at_ms);
        self.rest_or_wait(shared, at_ms);
        self.go_online(shared, at_ms);
    }
}
