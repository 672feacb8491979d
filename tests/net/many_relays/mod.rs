//! Towns with many relays, of which each phone keeps two (P15.19).

mod growth;
mod placement;
mod rides;
mod town;
