//! The one way into a marketplace for its user. A new command is a variant of [`Action`].

use hailmesh_types::{AgreementId, Amount, Duration, GeoPoint, Private, Text};

use crate::command::{Completion, DriverProfile, TaximeterReading};
use crate::coop::CoopCommand;
use crate::journal::RideId;
use crate::order::RideOrder;
use crate::ride::correction::Correction;
use crate::ride::notes::NoteCommand;
use crate::ride::route::RouteCommand;

/// What the local user asks of [`Marketplace::execute`](crate::Marketplace::execute).
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Action {
    /// Look for a ride, which may have stops (riders).
    Order(Box<RideOrder>),
    /// Send a note to the other side of a ride.
    Note(NoteCommand),
    /// A command about the stops or a change of a ride.
    Route(RouteCommand),
    /// A command about issuers and their members.
    Coop(CoopCommand),
    /// Whether a driver's node runs in the background, where it may be stopped without notice (P5.19).
    Background(bool),
    /// Whether a driver shows the places where its shifts began only coarsely (P14.9). At first that is
    /// [`Config::hide_start`](crate::Config::hide_start).
    HideStart(bool),
    /// Stay connected to the three best cars of a quote for a minute, so that an order is agreed sooner (P12.3). Their
    /// drivers learn no place.
    Probe(Box<RideOrder>),
    /// Sign a rider's complaint with the key of its ride (P28.6).
    #[doc(hidden)]
    SignComplaint {
        /// The ride.
        ride: RideId,
        /// What the signature covers.
        content: Vec<u8>,
    },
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
    EnRoute(RideId, Option<Duration>),
    /// The driver is at the pickup.
    Arrive(RideId),
    /// The driver has the boarding code (six digits) or the secret (26 characters).
    Board(RideId, String),
    /// The ride is over.
    Complete(RideId, Completion),
    /// The ride goes on after all: take back its bill, unless the rider has signed it (drivers; P9.12).
    WithdrawBill(RideId),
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
    /// Begin the ride on the driver's word, because the rider's node does not answer (P8.19).
    BoardUnconfirmed(RideId),
    /// End a ride whose driver does not answer, and sign its agreed fare (riders; P8.18).
    EndAsAgreed(RideId),
    /// As [`Action::Cancel`], unless that costs more than this fee (P9.5).
    CancelWithin(RideId, Amount),
    /// Say whether the passenger is in a car whose driver has not had the code (riders; P8.21). A no to the driver's word
    /// ends the ride with nothing due, also after the driver has finished it. Each answer takes the other one back.
    AnswerBoarding(RideId, bool),
    /// End a search, or leave a car if that is free, without knowing where the passenger is (riders; P8.22).
    #[doc(hidden)]
    Leave(RideId),
    /// Keep the failing car of this order's ride until a sooner one agrees (riders; P7.26).
    #[doc(hidden)]
    SeekNearerCar(RideId, Box<RideOrder>),
    /// Replace the user's preferences.
    Prefer(crate::Preferences),
    /// Take only rides toward a goal, or without one all rides again (drivers; P32.6). The journal does not hold it.
    Head(Option<crate::rules::Heading>),
    /// The receiver has no fix: offer no rides until the next [`Action::Move`] (drivers).
    LosePosition,
    /// A ride by the taximeter is over (drivers; P9.15). A later [`Action::Complete`] bills the same sum again.
    CompleteByTaximeter(RideId, TaximeterReading, Completion),
    /// Say how a ride has really ended (P35), which ends a billed one. The other side answers by [`Action::AcceptFare`] or
    /// [`Action::Decline`], which also withdraws one's own proposal.
    Correct(RideId, Correction),
    /// Take an action about one of a ride's [other cars](crate::RideDetails::other_cars): `Correct`, `AcceptFare`,
    /// `Decline` or `AnswerBoarding` (riders).
    ForCar(AgreementId, Box<Action>),
    /// Let a search replace its car by a dearer one, up to this fare, also above the order's limit (riders; P14.7). The
    /// present car stays until the other has agreed. A lower fare takes the consent back, and so does a restart.
    AllowFare(RideId, hailmesh_types::Money),
    /// Take an action whose sum the user has checked again.
    Confirmed(Box<Action>),
    /// A step by which a fleet hands a ride to another of its cars (drivers; P37).
    #[doc(hidden)]
    Handover(crate::handover::HandoverCommand),
    /// Whether the car's next positions are no secret, as at a depot, so that no shift begins there (drivers; P14.9).
    #[doc(hidden)]
    AtKnownPlace(bool),
}

impl Action {
    /// Marks the action's sum as one that the user has checked again. Otherwise the node refuses a bill, a payment, a
    /// refund or a correction of over twice the expected sum or under half of it, and a tip above the fare.
    #[must_use]
    pub fn confirmed(self) -> Self {
        Self::Confirmed(Box::new(self))
    }
}

impl From<RideOrder> for Action {
    fn from(order: RideOrder) -> Self {
        Self::Order(Box::new(order))
    }
}

impl From<NoteCommand> for Action {
    fn from(command: NoteCommand) -> Self {
        Self::Note(command)
    }
}

impl From<RouteCommand> for Action {
    fn from(command: RouteCommand) -> Self {
        Self::Route(command)
    }
}

impl From<CoopCommand> for Action {
    fn from(command: CoopCommand) -> Self {
        Self::Coop(command)
    }
}

/// The answer to an [`Action`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Response {
    /// The action was carried out.
    Done,
    /// This ride was begun or changed.
    Ride(RideId),
    /// The signature that was asked for.
    #[doc(hidden)]
    Signature([u8; 64]),
}
