//! A host freezes, as a phone with a locked screen does. It keeps its memory, and its connections die without
//! a sign: no timer fires, its person does nothing, and what reaches it is lost.

use hailmesh_market::Input;

use super::host::{EXCHANGE_TIMEOUT_MS, Host};
use super::messages::{Arrival, OutgoingKind};
use super::shared::Shared;
use crate::draws::Draws;

/// How long a host is awake between two freezes, and how long it is frozen, milliseconds.
const AWAKE_MS: (u32, u32) = (1_000, 60_000);
const FROZEN_MS: (u32, u32) = (1_000, 45_000);

/// A phone that sleeps all day is awake and frozen so many times as long.
const ALL_DAY_FACTORS: (u32, u32) = (20, 4);

/// The next or the present freeze of a host.
pub(super) struct Freeze {
    from_ms: u64,
    until_ms: u64,
    /// What the host learns when it thaws; none before it is frozen.
    waiting: Option<Vec<Arrival>>,
}

impl Freeze {
    /// The first freeze of a host after a time, if it is one that freezes and faults are not over by then.
    pub(super) fn after(shared: &Shared, host: u32, at_ms: u64) -> Option<Box<Self>> {
        let (calm_ms, (awake_factor, frozen_factor)) = match shared.options.everyday {
            Some(_) => (Some(shared.evening_ms()), ALL_DAY_FACTORS),
            None => (shared.calm_from(), (1, 1)),
        };
        let calm_ms =
            calm_ms.filter(|_| Draws::of(shared.seed, 0xf0e2, host.into(), 0).chance(shared.freezing))?;
        let mut draws = Draws::of(shared.seed, 0xf0e3, host.into(), at_ms);
        let from_ms = at_ms + u64::from(awake_factor * draws.between(AWAKE_MS.0, AWAKE_MS.1));
        let until_ms =
            calm_ms.min(from_ms + u64::from(frozen_factor * draws.between(FROZEN_MS.0, FROZEN_MS.1)));
        Self::between(from_ms, until_ms)
    }

    pub(super) fn between(from_ms: u64, until_ms: u64) -> Option<Box<Self>> {
        (from_ms < until_ms).then(|| Box::new(Self { from_ms, until_ms, waiting: None }))
    }
}

impl Host {
    pub(super) fn is_frozen(&self) -> bool {
        self.freeze.as_ref().is_some_and(|freeze| freeze.waiting.is_some())
    }

    /// When it next freezes or thaws.
    pub(super) fn freeze_ms(&self) -> u64 {
        self.freeze
            .as_ref()
            .map_or(u64::MAX, |freeze| if self.is_frozen() { freeze.until_ms } else { freeze.from_ms })
    }

    pub(super) fn freeze_or_thaw(&mut self, shared: &Shared, at_ms: u64) {
        let Some(freeze) = self.freeze.as_mut() else { return };
        let Some(waiting) = freeze.waiting.replace(Vec::new()) else { return };
        self.freeze = Freeze::after(shared, self.id, at_ms);
        self.awake_ms = at_ms;
        // Its timers fire before it hears anything.
        self.input(shared, at_ms, Input::Timeout);
        for arrival in waiting {
            self.arrive(shared, at_ms, arrival);
        }
    }

    /// Something reaches a frozen host.
    pub(super) fn arrive_frozen(&mut self, at_ms: u64, arrival: Arrival) {
        let kept = match arrival {
            Arrival::Gossip(_) => return,
            Arrival::Request { from, run, ask, .. } => {
                return self.say(at_ms + EXCHANGE_TIMEOUT_MS, OutgoingKind::Fail { to: from, run, ask });
            }
            Arrival::Response { run, ask, peer, .. } => Arrival::Failed { run, ask, peer },
            other => other,
        };
        if let Some(waiting) = self.freeze.as_mut().and_then(|freeze| freeze.waiting.as_mut()) {
            waiting.push(kept);
        }
    }
}
