//! A small city in one process: real nodes, real swarms on loopback, real signatures.
//!
//! Everything goes through [`hailmesh_node::NodeHandle`], as it would from outside. What
//! people do is simulated: a driver drives to the pickup, the rider says the boarding code, the ride ends.
//! What nodes do is not simulated at all.
//!
//! * `command`: the flags and the output of `hailmesh demo`, and of the program that `cargo demo` runs;
//! * `city`: starts the nodes and connects each with a few others; `relay`: where other programs join;
//! * `streets`: the user's map, the built-in town, or a grid; `car`: where a car is on them;
//! * `people`: what drivers and riders do;
//! * `page`: the city in a browser, with `watch` for its riders; `visitor`: the nodes that its buttons start, and
//!   `handshake`: their agreements;
//! * `audit`: collects every receipt of both sides and looks for double bookings without
//!   trusting any node;
//! * `slow_link`: links with latency;
//! * `meter`: how long gossip takes, and whom it reaches;
//! * `figures`: percentiles, and what gossip cost.
#![forbid(unsafe_code)]

mod audit;
mod car;
pub mod city;
pub mod command;
pub mod figures;
mod handshake;
pub mod map;
pub mod meter;
mod page;
pub mod people;
mod relay;
mod run;
mod scene;
pub mod slow_link;
mod streets;
mod visitor;
mod watch;

pub use figures::{Delivery, Gossip, Report};
pub use run::run;
pub use scene::{DemoConfig, Scene};
pub use streets::Streets;
