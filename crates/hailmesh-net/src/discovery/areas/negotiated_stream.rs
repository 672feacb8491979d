//! Streams that wait until the other side has agreed to their protocol.
//!
//! The swarm sends the first message along with the proposal. Kademlia announces a node in one message,
//! awaits no answer and drops the stream: the other side then fails to agree, and never reads it. Only a
//! proposal of several protocols is awaited, so these streams propose theirs twice.

use std::task::{Context, Poll};

use libp2p::core::UpgradeInfo;
use libp2p::core::upgrade::OutboundUpgrade;
use libp2p::swarm::handler::{ConnectionEvent, DialUpgradeError, FullyNegotiatedOutbound};
use libp2p::swarm::{ConnectionHandler, ConnectionHandlerEvent, Stream, SubstreamProtocol, THandler};
use libp2p::{StreamProtocol, kad};

type Inner = THandler<kad::Behaviour<super::Table>>;
type Proposal = <Inner as ConnectionHandler>::OutboundProtocol;

/// The handler of Kademlia, with streams that wait.
pub(crate) struct Negotiated(pub(crate) Inner);

pub(crate) struct RepeatedProposal(Proposal);

impl UpgradeInfo for RepeatedProposal {
    type Info = StreamProtocol;
    type InfoIter = Vec<StreamProtocol>;

    fn protocol_info(&self) -> Self::InfoIter {
        self.0.protocol_info().chain(self.0.protocol_info()).collect()
    }
}

impl OutboundUpgrade<Stream> for RepeatedProposal {
    type Output = <Proposal as OutboundUpgrade<Stream>>::Output;
    type Error = <Proposal as OutboundUpgrade<Stream>>::Error;
    type Future = <Proposal as OutboundUpgrade<Stream>>::Future;

    fn upgrade_outbound(self, stream: Stream, protocol: StreamProtocol) -> Self::Future {
        self.0.upgrade_outbound(stream, protocol)
    }
}

impl ConnectionHandler for Negotiated {
    type FromBehaviour = <Inner as ConnectionHandler>::FromBehaviour;
    type ToBehaviour = <Inner as ConnectionHandler>::ToBehaviour;
    type InboundProtocol = <Inner as ConnectionHandler>::InboundProtocol;
    type OutboundProtocol = RepeatedProposal;
    type InboundOpenInfo = ();
    type OutboundOpenInfo = ();

    fn listen_protocol(&self) -> SubstreamProtocol<Self::InboundProtocol> {
        self.0.listen_protocol()
    }

    fn poll(
        &mut self,
        context: &mut Context<'_>,
    ) -> Poll<ConnectionHandlerEvent<RepeatedProposal, (), Self::ToBehaviour>> {
        self.0.poll(context).map(|event| event.map_protocol(RepeatedProposal))
    }

    fn on_behaviour_event(&mut self, event: Self::FromBehaviour) {
        self.0.on_behaviour_event(event);
    }

    fn on_connection_event(&mut self, event: ConnectionEvent<'_, Self::InboundProtocol, RepeatedProposal>) {
        self.0.on_connection_event(match event {
            ConnectionEvent::FullyNegotiatedOutbound(FullyNegotiatedOutbound { protocol, info }) => {
                ConnectionEvent::FullyNegotiatedOutbound(FullyNegotiatedOutbound { protocol, info })
            }
            ConnectionEvent::DialUpgradeError(DialUpgradeError { info, error }) => {
                ConnectionEvent::DialUpgradeError(DialUpgradeError { info, error })
            }
            ConnectionEvent::FullyNegotiatedInbound(stream) => {
                ConnectionEvent::FullyNegotiatedInbound(stream)
            }
            ConnectionEvent::AddressChange(change) => ConnectionEvent::AddressChange(change),
            ConnectionEvent::ListenUpgradeError(error) => ConnectionEvent::ListenUpgradeError(error),
            ConnectionEvent::LocalProtocolsChange(change) => ConnectionEvent::LocalProtocolsChange(change),
            ConnectionEvent::RemoteProtocolsChange(change) => ConnectionEvent::RemoteProtocolsChange(change),
            _ => return,
        });
    }
}
