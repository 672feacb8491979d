//! A hash over the content of all that the marketplaces of a run do, in order: records, frames and
//! notices. An edit that keeps it has changed no behaviour.
//!
//! The trace hash covers only each event's time, kind and length. This one also depends on the version of Rust.

use std::cell::RefCell;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use hailmesh_market::{Marketplace, Output};

thread_local! {
    static HASHER: RefCell<Option<DefaultHasher>> = const { RefCell::new(None) };
}

/// The result of a run that stays on this thread, and the hash of its effects.
pub fn of<T>(run: impl FnOnce() -> T) -> (T, u64) {
    HASHER.set(Some(DefaultHasher::new()));
    let result = run();
    (result, HASHER.take().unwrap_or_default().finish())
}

/// Adds an effect of a host to the hash, if one is being made.
pub fn note(host: usize, at_ms: u64, output: &Output) {
    HASHER.with_borrow_mut(|hasher| {
        let Some(hasher) = hasher else { return };
        (host, at_ms, output).hash(hasher);
    });
}

/// The next effect of a host's marketplace.
pub(crate) fn poll(market: &mut Marketplace, host: usize, at_ms: u64) -> Option<Output> {
    market.poll_output().inspect(|output| note(host, at_ms, output))
}
