//! The formulas by which nodes of 0.1.3 and earlier match automatic cars. No node of this version uses them.

use hailmesh_types::{Duration, Timestamp};

use crate::Config;
use crate::matching::DETOUR_FACTOR;

/// Of several idle cars the nearer ones invite first: a car waits a second for every so many seconds
/// of driving. Otherwise a whole street would invite one rider.
const INVITE_DELAY_DIVISOR: u32 = 40;

/// The time after which a pair reaches twice as far, chosen from simulations of a rush hour with 3,000 to
/// 5,000 cars.
const REACH_DOUBLING_TIME: Duration = Duration::from_secs(6);

/// A rider that has waited so long reaches twice as far. A shorter time serves more riders and makes the
/// mean wait longer.
const WAIT_DOUBLING_TIME: Duration = Duration::from_secs(300);

/// No pair waits for a shorter drive than this, seconds.
const LEAST_S: f64 = 40.0;

/// The rule for how far apart a rider and a driver may be to match now.
#[deprecated(note = "all cars serve the least weighted drive (P5.17)")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reach {
    /// Least assumed life of an offer. Zero switches the rule off: no pair waits.
    pub turnover: Duration,
}

impl Default for Reach {
    fn default() -> Self {
        Self { turnover: Duration::from_secs(5) }
    }
}

impl Reach {
    /// The longest drive for which no pair waits for a better partner, by the new partners of both
    /// sides per second and square kilometre, and the speed of cars. None: there is no bound.
    #[must_use]
    pub fn near(&self, flow_per_s_km2: f64, speed_kmh: u16) -> Option<Duration> {
        if flow_per_s_km2 <= 0.0 || self.turnover == Duration::ZERO {
            return None;
        }
        // As the crow flies, km/s.
        let speed = f64::from(speed_kmh.max(1)) / 3_600.0 / DETOUR_FACTOR;
        let for_two_s = (3.0 / (std::f64::consts::PI * flow_per_s_km2 * speed * speed)).cbrt();
        let near_s = (for_two_s / 2.0).max(LEAST_S);
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "at most an hour")]
        Some(Duration::from_millis((near_s * 1_000.0).min(3.6e6) as u32))
    }

    /// The bound [`Reach::near`], widened by the time that the rider had `waited` when the car became free.
    #[must_use]
    pub fn aged(&self, near: Duration, waited: Duration) -> Duration {
        grown(near, waited, WAIT_DOUBLING_TIME)
    }

    /// The longest drive for a rider and a driver that have both been available for the time `together`.
    #[must_use]
    pub fn limit(&self, near: Duration, together: Duration) -> Duration {
        grown(near, together, REACH_DOUBLING_TIME)
    }

    /// From when on a car invites a rider. It is free since its last ride, and its slot is open since a
    /// rider let go of it. If that is a while ago, it leaves a head start to nearer cars.
    #[must_use]
    pub fn due_of_car(
        &self,
        near: Option<Duration>,
        drive: Duration,
        (free, open): (Timestamp, Timestamp),
        waiting: Timestamp,
        now: Timestamp,
    ) -> Timestamp {
        let together = free.max(waiting).min(now);
        let idle = Duration::between(free.max(open).min(now), now);
        let turn = Duration::from_millis(drive.min(idle).as_millis() / INVITE_DELAY_DIVISOR);
        self.due(near, drive, together).max(together + turn)
    }

    /// From when on a pair with this drive takes each other: `together` is since when both are
    /// there, not later than now.
    #[must_use]
    pub fn due(&self, near: Option<Duration>, drive: Duration, together: Timestamp) -> Timestamp {
        let Some(near) = near else { return together };
        // The limit gains near / stretch a millisecond.
        let missing = u64::from(drive.saturating_sub(near).as_millis());
        let ms = (missing * u64::from(REACH_DOUBLING_TIME.as_millis()))
            .div_ceil(u64::from(near.as_millis()).max(1));
        together + Duration::from_millis(u32::try_from(ms).unwrap_or(u32::MAX))
    }
}

impl Config {
    /// The rule for how far apart a rider and a driver may be to match.
    #[deprecated(note = "all cars serve the least weighted drive (P5.17)")]
    #[must_use]
    pub const fn reach(&self) -> Reach {
        Reach { turnover: self.timers.turnover }
    }
}

/// Greatest benefit of one car for a rider: all greater ones count the same.
const WORTH_MAX: Duration = Duration::from_secs(600);

/// How much it helps that this car serves a request, milliseconds: how much later the next best car
/// would arrive. Of several riders, the driver serves the one it helps most, because the others
/// find another car more easily. Without another car the wait is unknown and long, 600 s, so that
/// the nearest of such riders is served. The value comes from public offers: no node has to believe
/// another.
#[deprecated(note = "all cars serve the least weighted drive (P5.17)")]
#[must_use]
pub fn worth(drive: Duration, next_best: Option<Duration>) -> i64 {
    let next = next_best.map_or(WORTH_MAX, |next| next.min(WORTH_MAX));
    i64::from(next.as_millis()) - i64::from(drive.as_millis())
}

/// `near · (1 + time / doubling)`
fn grown(near: Duration, time: Duration, doubling: Duration) -> Duration {
    let ms = |span: Duration| u64::from(span.as_millis());
    Duration::from_millis(u32::try_from(ms(near) + ms(near) * ms(time) / ms(doubling)).unwrap_or(u32::MAX))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn at(ms: u64) -> Timestamp {
        Timestamp::from_millis(1_800_000_000_000 + ms).unwrap()
    }

    #[test]
    fn alone_there_is_nothing_to_wait_for() {
        let reach = Reach::default();
        assert_eq!(reach.near(0.0, 20), None);
        assert_eq!(reach.due(None, Duration::from_secs(900), at(5)), at(5));
        let off = Reach { turnover: Duration::ZERO };
        assert_eq!(off.near(5.0 / 36.0, 20), None);
    }

    #[test]
    fn a_livelier_market_has_a_shorter_reach() {
        let reach = Reach::default();
        let near = |flow| reach.near(flow / 36.0, 20).unwrap().as_millis() / 1_000;
        // A suburb with one new partner in five minutes, and a city at rush hour.
        assert_eq!((near(1.0 / 300.0), near(9.0)), (413, 40));
        // Eight times as much going on halves it.
        assert!(near(0.1).abs_diff(2 * near(0.8)) <= 1);
    }

    #[test]
    fn the_nearest_of_several_idle_cars_invites_first() {
        let reach = Reach::default();
        let due = |drive, free, open| {
            let near = Some(Duration::from_secs(400));
            let since = (at(free), at(open));
            reach.due_of_car(near, Duration::from_secs(drive), since, at(900_000), at(900_000))
        };
        // Fifteen minutes idle: a second for every 40 of the drive.
        assert_eq!([0, 40, 400].map(|drive| due(drive, 0, 0)), [at(900_000), at(901_000), at(910_000)]);
        // Free at this moment, or given back by another rider: a car goes to a near rider at once.
        assert_eq!([due(60, 900_000, 0), due(60, 0, 900_000)], [at(900_000); 2]);
    }

    #[test]
    fn a_rider_without_another_car_gains_most() {
        let secs = Duration::from_secs;
        let alone = worth(secs(90), None);
        let far = worth(secs(90), Some(secs(300)));
        let next_door = worth(secs(30), Some(secs(40)));
        assert!(alone > far && far > next_door);
        assert!(worth(secs(60), None) > alone, "of those without another car, the nearest");
        assert!(worth(secs(60), Some(secs(30))) < 0);
    }

    proptest! {
        /// The moment that is computed is the first at which the limit allows the drive.
        #[test]
        fn due_is_when_the_limit_is_met(
            near in 1_000..300_000_u32, drive in 0..3_600_000_u32, later in 0..60_000_u64,
        ) {
            let reach = Reach::default();
            let (near, drive) = (Duration::from_millis(near), Duration::from_millis(drive));
            let together = at(0);
            let due = reach.due(Some(near), drive, together);
            prop_assert!(due >= together);
            let limit = |when: Timestamp| reach.limit(near, Duration::between(together, when));
            // Whole numbers cost a few milliseconds of drive.
            let slack = Duration::from_millis(5);
            prop_assert!(limit(due).saturating_add(slack) >= drive);
            if due > together {
                prop_assert!(limit(due - Duration::from_millis(20)) <= drive.saturating_add(slack));
            }
            prop_assert!(limit(due + Duration::from_millis(u32::try_from(later).unwrap())) >= limit(due));
        }
    }
}
