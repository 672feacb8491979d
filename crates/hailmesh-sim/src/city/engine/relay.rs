//! The relays of a city. Each is a production marketplace that hears every offer and answers its phones (P15.4), with
//! a store of mail. The model of gossip does the forwarding.

use std::collections::BTreeMap;
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use hailmesh_market::mail::MailStore;
use hailmesh_market::tables::HashKey;
use hailmesh_market::{InboundId, Input, Keys, Marketplace, MessageRef, Origin, Output};
use hailmesh_types::PeerKey;
use hailmesh_wire::mail::MailFrame;
use hailmesh_wire::relays::GroupRelay;

use crate::city::clock::Clock;
use crate::city::messages::GossipMessage;
use crate::city::shared::Shared;

/// What one relay holds at the end of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct RelayLoad {
    /// The running nodes that keep this relay.
    pub reservations: usize,
    /// The letters in its store.
    pub letters: usize,
}

pub(super) struct Relays {
    relays: Vec<Relay>,
    /// Offers on their way to the relays, by time and order.
    inbox: BTreeMap<(u64, u64), Upload>,
    now_ms: u64,
}

struct Relay {
    key: PeerKey,
    market: Marketplace,
    mail: MailStore,
}

/// An offer that its author sends to its own relays. The first of them passes it on to the others (P13.14).
pub(super) struct Upload {
    pub(super) message: GossipMessage,
    pub(super) author: PeerKey,
    pub(super) relays: Vec<PeerKey>,
}

impl Relays {
    pub(super) fn new(shared: &Shared) -> Self {
        let now = Clock::default().reads(0);
        let start = |(number, GroupRelay { key, .. }): (u8, &GroupRelay)| {
            let identity = SigningKey::from_bytes(&[number; 32]);
            let keys = Keys { role: None, identity, transport: None, lost: false, new_host: false };
            let config = Arc::clone(&shared.config);
            let signatures = Arc::clone(&shared.signatures);
            let mut market = Marketplace::new_with(config, keys, [number; 32], now, signatures).ok()?;
            for partner in shared.relays.iter().filter(|other| other.key != *key) {
                market.peer_keeps_mail(now, partner.key);
            }
            Some(Relay { key: *key, market, mail: MailStore::new([], HashKey::new([shared.seed, 0])) })
        };
        Self {
            relays: (0..).zip(&shared.relays).filter_map(start).collect(),
            inbox: BTreeMap::new(),
            now_ms: 0,
        }
    }

    pub(super) fn contains(&self, peer: &PeerKey) -> bool {
        self.relays.iter().any(|relay| relay.key == *peer)
    }

    /// The load of each relay, given the number of its reservations.
    pub(super) fn loads(&self, reservations: impl Fn(&PeerKey) -> usize) -> Vec<RelayLoad> {
        let load = |relay: &Relay| RelayLoad {
            reservations: reservations(&relay.key),
            letters: relay.mail.letters().len(),
        };
        self.relays.iter().map(load).collect()
    }

    /// A host publishes an offer, which reaches the relays once that host has a signal.
    pub(super) fn hear(&mut self, shared: &Shared, order: u64, upload: Upload) {
        let GossipMessage { from, at_ms: published_ms, .. } = upload.message;
        if let Some(at_ms) = shared.gossip_passes_ms(from, published_ms) {
            self.inbox.insert((at_ms, order), upload);
            self.advance_to(published_ms);
        }
    }

    /// The answer of a relay to a phone's frame.
    pub(super) fn answer(
        &mut self,
        at_ms: u64,
        relay: PeerKey,
        (peer, origin): (PeerKey, Origin),
        frame: Vec<u8>,
    ) -> Option<Vec<u8>> {
        self.advance_to(at_ms);
        let number = self.relays.iter().position(|it| it.key == relay)?;
        match MailFrame::decode(&frame) {
            Ok(frame) => Some(
                self.relays[number]
                    .mail
                    .answer(Clock::default().reads(self.now_ms), peer, origin, frame)
                    .reply,
            ),
            Err(_) => self.handle(number, Input::Request { exchange: InboundId(0), peer, frame }),
        }
    }

    fn advance_to(&mut self, now_ms: u64) {
        while let Some(due) = self.inbox.first_entry().filter(|first| first.key().0 <= now_ms) {
            let ((at_ms, _), Upload { message, author, relays }) = due.remove_entry();
            let GossipMessage { topic, heard, id, .. } = message;
            self.now_ms = self.now_ms.max(at_ms);
            for number in 0..self.relays.len() {
                let partner = relays.first().filter(|_| !relays.contains(&self.relays[number].key));
                let message = MessageRef { id, source: partner.copied().unwrap_or(author) };
                self.handle(number, Input::Gossip { message, topic: topic.clone(), heard: heard.clone() });
            }
        }
        self.now_ms = self.now_ms.max(now_ms);
    }

    /// Gives a relay an input, and returns its reply.
    fn handle(&mut self, number: usize, input: Input) -> Option<Vec<u8>> {
        let market = &mut self.relays[number].market;
        market.handle_input(Clock::default().reads(self.now_ms), input);
        let mut reply = None;
        while let Some(output) = crate::effect_hash::poll(market, number, self.now_ms) {
            if let Output::Reply { frame, .. } = output {
                reply = Some(frame);
            }
        }
        reply
    }
}
