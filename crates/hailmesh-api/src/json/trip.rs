//! The length of a ride, as its receipt has it.

use hailmesh_node::wire::{AnyStatement, Receipt};
use hailmesh_types::Duration;

/// How far and how long a ride was. Both are unknown before its bill.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Trip {
    pub(super) dist_m: Option<u32>,
    pub(super) duration: Option<Duration>,
}

impl Trip {
    /// Reads a receipt that this node has made, and so checks no signature.
    pub(crate) fn of(receipt: &[u8]) -> Self {
        let (mut trip, mut boarded) = (Self::default(), None);
        for bytes in Receipt::decode(receipt).into_iter().flat_map(|receipt| receipt.statements) {
            match AnyStatement::decode(bytes) {
                Ok(AnyStatement::Boarded(statement)) => boarded = Some(statement.body().issued),
                Ok(AnyStatement::Complete(bill)) => {
                    trip.dist_m = Some(bill.body().dist);
                    trip.duration = boarded.map(|since| Duration::between(since, bill.body().issued));
                }
                _ => {}
            }
        }
        trip
    }
}
