//! The gossip of a relay: one gossipsub router for each peer (P13.12, ADR 0041).
//!
//! A single router tells every peer all its topics, and searches all peers for each topic at each heartbeat. Here a
//! peer learns only of its own cells, and an accepted message is published on the router of each listener.

mod client;
mod trunk;

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::task::{Context, Poll, Waker};

use hailmesh_rt::time::{Duration, Instant};
use hailmesh_types::NetworkName;
use hailmesh_wire::{Topic, message_id};
use libp2p::PeerId;
use libp2p::gossipsub::{self, Event, IdentTopic, Message, MessageId, TopicHash};
use libp2p::swarm::{NetworkBehaviour as _, THandlerInEvent, ToSwarm};

use super::metrics::Counts;
use super::{Gossip, NetworkTopics, cell_of, id_of, ident, parse};
use crate::config::{GossipConfig, ScoreConfig};
use crate::event::{PublishOutcome, Verdict};
use crate::saturation::{Limit, Saturation};
use client::Client;

/// The heartbeat of the routers. A message also waits at least this long for its verdict.
const UPKEEP_INTERVAL: Duration = Duration::from_secs(5);

pub(super) type Output = ToSwarm<Event, THandlerInEvent<Gossip>>;

pub(super) struct RelayGossip {
    network: NetworkName,
    settings: gossipsub::Config,
    score: ScoreConfig,
    trunk: IdentTopic,
    clients: HashMap<PeerId, Box<Client>>,
    listeners: HashMap<TopicHash, BTreeSet<PeerId>>,
    /// Messages that wait for their verdict. The service's backlog of events limits their number.
    unjudged: HashMap<MessageId, (Instant, Message)>,
    history: trunk::History,
    pub(super) outputs: VecDeque<Output>,
    next_upkeep: Instant,
    counts: Counts,
    saturation: Saturation,
}

impl RelayGossip {
    pub(super) fn new(
        network: &NetworkName,
        config: &GossipConfig,
        counts: Counts,
        saturation: Saturation,
    ) -> Result<Self, String> {
        // A router with one peer has no other peer to keep a message for. The node recognises old messages itself.
        let settings = super::settings(config)
            .flood_publish(true)
            .history_length(0)
            .history_gossip(0)
            .heartbeat_interval(UPKEEP_INTERVAL)
            .duplicate_cache_time(UPKEEP_INTERVAL)
            .build()
            .map_err(|error| error.to_string())?;
        Ok(Self {
            network: network.clone(),
            settings,
            score: config.score.clone(),
            trunk: trunk::topic(network),
            clients: HashMap::new(),
            listeners: HashMap::new(),
            unjudged: HashMap::new(),
            history: trunk::History::default(),
            outputs: VecDeque::new(),
            next_upkeep: Instant::now(),
            counts,
            saturation,
        })
    }

    /// The router of a peer that is connecting.
    pub(super) fn admit(&mut self, peer: PeerId) -> Result<&mut Gossip, &'static str> {
        let client = match self.clients.remove(&peer) {
            Some(client) => client,
            None => {
                let topics = NetworkTopics { network: self.network.clone(), trunk: Some(self.trunk.hash()) };
                let mut router = super::unscored(self.settings.clone(), topics)?;
                for topic in [&ident(&Topic::evidence(&self.network)), &self.trunk] {
                    router.subscribe(topic).map_err(|_| "a topic of the network is refused")?;
                }
                Box::new(Client::new(router))
            }
        };
        Ok(&mut self.clients.entry(peer).or_insert(client).router)
    }

    pub(super) fn forget(&mut self, peer: &PeerId) {
        for topic in self.clients.remove(peer).into_iter().flat_map(|client| client.topics) {
            self.remove_listener(&topic, peer);
        }
    }

    /// Calls the router of a peer, and handles what follows from that.
    pub(super) fn with_router(&mut self, peer: PeerId, call: impl FnOnce(&mut Gossip)) {
        let Some(client) = self.clients.get_mut(&peer) else { return };
        call(&mut client.router);
        // A router has work only after a call and at its heartbeat, so it needs no waker.
        let mut context = Context::from_waker(Waker::noop());
        while let Some(Poll::Ready(output)) =
            self.clients.get_mut(&peer).map(|client| client.router.poll(&mut context))
        {
            match output {
                ToSwarm::GenerateEvent(Event::Message { message, .. }) => {
                    self.on_message(peer, message);
                    continue;
                }
                ToSwarm::GenerateEvent(Event::Subscribed { ref topic, .. }) => {
                    self.on_subscription(peer, topic, true)
                }
                ToSwarm::GenerateEvent(Event::Unsubscribed { ref topic, .. }) => {
                    self.on_subscription(peer, topic, false)
                }
                _ => {}
            }
            self.outputs.push_back(output);
        }
    }

    pub(super) fn keep_up(&mut self, now: Instant) {
        if now < self.next_upkeep {
            return;
        }
        self.next_upkeep = now + UPKEEP_INTERVAL;
        self.unjudged.retain(|_, (since, _)| now < *since + UPKEEP_INTERVAL);
        let decay = self.score.invalid_decay.powf(UPKEEP_INTERVAL.as_secs_f64());
        self.clients.values_mut().for_each(|client| {
            client.rejected *= decay;
            client.leave_due(&self.network, now);
        });
        for peer in self.clients.keys().copied().collect::<Vec<_>>() {
            self.with_router(peer, |_| {});
        }
    }

    /// Returns false if the verdict comes too late. The source has sent the message to the relays in `served` itself.
    pub(super) fn judge(
        &mut self,
        id: &MessageId,
        source: &PeerId,
        verdict: Verdict,
        served: &[PeerId],
    ) -> bool {
        let Some((_, message)) = self.unjudged.remove(id) else { return false };
        match verdict {
            Verdict::Accept => {
                _ = self
                    .forward(&message.topic, &message.data, |peer| peer == source || served.contains(peer))
            }
            Verdict::Reject => {
                self.clients.get_mut(source).into_iter().for_each(|client| client.rejected += 1.0)
            }
            Verdict::Ignore => {}
        }
        true
    }

    /// Sends a message to all listeners and relays but those that have it.
    pub(super) fn forward(
        &mut self,
        topic: &TopicHash,
        data: &[u8],
        has_it: impl Fn(&PeerId) -> bool,
    ) -> PublishOutcome {
        let id = MessageId::new(&message_id(topic.as_str(), data));
        if self.history.contains(&id) {
            return PublishOutcome::Duplicate;
        }
        let wrapped = trunk::wrap(topic, data);
        for (topic, data) in [(topic, data), (&self.trunk.hash(), &wrapped)] {
            for peer in self.listeners.get(topic).into_iter().flatten().filter(|peer| !has_it(peer)) {
                if let Some(client) = self.clients.get_mut(peer)
                    && client.score(&self.score) >= self.score.publish_threshold
                    && client.router.publish(topic.clone(), data).is_ok()
                {
                    self.counts.sent.inc();
                }
            }
        }
        self.history.add(id, wrapped);
        PublishOutcome::Sent
    }

    /// Counts the messages of a packet. A router reports none that it has sent to its peer itself.
    pub(super) fn count_copies(&self, copies: usize) {
        self.counts.copies.inc_by(copies as u64);
    }

    pub(super) fn has_listeners(&self, topic: &TopicHash) -> bool {
        self.listeners.contains_key(topic)
    }

    pub(super) fn set_application_score(&mut self, peer: &PeerId, score: f64) {
        if let Some(client) = self.clients.get_mut(peer) {
            client.application_score = score;
        }
    }

    /// The score of a peer, and the number of topics whose messages it gets.
    pub(super) fn standing(&self, peer: &PeerId) -> Option<(f64, usize)> {
        self.clients.get(peer).map(|client| (client.score(&self.score), client.topics.len()))
    }

    fn on_message(&mut self, source: PeerId, message: Message) {
        if self.standing(&source).is_none_or(|(score, _)| score < self.score.graylist_threshold) {
            return;
        }
        let is_wrapped = message.topic == self.trunk.hash();
        let Some(message) = (if is_wrapped { trunk::unwrap(&message, &self.network) } else { Some(message) })
        else {
            return;
        };
        let message_id = id_of(&message);
        if !self.history.contains(&message_id) && !self.unjudged.contains_key(&message_id) {
            self.counts.received.inc();
            self.unjudged.insert(message_id.clone(), (Instant::now(), message.clone()));
            let event = Event::Message { propagation_source: source, message_id, message };
            self.outputs.push_back(ToSwarm::GenerateEvent(event));
        }
    }

    fn on_subscription(&mut self, peer: PeerId, topic: &TopicHash, listens: bool) {
        if listens {
            self.listeners.entry(topic.clone()).or_default().insert(peer);
        } else {
            self.remove_listener(topic, &peer);
        }
        let Some(client) = self.clients.get_mut(&peer) else { return };
        if listens {
            client.topics.insert(topic.clone())
        } else {
            client.topics.remove(topic)
        };
        if let Some(cell) = parse(topic).and_then(|topic| cell_of(topic.subject())) {
            if !client.follow(&self.network, cell, Instant::now()) {
                self.saturation.note(Limit::Topics);
            }
        } else if *topic == self.trunk.hash() && listens && !std::mem::replace(&mut client.has_history, true)
        {
            self.history
                .recent()
                .for_each(|wrapped| drop(client.router.publish(topic.clone(), wrapped.clone())));
        }
    }

    fn remove_listener(&mut self, topic: &TopicHash, peer: &PeerId) {
        if self.listeners.get_mut(topic).is_some_and(|peers| peers.remove(peer) && peers.is_empty()) {
            self.listeners.remove(topic);
        }
    }
}
