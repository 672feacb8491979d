//! One attacking node.

use std::collections::BTreeMap;
use std::fmt;

use hailmesh_types::{AgreementId, PeerKey, Timestamp};
use hailmesh_wire::{AnyStatement, Attachment, Frame, FrameContent, Heard, Topic};

use super::stage::{Action, Reply, Setup, Stage};
use super::{Adversary, Behaviour};

/// What [`Attacker::heard`] counts when an attacker learns a rider's name.
pub const TOLD: &str = "told who waits";
/// The key of [`Attacker::heard`] that counts how often an attacker learns a rider's exact pickup.
pub const SHOWN: &str = "shown the pickup";
/// The key of [`Attacker::heard`] that counts an attacker's rides to its destination.
pub const DRIVEN: &str = "driven to the destination";

/// An attacking node: a program with its keys and memory. It is driven like a marketplace: it is told what
/// reaches it, and asked what it does.
pub struct Attacker {
    behaviour: Behaviour,
    stage: Stage,
    program: Box<dyn Adversary>,
    next: Timestamp,
    heard: BTreeMap<String, u64>,
}

impl Attacker {
    /// An attacker that begins now.
    #[must_use]
    pub fn new(behaviour: Behaviour, setup: Setup, now: Timestamp) -> Self {
        let program = behaviour.program();
        let next = now + program.pace();
        Self { behaviour, stage: Stage::new(setup, now), program, next, heard: BTreeMap::new() }
    }

    /// The attack.
    #[must_use]
    pub const fn behaviour(&self) -> Behaviour {
        self.behaviour
    }

    /// The attacker's transport identity.
    pub fn peer(&mut self) -> PeerKey {
        self.stage.public(0).to_peer_key()
    }

    /// The secret of the attacker's transport identity.
    pub fn transport(&mut self) -> [u8; 32] {
        self.stage.key(0).to_bytes()
    }

    /// The topics that the attacker listens to: the offers around it, and evidence.
    #[must_use]
    pub fn topics(&self) -> Vec<Topic> {
        let around = self.stage.cell().parent(hailmesh_types::Resolution::TOPIC).disk(1);
        let of_both = |cell| [self.stage.drivers_topic(cell), self.stage.riders_topic(cell)];
        let offers = around.into_iter().flat_map(of_both);
        offers.chain([Topic::evidence(self.stage.network_name())]).collect()
    }

    /// Whether the attacker forwards the gossip of other nodes.
    #[must_use]
    pub fn forwards(&self) -> bool {
        self.program.forwards()
    }

    /// The time at which [`Attacker::timer`] is next due.
    #[must_use]
    pub const fn next(&self) -> Timestamp {
        self.next
    }

    /// Fires the attacker's timer, due at [`Attacker::next`], and returns the attacker's actions.
    pub fn timer(&mut self, now: Timestamp) -> Vec<Action> {
        self.stage.turn(now);
        self.next = now + self.program.pace();
        self.program.on_timer(&mut self.stage);
        self.stage.take_actions()
    }

    /// Handles a gossip message, and returns the attacker's actions.
    pub fn gossip(&mut self, now: Timestamp, topic: &Topic, heard: &Heard) -> Vec<Action> {
        self.stage.turn(now);
        self.stage.note(topic, heard);
        self.program.on_gossip(&mut self.stage, topic, heard);
        self.stage.take_actions()
    }

    /// Handles a peer's request. Returns the attacker's actions and reply; without a reply the peer waits in vain.
    pub fn request(&mut self, now: Timestamp, from: PeerKey, frame: &[u8]) -> (Vec<Action>, Option<Reply>) {
        self.stage.turn(now);
        let Ok(frame) = Frame::decode(frame) else { return (Vec::new(), None) };
        self.count("asked with", &frame);
        let reply = self.program.on_request(&mut self.stage, from, &frame);
        (self.stage.take_actions(), reply)
    }

    /// Handles a peer's response to an [`Action::Send`], and returns the attacker's actions.
    pub fn response(&mut self, now: Timestamp, ask: u64, frame: &[u8]) -> Vec<Action> {
        self.stage.turn(now);
        let Ok(frame) = Frame::decode(frame) else { return Vec::new() };
        self.count("answered with", &frame);
        self.program.on_response(&mut self.stage, ask, &frame);
        self.stage.take_actions()
    }

    /// The boarding secret that the attacker shows the driver of this agreement, if the attacker rides.
    #[must_use]
    pub fn boarding_secret(&self, agreement: &AgreementId) -> Option<[u8; 16]> {
        self.program.boarding_secret(agreement)
    }

    /// Records that a car has brought the attacker to its destination.
    pub fn driven(&mut self) {
        *self.heard.entry(DRIVEN.to_owned()).or_default() += 1;
    }

    fn count(&mut self, how: &str, frame: &Frame) {
        let what = match &frame.content {
            FrameContent::Statement(bytes) => match AnyStatement::decode(bytes.as_slice()) {
                Ok(AnyStatement::Reject(reject)) => format!("REJECT {}", reject.body().reason),
                Ok(statement) => statement.kind().to_string(),
                Err(_) => "a statement that cannot be read".to_owned(),
            },
            FrameContent::Wait { .. } => "WAIT".to_owned(),
            FrameContent::None => "NONE".to_owned(),
            FrameContent::Position(_) => "POSITION".to_owned(),
            FrameContent::Refused(reason) => format!("REFUSED {reason}"),
            FrameContent::Near(_) => "NEAR".to_owned(),
            FrameContent::Offers(_) => "OFFERS".to_owned(),
        };
        *self.heard.entry(format!("{how} {what}")).or_default() += 1;
        for attachment in &frame.attachments {
            let learned = match attachment {
                Attachment::ContactOpening(_) => TOLD,
                Attachment::PickupOpening(_) => SHOWN,
                _ => continue,
            };
            *self.heard.entry(learned.to_owned()).or_default() += 1;
        }
    }

    /// Attacks so far.
    #[must_use]
    pub const fn attempts(&self) -> u64 {
        self.stage.attempts()
    }

    /// How often the attacker has received each kind of frame, learned a name or a pickup, or been driven.
    #[must_use]
    pub const fn heard(&self) -> &BTreeMap<String, u64> {
        &self.heard
    }
}

impl fmt::Debug for Attacker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Attacker").field("behaviour", &self.behaviour).finish_non_exhaustive()
    }
}
