//! Tests with real swarms on loopback. No test sleeps: every step waits for an event, with
//! a timeout.

mod echoes;
mod exchange;
mod gossip;
mod narrow_line;
mod peers;
mod raw;
mod relay;
mod support;
