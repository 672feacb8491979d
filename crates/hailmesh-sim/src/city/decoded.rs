//! Offers that a thread has decoded lately.
//!
//! Hundreds of hosts get the same offer, by gossip or from a peer. They share one decoded copy for each
//! thread: with one for all threads, the cores would take turns at its reference count.

use std::cell::RefCell;

use hailmesh_wire::Heard;

/// Offers that a thread remembers: several times as many as are live in a rush hour.
const CACHE_SLOTS: usize = 16_384;

thread_local! {
    static OFFER_CACHE: RefCell<Vec<Option<Heard>>> = RefCell::new(vec![None; CACHE_SLOTS]);
}

/// Wraps gossip bytes like [`Heard::new`], but decoded already if this thread has seen them lately.
pub(super) fn read(bytes: &[u8]) -> Heard {
    // A statement ends with its signature, whose first bytes are as good as a hash.
    let signature = bytes.last_chunk::<64>().unwrap_or(&[0; 64]);
    let place = usize::from(u16::from_le_bytes([signature[0], signature[1]])) % CACHE_SLOTS;
    OFFER_CACHE.with_borrow_mut(|decoded| match &mut decoded[place] {
        Some(known) if **known.bytes() == *bytes => known.clone(),
        other => other.insert(Heard::new(bytes)).clone(),
    })
}
