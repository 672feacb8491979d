//! The inputs of a marketplace.

use hailmesh_types::{PeerKey, PublicKey, Timestamp};
use hailmesh_wire::{Address, Heard, NetworkId, Topic};

/// Names a gossip message until its verdict is given.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MessageRef {
    /// The id of the gossip message (P13.4).
    pub id: [u8; 16],
    /// The peer that forwarded the message.
    pub source: PeerKey,
}

/// Names an exchange that a peer began and that we may answer once.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct InboundId(pub u64);

/// Names an exchange that we began.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct OutboundId(pub u64);

/// Where a connection comes from, as far as the limits need it (P20).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Origin {
    /// This machine: exempt from limits per address.
    Loopback,
    /// The first 32 bits (IPv4) or 56 bits (IPv6) of the address, zero-filled.
    Prefix([u8; 8]),
    /// Through this relay; or a key that stands for a relay and one address behind it (P15.14).
    Relay(PeerKey),
}

/// A proof of work to be found (P16.6): try candidates from `first` on with
/// [`hailmesh_wire::pow_search`]; 2^`bits` of them are expected.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct WorkOrder {
    /// The network.
    pub network: NetworkId,
    /// The key that owes the work.
    pub signer: PublicKey,
    /// Resolution-7 cell index of an offer, 0 for REQUESTs.
    pub cell: u64,
    /// When the proof will be used, to the hour.
    pub issued: Timestamp,
    /// Leading zero bits, 1 to 32.
    pub bits: u8,
    /// First candidate.
    pub first: u64,
}

/// Every event that is not a command of the node's user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Input {
    /// A gossip message that waits for its verdict.
    Gossip {
        /// The message's reference, to be named in the verdict.
        message: MessageRef,
        /// The topic.
        topic: Topic,
        /// The message.
        heard: Heard,
    },
    /// A peer asks (P5).
    Request {
        /// The id of the exchange, to be named in the reply.
        exchange: InboundId,
        /// The authenticated peer.
        peer: PeerKey,
        /// The frame without length and filler.
        frame: Vec<u8>,
    },
    /// A peer answers.
    Response {
        /// The exchange of ours.
        ask: OutboundId,
        /// The authenticated peer.
        peer: PeerKey,
        /// The frame without length and filler.
        frame: Vec<u8>,
    },
    /// An exchange of this node has failed. The peer may have received the frame or not (P5.7).
    SendFailed {
        /// The exchange of ours.
        ask: OutboundId,
        /// The peer.
        peer: PeerKey,
    },
    /// A peer is connected.
    PeerConnected {
        /// The peer.
        peer: PeerKey,
        /// Where the connection comes from.
        origin: Origin,
    },
    /// The last connection to a peer is gone.
    PeerGone {
        /// The peer.
        peer: PeerKey,
    },
    /// A peer subscribed to a topic.
    PeerSubscribed {
        /// The peer.
        peer: PeerKey,
        /// The topic.
        topic: Topic,
    },
    /// The addresses at which this node can be dialled have changed. They belong to one key, so a driver that has had
    /// any offers nothing after [`Update::KeyReplaced`](crate::Update::KeyReplaced) until it is told them again.
    Addresses(Vec<Address>),
    /// A proof of work that was ordered is found.
    Work {
        /// The order.
        order: WorkOrder,
        /// The proof.
        pow: [u8; 8],
    },
    /// The time of [`poll_timeout`](crate::Marketplace::poll_timeout) has come.
    Timeout,
}
