//! What the programs `hailmesh` and `hailmesh-demo` share, so that both behave alike in a terminal and in scripts.
#![forbid(unsafe_code)]

pub mod exit;
pub mod flags;
pub mod output;
pub mod paths;
mod runtime;
#[cfg_attr(unix, path = "signals/unix.rs")]
#[cfg_attr(windows, path = "signals/windows.rs")]
pub mod signals;
pub mod telemetry;

pub use runtime::run;
