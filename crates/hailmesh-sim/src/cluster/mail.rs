//! A relay that keeps mail (P33). Its letters outlast a crash, as its files do.

use hailmesh_market::mail::MailStore;
use hailmesh_market::tables::HashKey;
use hailmesh_market::{Config, InboundId, Output};
use hailmesh_types::PeerKey;
use hailmesh_wire::mail::MailFrame;
use hailmesh_wire::relays::GroupRelay;

use super::{Cluster, Name};

impl Cluster {
    /// Adds and starts a relay that keeps mail, and that every other host has named. All such relays are partners.
    pub fn add_mail_relay(&mut self) -> Name {
        let relay = self.add(None, Config::default());
        self.keep_mail(relay);
        self.start(relay);
        relay
    }

    /// Lets a relay keep mail for the hosts that connect from now on.
    pub fn keep_mail(&mut self, relay: Name) {
        self.hosts[relay].mail = Some(MailStore::new([], HashKey::new([self.seed, 0])));
    }

    /// Tells a host that has just connected to another one whether that keeps mail.
    pub(super) fn announce_mail(&mut self, to: Name, other: Name) {
        let now = self.time(to);
        let peer = self.hosts[other].peer;
        let is_heard = self.hosts[other].mail.is_some() && self.hosts[to].waiting.is_none();
        let relays = self.hosts.iter().filter(|host| host.mail.is_some());
        let group = relays.map(|relay| GroupRelay { key: relay.peer, has_socket: true }).collect();
        if let Some(market) = self.hosts[to].market.as_mut().filter(|_| is_heard) {
            market.set_relay_groups(now, &[group]);
            market.peer_keeps_mail(now, peer);
            self.drain(to);
        }
    }

    /// Answers a request if it is mail for a relay that keeps it. Returns whether it was.
    pub(super) fn answer_mail(
        &mut self,
        relay: Name,
        (from, peer): (Name, PeerKey),
        exchange: InboundId,
        frame: &[u8],
    ) -> bool {
        let now = self.time(relay);
        let origin = self.origin(from);
        let Some(store) = self.hosts[relay].mail.as_mut() else { return false };
        let Ok(frame) = MailFrame::decode(frame) else { return false };
        store.expire(now);
        let frame = store.answer(now, peer, origin, frame).reply;
        self.carry_out(relay, Output::Reply { exchange, frame });
        true
    }
}
