//! A car's way from one junction to another.

use hailmesh_types::GeoPoint;

use super::POSITION_INTERVAL_MS;
use crate::city::shared::Shared;
use crate::roads::Junction;
use crate::start_time::WARM_UP_MS;
use crate::traffic::{Stretch, Traffic};

/// A drive from one junction to another.
#[derive(Clone, Copy)]
pub(in crate::city) struct Leg {
    pub(super) from: Junction,
    pub(super) to: Junction,
    pub(super) left_ms: u64,
    pub(super) due_ms: u64,
    pub(super) drive_m: u32,
    stretch: Stretch,
    /// When the car has stopped for good, if it has.
    stopped_ms: Option<u64>,
    slowdown: Slowdown,
    /// The pickup, if this leg leads to the far end of a detour.
    pub(super) after_detour: Option<Junction>,
    /// A fault of the receiver, with its beginning and its end.
    pub(super) bad_fixes: Option<(FixFault, u64, u64)>,
}

#[derive(Clone, Copy)]
pub(super) enum FixFault {
    Tunnel,
    Frozen,
    Jump,
}

/// A time in which a car has only a share of its speed, or none.
#[derive(Clone, Copy, Default)]
struct Slowdown {
    from_ms: u64,
    until_ms: u64,
    speed_share: f64,
}

impl Slowdown {
    /// The time that the car has lost so far.
    fn lost_ms(self, at_ms: u64) -> u64 {
        ((at_ms.clamp(self.from_ms, self.until_ms) - self.from_ms) as f64 * (1.0 - self.speed_share)) as u64
    }

    /// When the car is where it would otherwise have been at this time.
    fn delayed_ms(self, plain_ms: u64) -> u64 {
        let slowed_ms = plain_ms.saturating_sub(self.from_ms) as f64 / self.speed_share.max(f64::EPSILON);
        plain_ms + self.lost_ms(self.from_ms.saturating_add(slowed_ms as u64))
    }
}

impl Leg {
    pub(super) fn new(shared: &Shared, from: Junction, to: Junction, left_ms: u64) -> Self {
        let traffic =
            Traffic { roads: shared.roads(), seed: shared.options.has_traffic.then_some(shared.seed) };
        let (drive, stretch) = traffic.stretched_drive(from, to, left_ms.saturating_sub(WARM_UP_MS));
        Self {
            from,
            to,
            left_ms,
            due_ms: left_ms + u64::from(drive.ms),
            drive_m: drive.m,
            stretch,
            stopped_ms: None,
            slowdown: Slowdown::default(),
            after_detour: None,
            bad_fixes: None,
        }
    }

    /// The car stays where it is, so the drive never ends.
    pub(super) fn stop(&mut self, at_ms: u64) {
        self.stopped_ms = Some(at_ms);
        self.due_ms = at_ms + u64::from(u32::MAX);
    }

    /// The car has a share of its speed for a time, or until it is at the end of the leg.
    pub(super) fn slow_down(&mut self, from_ms: u64, time_ms: u64, speed_share: f64) {
        self.slowdown = Slowdown { from_ms, until_ms: from_ms + time_ms, speed_share };
        self.due_ms = self.slowdown.delayed_ms(self.due_ms);
        self.slowdown.until_ms = self.slowdown.until_ms.min(self.due_ms);
    }

    pub(super) const fn has_slowdown(&self) -> bool {
        self.slowdown.until_ms > 0
    }

    pub(super) fn is_slowed(&self, at_ms: u64) -> bool {
        (self.slowdown.from_ms..self.slowdown.until_ms).contains(&at_ms)
    }

    /// Since when the car stands, for a time or for good.
    pub(super) fn standing_since(&self, at_ms: u64) -> Option<u64> {
        let is_pausing = self.is_slowed(at_ms) && self.slowdown.speed_share == 0.0;
        self.stopped_ms.or(is_pausing.then_some(self.slowdown.from_ms))
    }

    /// How long the car would have needed to get where it is, without its slowdown.
    fn driven_ms(&self, at_ms: u64) -> u64 {
        let at_ms = at_ms.clamp(self.left_ms, self.stopped_ms.unwrap_or(self.due_ms).max(self.left_ms));
        at_ms - self.left_ms - self.slowdown.lost_ms(at_ms)
    }

    /// Where the car is now.
    pub(super) fn at(&self, shared: &Shared, at_ms: u64) -> Junction {
        let driven = self.stretch.street_ms(self.driven_ms(at_ms));
        shared.roads().junction_after(self.from, self.to, driven)
    }

    /// What the car's receiver reports. A town's blocks may be kilometres long, so its cars are also between junctions.
    pub(super) fn fix(&self, shared: &Shared, host: u32, at_ms: u64) -> GeoPoint {
        let roads = shared.roads();
        let place = if shared.options.everyday.is_some() {
            roads.point_after(self.from, self.to, self.stretch.street_ms(self.driven_ms(at_ms)))
        } else {
            roads.point(self.at(shared, at_ms))
        };
        shared.fix(host, at_ms, place)
    }

    /// The next junction at which the car can turn, and when it is there.
    pub(super) fn next_turn(&self, shared: &Shared, at_ms: u64) -> (Junction, u64) {
        let driven = self.stretch.street_ms(self.driven_ms(at_ms));
        let (junction, ms) = shared.roads().junction_ahead(self.from, self.to, driven);
        (junction, self.slowdown.delayed_ms(self.left_ms + self.stretch.real_ms(ms)))
    }

    /// The time of the streets that are still ahead, with their traffic but without any stop, milliseconds.
    pub(super) fn ahead_ms(&self, shared: &Shared, at_ms: u64) -> u64 {
        let whole_ms = shared.roads().drive(self.from, self.to).ms;
        self.stretch.real_ms(whole_ms).saturating_sub(self.driven_ms(at_ms))
    }

    /// Road driven so far, metres.
    pub(super) fn driven_m(&self, at_ms: u64) -> u64 {
        let whole_ms = self.due_ms - self.left_ms - self.slowdown.lost_ms(self.due_ms);
        u64::from(self.drive_m) * self.driven_ms(at_ms) / whole_ms.max(1)
    }

    /// When the car next tells its node where it is.
    pub(super) fn next_fix(&self, at_ms: u64) -> u64 {
        self.due_ms.min(at_ms + POSITION_INTERVAL_MS)
    }
}
