//! The status of a node, with its problems.

pub(crate) mod clock_skew;
pub(crate) mod diagnostics;
pub(crate) mod metrics;

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_market::{Role, Snapshot};
use hailmesh_net::{Handle, Multiaddr, PeerId, PeerInfo};
use hailmesh_types::{NetworkName, PublicKey, Timestamp};

use crate::status::diagnostics::Finding;

/// A problem of this node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    /// When the node noticed the problem.
    pub at: Timestamp,
    /// The description of the problem.
    pub what: String,
    /// What the user can do about the problem.
    pub hint: String,
}

/// The status of a node.
#[derive(Debug, Clone, PartialEq)]
pub struct NodeStatus {
    /// Version of the program.
    pub version: &'static str,
    /// The node's role: driver or rider; none for a relay.
    pub role: Option<Role>,
    /// The name of the node's network.
    pub network: NetworkName,
    /// The node's transport identity as libp2p writes it.
    pub peer_id: PeerId,
    /// The key that signs now, if any.
    pub key: Option<PublicKey>,
    /// The addresses that the node listens on, one for each interface.
    pub listen: Vec<Multiaddr>,
    /// The addresses that the node gives to others, at most three.
    pub addresses: Vec<Multiaddr>,
    /// From where the node's advertised addresses can be reached, as far as the addresses tell: `nowhere`,
    /// `this machine`, `this network`, `public address`.
    pub reachability: String,
    /// Why connections with others behind routers stay on relays, if they do.
    pub hindrance: Option<&'static str>,
    /// The number of connected peers.
    pub peers: usize,
    /// Number of connected peers that exchange gossip directly with this node.
    pub mesh_peers: usize,
    /// How long the node has had at least one peer without a break.
    pub connected_ms: Option<u64>,
    /// Milliseconds since the start of the process.
    pub uptime_ms: u64,
    /// The state of the marketplace.
    pub snapshot: Snapshot,
    /// The kind of store: `memory`, `sqlite`, `postgres`, `browser`.
    pub store: &'static str,
    /// Whether the store works; if not, the node signs nothing.
    pub store_healthy: bool,
    /// What other nodes can link through the transport identity.
    pub transport_note: Option<String>,
    /// The last problem.
    pub last_error: Option<Problem>,
    /// The problems, the most important first.
    pub findings: Vec<Finding>,
}

impl NodeStatus {
    /// The findings as text.
    #[must_use]
    pub fn hints(&self) -> Vec<String> {
        self.findings.iter().map(ToString::to_string).collect()
    }

    /// The problem to solve first: until then the node cannot find others, or be found by
    /// them.
    #[must_use]
    pub fn obstacle(&self) -> Option<&Finding> {
        self.findings.iter().find(|found| found.blocks)
    }
}

/// The note for riders about their transport identity (P3.1).
pub(crate) const TRANSPORT_NOTE: &str = "other nodes can link your rides until you restart this node";

/// How others reach this node. The first four say what its addresses allow, the narrowest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reachability {
    Nowhere,
    ThisMachine,
    ThisNetwork,
    PublicAddress,
    /// The node is reached through relays; holds their number.
    Relayed(usize),
    /// A peer has dialled the node directly.
    Direct,
}

impl std::fmt::Display for Reachability {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Nowhere => "nowhere",
            Self::ThisMachine => "this machine",
            Self::ThisNetwork => "this network",
            Self::PublicAddress => "public address",
            Self::Relayed(1) => "through 1 relay",
            Self::Relayed(relays) => return write!(f, "through {relays} relays"),
            Self::Direct => "directly",
        })
    }
}

/// How others reach a node with these addresses.
pub(crate) fn reachability(net: &Handle, addresses: &[Multiaddr]) -> Reachability {
    match net.relayed().len() {
        _ if net.is_dialled() => Reachability::Direct,
        0 => addresses.iter().map(range).max().unwrap_or(Reachability::Nowhere),
        relays => Reachability::Relayed(relays),
    }
}

/// Why this node's connections with others behind routers stay on relays, if they do.
pub(crate) fn hindrance(net: &Handle, peers: &[PeerInfo]) -> Option<&'static str> {
    let mut far = peers.iter().flat_map(|peer| &peer.addrs).filter(|addr| is_far(addr)).peekable();
    if net.is_dialled() || far.peek().is_none() {
        None
    } else if far.all(|addr| addr.to_string().contains("/tcp/")) {
        Some("this network lets no UDP through")
    } else {
        net.is_port_new_for_each().then_some("its router takes another port for every peer")
    }
}

/// Whether an address is on the internet.
#[must_use]
pub fn is_far(address: &Multiaddr) -> bool {
    range(address) == Reachability::PublicAddress
}

/// From where an address can be reached, as far as it tells: the node does not know whether a router lets
/// connections in.
fn range(address: &Multiaddr) -> Reachability {
    use std::net::IpAddr;
    let text = address.to_string();
    let ip = text.split('/').nth(2).and_then(|host| host.parse::<IpAddr>().ok());
    match ip.map(|ip| ip.to_canonical()) {
        None if text.starts_with("/memory/") => Reachability::ThisMachine,
        Some(ip) if ip.is_loopback() => Reachability::ThisMachine,
        Some(IpAddr::V4(v4)) if v4.is_private() || v4.is_link_local() || is_shared(v4) => {
            Reachability::ThisNetwork
        }
        Some(IpAddr::V6(v6)) if v6.is_unique_local() || v6.is_unicast_link_local() => {
            Reachability::ThisNetwork
        }
        _ => Reachability::PublicAddress,
    }
}

/// Whether the address is in the range that providers share between customers (RFC 6598).
const fn is_shared(ip: std::net::Ipv4Addr) -> bool {
    let [a, b, ..] = ip.octets();
    a == 100 && b >= 64 && b < 128
}

/// Observations of the network since the start that explain problems.
#[derive(Debug, Clone, Default)]
pub(crate) struct Observations {
    /// Configured bootstrap addresses that do not answer now, with the reason.
    pub(crate) bootstrap_failed: BTreeMap<String, String>,
    /// Networks of other peers.
    pub(crate) other_networks: BTreeSet<String>,
    /// The protocol version of the last peer of this network that speaks another one, and when it came.
    pub(crate) other_version: Option<(u8, Timestamp)>,
    /// When this process last ran out of file descriptors.
    pub(crate) files: Option<Timestamp>,
}

/// Names of other networks that are remembered.
const OTHER_NETWORKS_MAX: usize = 16;
/// The protocol version of this node, as peers announce it (P25.1).
const VERSION: u8 = 1;

impl Observations {
    /// A peer announces another protocol than `/hailmesh/1/<own>`. Version and network tell the user
    /// something, but a stranger may send any text.
    pub(crate) fn stranger(&mut self, protocol: &str, own: &NetworkName, now: Timestamp) {
        let parts = protocol.strip_prefix("/hailmesh/").and_then(|rest| rest.split_once('/'));
        let parsed = parts.and_then(|(version, name)| version.parse::<u8>().ok().zip(name.parse().ok()));
        match parsed {
            Some((version, name)) if version != VERSION && *own == name => {
                self.other_version = Some((version, now));
            }
            Some((_, name)) if *own != name => self.other_network(NetworkName::to_string(&name)),
            _ => self.other_network(diagnostics::NOT_HAILMESH.to_owned()),
        }
    }

    pub(crate) fn other_network(&mut self, theirs: String) {
        if self.other_networks.len() < OTHER_NETWORKS_MAX {
            self.other_networks.insert(theirs);
        }
    }
}
