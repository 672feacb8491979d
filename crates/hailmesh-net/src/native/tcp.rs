//! TCP that can dial even if another program uses the number of the listening port.
//!
//! libp2p dials from the port that it listens on, which hole punching needs, and binds it on all interfaces
//! for that. If the node listens on one interface, and any socket has that port on another, the bind fails.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures::FutureExt as _;
use futures::future::BoxFuture;
use libp2p::core::transport::{DialOpts, ListenerId, PortUse, TransportError, TransportEvent};
use libp2p::tcp::{self, tokio};
use libp2p::{Multiaddr, Transport};

/// Dials from the listening port, or from a new one if that is taken.
pub(super) struct Tcp(tokio::Transport);

impl Tcp {
    pub(super) fn new() -> Self {
        Self(tokio::Transport::new(tcp::Config::default().nodelay(true)))
    }
}

impl Transport for Tcp {
    type Output = tokio::TcpStream;
    type Error = io::Error;
    type ListenerUpgrade = <tokio::Transport as Transport>::ListenerUpgrade;
    type Dial = BoxFuture<'static, io::Result<Self::Output>>;

    fn listen_on(&mut self, id: ListenerId, addr: Multiaddr) -> Result<(), TransportError<io::Error>> {
        self.0.listen_on(id, addr)
    }

    fn remove_listener(&mut self, id: ListenerId) -> bool {
        self.0.remove_listener(id)
    }

    fn dial(&mut self, addr: Multiaddr, opts: DialOpts) -> Result<Self::Dial, TransportError<io::Error>> {
        let first = self.0.dial(addr.clone(), opts)?;
        let dial = async move {
            match first.await {
                Err(error) if error.kind() == io::ErrorKind::AddrInUse => {
                    let second = Self::new().0.dial(addr, DialOpts { port_use: PortUse::New, ..opts });
                    second.map_err(io::Error::other)?.await
                }
                result => result,
            }
        };
        Ok(dial.boxed())
    }

    fn poll(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<TransportEvent<Self::ListenerUpgrade, io::Error>> {
        Pin::new(&mut self.0).poll(context)
    }
}
