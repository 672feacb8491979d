//! What a rider has seen of drivers for itself: who answers, who stays silent, who leaves.
//!
//! Keys are free, so an unknown driver may not exist. The rider believes only what it has
//! seen. A driver of poor standing is asked when there is no other, and silence makes the rider ask
//! more drivers at a time (P5.14).

use hailmesh_types::{Duration, PublicKey, Timestamp};

use crate::tables::sorted::SortedMap;

/// How long a cancelled ride, or a car that did not come, counts against its driver.
const CANCELLATION_TTL: Duration = Duration::from_hours(1);
/// The longest pause of a driver that stays silent.
const PAUSE_MAX: Duration = Duration::from_hours(1);
/// Maximum number of drivers remembered.
const KNOWN_MAX: usize = 1_024;

/// Drivers that have stayed silent, left or stalled. All others are in good standing.
#[derive(Default)]
pub(super) struct Standings(SortedMap<PublicKey, Standing>);

#[derive(Clone, Copy)]
struct Standing {
    /// Whether the driver has cancelled a firm ride of this rider.
    has_left: bool,
    /// Whether the rider has left the car because it did not come.
    has_stalled: bool,
    /// REQUESTs in a row without an answer.
    silent: u32,
    /// Until when the driver's standing is poor.
    until: Timestamp,
}

impl Standings {
    /// A driver did not answer. The rider leaves it alone for `pause`, and twice as long each
    /// further time. Returns for how long.
    pub(super) fn stayed_silent(&mut self, now: Timestamp, driver: PublicKey, pause: Duration) -> Duration {
        let before = self.of(&driver);
        let pause = pause.saturating_mul(1 << before.silent.min(16)).min(PAUSE_MAX);
        self.put(
            driver,
            Standing { silent: before.silent + 1, until: before.until.max(now + pause), ..before },
        );
        pause
    }

    /// A driver has cancelled a firm ride. Returns whether it is the first one within the hour.
    pub(super) fn left(&mut self, now: Timestamp, driver: PublicKey) -> bool {
        let is_first = self.leavers(now) == 0;
        self.put(driver, Standing { has_left: true, until: now + CANCELLATION_TTL, ..self.of(&driver) });
        is_first
    }

    /// The rider has left a car that did not come.
    pub(super) fn stalled(&mut self, now: Timestamp, driver: PublicKey) {
        self.put(driver, Standing { has_stalled: true, until: now + CANCELLATION_TTL, ..self.of(&driver) });
    }

    /// A driver has answered.
    pub(super) fn answered(&mut self, driver: &PublicKey) {
        if let Some(standing) = self.0.get_mut(driver) {
            standing.silent = 0;
            if !standing.has_left && !standing.has_stalled {
                self.0.remove(driver);
            }
        }
    }

    /// The silence may have been this node's own.
    pub(super) fn forgive_silence(&mut self) {
        let drivers: Vec<PublicKey> = self.0.keys().copied().collect();
        drivers.iter().for_each(|driver| self.answered(driver));
    }

    /// How many drivers have cancelled a firm ride within the hour.
    pub(super) fn leavers(&self, now: Timestamp) -> usize {
        self.0.values().filter(|standing| standing.has_left && now < standing.until).count()
    }

    /// Whether a driver is asked only if there is no other.
    pub(super) fn is_poor(&self, now: Timestamp, driver: &PublicKey) -> bool {
        self.0.get(driver).is_some_and(|standing| now < standing.until)
    }

    /// Whether a driver is of poor standing, or has not answered since its last silence.
    pub(super) fn is_doubtful(&self, now: Timestamp, driver: &PublicKey) -> bool {
        self.is_poor(now, driver) || self.of(driver).silent > 0
    }

    fn of(&self, driver: &PublicKey) -> Standing {
        let good = Standing { has_left: false, has_stalled: false, silent: 0, until: Timestamp::MIN };
        self.0.get(driver).copied().unwrap_or(good)
    }

    fn put(&mut self, driver: PublicKey, standing: Standing) {
        if self.0.len() >= KNOWN_MAX && !self.0.contains_key(&driver) {
            // Silence costs an attacker nothing, so it pushes out no driver that has left.
            let least = self
                .0
                .iter()
                .min_by_key(|(_, standing)| (standing.has_left || standing.has_stalled, standing.until));
            least.map(|(key, _)| *key).and_then(|key| self.0.remove(&key));
        }
        self.0.insert(driver, standing);
    }
}
