//! Noise and yamux pass on only whole frames, so the bytes of TCP, WebSocket and circuits are counted below them.

use std::io;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};

use futures::future::BoxFuture;
use futures::{AsyncRead, AsyncWrite, FutureExt as _, TryFutureExt as _};
use hailmesh_rt::time::Instant;
use hailmesh_wire::Fault;
use libp2p::core::upgrade::{InboundConnectionUpgrade, OutboundConnectionUpgrade, UpgradeInfo};
use libp2p::{PeerId, noise};

use super::{Activity, LastRead};
use crate::refusals::Refusals;

type Handshake<S> = BoxFuture<'static, Result<(PeerId, noise::Output<Socket<S>>), noise::Error>>;

/// Noise whose sockets report to an [`Activity`], once the handshake has shown whose they are.
#[derive(Clone)]
pub(crate) struct ObservedNoise {
    pub(crate) noise: noise::Config,
    pub(crate) activity: Activity,
    pub(crate) refusals: Refusals,
}

impl ObservedNoise {
    fn shake_hands<S: 'static>(
        self,
        inner: S,
        begin: impl FnOnce(noise::Config, Socket<S>) -> Handshake<S>,
    ) -> Handshake<S> {
        let last_read = Arc::new(OnceLock::new());
        let handshake = begin(self.noise, Socket { inner, last_read: Arc::clone(&last_read) });
        // The swarm's error says only that the handshake has failed.
        let name_key = move |error: &noise::Error| {
            if matches!(error, noise::Error::InvalidKey(_)) {
                self.refusals.note("peer", &Fault::new("P3.1", "peer id").which("is not of an Ed25519 key"));
            }
        };
        handshake
            .inspect_ok(move |(peer, _)| _ = last_read.set(self.activity.join(*peer)))
            .inspect_err(name_key)
            .boxed()
    }
}

impl UpgradeInfo for ObservedNoise {
    type Info = <noise::Config as UpgradeInfo>::Info;
    type InfoIter = <noise::Config as UpgradeInfo>::InfoIter;

    fn protocol_info(&self) -> Self::InfoIter {
        self.noise.protocol_info()
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin + Send + 'static> InboundConnectionUpgrade<S> for ObservedNoise {
    type Output = (PeerId, noise::Output<Socket<S>>);
    type Error = noise::Error;
    type Future = Handshake<S>;

    fn upgrade_inbound(self, socket: S, info: Self::Info) -> Self::Future {
        self.shake_hands(socket, |noise, socket| noise.upgrade_inbound(socket, info))
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin + Send + 'static> OutboundConnectionUpgrade<S> for ObservedNoise {
    type Output = (PeerId, noise::Output<Socket<S>>);
    type Error = noise::Error;
    type Future = Handshake<S>;

    fn upgrade_outbound(self, socket: S, info: Self::Info) -> Self::Future {
        self.shake_hands(socket, |noise, socket| noise.upgrade_outbound(socket, info))
    }
}

/// The encrypted bytes of a connection.
pub(crate) struct Socket<S> {
    inner: S,
    last_read: Arc<OnceLock<Arc<LastRead>>>,
}

impl<S: AsyncRead + Unpin> AsyncRead for Socket<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        let read = Pin::new(&mut self.inner).poll_read(context, buffer);
        if let (Poll::Ready(Ok(1..)), Some(last_read)) = (&read, self.last_read.get()) {
            last_read.send_replace(Instant::now());
        }
        read
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Socket<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.inner).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_flush(context)
    }

    fn poll_close(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_close(context)
    }
}
