//! How nodes behind NAT are reached: through relays, and then directly.

pub(crate) mod circuits;
pub(crate) mod deferred;
pub(crate) mod identification;
pub(crate) mod load;
pub(crate) mod origins;
pub(crate) mod punch;
pub(crate) mod relays;
pub(crate) mod server;
