//! Hailmesh is a ride marketplace without a server. This crate runs its rider and driver nodes in your program, and
//! a simulated city in your tests. A [rule](rules) of your own runs unchanged in both.
//!
//! | feature | gives | begin with |
//! |---|---|---|
//! | `node` (default) | real nodes, on tokio | `Network`, `Driver`, `Rider` |
//! | `sim` (default) | the simulator; no network stack, database or runtime | `City`, `Dispatcher` |
//! | `postgres` | journals in Postgres | `Builder::store` |
//!
//! # A ride
//!
//! The program also needs `tokio`, with its features `macros` and `rt-multi-thread`.
//!
//! ```no_run
#![doc = include_str!("../examples/ride.rs")]
//! ```
//!
//! # A rule, tested in a city
//!
//! ```no_run
#![doc = include_str!("../tests/sdk/readme.rs")]
//! ```
//!
//! `Driver::at(place).rule(LongRides).start(&network)` runs that rule in a real node.
//! The module `sim` names the settings that make a city fast in a debug build.
//!
//! Numbers such as P14.7 name clauses of the protocol, `docs/protocol.md` in the repository.
#![forbid(unsafe_code)]

#[cfg(feature = "node")]
#[doc(hidden)]
pub mod joining;
#[cfg(feature = "node")]
mod nodes;

#[doc(inline)]
pub use hailmesh_market::rules;
#[cfg(feature = "sim")]
#[doc(inline)]
pub use hailmesh_sim::{self as sim, City, Dispatcher, Report};
#[doc(inline)]
pub use hailmesh_types as types;
#[cfg(feature = "node")]
pub use nodes::{Builder, Driver, Error, Job, Network, Receipt, Ride, Rider, Trip};

/// What a node reports, and its full interface: quotes, stops, messages, ratings and disputes.
#[cfg(feature = "node")]
pub mod node {
    #[doc(inline)]
    pub use hailmesh_market::{
        Action, Completion, DriverProfile, Event, NoMatch, NoteCommand, Response, RideId, RideOrder,
        RideRequest, RideView, Update, Waypoint,
        codes::{BoardingRefusal, Refusal},
    };
    #[doc(inline)]
    pub use hailmesh_node::{
        ActionError, EventItem, NodeError, NodeEvent, NodeHandle, NodeStatus, NodeUpdate, Numbered,
        QuoteAnswer, SearchAnswer, SearchRequest, StartError, UpdateStream, config,
        wire::{ReceiptFacts, RideState},
    };
    #[doc(no_inline)]
    pub use hailmesh_node::{market, wire};
}

/// The names that most programs need: `use hailmesh_sdk::prelude::*`.
///
/// Rules and timeouts use this `Duration` of the standard library. Signed values, such as a tariff, use
/// [`types::Duration`].
pub mod prelude {
    #[doc(no_inline)]
    pub use std::time::Duration;

    #[cfg(feature = "sim")]
    #[doc(no_inline)]
    pub use crate::sim::{Batch, City, Dispatcher, FareLimit, Order, Report};
    #[doc(no_inline)]
    pub use crate::{
        rules::{Car, DriverRule, Request, RiderRule, Surroundings},
        types::{Amount, Currency, GeoPoint, Money, Tariff},
    };
    #[cfg(feature = "node")]
    #[doc(no_inline)]
    pub use {
        crate::{
            Driver, Job, Network, Receipt, Ride, Rider, Trip,
            node::{RideState, Update},
        },
        futures::{Stream, StreamExt},
    };
}
