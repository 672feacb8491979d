//! Addresses that only strangers have named.
//!
//! An offer can name any address, also that of a machine outside of Hailmesh. Sixty
//! forged offers must not send sixty connections there from every node that hears them.

use std::collections::BTreeMap;
use std::time::Duration;

use hailmesh_rt::time::Instant;
use libp2p::{Multiaddr, PeerId};

use crate::address::{self, TransportKind};

/// Maximum number of peer ids that are dialled at one unverified address at a time; an honest address has one. Once as many
/// were tried on a host over QUIC, only TCP is used: a dial to a machine that does not answer sends it
/// 8,400 bytes over QUIC and next to nothing over TCP.
const PEERS_MAX: usize = 2;
/// How long a peer counts that was not found there.
const FAILED_DIAL_TTL: Duration = Duration::from_mins(1);
/// Maximum number of addresses remembered.
const ADDRS_MAX: usize = 4_096;

/// Who was looked for where, and not found yet.
#[derive(Default)]
pub(crate) struct UnprovenDials(BTreeMap<Multiaddr, Vec<(PeerId, Instant)>>);

impl UnprovenDials {
    /// Whether a peer may be looked for at an address that a stranger has named. If so, it counts.
    pub(crate) fn allows(&mut self, addr: &Multiaddr, peer: &PeerId, now: Instant) -> bool {
        if self.0.len() >= ADDRS_MAX && !self.0.contains_key(addr) {
            self.0.retain(|_, tried| tried.iter().any(|(_, at)| *at + FAILED_DIAL_TTL > now));
            if self.0.len() >= ADDRS_MAX {
                return false;
            }
        }
        if is_quic(addr) && self.looked_for_over_quic(addr, peer, now) >= PEERS_MAX {
            return false;
        }
        let tried = self.0.entry(addr.clone()).or_default();
        tried.retain(|(_, at)| *at + FAILED_DIAL_TTL > now);
        if tried.iter().any(|(other, _)| other == peer) {
            return true;
        }
        let is_allowed = tried.len() < PEERS_MAX;
        if is_allowed {
            tried.push((*peer, now));
        }
        is_allowed
    }

    /// How many others were looked for over QUIC on the machine of `addr`, and not found yet.
    fn looked_for_over_quic(&self, addr: &Multiaddr, peer: &PeerId, now: Instant) -> usize {
        let there = self.0.iter().filter(|(other, _)| is_quic(other) && is_one_machine(other, addr));
        let tried = there.flat_map(|(_, tried)| tried);
        tried.filter(|(other, at)| other != peer && *at + FAILED_DIAL_TTL > now).count()
    }

    /// Another peer than the one that was looked for answers there. It may be looked for from now on:
    /// forged offers with its address must not hide it.
    pub(crate) fn answers(&mut self, addr: &Multiaddr, peer: &PeerId, now: Instant) {
        if let Some(tried) = self.0.get_mut(addr).filter(|tried| tried.len() <= PEERS_MAX) {
            tried.push((*peer, now));
        }
    }

    /// A peer has answered there, and need not be looked for at the other ports of that machine.
    pub(crate) fn found(&mut self, addr: &Multiaddr, peer: &PeerId) {
        self.0.retain(|other, tried| {
            if other == addr || is_one_machine(other, addr) {
                tried.retain(|(tried, _)| tried != peer);
            }
            !tried.is_empty()
        });
    }
}

fn is_quic(addr: &Multiaddr) -> bool {
    address::carrier(addr) == Some(TransportKind::Quic)
}

fn is_one_machine(address: &Multiaddr, other: &Multiaddr) -> bool {
    address::ip(address).is_some_and(|ip| address::ip(other) == Some(ip))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_or_a_timeout_frees_a_dial_slot() {
        let (mut unproven, now) = (UnprovenDials::default(), Instant::now());
        let addr: Multiaddr = "/ip4/192.0.2.1/tcp/80".parse().unwrap();
        let peers: Vec<PeerId> = (0..4).map(|_| PeerId::random()).collect();
        assert!(peers[..2].iter().all(|peer| unproven.allows(&addr, peer, now)));
        assert!(!unproven.allows(&addr, &peers[2], now));
        assert!(unproven.allows(&addr, &peers[0], now), "it counts once");
        unproven.found(&addr, &peers[0]);
        assert!(unproven.allows(&addr, &peers[2], now) && !unproven.allows(&addr, &peers[3], now));
        assert!(unproven.allows(&addr, &peers[3], now + FAILED_DIAL_TTL));
    }

    #[test]
    fn forged_offers_do_not_block_the_real_peer_of_an_address() {
        let (mut unproven, now, honest) = (UnprovenDials::default(), Instant::now(), PeerId::random());
        let addr: Multiaddr = "/ip4/192.0.2.1/tcp/80".parse().unwrap();
        assert!((0..2).all(|_| unproven.allows(&addr, &PeerId::random(), now)));
        assert!(!unproven.allows(&addr, &honest, now));
        unproven.answers(&addr, &honest, now);
        assert!(unproven.allows(&addr, &honest, now) && !unproven.allows(&addr, &PeerId::random(), now));
    }

    #[test]
    fn a_machine_that_stays_silent_is_tried_over_tcp_only() {
        let (mut unproven, now) = (UnprovenDials::default(), Instant::now());
        let quic = |port: usize| format!("/ip4/192.0.2.1/udp/{port}/quic-v1").parse().unwrap();
        let tcp = |port: usize| format!("/ip4/192.0.2.1/tcp/{port}").parse().unwrap();
        let peers: Vec<PeerId> = (0..4).map(|_| PeerId::random()).collect();
        let over_quic: Vec<bool> = (0..4)
            .map(|n| {
                assert!(unproven.allows(&tcp(n + 1), &peers[n], now));
                unproven.allows(&quic(n + 1), &peers[n], now)
            })
            .collect();
        assert_eq!(over_quic, [true, true, false, false]);
        let elsewhere = "/ip4/192.0.2.2/udp/1/quic-v1".parse().unwrap();
        assert!(unproven.allows(&elsewhere, &peers[2], now));
        unproven.found(&tcp(1), &peers[0]);
        assert!(unproven.allows(&quic(3), &peers[2], now) && !unproven.allows(&quic(4), &peers[3], now));
    }

    #[test]
    fn remembered_addresses_are_bounded() {
        let (mut unproven, now, peer) = (UnprovenDials::default(), Instant::now(), PeerId::random());
        let addr = |port: usize| format!("/ip4/192.0.2.1/tcp/{port}").parse().unwrap();
        assert!((1..=ADDRS_MAX).all(|port| unproven.allows(&addr(port), &peer, now)));
        assert!(!unproven.allows(&addr(ADDRS_MAX + 1), &peer, now));
        assert!(unproven.allows(&addr(ADDRS_MAX + 1), &peer, now + FAILED_DIAL_TTL));
        assert_eq!(unproven.0.len(), 1);
    }
}
