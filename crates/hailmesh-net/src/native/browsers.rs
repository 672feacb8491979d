//! What a relay does for browsers (P15.13). Its web server makes streams of their WebSockets, and this module
//! takes them into the swarm, or joins them to a node that no browser can dial.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::{BoxFuture, Ready, join_all, ready, select_ok};
use futures::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, FutureExt as _, StreamExt as _};
use hailmesh_rt::time::timeout;
use libp2p::core::Endpoint;
use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::{DialOpts, ListenerId, PortUse, TransportError, TransportEvent};
use libp2p::core::upgrade::Version;
use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, PeerId, Transport, tcp, yamux};
use tokio::sync::{mpsc, oneshot};

use super::names;
use crate::activity::ObservedNoise;
use crate::address::web::BridgeTarget;
use crate::fleet::Circuit;
use crate::nat::circuits::Circuits;
use crate::nat::relays::{CIRCUIT_BYTES_MAX, CIRCUIT_DURATION_MAX};
use crate::service::{Handle, ServiceCommand};

/// Maximum number of connections that wait for the swarm.
const WAITING_MAX: usize = 256;
/// Time to find the other end of a bridge; less than a browser waits.
const BRIDGE_DIAL_TIMEOUT: Duration = Duration::from_secs(8);
/// Time for a rider to shake hands with a car.
const CIRCUIT_HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(15);
/// What both ends of a connection of libp2p send first.
const MULTISTREAM_HEADER: &[u8] = b"\x13/multistream/1.0.0\n";

trait Pipe: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Pipe for T {}

type Stream = Box<dyn Pipe>;

/// A stream to a node, and the first bytes that this relay has already exchanged with it in the browser's place.
type Way = (Stream, &'static [u8]);

type Connection = (PeerId, StreamMuxerBox);

/// The ways into the transports of a running swarm.
pub(crate) struct Browsers {
    noise: ObservedNoise,
    inlet: mpsc::Sender<(Connection, SocketAddr)>,
    circuits: Circuits,
}

impl std::fmt::Debug for Browsers {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Browsers").finish_non_exhaustive()
    }
}

/// A transport whose inbound connections are made elsewhere.
pub(super) struct InboundTransport<T>(ListenerId, mpsc::Receiver<(T, SocketAddr)>);

pub(super) fn inlet(noise: ObservedNoise, circuits: Circuits) -> (InboundTransport<Connection>, Browsers) {
    let (inlet, connections) = mpsc::channel(WAITING_MAX);
    (InboundTransport(ListenerId::next(), connections), Browsers { noise, inlet, circuits })
}

impl<T> Transport for InboundTransport<T> {
    type Output = T;
    type Error = io::Error;
    type ListenerUpgrade = Ready<io::Result<T>>;
    type Dial = Ready<io::Result<T>>;

    fn listen_on(&mut self, _: ListenerId, addr: Multiaddr) -> Result<(), TransportError<io::Error>> {
        Err(TransportError::MultiaddrNotSupported(addr))
    }

    fn remove_listener(&mut self, _: ListenerId) -> bool {
        false
    }

    fn dial(&mut self, addr: Multiaddr, _: DialOpts) -> Result<Self::Dial, TransportError<io::Error>> {
        Err(TransportError::MultiaddrNotSupported(addr))
    }

    fn poll(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<TransportEvent<Self::ListenerUpgrade, io::Error>> {
        let Poll::Ready(Some((stream, from))) = self.1.poll_recv(context) else { return Poll::Pending };
        let socket = Protocol::Ws("/".into());
        let send_back_addr =
            Multiaddr::from(from.ip().to_canonical()).with(Protocol::Tcp(from.port())).with(socket.clone());
        let (listener_id, upgrade) = (self.0, ready(Ok(stream)));
        Poll::Ready(TransportEvent::Incoming {
            listener_id,
            upgrade,
            local_addr: socket.into(),
            send_back_addr,
        })
    }
}

impl Handle {
    /// Makes a browser at this address a peer, within the limits of every other inbound connection. The
    /// handshake takes place in this call: the caller bounds their number and their time.
    ///
    /// # Errors
    /// When the handshake fails, or the service has ended.
    pub async fn accept(
        &self,
        stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
        from: SocketAddr,
    ) -> io::Result<()> {
        let (sender, streams) = mpsc::channel(1);
        let _room = sender.try_send((Box::new(stream) as Stream, from));
        let mut handshakes = InboundTransport(ListenerId::next(), streams)
            .upgrade(Version::V1Lazy)
            .authenticate(self.browsers()?.noise.clone())
            .multiplex(yamux::Config::default())
            .boxed();
        let (handshake, _) =
            handshakes.select_next_some().await.into_incoming().ok_or(io::ErrorKind::Other)?;
        let sent = self.browsers()?.inlet.send((handshake.await?, from)).await;
        sent.map_err(|_| io::ErrorKind::NotConnected.into())
    }

    /// Answers a rider's CONNECT at a fleet's port, and makes the rider a peer of this car.
    ///
    /// # Errors
    /// As [`Handle::accept`].
    pub async fn accept_circuit(&self, Circuit { stream, from }: Circuit) -> io::Result<()> {
        timeout(CIRCUIT_HANDSHAKE_TIMEOUT, async { self.accept(stream.await?, from).await }).await?
    }

    /// Joins a browser's stream to a node that listens on TCP or at another relay, and returns when either
    /// has left. The two encrypt what passes. It may last as long and carry as much as a circuit.
    ///
    /// # Errors
    /// When the node is not found.
    pub async fn bridge(&self, browser: impl AsyncRead + AsyncWrite, target: BridgeTarget) -> io::Result<()> {
        let (node, greeting) = timeout(BRIDGE_DIAL_TIMEOUT, self.find(target)).await??;
        let ((mut from_browser, mut to_browser), (from_node, mut to_node)) = (browser.split(), node.split());
        let after_greeting = async {
            from_browser.read_exact(&mut vec![0; greeting.len()]).await?;
            pass(from_browser, &mut to_node).await
        };
        let passing = async {
            tokio::select! {
                _ = after_greeting => {}
                _ = pass(greeting.chain(from_node), &mut to_browser) => {}
            }
        };
        let _too_long = timeout(CIRCUIT_DURATION_MAX, passing).await;
        Ok(())
    }

    /// A stream to the node by the first way that works.
    async fn find(&self, target: BridgeTarget) -> io::Result<Way> {
        let (peer, (tcp, found)) = (target.peer, oneshot::channel());
        let circuits =
            self.ask(|circuits| ServiceCommand::Locate { target, circuits, tcp }).await.unwrap_or_default();
        let direct = async { greet(found.await.map_err(io::Error::other)?).await };
        let mut ways: Vec<BoxFuture<'_, io::Result<Way>>> = vec![direct.boxed()];
        for addr in circuits {
            let opts = DialOpts { role: Endpoint::Dialer, port_use: PortUse::Reuse };
            if let Ok(dial) = self.browsers()?.circuits.clone().dial(addr.with(Protocol::P2p(peer)), opts) {
                let circuit =
                    async { Ok((Box::new(dial.await.map_err(io::Error::other)?) as Stream, &[][..])) };
                ways.push(circuit.boxed());
            }
        }
        Ok(select_ok(ways).await?.0)
    }

    /// The WebSockets of up to `most` connected relays, each with its peer. A relay that the user has not named
    /// counts only if its socket is on the machine that it connects from, so it cannot aim browsers at others.
    pub async fn web_relays(&self, most: usize) -> Vec<Multiaddr> {
        let relays = self.ask(ServiceCommand::WebRelays).await.unwrap_or_default();
        let checks = relays.into_iter().take(most).map(async |(socket, doubted)| match doubted {
            Some(ip) => names::resolve(&socket).await.contains(&ip).then_some(socket),
            None => Some(socket),
        });
        join_all(checks).await.into_iter().flatten().collect()
    }

    /// The origins of the sites of those relays.
    pub async fn sites(&self) -> Vec<String> {
        /// Each takes a lookup of its name.
        const STRANGERS_MAX: usize = 8;
        let trusted = self.bootstrap_sockets().await.len();
        self.web_relays(trusted + STRANGERS_MAX)
            .await
            .iter()
            .filter_map(crate::address::web::origin)
            .collect()
    }
}

/// Connects to a port that a peer has announced, if libp2p answers there. The address that a peer connects from may
/// be that of another relay's bridge, and the port that of a database beside it.
async fn greet(at: SocketAddr) -> io::Result<Way> {
    let stream = tokio::net::TcpStream::connect(at).await?;
    stream.set_nodelay(true)?;
    let (mut stream, mut answer) = (tcp::tokio::TcpStream(stream), [0; MULTISTREAM_HEADER.len()]);
    stream.write_all(MULTISTREAM_HEADER).await?;
    stream.read_exact(&mut answer).await?;
    if answer != MULTISTREAM_HEADER {
        return Err(io::ErrorKind::InvalidData.into());
    }
    Ok((Box::new(stream), MULTISTREAM_HEADER))
}

/// Copies one direction. Each piece goes out at once: a handshake waits for it.
async fn pass(from: impl AsyncRead + Unpin, to: &mut (impl AsyncWrite + Unpin)) -> io::Result<()> {
    let (mut from, mut piece) = (from.take(CIRCUIT_BYTES_MAX), vec![0; 8_192]);
    while let length @ 1.. = from.read(&mut piece).await? {
        to.write_all(&piece[..length]).await?;
        to.flush().await?;
    }
    Ok(())
}
