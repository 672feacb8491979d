//! The topics of this node and of its peers, and the messages on them (P13).

use hailmesh_rt::time::Instant;
use hailmesh_types::PeerKey;
use hailmesh_wire::limits::{EVIDENCE_BYTES_MAX, RELAY_TOPICS_MAX};
use hailmesh_wire::{Subject, Topic, message_id};
use libp2p::PeerId;
use libp2p::gossipsub::{self, MessageId};

use super::EventLoop;
use crate::address::{peer_id, peer_key};
use crate::config::SUBSCRIPTIONS_MAX;
use crate::event::{Event, PublishOutcome, Verdict};
use crate::gossip;
use crate::gossip::held_offers::{RELAY_COPY_TIME, random_pause};
use crate::saturation::Limit;
use crate::tap::Tapped;

/// So many peers that listen already are told to a node that joins a topic.
const REPORTED_LISTENERS_MAX: usize = 4;

impl EventLoop {
    pub(super) fn subscribe(&mut self, topic: Topic) {
        if self.topics.contains_key(&topic) {
            // A marketplace that is rebuilt from its journal knows no listeners.
            return self.report_listeners(&topic);
        }
        if *topic.network() != self.config.network {
            return tracing::warn!(network = %topic.network(), "subscription refused");
        }
        let most = if self.config.is_relay { RELAY_TOPICS_MAX } else { SUBSCRIPTIONS_MAX };
        // The marketplace of a relay stops by itself just below the limit.
        if self.topics.len() + 2 >= most {
            self.metrics.saturation.note(Limit::Topics);
        }
        if self.topics.len() >= most {
            return;
        }
        self.topics.insert(topic.clone(), gossip::ident(&topic).hash());
        self.note_home(&topic);
        self.on_topics_changed(&topic, Tapped::Joined(&topic));
        self.report_listeners(&topic);
    }

    fn report_listeners(&mut self, topic: &Topic) {
        for peer in self.listeners(topic).take(REPORTED_LISTENERS_MAX).collect::<Vec<_>>() {
            self.emit(Event::Subscribed { peer, topic: topic.clone() });
        }
    }

    pub(super) fn unsubscribe(&mut self, topic: &Topic) {
        if self.topics.remove(topic).is_some() {
            self.on_topics_changed(topic, Tapped::Left(topic));
        }
    }

    fn on_topics_changed(&mut self, topic: &Topic, change: Tapped<'_>) {
        self.swarm.behaviour_mut().gossip.follow(topic, &self.topics, &self.config.gossip.score);
        if let Some(tap) = &self.config.tap {
            tap.see(change);
        }
        self.search.wake();
        self.metrics.topics.set(i64::try_from(self.topics.len()).unwrap_or(i64::MAX));
        tracing::debug!(topics = self.topics.len(), "subscriptions changed");
    }

    fn listeners(&self, topic: &Topic) -> impl Iterator<Item = PeerKey> {
        self.peers
            .iter()
            .filter(|(_, state)| state.topics.contains(&topic.subject()))
            .filter_map(|(peer, _)| peer_key(peer))
    }

    pub(super) fn publish(&mut self, topic: Topic, data: Vec<u8>, now: Instant) {
        let possible = *topic.network() == self.config.network && data.len() <= EVIDENCE_BYTES_MAX;
        let outcome = if possible {
            self.note_home(&topic);
            let at = Instant::now();
            let outcome = self.swarm.behaviour_mut().gossip.publish(&topic, &data);
            if let Some(tap) = self.config.tap.as_ref().filter(|_| outcome == PublishOutcome::Sent) {
                let id = message_id(&topic.to_string(), &data);
                let peers = self.listeners(&topic).count();
                tap.see(Tapped::Published { topic: &topic, id, at, peers });
            }
            if outcome == PublishOutcome::Kept {
                self.unsent.keep(topic.clone(), data, now);
            }
            outcome
        } else {
            PublishOutcome::Refused
        };
        self.metrics.published(outcome);
        self.emit(Event::Published { topic, outcome });
    }

    /// Publishes the stored messages for `topic`, which has just got a subscriber.
    fn publish_unsent(&mut self, topic: &Topic, now: Instant) {
        for data in self.unsent.take(topic, now) {
            self.publish(topic.clone(), data, now);
        }
    }

    pub(super) fn judge(&mut self, id: &MessageId, source: &PeerId, verdict: Verdict) {
        self.metrics.verdict(verdict);
        if self.echoes.take(id) && verdict == Verdict::Accept {
            self.pass_verdict(id, source, Verdict::Ignore);
        } else if !self.held_offers.takes_verdict(id, verdict) {
            self.pass_verdict(id, source, verdict);
        }
    }

    /// Whether a phone would forward an offer only to relays that get it from its source (P13.14).
    fn is_echo(&self, topic: &Topic, source: PeerKey) -> bool {
        let names = |relay: &PeerKey, other: &PeerKey| {
            self.peers.get(&peer_id(relay)).is_some_and(|state| state.lists.heard.is_linked_to(other))
        };
        !self.config.is_relay
            && topic.subject() != Subject::Evidence
            && self.discovery.is_bootstrap(&peer_id(&source))
            && self
                .listeners(topic)
                .all(|other| other == source || names(&source, &other) || names(&other, &source))
    }

    /// Whether a node would forward an offer to one of its own relays, which most likely has it already (P13.14).
    fn awaits_relays_copy(&self, topic: &Topic, source: PeerKey) -> bool {
        let is_own_relay = |peer: PeerId| {
            self.discovery.is_bootstrap(&peer) && self.peers.get(&peer).is_some_and(|state| state.keeps_mail)
        };
        !self.config.is_relay
            && topic.subject() != Subject::Evidence
            && self.listeners(topic).any(|other| other != source && is_own_relay(peer_id(&other)))
    }

    /// The relays to which a partner of this relay sends its gossip itself (P13.14). A stranger's word does not count,
    /// because it could keep the offers of others from them.
    fn served_by(&self, source: &PeerId) -> Vec<PeerId> {
        let partner =
            self.peers.get(source).filter(|_| self.config.is_relay && self.discovery.is_named(source));
        let named = partner.into_iter().flat_map(|state| state.lists.heard.partners.iter());
        named.filter(|other| !other.is_down).map(|other| peer_id(&other.key)).collect()
    }

    /// Whether a topic has the offers of cars, and only several other cars listen here: no rider waits for them.
    fn is_among_cars(&self, topic: &Topic) -> bool {
        let mut listeners = self.peers.values().filter(|state| state.topics.contains(&topic.subject()));
        self.search.is_driver
            && matches!(topic.subject(), Subject::Drivers(_))
            && listeners.clone().count() > 1
            && listeners.all(|state| state.listing().is_some_and(|listing| !listing.is_relay))
    }

    pub(super) fn forward_held_offers(&mut self, now: Instant) {
        for (id, source) in self.held_offers.take_due(now) {
            self.pass_verdict(&id, &source, Verdict::Accept);
        }
    }

    fn pass_verdict(&mut self, id: &MessageId, source: &PeerId, verdict: Verdict) {
        let served = self.served_by(source);
        if !self.swarm.behaviour_mut().gossip.judge(id, source, verdict, &served) {
            self.metrics.verdicts_late.inc();
        }
    }

    pub(super) fn on_gossip(&mut self, event: gossipsub::Event, now: Instant) {
        match event {
            gossipsub::Event::Message { propagation_source, message_id, message } => {
                self.heard_from(&propagation_source, now);
                if message.data.len() > EVIDENCE_BYTES_MAX {
                    // No statement is that large (P4.1), so the forwarding peer is at fault.
                    return self.judge(&message_id, &propagation_source, Verdict::Reject);
                }
                let token = gossip::token(&message_id, &propagation_source);
                if let (Some(token), Some(topic)) = (token, gossip::parse(&message.topic)) {
                    self.metrics.gossip.inc();
                    self.note_car(&topic, &message.data);
                    if self.is_echo(&topic, token.source) {
                        self.echoes.add(message_id, now);
                    } else if self.is_among_cars(&topic) {
                        self.held_offers.hold(message_id, propagation_source, now + random_pause());
                    } else if self.awaits_relays_copy(&topic, token.source) {
                        self.held_offers.hold(message_id, propagation_source, now + RELAY_COPY_TIME);
                    }
                    self.emit(Event::Gossip { message: token, topic, data: message.data });
                }
            }
            gossipsub::Event::Subscribed { peer_id, topic } => {
                let Some((peer, topic)) = peer_key(&peer_id).zip(gossip::parse(&topic)) else { return };
                let Some(state) = self.peers.get_mut(&peer_id) else { return };
                if state.topics.insert(topic.subject()) && state.topics.len() >= SUBSCRIPTIONS_MAX {
                    self.metrics.saturation.note(Limit::Topics);
                }
                if state.lists.heard.wants_peers {
                    state.lists.current_until = None;
                    self.search.wake();
                }
                self.publish_unsent(&topic, now);
                self.emit(Event::Subscribed { peer, topic });
            }
            gossipsub::Event::Unsubscribed { peer_id, topic } => {
                let Some((peer, topic)) = peer_key(&peer_id).zip(gossip::parse(&topic)) else { return };
                if self.peers.get_mut(&peer_id).is_some_and(|state| state.topics.remove(&topic.subject())) {
                    self.backlog.push_back(Event::Unsubscribed { peer, topic });
                }
            }
            gossipsub::Event::SlowPeer { peer_id, failed_messages } => {
                let dropped = failed_messages.priority + failed_messages.non_priority;
                self.metrics.dropped.inc_by(dropped as u64);
                self.metrics.saturation.note(Limit::GossipQueue);
                if let Some(peer) = peer_key(&peer_id) {
                    self.emit(Event::SlowPeer { peer, dropped });
                }
            }
            gossipsub::Event::GossipsubNotSupported { .. } => {}
        }
    }
}
