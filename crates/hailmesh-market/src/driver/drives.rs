//! How far the pickup of a REQUEST is: what the driver sees, and what an asking rider may learn (P5.20).

use hailmesh_types::{Duration, Resolution};
use hailmesh_wire::{Extensions, Reject, RejectReason, Request, Verified};

use super::Driver;
use crate::exchange::Responder;
use crate::matching::{Spot, TimeExtension, is_probe, priority};
use crate::shared::Shared;

/// The expected drive to a pickup.
pub(super) struct Drives {
    /// The drive from the car's exact place. The user sees it, and a rider learns it only with the user's yes.
    pub(super) exact: Duration,
    /// The drive on which all answers before the user's yes depend.
    pub(super) told: Duration,
}

impl Driver {
    /// Whether an asking rider learns more of the drive than the published cell shows. A driver who has chosen a
    /// coarser cell than the default tells nothing finer. A node that auto-accepts answers only where it is hidden.
    pub(super) fn answers_probes(&self) -> bool {
        let is_hidden = self.cell().is_some_and(|cell| cell.resolution() < Resolution::DRIVER);
        (self.decides() || is_hidden)
            && self.profile.as_ref().is_some_and(|profile| profile.precision == Resolution::DRIVER)
    }

    /// Whether the pickup limit of a REQUEST applies to the told drive, and not to that from the published cell.
    pub(super) fn tells_drive(&self, request: &Request) -> bool {
        self.answers_probes() && (self.decides() || is_probe(request))
    }

    /// The drives to the pickup of a REQUEST; none without a position.
    pub(super) fn drives_to(&self, shared: &Shared, request: &Request) -> Option<Drives> {
        let (here, published) = (self.place()?, self.cell()?);
        let exact = shared.drive_to_pickup(Spot::Point(here), request);
        let told = if !self.tells_drive(request) {
            shared.drive(published, request.pickup_cell)
        } else if published.resolution() < Resolution::DRIVER {
            // Several answers together locate the car. Where its driver may live, they lead to no door (P14.9).
            shared.drive_to_pickup(Spot::Cell(shared.block_of(shared.class, here)), request)
        } else {
            exact
        };
        Some(Drives { exact, told })
    }

    /// Whether the drives for a screen or a probe are guesses, because their routes are still being searched.
    pub(super) fn lacks_route(&self, shared: &Shared, request: &Request) -> bool {
        (self.decides() || is_probe(request))
            && shared.unless_guessed(|| self.drives_to(shared, request)).is_none()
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
