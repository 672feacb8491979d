//! When each peer has last delivered bytes (P15.11). On a congested line, bytes keep coming while no message is whole.

mod below_noise;

use std::collections::BTreeMap;
use std::io;
use std::pin::{Pin, pin};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};

use futures::future::{BoxFuture, Either, select};
use futures::{AsyncRead, AsyncWrite, FutureExt as _, TryFutureExt as _};
use hailmesh_rt::time::{Duration, Instant, timeout};
use libp2p::core::muxing::{
    StreamMuxer, StreamMuxerBox, StreamMuxerEvent, StreamMuxerExt as _, SubstreamBox,
};
use libp2p::core::transport::{Boxed, DialOpts, ListenerId, TransportError, TransportEvent};
use libp2p::{Multiaddr, PeerId, Transport};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;

pub(crate) use self::below_noise::ObservedNoise;

type Connection = (PeerId, StreamMuxerBox);
/// The time of a peer's last bytes. Its connections and their streams own it.
type LastRead = watch::Sender<Instant>;

/// The activity of all connected peers. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct Activity(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    peers: BTreeMap<PeerId, Weak<LastRead>>,
    /// With more entries than this, those of closed connections are removed.
    sweep_above: usize,
    /// The peer whose connection the present dials are to replace.
    replaced: Option<watch::Receiver<Instant>>,
    /// The time after which those dials fail.
    timeout: Option<Duration>,
}

impl Activity {
    pub(crate) fn last_read(&self, peer: &PeerId) -> Option<Instant> {
        self.of(peer).map(|last| *last.borrow())
    }

    /// The dials that `dial` begins fail as soon as the peer delivers bytes on a connection that it already has, or
    /// after `timeout`.
    pub(crate) fn while_silent(&self, peer: &PeerId, timeout: Option<Duration>, dial: impl FnOnce()) {
        let replaced = self.of(peer).map(|last| last.subscribe());
        self.locked().replaced = replaced;
        self.locked().timeout = timeout;
        dial();
        self.locked().replaced = None;
    }

    /// The transport whose connections report here.
    pub(crate) fn observe(&self, inner: Boxed<Connection>) -> Boxed<Connection> {
        ObservedTransport { inner, activity: self.clone() }.boxed()
    }

    /// Observes the streams of a connection. That is the only place for QUIC, whose streams pass on each packet.
    fn register(&self, (peer, inner): Connection) -> Connection {
        (peer, StreamMuxerBox::new(Observed { inner, last_read: self.join(peer) }))
    }

    /// The time that a new connection shares with the others of its peer.
    fn join(&self, peer: PeerId) -> Arc<LastRead> {
        let State { peers, sweep_above, .. } = &mut *self.locked();
        if peers.len() > *sweep_above {
            peers.retain(|_, last| last.strong_count() > 0);
            *sweep_above = 2 * peers.len();
        }
        let known = peers.get(&peer).and_then(Weak::upgrade);
        let last_read = known.unwrap_or_else(|| Arc::new(LastRead::new(Instant::now())));
        peers.insert(peer, Arc::downgrade(&last_read));
        last_read
    }

    fn of(&self, peer: &PeerId) -> Option<Arc<LastRead>> {
        self.locked().peers.get(peer)?.upgrade()
    }

    fn locked(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }
}

struct ObservedTransport {
    inner: Boxed<Connection>,
    activity: Activity,
}

impl Transport for ObservedTransport {
    type Output = Connection;
    type Error = io::Error;
    type ListenerUpgrade = BoxFuture<'static, io::Result<Connection>>;
    type Dial = BoxFuture<'static, io::Result<Connection>>;

    fn listen_on(&mut self, id: ListenerId, addr: Multiaddr) -> Result<(), TransportError<io::Error>> {
        self.inner.listen_on(id, addr)
    }

    fn remove_listener(&mut self, id: ListenerId) -> bool {
        self.inner.remove_listener(id)
    }

    fn dial(&mut self, addr: Multiaddr, opts: DialOpts) -> Result<Self::Dial, TransportError<io::Error>> {
        let activity = self.activity.clone();
        let dial = self.inner.dial(addr, opts)?.map_ok(move |connection| activity.register(connection));
        let Some(mut replaced) = self.activity.locked().replaced.clone() else { return Ok(dial.boxed()) };
        let while_silent = async move {
            match select(dial, pin!(replaced.changed())).await {
                Either::Left((dialled, _)) => dialled,
                Either::Right((Ok(()), _)) => Err(io::Error::other("the present connection delivers")),
                Either::Right((Err(_closed), dial)) => dial.await,
            }
        };
        let Some(limit) = self.activity.locked().timeout else { return Ok(while_silent.boxed()) };
        Ok(Box::pin(async move {
            timeout(limit, while_silent).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
        }))
    }

    fn poll(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<TransportEvent<Self::ListenerUpgrade, io::Error>> {
        let event = std::task::ready!(Pin::new(&mut self.inner).poll(context));
        let activity = self.activity.clone();
        Poll::Ready(
            event.map_upgrade(|upgrade| {
                upgrade.map_ok(move |connection| activity.register(connection)).boxed()
            }),
        )
    }
}

/// A connection, or one of its streams.
struct Observed<T> {
    inner: T,
    last_read: Arc<LastRead>,
}

impl StreamMuxer for Observed<StreamMuxerBox> {
    type Substream = Observed<SubstreamBox>;
    type Error = io::Error;

    fn poll_inbound(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<io::Result<Self::Substream>> {
        self.inner
            .poll_inbound_unpin(context)
            .map_ok(|inner| Observed { inner, last_read: Arc::clone(&self.last_read) })
    }

    fn poll_outbound(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<io::Result<Self::Substream>> {
        self.inner
            .poll_outbound_unpin(context)
            .map_ok(|inner| Observed { inner, last_read: Arc::clone(&self.last_read) })
    }

    fn poll_close(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.inner.poll_close_unpin(context)
    }

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<StreamMuxerEvent>> {
        self.inner.poll_unpin(context)
    }
}

impl AsyncRead for Observed<SubstreamBox> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        let read = Pin::new(&mut self.inner).poll_read(context, buffer);
        if matches!(read, Poll::Ready(Ok(1..))) {
            self.last_read.send_replace(Instant::now());
        }
        read
    }
}

impl AsyncWrite for Observed<SubstreamBox> {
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
