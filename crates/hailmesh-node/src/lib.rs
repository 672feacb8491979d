//! A Hailmesh node: the tokio event loop that connects the marketplace to the network and the journal.
//!
//! [`Node::start`] takes a home, reads the journal in it, opens the network and runs the
//! main loop: `select!` over the network, commands of the local user, the next timer of the
//! marketplace and the acknowledgements of the store. The loop decides nothing. It passes
//! inputs to the marketplace and carries out its outputs in order, each only when the
//! records before it are durable (P11.1).
//!
//! Everything else talks to the loop through a [`NodeHandle`]: commands, which are answered
//! when their effects are durable, queries, and a numbered stream of events. The HTTP API,
//! the command line and the tests use nothing else.
//!
//! * [`config`]: layered settings, each with its origin.
//! * [`home`] and [`keys`]: the folder, its lock, the identity key.
//! * [`clock`]: the only reader of the machine's clock.
//! * [`status`]: the state of a node and its problems.
//!
//! # When the store fails
//!
//! The state in memory is then ahead of the journal. The node halts at once, returns an
//! error to waiting callers and tries the store every second. When the store works again,
//! the node rebuilds the marketplace from the journal and continues. It never continues
//! without the store.
//!
//! # Logging
//!
//! Logs contain no coordinates, contacts, boarding codes or secrets. A key appears only as a short hash.
#![forbid(unsafe_code)]

mod changed_rides;
pub mod clock;
pub mod config;
pub mod contacts;
mod engine;
mod error;
mod events;
#[cfg(test)]
mod faults;
mod feed_id;
mod handle;
#[cfg_attr(target_family = "wasm", expect(dead_code, reason = "a browser has no home"))]
mod home_types;
pub mod invite;
mod journal_watch;
pub mod keys;
mod search;
mod settings;
pub mod simulation;
mod start;
pub mod status;

#[cfg(target_family = "wasm")]
mod browser;
#[cfg(not(target_family = "wasm"))]
mod native;
#[cfg(target_family = "wasm")]
use browser as platform;
#[cfg(not(target_family = "wasm"))]
use native as platform;

pub use engine::CarStatus;
pub use engine::fail_point::{FailPoint, FailPoints};
pub use engine::proof_of_work::set_work_solver;
pub use error::{NodeError, StartError};
pub use events::{EVENTS_KEPT, NodeEvent, NodeUpdate, UpdateStream, Watcher};
pub use hailmesh_market as market;
pub use hailmesh_net::{Multiaddr, PeerId, PeerInfo, peer_id};
pub use hailmesh_roads as roads;
#[cfg(not(target_family = "wasm"))]
pub use hailmesh_store::{Archive, FileId};
pub use hailmesh_store::{Store, StoreUrl, fleet, orders};
pub use hailmesh_wire as wire;
pub use handle::NodeHandle;
pub use handle::history::{RIDES_MAX, RidesPage};
pub use home_types::Losses;
pub use journal_watch::JournalWatch;
#[cfg(not(target_family = "wasm"))]
pub use native::stores::{ClearedStore, StoreReport};
pub use platform::home;
pub use search::{QuoteAnswer, SearchAnswer, SearchItem, SearchRequest};
pub use start::StartOptions;
pub use start::{FleetJournal, FleetNode, Node, NodeConfig, Started};
pub use status::diagnostics::Finding;
pub use status::{NodeStatus, Problem};
