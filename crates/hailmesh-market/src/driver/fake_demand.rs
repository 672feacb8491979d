//! Detects fake demand: whether riders who seem to wait take a car that comes (P20.5).
//!
//! Rider offers cost nothing, and from afar fake ones look like a shortage. But real riders take a free car.
//! So a car that is still free after a while beside them, or after it has repositioned, shows that the offers
//! are fake. The node then suggests the way back, and no other repositioning for an hour. It looks at no key
//! and at no answer, and only a rider who boards has taken the car: an attacker can book from afar.
//! For a driver who decides, the next ride ends that pause.

use hailmesh_types::{Cell, Duration, Timestamp};
use hailmesh_wire::RiderOffer;

use super::Driver;
use super::repositioning::SERVED_DRIVE_MAX;
use crate::codes::Notice;
use crate::matching::Candidate;
use crate::shared::Shared;
use crate::view::Repositioning;

/// Within this drive, a pair's turn comes in about half a minute ([`Reach`](crate::matching::Reach)).
const NEARBY_DRIVE_MAX: Duration = Duration::from_secs(240);
/// So many riders nearby need the car. One or two may have left without withdrawing their offers.
const NEARBY_RIDERS_MIN: usize = 3;
/// Riders nearby take a car within this time, if they exist.
const NEARBY_REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// A car that has repositioned is taken within this time after it should be there. The riders that
/// it came for may have other cars by then, so it waits for the next ones.
const REPOSITIONED_REQUEST_TIMEOUT: Duration = Duration::from_secs(120);
/// The same in a busy area, which promises no rider.
const BUSY_AREA_REQUEST_TIMEOUT: Duration = Duration::from_secs(300);
/// Where drivers decide, a rider that has waited less may be waiting for another one's answer.
const UNSERVED_WAIT_MIN: Duration = Duration::from_secs(30);
/// How long the node distrusts rider offers after they have proved fake.
const DISTRUST_TIME: Duration = Duration::from_secs(3_600);

/// What a driver has seen of whether waiting riders exist.
#[derive(Clone, Copy, Default)]
pub(super) struct DemandCheck {
    wait: Option<Wait>,
    distrusted_until: Option<Timestamp>,
}

/// The time from one ride to the next.
#[derive(Clone, Copy)]
struct Wait {
    /// Where it began, and where the car was at the last look.
    start: Cell,
    last: Cell,
    /// Since when several riders have waited nearby.
    nearby_since: Option<Timestamp>,
    trip: Trip,
}

/// How far a free car has followed a suggested repositioning. The node sees that by the car's cell.
#[derive(Clone, Copy)]
enum Trip {
    None,
    /// It has moved while this was suggested.
    Begun(Repositioning),
    /// It has come half of the way, and should have a ride by then.
    Followed(Timestamp),
    /// It has found none, and is not back at its start.
    InVain,
}

impl DemandCheck {
    pub(super) fn is_distrusted(&self, now: Timestamp) -> bool {
        self.distrusted_until.is_some_and(|until| now < until)
    }

    /// A driver who decides has had a ride. Its checks often fail without an attacker: other drivers were quicker.
    pub(super) const fn trust_again(&mut self) {
        self.distrusted_until = None;
    }

    /// A rider has boarded, or the driver has come back from a break.
    pub(super) const fn end_wait(&mut self) {
        self.wait = None;
    }
}

/// Whether several of these riders wait nearby.
pub(super) fn are_nearby<'a>(
    shared: &Shared,
    here: Cell,
    riders: impl IntoIterator<Item = &'a Candidate<RiderOffer>>,
) -> bool {
    let drives = riders.into_iter().map(|rider| shared.drive(here, rider.booked.offer.body().cell));
    drives.filter(|drive| *drive <= NEARBY_DRIVE_MAX).take(NEARBY_RIDERS_MIN).count() == NEARBY_RIDERS_MIN
}

impl Driver {
    /// The car is still free, and these are the nearest riders that it suits.
    pub(super) fn check_demand(&mut self, shared: &mut Shared, here: Cell, riders: &[Candidate<RiderOffer>]) {
        let now = shared.now;
        let new = Wait { start: here, last: here, nearby_since: None, trip: Trip::None };
        let mut wait = self.demand.wait.unwrap_or(new);
        if wait.last != here {
            (wait.trip, wait.last) = (self.trip_after_move(shared, &wait, here), here);
        }
        let unserved =
            riders.iter().filter(|one| !self.decides() || now >= one.booked.since + UNSERVED_WAIT_MIN);
        wait.nearby_since = are_nearby(shared, here, unserved).then(|| wait.nearby_since.unwrap_or(now));
        let is_left_standing = wait.nearby_since.is_some_and(|since| now >= since + NEARBY_REQUEST_TIMEOUT);
        if is_left_standing || matches!(wait.trip, Trip::Followed(by) if now >= by) {
            if !self.demand.is_distrusted(now) {
                // A busy area promises no rider, so a drive there in vain accuses none.
                if is_left_standing || !self.decides() {
                    shared.tell(Notice::DemandSuspect);
                }
                wait.trip =
                    if shared.drive(here, wait.start) > SERVED_DRIVE_MAX { Trip::InVain } else { Trip::None };
            }
            self.demand.distrusted_until = Some(now + DISTRUST_TIME);
        }
        self.demand.wait = Some(wait);
    }

    /// The car was booked for so long, and nobody has boarded. That time shows nothing: no other rider
    /// could take the car, and it was not repositioning.
    pub(super) fn skip_booking(&mut self, shared: &Shared, booked: Duration) {
        let (Some(here), Some(wait)) = (self.cell(), &mut self.demand.wait) else { return };
        // A booking of a moment must not hide a drive before it.
        if shared.drive(wait.last, here).half() <= booked {
            wait.last = here;
        }
        wait.nearby_since = wait.nearby_since.map(|since| since + booked);
        if let Trip::Followed(by) = &mut wait.trip {
            *by = *by + booked;
        }
    }

    fn trip_after_move(&self, shared: &Shared, wait: &Wait, here: Cell) -> Trip {
        let left = |target: &Repositioning| shared.drive(here, target.cell);
        let is_distrusted = self.demand.is_distrusted(shared.now);
        let target = match wait.trip {
            Trip::Followed(_) => return wait.trip,
            Trip::InVain if is_distrusted && shared.drive(here, wait.start) > SERVED_DRIVE_MAX => {
                return wait.trip;
            }
            _ if is_distrusted => None,
            // One-way streets may lead away from the place at first.
            Trip::Begun(target) if left(&target) <= target.drive.saturating_add(SERVED_DRIVE_MAX) => {
                Some(target)
            }
            _ => self
                .busy_area_from(shared, wait.last, shared.now)
                .or_else(|| self.shortage(shared, wait.last, shared.now)),
        };
        match target {
            Some(target) if left(&target) <= target.drive.half() => {
                let timeout =
                    if self.decides() { BUSY_AREA_REQUEST_TIMEOUT } else { REPOSITIONED_REQUEST_TIMEOUT };
                Trip::Followed(shared.now + left(&target) + timeout)
            }
            target => target.map_or(Trip::None, Trip::Begun),
        }
    }

    /// The way to where the car stood before it drove in vain.
    pub(super) fn way_back(&self, shared: &Shared, here: Cell) -> Option<Repositioning> {
        let cell = self.demand.wait.filter(|wait| matches!(wait.trip, Trip::InVain))?.start;
        Some(Repositioning { cell, drive: shared.drive(here, cell), riders: 0 })
    }
}
