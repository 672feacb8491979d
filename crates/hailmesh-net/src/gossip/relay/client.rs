//! One peer of a relay, with the gossipsub router that serves it.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_rt::time::{Duration, Instant};
use hailmesh_types::{Cell, NetworkName};
use hailmesh_wire::Topic;
use libp2p::gossipsub::{IdentTopic, TopicHash};

use crate::config::{SUBSCRIPTIONS_MAX, ScoreConfig};
use crate::gossip::{Gossip, ident};

/// How long a peer can still publish in a cell that it has left: it may have an offer to withdraw there.
const LINGER_TIME: Duration = Duration::from_mins(2);
/// Beyond so many cells, none lingers. Their topics fit into the one packet of a repeated greeting.
const LINGERING_CELLS_MAX: usize = 80;
/// A peer takes no more topics than those of so many cells, and evidence.
const CELLS_MAX: usize = (SUBSCRIPTIONS_MAX - 1) / 2;

pub(super) struct Client {
    pub(super) router: Gossip,
    /// The topics that the peer listens to.
    pub(super) topics: BTreeSet<TopicHash>,
    /// The cells whose topics the router has joined, each with the time to leave it.
    cells: BTreeMap<Cell, Option<Instant>>,
    pub(super) application_score: f64,
    /// The decaying number of the peer's rejected messages.
    pub(super) rejected: f64,
    /// Whether the peer, a relay, has been sent the latest messages.
    pub(super) has_history: bool,
}

impl Client {
    pub(super) const fn new(router: Gossip) -> Self {
        Self {
            router,
            topics: BTreeSet::new(),
            cells: BTreeMap::new(),
            application_score: 0.0,
            rejected: 0.0,
            has_history: false,
        }
    }

    /// The terms of P13.11 that need no mesh.
    pub(super) fn score(&self, config: &ScoreConfig) -> f64 {
        self.application_score + config.invalid * self.rejected.powi(2) / self.topics.len().max(1) as f64
    }

    /// Follows the peer into a cell, or out of it. The router joins both sides, because a node may publish on a
    /// topic that it does not listen to. Returns false if there is no room.
    pub(super) fn follow(&mut self, network: &NetworkName, cell: Cell, now: Instant) -> bool {
        let topics = topics_of(network, cell);
        if !topics.iter().any(|topic| self.topics.contains(&topic.hash())) {
            self.cells.entry(cell).and_modify(|leave_at| *leave_at = leave_at.or(Some(now + LINGER_TIME)));
            return true;
        }
        if self.cells.len() >= LINGERING_CELLS_MAX
            && let Some(first) = self.cells.values().flatten().min()
        {
            self.leave_due(network, *first);
        }
        let has_room = self.cells.len() < CELLS_MAX || self.cells.contains_key(&cell);
        if has_room {
            self.cells.insert(cell, None);
            topics.iter().for_each(|topic| drop(self.router.subscribe(topic)));
        }
        has_room
    }

    pub(super) fn leave_due(&mut self, network: &NetworkName, now: Instant) {
        for (cell, _) in self.cells.extract_if(.., |_, leave_at| leave_at.is_some_and(|at| at <= now)) {
            for topic in topics_of(network, cell) {
                self.router.unsubscribe(&topic);
            }
        }
    }
}

fn topics_of(network: &NetworkName, cell: Cell) -> [IdentTopic; 2] {
    [ident(&Topic::drivers(network, cell)), ident(&Topic::riders(network, cell))]
}
