//! A driver's plan: its rides in the order in which it serves them, each with its next step. Every screen and program
//! reads this, so none has to guess which of two rides is the current one.

use hailmesh_types::{Duration, Timestamp};
use hailmesh_wire::RideState;

use super::Driver;
use crate::journal::RideId;
use crate::ride::{Agreement, OffersMut, RidesView};

/// How long a driver who decides by hand gets no request after a wrong passenger, unless it offers rides again.
const LET_OUT_TIME_MAX: Duration = Duration::from_mins(30);

/// What a driver does next for a ride. The steps are in the order of a plan.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum DriverStep {
    /// Let a wrong passenger out, and then go online or offline. Until then the car gets no request.
    LetOut,
    /// Drive the passenger to the destination, and send a bill.
    DriveToDestination,
    /// Board the rider with its code.
    Board,
    /// Drive to the pickup, and report the arrival.
    DriveToPickup,
    /// Wait until the rider confirms the driver's yes.
    AwaitConfirmation,
    /// Accept or decline the request.
    Answer,
    /// Wait for the answer to the bill. The other rides go on meanwhile, and this one may have ended.
    AwaitSignature,
}

impl DriverStep {
    /// All steps.
    pub const ALL: &[Self] = &[
        Self::LetOut,
        Self::DriveToDestination,
        Self::Board,
        Self::DriveToPickup,
        Self::AwaitConfirmation,
        Self::Answer,
        Self::AwaitSignature,
    ];

    /// The step's word in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::LetOut => "let_out",
            Self::DriveToDestination => "drive_to_destination",
            Self::Board => "board",
            Self::DriveToPickup => "drive_to_pickup",
            Self::AwaitConfirmation => "await_confirmation",
            Self::Answer => "answer",
            Self::AwaitSignature => "await_signature",
        }
    }
}

/// A ride in a driver's [plan](crate::Marketplace::plan).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct PlannedRide {
    /// The ride.
    pub ride: RideId,
    /// What the driver does next for the ride.
    pub step: DriverStep,
}

fn step_of(shared: RidesView<'_>, now: Timestamp, agreement: &Agreement) -> Option<DriverStep> {
    if agreement.ended.is_some() {
        return shared
            .awaits_signature_until(agreement)
            .filter(|until| now < *until)
            .map(|_| DriverStep::AwaitSignature);
    }
    Some(match agreement.phase {
        RideState::InProgress if agreement.has_standing_bill() => DriverStep::AwaitSignature,
        RideState::InProgress => DriverStep::DriveToDestination,
        RideState::Arrived => DriverStep::Board,
        RideState::Firm | RideState::EnRoute => DriverStep::DriveToPickup,
        _ => DriverStep::AwaitConfirmation,
    })
}

impl Driver {
    pub(crate) fn planned_rides(&self, shared: RidesView<'_>, now: Timestamp) -> Vec<PlannedRide> {
        let may_wait = |agreement: &&Agreement| {
            agreement.ended.is_none_or(|ended| now < ended.at + shared.context.config().timers.cosign)
        };
        let agreed = shared.rides.agreements().filter(may_wait);
        let agreed =
            agreed.filter_map(|agreement| Some((step_of(shared, now, agreement)?, agreement.bound.ride)));
        let asking = self.requests.pending.keys().map(|ride| (DriverStep::Answer, *ride));
        let denied = self
            .denied_ride
            .filter(|_| now < shared.rides.occupied_until())
            .map(|ride| (DriverStep::LetOut, ride));
        let mut steps: Vec<_> = agreed.chain(asking).chain(denied).collect();
        steps.sort();
        steps.into_iter().map(|(step, ride)| PlannedRide { ride, step }).collect()
    }

    /// The rider of a ride under way is not in the car, so a stranger is. A program may never say that the car is
    /// empty again, so its car waits only briefly.
    pub(super) fn hold_back_requests(&mut self, shared: &mut OffersMut<'_>, ride: RideId) {
        self.withdraw(shared);
        self.denied_ride = Some(ride);
        shared.rides.set_occupied_until(
            shared.context.now()
                + if self.decides() { LET_OUT_TIME_MAX } else { shared.context.config().timers.cosign },
        );
    }
}
