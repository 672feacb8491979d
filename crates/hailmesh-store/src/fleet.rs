//! What only the journal of a fleet holds. [`Store::part`](crate::Store::part) gives each car its own rows.

use hailmesh_market::journal::RideId;
use hailmesh_types::{AgreementId, Timestamp};

/// The part of the fleet's own node, which no car can have as its name. It holds the bans of all, and erases for all.
pub const FLEET_NODE: &str = "-";
/// Maximum number of entries of a fleet's feed: a day of 20,000 rides an hour, with eight entries each.
pub const FLEET_ENTRIES_KEPT: u64 = 1 << 22;

/// A choice among the entries of a fleet's feed.
#[derive(Debug, Clone, Copy)]
pub enum Entries<'a> {
    /// The next ones after a number: of all cars, or of one by its own numbers.
    After {
        /// The number of the last entry that the reader has.
        number: u64,
        /// The car's name.
        car: Option<&'a str>,
        /// The maximum number of entries.
        limit: usize,
    },
    /// The newest one, of one car or of all.
    Last(Option<&'a str>),
    /// The newest one of a ride.
    LastOf(RideId),
    /// The newest one of each ride, the newest ride first.
    Rides {
        /// Leaves out this ride and those that began after it.
        before: Option<RideId>,
        /// The maximum number of rides.
        limit: usize,
    },
}

/// A document of a car.
#[derive(Clone, PartialEq, Eq)]
pub struct CarDocument {
    /// The car's name.
    pub car: String,
    /// The document's name.
    pub name: String,
    /// Its content.
    pub bytes: Vec<u8>,
}

/// What names the mailboxes of an evicted ride (P33.1).
#[derive(Clone)]
pub struct EvictedRide {
    /// The car's name.
    pub car: String,
    /// The car's id of the ride.
    pub ride: RideId,
    /// When the ride ended.
    pub ended: Timestamp,
    /// The agreement.
    pub agreement: AgreementId,
    /// The salt of the pickup's opening.
    pub salt: [u8; 32],
}
