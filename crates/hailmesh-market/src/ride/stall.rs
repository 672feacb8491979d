//! Whether the car of a ride has stalled (P7.26), by its `motion` and the ride's times.

use hailmesh_types::{Duration, GeoPoint, Private, Role, Timestamp};

use super::agreement::Agreement;
use super::boarding::Boarding;
use super::motion::STALL_TIMEOUT;
use super::{RidesMut, RidesView};
use crate::codes::Notice;
use crate::journal::SlotRef;
use crate::matching::desk_pickup_at;
use crate::whereabouts::Seen;

/// How long a car may stand in sight of the pickup before its driver says so: its passenger may be on the way to it.
const PICKUP_STOP_MAX: Duration = Duration::from_mins(5);

/// How far a car that has yet to come has stalled. Searches, orders, desks and the cancellation fee all go by this.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Stall {
    /// As [`Agreement::due`].
    pub(crate) due: Timestamp,
    /// For how long it has stood, by its own word or by its positions.
    pub(crate) standstill: Duration,
    /// For how long it has come no nearer since it was due. That also catches cars that circle, lie, hide or are silent.
    pub(crate) overdue: Duration,
    /// For how long a car that its rider has seen has shown no move, perhaps only for lack of positions.
    unmoved: Duration,
}

impl Stall {
    /// The longer of the two times; none for the length of a red light.
    pub(crate) fn time(self) -> Option<Duration> {
        Some(self.standstill.max(self.overdue)).filter(|time| *time >= STALL_TIMEOUT)
    }

    /// Whether the car may have stalled. A rider pays no fee for leaving a car that it cannot see move (P9.5).
    pub(super) fn is_possible(self) -> bool {
        self.time().is_some() || self.unmoved >= STALL_TIMEOUT
    }
}

impl Agreement {
    /// The car's latest promised time, or a later booked one.
    pub(super) fn due(&self) -> Timestamp {
        self.accept.body().pickup_by.max(desk_pickup_at(self.request.body()).unwrap_or(Timestamp::MIN))
    }

    pub(super) fn awaits_car(&self) -> bool {
        self.is_firm() && !self.is_car_there() && self.boarding() == Boarding::No
    }
}

impl RidesView<'_> {
    /// None without a firm car that has yet to come.
    pub(crate) fn stall_of(&self, now: Timestamp, agreement: &Agreement) -> Option<Stall> {
        let firm_at = agreement.firm_at.filter(|_| agreement.awaits_car())?;
        let due = agreement.due();
        // A booked car may stand until it has to leave.
        let set_out = self.departure_at(agreement).map_or(firm_at, |at| at.max(firm_at));
        let neared_at =
            agreement.motion.neared_at(agreement.pickup()?.point).map_or(set_out, |at| at.max(set_out));
        let stood =
            agreement.motion.standstill().max(agreement.motion.told).min(Duration::between(set_out, now));
        let standstill =
            if stood < PICKUP_STOP_MAX && self.is_in_sight(agreement) { Duration::ZERO } else { stood };
        let overdue = if self.peers.presence().can_judge(now) {
            Duration::between(neared_at.max(due), now)
        } else {
            Duration::ZERO
        };
        let moved_at = agreement.motion.moved_at().map_or(now, |at| at.max(neared_at));
        Some(Stall { due, standstill, overdue, unmoved: Duration::between(moved_at, now) })
    }

    /// For how long a driver's car has stood while its rider waits, once the rider may leave it for that.
    pub(super) fn own_standstill(&self, agreement: &Agreement) -> Option<Duration> {
        let has_time = desk_pickup_at(agreement.request.body()).is_some_and(|at| {
            self.context.now()
                + self.eta_left(self.context.now(), agreement).unwrap_or_default()
                + STALL_TIMEOUT
                < at
        });
        let is_expected = agreement.role() == Role::Driver && agreement.awaits_car() && !has_time;
        Some(agreement.motion.standstill()).filter(|time| is_expected && *time >= STALL_TIMEOUT)
    }
}

impl RidesMut<'_> {
    /// Notes a fix of the car of a slot. A driver is warned once of each standstill.
    pub(crate) fn note_motion(&mut self, slot: SlotRef, car: GeoPoint) -> Option<()> {
        let agreement = self.rides.agreements.get(&slot).filter(|agreement| !agreement.is_in_progress())?;
        let pickup = agreement.pickup()?.point;
        let was_warned = agreement.motion.standstill() >= STALL_TIMEOUT;
        self.rides
            .agreements
            .get_mut(&slot)?
            .motion
            .note_fix(Seen { point: Private(car), at: self.context.now() }, pickup);
        let agreement = self.rides.agreements.get(&slot).filter(|_| !was_warned)?;
        let time_ms = self.view().own_standstill(agreement)?;
        self.context.tell(Notice::CarStanding { ride: self.rides.name_of(agreement.bound.ride), time_ms });
        Some(())
    }
}
