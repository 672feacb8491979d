//! What the two sides of an ended ride have signed.

use hailmesh_node::market::RideView;
use hailmesh_node::wire::RideState;
use hailmesh_types::Amount;

/// What an agreed ride that is over costs, as far as the rider has signed it.
#[must_use]
pub fn signed_cost(ride: &RideView) -> Option<Amount> {
    ride.fare.filter(|_| ride.state.is_over())?;
    let signed = ride.total.filter(|_| ride.signed).or(ride.conceded);
    // Without a signature, a ride after boarding is at the driver's claim, which may be on its way.
    let is_open = ride.claimed.is_some() || ride.state == RideState::Completed;
    signed.or_else(|| (!is_open).then_some(Amount::ZERO))
}

/// What only the driver of a ride that is over has signed.
#[must_use]
pub fn unsigned_claim(ride: &RideView) -> Option<Amount> {
    ride.claimed.filter(|claimed| *claimed > ride.conceded.unwrap_or_default())
}
