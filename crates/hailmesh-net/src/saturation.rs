//! The limits that a node has reached, for its metrics, its log and its diagnostics.

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_rt::time::{Duration, Instant};
use parking_lot::Mutex;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;

/// The least time between two log lines about one limit.
const LOG_INTERVAL: Duration = Duration::from_mins(1);
/// How long after its last log line a limit counts as reached.
const REPORT_TIME: Duration = Duration::from_mins(10);

/// A limit at which a node refuses or drops something.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Limit {
    Areas,
    Circuits,
    Connections,
    Exchanges,
    GossipQueue,
    Mail,
    Memory,
    Offers,
    OpenFiles,
    Reservations,
    Streams,
    Topics,
}

impl Limit {
    const fn name(self) -> &'static str {
        match self {
            Self::Areas => "areas",
            Self::Circuits => "circuits",
            Self::Connections => "connections",
            Self::Exchanges => "exchanges",
            Self::GossipQueue => "gossip_queue",
            Self::Mail => "mail",
            Self::Memory => "memory",
            Self::Offers => "offers",
            Self::OpenFiles => "open_files",
            Self::Reservations => "reservations",
            Self::Streams => "streams",
            Self::Topics => "topics",
        }
    }
}

/// The record of reached limits. Clones share it.
#[derive(Debug, Clone, Default)]
pub(crate) struct Saturation {
    pub(crate) counts: Family<[(&'static str, &'static str); 1], Counter>,
    logged_at: Arc<Mutex<BTreeMap<Limit, Instant>>>,
}

impl Saturation {
    pub(crate) fn note(&self, limit: Limit) {
        self.counts.get_or_create(&[("limit", limit.name())]).inc();
        let mut logged_at = self.logged_at.lock();
        if logged_at.get(&limit).is_none_or(|at| at.elapsed() >= LOG_INTERVAL) {
            logged_at.insert(limit, Instant::now());
            tracing::warn!(limit = limit.name(), "a limit of the network is reached");
        }
    }

    /// Notes a limit of streams, which yamux and request-response name only in the text of an error.
    pub(crate) fn note_if_out_of_streams(&self, error: &str) {
        if ["maximum number of streams", "max sub-streams"].iter().any(|words| error.contains(words)) {
            self.note(Limit::Streams);
        }
    }

    /// The names of the limits that were reached lately.
    pub(crate) fn recent(&self) -> Vec<&'static str> {
        let logged_at = self.logged_at.lock();
        logged_at.iter().filter(|(_, at)| at.elapsed() < REPORT_TIME).map(|(limit, _)| limit.name()).collect()
    }
}
