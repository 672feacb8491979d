//! The marketplace as deterministic, sans-I/O state machines: the offer book (an rstar R-tree), matching, the handshake
//! and rides.
//!
//! # Persist before send
//!
//! [`Marketplace`] neither reads a clock nor performs I/O. It is told what happened
//! with [`Marketplace::handle_input`] or [`Marketplace::execute`], and asked what to do
//! with [`Marketplace::poll_output`]. **After every input, drain `poll_output` until it
//! returns `None` before the next input, carry the outputs out in order, and let
//! nothing that follows an [`Output::Persist`] leave the machine before those records
//! are durable.** A signed binding statement that was sent but not stored can be
//! contradicted after a crash; that is how people get booked twice.
//!
//! If a batch cannot be made durable, drop the marketplace and build a new one with
//! [`Marketplace::recover`] once the store works again: memory has run ahead of it. All
//! that may still be asked of the old one is [`Marketplace::final_withdrawal`].
//!
//! [`Action`] and [`Update`] may gain variants. Refusals and notices carry [`codes`].
//!
//! # The caller's loop
//!
//! ```
//! use hailmesh_market::{Action, Config, Input, Keys, Marketplace, Output, Role};
//! use hailmesh_types::{Private, Timestamp};
//!
//! let mut now = Timestamp::from_millis(1_800_000_000_000)?;
//! let identity = hailmesh_wire::SigningKey::from_bytes(&[1; 32]);
//! let keys = Keys { role: Some(Role::Rider), identity, transport: None, lost: false, new_host: false };
//! let mut market = Marketplace::new(Config::default(), keys, [2; 32], now)?;
//! market.execute(now, Action::Move(Private("40.758,-73.985".parse()?)))?;
//!
//! let mut journal = Vec::new();
//! let mut network = Vec::new();
//! for _turn in 0..3 {
//!     // Carry out the outputs, in their order.
//!     while let Some(output) = market.poll_output() {
//!         match output {
//!             // A real caller waits here until the disk has the records.
//!             Output::Persist(records) => journal.extend(records),
//!             Output::Notify(update) => println!("{update:?}"),
//!             output => network.push(output),
//!         }
//!     }
//!     // Wait for a message, an action of the user, or the next timer. Here only time passes.
//!     let Some((due, _)) = market.poll_timeout() else { break };
//!     now = due;
//!     market.handle_input(now, Input::Timeout);
//! }
//! assert!(!journal.is_empty(), "the rider has stored a key");
//! assert!(network.iter().any(|output| matches!(output, Output::Subscribe(_))));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Where to find what
//!
//! * `marketplace`: the entry point; `driver`, `rider`: the two sides, which do not know each other.
//! * `shared`: the parts that both sides use, from `context` to `ride`, an agreement from its first signature to its
//!   receipt; [`topics`]: how far around a node listens.
//! * [`notes`]: what the two people of a ride tell each other; [`route`]: its stops and changes.
//! * [`admission`] lets an offer into the [`book`] in the order of P13.7; [`trust`] knows
//!   certificates, contradictions and bans; [`coop`]: what an issuer adds.
//! * [`matching`]: which partner to ask and when, and why the others were passed over; [`rules`]: one's own say in that.
//! * [`handshake`]: the transition tables of P6 and P7, with no time, keys or
//!   randomness in them. They are what a model checker explores and what runs.
//! * [`journal`]: what must be remembered; `marketplace/recover.rs`: how it is read back.
//!
//! Four words have one meaning each in private names. A node *asks* another node, never its user. It has *heard* what
//! has come from another node; its own statements are *delivered*. A *told* figure is one that a node states to another.
//! An *evaluation* is one pass of a rider's search over the market.
//!
//! Clause numbers such as `P6.4` refer to `docs/protocol.md` and `docs/tactics.md`.
#![forbid(unsafe_code)]

mod action;
pub mod admission;
pub mod audit;
pub mod book;
pub mod codes;
pub mod command;
pub mod config;
mod context;
pub mod coop;
mod driver;
mod estimator;
#[doc(hidden)]
pub mod handover;
pub mod handshake;
pub mod input;
pub mod journal;
pub mod limits;
mod marketplace;
pub mod matching;
mod offers;
mod order;
pub mod output;
mod peers;
mod preferences;
mod quote;
mod ride;
mod rider;
pub mod rules;
pub mod seeded_bug;
mod shared;
mod signing;
pub mod tables;
pub mod timers;
pub mod topics;
pub mod trust;
mod update;
pub mod view;
mod whereabouts;

pub use action::{Action, Response};
pub use command::{Completion, DriverProfile, TaximeterReading};
pub use config::{Config, ConfigError, Timers};
#[doc(hidden)]
pub use driver::BREAK_MAX;
pub use driver::plan::{DriverStep, PlannedRide};
pub use hailmesh_types::Role;
pub use hailmesh_wire::{BillParts, FareBasis};
pub use input::{InboundId, Input, MessageRef, Origin, OutboundId, WorkOrder};
pub use journal::{Record, RecoverError, RideId, SlotRef};
pub use marketplace::Marketplace;
pub use notes::{MovementEntry, NoteCommand, RideNotes};
pub use order::DeskTerms;
pub use order::{RideOrder, STOPS_MAX, Waypoint};
pub use output::{Output, Verdict};
pub use peers::link::NetworkPath;
pub use preferences::Preferences;
pub use quote::Quote;
pub use ride::Step;
pub use ride::boarding::{Boarding, DRIVERS_END_TIMEOUT};
pub use ride::correction::{Correction, Corrections};
pub use ride::details::RideDetails;
pub use ride::earlier_car::EarlierCar;
pub use ride::fare::Fare;
pub use ride::history::StoredRide;
pub use ride::mail;
pub use ride::other_cars::OtherCar;
pub use ride::position::CarArea;
pub use ride::possible::PossibleAction;
pub use ride::view::{Disputed, RideView};
pub use ride::watch::{CarVerdict, WatchFacts};
pub use ride::{notes, route, write_boarding_secret};
pub use signing::Keys;
pub use timers::Timer;
pub use topics::published_cell::START_RESOLUTION;
pub use update::Update;
pub use view::{Choice, NoMatch, Repositioning, SideState, Snapshot, Trip, Wanted};
