//! How soon a rider needs its car, in a REQUEST (P5.16). The driver's node has learned the speeds of the town, and
//! refuses a ride that it would be late for before its phone rings.

use hailmesh_types::Duration;
use hailmesh_wire::{Extensions, Request};

const EXTENSION: u16 = 0x0051;

/// These extensions, and one that names the longest drive to the pickup.
pub(crate) fn with_pickup_limit(others: Extensions, limit: Option<Duration>) -> Extensions {
    let Some(limit) = limit else { return others };
    let own = (EXTENSION, limit.as_millis().to_be_bytes().to_vec());
    Extensions::new(others.iter().map(|(id, value)| (id, value.to_vec())).chain([own]).collect())
        .unwrap_or(others)
}

/// The longest drive to the pickup, if the REQUEST names one.
pub(crate) fn pickup_limit(request: &Request) -> Option<Duration> {
    Some(Duration::from_millis(u32::from_be_bytes(request.ext.get(EXTENSION)?.try_into().ok()?)))
}
