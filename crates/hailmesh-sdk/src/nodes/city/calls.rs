//! What a program's calls to its nodes tell the city's faults.

use std::sync::Arc;
use std::task::Waker;
use std::time::Duration;

use tokio::time::sleep;

use super::MOMENT;
use super::faults::Target;
use super::program::{Phase, ProgramStart};
use super::world::{State, World};
use crate::nodes::cue::Cue;

impl World {
    /// Counts a step that a program is about to take. Returns the outage of a crash that strikes instead.
    pub(super) fn count_step(&self, owner: ProgramStart, waker: Option<&Waker>) -> Option<Duration> {
        self.at_present(|State { run, programs, injector, .. }| {
            let program =
                programs.get_mut(owner.program).filter(|program| program.start_count == owner.start)?;
            program.waker = waker.cloned().or(program.waker.take());
            injector.as_mut()?.count_step(self.opened.elapsed(), run, programs, owner.program);
            match programs[owner.program].phase {
                Phase::Crashing(outage) => Some(outage),
                _ => None,
            }
        })?
    }

    /// Shows the faults a cue at a node, if a program owns that node.
    pub(super) fn observe_cue(&self, number: usize, cue: Cue) {
        self.try_with(|State { nodes, injector, .. }| {
            let node = &nodes[number];
            let target = Target { owner: node.owner?, node: node.id, role: node.role };
            injector.as_mut().map(|injector| injector.observe(self.opened.elapsed(), target, cue))
        });
    }
}

/// Watches the calls to one start of a node that belongs to a program.
pub(in crate::nodes) struct CallObserver {
    pub(super) world: Arc<World>,
    pub(super) number: usize,
    pub(super) owner: ProgramStart,
}

impl CallObserver {
    /// Marks the beginning or the end of a call. If a crash strikes here, the caller waits until it has been dropped.
    pub(in crate::nodes) async fn step(&self, cues: Vec<Cue>) {
        cues.into_iter().for_each(|cue| self.world.observe_cue(self.number, cue));
        if self.world.count_step(self.owner, None).is_some() {
            sleep(MOMENT).await;
        }
    }
}
