//! The clock of a host.

use hailmesh_types::Timestamp;

use crate::start_time::START_MS;

/// A clock that is wrong: ahead by `skew_ms`, and gaining `drift_ppm`.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Clock {
    pub(super) skew_ms: i64,
    pub(super) drift_ppm: i64,
    /// From when on the clock keeps its error, as that of a phone does with a time service.
    pub(super) steady_ms: Option<u64>,
}

impl Clock {
    /// What the clock says at a time of the city.
    pub(super) fn reads(self, at_ms: u64) -> Timestamp {
        let drifting_ms = self.steady_ms.map_or(at_ms, |steady_ms| steady_ms.min(at_ms));
        let gained = i64::try_from(drifting_ms).unwrap_or(i64::MAX / 2) * self.drift_ppm / 1_000_000;
        let reads = (START_MS + at_ms).saturating_add_signed(self.skew_ms + gained);
        let (least, most) = (Timestamp::MIN.as_millis(), Timestamp::MAX.as_millis());
        Timestamp::from_millis(reads.clamp(least, most)).unwrap_or(Timestamp::MIN)
    }

    /// The first time of the city at which the clock says at least this.
    pub(super) fn when(self, reading: Timestamp) -> u64 {
        if let Some(steady_ms) = self.steady_ms.filter(|ms| self.reads(*ms) < reading) {
            return steady_ms + reading.millis_since(self.reads(steady_ms));
        }
        let local = reading.as_millis().cast_signed() - START_MS.cast_signed();
        let unskewed = (local - self.skew_ms).max(0);
        if self.drift_ppm == 0 {
            return unskewed.cast_unsigned();
        }
        // Rounded twice, so up to two milliseconds from it on either side.
        let mut at = u64::try_from(unskewed * 1_000_000 / (1_000_000 + self.drift_ppm)).unwrap_or(0);
        while at > 0 && self.reads(at - 1) >= reading {
            at -= 1;
        }
        while self.reads(at) < reading {
            at += 1;
        }
        at
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn converts_between_true_time_and_a_wrong_clock() {
        for clock in [
            Clock::default(),
            Clock { skew_ms: 500, drift_ppm: -10_000, steady_ms: Some(30_000) },
            Clock { skew_ms: 12_345, drift_ppm: 10_000, steady_ms: None },
            Clock { skew_ms: -12_345, drift_ppm: -10_000, steady_ms: None },
            Clock { skew_ms: 86_400_000, drift_ppm: 10_000, steady_ms: None },
            Clock { skew_ms: -86_400_000, drift_ppm: -10_000, steady_ms: None },
        ] {
            for at in [20_000_u64, 60_001, 3_599_999] {
                let reading = clock.reads(at);
                let when = clock.when(reading);
                assert!(when <= at && clock.reads(when) >= reading, "{clock:?} {at} {when}");
                assert!(clock.reads(when - 1) < reading, "the first such time: {clock:?} {at} {when}");
            }
            // Times before the run, and times that the clock never reaches.
            assert_eq!(clock.when(Timestamp::MIN), 0);
            assert_eq!(clock.reads(clock.when(Timestamp::MAX)), Timestamp::MAX);
        }
    }
}
