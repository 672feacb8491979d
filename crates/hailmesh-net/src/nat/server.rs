//! libp2p's relay, whose callback for admission is not told where a circuit leads. This wrapper notes that first.

use std::task::{Context, Poll};

use either::Either;
use libp2p::core::Endpoint;
use libp2p::core::transport::PortUse;
use libp2p::swarm::{
    ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent, THandlerOutEvent,
    ToSwarm,
};
use libp2p::{Multiaddr, PeerId, relay};

use super::load::SharedLoad;
use crate::address::peer_key;
use crate::fleet::Port;
use crate::saturation::{Limit, Saturation};

/// Names the left type of an [`Either`].
trait HasLeft {
    type Left;
}

impl<L, R> HasLeft for Either<L, R> {
    type Left = L;
}

/// libp2p exports this type under no name.
type HandlerEvent = <THandlerOutEvent<relay::Behaviour> as HasLeft>::Left;

pub(crate) struct RelayServer {
    pub(crate) inner: relay::Behaviour,
    pub(super) load: SharedLoad,
    /// Takes the circuits to a fleet's cars.
    pub(crate) port: Option<(Port, Saturation)>,
}

impl NetworkBehaviour for RelayServer {
    type ConnectionHandler = THandler<relay::Behaviour>;
    type ToSwarm = relay::Event;

    fn on_connection_handler_event(&mut self, peer: PeerId, id: ConnectionId, event: THandlerOutEvent<Self>) {
        let Either::Left(HandlerEvent::CircuitReqReceived { inbound_circuit_req, endpoint }) = event else {
            return self.inner.on_connection_handler_event(peer, id, event);
        };
        let destination = inbound_circuit_req.dst();
        if let Some(((port, saturation), car)) = self.port.as_ref().zip(peer_key(&destination))
            && port.cars.is_at_port(&car)
        {
            let answer = async {
                let (stream, ahead) = inbound_circuit_req.accept().await.map_err(std::io::Error::other)?;
                Ok((stream, ahead.to_vec()))
            };
            if !port.connect(&car, endpoint.get_remote_address(), answer) {
                saturation.note(Limit::Circuits);
            }
            return;
        }
        self.load.lock().destination = Some(destination);
        let event = Either::Left(HandlerEvent::CircuitReqReceived { inbound_circuit_req, endpoint });
        self.inner.on_connection_handler_event(peer, id, event);
    }

    fn handle_established_inbound_connection(
        &mut self,
        id: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.inner.handle_established_inbound_connection(id, peer, local, remote)
    }

    fn handle_established_outbound_connection(
        &mut self,
        id: ConnectionId,
        peer: PeerId,
        addr: &Multiaddr,
        role: Endpoint,
        port_use: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.inner.handle_established_outbound_connection(id, peer, addr, role, port_use)
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        self.inner.on_swarm_event(event);
    }

    fn poll(&mut self, context: &mut Context<'_>) -> Poll<ToSwarm<relay::Event, THandlerInEvent<Self>>> {
        self.inner.poll(context)
    }
}
