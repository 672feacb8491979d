//! What reaches a host, and what a host does that others notice.

use std::sync::Arc;

use hailmesh_market::{Input, MessageRef, OutboundId, Role};
use hailmesh_types::{AgreementId, PeerKey, PublicKey, StatementId};
use hailmesh_wire::relays::RelayNeeds;
use hailmesh_wire::{Heard, Topic};

use super::people::Remark;
use super::shared::Shared;
use crate::draws::Draws;

/// A gossip message on its way to all listeners.
#[derive(Clone)]
pub(super) struct GossipMessage {
    pub(super) from: u32,
    pub(super) topic: Topic,
    pub(super) heard: Heard,
    pub(super) id: [u8; 16],
    pub(super) at_ms: u64,
    /// Whether honest nodes forward it.
    pub(super) passes_on: bool,
}

impl GossipMessage {
    /// The message as one listener gets it.
    pub(super) fn input_of(&self, shared: &Shared, host: u32) -> Input {
        // As in a mesh, one of a few neighbours has forwarded the message, and often the same
        // one for the same author. A message that no node forwards comes from its author.
        let way = if self.passes_on { u64::from(self.from) & 7 } else { 8 + u64::from(self.from) };
        let mut draws = Draws::of(shared.seed, u64::from(host), way, 0x6e);
        let mut source = [0; 32];
        source[..8].copy_from_slice(&draws.next().to_le_bytes());
        let message = MessageRef { id: self.id, source: PeerKey::from_bytes(source) };
        Input::Gossip { message, topic: self.topic.clone(), heard: self.heard.clone() }
    }
}

/// Something that reaches a host.
pub(super) enum Arrival {
    Gossip(Arc<GossipMessage>),
    Connected { peer: PeerKey, host: u32 },
    Gone { peer: PeerKey },
    Subscribed { peer: PeerKey, topic: Topic },
    Request { from: u32, peer: PeerKey, run: u32, ask: OutboundId, frame: Vec<u8> },
    Response { from: u32, run: u32, ask: OutboundId, peer: PeerKey, frame: Vec<u8> },
    Failed { run: u32, ask: OutboundId, peer: PeerKey },
    Remark { from: u32, remark: Remark },
}

/// Something that a host does and that others notice.
pub(super) struct Outgoing {
    pub(super) at_ms: u64,
    pub(super) from: u32,
    pub(super) number: u32,
    pub(super) what: OutgoingKind,
}

pub(super) enum OutgoingKind {
    /// The host's transport identity, from now on.
    Identity(PeerKey),
    /// The host has crashed or ended.
    Down,
    /// On or off a topic.
    Joined(Topic),
    Left(Topic),
    Publish {
        topic: Topic,
        bytes: Arc<[u8]>,
    },
    Send {
        to: PeerKey,
        run: u32,
        ask: OutboundId,
        frame: Vec<u8>,
    },
    Reply {
        to: u32,
        run: u32,
        ask: OutboundId,
        frame: Vec<u8>,
    },
    /// Wants a peer in every cell that has cars.
    SeeksFarCars,
    /// What its rides need of the relays from now on.
    NeedsRelays(RelayNeeds),
    /// Wants to be connected.
    Dial(PeerKey),
    /// The host's address from now on.
    Moved(u32),
    /// The addresses that the host has heard for a peer.
    Hint(PeerKey, Vec<u32>),
    /// The journal came from an older backup. The host has forgotten its last agreements.
    Forgot,
    /// A request has reached no host.
    Fail {
        to: u32,
        run: u32,
        ask: OutboundId,
    },
    Remark {
        to: u32,
        remark: Remark,
    },
    /// The driver says something to its passenger, whom it finds at the car.
    Call {
        agreement: AgreementId,
        remark: Remark,
    },
    /// An attacker waits for the car of this agreement.
    Waits(AgreementId),
    /// The passenger of this agreement has boarded, so with its consent the car may promise itself again.
    OnBoard(AgreementId),
    /// Bound, or no longer, to an agreement.
    Bound {
        role: Role,
        agreement: AgreementId,
        live: bool,
    },
    /// The node holds evidence against this key.
    Exposed {
        accused: PublicKey,
        bytes: Arc<[u8]>,
    },
    /// This key belongs to an attacker.
    HostileKey(PublicKey),
    /// A node that has read all of these statements must expose this key.
    Contradiction {
        accused: PublicKey,
        statements: Vec<StatementId>,
    },
    /// A statement of an attacker has reached an honest node.
    Read {
        from: u32,
        statement: StatementId,
    },
    /// A defence of this node has struck, in words.
    Defended(String),
    /// A property that does not hold, and what happened.
    Violation(&'static str, String),
}
