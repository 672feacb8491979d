//! The search for peers: bootstrap addresses, peers of earlier runs, the local network
//! (P15.1).
//!
//! This module opens no sockets. The service asks it which addresses to dial, and reports
//! the results.

pub(crate) mod areas;
pub(crate) mod partners;
pub(crate) mod peer_exchange;
pub(crate) mod relay_choice;

use std::collections::{BTreeMap, HashMap};

use hailmesh_rt::time::{Duration, Instant};
use hailmesh_types::PeerKey;
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::swarm::{ConnectionId, DialError};
use libp2p::{Multiaddr, PeerId};

use crate::address::{self, Scope};
use crate::address::{peer_id, peer_key};
use crate::config::{Config, DiscoveryConfig};
use crate::platform::WEB_ONLY;
use relay_choice::RelayChoice;

/// Maximum number of addresses of one stored peer.
const ADDRS_PER_PEER: usize = 3;
/// A peer is removed after this many failures in a row.
const FAILURES_MAX: u32 = 8;
/// Longest pause while no peer is connected.
const ISOLATED_BACKOFF_MAX: Duration = Duration::from_secs(4);
/// For how long a peer of another network is not dialled.
const OTHER_NETWORK_BACKOFF: Duration = Duration::from_mins(10);
/// Maximum number of stored peers of other networks.
const OTHER_NETWORK_PEERS_MAX: usize = 1_000;
/// With more connected peers than this, peers of the local network are not dialled at once.
const LOCAL_PEERS_MAX: usize = 24;
/// How long a node with enough peers leaves a bootstrap peer alone that is no relay, and may have had too many.
const MEMBER_REDIAL_DELAY: Duration = Duration::from_hours(1);
/// How often a node fetches the list of a bootstrap relay that it has left.
const RELAY_VISIT_INTERVAL: Duration = Duration::from_hours(6);

/// The pause after a failure. It doubles each time and has a random part, so that the nodes
/// that lost a bootstrap node do not all return at once.
#[derive(Debug, Clone)]
struct Backoff {
    failures: u32,
    failed: Instant,
    next: Instant,
}

impl Backoff {
    fn new(now: Instant) -> Self {
        Self { failures: 0, failed: now, next: now }
    }

    fn fail(&mut self, now: Instant, config: &DiscoveryConfig) {
        let pause = config.redial_min.saturating_mul(1 << self.failures.min(16)).min(config.redial_max);
        self.failures = self.failures.saturating_add(1);
        self.failed = now;
        self.next = now + pause.mul_f64(jitter());
    }

    /// Whether the pause is over. Without any connection it is most likely this node's own network that
    /// failed, and it may be back.
    fn is_over(&self, now: Instant, is_alone: bool) -> bool {
        self.next <= now
            || is_alone && self.failed + ISOLATED_BACKOFF_MAX <= now && self.failures < FAILURES_MAX * 4
    }
}

/// From 0.75 to 1.25.
pub(crate) fn jitter() -> f64 {
    // Without random numbers a fixed pause is good enough.
    let random = getrandom::u32().unwrap_or(u32::MAX / 2);
    0.75 + f64::from(random) / f64::from(u32::MAX) / 2.0
}

#[derive(Debug)]
struct Bootstrap {
    /// The address as configured, for reports.
    addr: Multiaddr,
    /// The peer that must answer, if the address names one.
    pinned: Option<PeerId>,
    /// The peer that answered last.
    peer: Option<PeerId>,
    backoff: Backoff,
    dialling: bool,
    /// Until when the address is dialled only if peers are lacking.
    spared_until: Instant,
    /// When the address is dialled again even if it leads to a relay that the node does not need.
    visit_at: Instant,
}

#[derive(Debug)]
struct KnownPeer {
    addrs: Vec<Multiaddr>,
    /// Whether a connection ever succeeded in this run.
    proven: bool,
    /// Whether the peer is dialled at once: it is on the local network, or came from a
    /// command.
    eager: bool,
    last_seen: Instant,
    backoff: Backoff,
    dialling: bool,
}

impl KnownPeer {
    /// Gossip does not cross relays, so only these are worth a dial of the search.
    fn direct(&self) -> impl Iterator<Item = &Multiaddr> {
        self.addrs.iter().filter(|addr| !address::is_relayed(addr))
    }
}

#[derive(Debug, Clone)]
enum Origin {
    Bootstrap(usize),
    Known(PeerId),
    /// A dial by a command.
    Asked(Multiaddr),
}

/// A failure that the node should know.
#[derive(Debug, PartialEq)]
pub(crate) struct DialFailure {
    pub(crate) addr: Multiaddr,
    pub(crate) peer: Option<PeerKey>,
    pub(crate) reason: String,
}

/// The addresses to dial, and when.
#[derive(Debug)]
pub(crate) struct Discovery {
    local: PeerId,
    config: DiscoveryConfig,
    memory: bool,
    remembered_max: usize,
    per_prefix_max: usize,
    bootstrap: Vec<Bootstrap>,
    pub(crate) choice: RelayChoice,
    known: BTreeMap<PeerId, KnownPeer>,
    strangers: BTreeMap<PeerId, Instant>,
    dials: HashMap<ConnectionId, Origin>,
}

impl Discovery {
    /// Starts with the bootstrap addresses and the stored peers of `config`, without this
    /// node's own.
    pub(crate) fn new(config: &Config, local: PeerId, memory: bool, now: Instant) -> Self {
        let mut discovery = Self {
            local,
            config: config.discovery.clone(),
            memory,
            remembered_max: config.limits.remembered,
            per_prefix_max: config.limits.remembered_per_prefix,
            bootstrap: Vec::new(),
            known: BTreeMap::new(),
            choice: RelayChoice::default(),
            strangers: BTreeMap::new(),
            dials: HashMap::new(),
        };
        for addr in &config.bootstrap {
            let (_, pinned) = address::split_peer(addr);
            let double = discovery.bootstrap.iter().any(|other| other.addr == *addr);
            if pinned != Some(local) && !double {
                let backoff = Backoff::new(now);
                let entry = Bootstrap {
                    addr: addr.clone(),
                    pinned,
                    peer: pinned,
                    backoff,
                    dialling: false,
                    spared_until: now,
                    visit_at: now,
                };
                discovery.bootstrap.push(entry);
            }
        }
        for (key, addr) in &config.remembered {
            discovery.learn(peer_id(key), std::slice::from_ref(addr), Scope::Loopback, now);
        }
        discovery
    }

    /// Stores addresses that `peer` announces or connects from, if they can be dialled and
    /// have at least the range of `seen_from`. So a remote peer cannot make this node dial
    /// its own loopback.
    pub(crate) fn learn(&mut self, peer: PeerId, addrs: &[Multiaddr], seen_from: Scope, now: Instant) {
        if peer == self.local || peer_key(&peer).is_none() || self.is_stranger(&peer, now) {
            return;
        }
        let mut fresh: Vec<Multiaddr> = Vec::new();
        for addr in addrs {
            let (bare, named) = address::split_peer(addr);
            let own = named.is_none_or(|named| named == peer);
            let is_usable =
                if WEB_ONLY { address::web::is_socket(&bare) } else { address::usable(&bare, self.memory) };
            if own && is_usable && address::scope(&bare) >= seen_from && !fresh.contains(&bare) {
                fresh.push(bare);
            }
        }
        if fresh.is_empty() {
            return;
        }
        if let Some(known) = self.known.get_mut(&peer) {
            // New addresses come after one that has worked.
            let worked = known.proven.then(|| known.addrs.first().cloned()).flatten();
            let old = std::mem::take(&mut known.addrs);
            for addr in worked.into_iter().chain(fresh).chain(old) {
                if known.addrs.len() < ADDRS_PER_PEER && !known.addrs.contains(&addr) {
                    known.addrs.push(addr);
                }
            }
            known.last_seen = now;
            return;
        }
        fresh.truncate(ADDRS_PER_PEER);
        if self.make_room(&fresh[0]) {
            let known = KnownPeer {
                addrs: fresh,
                proven: false,
                eager: false,
                last_seen: now,
                backoff: Backoff::new(now),
                dialling: false,
            };
            self.known.insert(peer, known);
        }
    }

    /// Makes room for a peer at `addr`, if necessary by removing one that fails: the one
    /// with the most failures, and among equals the one not seen for longest.
    fn make_room(&mut self, addr: &Multiaddr) -> bool {
        let prefix = address::prefix(addr);
        let same =
            |known: &KnownPeer| prefix.is_some() && known.addrs.iter().any(|a| address::prefix(a) == prefix);
        let crowded = self.known.values().filter(|known| same(known)).count() >= self.per_prefix_max;
        if !crowded && self.known.len() < self.remembered_max {
            return true;
        }
        let evictable = self.known.iter().filter(|(_, known)| known.backoff.failures > 0);
        let evictable = evictable.filter(|(_, known)| !crowded || same(known));
        let worst =
            evictable.max_by_key(|(_, known)| (known.backoff.failures, std::cmp::Reverse(known.last_seen)));
        match worst.map(|(peer, _)| *peer) {
            Some(peer) => self.known.remove(&peer).is_some(),
            None => false,
        }
    }

    /// Adds a peer that announced itself on the local network; it is dialled at once.
    pub(crate) fn discovered(&mut self, peer: PeerId, addr: &Multiaddr, now: Instant) {
        self.learn(peer, std::slice::from_ref(addr), Scope::Loopback, now);
        if let Some(known) = self.known.get_mut(&peer) {
            known.eager = known.backoff.failures == 0;
        }
    }

    /// Removes a peer of another network and does not dial it for a while. Bootstrap
    /// addresses stay, with the longest pause.
    pub(crate) fn mark_foreign(&mut self, peer: PeerId, now: Instant) {
        self.known.remove(&peer);
        for entry in self.bootstrap.iter_mut().filter(|entry| entry.peer == Some(peer)) {
            entry.backoff.failures = 16;
            entry.backoff.fail(now, &self.config);
        }
        if self.strangers.len() >= OTHER_NETWORK_PEERS_MAX {
            self.strangers.retain(|_, since| *since + OTHER_NETWORK_BACKOFF > now);
        }
        if self.strangers.len() < OTHER_NETWORK_PEERS_MAX {
            self.strangers.insert(peer, now);
        }
    }

    fn is_stranger(&self, peer: &PeerId, now: Instant) -> bool {
        self.strangers.get(peer).is_some_and(|since| *since + OTHER_NETWORK_BACKOFF > now)
    }

    /// The addresses to dial now, with `peers` connected peers.
    pub(crate) fn due(
        &mut self,
        now: Instant,
        peers: usize,
        is_alone: bool,
        connected: impl Fn(&PeerId) -> bool,
    ) -> Vec<DialOpts> {
        let is_served =
            |peer: &PeerId| connected(peer) || self.bootstrap.iter().any(|it| it.peer == Some(*peer));
        let mut dials = self.choice.due(now, is_alone, &self.config, is_served);
        for (index, entry) in self.bootstrap.iter_mut().enumerate() {
            let here = entry.peer.as_ref().is_some_and(&connected);
            let is_spared = now < entry.spared_until && peers >= self.config.peers_wanted;
            let is_left = now < entry.visit_at
                && !is_alone
                && entry.peer.is_some_and(|it| self.choice.is_needless(&it));
            let waits = is_spared || is_left || entry.dialling || !entry.backoff.is_over(now, is_alone);
            if here || waits || self.dials.len() >= self.config.dials {
                continue;
            }
            let opts = match entry.pinned {
                Some(peer) => DialOpts::peer_id(peer)
                    .condition(PeerCondition::Disconnected)
                    .addresses(vec![address::split_peer(&entry.addr).0])
                    .build(),
                None => DialOpts::unknown_peer_id().address(entry.addr.clone()).build(),
            };
            entry.dialling = true;
            self.dials.insert(opts.connection_id(), Origin::Bootstrap(index));
            dials.push(opts);
        }
        // There is only one dial at a time to each peer.
        let dialled: Vec<PeerId> =
            self.bootstrap.iter().filter(|entry| entry.dialling).filter_map(|entry| entry.peer).collect();
        // A bootstrap address without a peer id may lead to a remembered peer.
        let unidentified: Vec<&Multiaddr> = self
            .bootstrap
            .iter()
            .filter(|entry| entry.dialling && entry.peer.is_none())
            .map(|entry| &entry.addr)
            .collect();
        let mut ready: Vec<(u32, std::cmp::Reverse<Instant>, PeerId)> = self
            .known
            .iter()
            .filter(|(peer, _)| !self.choice.relays.contains_key(peer))
            .filter(|(peer, known)| {
                let wanted = peers < self.config.peers_wanted || known.eager && peers < LOCAL_PEERS_MAX;
                let idle = !known.dialling && known.backoff.is_over(now, is_alone) && !dialled.contains(peer);
                let is_dialled = known.addrs.iter().any(|addr| unidentified.contains(&addr));
                wanted && idle && !is_dialled && known.direct().next().is_some() && !connected(peer)
            })
            .map(|(peer, known)| (known.backoff.failures, std::cmp::Reverse(known.last_seen), *peer))
            .collect();
        ready.sort_unstable();
        for (_, _, peer) in ready {
            if self.dials.len() >= self.config.dials {
                break;
            }
            let Some(known) = self.known.get_mut(&peer) else { continue };
            known.dialling = true;
            let opts = DialOpts::peer_id(peer)
                .condition(PeerCondition::DisconnectedAndNotDialing)
                .addresses(known.direct().cloned().collect())
                .build();
            self.dials.insert(opts.connection_id(), Origin::Known(peer));
            dials.push(opts);
        }
        dials
    }

    /// The dial of a command.
    pub(crate) fn asked(&mut self, addr: Multiaddr) -> DialOpts {
        let opts = match address::split_peer(&addr) {
            (bare, Some(peer)) => {
                // A page names its relays again while the node still dials them.
                let condition = if WEB_ONLY {
                    PeerCondition::DisconnectedAndNotDialing
                } else {
                    PeerCondition::Disconnected
                };
                DialOpts::peer_id(peer).condition(condition).addresses(vec![bare]).build()
            }
            (bare, None) => DialOpts::unknown_peer_id().address(bare).build(),
        };
        self.dials.insert(opts.connection_id(), Origin::Asked(addr));
        opts
    }

    /// A connection was established; `dialled` is its address when this node dialled.
    pub(crate) fn established(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        dialled: Option<&Multiaddr>,
        now: Instant,
    ) {
        let origin = self.dials.remove(&connection);
        if let Some(Origin::Bootstrap(index)) = origin
            && let Some(entry) = self.bootstrap.get_mut(index)
        {
            entry.dialling = false;
            entry.peer = Some(peer);
            entry.visit_at = now + RELAY_VISIT_INTERVAL.mul_f64(jitter());
            entry.backoff = Backoff::new(now);
        }
        if let Some(Origin::Known(peer)) = origin
            && let Some(known) = self.known.get_mut(&peer)
        {
            known.dialling = false;
        }
        // A peer of another network keeps the long pause until it announces this network.
        if self.is_stranger(&peer, now) {
            self.mark_foreign(peer, now);
            return;
        }
        if let Some(addr) = dialled {
            let addr = address::split_peer(addr).0;
            self.learn(peer, std::slice::from_ref(&addr), Scope::Loopback, now);
            if let Some(known) = self.known.get_mut(&peer) {
                known.addrs.retain(|other| *other != addr);
                known.addrs.insert(0, addr);
                known.addrs.truncate(ADDRS_PER_PEER);
                known.proven = true;
                known.eager = false;
            }
        }
        if let Some(known) = self.known.get_mut(&peer) {
            known.backoff = Backoff::new(now);
            known.last_seen = now;
        }
    }

    /// Notes that a peer has proved to be in this network.
    pub(crate) fn confirmed(&mut self, peer: &PeerId) {
        self.strangers.remove(peer);
    }

    /// The last connection with `peer` has ended: it may be dialled after the shortest
    /// pause.
    pub(crate) fn disconnected(&mut self, peer: &PeerId, now: Instant) {
        let config = &self.config;
        let pause = |backoff: &mut Backoff| {
            if backoff.failures == 0 {
                backoff.fail(now, config);
                backoff.failures = 0;
            }
        };
        self.bootstrap
            .iter_mut()
            .filter(|e| e.peer.as_ref() == Some(peer))
            .for_each(|e| pause(&mut e.backoff));
        if let Some(known) = self.known.get_mut(peer) {
            pause(&mut known.backoff);
            known.last_seen = now;
        }
    }

    /// A driver or rider has disconnected. A whole town may have joined through it, and must not return at once.
    pub(crate) fn spare(&mut self, peer: &PeerId, now: Instant) {
        for entry in self.bootstrap.iter_mut().filter(|entry| entry.peer.as_ref() == Some(peer)) {
            entry.spared_until = now + MEMBER_REDIAL_DELAY.mul_f64(jitter());
        }
    }

    /// Notes a failed dial. Returns the failure if the node should know it.
    pub(crate) fn failed(
        &mut self,
        connection: ConnectionId,
        error: &DialError,
        now: Instant,
    ) -> Option<DialFailure> {
        match self.dials.remove(&connection)? {
            Origin::Bootstrap(index) => {
                let entry = self.bootstrap.get_mut(index)?;
                entry.dialling = false;
                if let DialError::DialPeerConditionFalse(_) = error {
                    return None;
                }
                entry.backoff.fail(now, &self.config);
                if let DialError::LocalPeerId { .. } = error {
                    // The address is that of this node itself, so it is never dialled
                    // again.
                    entry.backoff.next = now + Duration::from_hours(365 * 24);
                    return None;
                }
                if let DialError::Denied { .. } = error {
                    // This node itself has enough connections.
                    return None;
                }
                let peer = entry.pinned.as_ref().and_then(peer_key);
                Some(DialFailure { addr: entry.addr.clone(), peer, reason: reason(error) })
            }
            Origin::Known(peer) => {
                let known = self.known.get_mut(&peer)?;
                known.dialling = false;
                if let DialError::DialPeerConditionFalse(_) = error {
                    return None;
                }
                known.backoff.fail(now, &self.config);
                known.eager = known.eager && known.backoff.failures < 3;
                // Another peer has this address now.
                if let DialError::WrongPeerId { address, .. } = error {
                    known.addrs.retain(|addr| *addr != address::split_peer(address).0);
                }
                if known.addrs.is_empty() || known.backoff.failures >= FAILURES_MAX && !known.proven {
                    self.known.remove(&peer);
                }
                None
            }
            Origin::Asked(addr) => {
                if let DialError::DialPeerConditionFalse(_) = error {
                    return None;
                }
                let peer = address::split_peer(&addr).1.as_ref().and_then(peer_key);
                Some(DialFailure { addr, peer, reason: reason(error) })
            }
        }
    }

    /// Whether a dial is under way.
    pub(crate) fn is_dialling(&self) -> bool {
        !self.dials.is_empty()
    }

    /// Addresses known for `peer`.
    pub(crate) fn addresses(&self, peer: &PeerId) -> &[Multiaddr] {
        self.known.get(peer).map_or(&[], |known| &known.addrs)
    }

    /// Whether this holds for an address that peers have announced themselves, or the user has given.
    pub(crate) fn any_address(&self, holds: impl Fn(&Multiaddr) -> bool) -> bool {
        let known = self.known.values().flat_map(|known| &known.addrs);
        self.bootstrap.iter().map(|entry| &entry.addr).chain(known).any(holds)
    }

    /// Whether `peer` answers at a bootstrap address.
    pub(crate) fn is_named(&self, peer: &PeerId) -> bool {
        self.bootstrap.iter().any(|entry| entry.peer.as_ref() == Some(peer))
    }

    /// Whether the user has named `peer`, or a relay whose partner it is.
    pub(crate) fn is_bootstrap(&self, peer: &PeerId) -> bool {
        self.is_named(peer) || self.choice.relays.contains_key(peer)
    }

    /// The peers to store for the next run, the best first.
    pub(crate) fn good_peers(&self) -> Vec<(PeerKey, Multiaddr)> {
        let mut known: Vec<(&PeerId, &KnownPeer)> = self.known.iter().collect();
        known.sort_by_key(|(_, known)| {
            (!known.proven, known.backoff.failures, std::cmp::Reverse(known.last_seen))
        });
        known
            .into_iter()
            .filter_map(|(peer, known)| Some((peer_key(peer)?, known)))
            .flat_map(|(key, known)| known.addrs.iter().map(move |addr| (key, addr.clone())))
            .collect()
    }
}

/// The reason of a failed dial, in a few words and without keys.
fn reason(error: &DialError) -> String {
    match error {
        DialError::WrongPeerId { .. } => "another peer answers there".to_owned(),
        DialError::LocalPeerId { .. } => "that is this node itself".to_owned(),
        DialError::NoAddresses => "no usable address".to_owned(),
        DialError::Aborted => "the attempt was cancelled".to_owned(),
        DialError::DialPeerConditionFalse(_) => "already connected".to_owned(),
        DialError::Denied { cause } => format!("refused here: {}", innermost(cause)),
        DialError::Transport(errors) => {
            let mut reasons: Vec<String> = errors.iter().map(|(_, error)| innermost(error)).collect();
            reasons.sort();
            reasons.dedup();
            reasons.truncate(3);
            if reasons.is_empty() { "no transport for the address".to_owned() } else { reasons.join("; ") }
        }
    }
}

/// The last error in the chain of sources, which is the most specific one.
fn innermost(error: &dyn std::error::Error) -> String {
    let mut last = error;
    while let Some(source) = last.source() {
        last = source;
    }
    last.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(n: u8) -> PeerKey {
        PeerKey::from_bytes([n; 32])
    }

    fn addr(text: &str) -> Multiaddr {
        text.parse().unwrap()
    }

    fn discovery(config: &Config) -> (Discovery, Instant) {
        let now = Instant::now();
        (Discovery::new(config, peer_id(&key(255)), false, now), now)
    }

    #[test]
    fn pauses_double_up_to_the_longest() {
        let config = DiscoveryConfig::default();
        let now = Instant::now();
        let mut backoff = Backoff::new(now);
        for expected in [1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 60.0, 60.0] {
            backoff.fail(now, &config);
            let pause = (backoff.next - now).as_secs_f64();
            assert!((0.75 * expected..=1.25 * expected).contains(&pause), "{pause} for {expected}");
        }
    }

    #[test]
    fn a_bootstrap_address_is_tried_for_ever_and_reported() {
        let bootstrap = vec![addr("/ip4/203.0.113.1/tcp/1")];
        let (mut discovery, mut now) = discovery(&Config { bootstrap, ..Config::default() });
        for _ in 0..20 {
            let dials = discovery.due(now, 0, false, |_| false);
            assert_eq!(dials.len(), 1);
            assert!(discovery.due(now, 0, false, |_| false).is_empty(), "one at a time");
            let failed = discovery.failed(dials[0].connection_id(), &DialError::Aborted, now).unwrap();
            assert_eq!(failed.addr, addr("/ip4/203.0.113.1/tcp/1"));
            assert!(discovery.due(now, 0, false, |_| false).is_empty(), "not before the pause");
            now += Duration::from_secs(80);
        }
        let dials = discovery.due(now, 0, false, |_| false);
        let peer = peer_id(&key(1));
        discovery.established(dials[0].connection_id(), peer, Some(&addr("/ip4/203.0.113.1/tcp/1")), now);
        assert!(discovery.is_bootstrap(&peer));
        now += Duration::from_secs(80);
        assert!(discovery.due(now, 1, false, |other| *other == peer).is_empty());
        discovery.disconnected(&peer, now);
        assert_eq!(discovery.due(now + Duration::from_secs(2), 1, false, |_| false).len(), 1);
    }

    #[test]
    fn the_own_address_is_left_out() {
        let own = addr("/ip4/203.0.113.1/tcp/1").with_p2p(peer_id(&key(255))).unwrap();
        let (mut discovery, now) = discovery(&Config { bootstrap: vec![own], ..Config::default() });
        assert!(discovery.due(now, 0, false, |_| false).is_empty());
    }

    #[test]
    fn remembered_peers_are_dialled_while_too_few_are_connected() {
        let remembered = (1..=20).map(|n| (key(n), addr(&format!("/ip4/203.{n}.113.1/tcp/1")))).collect();
        let (mut discovery, now) = discovery(&Config { remembered, ..Config::default() });
        assert!(discovery.due(now, 4, false, |_| false).is_empty());
        assert_eq!(discovery.due(now, 3, false, |_| false).len(), DiscoveryConfig::default().dials);
    }

    #[test]
    fn an_address_at_which_another_peer_answers_is_forgotten() {
        let peer = peer_id(&key(1));
        let obtained = peer_id(&key(2));
        let mut addrs = vec![addr("/ip4/203.0.113.1/tcp/1"), addr("/ip4/203.0.113.1/tcp/2")];
        let (mut discovery, mut now) = discovery(&Config::default());
        discovery.learn(peer, &addrs, Scope::Global, now);
        while let Some(taken) = addrs.pop() {
            let dial = discovery.due(now, 0, false, |_| false).remove(0);
            let error = DialError::WrongPeerId { obtained, address: taken.with_p2p(peer).unwrap() };
            discovery.failed(dial.connection_id(), &error, now);
            assert_eq!(discovery.addresses(&peer), addrs);
            now += Duration::from_secs(80);
        }
        assert!(discovery.known.is_empty());
    }

    #[test]
    fn a_prefix_keeps_eight_peers_and_evicts_only_failing_ones() {
        let remembered = (1..=9).map(|n| (key(n), addr(&format!("/ip4/203.0.113.{n}/tcp/1")))).collect();
        let (mut discovery, now) = discovery(&Config { remembered, ..Config::default() });
        assert_eq!(discovery.known.len(), 8);
        assert!(discovery.addresses(&peer_id(&key(9))).is_empty());
        let dial = discovery.due(now, 0, false, |_| false).remove(0);
        let victim = dial.get_peer_id().unwrap();
        discovery.failed(dial.connection_id(), &DialError::Aborted, now);
        discovery.learn(peer_id(&key(9)), &[addr("/ip4/203.0.113.9/tcp/1")], Scope::Global, now);
        assert_eq!(discovery.known.len(), 8);
        assert!(!discovery.addresses(&peer_id(&key(9))).is_empty());
        assert!(discovery.addresses(&victim).is_empty());
    }

    #[test]
    fn a_distant_peer_cannot_name_local_addresses() {
        let (mut discovery, now) = discovery(&Config::default());
        let (peer, local) = (peer_id(&key(1)), addr("/ip4/127.0.0.1/tcp/1"));
        discovery.learn(peer, &[local.clone(), addr("/ip4/10.0.0.1/tcp/1")], Scope::Global, now);
        assert!(discovery.addresses(&peer).is_empty());
        discovery.learn(peer, std::slice::from_ref(&local), Scope::Loopback, now);
        assert_eq!(discovery.addresses(&peer), [local]);
    }

    #[test]
    fn strangers_are_forgotten() {
        let (mut discovery, now) = discovery(&Config::default());
        let peer = peer_id(&key(1));
        discovery.discovered(peer, &addr("/ip4/10.0.0.1/tcp/1"), now);
        discovery.mark_foreign(peer, now);
        discovery.discovered(peer, &addr("/ip4/10.0.0.1/tcp/1"), now);
        assert!(discovery.due(now, 0, false, |_| false).is_empty());
        discovery.discovered(peer, &addr("/ip4/10.0.0.1/tcp/1"), now + OTHER_NETWORK_BACKOFF);
        assert_eq!(discovery.due(now + OTHER_NETWORK_BACKOFF, 0, false, |_| false).len(), 1);
    }

    #[test]
    fn proven_peers_come_first() {
        let remembered = (1..=3).map(|n| (key(n), addr(&format!("/ip4/203.{n}.113.1/tcp/1")))).collect();
        let (mut discovery, now) = discovery(&Config { remembered, ..Config::default() });
        let dialled = addr("/ip4/203.3.113.1/udp/9/quic-v1");
        discovery.established(ConnectionId::new_unchecked(0), peer_id(&key(3)), Some(&dialled), now);
        let good = discovery.good_peers();
        assert_eq!(good[0], (key(3), dialled));
        assert_eq!(good.len(), 4);
    }
}
