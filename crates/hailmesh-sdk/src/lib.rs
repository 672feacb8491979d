//! Hailmesh is a ride marketplace without a server. This crate runs its rider and driver nodes in your program, and
//! a simulated city in your tests. A [rule](rules) of your own runs unchanged in both.
//!
//! | feature | gives | begin with |
//! |---|---|---|
//! | `node` (default) | real nodes, on tokio | `Network`, `Driver`, `Rider` |
//! | `sim` (default) | the simulator; no network stack, database or runtime | `City`, `Dispatcher` |
//! | both | your own nodes in a simulated city | `OpenCity::run`, `OpenCity::explore` |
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

#[cfg(feature = "node")]
#[doc(inline)]
pub use hailmesh_account::orders::{FeedEntry, FeedPage, OrderReason, OrderState, OrderStatus};
#[doc(inline)]
pub use hailmesh_market::codes::WaitsFor;
pub use hailmesh_market::rules;
#[cfg(feature = "sim")]
#[doc(inline)]
pub use hailmesh_sim::{City, Dispatcher, Report};
#[doc(inline)]
pub use hailmesh_types as types;
#[cfg(all(feature = "node", feature = "sim"))]
#[doc(hidden)]
pub use nodes::{AnyNode, SteppedCity};
#[cfg(feature = "node")]
pub use nodes::{
    Ask, Builder, Driver, Ending, Error, Job, Network, Passenger, PlacedOrder, Receipt, Ride, Rider, Trip,
};
#[cfg(all(feature = "node", feature = "sim"))]
pub use nodes::{Coverage, Exploration, FaultKind, OnNode, OpenCity, SimulatedPassenger};

/// What a node reports, and its full interface, which adds ratings, disputes and changes of a route.
#[cfg(feature = "node")]
pub mod node {
    #[doc(inline)]
    pub use hailmesh_market::{
        Action, BillParts, Boarding, CarArea, Choice, Completion, Correction, Corrections, Disputed,
        DriverProfile, DriverStep, EarlierCar, Fare, FareBasis, MovementEntry, NoMatch, NoteCommand,
        OtherCar, PossibleAction, Preferences, Quote, Repositioning, Response, RideDetails, RideId,
        RideNotes, RideOrder, RideView, SideState, Snapshot, Step, TaximeterReading, Update, Wanted,
        Waypoint,
        codes::{BoardingRefusal, Notice, Objection, Reason, Refusal, RefusalKind},
        matching::Explain,
        notes::Message,
        route::{ChangeQuote, ChangeState, ChangeView, Itinerary, NewRoute, RouteCommand},
    };
    #[doc(inline)]
    pub use hailmesh_node::{
        NodeError, NodeEvent, NodeHandle, NodeStatus, NodeUpdate, Problem, QuoteAnswer, RidesPage,
        SearchAnswer, SearchItem, SearchRequest, StartError, UpdateStream, config,
        wire::{
            AcceptMode, Balance, Movement, MovementKind, PaymentMethod, Phrase, ReceiptFacts, RideAccount,
            RideEnding, RideState, Sum, VehicleCard,
        },
    };
}

/// The simulator. Begin with [`City`]: it runs rules, prices or a [`Dispatcher`] of your own, and returns a [`Report`].
///
/// Cargo does not optimise the dependencies of your tests, unless your `Cargo.toml` says so. A city spends its time in
/// these crates:
///
/// ```toml
/// [profile.dev.package]
/// curve25519-dalek.opt-level = 2
/// hailmesh-market.opt-level = 2
/// hailmesh-roads.opt-level = 2
/// hailmesh-sim.opt-level = 2
/// hailmesh-wire.opt-level = 2
/// ```
#[cfg(feature = "sim")]
pub mod sim {
    #[doc(inline)]
    pub use hailmesh_sim::{
        Batch, BuiltIn, ByRule, City, Dispatcher, DriverCounts, FareLimit, FreeCar, Order, Reason, Report,
        RideOutcome, RuleFigures, RunOutcome, Scenario, Unserved, WaitingRequest,
        adversary::Behaviour,
        city::{Run, RunError, Settings, SettingsError, Violation},
        report::{Figures, FirstCar, HeadingRides, SearchTimes},
        scenario::{GridCity, ScenarioError},
    };
}

/// The names that most programs need: `use hailmesh_sdk::prelude::*`.
///
/// Rules and timeouts use this `Duration` of the standard library. Signed values, such as a tariff, use
/// [`types::Duration`].
///
/// `Order` is an instruction that a simulated `Dispatcher` gives to a car. The order that a rider places, with
/// `Rider::place_order`, is a `PlacedOrder`.
pub mod prelude {
    #[doc(no_inline)]
    pub use std::time::Duration;

    #[cfg(all(feature = "node", feature = "sim"))]
    #[doc(no_inline)]
    pub use crate::OpenCity;
    #[cfg(feature = "sim")]
    #[doc(no_inline)]
    pub use crate::sim::{Batch, City, Dispatcher, FareLimit, Order, Report};
    #[doc(no_inline)]
    pub use crate::{
        rules::{Car, DriverRule, Request, RiderRule, SampleMarket, Surroundings},
        types::{Amount, Currency, GeoPoint, Money, Tariff},
    };
    #[cfg(feature = "node")]
    #[doc(no_inline)]
    pub use {
        crate::{
            Ask, Driver, Ending, FeedEntry, Job, Network, OrderState, Passenger, PlacedOrder, Receipt, Ride,
            Rider, Trip,
            node::{Boarding, Completion, NodeEvent, RideId, RideState, Update},
        },
        futures::{Stream, StreamExt},
    };
}
