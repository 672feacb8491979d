//! Peers that cannot ride with this node (P25.3).
//!
//! Release 0.0.0 announces protocol version 1, but hands the pickup over otherwise: it would agree on a
//! ride and then fail. Only its identify message shows it for certain. So an exchange that leads to a
//! match waits for that message, and does not take place with such a peer. Statements about an existing
//! agreement, and gossip, pass as with any peer.

use hailmesh_rt::time::Instant;
use hailmesh_wire::{Fault, Frame, FrameContent, Kind, RejectReason};
use libp2p::swarm::DialError;
use libp2p::swarm::dial_opts::DialOpts;
use libp2p::{PeerId, StreamProtocol, identify};

use super::EventLoop;
use crate::address::peer_key;
use crate::event::{Event, Report, SendFailure};
use crate::exchange::{MATCH_PROTOCOL, ReadyExchange};

/// How the incompatible release names itself.
const INCOMPATIBLE_AGENT: &str = "hailmesh/0.0.0";

/// Whether a peer with this software can ride with this node.
pub(crate) fn is_compatible(agent: &str) -> bool {
    agent != INCOMPATIBLE_AGENT
}

/// P25.5: why a peer that identifies itself so is disconnected. A stock client need not name a network, because its
/// statements and topics do.
pub(crate) fn foreignness(info: &identify::Info, own_version: &str) -> Option<Fault> {
    if info.protocol_version.starts_with("/hailmesh/") {
        return (info.protocol_version != own_version).then_some(Fault::new("P25.5", "protocolVersion"));
    }
    let is_ours = |protocol: &StreamProtocol| {
        protocol == &MATCH_PROTOCOL || protocol.as_ref().starts_with("/hailmesh/gossip/1.")
    };
    (!info.protocols.iter().any(is_ours))
        .then(|| Fault::new("P25.5", "protocols").which(format!("of its identify lack {MATCH_PROTOCOL}")))
}

impl EventLoop {
    /// It is known now whether a peer is compatible. The exchanges that waited for that go on.
    pub(crate) fn identified(&mut self, peer: PeerId, is_compatible: bool) {
        let (Some(state), Some(key)) = (self.peers.get_mut(&peer), peer_key(&peer)) else { return };
        if state.is_compatible.replace(is_compatible) == Some(is_compatible) {
            return;
        }
        let held = std::mem::take(&mut state.held);
        self.backlog.push_back(Report::Identified { peer: key, is_compatible });
        for (exchange, frame) in held {
            self.receive(peer, exchange, frame);
        }
        for sending in self.asks.take_held(&peer) {
            self.send(Some(sending));
        }
    }

    /// Passes a peer's request to the node, holds it, or refuses it.
    pub(crate) fn receive(&mut self, peer: PeerId, exchange: u64, frame: Vec<u8>) {
        let (Some(state), Some(key)) = (self.peers.get_mut(&peer), peer_key(&peer)) else { return };
        if state.is_compatible == Some(true) || !leads_to_match(&frame) {
            self.emit(Event::Request { exchange, peer: key, frame });
        } else if state.is_compatible.is_none() {
            // The streams of its connections limit those that are open.
            state.held.retain(|(exchange, _)| self.requests.is_open(*exchange));
            state.held.push((exchange, frame));
        } else {
            self.metrics.refusals.note("frame", &Fault::new("P25.3", "agentVersion"));
            self.reply(exchange, Frame::new(FrameContent::Refused(RejectReason::Unsupported)).encode());
        }
    }

    /// Sends a request of this node, holds it, or lets it fail.
    pub(crate) fn send(&mut self, sending: Option<ReadyExchange>) {
        let Some(ReadyExchange { ticket, peer, frame, addrs }) = sending else { return };
        let is_compatible = self.peers.get(&peer).and_then(|state| state.is_compatible);
        if is_compatible == Some(true) || !leads_to_match(&frame) {
            if let Some(state) = self.peers.get_mut(&peer) {
                let now = Instant::now();
                state.note_frame(&frame, now);
                state.liveness.expect_answer(now);
            }
            let id = self.swarm.behaviour_mut().exchange.send_request_with_addresses(&peer, frame, addrs);
            self.asks.sent(ticket, id);
        } else if is_compatible.is_none() {
            self.asks.hold(ticket, frame, addrs.clone());
            let opts = DialOpts::peer_id(peer).addresses(addrs).extend_addresses_through_behaviour();
            if let Err(error) = self.swarm.dial(opts.build()) {
                self.note_dial_limit(&error);
                self.fail_undialled(peer, &error);
            }
        } else {
            // The node may have forgotten it, and must not take the failure for silence.
            let key = peer_key(&peer);
            self.backlog.extend(key.map(|peer| Report::Identified { peer, is_compatible: false }));
            self.fail(ticket, SendFailure::Unsupported);
        }
    }

    /// A dial has failed, and so have the requests that waited for it.
    pub(crate) fn fail_undialled(&mut self, peer: PeerId, error: &DialError) {
        if !matches!(error, DialError::DialPeerConditionFalse(_)) && !self.peers.contains_key(&peer) {
            self.fail_held(peer, SendFailure::Unreachable);
        }
    }

    /// Ends the requests that wait for this peer to identify itself.
    pub(crate) fn fail_held(&mut self, peer: PeerId, reason: SendFailure) {
        for sending in self.asks.take_held(&peer) {
            self.fail(sending.ticket, reason);
        }
    }

    fn fail(&mut self, ticket: u64, reason: SendFailure) {
        let Some((ask, next)) = self.asks.abandon(ticket) else { return };
        if let Some(peer) = peer_key(&ask.peer) {
            self.send_failed(ask.ask, peer, reason);
        }
        self.send(next);
    }
}

/// Whether a frame is a REQUEST, an INVITE or a question for offers, which the incompatible release
/// counts as abuse.
fn leads_to_match(frame: &[u8]) -> bool {
    match Frame::peek_kind(frame) {
        Some(kind) => matches!(kind, Kind::Request | Kind::Invite),
        None => Frame::decode(frame).is_ok_and(|frame| matches!(frame.content, FrameContent::Near(_))),
    }
}
