//! Gossip (P13): the router and its settings, scores, and messages that wait for a
//! subscriber.

pub(crate) mod echoes;
pub(crate) mod held_offers;
mod metrics;
mod relay;
pub(crate) mod router;

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use hailmesh_rt::time::Instant;
use hailmesh_types::{Cell, NetworkName};
use hailmesh_wire::{Subject, Topic, message_id};
use libp2p::PeerId;
use libp2p::gossipsub::{
    Behaviour, Config, ConfigBuilder, IdentTopic, IdentityTransform, MaxCountSubscriptionFilter, Message,
    MessageAuthenticity, MessageId, PeerScoreParams, PeerScoreThresholds, PublishError, TopicHash,
    TopicScoreParams, TopicSubscriptionFilter, ValidationMode,
};

use crate::address::peer_key;
use crate::config::limits::Limits;
use crate::config::{GossipConfig, SUBSCRIPTIONS_MAX, ScoreConfig};
use crate::event::{MessageToken, PublishOutcome};

/// Prefix of the protocol: `/hailmesh/gossip/1.1.0` and `/hailmesh/gossip/1.0.0`.
pub(crate) const GOSSIP_PREFIX: &str = "/hailmesh/gossip";
/// Largest packet (P13.5). libp2p compares the limit with a whole read buffer, so a smaller
/// one would close streams when many small messages arrive together.
const PACKET_BYTES_MAX: usize = 65_536;
/// Maximum number of subscriptions and unsubscriptions in one packet of a peer.
const SUBSCRIPTIONS_PER_PACKET_MAX: usize = 2 * SUBSCRIPTIONS_MAX;
/// How long a peer stays out of a mesh that it has left. libp2p's default is 60 s at the peer that stays and 10 s at
/// the one that has left, so a node that returns to a topic would be refused, and penalised for asking.
const MESH_BACKOFF: Duration = Duration::from_secs(10);
/// The time between two decays of all scores. The configuration gives each decay for one second.
const DECAY_INTERVAL_S: u8 = 5;
/// Greatest absolute value of the application's part of a score.
const APP_SCORE_MAX: f64 = 10_000.0;
/// Maximum number of stored scores of disconnected peers.
const STORED_SCORES_MAX: usize = 1_000;

/// The router, with a limit of topics per peer, all of one network.
pub(crate) type Gossip = Behaviour<IdentityTransform, MaxCountSubscriptionFilter<NetworkTopics>>;

/// Accepts only topics of this network (P13.1).
#[derive(Debug, Clone)]
pub(crate) struct NetworkTopics {
    network: NetworkName,
    /// The topic between relays, at a relay.
    trunk: Option<TopicHash>,
}

impl TopicSubscriptionFilter for NetworkTopics {
    fn can_subscribe(&mut self, topic: &TopicHash) -> bool {
        parse(topic).is_some_and(|topic| *topic.network() == self.network)
            || self.trunk.as_ref() == Some(topic)
    }
}

/// The router with the settings of P13.3, P13.5 and P13.11. The configuration must be valid.
///
/// # Errors
/// The error of libp2p, if it refuses a setting.
pub(crate) fn behaviour(network: &NetworkName, config: &GossipConfig) -> Result<Gossip, String> {
    let settings = settings(config).build().map_err(|error| error.to_string())?;
    let mut router = unscored(settings, NetworkTopics { network: network.clone(), trunk: None })?;
    router.with_peer_score(score_params(&config.score), thresholds(&config.score))?;
    Ok(router)
}

fn settings(config: &GossipConfig) -> ConfigBuilder {
    let mut settings = ConfigBuilder::default();
    settings
        .protocol_id_prefix(GOSSIP_PREFIX)
        .validation_mode(ValidationMode::Anonymous)
        .validate_messages()
        .message_id_fn(id_of)
        .mesh_n(config.mesh)
        .mesh_n_low(config.mesh_low)
        .mesh_n_high(config.mesh_high)
        .mesh_outbound_min(config.mesh_outbound_min)
        .heartbeat_interval(config.heartbeat)
        .heartbeat_initial_delay(config.heartbeat_delay)
        .gossip_lazy(config.lazy)
        .gossip_factor(config.lazy_factor)
        .history_length(config.history)
        .history_gossip(config.history_told)
        .flood_publish(config.flood_publish)
        .connection_handler_queue_len(config.queue)
        .publish_queue_duration(config.publish_expiry)
        .forward_queue_duration(config.forward_expiry)
        .duplicate_cache_time(config.duplicate_cache)
        .max_transmit_size(PACKET_BYTES_MAX)
        .max_publish_messages(config.messages_per_packet)
        .max_control_messages_sent(config.ids_per_packet)
        // A stock router greets with all its topics in one packet, which may exceed the default.
        .max_control_message_size(PACKET_BYTES_MAX)
        .prune_backoff(MESH_BACKOFF)
        .unsubscribe_backoff(MESH_BACKOFF);
    settings
}

fn unscored(settings: Config, filter: NetworkTopics) -> Result<Gossip, &'static str> {
    let filter = MaxCountSubscriptionFilter {
        filter,
        max_subscribed_topics: SUBSCRIPTIONS_MAX,
        max_subscriptions_per_request: SUBSCRIPTIONS_PER_PACKET_MAX,
    };
    Behaviour::new_with_subscription_filter(MessageAuthenticity::Anonymous, settings, filter)
}

fn id_of(message: &Message) -> MessageId {
    MessageId::from(message_id(message.topic.as_str(), &message.data).to_vec())
}

fn score_params(score: &ScoreConfig) -> PeerScoreParams {
    PeerScoreParams {
        topic_score_cap: 0.0,
        app_specific_weight: 1.0,
        // libp2p exempts only single addresses, not private ranges, so `Scores` does this
        // instead.
        ip_colocation_factor_weight: 0.0,
        behaviour_penalty_weight: score.misbehaviour,
        behaviour_penalty_threshold: score.misbehaviour_above,
        behaviour_penalty_decay: decay(0.9),
        decay_interval: Duration::from_secs(DECAY_INTERVAL_S.into()),
        decay_to_zero: 0.01,
        ..PeerScoreParams::default()
    }
}

fn decay(per_second: f64) -> f64 {
    per_second.powi(DECAY_INTERVAL_S.into())
}

fn thresholds(score: &ScoreConfig) -> PeerScoreThresholds {
    PeerScoreThresholds {
        gossip_threshold: score.gossip_threshold,
        publish_threshold: score.publish_threshold,
        graylist_threshold: score.graylist_threshold,
        opportunistic_graft_threshold: score.graft_threshold,
        ..PeerScoreThresholds::default()
    }
}

/// The parameters of each of `topics` topics. The two terms that count deliveries in the
/// mesh are off, because they would punish honest peers in quiet cells.
fn topic_params(score: &ScoreConfig, topics: usize) -> TopicScoreParams {
    TopicScoreParams {
        topic_weight: 1.0 / topics.max(1) as f64,
        time_in_mesh_weight: score.time_in_mesh,
        time_in_mesh_quantum: Duration::from_secs(1),
        // libp2p caps the time in seconds; the configuration caps the score.
        time_in_mesh_cap: if score.time_in_mesh > 0.0 {
            score.time_in_mesh_cap / score.time_in_mesh
        } else {
            1.0
        },
        first_message_deliveries_weight: score.first_delivery,
        first_message_deliveries_decay: decay(score.first_delivery_decay),
        first_message_deliveries_cap: score.first_delivery_cap,
        mesh_message_deliveries_weight: 0.0,
        mesh_failure_penalty_weight: 0.0,
        invalid_message_deliveries_weight: score.invalid,
        invalid_message_deliveries_decay: decay(score.invalid_decay),
        ..TopicScoreParams::default()
    }
}

/// Sets the score parameters of every subscribed topic, whose number has just changed.
/// libp2p does not score topics without parameters.
fn weigh_topics(router: &mut Gossip, topics: &BTreeMap<Topic, TopicHash>, score: &ScoreConfig) {
    for topic in topics.values() {
        let set = router.set_topic_params(IdentTopic::new(topic.as_str()), topic_params(score, topics.len()));
        debug_assert!(set.is_ok(), "peer scores are on");
    }
}

/// The topic in the type of libp2p.
pub(crate) fn ident(topic: &Topic) -> IdentTopic {
    IdentTopic::new(topic.to_string())
}

/// Parses a topic of libp2p.
pub(crate) fn parse(topic: &TopicHash) -> Option<Topic> {
    topic.as_str().parse().ok()
}

/// The cell of a topic of offers.
pub(crate) const fn cell_of(subject: Subject) -> Option<Cell> {
    match subject {
        Subject::Drivers(cell) | Subject::Riders(cell) => Some(cell),
        Subject::Evidence => None,
    }
}

/// The token of a message from `source`.
pub(crate) fn token(id: &MessageId, source: &PeerId) -> Option<MessageToken> {
    Some(MessageToken { id: id.0.as_slice().try_into().ok()?, source: peer_key(source)? })
}

/// Publishes a message.
fn publish(router: &mut Gossip, topic: &Topic, data: Vec<u8>) -> PublishOutcome {
    match router.publish(ident(topic), data) {
        Ok(_) => PublishOutcome::Sent,
        Err(PublishError::Duplicate) => PublishOutcome::Duplicate,
        Err(PublishError::NoPeersSubscribedToTopic) => PublishOutcome::Kept,
        Err(PublishError::AllQueuesFull(_)) => PublishOutcome::Dropped,
        Err(
            PublishError::MessageTooLarge | PublishError::SigningError(_) | PublishError::TransformFailed(_),
        ) => PublishOutcome::Refused,
    }
}

/// Own messages for topics without subscribers: the latest few per topic.
#[derive(Debug)]
pub(crate) struct UnsentMessages {
    per_topic: usize,
    keep: Duration,
    topics: BTreeMap<Topic, VecDeque<(Instant, Vec<u8>)>>,
}

impl UnsentMessages {
    pub(crate) fn new(limits: &Limits) -> Self {
        Self { per_topic: limits.unsent_per_topic, keep: limits.unsent, topics: BTreeMap::new() }
    }

    /// Stores a message, and removes the oldest one if there is no room.
    pub(crate) fn keep(&mut self, topic: Topic, data: Vec<u8>, now: Instant) {
        if !self.topics.contains_key(&topic) && self.topics.len() >= SUBSCRIPTIONS_MAX {
            return;
        }
        let messages = self.topics.entry(topic).or_default();
        if messages.iter().any(|(_, kept)| *kept == data) {
            return;
        }
        if messages.len() >= self.per_topic {
            messages.pop_front();
        }
        messages.push_back((now, data));
    }

    /// Removes and returns the messages for `topic` that have not expired, the oldest
    /// first.
    pub(crate) fn take(&mut self, topic: &Topic, now: Instant) -> Vec<Vec<u8>> {
        let messages = self.topics.remove(topic).unwrap_or_default();
        let fresh = messages.into_iter().filter(|(since, _)| *since + self.keep > now);
        fresh.map(|(_, data)| data).collect()
    }

    /// Removes expired messages.
    pub(crate) fn expire(&mut self, now: Instant) {
        for messages in self.topics.values_mut() {
            messages.retain(|(since, _)| *since + self.keep > now);
        }
        self.topics.retain(|_, messages| !messages.is_empty());
    }
}

/// The application's part of each peer's score: what the node gave, the bonus of
/// bootstrap peers, and the penalty for a shared address (P13.11).
#[derive(Debug, Default)]
pub(crate) struct Scores {
    given: BTreeMap<PeerId, f64>,
}

impl Scores {
    /// Stores the node's part of a score. `connected` says which entries must stay.
    pub(crate) fn set(&mut self, peer: PeerId, score: f64, connected: impl Fn(&PeerId) -> bool) {
        if score.is_nan() {
            return;
        }
        if score == 0.0 {
            self.given.remove(&peer);
            return;
        }
        self.given.insert(peer, score.clamp(-APP_SCORE_MAX, APP_SCORE_MAX));
        if self.given.len() > STORED_SCORES_MAX {
            let gone = self.given.keys().find(|given| **given != peer && !connected(given)).copied();
            if let Some(gone) = gone {
                self.given.remove(&gone);
            }
        }
    }

    /// The score of `peer`.
    pub(crate) fn of(&self, peer: &PeerId, bootstrap: bool, score: &ScoreConfig) -> f64 {
        let given = self.given.get(peer).copied().unwrap_or(0.0);
        given + if bootstrap { score.bootstrap } else { 0.0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn topic(network: &str) -> Topic {
        Topic::evidence(&network.parse().unwrap())
    }

    #[test]
    fn the_defaults_suit_libp2p() {
        let network = NetworkName::default();
        assert!(behaviour(&network, &GossipConfig::default()).is_ok());
        assert!(topic_params(&ScoreConfig::default(), 19).validate().is_ok());
        let off =
            ScoreConfig { time_in_mesh: 0.0, first_delivery: 0.0, invalid: 0.0, ..ScoreConfig::default() };
        assert!(topic_params(&off, 0).validate().is_ok());
    }

    #[test]
    fn topics_of_others_are_filtered() {
        let mut filter = NetworkTopics { network: "main".parse().unwrap(), trunk: None };
        assert!(filter.can_subscribe(&ident(&topic("main")).hash()));
        for other in ["/hailmesh/1/other/evidence", "/hailmesh/1/main/chat", "blocks", ""] {
            assert!(!filter.can_subscribe(&TopicHash::from_raw(other)), "{other}");
        }
    }

    #[test]
    fn the_latest_unsent_messages_are_kept_for_a_while() {
        let limits = Limits::default();
        let mut unsent = UnsentMessages::new(&limits);
        let now = Instant::now();
        for n in 0..6 {
            unsent.keep(topic("main"), vec![n], now);
            unsent.keep(topic("main"), vec![n], now);
        }
        assert_eq!(unsent.take(&topic("main"), now), [[2], [3], [4], [5]]);
        assert!(unsent.take(&topic("main"), now).is_empty());
        unsent.keep(topic("main"), vec![1], now);
        assert!(unsent.take(&topic("main"), now + limits.unsent).is_empty());
        unsent.keep(topic("main"), vec![1], now);
        unsent.expire(now + limits.unsent);
        assert!(unsent.topics.is_empty());
    }

    #[test]
    fn scores_add_up_and_are_bounded() {
        let config = ScoreConfig::default();
        let mut scores = Scores::default();
        let peer = PeerId::random();
        scores.set(peer, -20.0, |_| true);
        assert_eq!(scores.of(&peer, true, &config), 0.0);
        scores.set(peer, f64::NAN, |_| true);
        assert_eq!(scores.of(&peer, false, &config), -20.0);
        for _ in 0..2 * STORED_SCORES_MAX {
            scores.set(PeerId::random(), 1.0, |given| *given == peer);
        }
        assert_eq!(scores.given.len(), STORED_SCORES_MAX);
        assert!(scores.given.contains_key(&peer));
    }
}
