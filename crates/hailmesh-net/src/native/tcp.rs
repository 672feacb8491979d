//! TCP that dials from the listening port only where that helps.
//!
//! libp2p dials from the port that it listens on. Hole punching needs that, but only towards public addresses, and it
//! has two drawbacks:
//!
//! * Two nodes that dial each other at the same moment get one connection, on which both begin the handshake and
//!   fail. Nodes of one local network often do so, because mDNS tells them of each other together.
//! * The port is bound on all interfaces. If the node listens on one, and any socket has that port on another, the
//!   bind fails.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures::FutureExt as _;
use futures::future::BoxFuture;
use libp2p::core::transport::{DialOpts, ListenerId, PortUse, TransportError, TransportEvent};
use libp2p::tcp::{self, tokio};
use libp2p::{Multiaddr, Transport};

use crate::address::{self, Scope};

/// Dials a public address from the listening port unless that is taken, and any other from a new port.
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
        let from_new_port = DialOpts { port_use: PortUse::New, ..opts };
        let is_public = address::scope(&addr) == Scope::Global;
        let first = self.0.dial(addr.clone(), if is_public { opts } else { from_new_port })?;
        let dial = async move {
            match first.await {
                Err(error) if error.kind() == io::ErrorKind::AddrInUse => {
                    Self::new().0.dial(addr, from_new_port).map_err(io::Error::other)?.await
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
