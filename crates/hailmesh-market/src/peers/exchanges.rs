//! The exchanges that this node has begun, and how many a peer may begin (P5).

use hailmesh_types::{Duration, PeerKey, PublicKey, Role, StatementId, Timestamp};
use hailmesh_wire::{Kind, Near};

use super::link::Traffic;
use super::responder::ReplyCache;
use crate::input::OutboundId;
use crate::journal::SlotRef;
use crate::limits::Limits;
use crate::tables::HashKey;
use crate::tables::rates::Buckets;
use crate::tables::sorted::SortedMap;

/// Time without an answer after which a driver counts as silent: a node that exists answers at once.
pub(crate) const SILENCE_THRESHOLD: Duration = Duration::from_millis(800);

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
    /// A question for the reader of this statement.
    Reader(StatementId),
    /// A STATUS about this slot.
    Status {
        slot: SlotRef,
        /// Whether the other side has said nothing since the agreement.
        is_unheard: bool,
    },
    /// This node's position, for the other side of this slot.
    Position(SlotRef),
    /// A POST of the letter about this slot, or else a FETCH.
    Mail(Option<SlotRef>),
    /// An empty frame, whose answer shows that this node has a signal.
    LinkCheck,
    /// An empty frame, which opens a connection to a car ahead of a REQUEST, or keeps it open.
    Keepalive,
    /// An INVITE, whose time paces the next ones.
    Invite,
    /// Anything whose answer changes nothing by itself.
    Once,
}

impl About {
    pub(super) const fn traffic(self) -> Traffic {
        match self {
            Self::Request(_) => Traffic::Request,
            Self::Keepalive => Traffic::Dial,
            Self::Near(_) => Traffic::Near,
            Self::LinkCheck => Traffic::Check,
            Self::Invite => Traffic::Invite,
            _ => Traffic::Other,
        }
    }
}

/// An exchange of ours without an answer.
pub(super) struct Open {
    pub(super) peer: PeerKey,
    pub(super) about: About,
    pub(super) sent_at: Timestamp,
    /// When the answer is due, if a rider's choice of car depends on it.
    pub(super) due: Option<Timestamp>,
}

/// Exchanges that are open, and how many a peer may begin.
pub(crate) struct Exchanges {
    pub(super) open: SortedMap<OutboundId, Open>,
    pub(super) next: u64,
    pub(super) begun: Buckets<PeerKey>,
    /// Questions for offers that a peer may ask.
    pub(super) nears: Buckets<PeerKey>,
    pub(super) statuses: Buckets<PublicKey>,
    /// How often a counterparty is followed to another transport identity: each time is a commit.
    pub(super) moves: Buckets<PublicKey>,
    pub(super) replies: ReplyCache,
}

impl Exchanges {
    /// Whether a question for the cars nearby has no answer yet.
    pub(crate) fn awaits_cars(&self) -> bool {
        self.open.values().any(|open| matches!(open.about, About::Near(near) if near.side == Role::Driver))
    }

    /// Whether a question to this peer for the offers nearby has no answer yet.
    pub(crate) fn awaits_offers_of(&self, peer: &PeerKey) -> bool {
        self.open.values().any(|open| open.peer == *peer && matches!(open.about, About::Near(_)))
    }

    /// Whether a check of the link has no answer yet.
    pub(crate) fn has_open_check(&self) -> bool {
        self.open.values().any(|open| matches!(open.about, About::LinkCheck))
    }

    /// Whether a BOARD_ASK that was sent after this time has no answer yet.
    pub(crate) fn has_open_board_ask(&self, after: Timestamp) -> bool {
        self.open.values().any(|open| matches!(open.about, About::Board(_)) && after < open.sent_at)
    }

    /// The peers that a check of the link leaves out: they have one, or are the silent drivers.
    pub(crate) fn silent_peers(&self, now: Timestamp) -> impl Iterator<Item = PeerKey> {
        let is_silent = move |open: &&Open| match open.about {
            About::LinkCheck => true,
            About::Near(_) => false,
            _ => open.due.is_some_and(|due| due <= now),
        };
        self.open.values().filter(is_silent).map(|open| open.peer)
    }

    /// When the answers are due on which a rider's choice depends.
    pub(crate) fn answers_due(&self) -> impl Iterator<Item = Timestamp> {
        self.open.values().filter_map(|open| open.due)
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
