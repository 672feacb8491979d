//! Real nodes. `network` and `builder` start them, and `running` is what both sides share.
//!
//! * `driver`, `job`: a car and its side of a ride; `rider`, `ride`, `trip`: the other side.
//! * `placed_order`: a durable order; `ending`: how a ride has ended; `correction`: how both sides amend that.
//! * `city`: the same nodes in a simulated city; `cue`: what their calls tell its faults.

mod builder;
#[cfg(feature = "sim")]
mod city;
mod correction;
mod cue;
mod driver;
mod ending;
mod error;
mod job;
mod network;
mod payment;
mod placed_order;
mod ride;
mod rider;
mod running;
mod trip;

pub use builder::Builder;
#[cfg(feature = "sim")]
pub use city::{
    AnyNode, Coverage, Exploration, FaultKind, OnNode, OpenCity, SimulatedPassenger, SteppedCity,
};
pub use driver::{Ask, Driver};
pub use ending::{Ending, Receipt};
pub use error::Error;
pub use job::Job;
pub use network::Network;
pub use placed_order::PlacedOrder;
pub use ride::Ride;
pub use rider::Rider;
pub use trip::{Passenger, Trip};
