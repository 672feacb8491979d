//! Frames to and from one peer (P5): what is answered, what is repeated, what is kept.

pub(crate) mod frames;
mod outbox;
mod responder;

use hailmesh_types::{PeerKey, PublicKey, Role, StatementId};
use hailmesh_wire::{Kind, Near};

use crate::input::OutboundId;
use crate::journal::SlotRef;
use crate::limits::Limits;
use crate::tables::HashKey;
use crate::tables::rates::Buckets;
use crate::tables::sorted::SortedMap;

pub(crate) use outbox::{Outbox, outlives_end};
pub(crate) use responder::{ReplyCache, Responder};

/// What an exchange of ours is about.
#[derive(Debug, Clone, Copy)]
pub(crate) enum About {
    /// A row of the outbox.
    Row(StatementId, Kind),
    /// A REQUEST of the search.
    Request(StatementId),
    /// A BOARD_ASK for this slot.
    Board(SlotRef),
    /// A question for the offers near a place.
    Near(Near),
    /// A question for the card of the driver of this slot.
    Card(SlotRef),
    /// A STATUS about this slot.
    Status(SlotRef),
    /// A POST of the letter about this slot, or else a FETCH.
    Mail(Option<SlotRef>),
    /// Anything whose answer changes nothing by itself.
    Once,
}

/// Exchanges that are open, and how many a peer may begin.
pub(crate) struct Exchanges {
    open: SortedMap<OutboundId, (PeerKey, About)>,
    next: u64,
    pub(crate) begun: Buckets<PeerKey>,
    /// Questions for offers that a peer may ask.
    pub(crate) nears: Buckets<PeerKey>,
    pub(crate) statuses: Buckets<PublicKey>,
    /// How often a counterparty is followed to another transport identity: each time is a commit.
    pub(crate) moves: Buckets<PublicKey>,
    pub(crate) replies: ReplyCache,
}

impl Exchanges {
    /// Whether a question for the cars nearby has no answer yet.
    pub(crate) fn awaits_cars(&self) -> bool {
        self.open.values().any(|(_, about)| matches!(about, About::Near(near) if near.side == Role::Driver))
    }

    pub(crate) fn new(limits: &Limits, hash_key: HashKey) -> Self {
        Self {
            open: SortedMap::new(),
            next: 0,
            begun: Buckets::new(limits.exchanges, limits.peer_buckets, hash_key),
            nears: Buckets::new(limits.nears, limits.peer_buckets, hash_key),
            statuses: Buckets::new(limits.status, limits.peer_buckets, hash_key),
            moves: Buckets::new(limits.status, limits.peer_buckets, hash_key),
            replies: ReplyCache::default(),
        }
    }
}
