//! What a node learns about traffic from its own rides: how much longer they take than its map says, for each
//! hour of the day. It needs only times, and no tracks. Drivers tell it in their offers, because a rider has few
//! rides to learn from (P14.10).

use std::ops::RangeInclusive;

use hailmesh_types::{Duration, PublicKey, Timestamp};

const HOURS_PER_DAY: usize = 24;
/// The least and the greatest correction.
const FACTOR_RANGE: (f64, f64) = (0.2, 2.0);
/// A ride that takes another multiple of its estimate was no plain drive. A map's speeds are those of a slow town.
const PLAIN_DRIVE_FACTORS: RangeInclusive<f64> = 0.125..=4.0;
/// Shorter rides are mostly boarding.
const RIDE_TIME_MIN: Duration = Duration::from_mins(2);
/// The map counts as much as the shortest ride, because towns differ more than the rides of one town do.
const MAP_WEIGHT_S: f64 = RIDE_TIME_MIN.as_millis() as f64 / 1_000.0;
/// Another driver's pace counts as much as so many seconds of riding.
const DRIVER_WEIGHT_S: f64 = 300.0;
/// How much a ride counts for the hours beside its own, and for all others.
const ADJACENT_HOUR_WEIGHT: f64 = 0.5;
const OTHER_HOUR_WEIGHT: f64 = 0.1;
/// What is left of an earlier ride's weight after each new one of the same hour.
const DECAY_FACTOR: f64 = 0.95;
/// A pace is told as the time that so many seconds of the map take, in steps that many drivers share.
const TOLD_MAP_S: f64 = 60.0;
const TOLD_STEP_S: f64 = 2.0;
/// Maximum number of drivers whose pace is remembered, the latest.
const DRIVERS_MAX: usize = 15;

/// For each hour of the day in UTC, weighted sums of the seconds that rides were expected to take, and took.
#[derive(Debug, Default)]
pub(crate) struct EtaCorrection(Option<Box<[(f64, f64); HOURS_PER_DAY]>>);

/// What other drivers have told of their pace.
#[derive(Debug, Default)]
pub(crate) struct TownEtaCorrection {
    /// The start of each one's key, and its pace.
    told: Vec<([u8; 4], Duration)>,
    median: Option<Duration>,
}

impl TownEtaCorrection {
    pub(crate) fn note(&mut self, driver: &PublicKey, pace: Duration) {
        let [a, b, c, d, ..] = *driver.as_bytes();
        let entry = ([a, b, c, d], pace);
        if self.told.contains(&entry) {
            return;
        }
        self.told.retain(|(other, _)| *other != entry.0);
        self.told.truncate(DRIVERS_MAX - 1);
        self.told.insert(0, entry);
        let mut paces: Vec<Duration> = self.told.iter().map(|(_, pace)| *pace).collect();
        // The map breaks ties, so the milder of two drivers counts. One driver may have had one ride in a jam.
        paces.extend(self.told.len().is_multiple_of(2).then(|| scaled(Duration::from_secs(1), TOLD_MAP_S)));
        self.median = (paces.len() > 1).then(|| *paces.select_nth_unstable(self.told.len() / 2).1);
    }

    pub(crate) const fn is_known(&self) -> bool {
        self.median.is_some()
    }
}

fn hour(at: Timestamp) -> usize {
    usize::try_from(at.as_millis() / 3_600_000 % 24).unwrap_or_default()
}

impl EtaCorrection {
    /// Takes a ride that began at a time.
    pub(crate) fn learn(&mut self, at: Timestamp, expected: Duration, took: Duration) {
        let [expected_s, took_s] = [expected, took].map(|time| f64::from(time.as_millis()) / 1_000.0);
        if expected < RIDE_TIME_MIN || !PLAIN_DRIVE_FACTORS.contains(&(took_s / expected_s)) {
            return;
        }
        for (other, sums) in self.0.get_or_insert_default().iter_mut().enumerate() {
            let weight = match (other + HOURS_PER_DAY - hour(at)) % HOURS_PER_DAY {
                0 => 1.0,
                1 | 23 => ADJACENT_HOUR_WEIGHT,
                _ => OTHER_HOUR_WEIGHT,
            };
            let kept = 1.0 - weight * (1.0 - DECAY_FACTOR);
            *sums = (sums.0 * kept + weight * expected_s, sums.1 * kept + weight * took_s);
        }
    }

    /// The pace of this node's own rides, for an offer.
    pub(crate) fn to_tell(&self, at: Timestamp) -> Option<Duration> {
        let (expected_s, took_s) = self.0.as_ref()?[hour(at)];
        Some(scaled(
            Duration::from_secs(1),
            (took_s / expected_s * TOLD_MAP_S / TOLD_STEP_S).round() * TOLD_STEP_S,
        ))
    }

    /// A time of the map, corrected for a time of day by this node's rides and those of other drivers.
    pub(crate) fn correct(&self, town: &TownEtaCorrection, at: Timestamp, time: Duration) -> Duration {
        let bounded = |factor: f64| factor.clamp(FACTOR_RANGE.0, FACTOR_RANGE.1);
        let (expected_s, took_s) = self.0.as_ref().map_or((0.0, 0.0), |sums| sums[hour(at)]);
        let prior =
            town.median.map_or(1.0, |pace| bounded(f64::from(pace.as_millis()) / 1_000.0 / TOLD_MAP_S));
        let driver_count = f64::from(u8::try_from(town.told.len()).unwrap_or(u8::MAX));
        let prior_s = if town.is_known() { DRIVER_WEIGHT_S * driver_count } else { MAP_WEIGHT_S };
        // In a geometric mean, a fast town is learned as soon as a slow one.
        let own = if expected_s > 0.0 { took_s / expected_s } else { prior };
        scaled(time, bounded(prior * (own / prior).powf(expected_s / (expected_s + prior_s))))
    }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
fn scaled(time: Duration, factor: f64) -> Duration {
    Duration::from_millis((f64::from(time.as_millis()) * factor) as u32)
}

#[cfg(test)]
mod tests {
    use super::*;

    const RIDE_TIME: Duration = Duration::from_mins(10);

    fn at(hour: u64) -> Timestamp {
        Timestamp::from_millis((500_016 + hour) * 3_600_000).unwrap()
    }

    #[test]
    fn a_slow_hour_counts_most_for_itself_and_at_most_twice() {
        let mut correction = EtaCorrection::default();
        (0..3).for_each(|_| correction.learn(at(23), RIDE_TIME, Duration::from_mins(15)));
        let times =
            [23, 24, 12].map(|hour| correction.correct(&TownEtaCorrection::default(), at(hour), RIDE_TIME));
        assert!(times[0] > times[1] && times[1] > times[2] && times[2] > RIDE_TIME, "{times:?}");
        (0..100).for_each(|_| correction.learn(at(23), RIDE_TIME, Duration::from_secs(1_700)));
        assert_eq!(
            correction.correct(&TownEtaCorrection::default(), at(47), RIDE_TIME),
            Duration::from_mins(20)
        );
    }

    #[test]
    fn a_trial_or_a_forgotten_ride_teaches_nothing() {
        let mut correction = EtaCorrection::default();
        correction.learn(at(8), RIDE_TIME, Duration::from_secs(5));
        correction.learn(at(8), RIDE_TIME, Duration::from_hours(2));
        correction.learn(at(8), Duration::from_secs(30), Duration::from_secs(80));
        assert_eq!(correction.correct(&TownEtaCorrection::default(), at(8), RIDE_TIME), RIDE_TIME);
    }
}
