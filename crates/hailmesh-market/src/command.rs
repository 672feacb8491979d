//! The commands of the local user, and their answers.

use hailmesh_types::{
    Amount, Class, Duration, Features, GeoPoint, Money, Private, PublicKey, Resolution, Seats, Tariff, Text,
};
use hailmesh_wire::{AcceptMode, RideState, VehicleCard};

use crate::journal::RideId;
use crate::view::BillObjection;

/// What a driver offers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DriverProfile {
    /// Class of the vehicle.
    pub class: Class,
    /// Seats for passengers.
    pub seats: Seats,
    /// Features of the vehicle.
    pub features: Features,
    /// The driver's prices.
    pub tariff: Tariff,
    /// Whether the node auto-accepts or asks its user.
    pub accept_mode: AcceptMode,
    /// How finely the position is published, resolution 7 to 10.
    pub precision: Resolution,
    /// How far below the driver's fare a rider's limit may be for a COUNTER at that limit instead
    /// of a refusal, thousandths, 0 to 1,000 (P5.10).
    pub discount: u16,
    /// The description of the vehicle, which the rider sees once the ride is firm.
    pub vehicle: VehicleCard,
}

/// An alias of [`RideRequest`].
#[deprecated(note = "use `RideRequest`")]
pub type Wish = RideRequest;

/// The ride that a rider's user asks for. From it the node makes its REQUESTs and its rider offer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RideRequest {
    /// The pickup.
    pub from: Private<GeoPoint>,
    /// The destination; without it the ride is metered as directed.
    pub to: Option<Private<GeoPoint>>,
    /// The most that the node auto-accepts, waiting included, and the only accepted
    /// currency. None: the usual fare of such a ride, and a quarter more for waiting. If no tariff
    /// is that low, the node offers the amount to drivers who decide themselves.
    pub max_fare: Option<Money>,
    /// Class of vehicle.
    pub class: Class,
    /// Seats needed.
    pub party: Seats,
    /// Features that the vehicle must have.
    pub features: Features,
    /// The driver to ask first, if it can be asked at all.
    pub first: Option<PublicKey>,
    /// How long to search at most.
    pub patience: Duration,
    /// The latest useful pickup, counted from the request. The node does not ask or choose drivers
    /// who cannot arrive in time. None: any drive up to
    /// [`Config::pickup_max`](crate::Config::pickup_max).
    pub pickup_within: Option<Duration>,
    /// Whether to gossip a rider offer when no driver agrees at first (P5.13).
    pub open: bool,
    /// Whether to change to a nearer car that costs no more, while the first one is on its way and leaving it
    /// is free (P7.24).
    pub change_car: bool,
    /// The rider's name, shown to the chosen driver only.
    pub name: Text<32>,
    /// The rider's phone number, shown to the chosen driver only.
    pub phone: Text<24>,
    /// The rider's note for the pickup, shown to the chosen driver only.
    pub note: Text<200>,
}

/// A command of the local user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Command {
    /// Begin or go on offering rides with this profile (drivers).
    GoOnline(DriverProfile),
    /// Stop offering; a ride under way goes on.
    GoOffline,
    /// Set the position of this node.
    Move(Private<GeoPoint>),
    /// Set whether the driver of a firm ride sees this node's position, from now on until that ride
    /// is over (riders; P8.10). Before that, and after every ride,
    /// [`Config::share_position`](crate::Config::share_position) decides.
    SharePosition(bool),
    /// Look for a ride (riders).
    RequestRide(Box<RideRequest>),
    /// Agree to a ride that waits for an answer (drivers, mode `ask`), or to the final fare while the driver
    /// has sent only one bill (riders).
    Accept(RideId),
    /// Agree to a final fare (riders). Only this total counts, since the driver may have sent
    /// another bill after the user saw it.
    AcceptFare(RideId, Amount),
    /// Do not agree to a ride that waits for an answer, or to a final fare.
    Decline(RideId),
    /// Propose another fare, minor units (drivers, mode `ask`).
    Counter(RideId, Amount),
    /// End a ride before boarding, or stop a search.
    Cancel(RideId),
    /// The driver sets out; with the time it will take.
    EnRoute(RideId, Duration),
    /// The driver is at the pickup.
    Arrive(RideId),
    /// The driver has the boarding code (six digits) or the secret (26 characters).
    Board(RideId, String),
    /// The ride is over.
    Complete(RideId, Completion),
    /// End a ride after boarding without the other side's signature (P6.18, P7.17).
    EndAlone(RideId),
    /// The other side did not come (P9.6).
    NoShow(RideId),
    /// Dispute a ride, during it or afterwards. The other side sees the text, and the receipt keeps
    /// it (P8.14).
    Dispute(RideId, Text<256>),
    /// Rate the other side, one to five stars (P8.12).
    Rate(RideId, u8, Text<140>),
    /// Withdraw offers and take no new business: the process is about to end.
    Shutdown,
}

/// The figures of a finished ride. Missing ones come from the request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Completion {
    /// Metres driven.
    pub dist_m: Option<u32>,
    /// Time driven.
    pub ride_time: Option<Duration>,
    /// Tolls and agreed additions, minor units; need the rider's consent.
    pub extra: Option<Amount>,
    /// What the driver takes off the fare, minor units.
    pub discount: Option<Amount>,
}

/// The answer to a command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Answer {
    /// The command was carried out.
    Done,
    /// This ride was begun or changed.
    Ride(RideId),
}

/// Why a command was refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CommandError {
    /// There is no such ride.
    #[error("no ride {0} on this node")]
    UnknownRide(RideId),
    /// The ride is in a state in which this cannot be done.
    #[error("the ride is {}: {}", plain(*state), hurdle(*state, allowed))]
    WrongState {
        /// The ride.
        ride: RideId,
        /// The ride's current state.
        state: RideState,
        /// The states that allow the command.
        allowed: Vec<RideState>,
    },
    /// The command belongs to the other kind of node.
    #[error("{0}")]
    WrongRole(&'static str),
    /// A live ride or search stands in the way (P3.4).
    #[error("another ride is under way: finish or cancel it first")]
    Busy(RideId),
    /// A value is not acceptable.
    #[error("{what} {value}: expected {expected}")]
    BadValue {
        /// The field.
        what: &'static str,
        /// The value that was given.
        value: String,
        /// The values that are allowed.
        expected: &'static str,
    },
    /// The rider cannot agree to a bill like this: the receipt would be invalid.
    #[error("{0}: decline it, and the driver can correct it")]
    Bill(BillObjection),
    /// The boarding code is wrong or can no longer be tried, or another step is refused; the text says why.
    #[error("{0}")]
    Boarding(&'static str),
    /// The command comes too early, by this number of seconds (P9.6).
    #[error("too early: possible in {0} s")]
    TooEarly(u64),
    /// The store is unavailable, so the node signs nothing binding.
    #[error("the store is unavailable: nothing is signed until it works again")]
    StoreUnavailable,
    /// The signing key was found in use elsewhere (P11.9).
    #[error("this home was copied or rolled back: its key signs nothing any more")]
    Cloned,
    /// The node is about to end.
    #[error("the node is shutting down")]
    ShuttingDown,
}

fn plain(state: RideState) -> String {
    state.name().replace('_', " ")
}

/// What stands in the way of a command.
fn hurdle(state: RideState, allowed: &[RideState]) -> String {
    if allowed.contains(&state) {
        return "another step comes before this one".to_owned();
    }
    let states: Vec<String> = allowed.iter().map(|state| plain(*state)).collect();
    format!("this can only be done when it is {}", states.join(" or "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_never_asks_for_the_state_that_it_has() {
        let ride = "01J00000000000000000000000".parse().unwrap();
        let refused = |state, allowed: &[RideState]| {
            CommandError::WrongState { ride, state, allowed: allowed.to_vec() }.to_string()
        };
        let text = refused(RideState::EnRoute, &[RideState::Arrived, RideState::InProgress]);
        assert!(
            text.ends_with("is en route: this can only be done when it is arrived or in progress"),
            "{text}"
        );
        let text = refused(RideState::InProgress, &[RideState::InProgress]);
        assert!(text.ends_with("is in progress: another step comes before this one"), "{text}");
    }
}
