//! A fleet hands an agreed ride to another of its cars (P37).
//!
//! The fleet has the new car [expect](HandoverCommand::Expect) the rider, and then the old car
//! [give](HandoverCommand::Give) the ride up. The rider's node asks the new car as it would ask any other.

use hailmesh_types::{AgreementId, Duration, Money, Tariff};
use hailmesh_wire::{Handover, HandoverCause, Request};

use crate::journal::RideId;

/// For how long a rider that has heard of a handover asks no other car.
pub const HANDOVER_TIME: Duration = Duration::from_secs(20);
/// For how long the new car is kept after a breakdown, since the rider's phone may be asleep.
pub(crate) const BREAKDOWN_TIME: Duration = Duration::from_mins(10);

/// What the new car has to know of a ride.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HandedRide {
    /// Why it is handed over.
    pub cause: HandoverCause,
    /// The agreement with the old car.
    pub agreement: AgreementId,
    pub(crate) request: Request,
    pub(crate) fare: Money,
    pub(crate) tariff: Tariff,
    pub(crate) is_by_taximeter: bool,
}

/// The car that a rider has to ask, and the most that it pays there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HandedTo {
    pub(crate) handover: Handover,
    pub(crate) fare: Money,
}

/// What a fleet tells the two cars.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum HandoverCommand {
    /// The new car takes only this rider, and at no more than the old fare.
    Expect(Box<HandedRide>),
    /// The old car cancels after a breakdown. For a nearer car it only tells its rider.
    Give(RideId, Handover),
    /// This old agreement has ended, so the new car may become firm.
    Release(AgreementId),
    /// The new car no longer waits for the rider of this agreement.
    Abandon(AgreementId),
}
