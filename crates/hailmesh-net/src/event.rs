//! The commands to the service and its events.

use std::fmt;
use std::time::Duration;

use hailmesh_types::PeerKey;
use hailmesh_wire::Topic;
use hailmesh_wire::relays::GroupRelay;
use libp2p::Multiaddr;

/// Identifies a gossip message as one peer forwarded it, for the verdict.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MessageToken {
    /// The message id (P13.4).
    pub id: [u8; 16],
    /// The peer that forwarded it, which need not be its author.
    pub source: PeerKey,
}

/// The node's verdict on a gossip message (P13.6).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Verdict {
    /// Forward it.
    Accept,
    /// Drop it without blame.
    Ignore,
    /// Drop it and lower the score of all peers that sent it: only for faults that the
    /// forwarding peer could have seen from the bytes and the topic.
    Reject,
}

/// A command to the service. No command fails at once: its result is an [`Event`].
#[derive(Debug)]
pub enum Command {
    /// Publish a message of this node. If the topic has no subscribers, the service keeps
    /// the latest few for two minutes and sends them to the first subscriber.
    Publish {
        /// The topic.
        topic: Topic,
        /// The whole signed message.
        data: Vec<u8>,
    },
    /// Join a topic of this network; a topic beyond the limit of 512 (a relay: 16,384) is refused and logged.
    Subscribe(Topic),
    /// Leave a topic.
    Unsubscribe(Topic),
    /// The verdict on a message, due within two seconds of its [`Event::Gossip`].
    Judge {
        /// The message.
        message: MessageToken,
        /// The verdict.
        verdict: Verdict,
    },
    /// Send a request to a peer. The result is one [`Event::Response`] or
    /// [`Event::SendFailed`] within the exchange timeout. The service dials a peer that is
    /// not connected.
    Send {
        /// The node's number for this exchange, returned with the result.
        ask: u64,
        /// The peer.
        peer: PeerKey,
        /// Possible binary addresses of the peer, as in offers.
        addrs: Vec<Vec<u8>>,
        /// At most 8,188 bytes; padding is added here (P5.1).
        frame: Vec<u8>,
    },
    /// Answer an [`Event::Request`]. A late or second answer is ignored.
    Reply {
        /// The exchange as named by the request.
        exchange: u64,
        /// At most 8,188 bytes.
        frame: Vec<u8>,
    },
    /// Connect to a peer that is not connected.
    Reach {
        /// The peer.
        peer: PeerKey,
        /// Its possible binary addresses, as in offers.
        addrs: Vec<Vec<u8>>,
    },
    /// Connect to an address, with any peer unless the address names one.
    Dial {
        /// The address.
        addr: Multiaddr,
    },
    /// Where a peer may be dialled if the service needs more of them, as in offers. Only public
    /// addresses count.
    Learn {
        /// The peer.
        peer: PeerKey,
        /// Its possible binary addresses.
        addrs: Vec<Vec<u8>>,
    },
    /// Close all connections with a peer. It may reconnect.
    Disconnect {
        /// The peer.
        peer: PeerKey,
    },
    /// Set the application's part of a peer's gossip score (P13.11).
    SetScore {
        /// The peer.
        peer: PeerKey,
        /// Points; negative for abuse. Clamped to ±10,000; not-a-number is ignored.
        score: f64,
    },
}

/// An event of the service.
#[derive(Debug, Clone, PartialEq)]
pub enum Event {
    /// A message to judge.
    Gossip {
        /// Identifies it in [`Command::Judge`].
        message: MessageToken,
        /// The topic.
        topic: Topic,
        /// The whole signed message, at most 4,096 bytes: larger ones are rejected here.
        data: Vec<u8>,
    },
    /// A request of a peer; answer with [`Command::Reply`] within the exchange timeout.
    Request {
        /// The number of the exchange, for the reply.
        exchange: u64,
        /// The authenticated peer.
        peer: PeerKey,
        /// The frame, without padding.
        frame: Vec<u8>,
    },
    /// The answer of a peer.
    Response {
        /// The node's number for the exchange.
        ask: u64,
        /// The authenticated peer.
        peer: PeerKey,
        /// The frame, without padding.
        frame: Vec<u8>,
    },
    /// An exchange has failed. The peer may have processed the request all the same.
    SendFailed {
        /// The node's number for the exchange.
        ask: u64,
        /// The peer.
        peer: PeerKey,
        /// The reason.
        reason: SendFailure,
    },
    /// The first connection with a peer is established, or one that replaces those of before: they were
    /// dead, or led over a relay.
    Connected {
        /// The peer.
        peer: PeerKey,
        /// The remote end.
        addr: Multiaddr,
        /// Whether the peer dialled.
        inbound: bool,
    },
    /// The last connection with a peer has ended.
    Disconnected {
        /// The peer.
        peer: PeerKey,
    },
    /// A new address on which this node listens.
    Listening {
        /// A concrete address: an unspecified one yields one for each interface.
        addr: Multiaddr,
    },
    /// [`crate::Handle::addresses`] has changed, because of a relay or because others can dial this node.
    Addresses,
    /// This node has lost an address, and has others: its connections may be dead, and what its peers
    /// know of it is wrong. Start the service again.
    Moved,
    /// The node has too few peers and knows no more to dial: answer with [`Command::Learn`], if
    /// anybody is known. It comes at most every ten seconds.
    PeersWanted,
    /// A listener has stopped.
    ListenFailed {
        /// Its last address, if it had one.
        addr: Option<Multiaddr>,
        /// The reason.
        reason: String,
    },
    /// A bootstrap address, or one of [`Command::Dial`], did not answer. The service tries
    /// bootstrap addresses again.
    DialFailed {
        /// The address.
        addr: Option<Multiaddr>,
        /// The expected peer.
        peer: Option<PeerKey>,
        /// The reason.
        reason: String,
    },
    /// A peer of another network, or of none; the service disconnects it.
    WrongNetwork {
        /// The peer.
        peer: PeerKey,
        /// The protocol that it announces, at most 64 printable characters.
        theirs: String,
    },
    /// The result of publishing a message.
    Published {
        /// The topic.
        topic: Topic,
        /// The result.
        outcome: PublishOutcome,
    },
    /// A peer listens to a topic of this network. The node hears it when the peer joins, whether it
    /// listens itself or not, for at most 512 topics a peer; and of up to four peers when it joins the
    /// topic itself. Gossip has no history, but such a peer can tell what was said.
    Subscribed {
        /// The peer.
        peer: PeerKey,
        /// The topic.
        topic: Topic,
    },
    /// A peer reads messages more slowly than they come.
    SlowPeer {
        /// The peer.
        peer: PeerKey,
        /// Messages that were dropped for it since the last report.
        dropped: usize,
    },
    /// A connected bootstrap peer, or a partner of one, says that it keeps mail (P33.4).
    KeepsMail {
        /// The peer.
        peer: PeerKey,
    },
    /// The node has learned which relays name each other as partners, or that has changed (P15.19).
    Relays {
        /// Each group of such relays.
        groups: Vec<Vec<GroupRelay>>,
        /// For [`crate::Config::stored_relays`] of the next run; empty without partners.
        record: Vec<u8>,
    },
    /// The relay of a connected peer has given a pseudonym of its address (P15.14).
    Origin {
        /// The peer.
        peer: PeerKey,
        /// A name that all peers at one address behind one relay share.
        pseudonym: PeerKey,
    },
    /// A peer has left a topic.
    Unsubscribed {
        /// The peer.
        peer: PeerKey,
        /// The topic.
        topic: Topic,
    },
    /// The way to other nodes has been measured, or has changed (P12.2).
    Path {
        /// The usual round trip to another driver or rider.
        round_trip: Duration,
        /// Whether a relay forwards this node's gossip, and so knows all offers around it.
        has_relay: bool,
    },
}

/// The result of publishing a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum PublishOutcome {
    /// It is on its way to at least one peer.
    Sent,
    /// The topic has no subscribers; the service keeps the message for a while.
    Kept,
    /// The same bytes were published before.
    Duplicate,
    /// The queues of all peers are full.
    Dropped,
    /// It is larger than 4,096 bytes, or its topic belongs to another network.
    Refused,
}

impl PublishOutcome {
    /// The name for logs and metrics.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Sent => "sent",
            Self::Kept => "kept",
            Self::Duplicate => "duplicate",
            Self::Dropped => "dropped",
            Self::Refused => "refused",
        }
    }
}

/// Why an exchange failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum SendFailure {
    /// No address is known, or none answers.
    Unreachable,
    /// No answer within the exchange timeout.
    Timeout,
    /// The connection ended before the answer.
    Closed,
    /// The peer closed the stream without an answer.
    NoAnswer,
    /// The peer does not speak the protocol.
    Unsupported,
    /// The answer was not a frame (P5.1).
    BadAnswer,
    /// Too many exchanges wait for this peer, or in total.
    Busy,
    /// The frame is larger than 8,188 bytes.
    TooLarge,
}

impl SendFailure {
    /// The name for logs and metrics.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Unreachable => "unreachable",
            Self::Timeout => "timeout",
            Self::Closed => "closed",
            Self::NoAnswer => "no_answer",
            Self::Unsupported => "unsupported",
            Self::BadAnswer => "bad_answer",
            Self::Busy => "busy",
            Self::TooLarge => "too_large",
        }
    }
}

impl fmt::Display for SendFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Unreachable => "the peer cannot be reached",
            Self::Timeout => "no answer in time",
            Self::Closed => "the connection ended before an answer came",
            Self::NoAnswer => "the peer closed the exchange without an answer",
            Self::Unsupported => "the peer does not speak the match protocol",
            Self::BadAnswer => "the answer was not a frame",
            Self::Busy => "too many exchanges at once",
            Self::TooLarge => "the frame is larger than 8,188 bytes",
        })
    }
}

/// A connected peer.
#[derive(Debug, Clone, PartialEq)]
pub struct PeerInfo {
    /// Its key.
    pub key: PeerKey,
    /// The remote ends of its connections.
    pub addrs: Vec<Multiaddr>,
    /// Milliseconds since the first of them was established.
    pub connected_ms: u64,
    /// Whether the peer dialled the first of them.
    pub inbound: bool,
    /// Number of topics in which it exchanges full messages with this node.
    pub mesh_topics: usize,
    /// Its gossip score (P13.11).
    pub score: f64,
    /// Its software, as it announces it, at most 64 printable characters.
    pub agent: Option<String>,
}
