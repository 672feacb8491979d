//! A connection handler that starts on a signal, or when its peer opens a stream. libp2p's own start on every new circuit.

use std::task::{Context, Poll, ready};

use futures::FutureExt as _;
use futures::channel::oneshot;
use futures::future::BoxFuture;
use libp2p::PeerId;
use libp2p::swarm::handler::ConnectionEvent;
use libp2p::swarm::{ConnectionHandler, ConnectionHandlerEvent, SubstreamProtocol};
use tokio::sync::watch;

/// The signals of the handlers that have not started.
#[derive(Default)]
pub(super) struct StartSignals(Vec<(PeerId, oneshot::Sender<()>)>);

impl StartSignals {
    pub(super) fn add(&mut self, peer: PeerId) -> oneshot::Receiver<()> {
        let (sender, start) = oneshot::channel();
        self.0.retain(|(_, sender)| !sender.is_canceled());
        self.0.push((peer, sender));
        start
    }

    pub(super) fn send_if(&mut self, is_due: impl Fn(&PeerId) -> bool) {
        self.0.retain(|(peer, _)| !is_due(peer));
    }
}

/// Holds a handler back for as long as a flag is set.
pub(crate) struct Pause {
    is_paused: watch::Receiver<bool>,
    end: Option<BoxFuture<'static, ()>>,
}

impl Pause {
    pub(super) const fn new(is_paused: watch::Receiver<bool>) -> Self {
        Self { is_paused, end: None }
    }

    fn poll_end(&mut self, context: &mut Context<'_>) -> Poll<()> {
        if *self.is_paused.borrow() {
            let mut flag = self.is_paused.clone();
            let end = async move { drop(flag.wait_for(|is_paused| !is_paused).await) };
            ready!(self.end.get_or_insert_with(|| end.boxed()).poll_unpin(context));
        }
        self.end = None;
        Poll::Ready(())
    }
}

pub(crate) struct Deferred<H> {
    pub(super) inner: H,
    /// The inner handler is not polled until the sender of this channel is dropped.
    pub(super) start: Option<oneshot::Receiver<()>>,
    pub(super) pause: Option<Pause>,
}

impl<H> Deferred<H> {
    /// A handler that waits while a flag is set, if there is one, whatever its peer does.
    pub(crate) fn while_set(inner: H, is_paused: Option<watch::Receiver<bool>>) -> Self {
        Self { inner, start: None, pause: is_paused.map(Pause::new) }
    }
}

impl<H: ConnectionHandler> ConnectionHandler for Deferred<H> {
    type FromBehaviour = H::FromBehaviour;
    type ToBehaviour = H::ToBehaviour;
    type InboundProtocol = H::InboundProtocol;
    type OutboundProtocol = H::OutboundProtocol;
    type InboundOpenInfo = H::InboundOpenInfo;
    type OutboundOpenInfo = H::OutboundOpenInfo;

    fn listen_protocol(&self) -> SubstreamProtocol<H::InboundProtocol, H::InboundOpenInfo> {
        self.inner.listen_protocol()
    }

    fn connection_keep_alive(&self) -> bool {
        self.inner.connection_keep_alive()
    }

    fn poll(
        &mut self,
        context: &mut Context<'_>,
    ) -> Poll<ConnectionHandlerEvent<H::OutboundProtocol, H::OutboundOpenInfo, H::ToBehaviour>> {
        if let Some(pause) = &mut self.pause {
            ready!(pause.poll_end(context));
        }
        self.start.take_if(|start| start.poll_unpin(context).is_ready());
        if self.start.is_some() { Poll::Pending } else { self.inner.poll(context) }
    }

    fn on_behaviour_event(&mut self, event: H::FromBehaviour) {
        self.inner.on_behaviour_event(event);
    }

    fn on_connection_event(
        &mut self,
        event: ConnectionEvent<
            '_,
            H::InboundProtocol,
            H::OutboundProtocol,
            H::InboundOpenInfo,
            H::OutboundOpenInfo,
        >,
    ) {
        if matches!(event, ConnectionEvent::FullyNegotiatedInbound(_)) {
            self.start = None;
        }
        self.inner.on_connection_event(event);
    }
}
