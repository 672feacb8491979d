//! Keeps gossip off relayed connections: it would use up what the relay allows (P15.9).

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::ops::{Deref, DerefMut};
use std::task::{Context, Poll};

use either::Either;
use libp2p::core::Endpoint;
use libp2p::core::transport::PortUse;
use libp2p::swarm::behaviour::{ConnectionClosed, ConnectionEstablished};
use libp2p::swarm::{
    ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent, THandlerOutEvent,
    ToSwarm, dummy,
};
use libp2p::{Multiaddr, PeerId};

use crate::address;
use crate::gossip::Gossip;

/// The router, which knows of direct connections only.
pub(crate) struct DirectOnly {
    router: Gossip,
    /// How many direct connections there are with each peer.
    links: BTreeMap<PeerId, usize>,
}

impl DirectOnly {
    pub(crate) const fn new(router: Gossip) -> Self {
        Self { router, links: BTreeMap::new() }
    }

    /// Tells a peer the topics of this node again, on the connection that is left: the router tells
    /// them on the first one only, which may be the one that has closed.
    fn greet_again(&mut self, closed: &ConnectionClosed<'_>) {
        self.router.on_swarm_event(FromSwarm::ConnectionEstablished(ConnectionEstablished {
            peer_id: closed.peer_id,
            connection_id: closed.connection_id,
            endpoint: closed.endpoint,
            failed_addresses: &[],
            other_established: 0,
        }));
    }
}

impl Deref for DirectOnly {
    type Target = Gossip;

    fn deref(&self) -> &Gossip {
        &self.router
    }
}

impl DerefMut for DirectOnly {
    fn deref_mut(&mut self) -> &mut Gossip {
        &mut self.router
    }
}

impl NetworkBehaviour for DirectOnly {
    type ConnectionHandler = Either<THandler<Gossip>, dummy::ConnectionHandler>;
    type ToSwarm = <Gossip as NetworkBehaviour>::ToSwarm;

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        if address::is_relayed(local) {
            return Ok(Either::Right(dummy::ConnectionHandler));
        }
        self.router.handle_established_inbound_connection(connection, peer, local, remote).map(Either::Left)
    }

    fn handle_established_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        remote: &Multiaddr,
        role: Endpoint,
        port: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        if address::is_indirect(remote) {
            return Ok(Either::Right(dummy::ConnectionHandler));
        }
        self.router
            .handle_established_outbound_connection(connection, peer, remote, role, port)
            .map(Either::Left)
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        match event {
            FromSwarm::ConnectionEstablished(one) if !address::is_passed_on(one.endpoint) => {
                let links = self.links.entry(one.peer_id).or_default();
                let other_established = *links;
                *links += 1;
                let one = ConnectionEstablished { other_established, ..one };
                self.router.on_swarm_event(FromSwarm::ConnectionEstablished(one));
            }
            FromSwarm::ConnectionClosed(one) if !address::is_passed_on(one.endpoint) => {
                let links = self.links.entry(one.peer_id).or_default();
                *links = links.saturating_sub(1);
                let remaining_established = *links;
                if remaining_established == 0 {
                    self.links.remove(&one.peer_id);
                }
                let one = ConnectionClosed { remaining_established, ..one };
                self.router.on_swarm_event(FromSwarm::ConnectionClosed(one));
                if remaining_established > 0 {
                    self.greet_again(&one);
                }
            }
            FromSwarm::ConnectionEstablished(_) | FromSwarm::ConnectionClosed(_) => {}
            event => self.router.on_swarm_event(event),
        }
    }

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        match event {
            Either::Left(event) => self.router.on_connection_handler_event(peer, connection, event),
            Either::Right(never) => match never {},
        }
    }

    fn poll(&mut self, context: &mut Context<'_>) -> Poll<ToSwarm<Self::ToSwarm, THandlerInEvent<Self>>> {
        self.router.poll(context).map(|to| to.map_in(Either::<_, Infallible>::Left))
    }
}
