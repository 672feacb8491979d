//! The bound of applications that wait for a clerk (P28.4).

use std::collections::BTreeMap;

/// Maximum number of applications that wait.
pub const WAITING_MAX: usize = 1_000;

/// The application to evict for a new one: none while there is room, else the newest of the source that has
/// the most in the newer half. So a flood evicts its own applications, and never the older half.
///
/// `waiting` has the source of each application, such as the prefix of its address, the oldest first.
#[must_use]
pub fn eviction_candidate<S: Ord>(waiting: &[S]) -> Option<usize> {
    if waiting.len() < WAITING_MAX {
        return None;
    }
    let mut by_source: BTreeMap<&S, (usize, usize)> = BTreeMap::new();
    for (index, source) in waiting.iter().enumerate().skip(WAITING_MAX / 2) {
        let (count, newest) = by_source.entry(source).or_default();
        (*count, *newest) = (*count + 1, index);
    }
    by_source.into_values().max().map(|(_, newest)| newest)
}
