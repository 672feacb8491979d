//! Finds the fewest faults with which a test still fails.

use std::collections::BTreeSet;

use super::parallel::first_error;
use super::verdict::Failure;
use crate::nodes::city::faults::FaultId;

/// Maximum number of runs for shrinking one failure, apart from those that other cores have begun in vain.
const SHRINK_RUNS_MAX: usize = 200;

type Script = Vec<FaultId>;

struct Shrinker<Replay> {
    replay: Replay,
    smallest: Box<Failure>,
    tried: BTreeSet<Script>,
}

/// `replay` runs the failing seed with only the given faults.
pub(super) fn shrink(
    failure: Box<Failure>,
    replay: impl Fn(Script) -> Result<(), Box<Failure>> + Sync,
) -> Box<Failure> {
    let drawn = failure.faults();
    let mut shrinker = Shrinker { replay, smallest: failure, tried: BTreeSet::new() };
    shrinker.try_scripts([Vec::new()]);
    shrinker.leave_out_parts();
    // A fault that is left out moves all later events, so a set may fail although each set between has passed.
    shrinker.try_scripts(drawn.iter().map(|id| vec![FaultId { repeat: 0, ..*id }]));
    let left = shrinker.smallest.faults();
    shrinker.try_scripts(pairs(&left).chain(pairs(&left).map(|pair| after_fewer_restarts(&pair))));
    shrinker.smallest
}

impl<Replay: Fn(Script) -> Result<(), Box<Failure>> + Sync> Shrinker<Replay> {
    /// Delta debugging: leaves out halves of the faults, then quarters, and so on down to single faults.
    fn leave_out_parts(&mut self) {
        let mut part_count = 2;
        loop {
            let faults = self.smallest.faults();
            let part_length = faults.len().div_ceil(part_count).max(1);
            let without =
                |from: usize| [&faults[..from], &faults[faults.len().min(from + part_length)..]].concat();
            let rests: Vec<Script> = (0..faults.len()).step_by(part_length).rev().map(without).collect();
            let moved = rests.iter().filter(|_| part_length == 1).map(|rest| after_fewer_restarts(rest));
            if self.try_scripts(rests.iter().cloned().chain(moved)) {
                part_count = (part_count - 1).max(2);
            } else if part_length > 1 {
                part_count *= 2;
            } else {
                return;
            }
        }
    }

    /// Tries the scripts that are new and shorter, and keeps the first that fails. Returns whether one has.
    fn try_scripts(&mut self, scripts: impl IntoIterator<Item = Script>) -> bool {
        let mut new: Vec<Script> = Vec::new();
        for script in scripts {
            let is_shorter = script.len() < self.smallest.execution.strikes.len();
            if is_shorter && !self.tried.contains(&script) && !new.contains(&script) {
                new.push(script);
            }
        }
        new.truncate(SHRINK_RUNS_MAX - self.tried.len());
        let replay = &self.replay;
        let found = first_error(new.len(), |number| replay(new[number].clone()));
        self.tried.extend(new.into_iter().take(found.as_ref().map_or(usize::MAX, |(number, _)| number + 1)));
        found.map(|(_, failure)| self.smallest = failure).is_some()
    }
}

fn pairs(faults: &[FaultId]) -> impl Iterator<Item = Script> {
    (0..faults.len())
        .flat_map(move |second| (0..second).map(move |first| vec![faults[first], faults[second]]))
}

/// A cue comes again after a crash. Without that crash, its fault must strike one repeat earlier.
fn after_fewer_restarts(script: &[FaultId]) -> Script {
    script.iter().map(|id| FaultId { repeat: id.repeat.saturating_sub(1), ..*id }).collect()
}
