//! The error of every call.

use crate::node::{BoardingRefusal, NoMatch, NodeError, Refusal, RideState, StartError};

/// Why a call has failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// An option, a link or a file cannot be used.
    #[error("{0}")]
    Invalid(String),
    /// The co-op's office cannot be reached, or has refused.
    #[error("{0}")]
    Coop(String),
    /// The node cannot start.
    #[error(transparent)]
    Start(Box<StartError>),
    /// No driver agreed within the rider's patience. The answer `policy` means that a driver or its rule declined.
    #[error(
        "no car was found; peers: {}, cars heard: {}, requests sent: {}, refused by a driver or its rule: {}{}",
        .0.peers, .0.explain.heard, .0.asked, .0.answers.get("policy").unwrap_or(&0),
        .0.answers.get(NoMatch::TAXIMETER).map_or("", |_| "; a car with a taximeter needs `allow_taximeter`")
    )]
    NoCar(Box<NoMatch>),
    /// The rider's node did not take the boarding code. The ride stays open.
    #[error("{0}")]
    Boarding(BoardingRefusal),
    /// The bill has this total, above the agreed fare, or a driver's proposal with this total needs consent.
    /// [`Ride::accept_bill`](crate::Ride::accept_bill) consents.
    #[error("the bill of {0} is above the agreed fare")]
    Bill(hailmesh_types::Money),
    /// The ride has ended in this state, such as `Cancelled`, before the awaited step.
    #[error("the ride has ended: {0}")]
    Ended(RideState),
    /// The named step did not happen within [`Builder::timeout`](crate::Builder::timeout). It may still happen.
    #[error("timed out waiting for {0}")]
    Timeout(&'static str),
    /// A file of the home cannot be read or written.
    #[error("{0}")]
    Home(String),
    /// The call is not allowed in this state, or with this value.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The node has stopped, or its store does not work.
    #[error(transparent)]
    Node(NodeError),
    /// The order has failed for this reason before the awaited step. Without a reason it was cancelled.
    #[error("the order has ended: {}", .0.map_or_else(|| "it was cancelled".to_owned(), |why| why.to_string()))]
    OrderEnded(Option<crate::OrderReason>),
}

impl Error {
    pub(super) fn invalid(error: impl ToString) -> Self {
        Self::Invalid(error.to_string())
    }

    pub(super) fn coop(error: impl ToString) -> Self {
        Self::Coop(error.to_string())
    }

    pub(super) fn start(error: impl Into<StartError>) -> Self {
        Self::Start(Box::new(error.into()))
    }

    pub(super) fn of_account(error: hailmesh_account::Error) -> Self {
        match error {
            hailmesh_account::Error::Node(error) => error.into(),
            hailmesh_account::Error::Storage(text) => Self::Home(text),
            error => Self::invalid(error),
        }
    }
}

impl From<NodeError> for Error {
    fn from(error: NodeError) -> Self {
        match error {
            NodeError::Refused(refusal) => Self::Refused(refusal),
            error => Self::Node(error),
        }
    }
}
