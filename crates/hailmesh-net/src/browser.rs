//! The network of a browser: it dials over WebSocket, resolves names by itself, and listens nowhere.

use std::convert::Infallible;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::{AsyncRead, AsyncWrite};
use hailmesh_rt::time::sleep;
use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::Boxed;
use libp2p::core::upgrade::Version;
use libp2p::identity::Keypair;
use libp2p::{Multiaddr, PeerId, Transport as _, websocket_websys, yamux};
use prometheus_client::registry::Registry;

use crate::activity::ObservedNoise;
use crate::config::Config;
use crate::error::{Error, ListenReason};
use crate::nat::circuits::Circuits;

pub(crate) use libp2p::swarm::dummy::{Behaviour as Mdns, Behaviour as MemoryLimit};

/// Whether WebSocket is the only transport.
pub(crate) const WEB_ONLY: bool = true;
/// How often a silent socket is asked whether it has closed.
const CLOSE_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// No browser connects to a browser.
pub(crate) type Browsers = ();

impl crate::Handle {
    /// A browser is no car of a fleet.
    ///
    /// # Errors
    /// Always.
    pub async fn accept_circuit(&self, _: crate::Circuit) -> std::io::Result<()> {
        Err(std::io::ErrorKind::Unsupported.into())
    }
}

/// A page cannot look a name up, so it need not know whose it is.
#[derive(Clone)]
pub(crate) struct UserNames;

impl UserNames {
    pub(crate) const fn new(_bootstrap: &[Multiaddr]) -> Self {
        Self
    }

    pub(crate) const fn add(&self, _addr: &Multiaddr) {}
}

impl crate::Handle {
    /// The origins of the sites whose WebSockets this node is connected to, and those of their partners.
    pub async fn sites(&self) -> Vec<String> {
        let (peers, partners) = (self.peers().await, self.bootstrap_sockets().await);
        peers
            .iter()
            .flat_map(|peer| &peer.addrs)
            .chain(&partners)
            .filter_map(crate::address::web::origin)
            .collect()
    }
}

impl From<io::Error> for ListenReason {
    fn from(error: io::Error) -> Self {
        Self::Other(error.to_string())
    }
}

pub(crate) fn listenable(addrs: &[Multiaddr]) -> Result<Vec<Multiaddr>, Error> {
    match addrs.first() {
        Some(addr) => Err(Error::Listen { addr: addr.clone(), reason: ListenReason::Unsupported }),
        None => Ok(Vec::new()),
    }
}

pub(crate) const fn memory_limit(_bytes: u64) -> Option<MemoryLimit> {
    None
}

pub(crate) const fn is_memory_limit(_cause: &libp2p::swarm::ConnectionDenied) -> bool {
    false
}

pub(crate) const fn circuit_life_of_test() -> Option<Duration> {
    None
}

pub(crate) const fn mdns(_config: &Config, _local: PeerId, _ipv6: bool) -> Option<Mdns> {
    None
}

pub(crate) const fn discovered(event: &Infallible) -> Option<&[(PeerId, Multiaddr)]> {
    match *event {}
}

/// WebSocket with noise and yamux.
pub(crate) fn transport(
    _keypair: &Keypair,
    noise: &ObservedNoise,
    _registry: Option<&mut Registry>,
    _names: UserNames,
    _circuits: Circuits,
) -> (Boxed<(PeerId, StreamMuxerBox)>, Browsers) {
    let transport = websocket_websys::Transport::default()
        .map(|inner, _| Socket { inner, look: Box::pin(sleep(CLOSE_POLL_INTERVAL)) })
        .upgrade(Version::V1Lazy)
        .authenticate(noise.clone())
        .multiplex(yamux::Config::default())
        .boxed();
    (transport, ())
}

/// libp2p's socket wakes no task when it fails or closes, and makes a flush wait for a timer of 100 ms.
struct Socket {
    inner: websocket_websys::Connection,
    look: Pin<Box<dyn Future<Output = ()> + Send>>,
}

impl Socket {
    fn or_look_again<T>(&mut self, context: &mut Context<'_>, result: Poll<T>) -> Poll<T> {
        while result.is_pending() && self.look.as_mut().poll(context).is_ready() {
            self.look = Box::pin(sleep(CLOSE_POLL_INTERVAL));
        }
        result
    }
}

impl AsyncRead for Socket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        into: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        let result = Pin::new(&mut self.inner).poll_read(context, into);
        self.or_look_again(context, result)
    }
}

impl AsyncWrite for Socket {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let message = &bytes[..bytes.len().min(crate::WEB_MESSAGE_BYTES_MAX)];
        let result = Pin::new(&mut self.inner).poll_write(context, message);
        self.or_look_again(context, result)
    }

    /// The browser sends what it has been given.
    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    /// It closes when it is dropped; a relay that is gone would never confirm it.
    fn poll_close(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}
