//! Hosts without a marketplace: attackers with their programs ([`crate::adversary`]).

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_market::admission::Stop;
use hailmesh_market::{OutboundId, write_boarding_secret};
use hailmesh_wire::{AnyStatement, Frame, FrameContent, Heard, Signatures, Topic};

use super::host::{EXCHANGE_TIMEOUT_MS, Host, Person};
use super::host_faults::address_of;
use super::messages::{Arrival, GossipMessage, OutgoingKind};
use super::people::Remark;
use super::settings::Settings;
use super::shared::Shared;
use crate::adversary::{Action, Attacker, Behaviour, Setup};
use crate::draws::Draws;
use crate::roads::Junction;

/// Exchanges of others that are remembered.
const SEEN_EXCHANGES_MAX: usize = 4_096;
/// What the nodes of [`Settings::cheats`](super::Settings::cheats) do, in turn.
const CHEATS: [Behaviour; 5] = [
    Behaviour::Ghost,
    Behaviour::AcceptAndVanish,
    Behaviour::TwoStories,
    Behaviour::ForgedCopies,
    Behaviour::HoldGriefing,
];

/// An attacker at its node.
pub(super) struct Hostile {
    pub(super) behaviour: Behaviour,
    at: Junction,
    pub(super) attacker: Option<Box<Attacker>>,
    pub(super) next_ms: Option<u64>,
    /// Requests that it has seen lately. When a link delivers a frame twice, the second copy has no
    /// stream for an answer.
    seen: BTreeSet<(u32, u32, OutboundId)>,
}

impl Hostile {
    pub(super) const fn new(behaviour: Behaviour, at: Junction) -> Self {
        Self { behaviour, at, attacker: None, next_ms: None, seen: BTreeSet::new() }
    }
}

/// What each attacker of a run does.
pub(super) fn attackers(settings: &Settings) -> Vec<Behaviour> {
    let cheats = (0..settings.cheats).map(|number| CHEATS[number as usize % CHEATS.len()]);
    let counted = |(behaviour, count): &(Behaviour, u32)| std::iter::repeat_n(*behaviour, *count as usize);
    cheats.chain(settings.adversaries.iter().flat_map(counted)).collect()
}

/// Whether honest nodes pass a message on: it can be read, and its signature is valid.
pub(super) fn is_sound(heard: &Heard, signatures: &dyn Signatures) -> bool {
    heard.statement().is_ok_and(|statement| statement.clone().verify_with(signatures).is_ok())
}

/// How many messages each step of admission has stopped.
pub(super) type StopCounts = BTreeMap<&'static str, u64>;

/// What honest hosts made of the gossip of attackers: author, and the step of admission
/// that stopped it.
pub(super) type AdmissionResults = BTreeMap<(u32, &'static str), u64>;

impl Host {
    fn hostile(&mut self) -> &mut Hostile {
        match &mut self.person {
            Person::Hostile(hostile) => hostile,
            _ => unreachable!("honest people do not attack"),
        }
    }

    pub(super) fn hostile_starts(&mut self, shared: &Shared, at_ms: u64) {
        self.crash_ms = u64::MAX;
        let mut hasher = blake3::Hasher::new();
        hasher.update(b"hostile").update(&shared.seed.to_le_bytes()).update(&self.id.to_le_bytes());
        let (id, now) = (self.id, self.clock.reads(at_ms));
        let hostile = self.hostile();
        let setup = Setup {
            network: shared.config.network.clone(),
            signatures: shared.signatures.clone(),
            seed: *hasher.finalize().as_bytes(),
            place: shared.roads().point(hostile.at),
            addrs: vec![address_of(id)],
        };
        let mut attacker = Attacker::new(hostile.behaviour, setup, now);
        let (peer, topics) = (attacker.peer(), attacker.topics());
        hostile.attacker = Some(Box::new(attacker));
        // Not all at the same moment.
        let first = u64::from(Draws::of(shared.seed, 0x5a5a, id.into(), 0).between(1_000, 10_000));
        hostile.next_ms = Some(at_ms + first);
        self.peer = peer;
        self.say(at_ms, OutgoingKind::Identity(peer));
        for topic in topics {
            self.listen(at_ms, topic);
        }
    }

    fn listen(&mut self, at_ms: u64, topic: Topic) {
        self.topics.push(topic.clone());
        self.joined.push((topic.clone(), true));
        self.say(at_ms, OutgoingKind::Joined(topic));
    }

    pub(super) fn hostile_acts(&mut self, at_ms: u64) {
        let now = self.clock.reads(at_ms);
        let Some(attacker) = self.hostile().attacker.as_mut() else { return };
        let actions = attacker.timer(now);
        let next = attacker.next();
        self.hostile().next_ms = Some(self.clock.when(next).max(at_ms + 1));
        self.perform(at_ms, actions);
    }

    pub(super) fn hostile_hears(&mut self, at_ms: u64, arrival: Arrival) {
        let now = self.clock.reads(at_ms);
        if let Arrival::Request { from, run, ask, .. } = &arrival {
            let seen = &mut self.hostile().seen;
            if !seen.insert((*from, *run, *ask)) {
                return;
            }
            while seen.len() > SEEN_EXCHANGES_MAX {
                seen.pop_first();
            }
        }
        let Some(attacker) = self.hostile().attacker.as_mut() else { return };
        let actions = match arrival {
            Arrival::Gossip(message) => attacker.gossip(now, &message.topic, &message.heard),
            Arrival::Request { from, peer, run, ask, frame } => {
                let (actions, reply) = attacker.request(now, peer, &frame);
                match reply {
                    Some(reply) => {
                        let at_ms = at_ms + u64::from(reply.after.as_millis());
                        self.say(at_ms, OutgoingKind::Reply { to: from, run, ask, frame: reply.frame });
                    }
                    None => self.say(at_ms + EXCHANGE_TIMEOUT_MS, OutgoingKind::Fail { to: from, run, ask }),
                }
                actions
            }
            Arrival::Remark { from, remark: Remark::Here(car) } => {
                let Some(secret) = attacker.boarding_secret(&car.agreement) else { return };
                let remark = Remark::Code {
                    agreement: car.agreement,
                    code: write_boarding_secret(&secret),
                    direction: None,
                };
                return self.say(at_ms, OutgoingKind::Remark { to: from, remark });
            }
            Arrival::Remark { remark: Remark::There { .. }, .. } => return attacker.driven(),
            Arrival::Response { ask, frame, .. } => attacker.response(now, ask.0, &frame),
            _ => return,
        };
        self.perform(at_ms, actions);
    }

    fn perform(&mut self, at_ms: u64, actions: Vec<Action>) {
        let run = self.run;
        for action in actions {
            let what = match action {
                Action::Publish { topic, bytes } => OutgoingKind::Publish { topic, bytes },
                Action::Send { ask, to, frame } => {
                    self.wait_if_riding(at_ms, &frame);
                    OutgoingKind::Send { to, run, ask: OutboundId(ask), frame }
                }
                Action::Key(key) => OutgoingKind::HostileKey(key),
                Action::Contradiction { accused, statements, .. } => {
                    OutgoingKind::Contradiction { accused, statements }
                }
            };
            self.say(at_ms, what);
        }
    }

    /// An attacker that confirms a ride and means to board waits at the pickup.
    fn wait_if_riding(&mut self, at_ms: u64, frame: &[u8]) {
        if let Ok(Frame { content: FrameContent::Statement(bytes), .. }) = Frame::decode(frame)
            && let Ok(AnyStatement::Confirm(confirm)) = AnyStatement::decode(bytes)
            && let Some(attacker) = &self.hostile().attacker
            && attacker.boarding_secret(&confirm.body().agreement_id).is_some()
        {
            self.say(at_ms, OutgoingKind::Waits(confirm.body().agreement_id));
        }
    }

    // ---- at honest hosts ----

    /// What has become of gossip here so far.
    pub(super) fn stopped(&self) -> Option<StopCounts> {
        let stats = self.market.as_ref()?.admission_stats();
        let mut stopped = stats.stopped();
        stopped.insert("accepted", stats.accepted());
        Some(stopped)
    }

    /// Counts what became of a message of an attacker.
    pub(super) fn note_hostile(
        &mut self,
        shared: &Shared,
        at_ms: u64,
        message: &GossipMessage,
        before: Option<StopCounts>,
    ) {
        let Some(before) = before else { return };
        let Some(after) = self.stopped() else { return };
        let grown = after.into_iter().find(|(name, count)| before.get(name).unwrap_or(&0) < count);
        // A node does not judge messages in its own name: it knows what it has said.
        let name = grown.map_or("own", |(name, _)| name);
        *self.judged.entry((message.from, name)).or_default() += 1;
        let contradicts = shared.hostile(message.from).is_some_and(Behaviour::contradicts_in_gossip);
        // An offer that a later one has overtaken is dropped before its signature is checked (P13.7).
        let is_read = name != Stop::OldSequence.name();
        if contradicts
            && is_read
            && let Ok(statement) = message.heard.statement()
        {
            self.say(at_ms, OutgoingKind::Read { from: message.from, statement: statement.id() });
        }
    }

    /// Tells the checker that a frame of an attacker is here.
    pub(super) fn note_read(&mut self, shared: &Shared, at_ms: u64, from: u32, frame: &[u8]) {
        if shared.hostile(from).is_some()
            && let Ok(Frame { content: FrameContent::Statement(bytes), .. }) = Frame::decode(frame)
            && let Ok(statement) = AnyStatement::decode(bytes)
        {
            self.say(at_ms, OutgoingKind::Read { from, statement: statement.id() });
        }
    }
}
