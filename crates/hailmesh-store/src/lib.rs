//! A node's write-ahead journal: in SQLite or Postgres through sqlx, in a key-value store, or in memory.
//!
//! A [`Store`] keeps the [`Record`](hailmesh_market::Record)s that a marketplace emits
//! (P11). One batch is one transaction, durable when [`Store::append`] returns;
//! [`Store::load`] gives an equivalent sequence back after a restart. Nothing that a batch
//! promises may be sent before its `append` has returned.
//!
//! # When an append fails
//!
//! * [`Error::Conflict`]: the records contradict what is stored, as two live bindings
//!   would. Nothing of the batch was stored. Either the caller has a bug, or this is a copy
//!   of a journal that another node uses (P24.8): sign nothing more.
//! * [`Error::Unavailable`]: the machine failed (disk full, connection lost). Whether the
//!   batch was stored is *unknown*: drop the marketplace, and build a new one from
//!   [`Store::load`] once that works again. The store reconnects by itself.
//! * [`Error::Missing`]: the journal has gone. The store creates no other, and stays unusable.
//!
//! The same holds when the future of an append is dropped before it is finished.
//!
//! # Constraints
//!
//! The constraints of the databases refuse forbidden records (P11.5), so that even a bug in
//! this crate cannot bind a person twice: see `migrations/sqlite` and `migrations/postgres`
//! in the repository. In memory and over a [`KeyValue`] the same rules are plain Rust, and one
//! conformance suite, `tests/store`, runs on all four.
//!
//! # Locking
//!
//! A journal belongs to one identity and to one running node (P17.4). SQLite holds an
//! exclusive lock on its file; Postgres holds an advisory lock for the identity as long as
//! the connection lives. The database counts its openings: if a store has lost its
//! connection and another node has used the journal in the meantime, the store refuses to
//! continue. Postgres behind a transaction pooler cannot keep that lock and is refused.
//!
//! # Migrations
//!
//! Opening migrates a journal of any earlier format. It refuses that of a newer version
//! with [`Error::Newer`] and leaves it unchanged. [`Store::inspect`] tells which applies.
//!
//! # Out of scope
//!
//! There is no query language and no clock. Decisions are the market's; this
//! crate neither interprets statements nor resolves contradictions.
#![forbid(unsafe_code)]

mod contacts;
mod error;
pub mod fleet;
mod journal;
mod key_value;
mod memory;
pub mod orders;
mod rows;
mod store;
mod url;
mod witness;

// The one place of this crate that knows the platform.
#[cfg(target_family = "wasm")]
mod browser;
#[cfg(not(target_family = "wasm"))]
mod native;
#[cfg(target_family = "wasm")]
use browser as platform;
#[cfg(not(target_family = "wasm"))]
use native as platform;

pub use contacts::{CONTACTS_KEPT, EndedRides};
pub use error::Error;
pub use journal::Reply;
pub use key_value::{Change, KeyValue};
#[cfg(not(target_family = "wasm"))]
pub use native::{
    Archive, Condition, FileId, Inspection, Tls, free_bytes, give_to_owner_of_folder, room_beside,
};
pub use rows::{BANS_KEPT, ERASED_KEYS_KEPT, EVIDENCE_KEPT, PEER_ADDRESS_BYTES_MAX, PEERS_KEPT};
pub use store::{Options, Store};
pub use url::StoreUrl;
pub use witness::Witness;
