//! The watcher: what becomes of the car of a ride that no person follows. A co-op's bookings and a rider's orders both
//! ask [`RideReport::verdict`], which is a pure function of the report and the time.

use hailmesh_market::{Action, Boarding, DRIVERS_END_TIMEOUT, RideDetails, RideView};
use hailmesh_types::{Duration, PublicKey, Timestamp};
use hailmesh_wire::RideState;

/// Minimum time online before a node has found its relays, and before a car has had time to answer.
const MAIL_DELAY: Duration = Duration::from_secs(10);
const JUDGING_DELAY: Duration = Duration::from_secs(60);
/// Maximum delay of a car that answers (P9.5).
const DELAY_MAX: Duration = Duration::from_secs(600);
/// Maximum silence of a booked car, from so long before the pickup on. Earlier, its driver may wait with a locked phone.
const BOOKED_SILENCE_MAX: Duration = Duration::from_secs(240);
const REPLACEMENT_LEAD_TIME: Duration = Duration::from_secs(480);
/// Maximum silence of a car that has arrived. It may be leaving a garage with its passenger.
const SILENCE_AT_PICKUP_MAX: Duration = Duration::from_secs(660);

/// What a rider's node shows of a ride.
#[derive(Debug, Clone)]
pub struct RideReport {
    /// The ride.
    pub view: RideView,
    /// The warnings about the ride.
    pub details: RideDetails,
    /// The identity for which the co-op vouches, once a driver is bound.
    pub driver: Option<PublicKey>,
}

/// What to do about a ride's car.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CarVerdict {
    /// Nothing.
    Keep,
    /// The car is very late, but comes nearer. It stays until a nearer one agrees.
    SeekNearer,
    /// The passenger waits for a car that does not come.
    Replace,
    /// The trip must be over, and its driver is gone.
    Finish,
}

impl RideReport {
    /// Judges the car, but only once the node has been connected for a while and has read its mail.
    #[must_use]
    pub fn verdict(&self, now: Timestamp) -> CarVerdict {
        let watch = &self.details.watch;
        if self.view.state.is_over() || !self.is_informed_for(now, JUDGING_DELAY) {
            return CarVerdict::Keep;
        }
        if self.has_passenger() {
            let is_abandoned = watch.silence > watch.ride_time.saturating_add(DRIVERS_END_TIMEOUT);
            return if is_abandoned { CarVerdict::Finish } else { CarVerdict::Keep };
        }
        let ready_at = self.details.pickup_at.unwrap_or(self.view.created);
        let silence_at_pickup = watch.silence.min(Duration::between(ready_at, now));
        match self.view.state {
            RideState::Firm | RideState::EnRoute => self.verdict_on_the_way(now, ready_at),
            RideState::Arrived if silence_at_pickup >= SILENCE_AT_PICKUP_MAX => CarVerdict::Replace,
            _ => CarVerdict::Keep,
        }
    }

    fn verdict_on_the_way(&self, now: Timestamp, ready_at: Timestamp) -> CarVerdict {
        let RideDetails { watch, pickup_at, is_out_of_reach, .. } = &self.details;
        let delay = self.view.late_at.map_or(Duration::ZERO, |at| Duration::between(at.max(ready_at), now));
        let is_booking_near = pickup_at.is_some_and(|at| now + REPLACEMENT_LEAD_TIME >= at);
        if *is_out_of_reach
            && (delay > Duration::ZERO || is_booking_near && watch.silence >= BOOKED_SILENCE_MAX)
        {
            CarVerdict::Replace
        } else if delay <= DELAY_MAX {
            CarVerdict::Keep
        } else if watch.is_approaching {
            CarVerdict::SeekNearer
        } else {
            CarVerdict::Replace
        }
    }

    /// Whether the passenger has boarded, if only by the driver's word.
    #[must_use]
    pub fn has_passenger(&self) -> bool {
        self.details.boarding != Boarding::No
    }

    /// Whether no other car may be sought: the node has left this one, and news of its passenger may be waiting.
    #[must_use]
    pub fn holds_up_search(&self, now: Timestamp) -> bool {
        let watch = &self.details.watch;
        watch.awaits_driver && !watch.is_wrong_passenger && !self.is_informed_for(now, MAIL_DELAY)
    }

    /// Whether the car is connected, and the node has had time to learn what it missed.
    #[must_use]
    pub fn is_car_heard(&self, now: Timestamp) -> bool {
        !self.view.silent && !self.details.is_out_of_reach && self.is_informed_for(now, MAIL_DELAY)
    }

    /// The action that ends the ride without its driver, and without a fee.
    #[must_use]
    pub fn ending(&self) -> Action {
        let ride = self.view.ride;
        if self.view.state == RideState::InProgress { Action::EndAlone(ride) } else { Action::Leave(ride) }
    }

    fn is_informed_for(&self, now: Timestamp, time: Duration) -> bool {
        let watch = &self.details.watch;
        !watch.has_unread_mail && watch.online_since.is_some_and(|since| now >= since + time)
    }
}
