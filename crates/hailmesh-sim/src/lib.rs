//! A deterministic discrete-event simulator that runs the production marketplace.
//!
//! Begin with [`City`]: it runs rules, prices or a [`Dispatcher`] of your own, and returns a [`Report`].
//!
//! [`cluster`] is a few marketplaces, the people at them, a network and journals. The crash tests, the fuzzer and the
//! market's own tests run in it. [`city`] is a whole city of them. [`checker`] checks the invariants of both.
//! Trip files, reports and a co-op's day are in the crate `hailmesh-sim-tools`.
//!
//! # What is real and what is modelled
//!
//! Every car and every rider is a host that holds the production
//! [`hailmesh_market::Marketplace`]: real statements, real codec, real admission, real
//! handshake, a journal behind the write-ahead rule. A host knows nothing but what
//! reached it as bytes. Modelled are the things around it: roads and what driving on
//! them takes ([`roads`]), who wants to go where ([`scenario`]), how people behave, how
//! long messages take and which are lost, how gossip spreads, when machines fail, and
//! what their clocks say ([`city`]).
//!
//! Central dispatchers with full information are the [`baseline`]. They show how good matches could be with central
//! control. Drivers who decide by hand are the same people on both sides ([`driver_model`]).
//!
//! # Determinism
//!
//! The crate reads no clock, no files and no entropy. A run depends on its scenario, its
//! settings and its seed, and not on the number of threads. A hash over everything that
//! happened shows that ([`outcome::RunOutcome::trace_hash`]).
#![forbid(unsafe_code)]

pub mod adversary;
pub mod baseline;
pub mod built_in_town;
pub mod checker;
pub mod city;
pub mod cluster;
pub mod draws;
pub mod driver_model;
pub mod effect_hash;
mod experiment;
pub mod import;
pub mod outcome;
pub mod policy;
pub mod quoted;
pub mod report;
pub mod roads;
pub mod scenario;
mod settings_error;
pub mod start_time;
mod traffic;
mod unserved;

pub use baseline::dispatcher::batch::{Batch, BuiltIn, Dispatcher, FreeCar, Order, WaitingRequest};
pub use city::{ByRule, FareLimit, Report, RuleFigures};
pub use driver_model::{DriverCounts, DriverModel};
pub use experiment::City;
pub use outcome::{Moment, RideOutcome, RunOutcome, Traffic};
pub use policy::{Policy, PolicyError, Rule};
pub use roads::{Junction, Knowledge, Roads};
pub use scenario::Scenario;
pub use unserved::{Reason, Unserved};
