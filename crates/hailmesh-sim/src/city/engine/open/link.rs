//! The network of an application's node: its connections, topics and exchanges, and the faults that a test scripts.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hailmesh_market::{InboundId, Input, OutboundId, Output};
use hailmesh_types::{Duration, PeerKey};
use hailmesh_wire::Topic;

use super::{Due, ExternalId, OpenRun, ToExternal};
use crate::city::host::EXCHANGE_TIMEOUT_MS;
use crate::city::host::RELAY_HOST;
use crate::city::host_faults::origin_of;
use crate::city::messages::{Arrival, OutgoingKind};
use crate::city::shared::relay_key;

#[derive(Default)]
pub(super) struct Link {
    /// Counts how often the node has connected: at each start, and with each new key.
    pub(super) connection: u32,
    /// When it last did so.
    pub(super) connected_ms: u64,
    /// The transport key, while the node runs.
    peer: Option<PeerKey>,
    is_cut: bool,
    /// How much longer each message from or to the node takes.
    delay_ms: u32,
    /// Before this time the node is still connecting to its relay, and its outputs wait.
    ready_ms: u64,
    /// When the node last came up, or its delay changed.
    up_ms: u64,
    topics: BTreeSet<Topic>,
    /// The last message for each topic that could not be sent. As libp2p's service does, the link sends it later.
    unsent: BTreeMap<Topic, Arc<[u8]>>,
    peers: BTreeSet<PeerKey>,
    /// The node's exchanges without an answer.
    asks: BTreeMap<OutboundId, PeerKey>,
    /// The exchanges of others without an answer: host, run and exchange of the asker.
    exchanges: BTreeMap<InboundId, (u32, u32, OutboundId)>,
    next_exchange: u64,
}

impl Link {
    pub(super) fn is_current(&self, connection: u32) -> bool {
        self.connection == connection && self.peer.is_some()
    }

    /// Since when no fault has struck the node; in the future while one lasts.
    pub(super) const fn reachable_ms(&self) -> u64 {
        if self.is_up() && self.delay_ms == 0 { self.up_ms } else { u64::MAX }
    }

    const fn is_up(&self) -> bool {
        self.peer.is_some() && !self.is_cut
    }
}

impl OpenRun {
    fn link(&mut self, id: ExternalId) -> &mut Link {
        &mut self.nodes[id.0].link
    }

    /// A node joins under this transport key.
    pub fn connect(&mut self, id: ExternalId, peer: PeerKey) {
        self.disconnect(id);
        let Link { connection, is_cut, delay_ms, .. } = *self.link(id);
        let ready_ms = self.now_ms + 2 * u64::from(self.engine.shared.settings.latency_ms.1);
        *self.link(id) = Link {
            connection: connection + 1,
            connected_ms: self.now_ms,
            peer: Some(peer),
            is_cut,
            delay_ms,
            ready_ms,
            ..Link::default()
        };
        self.come_up(id);
    }

    /// A node has closed its connections, or has crashed.
    pub fn disconnect(&mut self, id: ExternalId) {
        self.go_down(id);
        self.link(id).peer = None;
    }

    /// Whether a node is cut off, or its messages are delayed.
    #[must_use]
    pub fn has_link_fault(&self, id: ExternalId) -> bool {
        let link = &self.nodes[id.0].link;
        link.is_cut || link.delay_ms > 0
    }

    /// Cuts a node off from all others, or ends that. It lasts over restarts.
    pub fn set_cut(&mut self, id: ExternalId, is_cut: bool) {
        if self.link(id).is_cut == is_cut {
            return;
        }
        self.note_fault(id, if is_cut { "is cut off" } else { "is healed" });
        self.go_down(id);
        self.link(id).is_cut = is_cut;
        self.come_up(id);
    }

    /// Delays each message from or to a node from now on.
    pub fn set_delay(&mut self, id: ExternalId, delay_ms: u32) {
        self.note_fault(id, &format!("has a delay of {delay_ms} ms"));
        self.link(id).delay_ms = delay_ms;
        self.link(id).up_ms = self.now_ms;
        self.tell_round_trip(id);
    }

    /// Takes an output of a node for the network.
    pub fn send(&mut self, id: ExternalId, output: Output) {
        if let Output::Send { ask, peer, .. } = output {
            self.link(id).asks.insert(ask, peer);
            self.plan(id, self.now_ms + EXCHANGE_TIMEOUT_MS, Due::Timeout(ask));
        }
        let at_ms = self.now_ms.max(self.link(id).ready_ms) + u64::from(self.link(id).delay_ms);
        self.plan(id, at_ms, Due::Send(output));
    }

    fn come_up(&mut self, id: ExternalId) {
        let link = self.link(id);
        let Some(peer) = link.peer.filter(|_| link.is_up()) else { return };
        let topics = link.topics.clone();
        let unsent = std::mem::take(&mut link.unsent);
        let ready_ms = link.ready_ms;
        self.say(id, OutgoingKind::Identity(peer));
        self.link(id).up_ms = self.now_ms;
        let relay = relay_key(0);
        self.arrive(id, self.now_ms.max(ready_ms), Arrival::Connected { peer: relay, host: RELAY_HOST });
        if self.engine.shared.options.has_mail {
            self.plan(id, ready_ms, Due::Deliver(ToExternal::KeepsMail(relay)));
        }
        self.tell_round_trip(id);
        for topic in topics {
            self.listen(id, topic, true);
        }
        for (topic, bytes) in unsent {
            self.say(id, OutgoingKind::Publish { topic, bytes });
        }
    }

    fn go_down(&mut self, id: ExternalId) {
        let link = self.link(id);
        if !link.is_up() {
            return;
        }
        let topics = link.topics.clone();
        let peers = std::mem::take(&mut link.peers);
        for (to, run, ask) in std::mem::take(&mut link.exchanges).into_values() {
            self.say(id, OutgoingKind::Fail { to, run, ask });
        }
        for topic in topics {
            self.listen(id, topic, false);
        }
        for peer in peers {
            self.input(id, self.now_ms, Input::PeerGone { peer });
        }
        self.say(id, OutgoingKind::Down);
    }

    fn listen(&mut self, id: ExternalId, topic: Topic, joins: bool) {
        self.shards[0].listen(self.nodes[id.0].host, topic.clone(), joins);
        self.say(id, if joins { OutgoingKind::Joined(topic) } else { OutgoingKind::Left(topic) });
    }

    fn tell_round_trip(&mut self, id: ExternalId) {
        let (least_ms, most_ms) = self.engine.shared.settings.latency_ms;
        let round_trip_ms = self.link(id).delay_ms.saturating_mul(2).saturating_add(least_ms + most_ms);
        self.plan(id, self.now_ms, Due::Deliver(ToExternal::RoundTrip(Duration::from_millis(round_trip_ms))));
    }

    /// Sends an output whose delay is over.
    pub(super) fn carry_out(&mut self, id: ExternalId, output: Output) {
        let link = self.link(id);
        let is_up = link.is_up();
        let run = link.connection;
        match output {
            Output::Subscribe(topic) if link.topics.insert(topic.clone()) && is_up => {
                self.listen(id, topic, true)
            }
            Output::Unsubscribe(topic) if link.topics.remove(&topic) && is_up => {
                self.listen(id, topic, false)
            }
            Output::Publish { topic, bytes } if !is_up => drop(link.unsent.insert(topic, bytes)),
            _ if !is_up => {}
            Output::Publish { topic, bytes } => self.say(id, OutgoingKind::Publish { topic, bytes }),
            Output::Dial { peer, .. } => self.say(id, OutgoingKind::Dial(peer)),
            Output::Send { ask, peer, frame, .. } => {
                self.say(id, OutgoingKind::Send { to: peer, run, ask, frame })
            }
            Output::Reply { exchange, frame } => {
                if let Some((to, run, ask)) = link.exchanges.remove(&exchange) {
                    self.say(id, OutgoingKind::Reply { to, run, ask, frame });
                }
            }
            _ => {}
        }
    }

    /// Something has come to a node's end of the network, or to its people.
    pub(super) fn arrive(&mut self, id: ExternalId, at_ms: u64, arrival: Arrival) {
        let shared = &self.engine.shared;
        let node = &mut self.nodes[id.0];
        let link = &mut node.link;
        let input = match arrival {
            Arrival::Remark { from, remark } => return self.hear(id, from, remark),
            Arrival::Request { from, run, ask, .. } if !link.is_up() => {
                return self.say(id, OutgoingKind::Fail { to: from, run, ask });
            }
            _ if !link.is_up() => return,
            Arrival::Gossip(message) => message.input_of(shared, node.host),
            Arrival::Connected { peer, host } => {
                link.peers.insert(peer);
                Input::PeerConnected { peer, origin: origin_of(host) }
            }
            Arrival::Gone { peer } => {
                link.peers.remove(&peer);
                Input::PeerGone { peer }
            }
            Arrival::Subscribed { peer, topic } => Input::PeerSubscribed { peer, topic },
            Arrival::Request { from, peer, run, ask, frame } => {
                link.next_exchange += 1;
                let exchange = InboundId(link.next_exchange);
                link.exchanges.insert(exchange, (from, run, ask));
                Input::Request { exchange, peer, frame }
            }
            Arrival::Response { run, .. } | Arrival::Failed { run, .. } if run != link.connection => return,
            Arrival::Response { ask, peer, frame, .. } => Input::Response { ask, peer, frame },
            Arrival::Failed { ask, peer, .. } => Input::SendFailed { ask, peer },
        };
        self.input(id, at_ms, input);
    }

    fn input(&mut self, id: ExternalId, at_ms: u64, input: Input) {
        let at_ms = at_ms + u64::from(self.link(id).delay_ms);
        self.plan(id, at_ms, Due::Deliver(ToExternal::Input(input)));
    }

    pub(super) fn time_out(&mut self, id: ExternalId, ask: OutboundId) {
        if let Some(peer) = self.link(id).asks.get(&ask).copied() {
            self.plan(id, self.now_ms, Due::Deliver(ToExternal::Input(Input::SendFailed { ask, peer })));
        }
    }

    /// Gives a node a message whose delay is over. Of the results of an exchange it gets the first.
    pub(super) fn hand_over(
        &mut self,
        id: ExternalId,
        message: ToExternal,
        deliver: &mut dyn FnMut(ExternalId, ToExternal),
    ) {
        if let ToExternal::Input(Input::Response { ask, .. } | Input::SendFailed { ask, .. }) = &message
            && self.link(id).asks.remove(ask).is_none()
        {
            return;
        }
        deliver(id, message);
    }
}
