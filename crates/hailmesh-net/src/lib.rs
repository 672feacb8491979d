//! The libp2p network layer of a Hailmesh node.
//!
//! A [`Service`] runs one libp2p swarm on a task of its own. It does three
//! things, and does not interpret the messages:
//!
//! * **Gossip** (P13): messages on topics. The service forwards a message only after the
//!   node's verdict with [`Command::Judge`]; after about four seconds a verdict comes too
//!   late.
//! * **Exchanges** (P5.1): one padded frame to one peer, one padded frame back. A
//!   [`Command::Send`] ends in exactly one [`Event::Response`] or [`Event::SendFailed`],
//!   and neither changes an agreement: only the signed statements in the frames do.
//! * **Peers** (P15): the service dials bootstrap addresses, stored peers and peers of the
//!   local network again, with exponential backoff, as long as it needs them. If it cannot be dialled
//!   itself, others reach it through relays, and the two go on directly where their routers let them.
//!   A browser dials the WebSocket of a relay, and reaches all others through it.
//!
//! # Usage and backpressure
//!
//! [`Service::start`] returns when every listen address is bound, with a cloneable
//! [`Handle`] that takes [`Command`]s and with the one receiver of [`Events`]. Both queues
//! are bounded. If the node is slow to read events, the service stops reading from the
//! network, and the peers wait. It always accepts commands, so a node that sends commands
//! while it handles an event cannot cause a deadlock.
//!
//! # Resource limits
//!
//! Every queue, table and text that a peer can fill has a named limit in [`Limits`], in
//! [`GossipConfig`] or beside the table itself: connections in all, per peer and per
//! address; streams per connection; frames in bytes and in seconds; topics per peer;
//! remembered peers in all and per address prefix.
//!
//! # Out of scope
//!
//! This crate does not decode statements, verify their signatures, write files or
//! read the environment.
//!
//! Log lines hold neither the cell in a topic (below trace level) nor two keys of peers.
#![forbid(unsafe_code)]

mod activity;
mod address;
mod config;
mod discovery;
mod error;
mod event;
mod exchange;
#[cfg_attr(target_family = "wasm", expect(dead_code, reason = "a browser has no port"))]
mod fleet;
mod gossip;
mod metrics;
mod nat;
mod refusals;
mod saturation;
#[cfg_attr(target_family = "wasm", expect(dead_code, reason = "only a native relay serves browsers"))]
mod service;
mod shared_transport;
mod tap;

// The one place of this crate that knows the platform.
#[cfg(target_family = "wasm")]
mod browser;
#[cfg(not(target_family = "wasm"))]
mod native;
#[cfg(target_family = "wasm")]
use browser as platform;
#[cfg(not(target_family = "wasm"))]
use native as platform;

pub use address::web::{BRIDGE_PATH, BridgeTarget};
pub use address::{peer_id, peer_key};
pub use config::limits::Limits;
pub use config::{Config, ConfigError, DiscoveryConfig, GossipConfig, LISTEN, ScoreConfig};
pub use error::{Error, ListenReason};
pub use event::{Command, Event, MessageToken, PeerInfo, PublishOutcome, SendFailure, Verdict};
pub use exchange::{FRAME_CONTENT_BYTES_MAX, MATCH_PROTOCOL};
pub use fleet::{Cars, Circuit, FleetRole};
pub use libp2p::{Multiaddr, PeerId};
pub use service::detached;
pub use service::{Closed, Events, Handle, NotTaken, Service, Started};
pub use tap::{Tap, Tapped};

/// Maximum size in bytes of a message on a WebSocket (P15.13).
pub const WEB_MESSAGE_BYTES_MAX: usize = 65_536;
