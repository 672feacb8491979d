//! An order keeps looking for a car until its passenger boards (ADR 0047). The crate is sans-I/O, and uses no clock or
//! randomness, so real nodes and a city's riders run the same rule.
//!
//! A caller stores each [`Order`]. It calls [`Order::advance`] with a [`RideReport`] of each of the order's rides,
//! whenever one has changed and at each [`LOOK_INTERVAL`], and carries out the [`Step`] that it gets.
//!
//! This crate serves the other crates of Hailmesh. Its items may change in any release; the stored form of an order
//! does not.
#![forbid(unsafe_code)]

mod order;
mod rate_limiter;
mod report;
mod saved_trip;
mod status;
mod step;
pub mod stored;

pub use order::{Digests, Order, OrderKind, OrderOptions, digest, digests};
pub use rate_limiter::SearchRateLimiter;
pub use report::{Reports, RideReport};
pub use saved_trip::{SavedTrip, Terms};
pub use status::{OrderReason, OrderState, OrderStatus};
pub use step::{LOOK_INTERVAL, Step, leaves_nothing_to_cancel};
