//! The one way into a marketplace for its user. A new command is a variant of [`Action`].

use crate::command::{Answer, Command};
use crate::coop::CoopCommand;
use crate::journal::RideId;
use crate::notes::NoteCommand;
use crate::order::RideOrder;
use crate::route::RouteCommand;

/// What the local user asks of [`Marketplace::execute`](crate::Marketplace::execute).
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Action {
    /// An offer, a request, or a step of a ride.
    Command(Command),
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
    /// Ask the hidden cars of a quote how far they are, which tells their drivers the block of the pickup (P5.20).
    /// Quotes use the answers for a minute. Repeat the action while it returns [`Response::Pending`].
    Probe(Box<RideOrder>),
    /// Sign a rider's complaint with the key of its ride (P28.6).
    #[doc(hidden)]
    SignComplaint {
        /// The ride.
        ride: RideId,
        /// What the signature covers.
        content: Vec<u8>,
    },
}

impl From<Command> for Action {
    fn from(command: Command) -> Self {
        Self::Command(command)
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
    /// The action waits for other nodes, for two seconds at most.
    Pending,
}

impl From<Answer> for Response {
    fn from(answer: Answer) -> Self {
        match answer {
            Answer::Done => Self::Done,
            Answer::Ride(ride) => Self::Ride(ride),
        }
    }
}

impl From<Response> for Answer {
    fn from(response: Response) -> Self {
        match response {
            Response::Ride(ride) => Self::Ride(ride),
            _ => Self::Done,
        }
    }
}
