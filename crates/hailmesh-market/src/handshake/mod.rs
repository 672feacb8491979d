//! The handshake as two transition tables (P6, P7).
//!
//! [`DriverChain::transition`] and [`RiderChain::transition`] are pure: no time, no keys, no
//! randomness. The caller checks a statement first (signature, bounds, fare, certificates) and
//! passes the result in the event. It also sets the timers, by the state. Every arm names its
//! clause. A transition returns *writes, then sends*, and nothing is sent before the writes are
//! durable (P11.1).
//!
//! The same functions run in a node, in the simulator and under a model checker.

mod driver;
mod driver_chain;
mod rider;

pub use driver::{
    DriverEvent, DriverLane, DriverSend, DriverSlot, DriverWrite, Guard, Held, LaneState, PastSlot,
};
pub use driver_chain::DriverChain;
pub use rider::{Binding, PastBinding, RiderChain, RiderEvent, RiderSend, RiderSlot, RiderState, RiderWrite};

/// The result of a transition: durable writes first, then sends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transition<W, S> {
    /// The changes to be made durable in one transaction, together with the statements that are signed for it.
    pub writes: Vec<W>,
    /// The messages to send once the writes are durable.
    pub sends: Vec<S>,
}

impl<W, S> Transition<W, S> {
    /// Nothing changes and nothing is sent (P6.23).
    #[must_use]
    pub const fn nothing() -> Self {
        Self { writes: Vec::new(), sends: Vec::new() }
    }

    fn send(send: S) -> Self {
        Self { writes: Vec::new(), sends: vec![send] }
    }

    fn write(write: W, sends: Vec<S>) -> Self {
        Self { writes: vec![write], sends }
    }
}
