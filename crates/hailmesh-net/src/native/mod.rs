//! The network of an operating system: sockets, name lookups, the local network and the process's memory.

mod browsers;
mod coalescing;
mod listen;
mod names;
mod tcp;

use std::io;
use std::time::Duration;

use futures::future::Either;
use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::{MemoryTransport, OrTransport};
use libp2p::core::upgrade::Version;
use libp2p::identity::Keypair;
use libp2p::metrics::BandwidthTransport;
use libp2p::{Multiaddr, PeerId, Transport, mdns, quic, yamux};
use prometheus_client::registry::Registry;

use crate::activity::ObservedNoise;
use crate::address::{self, Scope};
use crate::config::Config;
use crate::nat::circuits::Circuits;

pub(crate) use browsers::Browsers;
pub(crate) use libp2p::mdns::tokio::Behaviour as Mdns;
pub(crate) use libp2p::memory_connection_limits::Behaviour as MemoryLimit;
pub(crate) use listen::listenable;
pub(crate) use names::UserNames;

/// Whether WebSocket is the only transport.
pub(crate) const WEB_ONLY: bool = false;
/// Routers forget a connection over UDP after 30 s or more, and each sign of life wakes a phone.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(15);
/// A dead connection is noticed earlier, by its questions and pings.
const IDLE_TIMEOUT_MS: u32 = 40_000;

/// Refuses connections while the process takes more than so many bytes.
pub(crate) fn memory_limit(bytes: u64) -> Option<MemoryLimit> {
    Some(MemoryLimit::with_max_bytes(usize::try_from(bytes).unwrap_or(usize::MAX)))
}

pub(crate) fn is_memory_limit(cause: &libp2p::swarm::ConnectionDenied) -> bool {
    cause.downcast_ref::<libp2p::memory_connection_limits::MemoryUsageLimitExceeded>().is_some()
}

/// A debug build takes a shorter life of circuits from a test, which cannot wait for an hour.
pub(crate) fn circuit_life_of_test() -> Option<Duration> {
    let seconds = std::env::var("HAILMESH_TEST_CIRCUIT_SECONDS").ok().filter(|_| cfg!(debug_assertions))?;
    seconds.parse().ok().map(Duration::from_secs)
}

/// Discovery on the local network, for one address family.
pub(crate) fn mdns(config: &Config, local: PeerId, ipv6: bool) -> Option<Mdns> {
    if !config.mdns {
        return None;
    }
    match Mdns::new(mdns::Config { enable_ipv6: ipv6, ..mdns::Config::default() }, local) {
        Ok(behaviour) => Some(behaviour),
        Err(error) => {
            tracing::warn!(%error, "no discovery on the local network");
            None
        }
    }
}

/// The peers that mDNS has found.
pub(crate) fn discovered(event: &mdns::Event) -> Option<&[(PeerId, Multiaddr)]> {
    match event {
        mdns::Event::Discovered(found) => Some(found),
        mdns::Event::Expired(_) => None,
    }
}

/// QUIC, TCP with noise and yamux, an in-process transport, and the connections of browsers; resolves names and counts bytes.
pub(crate) fn transport(
    keypair: &Keypair,
    noise: &ObservedNoise,
    registry: Option<&mut Registry>,
    names: UserNames,
    circuits: Circuits,
) -> (names::DnsTransport, Browsers) {
    let (inlet, browsers) = browsers::inlet(noise.clone(), circuits);
    let tcp = tcp::Tcp::new()
        .map(|stream, endpoint| match address::scope(endpoint.get_remote_address()) {
            // Packets cost nothing there, and the delay would be most of a round trip.
            Scope::Loopback => Either::Left(stream),
            _ => Either::Right(coalescing::Coalescing::new(stream)),
        })
        .upgrade(Version::V1Lazy)
        .authenticate(noise.clone())
        .multiplex(yamux::Config::default())
        .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));
    let memory = MemoryTransport::default()
        .upgrade(Version::V1Lazy)
        .authenticate(noise.clone())
        .multiplex(yamux::Config::default())
        .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));
    let memory = OrTransport::new(memory, inlet).map(|either, _| either.into_inner());
    let mut settings = quic::Config::new(keypair);
    (settings.keep_alive_interval, settings.max_idle_timeout) = (KEEP_ALIVE_INTERVAL, IDLE_TIMEOUT_MS);
    let quic =
        quic::tokio::Transport::new(settings).map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));
    let direct = OrTransport::new(quic, OrTransport::new(tcp, memory).map(|either, _| either.into_inner()))
        .map(|either, _| either.into_inner())
        .map_err(|either| io::Error::other(either.to_string()))
        .boxed();
    let direct = match registry {
        Some(registry) => BandwidthTransport::new(direct, registry)
            .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)))
            .boxed(),
        None => direct,
    };
    (names::DnsTransport::new(direct, names), browsers)
}
