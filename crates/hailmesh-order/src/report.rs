//! What a co-op's bookings and a rider's orders read of a ride. The node itself judges the car: see
//! [`CarVerdict`](hailmesh_market::CarVerdict).

use std::collections::BTreeMap;

use hailmesh_market::{Action, Boarding, RideId, RideView};
use hailmesh_types::{Duration, PublicKey, Timestamp};
use hailmesh_wire::RideState;

/// Minimum time online before a node has found its relays.
const MAIL_DELAY: Duration = Duration::from_secs(10);

/// The rides of an order that its node knows.
pub type Reports = BTreeMap<RideId, RideReport>;

/// What a rider's node shows of a ride.
#[derive(Debug, Clone)]
pub struct RideReport {
    /// The ride.
    pub view: RideView,
    /// The identity for which the co-op vouches, once a driver is bound.
    pub driver: Option<PublicKey>,
}

impl RideReport {
    /// Whether the passenger has boarded, if only by the driver's word.
    #[must_use]
    pub fn has_passenger(&self) -> bool {
        self.view.details.boarding != Boarding::No
    }

    /// Whether the ride has had a car.
    #[must_use]
    pub fn was_firm(&self) -> bool {
        self.view.history.iter().any(|step| step.state == RideState::Firm)
    }

    /// Whether no other car may be sought: the node has left this one, and news of its passenger may be waiting.
    #[must_use]
    pub fn holds_up_search(&self, now: Timestamp) -> bool {
        let watch = &self.view.details.watch;
        watch.awaits_driver && !watch.is_wrong_passenger && !self.is_informed(now)
    }

    /// Whether the car is connected, and the node has had time to learn what it missed.
    #[must_use]
    pub fn is_car_heard(&self, now: Timestamp) -> bool {
        !self.view.silent && !self.view.details.is_out_of_reach && self.is_informed(now)
    }

    /// The action that ends the ride without its driver, and without a fee.
    #[must_use]
    pub fn ending(&self) -> Action {
        let ride = self.view.ride;
        if self.view.state == RideState::InProgress { Action::EndAlone(ride) } else { Action::Leave(ride) }
    }

    fn is_informed(&self, now: Timestamp) -> bool {
        let watch = &self.view.details.watch;
        !watch.has_unread_mail && watch.online_since.is_some_and(|since| now >= since + MAIL_DELAY)
    }
}
