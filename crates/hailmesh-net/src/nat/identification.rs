//! libp2p's identify, deferred on circuits. Most circuits carry one question, which is smaller than a peer's
//! announcement, and does not depend on it.

use std::task::{Context, Poll};

use libp2p::core::Endpoint;
use libp2p::core::transport::PortUse;
use libp2p::swarm::{
    ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent, THandlerOutEvent,
    ToSwarm,
};
use libp2p::{Multiaddr, PeerId, identify};

use super::deferred::{Deferred, StartSignals};
use crate::address;

pub(crate) struct Identification {
    inner: identify::Behaviour,
    deferred: StartSignals,
}

impl Identification {
    /// Identify keeps no addresses for dials: discovery does, within its bounds.
    pub(crate) fn new(config: identify::Config) -> Self {
        Self { inner: identify::Behaviour::new(config.with_cache_size(0)), deferred: StartSignals::default() }
    }

    /// Asks the peers behind circuits that have not been asked, and are due.
    pub(crate) fn begin_if(&mut self, is_due: impl Fn(&PeerId) -> bool) {
        self.deferred.send_if(is_due);
    }
}

impl NetworkBehaviour for Identification {
    type ConnectionHandler = Deferred<THandler<identify::Behaviour>>;
    type ToSwarm = identify::Event;

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        let inner = self.inner.handle_established_inbound_connection(connection, peer, local, remote)?;
        Ok(Deferred {
            inner,
            start: address::is_relayed(local).then(|| self.deferred.add(peer)),
            pause: None,
        })
    }

    fn handle_established_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        remote: &Multiaddr,
        role: Endpoint,
        port: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        let inner =
            self.inner.handle_established_outbound_connection(connection, peer, remote, role, port)?;
        Ok(Deferred {
            inner,
            start: address::is_relayed(remote).then(|| self.deferred.add(peer)),
            pause: None,
        })
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        self.inner.on_swarm_event(event);
    }

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        self.inner.on_connection_handler_event(peer, connection, event);
    }

    fn poll(&mut self, context: &mut Context<'_>) -> Poll<ToSwarm<Self::ToSwarm, THandlerInEvent<Self>>> {
        self.inner.poll(context)
    }
}
