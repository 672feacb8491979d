//! Limits of everything that other peers can open or fill (P15.10, P20).

use std::convert::Infallible;
use std::fmt;
use std::task::{Context, Poll};
use std::time::Duration;

use libp2p::core::Endpoint;
use libp2p::core::transport::PortUse;
use libp2p::swarm::{
    ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent, THandlerOutEvent,
    ToSwarm, dummy,
};
use libp2p::{Multiaddr, PeerId, connection_limits};

use crate::address::peer_key;

const RELAY_PHONES_DEFAULT: u32 = 4_096;
/// The connections that a relay keeps for its own dials.
const RELAY_OWN_CONNECTIONS: u32 = 192;
const MEMORY_BYTES_PER_PHONE: u64 = 512 << 10;

/// The limits. Every value is tunable; [`crate::Config::validate`] checks the ranges.
#[derive(Debug, Clone, PartialEq)]
pub struct Limits {
    /// Established connections in all.
    pub connections: u32,
    /// Maximum number of inbound connections, so that those cannot take every slot.
    pub connections_inbound: u32,
    /// Connections that others are establishing.
    pub pending_inbound: u32,
    /// Connections that this node is establishing.
    pub pending_outbound: u32,
    /// Connections with one peer.
    pub per_peer: u32,
    /// Resident memory of the process, in bytes, above which new connections are refused;
    /// without a value there is no limit.
    pub memory_bytes: Option<u64>,
    /// How long an idle connection is kept.
    pub idle: Duration,
    /// Exchange streams at a time on one connection.
    pub streams: usize,
    /// Own exchanges in flight with one peer (P5.1).
    pub exchanges_per_peer: usize,
    /// Own exchanges that may wait for one peer.
    pub exchanges_waiting: usize,
    /// Own exchanges in flight and waiting in all.
    pub exchanges: usize,
    /// Timeout of an exchange, including the dial.
    pub exchange: Duration,
    /// Timeout for reading one frame (P5.1).
    pub frame_read: Duration,
    /// Remembered peers in all.
    pub remembered: usize,
    /// Remembered peers in one /16 (IPv4) or /48 (IPv6).
    pub remembered_per_prefix: usize,
    /// Own messages stored for one topic without subscribers.
    pub unsent_per_topic: usize,
    /// How long they are stored.
    pub unsent: Duration,
    /// Peers that this node passes connections on to, once others can dial it (P15.8).
    pub relayed_peers: usize,
    /// Connections that it passes on at a time.
    pub circuits: usize,
    /// Commands that wait for the service.
    pub commands: usize,
    /// Events that wait for the node.
    pub events: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            connections: 256,
            connections_inbound: 224,
            pending_inbound: 64,
            pending_outbound: 64,
            per_peer: 4,
            memory_bytes: Some(2 << 30),
            idle: Duration::from_mins(5),
            streams: 32,
            exchanges_per_peer: 4,
            exchanges_waiting: 32,
            exchanges: 4_096,
            exchange: Duration::from_secs(15),
            frame_read: Duration::from_secs(5),
            remembered: 1_000,
            remembered_per_prefix: 8,
            unsent_per_topic: 4,
            unsent: Duration::from_mins(2),
            relayed_peers: 128,
            circuits: 64,
            commands: 1_024,
            events: 4_096,
        }
    }
}

impl Limits {
    /// Those of a node that does nothing but connect others. Its memory sets the limit.
    #[must_use]
    pub fn of_a_relay() -> Self {
        Self::for_phones(RELAY_PHONES_DEFAULT)
    }

    /// The limits of a relay for so many phones. They allow about twice as many connections, since a rider can order without
    /// a reservation.
    #[must_use]
    pub fn for_phones(phones: u32) -> Self {
        let node = Self::default();
        let connections = phones.max(node.connections).saturating_mul(2);
        Self {
            connections,
            connections_inbound: connections - RELAY_OWN_CONNECTIONS,
            pending_inbound: (phones / 2).max(node.pending_inbound),
            memory_bytes: node.memory_bytes.max(Some(u64::from(phones) * MEMORY_BYTES_PER_PHONE)),
            relayed_peers: phones as usize,
            circuits: (phones as usize).max(node.circuits),
            ..node
        }
    }

    /// The limits that libp2p itself enforces.
    pub(crate) fn connection_limits(&self) -> connection_limits::ConnectionLimits {
        connection_limits::ConnectionLimits::default()
            .with_max_established(Some(self.connections))
            .with_max_established_incoming(Some(self.connections_inbound))
            .with_max_pending_incoming(Some(self.pending_inbound))
            .with_max_pending_outgoing(Some(self.pending_outbound))
            .with_max_established_per_peer(Some(self.per_peer))
    }
}

/// Refuses peers without an Ed25519 identity.
pub(crate) struct Ed25519Only;

/// Why a connection was refused.
#[derive(Debug)]
pub(crate) struct NotEd25519;

impl fmt::Display for NotEd25519 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the peer's identity is not an Ed25519 key")
    }
}

impl std::error::Error for NotEd25519 {}

fn identified(peer: &PeerId) -> Result<(), ConnectionDenied> {
    match peer_key(peer) {
        Some(_) => Ok(()),
        None => Err(ConnectionDenied::new(NotEd25519)),
    }
}

impl NetworkBehaviour for Ed25519Only {
    type ConnectionHandler = dummy::ConnectionHandler;
    type ToSwarm = Infallible;

    fn handle_established_inbound_connection(
        &mut self,
        _connection: ConnectionId,
        peer: PeerId,
        _local: &Multiaddr,
        _remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        identified(&peer)?;
        Ok(dummy::ConnectionHandler)
    }

    fn handle_established_outbound_connection(
        &mut self,
        _connection: ConnectionId,
        peer: PeerId,
        _remote: &Multiaddr,
        _role: Endpoint,
        _port: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        identified(&peer)?;
        Ok(dummy::ConnectionHandler)
    }

    fn on_swarm_event(&mut self, _event: FromSwarm<'_>) {}

    fn on_connection_handler_event(
        &mut self,
        _peer: PeerId,
        _connection: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        match event {}
    }

    fn poll(&mut self, _: &mut Context<'_>) -> Poll<ToSwarm<Self::ToSwarm, THandlerInEvent<Self>>> {
        Poll::Pending
    }
}
