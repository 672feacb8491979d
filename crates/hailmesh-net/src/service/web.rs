//! Browsers (P15.13): how one reaches a peer through its relays, and how a relay finds that peer for it.

use std::net::{IpAddr, SocketAddr};

use hailmesh_rt::time::Instant;
use hailmesh_wire::limits::ADDR_BYTES_MAX;
use libp2p::multiaddr::Protocol;
use libp2p::swarm::dial_opts::DialOpts;
use libp2p::{Multiaddr, PeerId};
use tokio::sync::oneshot;

use super::{EventLoop, Peer};
use crate::address::web::{self, BridgeTarget};
use crate::address::{self, TransportKind};

/// Maximum number of bridges that wait for their nodes to identify themselves.
const PENDING_BRIDGES_MAX: usize = 1_024;

/// What browsers need of the addresses that a peer announces.
#[derive(Debug, Default)]
pub(crate) struct AnnouncedAddresses {
    /// Its WebSocket.
    pub(crate) socket: Option<Multiaddr>,
    /// Where other nodes dial it. A browser's offers name its relay by this.
    pub(crate) native: Option<Multiaddr>,
    /// Where it listens on TCP. Only the machine that it connects from counts, so no bridge leads to a third
    /// party. A peer that came by WebSocket has none, because a web page does not own the machine that it runs on.
    tcp: Option<SocketAddr>,
}

impl AnnouncedAddresses {
    pub(crate) fn of(peer: PeerId, said: &[Multiaddr], link: Option<&Multiaddr>) -> Self {
        let is_tcp = |addr: &Multiaddr| address::carrier(addr) == Some(TransportKind::Tcp);
        let dialable = || {
            said.iter().map(|addr| address::split_peer(addr).0).filter(|addr| address::dialable(addr, false))
        };
        let native = dialable()
            .filter(|addr| address::behind(addr, peer).len() <= ADDR_BYTES_MAX)
            .max_by_key(|addr| {
                (address::scope(addr), !address::ip(addr).is_some_and(|ip| ip.is_ipv6()), is_tcp(addr))
            });
        let is_web = |link: &Multiaddr| link.iter().any(|part| matches!(part, Protocol::Ws(_)));
        let tcp = link
            .filter(|link| !address::is_relayed(link) && !is_web(link))
            .and_then(address::ip)
            .and_then(|at| {
                let addr =
                    dialable().find(|addr| is_tcp(addr) && address::ip(addr).is_none_or(|ip| ip == at))?;
                let Some(Protocol::Tcp(port)) = addr.iter().nth(1) else { return None };
                Some(SocketAddr::new(at, port))
            });
        let socket = said.iter().find(|addr| web::is_socket(addr)).map(|addr| address::split_peer(addr).0);
        Self { socket, native, tcp }
    }
}

impl Peer {
    /// The WebSocket at which this node has dialled the peer.
    pub(crate) fn socket(&self) -> Option<&Multiaddr> {
        self.links.values().find(|addr| !self.inbound && web::is_socket(addr))
    }
}

impl EventLoop {
    /// Where a browser dials a peer: behind those of its own relays and their partners that the peer names; or else
    /// behind any connected one, and over the bridge of the oldest.
    pub(crate) fn ways_of_browser(&self, peer: &PeerId, named: &[Multiaddr]) -> Vec<Multiaddr> {
        let mut relays: Vec<(Instant, PeerId, &Multiaddr)> = self
            .peers
            .iter()
            .filter_map(|(relay, state)| Some((state.since, *relay, state.socket()?)))
            .collect();
        relays.sort_unstable();
        let is_named =
            |relay: &PeerId| named.iter().filter_map(address::relay).any(|(_, named)| named == *relay);
        let partners =
            self.discovery.choice.relays.iter().filter(|(it, known)| {
                is_named(it) && !known.is_unreachable() && !self.peers.contains_key(it)
            });
        relays.extend(
            partners.filter_map(|(relay, known)| Some((Instant::now(), *relay, known.socket.as_ref()?))),
        );
        let mut ways = Vec::new();
        if relays.iter().any(|(_, relay, _)| is_named(relay)) {
            relays.retain(|(_, relay, _)| is_named(relay) || self.is_meeting_place(relay));
        } else {
            ways.extend(relays.first().map(|(_, _, socket)| web::bridge(socket, peer, named)));
        }
        ways.extend(relays.iter().map(|(_, relay, socket)| address::behind(socket, *relay)));
        ways
    }

    /// Looks for the other end of a bridge. Returns its addresses behind other relays, and tells `tcp` where it
    /// listens once it has said so itself.
    pub(crate) fn locate(
        &mut self,
        target: &BridgeTarget,
        tcp: oneshot::Sender<SocketAddr>,
    ) -> Vec<Multiaddr> {
        let (peer, now) = (target.peer, Instant::now());
        let mut named = address::hints(&target.hints, &peer, false);
        named.retain(|addr| address::relay(addr).is_none_or(|(_, relay)| relay != self.local_peer));
        self.keep_allowed(&mut named, &peer, now);
        let (circuits, direct): (Vec<_>, Vec<_>) = named.into_iter().partition(address::is_relayed);
        self.locating.retain(|(_, tcp)| !tcp.is_closed());
        if self.locating.len() < PENDING_BRIDGES_MAX && (self.peers.contains_key(&peer) || !direct.is_empty())
        {
            self.locating.push((peer, tcp));
            self.tell_located(&peer);
            self.dial(DialOpts::peer_id(peer).addresses(direct).build(), now);
        }
        circuits
    }

    /// Answers the bridges that wait for this peer, if it has identified itself.
    pub(crate) fn tell_located(&mut self, peer: &PeerId) {
        let Some(state) = self.peers.get(peer).filter(|state| state.agent.is_some()) else { return };
        for (_, reply) in self.locating.extract_if(.., |(wanted, _)| wanted == peer) {
            if let Some(addr) = state.announced.tcp {
                let _gone = reply.send(addr);
            }
        }
    }

    /// The WebSockets of connected relays and of the partners that this node does not keep, those that it trusts
    /// first. The others come with the address that they connect from.
    pub(crate) fn web_relays(&self) -> Vec<(Multiaddr, Option<IpAddr>)> {
        let relays = self.peers.iter().filter(|(_, state)| state.is_relay).filter_map(|(peer, state)| {
            let socket = state.announced.socket.clone()?.with(Protocol::P2p(*peer));
            let from = state.links.values().filter(|link| !address::is_relayed(link)).find_map(address::ip);
            let doubted = if self.discovery.is_bootstrap(peer) { None } else { Some(from?) };
            Some((doubted.is_some(), state.since, socket, doubted))
        });
        let partners = self.discovery.choice.relays.iter().filter_map(|(peer, known)| {
            let is_spare = !known.is_chosen && !known.is_unreachable() && !self.peers.contains_key(peer);
            Some((
                false,
                Instant::now(),
                known.socket.clone().filter(|_| is_spare)?.with(Protocol::P2p(*peer)),
                None,
            ))
        });
        let mut relays: Vec<_> = relays.chain(partners).collect();
        relays.sort_unstable();
        relays.into_iter().map(|(_, _, socket, doubted)| (socket, doubted)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bridge_leads_only_to_the_machine_of_the_peer() {
        let tcp = |said: &[&str], link: &str| {
            let said: Vec<Multiaddr> = said.iter().map(|addr| addr.parse().unwrap()).collect();
            AnnouncedAddresses::of(PeerId::random(), &said, Some(&link.parse().unwrap()))
                .tcp
                .map(|addr| addr.to_string())
        };
        let link = "/ip4/192.0.2.1/udp/1/quic-v1";
        let others = ["/ip4/127.0.0.1/tcp/22", "/ip4/192.0.2.2/tcp/25"];
        assert_eq!(tcp(&others, link), None);
        assert_eq!(tcp(&[others[0], "/ip4/192.0.2.1/tcp/7"], link).as_deref(), Some("192.0.2.1:7"));
        assert_eq!(tcp(&["/ip4/192.0.2.1/tcp/7"], "/ip4/192.0.2.1/tcp/1/ws"), None);
        assert_eq!(tcp(&["/dns/a.example/tcp/8"], link).as_deref(), Some("192.0.2.1:8"));
        assert_eq!(
            tcp(&["/ip4/192.0.2.1/tcp/7"], &format!("{link}/p2p/{}/p2p-circuit", PeerId::random())),
            None
        );
    }
}
