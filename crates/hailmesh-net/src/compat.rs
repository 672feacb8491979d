//! Superseded names that released programs use. The note of each says what replaces it.
#![expect(missing_docs, reason = "superseded names")]

use crate::{Event, Events, Report};

#[deprecated(note = "use `hailmesh_rt::fd_limit`")]
pub mod files {
    pub use hailmesh_rt::fd_limit::*;
}

impl Events {
    #[deprecated(note = "use `next_reports`")]
    pub async fn next_many(&mut self, events: &mut Vec<Event>, limit: usize) -> usize {
        let Some(first) = self.next().await else { return 0 };
        let before = events.len();
        let event_of = |report| if let Report::Event(event) = report { Some(event) } else { None };
        let more = std::iter::from_fn(|| self.queue.try_recv().ok()).filter_map(event_of);
        events.extend(std::iter::once(first).chain(more).take(limit.max(1)));
        events.len() - before
    }
}
