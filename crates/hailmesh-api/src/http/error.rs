//! The error of every handler.

use axum::response::{IntoResponse, Response};
use hailmesh_node::market::CommandError;
use hailmesh_node::market::codes::Refusal;
use hailmesh_node::{ActionError, NodeError};
use hailmesh_types::Message;

use super::problem::{Code, Problem};
use crate::types::{Extended, MessageField};

/// A problem document, with the message that lets a client translate it.
#[derive(Debug)]
pub(crate) struct ApiError {
    pub(crate) problem: Problem,
    message: Option<Box<Message>>,
}

impl ApiError {
    /// For what only operators and programmers meet.
    pub(crate) fn new(code: Code, detail: impl Into<String>) -> Self {
        Problem::new(code, detail).into()
    }

    /// For what a person can meet.
    pub(crate) fn with_message(code: Code, message: impl Into<Message>) -> Self {
        let message = message.into();
        let problem = Problem::new(code, &message.text);
        Self { problem, message: (message.code != Message::OTHER).then(|| Box::new(message)) }
    }

    /// A note or a change that cannot be sent is a matter of the ride's state.
    pub(crate) fn of_note(error: impl Into<Self>) -> Self {
        let error = error.into();
        if error.problem.code == Code::Boarding { error.into_kind(Code::WrongState) } else { error }
    }

    /// The same words as another kind of problem.
    pub(crate) fn into_kind(self, code: Code) -> Self {
        Self { problem: Problem::new(code, self.problem.detail), ..self }
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let message = MessageField::of(self.message.map(|message| *message));
        self.problem.code.response(Extended(self.problem, message))
    }
}

impl From<Problem> for ApiError {
    fn from(problem: Problem) -> Self {
        Self { problem, message: None }
    }
}

impl From<Refusal> for ApiError {
    fn from(refusal: Refusal) -> Self {
        Self { message: Some(Box::new(refusal.message())), problem: CommandError::from(refusal).into() }
    }
}

impl From<ActionError> for ApiError {
    fn from(error: ActionError) -> Self {
        match error {
            ActionError::Refused(refusal) => refusal.into(),
            other => NodeError::from(other).into(),
        }
    }
}

impl From<NodeError> for ApiError {
    fn from(error: NodeError) -> Self {
        match error {
            // What a reading can fail with.
            NodeError::Command(CommandError::UnknownRide(ride)) => Refusal::UnknownRide { ride }.into(),
            NodeError::Command(CommandError::WrongState { ride, state, allowed }) => {
                Refusal::of_state(ride, state, allowed).into()
            }
            other => Problem::from(other).into(),
        }
    }
}
