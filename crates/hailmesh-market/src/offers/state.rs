//! What a node remembers of the topics that it has joined, and of the peers that it asks for missed offers.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_types::{Cell, Duration, PeerKey, Timestamp};
use hailmesh_wire::Topic;

use super::withdrawals::Withdrawals;
use crate::topics::ring::TopicRing;

/// Listeners of one topic know the same offers, so each further one counts as so much farther, metres.
const SAME_TOPIC_PENALTY_M: f64 = 700.0;
/// Pause after the first questions at a place; it doubles up to the longest.
pub(super) const INITIAL_PAUSE: Duration = Duration::from_secs(1);
/// Peers remembered that may know more.
const SOURCES_MAX: usize = 16;
/// The topic of a node's own side in its cell.
const OWN_TOPICS: usize = 1;
/// The topic of evidence, which every node joins.
pub(super) const EVIDENCE_TOPICS: usize = 1;

/// The offer topics that a node has joined.
pub(crate) struct Listening {
    /// Topics of the other side.
    pub(crate) partners: TopicRing,
    /// The cell whose topic of this node's own side is joined.
    pub(super) own: Option<Cell>,
    /// Offers known when the ring was last looked at.
    pub(super) known: usize,
    /// Topics that a relay has joined because so many peers have.
    pub(super) followed: BTreeMap<Topic, usize>,
    /// The followed topics that each peer listens to.
    pub(super) followed_for: BTreeMap<PeerKey, BTreeSet<Topic>>,
    /// What this node has missed.
    pub(crate) catch_up: CatchUp,
    /// What the peers of a relay may have missed.
    pub(crate) withdrawals: Withdrawals,
    /// Whether it tells peers no more of its place than the topics that it joins: it seeks no ride.
    pub(crate) is_idle: bool,
}

impl Listening {
    pub(crate) fn new(topics_max: usize) -> Self {
        Self {
            partners: TopicRing::new(topics_max.saturating_sub(OWN_TOPICS + EVIDENCE_TOPICS)),
            own: None,
            known: 0,
            followed: BTreeMap::new(),
            followed_for: BTreeMap::new(),
            catch_up: CatchUp::new(),
            withdrawals: Withdrawals::default(),
            is_idle: false,
        }
    }

    /// How many topics of offers are joined in all.
    pub(crate) fn len(&self) -> usize {
        self.partners.len() + usize::from(self.own.is_some()) + self.followed.len()
    }
}

/// Whom a node asks, and about which place.
pub(crate) struct CatchUp {
    /// Peers that listen to offers around, the nearest first.
    pub(super) sources: Vec<Source>,
    /// Where the node listens, and what it tells peers of that.
    pub(super) here: Option<Cell>,
    pub(super) around: Option<Cell>,
    /// Sources that have had their turn since the node came there.
    pub(super) turn: usize,
    /// How many of them have told it something.
    pub(super) informed: usize,
    /// Peers asked since the node came there.
    pub(super) asked: usize,
    /// When the node asked the first of them.
    pub(crate) since: Option<Timestamp>,
    pub(super) pause: Duration,
}

/// A peer that may know more.
pub(super) struct Source {
    pub(super) peer: PeerKey,
    /// The topic of the other side that it listens to.
    pub(super) topic: Option<Cell>,
    /// How far that is from this node, metres; infinite without one.
    pub(super) far_m: f64,
}

impl CatchUp {
    pub(crate) const fn new() -> Self {
        Self {
            sources: Vec::new(),
            here: None,
            around: None,
            turn: 0,
            informed: 0,
            asked: 0,
            since: None,
            pause: INITIAL_PAUSE,
        }
    }

    /// Keeps a peer if it is among the nearest. Returns whether it was unknown.
    pub(super) fn add(&mut self, peer: PeerKey, topic: Option<Cell>) -> bool {
        let alike = self
            .sources
            .iter()
            .filter(|source| source.topic == topic)
            .map(|_| SAME_TOPIC_PENALTY_M)
            .sum::<f64>();
        let apart = topic.zip(self.here).map(|(topic, here)| topic.centre().distance_m(here.centre()));
        let far_m = apart.unwrap_or(f64::INFINITY) + alike;
        let known = self.sources.iter().position(|source| source.peer == peer);
        if known.is_none_or(|known| far_m < self.sources[known].far_m) {
            self.sources.retain(|source| source.peer != peer);
            let place = self.sources.partition_point(|source| source.far_m <= far_m);
            if place < SOURCES_MAX {
                self.sources.truncate(SOURCES_MAX - 1);
                self.sources.insert(place, Source { peer, topic, far_m });
            }
        }
        known.is_none()
    }

    pub(crate) fn forget(&mut self, peer: &PeerKey) {
        self.sources.retain(|source| source.peer != *peer);
        if self.sources.is_empty() {
            (self.asked, self.pause) = (0, INITIAL_PAUSE);
        }
    }
}
