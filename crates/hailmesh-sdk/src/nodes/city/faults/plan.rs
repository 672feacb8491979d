//! Draws the faults of a run. Each draw is a hash of the seed and of what it is about, so no draw depends on another.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use hailmesh_types::Role;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use sha2::{Digest as _, Sha256};

use super::fault::{Delay, Fault, FaultId, FaultKind};
use crate::nodes::cue::CueKind;

/// The share of the cues that get a fault lies in this range, and is drawn for each run.
const FAULT_SHARE: Range<f64> = 0.3..1.0;
/// The most steps of a program between a cue and its crash.
const STEPS_MAX: u32 = 12;
/// The share of the labels whose cues get sweeps, and the most crashes in a sweep.
const SWEEP_SHARE: f64 = 0.3;
const SWEEP_LENGTH: u32 = 8;
const SWEEP_FIRST_DELAY: Range<Duration> = Duration::from_millis(4)..Duration::from_millis(128);
const SWEEP_OUTAGE: Range<Duration> = Duration::from_millis(1)..Duration::from_millis(512);
/// The delays of most faults, and those of the others, which strike at any moment of a ride.
const SHORT_DELAY: Range<Duration> = Duration::from_millis(4)..Duration::from_secs(2);
const LONG_DELAY: Range<Duration> = SHORT_DELAY.end..Duration::from_mins(4);
/// The usual length of an outage or a cut. It is short, so that a run has room for many.
pub(super) const SHORT_OUTAGE: Range<Duration> = Duration::from_millis(1)..Duration::from_secs(10);
const SLOW_LINK_LENGTH: Range<Duration> = Duration::from_secs(2)..Duration::from_mins(2);
/// A round trip over a slow link stays within the 10 s that an exchange may take.
const SLOW_LINK_LATENCY: Range<Duration> = Duration::from_millis(200)..Duration::from_secs(3);
const STALL_LENGTH: Range<Duration> = Duration::from_secs(30)..Duration::from_mins(8);

/// The faults that a test allows.
#[derive(Debug, Clone)]
pub(in crate::nodes::city) struct FaultLimits {
    pub(in crate::nodes::city) kinds: BTreeSet<FaultKind>,
    pub(in crate::nodes::city) outage_max: Duration,
}

/// What a seed decides for a whole run. Runs differ widely, because a fault of one kind can hide a bug that needs
/// another kind (swarm testing).
#[derive(Debug)]
pub(in crate::nodes::city) struct Plan {
    seed: u64,
    kinds: Vec<FaultKind>,
    fault_share: f64,
    /// The share of the kinds of cues after which an outage may be long.
    long_outage_share: f64,
    pub(super) outage_max: Duration,
}

impl Plan {
    pub(in crate::nodes::city) fn draw(seed: u64, limits: &FaultLimits) -> Self {
        let rng = &mut draws(seed, "run");
        let mut kinds = Vec::new();
        while kinds.is_empty() && !limits.kinds.is_empty() {
            let share = |kind: FaultKind| if kind == FaultKind::Crash { 0.8 } else { 0.5 };
            kinds.extend(limits.kinds.iter().filter(|kind| rng.random_bool(share(**kind))));
        }
        Self {
            seed,
            kinds,
            fault_share: rng.random_range(FAULT_SHARE),
            long_outage_share: [0.0, 0.2, 0.5][rng.random_range(0..3_u32) as usize],
            outage_max: limits.outage_max,
        }
    }

    /// Whether a cue gets a fault. Each run spares the cues with some labels, and a cue that restarts repeat gets ever
    /// fewer.
    pub(super) fn chooses(&self, label: &str, id: FaultId, cue: CueKind) -> bool {
        if self.sweeps(label, cue) {
            return id.repeat < SWEEP_LENGTH;
        }
        // A program is usually told of a change at once, and that cue is the better one.
        let label_share = if matches!(cue, CueKind::Changed(_)) { 0.4 } else { 0.75 };
        let share = self.fault_share / f64::from(id.repeat.saturating_add(1).saturating_pow(2));
        draws(self.seed, label).random_bool(label_share)
            && draws(self.seed, &format!("at {id}")).random_bool(share)
    }

    /// A *sweep* crashes a program a little later each time that it is told the same news, until it gets past that news.
    /// So it tries every gap in the handling of the news.
    fn sweeps(&self, label: &str, cue: CueKind) -> bool {
        let can_sweep = matches!(cue, CueKind::Told(_)) && self.kinds.contains(&FaultKind::Crash);
        can_sweep && draws(self.seed, &format!("sweep {label}")).random_bool(SWEEP_SHARE)
    }

    /// The fault with this id; none if the run has no kind that fits its cue.
    pub(super) fn fault(&self, label: &str, id: FaultId, role: Role, cue: CueKind) -> Option<Fault> {
        let rng = &mut draws(self.seed, &format!("{} {}", id.site, id.variant));
        if self.sweeps(label, cue) {
            let delay = delay_in_sweep(id.variant, &mut draws(self.seed, &id.site.to_string()));
            let length = any_scale(SWEEP_OUTAGE, rng).min(self.outage_max);
            return Some(Fault { id, kind: FaultKind::Crash, delay, length, latency: Duration::ZERO });
        }
        let weight = |kind: FaultKind| match kind {
            FaultKind::Crash => 6,
            FaultKind::CutLink | FaultKind::SlowLink => 1,
            _ if role == Role::Rider && cue.is_before_boarding() => 4,
            _ => 0,
        };
        let lots: Vec<_> =
            self.kinds.iter().flat_map(|kind| std::iter::repeat_n(*kind, weight(*kind))).collect();
        let kind = *lots.get(rng.random_range(0..lots.len().max(1) as u32) as usize)?;
        let may_be_long = draws(self.seed, &format!("long {label}")).random_bool(self.long_outage_share);
        let is_long = may_be_long && rng.random_bool(0.7);
        let (delay, length) = (delay_of(kind, cue, rng), self.length_of(kind, is_long, rng));
        Some(Fault { id, kind, delay, length, latency: any_scale(SLOW_LINK_LATENCY, rng) })
    }

    fn length_of(&self, kind: FaultKind, is_long: bool, rng: &mut ChaCha8Rng) -> Duration {
        // Half of the long outages are near the maximum, where a car gives up and a bill becomes a claim.
        let long_from = if rng.random_bool(0.5) { SHORT_OUTAGE.end } else { self.outage_max / 5 };
        let outage = if is_long { long_from..self.outage_max } else { SHORT_OUTAGE };
        match kind {
            FaultKind::Crash | FaultKind::CutLink => any_scale(outage, rng).min(self.outage_max),
            FaultKind::SlowLink => any_scale(SLOW_LINK_LENGTH, rng),
            FaultKind::CarStalls => any_scale(STALL_LENGTH, rng),
            FaultKind::CarCancels | FaultKind::CarVanishes => Duration::ZERO,
        }
    }
}

fn delay_of(kind: FaultKind, cue: CueKind, rng: &mut ChaCha8Rng) -> Delay {
    if matches!(cue, CueKind::Calls(_)) {
        Delay::Steps(0)
    } else if rng.random_bool(if kind.strikes_car() { 0.6 } else { 0.12 }) {
        Delay::Time(any_scale(LONG_DELAY, rng))
    } else if kind == FaultKind::Crash && rng.random_bool(0.5) {
        Delay::Steps(rng.random_range(0..=STEPS_MAX).min(rng.random_range(0..=STEPS_MAX)))
    } else {
        Delay::Time(any_scale(SHORT_DELAY, rng))
    }
}

/// The delay of a sweep's crash with this number. All crashes of a sweep have the same draws.
fn delay_in_sweep(number: u32, rng: &mut ChaCha8Rng) -> Delay {
    let number = number.min(SWEEP_LENGTH);
    if rng.random_bool(0.6) {
        let stride = rng.random_range(1..=2);
        Delay::Steps(rng.random_range(0..=4) + number * stride)
    } else {
        let first = any_scale(SWEEP_FIRST_DELAY, rng);
        let delay_ms = (0..number).fold(first.as_millis() as u64, |delay_ms, _| delay_ms * 8 / 5);
        Delay::Time(Duration::from_millis(delay_ms).min(SHORT_DELAY.end))
    }
}

/// Whole milliseconds, with each scale as likely as another. It doubles a number, because `powf` may differ between
/// machines.
fn any_scale(range: Range<Duration>, rng: &mut ChaCha8Rng) -> Duration {
    let milliseconds = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX).max(1);
    let (least, most) = (milliseconds(range.start), milliseconds(range.end));
    let from = least << rng.random_range(0..=(most / least).max(1).ilog2());
    Duration::from_millis(rng.random_range(from..=from.saturating_mul(2).min(most).max(from)))
}

fn draws(seed: u64, subject: &str) -> ChaCha8Rng {
    ChaCha8Rng::from_seed(
        Sha256::new().chain_update(seed.to_le_bytes()).chain_update(subject).finalize().into(),
    )
}

/// Hashes a cue's label and number into the `site` of a fault's id, which does not depend on the seed.
pub(super) fn site_of(label: &str, number: usize) -> u32 {
    draws(number as u64, label).random()
}
