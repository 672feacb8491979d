//! The swarm: its transports and the protocols on each connection.

use std::io;
use std::num::NonZeroU8;
use std::time::Duration;

use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::timeout::TransportTimeout;
use libp2p::core::transport::{Boxed, MemoryTransport, OrTransport};
use libp2p::core::upgrade::Version;
use libp2p::identity::Keypair;
use libp2p::metrics::BandwidthTransport;
use libp2p::swarm::behaviour::toggle::Toggle;
use libp2p::swarm::{self, NetworkBehaviour, Swarm};
use libp2p::{
    PeerId, Transport, connection_limits, identify, mdns, memory_connection_limits, noise, ping, quic, relay,
    tcp, yamux,
};
use prometheus_client::registry::Registry;

use crate::areas::Areas;
use crate::config::Config;
use crate::direct::DirectOnly;
use crate::exchange::{self, Exchange};
use crate::gossip;
use crate::limits::Doors;
use crate::metrics::Metrics;
use crate::names::{Names, UserNames};
use crate::punch::Punch;
use crate::{relays, router_metrics};

/// Time for a connection to be established.
const CONNECT: Duration = Duration::from_secs(10);
/// Time for a peer to answer a ping, which goes out every 15 s.
const PING: Duration = Duration::from_secs(10);
/// Routers forget a connection over UDP after 30 s or more, and each sign of life wakes a phone.
const KEEP_ALIVE: Duration = Duration::from_secs(15);
/// A dead connection is noticed earlier, by its questions and pings.
const IDLE_MS: u32 = 40_000;
/// Most addresses of one peer that are dialled at the same time.
const DIAL_CONCURRENCY: NonZeroU8 = NonZeroU8::new(4).unwrap();

/// The protocols on each connection. Those that can refuse connections come first.
#[derive(NetworkBehaviour)]
pub(crate) struct Behaviour {
    connections: connection_limits::Behaviour,
    pub(crate) doors: Doors,
    memory: Toggle<memory_connection_limits::Behaviour>,
    pub(crate) gossip: DirectOnly,
    pub(crate) exchange: Exchange,
    identify: identify::Behaviour,
    ping: ping::Behaviour,
    mdns: Toggle<mdns::tokio::Behaviour>,
    /// The same over IPv6, because one behaviour supports only one family.
    mdns6: Toggle<mdns::tokio::Behaviour>,
    /// Passes connections on for others.
    pub(crate) relay: relay::Behaviour,
    /// Reaches others, and is reached, through relays.
    relayed: relay::client::Behaviour,
    pub(crate) punch: Punch,
    pub(crate) areas: Areas,
}

/// The protocol version that nodes of this network announce.
pub(crate) fn protocol_version(config: &Config) -> String {
    format!("/hailmesh/1/{}", config.network)
}

/// Builds the swarm.
///
/// # Errors
/// The part that cannot be built, as text.
pub(crate) fn swarm(
    config: &Config,
    keypair: &Keypair,
    metrics: &Metrics,
    registry: Option<&mut Registry>,
    names: UserNames,
) -> Result<Swarm<Behaviour>, String> {
    let local = keypair.public().to_peer_id();
    let mut registry = registry;
    let limits = &config.limits;
    let agent = format!("hailmesh/{}", env!("CARGO_PKG_VERSION"));
    let identify = identify::Config::new(protocol_version(config), keypair.public())
        .with_agent_version(agent)
        .with_cache_size(0)
        .with_hide_listen_addrs(!config.tell_listeners)
        .with_push_listen_addr_updates(true);
    let (circuits, relayed) = relay::client::new(local);
    let memory = limits.memory_bytes.map(|bytes| {
        memory_connection_limits::Behaviour::with_max_bytes(usize::try_from(bytes).unwrap_or(usize::MAX))
    });
    let behaviour = Behaviour {
        connections: connection_limits::Behaviour::new(limits.connection_limits()),
        doors: Doors,
        memory: memory.into(),
        gossip: DirectOnly::new(router_metrics::count(
            gossip::behaviour(&config.network, &config.gossip)?,
            registry.as_deref_mut(),
        )),
        exchange: exchange::behaviour(limits, metrics.frames_refused.clone()),
        identify: identify::Behaviour::new(identify),
        ping: ping::Behaviour::new(ping::Config::new().with_timeout(PING)),
        mdns: mdns_behaviour(config, local, false).into(),
        mdns6: mdns_behaviour(config, local, true).into(),
        relay: relays::behaviour(local, limits),
        relayed,
        punch: Punch::new(local),
        areas: Areas::new(local, metrics.areas_refused.clone()),
    };
    let swarm_config = swarm::Config::with_tokio_executor()
        .with_idle_connection_timeout(limits.idle)
        .with_dial_concurrency_factor(DIAL_CONCURRENCY)
        // An exchange takes one round trip instead of two: the request travels with the
        // negotiation of its protocol.
        .with_substream_upgrade_protocol_override(Version::V1Lazy);
    let transport = transport(keypair, registry, circuits, names)?;
    Ok(Swarm::new(transport, behaviour, local, swarm_config))
}

fn mdns_behaviour(config: &Config, local: PeerId, ipv6: bool) -> Option<mdns::tokio::Behaviour> {
    if !config.mdns {
        return None;
    }
    match mdns::tokio::Behaviour::new(mdns::Config { enable_ipv6: ipv6, ..mdns::Config::default() }, local) {
        Ok(behaviour) => Some(behaviour),
        Err(error) => {
            tracing::warn!(%error, "no discovery on the local network");
            None
        }
    }
}

/// QUIC, TCP with noise and yamux, an in-process transport, and circuits over relays; resolves names
/// and counts bytes.
fn transport(
    keypair: &Keypair,
    registry: Option<&mut Registry>,
    circuits: relay::client::Transport,
    names: UserNames,
) -> Result<Boxed<(PeerId, StreamMuxerBox)>, String> {
    let noise = noise::Config::new(keypair).map_err(|error| error.to_string())?;
    let tcp = tcp::tokio::Transport::new(tcp::Config::default().nodelay(true))
        .upgrade(Version::V1Lazy)
        .authenticate(noise.clone())
        .multiplex(yamux::Config::default())
        .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));
    let memory = MemoryTransport::default()
        .upgrade(Version::V1Lazy)
        .authenticate(noise.clone())
        .multiplex(yamux::Config::default())
        .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));
    let circuits = circuits
        .upgrade(Version::V1Lazy)
        .authenticate(noise)
        .multiplex(yamux::Config::default())
        .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));
    let mut settings = quic::Config::new(keypair);
    (settings.keep_alive_interval, settings.max_idle_timeout) = (KEEP_ALIVE, IDLE_MS);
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
    let all = OrTransport::new(circuits, Names::new(direct, names)).map(|either, _| either.into_inner());
    Ok(TransportTimeout::new(all, CONNECT).boxed())
}
