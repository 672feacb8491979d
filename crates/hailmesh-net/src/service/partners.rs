//! Makes several relays one service (P15.18). A relay's *partners* are the relays that its operator has named. It
//! names them to its phones, which use them for circuits and mail too.

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_rt::time::Instant;
use hailmesh_wire::limits::ADDR_BYTES_MAX;
use hailmesh_wire::relays::GroupRelay;
use libp2p::{Multiaddr, PeerId};

use super::{EventLoop, Peer};
use crate::address::{self, Scope, TransportKind, peer_id, peer_key};
use crate::discovery::peer_exchange::{PARTNER_ADDRS_MAX, PARTNERS_MAX, Partner};
use crate::event::Event;

impl EventLoop {
    /// A relay goes on naming a partner that is down, so that mailboxes stay put, until another needs the place.
    pub(super) fn note_partner(&mut self, peer: PeerId) {
        let is_partner =
            |state: &&Peer| state.keeps_mail && self.config.is_relay && self.discovery.is_named(&peer);
        let Some((key, state)) = peer_key(&peer).zip(self.peers.get(&peer).filter(is_partner)) else {
            return;
        };
        let addrs = self.addresses_of_relay(peer, state);
        if self.partners.len() >= PARTNERS_MAX {
            self.partners.retain(|other, _| *other == key || self.peers.contains_key(&peer_id(other)));
        }
        if let Some(partner) = self.partners.get_mut(&key) {
            partner.addrs = addrs;
        } else if self.partners.len() < PARTNERS_MAX {
            self.partners.insert(key, Partner { key, addrs, is_down: false, is_mutual: false });
        }
    }

    /// The WebSocket of a relay, and its widest address of each family and transport.
    fn addresses_of_relay(&self, peer: PeerId, state: &Peer) -> Vec<Vec<u8>> {
        // A relay that dials this node too comes from a port at which it may not listen.
        let dialled = state.links.values().filter(|link| self.discovery.addresses(&peer).contains(link));
        let mut addrs: Vec<Multiaddr> =
            state.relay_addrs.iter().chain(dialled).map(|addr| address::split_peer(addr).0).collect();
        addrs.retain(|addr| address::dialable(addr, self.memory) && addr.len() <= ADDR_BYTES_MAX);
        addrs.sort_by_key(address::scope);
        let kind = |addr: &Multiaddr| {
            (address::carrier(addr) == Some(TransportKind::Quic), address::ip(addr).map(|ip| ip.is_ipv6()))
        };
        let widest: BTreeMap<_, _> = addrs.iter().map(|addr| (kind(addr), addr)).collect();
        let socket =
            state.socket().or(state.announced.socket.as_ref()).filter(|it| it.len() <= ADDR_BYTES_MAX);
        socket
            .into_iter()
            .chain(widest.into_values())
            .take(PARTNER_ADDRS_MAX)
            .map(Multiaddr::to_vec)
            .collect()
    }

    /// The partners for this relay's lists. One that restarts stays mutual while it gathers its own partners again.
    pub(super) fn own_partners(&mut self) -> Arc<[Partner]> {
        let local = peer_key(&self.local_peer);
        for (key, partner) in &mut self.partners {
            let state = self.peers.get(&peer_id(key));
            partner.is_down = !state.is_some_and(Peer::is_direct);
            partner.is_mutual |=
                state.is_some_and(|it| it.lists.heard.partners.iter().any(|it| Some(it.key) == local));
        }
        self.partners.values().cloned().collect()
    }

    /// A phone takes the list of a relay that it trusts, once it has that relay's announcement too.
    pub(super) fn follow_partners(&mut self, relay: PeerId, now: Instant) {
        let is_trusted = self.config.follows_partners() && self.discovery.is_bootstrap(&relay);
        let state = self.peers.get(&relay).filter(|state| is_trusted && state.keeps_mail);
        // A relay's list has its own listing, so without one no list has come.
        let Some((state, key)) = state.filter(|state| state.listing().is_some()).zip(peer_key(&relay)) else {
            return;
        };
        let own =
            Partner { key, addrs: self.addresses_of_relay(relay, state), is_down: false, is_mutual: true };
        let mut list: Vec<Partner> =
            [own].into_iter().chain(state.lists.heard.partners.iter().cloned()).collect();
        // A far relay's private addresses mean other machines here.
        let least_scope = state.links.values().map(address::scope).min().unwrap_or(Scope::Global);
        let is_usable = |addr: Multiaddr| {
            address::web::is_socket(&addr)
                || address::dialable(&addr, self.memory) && address::scope(&addr) >= least_scope
        };
        for partner in &mut list {
            partner.addrs.retain(|bytes| Multiaddr::try_from(bytes.clone()).is_ok_and(is_usable));
        }
        list.retain(|partner| peer_id(&partner.key) != self.local_peer);
        if self.discovery.is_named(&relay) {
            let is_current = |peer| self.discovery.is_named(&peer) || self.peers.contains_key(&peer);
            self.partner_lists.keep_only(|sender| is_current(peer_id(sender)));
        }
        self.partner_lists.set(key, list);
        self.regroup_relays(now);
        self.look_for_peers(now);
    }

    /// Works out the groups of relays, and tells the node if they have changed.
    pub(super) fn regroup_relays(&mut self, now: Instant) {
        let groups = self.partner_lists.groups(|key| self.discovery.is_named(&peer_id(key)));
        if groups == self.relay_groups {
            return;
        }
        self.discovery.choice.set_groups(&groups, now);
        self.choose_relays(now);
        let known = &self.discovery.choice.relays;
        let relay = |key: &_| GroupRelay {
            key: *key,
            has_socket: known.get(&peer_id(key)).is_some_and(|it| it.socket.is_some()),
        };
        self.backlog.push_back(Event::Relays {
            groups: groups.iter().map(|group| group.keys().map(relay).collect()).collect(),
            record: self.partner_lists.record(&groups),
        });
        groups.iter().flatten().for_each(|(key, _)| self.report_mail_relay(peer_id(key)));
        self.relay_groups = groups;
    }

    /// Tells the node of a connected relay that it trusts with mail.
    pub(super) fn report_mail_relay(&mut self, peer: PeerId) {
        if self.peers.get(&peer).is_some_and(|state| state.keeps_mail) && self.discovery.is_bootstrap(&peer) {
            self.backlog.extend(peer_key(&peer).map(|peer| Event::KeepsMail { peer }));
        }
    }
}
