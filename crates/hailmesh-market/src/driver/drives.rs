//! How far the pickup of a REQUEST is, for a driver who decides: what its user sees, and what an asking rider may
//! learn (P5.20).

use hailmesh_types::{Cell, Duration, Resolution};
use hailmesh_wire::{Extensions, Reject, RejectReason, Request, Verified};

use super::Driver;
use crate::exchange::Responder;
use crate::matching::{Spot, TimeExtension, priority};
use crate::shared::Shared;

/// The expected drive to a pickup.
pub(super) struct Drives {
    /// From the car's exact place. The user sees it, and a rider learns it only with the user's yes.
    pub(super) exact: Duration,
    /// The drive on which all answers before that yes depend.
    pub(super) told: Duration,
}

impl Driver {
    /// Whether an asking rider learns more of the drive than the published cell shows. A driver who has chosen a
    /// coarser cell than the default tells nothing finer, and neither does a node that auto-accepts (P6.20).
    pub(super) fn tells_drive(&self) -> bool {
        self.decides() && self.profile.as_ref().is_some_and(|profile| profile.precision == Resolution::DRIVER)
    }

    /// The drives to the pickup of a REQUEST; none without a position.
    pub(super) fn drives_to(&self, shared: &Shared, request: &Request) -> Option<Drives> {
        let (here, published) = (self.place()?, self.cell()?);
        let exact = shared.drive_to_pickup(Spot::Point(here), request);
        let told = if !self.tells_drive() {
            shared.drive(published, request.pickup_cell)
        } else if published.resolution() < Resolution::DRIVER {
            // Several answers together locate the car. Where its driver may live, they lead to no door (P14.9).
            shared.drive_to_pickup(Spot::Cell(Cell::at(here, Resolution::DRIVER)), request)
        } else {
            exact
        };
        Some(Drives { exact, told })
    }

    /// Whether the drives of a driver who decides are guesses, because their routes are still being searched.
    pub(super) fn lacks_route(&self, shared: &Shared, request: &Request) -> bool {
        self.decides() && shared.unless_guessed(|| self.drives_to(shared, request)).is_none()
    }

    /// Refuses a REQUEST for its pickup limit, and says how long the drive is.
    pub(super) fn tell_drive(
        &self,
        shared: &mut Shared,
        to: &mut Responder,
        request: &Verified<Request>,
        drive: Duration,
    ) {
        let body = Reject {
            to: *request.signer(),
            issued: shared.now,
            about: request.id(),
            reason: RejectReason::TooFar,
            slot: Some(self.lane.slot),
            retry: Duration::ZERO,
            ext: TimeExtension::Drive.append(Extensions::NONE, Some(priority::rounded(drive))),
        };
        shared.send_reject(to, &self.shift.signer, body);
    }
}
