//! The swarm: its transports and the protocols on each connection.
#![expect(unreachable_code, reason = "libp2p derives a conversion for behaviours without events")]

use std::num::NonZeroU8;
use std::time::Duration;

use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::timeout::TransportTimeout;
use libp2p::core::transport::{Boxed, OrTransport};
use libp2p::core::upgrade::Version;
use libp2p::identity::Keypair;
use libp2p::swarm::behaviour::toggle::Toggle;
use libp2p::swarm::{self, NetworkBehaviour, Swarm};
use libp2p::{PeerId, Transport, connection_limits, identify, noise, ping, relay, yamux};
use prometheus_client::registry::Registry;

use crate::activity::{Activity, ObservedNoise};
use crate::config::Config;
use crate::config::limits::Ed25519Only;
use crate::discovery::areas::Areas;
use crate::discovery::peer_exchange::{self, PeerExchange};
use crate::exchange::{self, Exchange};
use crate::fleet::{FleetRole, Port};
use crate::gossip::router::Router;
use crate::metrics::Metrics;
use crate::nat::circuits::Circuits;
use crate::nat::identification::Identification;
use crate::nat::load::SharedLoad;
use crate::nat::punch::HolePunching;
use crate::nat::server::RelayServer;
use crate::nat::{origins, relays};
use crate::platform::{self, Browsers, Mdns, MemoryLimit, UserNames};
use crate::refusals::Refusals;

/// Time for a circuit to be established: two round trips over two links, and one in the queue.
const CIRCUIT_TIMEOUT: Duration = Duration::from_secs(15);
/// Time for a direct connection to be established.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Time for a peer to answer a ping, which goes out every 15 s.
pub(super) const PING_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of addresses of one peer that are dialled at the same time.
const DIAL_CONCURRENCY: NonZeroU8 = NonZeroU8::new(4).unwrap();

/// How the agent of a node in a browser ends.
pub(crate) const BROWSER_AGENT_SUFFIX: &str = " (browser)";
/// How the agent of a relay ends that keeps mail (P33.4).
pub(crate) const MAIL_AGENT_SUFFIX: &str = " (mail)";

/// The protocols on each connection. Those that can refuse connections come first.
#[derive(NetworkBehaviour)]
pub(crate) struct Behaviour {
    connections: connection_limits::Behaviour,
    pub(crate) identities: Ed25519Only,
    memory: Toggle<MemoryLimit>,
    pub(crate) gossip: Router,
    pub(crate) exchange: Exchange,
    pub(crate) identify: Identification,
    ping: ping::Behaviour,
    mdns: Toggle<Mdns>,
    /// The same over IPv6, because one behaviour supports only one family.
    mdns6: Toggle<Mdns>,
    /// Passes connections on for others.
    pub(crate) relay: RelayServer,
    /// Reaches others, and is reached, through relays.
    relayed: relay::client::Behaviour,
    pub(crate) origins: origins::NoteBehaviour,
    pub(crate) punch: HolePunching,
    pub(crate) areas: Areas,
    pub(crate) peer_exchange: PeerExchange,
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
    load: &SharedLoad,
    activity: &Activity,
    registry: Option<&mut Registry>,
    names: UserNames,
) -> Result<(Swarm<Behaviour>, Browsers, Circuits), String> {
    let local = keypair.public().to_peer_id();
    let mut registry = registry;
    let limits = &config.limits;
    let suffix = match (platform::WEB_ONLY, config.is_relay) {
        (true, _) => BROWSER_AGENT_SUFFIX,
        (false, true) => MAIL_AGENT_SUFFIX,
        (false, false) => "",
    };
    let agent = format!("hailmesh/{}{suffix}", env!("CARGO_PKG_VERSION"));
    let identify = identify::Config::new(protocol_version(config), keypair.public())
        .with_agent_version(agent)
        .with_hide_listen_addrs(!config.tell_listeners)
        .with_push_listen_addr_updates(true);
    let (circuits, relayed) = relay::client::new(local);
    let mut relay = relays::behaviour(local, load);
    if let Some(FleetRole::Node(cars)) = &config.fleet {
        relay.port = Some((Port::new(cars.clone()), metrics.saturation.clone()));
    }
    let behaviour = Behaviour {
        connections: connection_limits::Behaviour::new(limits.connection_limits()),
        identities: Ed25519Only,
        memory: limits.memory_bytes.and_then(platform::memory_limit).into(),
        gossip: Router::new(config, metrics, registry.as_deref_mut())?,
        exchange: exchange::behaviour(limits, metrics),
        identify: Identification::new(identify),
        ping: ping::Behaviour::new(ping::Config::new().with_timeout(PING_TIMEOUT)),
        mdns: platform::mdns(config, local, false).into(),
        mdns6: platform::mdns(config, local, true).into(),
        relay,
        relayed,
        origins: origins::behaviour(),
        peer_exchange: peer_exchange::behaviour(),
        punch: HolePunching::new(local),
        areas: Areas::new(local, metrics.areas_refused.clone(), metrics.saturation.clone()),
    };
    let swarm_config = swarm::Config::with_executor(|task| drop(hailmesh_rt::spawn(task)))
        .with_idle_connection_timeout(limits.idle)
        .with_dial_concurrency_factor(DIAL_CONCURRENCY)
        // An exchange takes one round trip instead of two: the request travels with the
        // negotiation of its protocol.
        .with_substream_upgrade_protocol_override(Version::V1Lazy);
    let circuits = Circuits::new(circuits);
    let (transport, browsers) =
        transport(keypair, activity, &metrics.refusals, registry, circuits.clone(), names)?;
    Ok((Swarm::new(activity.observe(transport), behaviour, local, swarm_config), browsers, circuits))
}

type Connections = Boxed<(PeerId, StreamMuxerBox)>;

/// Circuits over relays, and the transports of the platform.
fn transport(
    keypair: &Keypair,
    activity: &Activity,
    refusals: &Refusals,
    registry: Option<&mut Registry>,
    circuits: Circuits,
    names: UserNames,
) -> Result<(Connections, Browsers), String> {
    let noise = noise::Config::new(keypair).map_err(|error| error.to_string())?;
    let noise = ObservedNoise { noise, activity: activity.clone(), refusals: refusals.clone() };
    let (direct, browsers) = platform::transport(keypair, &noise, registry, names, circuits.clone());
    let circuits = circuits
        .upgrade(Version::V1Lazy)
        .authenticate(noise)
        .multiplex(yamux::Config::default())
        .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));
    let circuits = TransportTimeout::new(circuits, CIRCUIT_TIMEOUT);
    let direct = TransportTimeout::new(direct, CONNECT_TIMEOUT);
    let all = OrTransport::new(circuits, direct).map(|either, _| either.into_inner());
    Ok((all.boxed(), browsers))
}
