//! Towns with many relays, of which each phone keeps two (P15.19).

mod growth;
mod placement;
mod reach;
mod rides;
mod town;
