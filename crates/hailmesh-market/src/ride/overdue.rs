//! A ride that should be over (P8.18). The node asks its user, and a program gives up only much later.

use hailmesh_types::{Duration, Role, Timestamp};

use super::agreement::Agreement;
use super::boarding::{Boarding, DRIVERS_END_TIMEOUT};
use super::{Rides, RidesView};
use crate::codes::Notice;
use crate::context::Context;
use crate::journal::SlotRef;

/// How long after its expected end a ride is overdue.
const OVERDUE_MARGIN: Duration = Duration::from_mins(2);
/// The delay that traffic explains while both nodes answer, beside half of the ride's time.
const TRAFFIC_DELAY_MAX: Duration = Duration::from_mins(10);
/// Maximum time for which a program's order or a booking waits for a person to end an overdue ride.
const OVERDUE_RIDE_MAX: Duration = Duration::from_hours(6);

impl Agreement {
    /// From when a rider's firm ride should be over, also if its node has missed the boarding.
    pub(crate) fn overdue_at(&self) -> Option<Timestamp> {
        (self.role() == Role::Rider && self.is_firm()).then(|| self.expected_end() + OVERDUE_MARGIN)
    }

    /// Whether a rider's ride must be over, although neither person has ended it.
    pub(crate) fn is_abandoned(&self, now: Timestamp) -> bool {
        self.abandoned_after().is_some_and(|at| now > at)
    }

    /// The time after which that holds, unless the driver is heard again.
    pub(crate) fn abandoned_after(&self) -> Option<Timestamp> {
        self.overdue_at().map(|at| self.driver_gone_after().min(at + OVERDUE_RIDE_MAX))
    }

    /// The time after which a silent driver will not end the ride any more.
    pub(super) fn driver_gone_after(&self) -> Timestamp {
        self.heard + self.ride_time() + DRIVERS_END_TIMEOUT
    }

    /// Whether a trip without a bill has lasted so long that the driver has probably forgotten to finish it.
    fn seems_forgotten(&self, now: Timestamp) -> bool {
        let is_under_way = self.is_firm() && self.complete.is_none() && self.boarding() != Boarding::No;
        is_under_way && now >= self.expected_end() + self.ride_time().half() + TRAFFIC_DELAY_MAX
    }

    fn expected_end(&self) -> Timestamp {
        let latest_start = || self.accept.body().pickup_by.max(self.waits_since().unwrap_or(Timestamp::MIN));
        self.boarded_at.unwrap_or_else(latest_start) + self.ride_time()
    }
}

impl Rides {
    /// Asks the user once whether a forgotten ride has ended.
    pub(super) fn ask_if_forgotten(&mut self, slot: SlotRef, context: &mut Context) {
        if let Some(agreement) = self.agreements.get_mut(&slot)
            && agreement.seems_forgotten(context.now())
            && !std::mem::replace(&mut agreement.has_asked_if_over, true)
        {
            context.tell(Notice::RideOverdue { ride: agreement.bound.request.spoken() });
        }
    }
}

impl RidesView<'_> {
    /// Whether the user should be asked if the ride has ended.
    pub(super) fn is_overdue(&self, now: Timestamp, agreement: &Agreement) -> bool {
        agreement.seems_forgotten(now)
            || agreement.overdue_at().is_some_and(|at| now >= at) && self.is_silent(now, agreement)
    }
}
