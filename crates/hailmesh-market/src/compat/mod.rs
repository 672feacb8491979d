//! Superseded names that released programs use. The note of each says what replaces it.
#![expect(deprecated, missing_docs, reason = "superseded names")]

pub(crate) mod in_matching;

use std::borrow::Cow;

use hailmesh_types::{Amount, Duration, GeoPoint, Private, Text, Timestamp};
use hailmesh_wire::RideState;

use self::in_command::{Answer, Command, CommandError};
use crate::codes::{Refusal, RefusalKind, Wording};
use crate::coop::CoopCommand;
use crate::matching::Explain;
use crate::{
    Action, BillObjection, Completion, DriverProfile, Marketplace, NoteCommand, Output, Quote, Repositioning,
    Response, RideId, RideRequest,
};

pub(crate) mod in_command {
    use super::*;

    #[deprecated(note = "use `RideRequest`")]
    pub type Wish = RideRequest;

    #[deprecated(note = "use `Action`")]
    #[derive(Debug, Clone, PartialEq, Eq)]
    pub enum Command {
        GoOnline(DriverProfile),
        GoOffline,
        Move(Private<GeoPoint>),
        SharePosition(bool),
        RequestRide(Box<RideRequest>),
        Accept(RideId),
        AcceptFare(RideId, Amount),
        Decline(RideId),
        Counter(RideId, Amount),
        Cancel(RideId),
        EnRoute(RideId, Option<Duration>),
        Arrive(RideId),
        Board(RideId, String),
        Complete(RideId, Completion),
        EndAlone(RideId),
        NoShow(RideId),
        Dispute(RideId, Text<256>),
        Rate(RideId, u8, Text<140>),
        Shutdown,
    }

    #[deprecated(note = "use `Response`")]
    #[derive(Debug, Clone, PartialEq, Eq)]
    pub enum Answer {
        Done,
        Ride(RideId),
    }

    #[deprecated(note = "use `codes::Refusal`")]
    #[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
    pub enum CommandError {
        #[error("no ride {0} on this node")]
        UnknownRide(RideId),
        #[error("{}", Refusal::of_state(*ride, *state, allowed.clone()))]
        WrongState { ride: RideId, state: RideState, allowed: Vec<RideState> },
        #[error("{0}")]
        WrongRole(&'static str),
        #[error("another ride is under way: finish or cancel it first")]
        Busy(RideId),
        #[error("{what} {value}: expected {expected}")]
        BadValue { what: &'static str, value: String, expected: &'static str },
        #[error("{0}: decline it, and the driver can correct it")]
        Bill(BillObjection),
        #[error("{0}")]
        Boarding(&'static str),
        #[error("too early: possible in {0} s")]
        TooEarly(u64),
        #[error("the store is unavailable: nothing is signed until it works again")]
        StoreUnavailable,
        #[error("this home was copied or rolled back: its key signs nothing any more")]
        Cloned,
        #[error("the node is shutting down")]
        ShuttingDown,
    }
}

pub(crate) mod in_coop {
    // A re-export cannot be deprecated, and a type alias would break `use Flaw::Revoked`.
    pub use crate::coop::Ineligibility as Flaw;
}

pub(crate) mod in_view {
    use super::*;

    #[deprecated(note = "use `BillObjection`")]
    pub type Doubt = BillObjection;

    #[deprecated(note = "use `Repositioning`")]
    pub type Advice = Repositioning;
}

impl Marketplace {
    #[deprecated(note = "use `execute`")]
    pub fn command(&mut self, now: Timestamp, command: Command) -> Result<Answer, CommandError> {
        Ok(self.execute(now, command)?.into())
    }

    #[deprecated(note = "use `execute`")]
    pub fn note(&mut self, now: Timestamp, command: NoteCommand) -> Result<(), CommandError> {
        Ok(self.execute(now, command).map(drop)?)
    }

    #[deprecated(note = "use `execute`")]
    pub fn coop(&mut self, now: Timestamp, command: CoopCommand) -> Result<(), CommandError> {
        Ok(self.execute(now, command).map(drop)?)
    }

    #[deprecated(note = "use `poll_effect`")]
    pub fn poll_output(&mut self) -> Option<Output> {
        self.poll_effect().map(Output::from)
    }

    #[deprecated(note = "use `quote_order`")]
    pub fn quotes(&mut self, now: Timestamp, ride_request: &RideRequest) -> (Vec<Quote>, Explain) {
        self.quote_order(now, &ride_request.clone().into())
    }

    #[deprecated(note = "always none")]
    #[must_use]
    pub fn busy_area(&self, _now: Timestamp) -> Option<Repositioning> {
        None
    }

    #[deprecated(note = "use `repositioning`")]
    #[must_use]
    pub fn advice(&self, now: Timestamp) -> Option<Repositioning> {
        self.repositioning(now)
    }
}

/// Converts between the commands and the actions that have the same names and fields.
macro_rules! same_variants {
    ($($variant:ident $(($($field:ident),*))?,)*) => {
        impl Action {
            /// This action, with a superseded command replaced by the variant that it stands for.
            #[doc(hidden)]
            #[must_use]
            pub fn flattened(self) -> Self {
                let Self::Command(command) = self else { return self };
                match command {
                    $(Command::$variant $(($($field),*))? => Self::$variant $(($($field),*))?,)*
                    Command::RequestRide(request) => Self::from(*request),
                }
            }
        }

        impl TryFrom<Action> for Command {
            type Error = ();

            fn try_from(action: Action) -> Result<Self, ()> {
                match action {
                    $(Action::$variant $(($($field),*))? => Ok(Self::$variant $(($($field),*))?),)*
                    _ => Err(()),
                }
            }
        }
    };
}

same_variants! {
    GoOnline(profile), GoOffline, Move(point), SharePosition(is_on), Accept(ride), AcceptFare(ride, total),
    Decline(ride), Counter(ride, fare), Cancel(ride), EnRoute(ride, eta), Arrive(ride), Board(ride, code),
    Complete(ride, figures), EndAlone(ride), NoShow(ride), Dispute(ride, text), Rate(ride, stars, text), Shutdown,
}

impl From<Command> for Action {
    fn from(command: Command) -> Self {
        Self::Command(command)
    }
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

impl From<Refusal> for CommandError {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::StoreUnavailable => Self::StoreUnavailable,
            Refusal::Cloned => Self::Cloned,
            Refusal::ShuttingDown => Self::ShuttingDown,
            Refusal::UnknownRide { ride } => Self::UnknownRide(ride),
            Refusal::WrongState { ride, state, allowed } | Refusal::StepMissing { ride, state, allowed } => {
                Self::WrongState { ride, state, allowed }
            }
            Refusal::Busy { ride } => Self::Busy(ride),
            Refusal::TooEarly { time_ms } => Self::TooEarly(time_ms.as_millis().div_ceil(1_000).into()),
            Refusal::BillUnacceptable { objection } => Self::Bill(objection.into()),
            other => match other.into() {
                Wording::BadValue { what, value, expected } => Self::BadValue { what, value, expected },
                Wording::Sentence(RefusalKind::WrongRole, Cow::Borrowed(english)) => Self::WrongRole(english),
                Wording::Sentence(_, Cow::Borrowed(english)) => Self::Boarding(english),
                Wording::Sentence(_, Cow::Owned(_)) => Self::Boarding("the node refuses this"),
            },
        }
    }
}
