//! The outputs of a marketplace.

use std::sync::Arc;

use hailmesh_types::PeerKey;
use hailmesh_wire::{Address, Topic};

use crate::input::{InboundId, MessageRef, OutboundId, WorkOrder};
use crate::journal::Record;
use crate::update::Update;

/// The verdict on a gossip message (P13.6).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Verdict {
    /// Take the message and pass it on.
    Accept,
    /// Do not pass the message on, and blame no peer.
    Ignore,
    /// Do not pass the message on. The peer that forwarded it could have seen the fault.
    Reject,
}

/// An output. The caller carries outputs out in order. Everything after an [`Output::Persist`]
/// waits until that batch is durable; only [`Output::Judge`] may overtake.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Output {
    /// Make these records durable, all or none.
    Persist(Vec<Record>),
    /// Gossip a message of our own.
    Publish {
        /// The topic.
        topic: Topic,
        /// The envelope.
        bytes: Arc<[u8]>,
    },
    /// Begin an exchange; a response or a failure comes back as an input.
    Send {
        /// The id of the exchange, to be named in the response.
        ask: OutboundId,
        /// The peer.
        peer: PeerKey,
        /// The peer's possible addresses, hints only.
        addrs: Vec<Address>,
        /// The frame without length and filler.
        frame: Vec<u8>,
    },
    /// Answer an exchange of a peer.
    Reply {
        /// The exchange.
        exchange: InboundId,
        /// The frame without length and filler.
        frame: Vec<u8>,
    },
    /// The verdict on a gossip message.
    Judge {
        /// The message.
        message: MessageRef,
        /// The verdict.
        verdict: Verdict,
    },
    /// Join a topic.
    Subscribe(Topic),
    /// Leave a topic.
    Unsubscribe(Topic),
    /// Dial a peer for which the outbox holds statements.
    Dial {
        /// The peer.
        peer: PeerKey,
        /// The peer's possible addresses, hints only.
        addrs: Vec<Address>,
    },
    /// The market's opinion of a peer, for gossip scoring (P13.11).
    Score {
        /// The peer.
        peer: PeerKey,
        /// The application score.
        score: i32,
    },
    /// Look for a proof of work, away from the event loop; it comes back as an input.
    Work(WorkOrder),
    /// Tell the user.
    Notify(Update),
}
