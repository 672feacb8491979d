//! Accepts HTTP connections and WebSockets, within bounds. A relay's site, the demo and the simulator's pages share it.
#![forbid(unsafe_code)]

pub mod limiter;
pub mod local_names;
mod loopback;
pub mod page;
pub mod server;
pub mod socket;

pub use loopback::LoopbackSocket;
