//! Who listens in an area (P15.2): a table spread over all public nodes, for those whose peers are all
//! elsewhere. It holds nothing but the addresses of public nodes (Kademlia, provider records only).

mod lazy;
mod negotiated_stream;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::num::NonZeroUsize;
use std::task::{Context, Poll};
use std::time::Duration;

use hailmesh_rt::time::Instant;
use hailmesh_types::{Cell, Resolution};
use hailmesh_wire::{NetworkId, Subject, Topic, prefixed};
use libp2p::core::transport::PortUse;
use libp2p::core::{ConnectedPoint, Endpoint};
use libp2p::kad::store::{Error, RecordStore, Result as Stored};
use libp2p::kad::{self, Mode, ProviderRecord, Record, RecordKey};
use libp2p::swarm::dial_opts::DialOpts;
use libp2p::swarm::{
    ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent, THandlerOutEvent,
    ToSwarm,
};
use libp2p::{Multiaddr, PeerId, StreamProtocol};
use prometheus_client::metrics::counter::Counter;

use self::lazy::LazyKademlia;
use crate::address::unproven::UnprovenDials;
use crate::address::{self, Scope};
use crate::saturation::{Limit, Saturation};
use negotiated_stream::Negotiated;

const PROTOCOL: StreamProtocol = StreamProtocol::new("/hailmesh/kad/1");
/// Areas that a node remembers for others, nodes in each, and of these behind one address.
const AREAS_MAX: usize = 1_024;
const NODES_MAX: usize = 64;
const NODES_OF_ADDRESS_MAX: usize = 4;
/// How many nodes hold each entry. Every query connects to at least as many.
const REPLICATION: NonZeroUsize = NonZeroUsize::new(5).unwrap();
/// Maximum number of areas in which a node looks for others. Strangers choose the topics of a relay.
const OWN_AREAS_MAX: usize = 512;
/// Nodes in one answer.
const ANSWER_NODES_MAX: usize = 16;
/// How long an entry lasts, and how often a node repeats its own.
const TTL: Duration = Duration::from_mins(10);
const REPUBLISH_INTERVAL: Duration = Duration::from_mins(4);
const QUERY_TIMEOUT: Duration = Duration::from_secs(10);
/// How often a node looks for others in an area.
const LOOKUP_INTERVAL: Duration = Duration::from_mins(10);
/// How often a node checks whether its peers do that in its place, the first time soon after it has peers to ask.
const CHECK_INTERVAL: Duration = Duration::from_secs(15);
const FIRST_CHECK_DELAY: Duration = Duration::from_secs(1);

/// The share of the table that this node holds.
#[derive(Clone)]
pub(crate) struct Table {
    local: PeerId,
    own: HashMap<RecordKey, ProviderRecord>,
    others: HashMap<RecordKey, Vec<ProviderRecord>>,
    refused: Counter,
    saturation: Saturation,
}

impl Table {
    fn expire(&mut self) {
        let now = hailmesh_rt::clock::Instant::now();
        self.others.retain(|_, nodes| {
            nodes.retain(|node| !node.is_expired(now));
            !nodes.is_empty()
        });
    }
}

impl RecordStore for Table {
    type RecordsIter<'a> = std::iter::Empty<Cow<'a, Record>>;
    type ProvidedIter<'a> = std::vec::IntoIter<Cow<'a, ProviderRecord>>;

    fn get(&self, _: &RecordKey) -> Option<Cow<'_, Record>> {
        None
    }

    fn put(&mut self, _: Record) -> Stored<()> {
        Err(Error::MaxRecords)
    }

    fn remove(&mut self, _: &RecordKey) {}

    fn records(&self) -> Self::RecordsIter<'_> {
        std::iter::empty()
    }

    fn add_provider(&mut self, mut record: ProviderRecord) -> Stored<()> {
        if record.provider == self.local {
            self.own.insert(record.key.clone(), record);
            return Ok(());
        }
        // Nodes name all that they listen on.
        record.addresses.retain(|addr| address::scope(addr) == Scope::Global);
        let home = record.addresses.iter().find_map(address::household);
        self.expire();
        let is_full = !self.others.contains_key(&record.key) && self.others.len() >= AREAS_MAX;
        if is_full {
            self.saturation.note(Limit::Areas);
        }
        if home.is_none() || is_full {
            self.refused.inc();
            return Err(Error::MaxProvidedKeys);
        }
        let nodes = self.others.entry(record.key.clone()).or_default();
        nodes.retain(|node| node.provider != record.provider);
        let beside = nodes.iter().filter(|node| node.addresses.iter().find_map(address::household) == home);
        if nodes.len() >= NODES_MAX || beside.count() >= NODES_OF_ADDRESS_MAX {
            self.refused.inc();
            return Err(Error::MaxProvidedKeys);
        }
        nodes.push(record);
        Ok(())
    }

    fn providers(&self, key: &RecordKey) -> Vec<ProviderRecord> {
        let others = self.others.get(key).map_or(&[][..], |nodes| nodes);
        // The newest first: they are most likely to be there.
        self.own.get(key).into_iter().chain(others.iter().rev()).take(ANSWER_NODES_MAX).cloned().collect()
    }

    fn provided(&self) -> Self::ProvidedIter<'_> {
        self.own.values().map(Cow::Borrowed).collect::<Vec<_>>().into_iter()
    }

    fn remove_provider(&mut self, key: &RecordKey, provider: &PeerId) {
        if *provider == self.local {
            self.own.remove(key);
        } else if let Some(nodes) = self.others.get_mut(key) {
            nodes.retain(|node| node.provider != *provider);
        }
    }
}

/// The table and the questions to it, with bounds: strangers name the addresses that it dials.
pub(crate) struct Areas {
    inner: LazyKademlia,
    dials: BTreeSet<ConnectionId>,
    unproven: UnprovenDials,
    schedules: BTreeMap<Cell, Schedule>,
    /// Whether any peer holds a share of the table.
    has_peers: bool,
    first_refresh: Option<kad::QueryId>,
}

/// When a node next checks whether it has to search in an area, and from when on it searches again.
struct Schedule {
    check_at: Instant,
    search_from: Instant,
}

impl Areas {
    pub(crate) fn new(local: PeerId, refused: Counter, saturation: Saturation) -> Self {
        let table = Table { local, own: HashMap::new(), others: HashMap::new(), refused, saturation };
        let inner = LazyKademlia::new(table);
        Self {
            inner,
            dials: BTreeSet::new(),
            unproven: UnprovenDials::default(),
            schedules: BTreeMap::new(),
            has_peers: false,
            first_refresh: None,
        }
    }

    /// Others can dial this node, so it holds a share of the table.
    pub(crate) fn serve(&mut self) {
        self.inner.get().set_mode(Some(Mode::Server));
    }

    /// A peer that this node has dialled holds a share of the table.
    pub(crate) fn add(&mut self, peer: &PeerId, protocols: &[StreamProtocol], addr: &Multiaddr) {
        if protocols.contains(&PROTOCOL) && address::scope(addr) == Scope::Global {
            self.inner.add_address(*peer, addr.clone());
            self.has_peers = true;
        }
    }

    /// Leaves the areas in which none of these topics lies, and returns those in which a check is due.
    pub(crate) fn due<'a>(
        &mut self,
        network: NetworkId,
        topics: impl Iterator<Item = &'a Topic>,
        now: Instant,
    ) -> Vec<Cell> {
        if !self.has_peers {
            return Vec::new();
        }
        let here = areas_of(topics);
        let left: Vec<Cell> = self.schedules.keys().filter(|area| !here.contains(area)).copied().collect();
        for area in left {
            self.schedules.remove(&area);
            self.withdraw(network, area);
        }
        let is_due = |area: &Cell| {
            let first = Schedule { check_at: now + FIRST_CHECK_DELAY, search_from: now };
            let schedule = self.schedules.entry(*area).or_insert(first);
            let is_due = schedule.check_at <= now;
            if is_due {
                schedule.check_at = now + CHECK_INTERVAL;
            }
            is_due
        };
        here.into_iter().take(OWN_AREAS_MAX).filter(is_due).collect()
    }

    /// Searches for others in an area, unless it has lately. A node with a public address also announces itself there.
    pub(crate) fn search(&mut self, network: NetworkId, area: Cell, is_public: bool, now: Instant) {
        let key = key(network, area);
        let inner = self.inner.get();
        if is_public && !inner.store_mut().own.contains_key(&key) {
            // It fails only if the store does, and this one takes every own record.
            let _query = inner.start_providing(key.clone());
        }
        if let Some(schedule) = self.schedules.get_mut(&area).filter(|it| it.search_from <= now) {
            schedule.search_from = now + LOOKUP_INTERVAL;
            inner.get_providers(key);
        }
    }

    /// Stops announcing this node in an area.
    pub(crate) fn withdraw(&mut self, network: NetworkId, area: Cell) {
        self.inner.started().into_iter().for_each(|inner| inner.stop_providing(&key(network, area)));
    }

    pub(crate) fn announced_count(&mut self) -> usize {
        self.inner.started().map_or(0, |inner| inner.store_mut().own.len())
    }

    /// A dial of a node that the table has named.
    pub(crate) fn dial(&mut self, peer: PeerId) -> DialOpts {
        let opts = DialOpts::peer_id(peer).build();
        self.dials.insert(opts.connection_id());
        opts
    }
}

/// The key of an area in the table.
fn key(network: NetworkId, area: Cell) -> RecordKey {
    let hash = prefixed("hailmesh-cell-v1", &[network.as_bytes(), &area.index().to_be_bytes()]);
    RecordKey::new(&hash)
}

/// The areas of these topics.
fn areas_of<'a>(topics: impl Iterator<Item = &'a Topic>) -> BTreeSet<Cell> {
    let cells = topics.filter_map(|topic| match topic.subject() {
        Subject::Drivers(cell) | Subject::Riders(cell) => Some(cell.parent(Resolution::PROVIDER)),
        Subject::Evidence => None,
    });
    cells.collect()
}

impl NetworkBehaviour for Areas {
    type ConnectionHandler = Negotiated;
    type ToSwarm = kad::Event;

    fn handle_pending_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: Option<PeerId>,
        addrs: &[Multiaddr],
        role: Endpoint,
    ) -> Result<Vec<Multiaddr>, ConnectionDenied> {
        let Some(peer) = peer.filter(|_| self.dials.remove(&connection)) else { return Ok(Vec::new()) };
        let mut found =
            self.inner.get().handle_pending_outbound_connection(connection, Some(peer), addrs, role)?;
        let now = Instant::now();
        found.retain(|addr| {
            let (bare, _) = address::split_peer(addr);
            let is_public = address::scope(&bare) == Scope::Global && address::dialable(&bare, false);
            is_public && self.unproven.allows(&bare, &peer, now)
        });
        Ok(found)
    }

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        let endpoint = ConnectedPoint::Listener { local_addr: local.clone(), send_back_addr: remote.clone() };
        self.inner.handler(connection, peer, &endpoint).map(Negotiated)
    }

    fn handle_established_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        remote: &Multiaddr,
        role: Endpoint,
        port: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        let endpoint =
            ConnectedPoint::Dialer { address: remote.clone(), role_override: role, port_use: port };
        self.inner.handler(connection, peer, &endpoint).map(Negotiated)
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        if let FromSwarm::ConnectionEstablished(connection) = &event {
            self.unproven
                .found(&address::split_peer(connection.endpoint.get_remote_address()).0, &connection.peer_id);
        }
        self.inner.on_swarm_event(event);
    }

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        if let Some(inner) = self.inner.started() {
            inner.on_connection_handler_event(peer, connection, event);
        }
    }

    fn poll(&mut self, context: &mut Context<'_>) -> Poll<ToSwarm<Self::ToSwarm, THandlerInEvent<Self>>> {
        let Some(inner) = self.inner.started() else { return Poll::Pending };
        // libp2p refreshes every bucket whenever a small table grows, and so dials most of a town. Its first search for
        // this node's own key is enough.
        for mut query in inner.iter_queries_mut() {
            if let kad::QueryInfo::Bootstrap { remaining, .. } = query.info()
                && (remaining.is_some() || *self.first_refresh.get_or_insert(query.id()) != query.id())
            {
                query.finish();
            }
        }
        let next = inner.poll(context);
        if let Poll::Ready(ToSwarm::Dial { opts }) = &next {
            self.dials.insert(opts.connection_id());
        }
        next
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(area: u16, number: usize) -> ProviderRecord {
        let addr: Multiaddr =
            format!("/ip4/203.{}.{}.1/tcp/1", number / 256 % 256, number % 256).parse().unwrap();
        ProviderRecord::new(RecordKey::new(&area.to_be_bytes()), PeerId::random(), vec![addr])
    }

    fn table() -> Table {
        Table {
            local: PeerId::random(),
            own: HashMap::new(),
            others: HashMap::new(),
            refused: Counter::default(),
            saturation: Saturation::default(),
        }
    }

    #[test]
    fn strangers_cannot_fill_the_table() {
        let mut table = table();
        let taken = (0..5_000).filter(|number| table.add_provider(record(1, *number)).is_ok()).count();
        assert_eq!(taken, NODES_MAX);
        assert_eq!(table.providers(&RecordKey::new(&1_u16.to_be_bytes())).len(), ANSWER_NODES_MAX);
        let taken = (2..5_000).filter(|area| table.add_provider(record(*area, 1)).is_ok()).count();
        assert_eq!(taken, AREAS_MAX - 1);
        assert_eq!(table.refused.get(), (5_000 - NODES_MAX + 4_998 - taken) as u64);
    }

    #[test]
    fn one_address_holds_a_few_entries() {
        let mut table = table();
        assert_eq!(
            (0..50).filter(|_| table.add_provider(record(1, 7)).is_ok()).count(),
            NODES_OF_ADDRESS_MAX
        );
        assert!(table.add_provider(record(1, 8)).is_ok());
    }

    #[test]
    fn expired_entries_are_evicted() {
        let mut table = table();
        for number in 0..NODES_MAX {
            let expires = Some(hailmesh_rt::clock::Instant::now());
            table.add_provider(ProviderRecord { expires, ..record(1, number) }).unwrap();
        }
        assert!(table.add_provider(record(1, 200)).is_ok());
        assert_eq!(table.providers(&RecordKey::new(&1_u16.to_be_bytes())).len(), 1);
    }
}
