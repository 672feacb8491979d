//! Handles the events of the swarm.

use hailmesh_rt::time::Instant;
use hailmesh_wire::{Fault, Frame, Kind};
use libp2p::metrics::Recorder as _;
use libp2p::request_response::{self, Message};
use libp2p::swarm::{ConnectionDenied, ConnectionId, DialError, ListenError, SwarmEvent};
use libp2p::{Multiaddr, PeerId, connection_limits, gossipsub, identify, ping, relay};

use super::behaviour::{BROWSER_AGENT_SUFFIX, BehaviourEvent, MAIL_AGENT_SUFFIX};
use super::web::AnnouncedAddresses;
use super::{EventLoop, foreign_peers};
use crate::address::{self, Scope, peer_key};
use crate::config::limits::NotEd25519;
use crate::discovery::peer_exchange;
use crate::event::{Event, SendFailure};
use crate::saturation::Limit;
use crate::{exchange, platform};

/// Maximum number of stored characters of a text that a peer sends about itself.
const TEXT_CHARS_MAX: usize = 64;
/// Maximum number of a peer's announced addresses that are used.
const ANNOUNCED_ADDRS_MAX: usize = 16;

impl EventLoop {
    pub(crate) fn on_swarm_event(&mut self, event: SwarmEvent<BehaviourEvent>) {
        self.record(&event);
        let now = Instant::now();
        match event {
            SwarmEvent::Behaviour(event) => self.on_behaviour_event(event, now),
            SwarmEvent::ConnectionEstablished { peer_id, connection_id, endpoint, .. } => {
                self.on_connected(peer_id, connection_id, &endpoint, now);
            }
            SwarmEvent::ConnectionClosed { peer_id, connection_id, cause, .. } => {
                if let Some(cause) = cause {
                    self.metrics.saturation.note_if_out_of_streams(&chain(&cause));
                }
                self.on_closed(peer_id, connection_id, now);
            }
            SwarmEvent::OutgoingConnectionError { connection_id, error, peer_id } => {
                tracing::debug!(reason = %chain(&error), "dial failed");
                let absent = peer_id.filter(|peer| !self.peers.contains_key(peer));
                if let Some(relay) = absent.and_then(|peer| self.discovery.choice.relays.get_mut(&peer)) {
                    relay.note_unreachable(now);
                }
                if let DialError::WrongPeerId { obtained, address } = &error {
                    self.unproven.answers(&address::split_peer(address).0, obtained, now);
                }
                self.dial_failed(connection_id, &error, now);
            }
            SwarmEvent::IncomingConnectionError { error, .. } => {
                tracing::debug!(reason = %chain(&error), "inbound connection failed");
                if let ListenError::Denied { cause } = &error {
                    self.note_denial(cause);
                }
            }
            // What a relay says about its addresses does not count: see `relays`.
            SwarmEvent::NewListenAddr { address, .. } | SwarmEvent::ExpiredListenAddr { address, .. }
                if address::is_relayed(&address) => {}
            SwarmEvent::NewListenAddr { listener_id, address } => {
                self.listener_ids.retain(|id| *id != listener_id);
                tracing::info!(%address, "listening");
                if self.is_dialled && address::is_public(&address) {
                    self.swarm.add_external_address(address.clone());
                }
                self.publish_listeners();
                self.emit(Event::Listening { addr: address });
            }
            SwarmEvent::ExpiredListenAddr { address, .. } => {
                tracing::info!(%address, "no longer listening");
                if !self.config.external.iter().any(|own| address::split_peer(own).0 == address) {
                    self.swarm.remove_external_address(&address);
                }
                // Virtual machines and containers come and go with link-local ones.
                self.has_moved |=
                    address::scope(&address) > Scope::Loopback && address::dialable(&address, false);
                self.publish_listeners();
            }
            SwarmEvent::ListenerClosed { listener_id, reason, .. }
                if self.on_reservation_lost(listener_id, now) =>
            {
                let is_full = reason.is_err_and(|error| is_refused_as_full(&error));
                if is_full {
                    self.metrics.saturation.note(Limit::Reservations);
                }
            }
            SwarmEvent::ListenerClosed { addresses, reason, .. } => {
                self.publish_listeners();
                if let Err(error) = reason {
                    self.emit(Event::ListenFailed {
                        addr: addresses.into_iter().next(),
                        reason: error.to_string(),
                    });
                }
            }
            SwarmEvent::ListenerError { error, .. } => {
                self.emit(Event::ListenFailed { addr: None, reason: error.to_string() });
            }
            _ => {}
        }
    }

    /// Passes an event to libp2p's own metrics.
    fn record(&self, event: &SwarmEvent<BehaviourEvent>) {
        let Some(libp2p) = &self.metrics.libp2p else { return };
        match event {
            SwarmEvent::Behaviour(BehaviourEvent::Gossip(gossipsub::Event::Message { .. })) => {}
            SwarmEvent::Behaviour(BehaviourEvent::Identify(event)) => libp2p.record(event),
            SwarmEvent::Behaviour(BehaviourEvent::Ping(event)) => libp2p.record(event),
            SwarmEvent::Behaviour(BehaviourEvent::Relay(event)) => libp2p.record(event),
            SwarmEvent::Behaviour(BehaviourEvent::Punch(event)) => libp2p.record(event),
            SwarmEvent::Behaviour(_) => {}
            event => libp2p.record(event),
        }
    }

    fn publish_listeners(&mut self) {
        let own = self.swarm.listeners().filter(|addr| !address::is_relayed(addr));
        let mut listeners: Vec<Multiaddr> = own.cloned().collect();
        listeners.sort_unstable();
        self.reach.send_modify(|reach| reach.listeners = listeners);
    }

    fn on_behaviour_event(&mut self, event: BehaviourEvent, now: Instant) {
        if let Some((peer, connection)) = connection_in_use(&event) {
            self.confirm_replacement(peer, connection);
        }
        match event {
            BehaviourEvent::Gossip(event) => self.on_gossip(event, now),
            BehaviourEvent::Exchange(event) => self.on_exchange(event, now),
            BehaviourEvent::Identify(identify::Event::Received { peer_id, connection_id, info }) => {
                self.on_identified(peer_id, connection_id, &info, now);
            }
            BehaviourEvent::Areas(event) => self.on_areas(&event, now),
            BehaviourEvent::Relay(event) => self.on_relay(&event),
            BehaviourEvent::PeerExchange(event) => self.on_peer_list(event, now),
            BehaviourEvent::Origins(event) => self.on_origin(event),
            BehaviourEvent::Relayed(event) => self.on_relay_client(&event),
            BehaviourEvent::Ping(ping::Event { peer, result: Ok(took), .. }) => {
                self.on_pong(&peer, took, now)
            }
            // A peer that says that it has no ping is there, too. Lazy negotiation reports that as a failed read.
            BehaviourEvent::Ping(ping::Event {
                peer, result: Err(ping::Failure::Other { error }), ..
            }) if chain(&*error).contains("negotiation failed") => self.heard_from(&peer, now),
            // Without the ping a peer that vanished would count as connected until the
            // system closes its socket, a quarter of an hour later.
            BehaviourEvent::Ping(ping::Event {
                peer,
                connection,
                result: Err(ping::Failure::Timeout | ping::Failure::Other { .. }),
            }) if !self.is_delivering(&peer, now) => {
                self.metrics.refusals.note("peer", &Fault::new("P15.11", "ping"));
                let _was_open = self.swarm.close_connection(connection);
            }
            BehaviourEvent::Mdns(ref event) | BehaviourEvent::Mdns6(ref event) => {
                let Some(found) = platform::discovered(event) else { return };
                for (peer, addr) in found {
                    self.discovery.discovered(*peer, addr, now);
                }
                self.look_for_peers(now);
            }
            _ => {}
        }
    }

    /// Handles a peer's announcement of its protocol, software and addresses.
    fn on_identified(&mut self, peer: PeerId, connection: ConnectionId, info: &identify::Info, now: Instant) {
        let Some(key) = peer_key(&peer) else { return };
        if let Some(fault) = foreign_peers::foreignness(info, &self.protocol_version) {
            if self.leaving.contains(&peer) {
                return;
            }
            self.metrics.strangers.inc();
            self.metrics.refusals.note("peer", &fault);
            self.discovery.mark_foreign(peer, now);
            self.leaving.push(peer);
            self.emit(Event::WrongNetwork { peer: key, theirs: printable(&info.protocol_version) });
            return;
        }
        self.discovery.confirmed(&peer);
        let Some(state) = self.peers.get_mut(&peer) else { return };
        let is_first = state.agent.replace(printable(&info.agent_version)).is_none();
        // A browser dials no listings, but it needs the partners of its relays.
        state.lists.is_supported = info.protocols.contains(&peer_exchange::PROTOCOL)
            && (!info.agent_version.ends_with(BROWSER_AGENT_SUFFIX) || self.config.is_relay);
        let keeps_mail = info.agent_version.ends_with(MAIL_AGENT_SUFFIX);
        state.keeps_mail = keeps_mail;
        state.is_relay = info.protocols.contains(&relay::HOP_PROTOCOL_NAME);
        let dialled =
            state.links.values().find(|addr| !address::is_indirect(addr)).filter(|_| !state.inbound).cloned();
        let seen_from = state.links.values().map(address::scope).min().unwrap_or(Scope::Global);
        let said = &info.listen_addrs[..info.listen_addrs.len().min(ANNOUNCED_ADDRS_MAX)];
        if keeps_mail {
            state.relay_addrs = said.to_vec();
        }
        state.announced = AnnouncedAddresses::of(peer, said, state.links.get(&connection));
        // A browser takes the WebSockets of relays from its page alone.
        if !platform::WEB_ONLY {
            self.discovery.learn(peer, said, seen_from, now);
        }
        if let Some(addr) = dialled {
            self.swarm.behaviour_mut().areas.add(&peer, &info.protocols, &addr);
        }
        let punch = &mut self.swarm.behaviour_mut().punch;
        if state.links.contains_key(&connection) {
            punch.observed(connection, &info.observed_addr);
        }
        let is_new = punch.is_port_new_for_each();
        self.reach
            .send_if_modified(|reach| std::mem::replace(&mut reach.is_port_new_for_each, is_new) != is_new);
        self.note_partner(peer);
        self.follow_partners(peer, now);
        self.report_mail_relay(peer);
        self.tell_located(&peer);
        self.look_for_relays(now);
        self.report_path();
        if !self.config.is_car_at_port() {
            self.exchange_peers_soon(is_first, now);
        }
    }

    /// Notes the limit at which this node, or a relay, has refused a dial.
    pub(super) fn note_dial_limit(&self, error: &DialError) {
        match error {
            DialError::Denied { cause } => self.note_denial(cause),
            DialError::Transport(_) if is_refused_as_full(error) => {
                self.metrics.saturation.note(Limit::Circuits)
            }
            _ => {}
        }
    }

    fn note_denial(&self, cause: &ConnectionDenied) {
        if let Some(exceeded) = cause.downcast_ref::<connection_limits::Exceeded>() {
            // After a gap in the signal, several dials of one peer succeed together. The surplus ones are no loss.
            if !exceeded.to_string().contains("per peer") {
                self.metrics.saturation.note(Limit::Connections);
            }
        } else if platform::is_memory_limit(cause) {
            self.metrics.saturation.note(Limit::Memory);
        } else if cause.downcast_ref::<NotEd25519>().is_some() {
            self.metrics.refusals.note("peer", &Fault::new("P3.1", "peer id"));
        }
    }

    fn on_exchange(&mut self, event: request_response::Event<Vec<u8>, Vec<u8>>, now: Instant) {
        // P15.9: only the two sides of a ride exchange a STATUS.
        if let request_response::Event::Message { peer, message, .. } = &event
            && let Message::Request { request: frame, .. } | Message::Response { response: frame, .. } =
                message
            && Frame::peek_kind(frame) == Some(Kind::Status)
        {
            self.swarm.behaviour_mut().punch.begin(peer);
        }
        match event {
            request_response::Event::Message { peer: asker, message, .. } => match message {
                Message::Request { request_id, request, channel } => {
                    if let Some(state) = self.peers.get_mut(&asker) {
                        state.note_frame(&request, now);
                    }
                    self.heard_from(&asker, now);
                    self.metrics.requests.inc();
                    let exchange = self.requests.begin(asker, request_id, channel);
                    if let Some(peer) = peer_key(&asker) {
                        self.emit(Event::Request { exchange, peer, frame: request });
                    }
                }
                Message::Response { request_id, response } => {
                    let ended = self.asks.end(request_id);
                    self.end_check(&asker, request_id, true, now);
                    self.heard_from(&asker, now);
                    if let Some((ask, next)) = ended {
                        if let Some(state) = self.peers.get_mut(&asker) {
                            state.note_frame(&response, now);
                        }
                        self.metrics.answered((now - ask.begun).as_secs_f64());
                        self.send(next);
                        if let Some(peer) = peer_key(&ask.peer) {
                            self.emit(Event::Response { ask: ask.ask, peer, frame: response });
                        }
                    }
                }
            },
            request_response::Event::OutboundFailure { peer, request_id, error, .. } => {
                self.metrics.saturation.note_if_out_of_streams(&error.to_string());
                let ended = self.asks.end(request_id);
                self.end_check(&peer, request_id, false, now);
                let reason = exchange::failure(&error);
                // Every other failure comes from the peer, or from a connection that is gone.
                if reason != SendFailure::Timeout {
                    self.heard_from(&peer, now);
                }
                if let Some((ask, next)) = ended {
                    if let Some(peer) = peer_key(&ask.peer) {
                        self.send_failed(ask.ask, peer, reason);
                    }
                    self.send(next);
                }
            }
            request_response::Event::InboundFailure { request_id, .. }
            | request_response::Event::ResponseSent { request_id, .. } => self.requests.end(request_id),
        }
    }
}

/// The connection on which an event shows its peer to have sent something after the handshake.
fn connection_in_use(event: &BehaviourEvent) -> Option<(PeerId, ConnectionId)> {
    match *event {
        BehaviourEvent::Identify(identify::Event::Received { peer_id: peer, connection_id, .. })
        | BehaviourEvent::Exchange(request_response::Event::Message { peer, connection_id, .. })
        | BehaviourEvent::Ping(ping::Event { peer, connection: connection_id, result: Ok(_) }) => {
            Some((peer, connection_id))
        }
        _ => None,
    }
}

/// Whether a relay has refused at one of its limits, which libp2p says only in the text of an error.
fn is_refused_as_full(error: &dyn std::error::Error) -> bool {
    chain(error).contains("resource limit exceeded")
}

/// Makes a text from a peer safe for logs.
fn printable(text: &str) -> String {
    text.chars()
        .take(TEXT_CHARS_MAX)
        .map(|c| if c.is_ascii_graphic() || c == ' ' { c } else { '?' })
        .collect()
}

/// The whole chain of an error; libp2p's own `Display` leaves out most of it.
fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut error = error;
    while let Some(source) = error.source() {
        text.push_str(": ");
        text.push_str(&source.to_string());
        error = source;
    }
    text
}
