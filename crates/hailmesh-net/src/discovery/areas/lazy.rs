//! Kademlia from its first use on. Its empty buckets take 1.8 MB, which a browser or a node without a public peer never needs.

use std::collections::BTreeMap;

use libp2p::core::ConnectedPoint;
use libp2p::kad::{self, Mode};
use libp2p::swarm::behaviour::{ConnectionEstablished, ExternalAddrConfirmed};
use libp2p::swarm::{
    ConnectionDenied, ConnectionHandler, ConnectionId, FromSwarm, NetworkBehaviour, THandler,
};
use libp2p::{Multiaddr, PeerId};

use super::{PROTOCOL, QUERY_TIMEOUT, REPLICATION, REPUBLISH_INTERVAL, TTL, Table};

/// Maximum number of peers that wait for the table: as many as a bucket holds.
const WAITING_PEERS_MAX: usize = 20;

type Kademlia = kad::Behaviour<Table>;
/// libp2p exports this type under no name.
type ProtocolConfig = <THandler<Kademlia> as ConnectionHandler>::OutboundProtocol;

pub(super) struct LazyKademlia {
    started: Option<Box<Kademlia>>,
    /// What the behaviour is told when it starts.
    table: Table,
    connections: BTreeMap<ConnectionId, (PeerId, ConnectedPoint)>,
    external: Vec<Multiaddr>,
    peers: BTreeMap<PeerId, Multiaddr>,
}

fn handler_of(
    inner: &mut Kademlia,
    id: ConnectionId,
    peer: PeerId,
    endpoint: &ConnectedPoint,
) -> Result<THandler<Kademlia>, ConnectionDenied> {
    match endpoint {
        ConnectedPoint::Listener { local_addr, send_back_addr } => {
            inner.handle_established_inbound_connection(id, peer, local_addr, send_back_addr)
        }
        ConnectedPoint::Dialer { address, role_override, port_use } => {
            inner.handle_established_outbound_connection(id, peer, address, *role_override, *port_use)
        }
    }
}

impl LazyKademlia {
    pub(super) const fn new(table: Table) -> Self {
        Self {
            started: None,
            table,
            connections: BTreeMap::new(),
            external: Vec::new(),
            peers: BTreeMap::new(),
        }
    }

    pub(super) fn started(&mut self) -> Option<&mut Kademlia> {
        self.started.as_deref_mut()
    }

    pub(super) fn get(&mut self) -> &mut Kademlia {
        let inner = self.started.take().unwrap_or_else(|| Box::new(self.start()));
        self.started.insert(inner)
    }

    fn start(&mut self) -> Kademlia {
        let mut config = kad::Config::new(PROTOCOL);
        config
            .set_replication_factor(REPLICATION)
            .set_query_timeout(QUERY_TIMEOUT)
            .set_provider_record_ttl(Some(TTL))
            .set_provider_publication_interval(Some(REPUBLISH_INTERVAL))
            .set_kbucket_inserts(kad::BucketInserts::Manual)
            .set_periodic_bootstrap_interval(None);
        let mut inner = Kademlia::with_config(self.table.local, self.table.clone(), config);
        inner.set_mode(Some(Mode::Client));
        for addr in &std::mem::take(&mut self.external) {
            inner.on_swarm_event(FromSwarm::ExternalAddrConfirmed(ExternalAddrConfirmed { addr }));
        }
        for (connection_id, (peer_id, endpoint)) in std::mem::take(&mut self.connections) {
            let _the_connection_has_one = handler_of(&mut inner, connection_id, peer_id, &endpoint);
            inner.on_swarm_event(FromSwarm::ConnectionEstablished(ConnectionEstablished {
                peer_id,
                connection_id,
                endpoint: &endpoint,
                failed_addresses: &[],
                other_established: 0,
            }));
        }
        for (peer, addr) in std::mem::take(&mut self.peers) {
            inner.add_address(&peer, addr);
        }
        inner
    }

    pub(super) fn add_address(&mut self, peer: PeerId, addr: Multiaddr) {
        if let Some(inner) = &mut self.started {
            inner.add_address(&peer, addr);
        } else if self.peers.len() < WAITING_PEERS_MAX {
            self.peers.insert(peer, addr);
        }
    }

    /// The handler of a new connection, which also serves a behaviour that starts later.
    pub(super) fn handler(
        &mut self,
        id: ConnectionId,
        peer: PeerId,
        endpoint: &ConnectedPoint,
    ) -> Result<THandler<Kademlia>, ConnectionDenied> {
        match &mut self.started {
            Some(inner) => handler_of(inner, id, peer, endpoint),
            None => Ok(THandler::<Kademlia>::new(
                ProtocolConfig::new(PROTOCOL),
                endpoint.clone(),
                peer,
                Mode::Client,
            )),
        }
    }

    pub(super) fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        match (&mut self.started, event) {
            (Some(inner), _) => inner.on_swarm_event(event),
            (None, FromSwarm::ConnectionEstablished(it)) => {
                self.connections.insert(it.connection_id, (it.peer_id, it.endpoint.clone()));
            }
            (None, FromSwarm::ConnectionClosed(it)) => drop(self.connections.remove(&it.connection_id)),
            (None, FromSwarm::ExternalAddrConfirmed(it)) if !self.external.contains(it.addr) => {
                self.external.push(it.addr.clone());
            }
            (None, FromSwarm::ExternalAddrExpired(it)) => self.external.retain(|addr| addr != it.addr),
            _ => {}
        }
    }
}
