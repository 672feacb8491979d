//! The configuration and its bounds.

pub(crate) mod limits;

use std::fmt;
use std::time::Duration;

use hailmesh_types::{NetworkName, PeerKey};
use hailmesh_wire::limits::TOPICS_MAX;
use libp2p::Multiaddr;

use crate::address::peer_key;
use crate::address::{self, TransportKind};
use crate::config::limits::Limits;
use crate::fleet::FleetRole;
use crate::tap::Tap;

/// Where a node listens by default: on free ports of every address of the machine, IPv4 and
/// IPv6. If the machine lacks a family, it is left out.
pub const LISTEN: [&str; 4] =
    ["/ip4/0.0.0.0/udp/0/quic-v1", "/ip4/0.0.0.0/tcp/0", "/ip6/::/udp/0/quic-v1", "/ip6/::/tcp/0"];

/// The configuration of a node's network.
#[derive(Debug, Clone)]
pub struct Config {
    /// The network of the node; peers of other networks are recognised and disconnected.
    pub network: NetworkName,
    /// Where to listen: `/ip4|ip6/…/udp/…/quic-v1`, `/ip4|ip6/…/tcp/…`, and for tests and
    /// demonstrations inside one process `/memory/…`. Port 0 is any free port. If there are
    /// several addresses, `0.0.0.0` and `::` are ignored when the machine lacks their
    /// family.
    pub listen: Vec<Multiaddr>,
    /// Further addresses at which others reach this node, for example behind a forwarded
    /// port. They come first in offers. A relay names its WebSocket here, `/dns/NAME/tcp/443/tls/ws`.
    pub external: Vec<Multiaddr>,
    /// Whether offers and peers also get the addresses of `listen`, not only those of
    /// `external`.
    pub tell_listeners: bool,
    /// Whether this node is there to connect others: it does so at once where it has a public address.
    /// Other nodes do when they have seen that they can be dialled.
    pub is_relay: bool,
    /// What the node is to a fleet, if it belongs to one.
    pub fleet: Option<FleetRole>,
    /// Addresses of peers to dial first; `/p2p/<peer>` at the end says which peer must
    /// answer.
    pub bootstrap: Vec<Multiaddr>,
    /// Peers of earlier runs, the best first.
    pub remembered: Vec<(PeerKey, Multiaddr)>,
    /// The record of the last [`crate::Event::Relays`] of an earlier run. It counts only with the same `bootstrap`.
    pub stored_relays: Vec<u8>,
    /// Whether to find peers on the local network, and be found by them.
    pub mdns: bool,
    /// Gossip.
    pub gossip: GossipConfig,
    /// The search for peers.
    pub discovery: DiscoveryConfig,
    /// Limits of what other peers can use.
    pub limits: Limits,
    /// How often the service looks for redials, relays and stored messages to see to.
    pub tick: Duration,
    /// A callback for gossip and frames, for measurements.
    pub tap: Option<Tap>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            network: NetworkName::default(),
            listen: LISTEN.iter().map(|addr| addr.parse().expect("a valid address")).collect(),
            external: Vec::new(),
            tell_listeners: true,
            is_relay: false,
            fleet: None,
            bootstrap: Vec::new(),
            remembered: Vec::new(),
            stored_relays: Vec::new(),
            mdns: true,
            gossip: GossipConfig::default(),
            discovery: DiscoveryConfig::default(),
            limits: Limits::default(),
            tick: Duration::from_millis(250),
            tap: None,
        }
    }
}

impl Config {
    /// Whether the node is a fleet's car, for which the fleet's node gossips.
    pub(crate) const fn is_car(&self) -> bool {
        matches!(self.fleet, Some(FleetRole::CarAtPort | FleetRole::CarAtRelays))
    }

    pub(crate) const fn is_car_at_port(&self) -> bool {
        matches!(self.fleet, Some(FleetRole::CarAtPort))
    }

    /// Whether the node uses the partners of its relays (P15.19).
    pub(crate) const fn follows_partners(&self) -> bool {
        !self.is_relay || self.fleet.is_some()
    }

    /// The same for a device on battery: it wakes up less often, and hears what it has missed some
    /// seconds later.
    #[must_use]
    pub fn saving(mut self) -> Self {
        self.tick = Duration::from_secs(1);
        self.gossip.heartbeat = Duration::from_secs(5);
        self
    }
}

/// The search for peers.
#[derive(Debug, Clone, PartialEq)]
pub struct DiscoveryConfig {
    /// While fewer peers than this are connected, remembered ones are dialled.
    pub peers_wanted: usize,
    /// Pause before a failed address is dialled again; doubled at each failure.
    pub redial_min: Duration,
    /// Longest such pause.
    pub redial_max: Duration,
    /// Maximum number of dials of the search at the same time; exchanges need the rest of
    /// `limits.pending_outbound`.
    pub dials: usize,
}

impl Default for DiscoveryConfig {
    fn default() -> Self {
        Self {
            peers_wanted: 4,
            redial_min: Duration::from_secs(1),
            redial_max: Duration::from_mins(1),
            dials: 8,
        }
    }
}

/// Gossip (P13.5). The defaults are the protocol's.
#[derive(Debug, Clone, PartialEq)]
pub struct GossipConfig {
    /// Number of peers per topic that exchange full messages with this node (D).
    pub mesh: usize,
    /// With fewer peers than this the node adds some.
    pub mesh_low: usize,
    /// With more peers than this the node removes some.
    pub mesh_high: usize,
    /// This node has dialled at least this many of them, against eclipse attacks.
    pub mesh_outbound_min: usize,
    /// Time between two rounds of mesh upkeep.
    pub heartbeat: Duration,
    /// Time before the first round.
    pub heartbeat_delay: Duration,
    /// Least number of other peers that get message ids in each round.
    pub lazy: usize,
    /// Share of the other peers that get message ids, 0 to 1.
    pub lazy_factor: f64,
    /// Number of rounds for which a message is stored, for its verdict and for requests of
    /// peers.
    pub history: usize,
    /// Number of rounds in which its id is announced.
    pub history_told: usize,
    /// Whether own messages go to every subscribed peer.
    pub flood_publish: bool,
    /// Maximum number of messages that wait for one peer.
    pub queue: usize,
    /// An own message is dropped after waiting this long for a peer.
    pub publish_expiry: Duration,
    /// A forwarded message is dropped after waiting this long for a peer.
    pub forward_expiry: Duration,
    /// How long a message id counts as seen; at least 180 s (P13.5).
    pub duplicate_cache: Duration,
    /// Maximum number of messages accepted from one packet of a peer.
    pub messages_per_packet: usize,
    /// Maximum number of ids announced or requested in one packet.
    pub ids_per_packet: usize,
    /// Scores of peers.
    pub score: ScoreConfig,
}

impl Default for GossipConfig {
    fn default() -> Self {
        Self {
            mesh: 6,
            mesh_low: 4,
            mesh_high: 10,
            mesh_outbound_min: 3,
            heartbeat: Duration::from_millis(700),
            heartbeat_delay: Duration::from_millis(500),
            lazy: 3,
            lazy_factor: 0.1,
            history: 6,
            history_told: 2,
            flood_publish: true,
            queue: 1_000,
            publish_expiry: Duration::from_secs(5),
            forward_expiry: Duration::from_secs(3),
            duplicate_cache: Duration::from_mins(3),
            messages_per_packet: 500,
            ids_per_packet: 600,
            score: ScoreConfig::default(),
        }
    }
}

/// How peers are scored (P13.11). A filter, not a proof.
#[derive(Debug, Clone, PartialEq)]
pub struct ScoreConfig {
    /// Points per second in a mesh.
    pub time_in_mesh: f64,
    /// Maximum score from time in a mesh, per topic.
    pub time_in_mesh_cap: f64,
    /// Points for being the first to deliver a message.
    pub first_delivery: f64,
    /// Share of these points that remains after a second, 0 to 1.
    pub first_delivery_decay: f64,
    /// Maximum score from first deliveries, per topic.
    pub first_delivery_cap: f64,
    /// Points, at most 0, times the square of the number of rejected messages.
    pub invalid: f64,
    /// Share of that number that remains after a second, 0 to 1.
    pub invalid_decay: f64,
    /// Points, at most 0, times the square of the number of breaches of the gossip protocol
    /// beyond `misbehaviour_above`.
    pub misbehaviour: f64,
    /// Number of breaches without a penalty.
    pub misbehaviour_above: f64,
    /// Points for a bootstrap peer.
    pub bootstrap: f64,
    /// Below this score the node exchanges no gossip with a peer; at most 0.
    pub gossip_threshold: f64,
    /// Below this score the node sends a peer none of its own messages; at most
    /// `gossip_threshold`.
    pub publish_threshold: f64,
    /// Below this score the node ignores a peer; at most `publish_threshold`.
    pub graylist_threshold: f64,
    /// If the median score of a mesh is below this, the node adds better peers; at least 0.
    pub graft_threshold: f64,
}

impl Default for ScoreConfig {
    fn default() -> Self {
        Self {
            time_in_mesh: 0.01,
            time_in_mesh_cap: 10.0,
            first_delivery: 1.0,
            first_delivery_decay: 0.99,
            first_delivery_cap: 20.0,
            invalid: -100.0,
            invalid_decay: 0.997,
            misbehaviour: -10.0,
            misbehaviour_above: 6.0,
            bootstrap: 20.0,
            gossip_threshold: -200.0,
            publish_threshold: -500.0,
            graylist_threshold: -1_000.0,
            graft_threshold: 2.0,
        }
    }
}

/// A value that is not allowed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{key} = {value}: expected {allowed}")]
pub struct ConfigError {
    /// The field, as `gossip.mesh`.
    pub key: &'static str,
    /// Its value.
    pub value: String,
    /// The allowed values.
    pub allowed: &'static str,
}

impl Config {
    /// Checks every value. libp2p checks only few of them: its builder accepts mesh sizes
    /// in the wrong order, for example.
    ///
    /// # Errors
    /// The first value that is not allowed, with its key and the allowed values.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.validate_addresses()?;
        self.gossip.validate()?;
        self.gossip.score.validate()?;
        self.discovery.validate(&self.limits)?;
        within("tick", self.tick, 10, 10_000, "10 ms to 10 s")?;
        self.limits.validate()
    }

    fn validate_addresses(&self) -> Result<(), ConfigError> {
        const EXPECTED_LISTEN_ADDR: &str =
            "/ip4|ip6/<address>/udp/<port>/quic-v1, /ip4|ip6/<address>/tcp/<port> or /memory/<port>";
        const EXPECTED_DIAL_ADDR: &str =
            "/ip4|ip6|dns/<host>/udp/<port>/quic-v1 or /…/tcp/<port>, then at most /p2p/<Ed25519 peer>";
        for addr in &self.listen {
            let local = address::ip(addr).is_some() || address::carrier(addr) == Some(TransportKind::Memory);
            let bare = address::split_peer(addr).1.is_none();
            check("listen", addr, EXPECTED_LISTEN_ADDR, local && bare && address::carrier(addr).is_some())?;
        }
        let dialable = |addr: &Multiaddr, may_be_web: bool| {
            let (bare, peer) = address::split_peer(addr);
            let is_known = address::dialable(&bare, true) || may_be_web && address::web::is_socket(&bare);
            is_known && peer.is_none_or(|peer| peer_key(&peer).is_some())
        };
        for addr in &self.external {
            check("external", addr, EXPECTED_DIAL_ADDR, dialable(addr, self.is_relay))?;
        }
        for addr in &self.bootstrap {
            check("bootstrap", addr, EXPECTED_DIAL_ADDR, dialable(addr, crate::platform::WEB_ONLY))?;
        }
        Ok(())
    }
}

impl GossipConfig {
    /// That of a relay: nodes behind routers hear of each other only through it, so it passes every
    /// message on to all who listen. With [`Config::is_relay`] it does so whatever the size of its mesh.
    #[must_use]
    pub fn of_a_relay() -> Self {
        Self { mesh: 256, mesh_low: 128, mesh_high: 512, ..Self::default() }
    }

    fn validate(&self) -> Result<(), ConfigError> {
        const EXPECTED_MESH: &str =
            "mesh_outbound_min <= mesh_low <= mesh <= mesh_high <= 1024 and mesh_outbound_min <= mesh / 2";
        let ordered = self.mesh_outbound_min <= self.mesh_low
            && self.mesh_low <= self.mesh
            && self.mesh <= self.mesh_high
            && self.mesh_high <= 1_024
            && self.mesh > 0;
        let mesh = format!("{}/{}/{}/{}", self.mesh_outbound_min, self.mesh_low, self.mesh, self.mesh_high);
        check("gossip.mesh", mesh, EXPECTED_MESH, ordered && 2 * self.mesh_outbound_min <= self.mesh)?;
        within("gossip.heartbeat", self.heartbeat, 100, 60_000, "100 ms to 60 s")?;
        within("gossip.heartbeat_delay", self.heartbeat_delay, 0, 60_000, "0 to 60 s")?;
        check("gossip.lazy", self.lazy, "0 to 64", self.lazy <= 64)?;
        check("gossip.lazy_factor", self.lazy_factor, "0 to 1", (0.0..=1.0).contains(&self.lazy_factor))?;
        let history = self.history > 0 && self.history <= 100;
        check("gossip.history", self.history, "1 to 100 rounds", history)?;
        let told = self.history_told <= self.history;
        check("gossip.history_told", self.history_told, "at most gossip.history", told)?;
        check("gossip.queue", self.queue, "16 to 100000", (16..=100_000).contains(&self.queue))?;
        within("gossip.publish_expiry", self.publish_expiry, 1, 60_000, "1 ms to 60 s")?;
        within("gossip.forward_expiry", self.forward_expiry, 1, 60_000, "1 ms to 60 s")?;
        within("gossip.duplicate_cache", self.duplicate_cache, 180_000, 3_600_000, "180 s to 1 h (P13.5)")?;
        let messages = self.messages_per_packet;
        check("gossip.messages_per_packet", messages, "1 to 5000", (1..=5_000).contains(&messages))?;
        // The receiver closes the stream at 16,384 bytes of control messages, and an id
        // takes about 18.
        let ids = self.ids_per_packet;
        check("gossip.ids_per_packet", ids, "1 to 800", (1..=800).contains(&ids))
    }
}

impl ScoreConfig {
    fn validate(&self) -> Result<(), ConfigError> {
        const EXPECTED_REWARD: &str = "a number from 0 to 1000000";
        const EXPECTED_CAP: &str = "a number above 0, at most 1000000";
        const EXPECTED_PENALTY: &str = "a number from -1000000 to 0";
        const EXPECTED_DECAY: &str = "above 0 and below 1";
        let reward = |value: f64| (0.0..=1e6).contains(&value);
        let cap = |value: f64| value > 0.0 && value <= 1e6;
        let penalty = |value: f64| (-1e6..=0.0).contains(&value);
        let decay = |value: f64| value > 0.0 && value < 1.0;
        check("gossip.score.time_in_mesh", self.time_in_mesh, EXPECTED_REWARD, reward(self.time_in_mesh))?;
        check(
            "gossip.score.time_in_mesh_cap",
            self.time_in_mesh_cap,
            EXPECTED_CAP,
            cap(self.time_in_mesh_cap),
        )?;
        check(
            "gossip.score.first_delivery",
            self.first_delivery,
            EXPECTED_REWARD,
            reward(self.first_delivery),
        )?;
        let fades = decay(self.first_delivery_decay);
        check("gossip.score.first_delivery_decay", self.first_delivery_decay, EXPECTED_DECAY, fades)?;
        check(
            "gossip.score.first_delivery_cap",
            self.first_delivery_cap,
            EXPECTED_CAP,
            cap(self.first_delivery_cap),
        )?;
        check("gossip.score.invalid", self.invalid, EXPECTED_PENALTY, penalty(self.invalid))?;
        check("gossip.score.invalid_decay", self.invalid_decay, EXPECTED_DECAY, decay(self.invalid_decay))?;
        check("gossip.score.misbehaviour", self.misbehaviour, EXPECTED_PENALTY, penalty(self.misbehaviour))?;
        let above = self.misbehaviour_above;
        check("gossip.score.misbehaviour_above", above, EXPECTED_REWARD, reward(above))?;
        check("gossip.score.bootstrap", self.bootstrap, EXPECTED_REWARD, reward(self.bootstrap))?;
        check(
            "gossip.score.graft_threshold",
            self.graft_threshold,
            EXPECTED_REWARD,
            reward(self.graft_threshold),
        )?;
        let (gossip, publish, graylist) =
            (self.gossip_threshold, self.publish_threshold, self.graylist_threshold);
        check("gossip.score.gossip_threshold", gossip, EXPECTED_PENALTY, penalty(gossip))?;
        let ordered = penalty(publish) && publish <= gossip;
        check("gossip.score.publish_threshold", publish, "at most gossip_threshold", ordered)?;
        let ordered = penalty(graylist) && graylist <= publish;
        check("gossip.score.graylist_threshold", graylist, "at most publish_threshold", ordered)
    }
}

impl DiscoveryConfig {
    fn validate(&self, limits: &Limits) -> Result<(), ConfigError> {
        let wanted = self.peers_wanted;
        let room = wanted <= limits.connections as usize;
        check("discovery.peers_wanted", wanted, "at most limits.connections", room)?;
        within("discovery.redial_min", self.redial_min, 10, 3_600_000, "10 ms to 1 h")?;
        let ordered = self.redial_min <= self.redial_max && self.redial_max <= Duration::from_hours(1);
        check("discovery.redial_max", Millis(self.redial_max), "discovery.redial_min to 1 h", ordered)?;
        let dials = self.dials > 0 && self.dials <= limits.pending_outbound as usize;
        check("discovery.dials", self.dials, "1 to limits.pending_outbound", dials)
    }
}

impl Limits {
    fn validate(&self) -> Result<(), ConfigError> {
        let count = |value: usize, max: usize| (1..=max).contains(&value);
        const EXPECTED_CONNECTIONS: &str = "1 to 65536";
        for (key, value) in [
            ("limits.connections", self.connections),
            ("limits.pending_inbound", self.pending_inbound),
            ("limits.pending_outbound", self.pending_outbound),
            ("limits.per_peer", self.per_peer),
        ] {
            check(key, value, EXPECTED_CONNECTIONS, count(value as usize, 65_536))?;
        }
        let inbound = self.connections_inbound;
        let room = inbound <= self.connections;
        check("limits.connections_inbound", inbound, "at most limits.connections", room)?;
        if let Some(bytes) = self.memory_bytes {
            check("limits.memory_bytes", bytes, "at least 67108864, or none", bytes >= 64 << 20)?;
        }
        within("limits.idle", self.idle, 10_000, 86_400_000, "10 s to 24 h")?;
        for (key, value) in [
            ("limits.streams", self.streams),
            ("limits.exchanges_per_peer", self.exchanges_per_peer),
            ("limits.exchanges_waiting", self.exchanges_waiting),
            ("limits.exchanges", self.exchanges),
            ("limits.remembered", self.remembered),
            ("limits.remembered_per_prefix", self.remembered_per_prefix),
            ("limits.unsent_per_topic", self.unsent_per_topic),
            ("limits.relayed_peers", self.relayed_peers),
            ("limits.circuits", self.circuits),
            ("limits.commands", self.commands),
            ("limits.events", self.events),
        ] {
            check(key, value, "1 to 65536", count(value, 65_536))?;
        }
        let streams = self.exchanges_per_peer <= self.streams;
        check("limits.exchanges_per_peer", self.exchanges_per_peer, "at most limits.streams", streams)?;
        within("limits.exchange", self.exchange, 100, 120_000, "100 ms to 2 min")?;
        within("limits.frame_read", self.frame_read, 100, 60_000, "100 ms to 1 min")?;
        within("limits.unsent", self.unsent, 0, 3_600_000, "0 to 1 h")
    }
}

/// Maximum number of topics that this node and each of its peers may be subscribed to (P13.2).
pub(crate) const SUBSCRIPTIONS_MAX: usize = TOPICS_MAX;

struct Millis(Duration);

impl fmt::Display for Millis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ms", self.0.as_millis())
    }
}

fn within(
    key: &'static str,
    value: Duration,
    min_ms: u64,
    max_ms: u64,
    allowed: &'static str,
) -> Result<(), ConfigError> {
    let possible = value >= Duration::from_millis(min_ms) && value <= Duration::from_millis(max_ms);
    check(key, Millis(value), allowed, possible)
}

fn check(
    key: &'static str,
    value: impl fmt::Display,
    allowed: &'static str,
    possible: bool,
) -> Result<(), ConfigError> {
    if possible { Ok(()) } else { Err(ConfigError { key, value: value.to_string(), allowed }) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_is_valid() {
        assert_eq!(Config::default().validate(), Ok(()));
    }

    #[test]
    fn mesh_sizes_out_of_order_are_named() {
        let mut config = Config::default();
        config.gossip.mesh_low = 7;
        let error = config.validate().unwrap_err();
        assert_eq!((error.key, error.value.as_str()), ("gossip.mesh", "3/7/6/10"));
        config.gossip.mesh_low = 4;
        config.gossip.mesh = 5;
        assert_eq!(config.validate().unwrap_err().key, "gossip.mesh");
    }

    #[test]
    fn addresses_are_checked() {
        let with = |listen: &str, bootstrap: &str| Config {
            listen: vec![listen.parse().unwrap()],
            bootstrap: vec![bootstrap.parse().unwrap()],
            ..Config::default()
        };
        let good = "/dns4/boot.example/tcp/4001";
        assert_eq!(with("/ip4/0.0.0.0/tcp/0", good).validate(), Ok(()));
        assert_eq!(with("/ip4/0.0.0.0/udp/0", good).validate().unwrap_err().key, "listen");
        assert_eq!(with("/dns/me.example/tcp/1", good).validate().unwrap_err().key, "listen");
        let error = with("/ip4/0.0.0.0/tcp/0", "/ip4/0.0.0.0/tcp/1").validate().unwrap_err();
        assert_eq!((error.key, error.value.as_str()), ("bootstrap", "/ip4/0.0.0.0/tcp/1"));
    }

    #[test]
    fn numbers_are_checked() {
        let mut config = Config::default();
        config.gossip.score.invalid = f64::NAN;
        assert_eq!(config.validate().unwrap_err().key, "gossip.score.invalid");
        let mut config = Config::default();
        config.limits.frame_read = Duration::ZERO;
        let error = config.validate().unwrap_err();
        assert_eq!(error.to_string(), "limits.frame_read = 0 ms: expected 100 ms to 1 min");
    }
}
