//! How far the pickup of a REQUEST is: what the driver sees, and what an asking rider may learn (P5.20).

use hailmesh_types::{Duration, Resolution};
use hailmesh_wire::{Extensions, Reject, RejectReason, Request, Verified};

use super::Driver;
use crate::context::Context;
use crate::coop::Coop;
use crate::estimator::Estimator;
use crate::matching::{DRIVE_MAX, Spot, TimeExtension, ToldDrive, is_probe, priority};
use crate::peers::Responder;
use crate::ride::RidesMut;

/// The expected drive to a pickup.
pub(super) struct Drives {
    /// The drive that the ACCEPT names. A user who decides sees it, from the car's exact place.
    pub(super) agreed: Duration,
    /// The drive on which all answers before the ACCEPT depend.
    pub(super) told: Duration,
}

impl Drives {
    /// Whether the pickup is beyond the limit of its rider (P5.16), or beyond that of a driver who has promised nothing.
    pub(super) fn is_too_far(
        &self,
        context: &Context,
        estimator: &Estimator,
        coop: &Coop,
        request: &Request,
    ) -> bool {
        let is_beyond_own = self.told > context.pickup_limit() || self.told >= DRIVE_MAX;
        is_probe(request)
            || pickup_limit(context, estimator, request).is_some_and(|limit| self.told > limit)
            || is_beyond_own && coop.promise_of(request).is_none()
    }
}

/// The rider's limit at this driver's pace. Otherwise a car that has not learned the town's pace would refuse near riders.
fn pickup_limit(context: &Context, estimator: &Estimator, request: &Request) -> Option<Duration> {
    Some(
        ToldDrive::new(TimeExtension::PickupLimit.read(&request.ext)?, &request.ext)
            .at_own_pace(estimator.applied_pace(context)),
    )
}

impl Driver {
    /// Whether an asking rider learns the drive to its block. A driver who has chosen a coarser cell than the default
    /// tells nothing finer than that cell.
    pub(super) fn tells_drive(&self) -> bool {
        self.profile.as_ref().is_some_and(|profile| profile.precision == Resolution::DRIVER)
    }

    /// The drives to the pickup of a REQUEST; none without a position.
    pub(super) fn drives_to(
        &self,
        context: &Context,
        estimator: &Estimator,
        request: &Request,
    ) -> Option<Drives> {
        let (here, published) = (self.place()?, self.cell()?);
        let from = |spot| estimator.drive_to_pickup(spot, request, context);
        if self.chain.on_board.is_some() {
            let wait =
                self.busy_time(context.now()).saturating_add(from(Spot::Cell(self.offered_drop_off()?.cell)));
            return Some(Drives { agreed: wait, told: wait });
        }
        // P6.20: without a user who decides, no answer follows from the exact place.
        let exact = self.decides().then(|| from(Spot::Point(here)));
        let told = if !self.tells_drive() {
            estimator.drive(published, request.pickup_cell, context)
        } else {
            // Three answers locate their origin, so where the driver may live, that is the published cell (P14.9).
            let is_hidden = published.resolution() < Resolution::DRIVER;
            exact.filter(|_| !is_hidden).unwrap_or_else(|| from(Spot::Cell(published)))
        };
        Some(Drives { agreed: exact.unwrap_or(told), told })
    }

    /// Whether the drives to a pickup are guesses, because their routes are still being searched.
    pub(super) fn lacks_route(&self, context: &Context, estimator: &Estimator, request: &Request) -> bool {
        estimator.unless_guessed(|| self.drives_to(context, estimator, request)).is_none()
    }

    /// Refuses a REQUEST for its distance, with the drive if this driver tells it.
    pub(super) fn refuse_as_too_far(
        &self,
        shared: &mut RidesMut<'_>,
        to: &mut Responder,
        request: &Verified<Request>,
        drive: Duration,
    ) {
        let ext = TimeExtension::Pace.append(Extensions::NONE, shared.estimator.applied_pace(shared.context));
        let body = Reject {
            to: *request.signer(),
            issued: shared.context.now(),
            about: request.id(),
            reason: RejectReason::TooFar,
            slot: Some(self.chain.lane.slot),
            retry: Duration::ZERO,
            ext: TimeExtension::Drive.append(ext, self.tells_drive().then(|| priority::rounded(drive))),
        };
        shared.peers.send_reject(to, &self.shift.signer, body, shared.context, shared.signing);
    }
}
