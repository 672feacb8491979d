//! A tap on the network of a node, for measurements and tests.

use std::fmt;
use std::sync::Arc;

use hailmesh_rt::time::Instant;
use hailmesh_types::PeerKey;
use hailmesh_wire::Topic;

use crate::event::Verdict;

/// An item that a [`Tap`] sees.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tapped<'a> {
    /// The node has given a message of its own to the router, which sends it to at least
    /// one peer.
    Published {
        /// The topic.
        topic: &'a Topic,
        /// The message id (P13.4).
        id: [u8; 16],
        /// The time just before.
        at: Instant,
        /// Number of connected peers in the topic: the router sends it to all of them at
        /// once.
        peers: usize,
    },
    /// The first copy of another node's message, before its verdict.
    Received {
        /// The message id (P13.4).
        id: [u8; 16],
        /// The whole signed message.
        data: &'a [u8],
    },
    /// The verdict on such a message.
    Judged {
        /// The message id (P13.4).
        id: [u8; 16],
        /// The verdict.
        verdict: Verdict,
    },
    /// A request of a peer, before the node reads it.
    Asked {
        /// The peer.
        peer: PeerKey,
        /// The frame, without padding.
        frame: &'a [u8],
    },
    /// The answer to a request of this node, before the node reads it.
    Answered {
        /// The peer.
        peer: PeerKey,
        /// The frame, without padding.
        frame: &'a [u8],
    },
    /// The node has joined a topic.
    Joined(&'a Topic),
    /// The node has left a topic.
    Left(&'a Topic),
}

/// A callback for everything that reaches a node, and for its own gossip. It runs on the
/// node's own tasks, so it must be fast and must not block.
///
/// It works only within the process, because frames hold data that only the two parties may
/// see. Without a tap the node calls nothing and computes no ids.
#[derive(Clone)]
pub struct Tap(Arc<dyn Fn(Tapped<'_>) + Send + Sync>);

impl Tap {
    /// Calls `see` for every item.
    #[must_use]
    pub fn new(see: impl Fn(Tapped<'_>) + Send + Sync + 'static) -> Self {
        Self(Arc::new(see))
    }

    /// Passes an item to the callback.
    pub fn see(&self, tapped: Tapped<'_>) {
        (self.0)(tapped);
    }
}

impl fmt::Debug for Tap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Tap")
    }
}
