//! Makes several relays one service (P15.18). A relay's *partners* are the relays that its operator has named. It
//! names them to its phones, which use them for circuits and mail too.

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_rt::time::Instant;
use hailmesh_wire::limits::ADDR_BYTES_MAX;
use libp2p::{Multiaddr, PeerId};

use super::{EventLoop, Peer};
use crate::address::{self, Scope, TransportKind, peer_id, peer_key};
use crate::discovery::partners::PARTNERS_MAX;
use crate::discovery::peer_exchange::Partner;
use crate::event::Report;

impl EventLoop {
    /// A relay notes the widest address of a partner for each family and transport. It goes on naming a partner that
    /// is down, until another needs the place.
    pub(super) fn note_partner(&mut self, peer: PeerId) {
        let is_partner =
            |state: &&Peer| state.keeps_mail && self.config.is_relay && self.discovery.is_named(&peer);
        let Some((key, state)) = peer_key(&peer).zip(self.peers.get(&peer).filter(is_partner)) else {
            return;
        };
        // A relay that dials this node too comes from a port at which it may not listen.
        let dialled = state.links.values().filter(|link| self.discovery.addresses(&peer).contains(link));
        let mut addrs: Vec<Multiaddr> =
            state.relay_addrs.iter().chain(dialled).map(|addr| address::split_peer(addr).0).collect();
        addrs.retain(|addr| address::dialable(addr, self.memory) && addr.len() <= ADDR_BYTES_MAX);
        addrs.sort_by_key(address::scope);
        let kind = |addr: &Multiaddr| {
            (address::ip(addr).map(|ip| ip.is_ipv6()), address::carrier(addr) == Some(TransportKind::Quic))
        };
        let widest: BTreeMap<_, _> = addrs.iter().map(|addr| (kind(addr), addr.to_vec())).collect();
        if self.partners.len() >= PARTNERS_MAX {
            self.partners.retain(|other, _| *other != key && self.peers.contains_key(&peer_id(other)));
        }
        if self.partners.len() < PARTNERS_MAX {
            self.partners.insert(key, widest.into_values().collect());
        }
    }

    /// The partners for this relay's lists.
    pub(super) fn own_partners(&self) -> Arc<[Partner]> {
        let partners = self.partners.iter().map(|(key, addrs)| {
            let state = self.peers.get(&peer_id(key));
            Partner { key: *key, addrs: addrs.clone(), is_down: !state.is_some_and(Peer::is_direct) }
        });
        partners.collect()
    }

    /// A phone takes the partners in a peer's list, if its user has named that peer.
    pub(super) fn follow_partners(&mut self, relay: PeerId, now: Instant) {
        let is_trusted = !self.config.is_relay && self.discovery.is_named(&relay);
        let Some(state) = self.peers.get(&relay).filter(|_| is_trusted) else { return };
        // A far relay's private addresses mean other machines here.
        let least_scope = state.links.values().map(address::scope).min().unwrap_or(Scope::Global);
        let usable = |bytes: &Vec<u8>| {
            let addr = Multiaddr::try_from(bytes.clone()).ok()?;
            (address::dialable(&addr, self.memory) && address::scope(&addr) >= least_scope).then_some(addr)
        };
        let listed = state.lists.heard.partners.iter();
        let partners: Vec<_> =
            listed.map(|it| (peer_id(&it.key), it.addrs.iter().filter_map(usable).collect())).collect();
        let peers: Vec<PeerId> = partners.iter().map(|(peer, _)| *peer).collect();
        self.discovery.set_partners(relay, partners, now);
        peers.into_iter().for_each(|peer| self.report_mail_relay(peer));
    }

    /// Tells the node of a connected relay that it trusts with mail.
    pub(super) fn report_mail_relay(&mut self, peer: PeerId) {
        if self.peers.get(&peer).is_some_and(|state| state.keeps_mail) && self.discovery.is_bootstrap(&peer) {
            self.backlog.extend(peer_key(&peer).map(|peer| Report::KeepsMail { peer }));
        }
    }
}
