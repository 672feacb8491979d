//! The time until the car is at the pickup, and whether it is late (P9.5). Screens and rules share this estimate.
//!
//! One fix beside the road, or on the other carriageway, has a far longer route than the fixes around it. So the
//! estimate rises no faster than the clock. A late car that is slower than its streets is expected to stay so.

use hailmesh_types::{Duration, Role, Timestamp};
use hailmesh_wire::RideState;
use itertools::Itertools as _;

use super::agreement::Agreement;
use super::motion::STALL_TIMEOUT;
use super::position::RELAYED_POSITION_INTERVAL;
use super::stall::Stall;
use super::{RidesMut, RidesView};
use crate::journal::SlotRef;
use crate::matching::{DRIVE_MAX, Spot};
use crate::whereabouts::Seen;

impl Agreement {
    fn is_car_coming(&self) -> bool {
        let coming = [RideState::Held, RideState::Committed, RideState::Firm, RideState::EnRoute];
        self.ended.is_none() && coming.contains(&self.phase)
    }

    /// The rest of a drive, scaled by the progress since the car has told its time. None during the first minutes.
    fn at_mean_pace(&self, drive: Duration, at: Timestamp) -> Option<Duration> {
        let took = Some(Duration::between(self.en_route_at?, at)).filter(|took| *took >= STALL_TIMEOUT)?;
        let gained_ms = u64::from(self.eta?.saturating_sub(drive).as_millis());
        let scaled_ms =
            (u64::from(drive.as_millis()) * u64::from(took.as_millis())).checked_div(gained_ms)?;
        Some(Duration::from_millis(scaled_ms.try_into().unwrap_or(u32::MAX)))
    }
}

impl RidesView<'_> {
    /// What is left of the drive to the pickup: by where the car was last, or by what its
    /// driver has said since. It falls in whole seconds, so that it does not flicker.
    pub(crate) fn eta_left(&self, now: Timestamp, agreement: &Agreement) -> Option<Duration> {
        self.eta_counted(now, agreement).map(|(drive, gone)| drive.saturating_sub(gone))
    }

    /// The time to the pickup that the user sees. It counts down only until the next position is due (P8.10).
    pub(super) fn eta_shown(&self, now: Timestamp, agreement: &Agreement) -> Option<Duration> {
        let area = agreement.car_area();
        let (drive, gone) = self.eta_counted(area.map_or(now, |area| now.min(area.until)), agreement)?;
        Some(drive.saturating_sub(if area.is_some() { gone } else { gone.min(RELAYED_POSITION_INTERVAL) }))
    }

    /// The drive to the pickup, and how long ago that was estimated.
    pub(super) fn eta_counted(&self, now: Timestamp, agreement: &Agreement) -> Option<(Duration, Duration)> {
        let said = agreement.eta.filter(|_| agreement.is_car_coming())?;
        let said_at = agreement.en_route_at.unwrap_or(agreement.bound.at);
        let fix = self.last_fix(agreement).filter(|car| car.at > said_at);
        let (drive, at) = fix
            .and_then(|car| Some((self.drive_at_own_pace(agreement, car.at)?, car.at)))
            .unwrap_or((said, said_at));
        // A car that says that it stands comes no nearer, however old its last position is.
        let now = if agreement.motion.told > Duration::ZERO { at } else { now };
        Some((drive, Duration::from_secs(Duration::between(at, now).as_millis() / 1_000)))
    }

    /// The drive from a position of this time, scaled by the car's own progress once it is late, or will be at that pace.
    fn drive_at_own_pace(&self, agreement: &Agreement, at: Timestamp) -> Option<Duration> {
        let drive = self.drive_from_fix(agreement)?;
        let is_late = |drive: &Duration| at + *drive > agreement.due();
        if is_late(&drive) {
            return Some(self.at_recent_pace(agreement, drive));
        }
        // A slow stretch says little about a long drive, so the whole way so far must be as slow.
        let steady = agreement.at_mean_pace(drive, at).filter(is_late);
        Some(
            steady
                .map(|steady| steady.min(self.at_recent_pace(agreement, drive)))
                .filter(is_late)
                .unwrap_or(drive),
        )
    }

    fn at_recent_pace(&self, agreement: &Agreement, drive: Duration) -> Duration {
        let class = agreement.request.body().class;
        let scaled_ms = agreement.motion.recent_moves().map(|(from, to, took)| {
            let expected = self.estimator.drive_by(class, Spot::Point(from), Spot::Point(to), self.context);
            u64::from(drive.as_millis()) * u64::from(took.as_millis())
                / u64::from(expected.as_millis().max(1))
        });
        // The quickest move counts, so that one stop does not slow all the rest of the drive.
        let scaled_ms = scaled_ms.k_smallest(2).collect_array().map_or(0, |[least_ms, _]| least_ms);
        let scaled = Duration::from_millis(scaled_ms.try_into().unwrap_or(u32::MAX));
        drive.max(scaled.min(DRIVE_MAX))
    }

    /// The last position of the car that says something about this ride.
    pub(super) fn last_fix(&self, agreement: &Agreement) -> Option<Seen> {
        if agreement.role() == Role::Driver {
            self.whereabouts.here().filter(|_| !self.rides.is_behind_passenger(agreement, self.context))
        } else {
            agreement.seen
        }
    }

    /// The drive from the car's last position to the pickup.
    pub(crate) fn drive_from_fix(&self, agreement: &Agreement) -> Option<Duration> {
        let car = Spot::Point(self.last_fix(agreement)?.point.0);
        let routed = self.estimator.drive_by(
            agreement.request.body().class,
            car,
            Spot::Point(agreement.pickup()?.point),
            self.context,
        );
        Some(routed.min(agreement.drive_max.unwrap_or(routed)))
    }

    /// The longest drive that may be expected from the car's next position. A jump, as after a stale fix, has no limit.
    pub(super) fn next_drive_max(&self, agreement: &Agreement, next: Seen) -> Option<Duration> {
        // The car has promised its time from its last position, however long it had stood there.
        let last = self.last_fix(agreement).map(|last| Seen { at: last.at.max(agreement.bound.at), ..last });
        let last = last.filter(|last| agreement.is_car_coming() && next.is_reachable_from(last))?;
        let drive = self
            .estimator
            .unless_guessed(|| self.drive_from_fix(agreement))
            .unwrap_or(agreement.drive_max)?;
        Some(drive.saturating_add(Duration::between(last.at, next.at)))
    }

    /// Whether the car is, will be or has been late, or has stalled.
    pub(super) fn is_car_late(&self, now: Timestamp, agreement: &Agreement) -> bool {
        let comes_at = now + self.eta_left(now, agreement).unwrap_or_default();
        agreement.was_late
            || !agreement.is_car_there() && comes_at > agreement.accept.body().pickup_by
            || agreement.role() == Role::Rider
                && self.stall_of(now, agreement).is_some_and(Stall::is_possible)
    }
}

impl RidesMut<'_> {
    /// Stores that a rider's car is late, before news of the car can make it punctual again. A rider who has just been
    /// away has only old news, and a booked car need not have set out yet.
    pub(crate) fn note_lateness(&mut self, slot: SlotRef) {
        let now = self.context.now();
        let is_late = self.rides.agreements.get(&slot).is_some_and(|agreement| {
            let is_awaited = agreement.role() == Role::Rider
                && agreement.is_firm()
                && agreement.is_car_coming()
                && !agreement.was_late;
            is_awaited
                && self.peers.presence().can_judge(now)
                && self.view().departure_at(agreement).is_none_or(|at| at + STALL_TIMEOUT <= now)
                && self.estimator.unless_guessed(|| self.view().is_car_late(now, agreement)) == Some(true)
        });
        if let Some(agreement) = self.rides.agreements.get_mut(&slot).filter(|_| is_late) {
            agreement.was_late = true;
            let record = agreement.keep_arrival();
            self.context.persist([record]);
        }
    }
}
