//! What the city knows of a user's program, over all its starts.

use std::task::Waker;
use std::time::Duration;

use hailmesh_sim::city::ExternalId;

/// One start of one program. The network that the program is given carries it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ProgramStart {
    pub(super) program: usize,
    pub(super) start: u32,
}

#[derive(Debug, Default)]
pub(super) struct Program {
    pub(super) start_count: u32,
    pub(super) phase: Phase,
    /// The nodes of the present start.
    pub(super) nodes: Vec<ExternalId>,
    /// Wakes the task that runs the program.
    pub(super) waker: Option<Waker>,
}

#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub(super) enum Phase {
    #[default]
    Down,
    Running,
    /// A crash with this outage has struck. The program takes no further step.
    Crashing(Duration),
    /// The program has returned, and is not started again.
    Ended,
}

impl Program {
    pub(super) fn has_crashed_since(&self, start: u32) -> bool {
        self.start_count != start || self.phase == Phase::Down
    }

    /// Returns none unless the program runs. Its own task carries the crash out, so that its future and its nodes end
    /// at one moment.
    pub(super) fn order_crash(&mut self, outage: Duration) -> Option<()> {
        (self.phase == Phase::Running).then(|| {
            self.phase = Phase::Crashing(outage);
            self.waker.take().into_iter().for_each(Waker::wake);
        })
    }
}
