//! Counts and logs what this node refuses, so that the author of another client can see why.

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_rt::time::{Duration, Instant};
use hailmesh_wire::Fault;
use parking_lot::Mutex;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;

/// Maximum number of log lines about one reason in each window.
const LINES_MAX: u32 = 3;
const WINDOW: Duration = Duration::from_secs(10);
/// Maximum number of reasons with a field of their own. Later ones keep only their clause.
const REASONS_MAX: usize = 512;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, EncodeLabelSet)]
pub(crate) struct Reason {
    what: &'static str,
    clause: &'static str,
    field: String,
}

/// When a reason's present window began, and how often the reason has occurred in it.
#[derive(Debug)]
struct Window {
    since: Instant,
    count: u32,
}

/// The counts and log limits of refusals, which all clones share.
#[derive(Debug, Clone, Default)]
pub(crate) struct Refusals {
    pub(crate) counts: Family<Reason, Counter>,
    windows: Arc<Mutex<BTreeMap<Reason, Window>>>,
}

impl Refusals {
    /// `what` is `peer`, `stream`, `frame`, `opening`, `gossip`, `offer`, or the kind of a statement.
    pub(crate) fn note(&self, what: &'static str, fault: &Fault) {
        if self.count(what, fault, Instant::now()) {
            tracing::debug!(what = %what, clause = %fault.clause, field = %fault.wording(), "refused");
        }
    }

    /// Returns whether the refusal gets a line.
    fn count(&self, what: &'static str, fault: &Fault, now: Instant) -> bool {
        let mut windows = self.windows.lock();
        let mut reason = Reason { what, clause: fault.clause, field: fault.field.to_string() };
        if windows.len() >= REASONS_MAX && !windows.contains_key(&reason) {
            reason.field.clear();
        }
        self.counts.get_or_create(&reason).inc();
        let window = windows.entry(reason).or_insert(Window { since: now, count: 0 });
        if now >= window.since + WINDOW {
            *window = Window { since: now, count: 0 };
        }
        window.count = window.count.saturating_add(1);
        window.count <= LINES_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_of_one_reason_is_counted_whole_and_hides_no_other() {
        let (refusals, now) = (Refusals::default(), Instant::now());
        let (flood, rare) = (Fault::new("P2.5", "signature"), Fault::new("P6.20", "class"));
        assert_eq!((0..1_000).filter(|_| refusals.count("REQUEST", &flood, now)).count(), 3);
        assert!(refusals.count("REQUEST", &rare, now) && refusals.count("REQUEST", &flood, now + WINDOW));
        let reason = Reason { what: "REQUEST", clause: "P2.5", field: "signature".to_owned() };
        assert_eq!(refusals.counts.get_or_create(&reason).get(), 1_001);
    }
}
