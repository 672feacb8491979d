//! The clock of a trip file during its run, with the changes of summer time.

use hailmesh_sim::start_time::{FIRST_MONDAY_MS, lead_ms};

use super::period::{HOUR_MS, Instant, SPAN_MAX_MS};

/// A run has at most a year, and so a few changes of the clocks. A file that shows more mixes its offsets.
const CHANGES_MAX: usize = 16;

#[derive(Debug, Clone, Default)]
pub(super) struct RunClock {
    pub(super) start: Instant,
    /// Each further offset, with the time from which it holds.
    changes: Vec<Instant>,
}

impl RunClock {
    /// The clock that these sorted times show. It changes midway between two of them.
    pub(super) fn of(start: Instant, times: &[Instant]) -> Self {
        let is_same_zone = |time: &&Instant| time.offset_ms.abs_diff(start.offset_ms) <= HOUR_MS;
        let times: Vec<&Instant> = [&start].into_iter().chain(times).filter(is_same_zone).collect();
        let changes = times.array_windows().filter(|[before, after]| before.offset_ms != after.offset_ms);
        let changes = changes.map(|pair| Instant { ms: pair[0].ms.midpoint(pair[1].ms), ..*pair[1] });
        Self { start, changes: changes.take(CHANGES_MAX).collect() }
    }

    /// The clock on which the first day of a run without dates is a Monday.
    pub(super) fn with_weekdays(&self) -> Self {
        let shift_ms = if self.start.ms > SPAN_MAX_MS { 0 } else { FIRST_MONDAY_MS };
        Self { start: Instant { ms: self.start.ms + shift_ms, ..self.start }, ..self.clone() }
    }

    /// The offsets that turn the time of simulated clocks into that of the file, each after its first second.
    pub(super) fn utc_offsets(&self) -> Vec<(i64, i64)> {
        let lead_ms = lead_ms(self.start.ms);
        let offset_s = |time: &Instant| (lead_ms + time.offset_ms) / 1_000;
        let changes = self.changes.iter().map(|change| ((change.ms - lead_ms) / 1_000, offset_s(change)));
        [(0, offset_s(&self.start))].into_iter().chain(changes).collect()
    }
}
