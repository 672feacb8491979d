//! What a drive really takes. Nodes and dispatchers know only what it is expected to take.
//!
//! The time of a recorded taxi trip, divided by its best estimate, is about log-normal (docs/simulation.md).

use crate::draws::Draws;
use crate::roads::{Drive, Junction, Roads};

/// The standard deviation of that logarithm, after the expected time from which it holds, milliseconds.
pub(crate) const LOG_DEVIATIONS: [(u32, f64); 3] = [(0, 0.36), (300_000, 0.33), (480_000, 0.28)];
const HOUR_MS: u64 = 3_600_000;

/// The roads of a run with their traffic.
#[derive(Clone, Copy)]
pub(crate) struct Traffic<'a> {
    pub(crate) roads: &'a Roads,
    /// The seed of the draws. Without one, every drive takes its expected time.
    pub(crate) seed: Option<u64>,
}

impl Traffic<'_> {
    /// The drive that begins at this time of the scenario. Its ends and its hour name the draw, so all policies meet it.
    pub(crate) fn drive(self, from: Junction, to: Junction, t_ms: u64) -> Drive {
        let expected = self.roads.drive_at(from, to, t_ms);
        let Some(seed) = self.seed else { return expected };
        let deviation =
            LOG_DEVIATIONS.iter().rfind(|(least_ms, _)| expected.ms >= *least_ms).map_or(0.0, |it| it.1);
        let ends = u64::from(from.0) << 32 | u64::from(to.0);
        let factor = (deviation * Draws::of(seed, 0x7aff, ends, t_ms / HOUR_MS).normal()).exp();
        Drive { ms: (f64::from(expected.ms) * factor) as u32, ..expected }
    }

    /// The same drive, and how it stretches the times of its streets.
    pub(crate) fn stretched_drive(self, from: Junction, to: Junction, t_ms: u64) -> (Drive, Stretch) {
        let drive = self.drive(from, to, t_ms);
        (drive, Stretch(f64::from(drive.ms.max(1)) / f64::from(self.roads.drive(from, to).ms.max(1))))
    }
}

/// How many times as long as its streets a drive takes.
#[derive(Clone, Copy)]
pub(crate) struct Stretch(f64);

impl Stretch {
    pub(crate) const NONE: Self = Self(1.0);

    /// The time of the streets that a car covers in this real time.
    pub(crate) fn street_ms(self, real_ms: u64) -> u32 {
        (real_ms as f64 / self.0).ceil() as u32
    }

    pub(crate) fn real_ms(self, street_ms: u32) -> u64 {
        (f64::from(street_ms) * self.0).round() as u64
    }
}
