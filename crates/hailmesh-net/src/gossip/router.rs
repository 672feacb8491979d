//! The gossip of a node or a relay. It stays off relayed connections, where it would use up what the relay allows (P15.9).

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::task::{Context, Poll};

use either::Either;
use hailmesh_rt::time::Instant;
use hailmesh_wire::{Fault, Subject, Topic};
use libp2p::core::Endpoint;
use libp2p::core::transport::PortUse;
use libp2p::gossipsub::{MessageAcceptance, MessageId, TopicHash, ValidationError};
use libp2p::swarm::behaviour::{ConnectionClosed, ConnectionEstablished};
use libp2p::swarm::{
    ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent, THandlerOutEvent,
    ToSwarm, dummy,
};
use libp2p::{Multiaddr, PeerId};
use prometheus_client::registry::Registry;
use tokio::sync::watch;

use super::metrics::{self, Counts};
use super::relay::RelayGossip;
use super::{Gossip, ident, weigh_topics};
use crate::address;
use crate::config::{Config, ScoreConfig};
use crate::event::{PublishOutcome, Verdict};
use crate::metrics::Metrics;
use crate::nat::deferred::Deferred;
use crate::refusals::Refusals;

/// What a connection has read. libp2p does not export this type by name.
type HandlerEvent = THandlerOutEvent<Gossip>;

/// The router, which knows of direct connections only.
pub(crate) struct Router {
    kind: RouterKind,
    /// How many direct connections there are with each peer.
    links: BTreeMap<PeerId, usize>,
    /// The relays with which a new connection carries no gossip, each with the flag that holds it back.
    held_back: BTreeMap<PeerId, watch::Sender<bool>>,
    refusals: Refusals,
}

enum RouterKind {
    Mesh(Box<Gossip>),
    Relay(Box<RelayGossip>),
    /// A fleet's car has no router, because the fleet's node gossips for it.
    Off,
}

impl Router {
    pub(crate) fn new(
        config: &Config,
        Metrics { saturation, refusals, .. }: &Metrics,
        registry: Option<&mut Registry>,
    ) -> Result<Self, String> {
        let Config { network, gossip, .. } = config;
        let kind = if config.is_car() {
            RouterKind::Off
        } else if config.is_relay {
            RouterKind::Relay(Box::new(RelayGossip::new(
                network,
                gossip,
                Counts::new(registry),
                saturation.clone(),
            )?))
        } else {
            RouterKind::Mesh(Box::new(metrics::count(super::behaviour(network, gossip)?, registry)))
        };
        Ok(Self { kind, links: BTreeMap::new(), held_back: BTreeMap::new(), refusals: refusals.clone() })
    }

    /// Joins or leaves a topic that has just been added to `topics`, or removed. A relay hears all that its peers publish.
    pub(crate) fn follow(&mut self, topic: &Topic, topics: &BTreeMap<Topic, TopicHash>, score: &ScoreConfig) {
        let RouterKind::Mesh(router) = &mut self.kind else { return };
        // The scores come first: libp2p does not score messages on a topic without parameters.
        weigh_topics(router, topics, score);
        if !topics.contains_key(topic) {
            router.unsubscribe(&ident(topic));
        } else if let Err(error) = router.subscribe(&ident(topic)) {
            tracing::warn!(%error, "subscription failed");
        }
    }

    pub(crate) fn publish(&mut self, topic: &Topic, data: &[u8]) -> PublishOutcome {
        let hash = ident(topic).hash();
        match &mut self.kind {
            RouterKind::Mesh(router) => super::publish(router, topic, data.to_vec()),
            // A relay keeps no offer for later: its book answers newcomers.
            RouterKind::Relay(relay)
                if topic.subject() == Subject::Evidence && !relay.has_listeners(&hash) =>
            {
                PublishOutcome::Kept
            }
            RouterKind::Relay(relay) => relay.forward(&hash, data, |_| false),
            RouterKind::Off => PublishOutcome::Refused,
        }
    }

    /// Returns false if the verdict comes too late. A relay forwards nothing to the relays in `served`.
    pub(crate) fn judge(
        &mut self,
        id: &MessageId,
        source: &PeerId,
        verdict: Verdict,
        served: &[PeerId],
    ) -> bool {
        let acceptance = match verdict {
            Verdict::Accept => MessageAcceptance::Accept,
            Verdict::Ignore => MessageAcceptance::Ignore,
            Verdict::Reject => MessageAcceptance::Reject,
        };
        match &mut self.kind {
            RouterKind::Mesh(router) => router.report_message_validation_result(id, source, acceptance),
            RouterKind::Relay(relay) => relay.judge(id, source, verdict, served),
            RouterKind::Off => false,
        }
    }

    pub(crate) fn set_application_score(&mut self, peer: &PeerId, score: f64) {
        match &mut self.kind {
            RouterKind::Mesh(router) => _ = router.set_application_score(peer, score),
            RouterKind::Relay(relay) => relay.set_application_score(peer, score),
            RouterKind::Off => {}
        }
    }

    /// The score of a peer, and the number of topics in which it gets full messages.
    pub(crate) fn standing(&self, peer: &PeerId) -> Option<(f64, usize)> {
        match &self.kind {
            RouterKind::Mesh(router) => {
                let meshes =
                    router.topics().filter(|topic| router.mesh_peers(topic).any(|other| other == peer));
                Some((router.peer_score(peer)?, meshes.count()))
            }
            RouterKind::Relay(relay) => relay.standing(peer),
            RouterKind::Off => None,
        }
    }

    /// Holds gossip back on new connections with these relays, and lets it begin with all others (P15.19).
    pub(crate) fn hold_back(&mut self, relays: &BTreeSet<PeerId>) {
        for (_, flag) in self.held_back.extract_if(.., |relay, _| !relays.contains(relay)) {
            flag.send_replace(false);
        }
        for relay in relays {
            self.held_back.entry(*relay).or_insert_with(|| watch::Sender::new(true));
        }
    }

    pub(crate) fn keep_up(&mut self, now: Instant) {
        if let RouterKind::Relay(relay) = &mut self.kind {
            relay.keep_up(now);
        }
    }

    /// The router of a new connection, unless that carries no gossip.
    fn admit(&mut self, peer: PeerId, is_direct: bool) -> Result<Option<&mut Gossip>, ConnectionDenied> {
        match &mut self.kind {
            RouterKind::Mesh(router) if is_direct => Ok(Some(router)),
            RouterKind::Relay(relay) if is_direct => {
                relay.admit(peer).map(Some).map_err(ConnectionDenied::new)
            }
            _ => Ok(None),
        }
    }

    fn handler(&self, peer: &PeerId, inner: THandler<Gossip>) -> THandler<Self> {
        Either::Left(Deferred::while_set(inner, self.held_back.get(peer).map(watch::Sender::subscribe)))
    }

    fn with_router(&mut self, peer: PeerId, call: impl FnOnce(&mut Gossip)) {
        match &mut self.kind {
            RouterKind::Mesh(router) => call(router),
            RouterKind::Relay(relay) => relay.with_router(peer, call),
            RouterKind::Off => {}
        }
    }

    /// P13.3: libp2p drops a message that names its author without an event, and most libraries sign by default.
    fn note_signed(&self, event: &HandlerEvent) {
        let HandlerEvent::Message { invalid_messages, .. } = event else { return };
        for (_, error) in invalid_messages {
            let field = match error {
                ValidationError::SignaturePresent => "signature",
                ValidationError::SequenceNumberPresent => "seqno",
                ValidationError::MessageSourcePresent => "from",
                _ => continue,
            };
            let fault = Fault::new("P13.3", field).which("is present: publish with StrictNoSign");
            self.refusals.note("gossip", &fault);
        }
    }

    /// Tells a peer the topics of this node again, on the connection that is left: the router tells
    /// them on the first one only, which may be the one that has closed.
    fn greet_again(&mut self, closed: &ConnectionClosed<'_>) {
        let event = FromSwarm::ConnectionEstablished(ConnectionEstablished {
            peer_id: closed.peer_id,
            connection_id: closed.connection_id,
            endpoint: closed.endpoint,
            failed_addresses: &[],
            other_established: 0,
        });
        self.with_router(closed.peer_id, |router| router.on_swarm_event(event));
    }
}

impl NetworkBehaviour for Router {
    type ConnectionHandler = Either<Deferred<THandler<Gossip>>, dummy::ConnectionHandler>;
    type ToSwarm = <Gossip as NetworkBehaviour>::ToSwarm;

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        let Some(router) = self.admit(peer, !address::is_relayed(local))? else {
            return Ok(Either::Right(dummy::ConnectionHandler));
        };
        router
            .handle_established_inbound_connection(connection, peer, local, remote)
            .map(|inner| self.handler(&peer, inner))
    }

    fn handle_established_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        remote: &Multiaddr,
        role: Endpoint,
        port: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        let Some(router) = self.admit(peer, !address::is_indirect(remote))? else {
            return Ok(Either::Right(dummy::ConnectionHandler));
        };
        router
            .handle_established_outbound_connection(connection, peer, remote, role, port)
            .map(|inner| self.handler(&peer, inner))
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        match event {
            FromSwarm::ConnectionEstablished(connection) if !address::is_passed_on(connection.endpoint) => {
                let links = self.links.entry(connection.peer_id).or_default();
                let other_established = *links;
                *links += 1;
                let connection = ConnectionEstablished { other_established, ..connection };
                self.with_router(connection.peer_id, |router| {
                    router.on_swarm_event(FromSwarm::ConnectionEstablished(connection))
                });
            }
            FromSwarm::ConnectionClosed(connection) if !address::is_passed_on(connection.endpoint) => {
                let links = self.links.entry(connection.peer_id).or_default();
                *links = links.saturating_sub(1);
                let remaining_established = *links;
                if remaining_established == 0 {
                    self.links.remove(&connection.peer_id);
                }
                let connection = ConnectionClosed { remaining_established, ..connection };
                self.with_router(connection.peer_id, |router| {
                    router.on_swarm_event(FromSwarm::ConnectionClosed(connection))
                });
                if remaining_established > 0 {
                    self.greet_again(&connection);
                } else if let RouterKind::Relay(relay) = &mut self.kind {
                    relay.forget(&connection.peer_id);
                }
            }
            FromSwarm::AddressChange(change) => {
                self.with_router(change.peer_id, |router| router.on_swarm_event(event))
            }
            _ => {}
        }
    }

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        match event {
            Either::Left(event) => {
                self.note_signed(&event);
                if let (RouterKind::Relay(relay), HandlerEvent::Message { rpc, .. }) = (&self.kind, &event) {
                    relay.count_copies(rpc.messages.len());
                }
                self.with_router(peer, |router| router.on_connection_handler_event(peer, connection, event))
            }
            Either::Right(never) => match never {},
        }
    }

    fn poll(&mut self, context: &mut Context<'_>) -> Poll<ToSwarm<Self::ToSwarm, THandlerInEvent<Self>>> {
        let output = match &mut self.kind {
            RouterKind::Mesh(router) => router.poll(context),
            RouterKind::Relay(relay) => relay.outputs.pop_front().map_or(Poll::Pending, Poll::Ready),
            RouterKind::Off => Poll::Pending,
        };
        output.map(|to| to.map_in(Either::<_, Infallible>::Left))
    }
}
