//! The network of a browser: it dials over WebSocket, resolves names by itself, and listens nowhere.

use std::convert::Infallible;
use std::io;

use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::Boxed;
use libp2p::core::upgrade::Version;
use libp2p::identity::Keypair;
use libp2p::{Multiaddr, PeerId, Transport as _, noise, websocket_websys, yamux};
use prometheus_client::registry::Registry;

use crate::config::Config;
use crate::error::{Error, ListenReason};

pub(crate) use libp2p::swarm::dummy::{Behaviour as Mdns, Behaviour as MemoryLimit};

/// A page cannot look a name up, so it need not know whose it is.
#[derive(Clone)]
pub(crate) struct UserNames;

impl UserNames {
    pub(crate) const fn new(_bootstrap: &[Multiaddr]) -> Self {
        Self
    }

    pub(crate) const fn add(&self, _addr: &Multiaddr) {}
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

pub(crate) const fn mdns(_config: &Config, _local: PeerId, _ipv6: bool) -> Option<Mdns> {
    None
}

pub(crate) const fn discovered(event: Infallible) -> Option<Vec<(PeerId, Multiaddr)>> {
    match event {}
}

/// WebSocket with noise and yamux.
pub(crate) fn transport(
    _keypair: &Keypair,
    noise: &noise::Config,
    _registry: Option<&mut Registry>,
    _names: UserNames,
) -> Boxed<(PeerId, StreamMuxerBox)> {
    websocket_websys::Transport::default()
        .upgrade(Version::V1Lazy)
        .authenticate(noise.clone())
        .multiplex(yamux::Config::default())
        .boxed()
}
