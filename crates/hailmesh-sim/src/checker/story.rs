//! The story that a failed check of service prints: a host's last frames, and how its car has come on.

use std::collections::{BTreeMap, VecDeque};

use super::dealings::{Fate, Step};
use super::service::Awaited;

/// Maximum number of frames in a story, and of sightings; the latest count.
const STEPS_MAX: usize = 30;
const SIGHTINGS_MAX: usize = 20;
const SIGHTING_INTERVAL_MS: u64 = 30_000;

/// A rider's car at one look.
#[derive(Clone, Copy)]
pub(super) struct Sighting {
    pub(super) car: u32,
    /// The car's true drive to the pickup.
    pub(super) left_ms: u64,
    pub(super) due_ms: u64,
    pub(super) is_stopped: bool,
    pub(super) awaited: Awaited,
}

#[derive(Default)]
pub(super) struct Stories {
    steps: BTreeMap<u32, VecDeque<Step>>,
    sightings: BTreeMap<u32, VecDeque<(u64, Sighting)>>,
}

impl Stories {
    pub(super) fn note_step(&mut self, step: Step) {
        for host in [step.from, step.to] {
            let steps = self.steps.entry(host).or_default();
            steps.truncate(STEPS_MAX - 1);
            steps.push_front(step);
        }
    }

    pub(super) fn note_sighting(&mut self, at_ms: u64, rider: u32, sighting: Sighting) {
        let sightings = self.sightings.entry(rider).or_default();
        if sightings.front().is_none_or(|(last_ms, _)| last_ms + SIGHTING_INTERVAL_MS <= at_ms) {
            sightings.truncate(SIGHTINGS_MAX - 1);
            sightings.push_front((at_ms, sighting));
        }
    }

    /// The story of a host in the order of time, each entry on a new line.
    pub(super) fn of(&self, host: u32) -> String {
        let Some(steps) = self.steps.get(&host) else { return "; it has asked no car".to_owned() };
        let steps = steps.iter().rev().map(|step| (step.at_ms, step.in_words(host)));
        let sightings = self.sightings.get(&host).into_iter().flatten();
        let mut entries: Vec<_> =
            steps.chain(sightings.map(|(at_ms, seen)| (*at_ms, seen.in_words()))).collect();
        entries.sort_by_key(|(at_ms, _)| *at_ms);
        entries.iter().map(|(at_ms, words)| format!("\n{at_ms:>16} ms  {words}")).collect::<Vec<_>>().concat()
    }
}

impl Step {
    fn in_words(&self, host: u32) -> String {
        let other = if self.from == host { format!("to {}", self.to) } else { format!("from {}", self.from) };
        let fate = match self.fate {
            Fate::Delivered => "",
            Fate::Lost => ": lost",
            Fate::NoSignal => ": no signal",
        };
        format!("{} {other}{fate}", self.message.in_words())
    }
}

impl Sighting {
    fn in_words(&self) -> String {
        let Awaited { shown_ms, seen_m, standstill_ms, overdue_ms, .. } = self.awaited;
        let [left_s, shown_s, standstill_s, overdue_s] =
            [self.left_ms, shown_ms.unwrap_or(0), standstill_ms, overdue_ms].map(|ms| ms / 1_000);
        let motion = if self.is_stopped { "stands" } else { "is" };
        let position =
            seen_m.map_or_else(|| "no position".to_owned(), |away_m| format!("it {away_m:.0} m away"));
        format!(
            "car {} {motion} {left_s} s away, due at {}; the rider sees {position}, a countdown of {shown_s} s, \
             {standstill_s} s of standstill and {overdue_s} s overdue",
            self.car, self.due_ms
        )
    }
}
