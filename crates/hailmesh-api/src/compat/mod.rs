//! Superseded names that released programs use. The note of each says what replaces it.
#![expect(deprecated, missing_docs, reason = "superseded names")]

mod orders;
#[deprecated(note = "use `schemas`")]
pub mod types;

use axum::response::{IntoResponse, Response};
use hailmesh_node::market::{CommandError, RideView};
use hailmesh_node::{NodeError, Numbered};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::schemas::{self, Code, EventJson};

#[deprecated(note = "use `SavedOffer`")]
pub type KeptOffer = crate::SavedOffer;

#[cfg(not(target_family = "wasm"))]
#[deprecated(note = "use `PublicAddress`")]
pub type Outside = crate::PublicAddress;

#[cfg(not(target_family = "wasm"))]
impl crate::Server {
    #[deprecated(note = "use `sign_in_link`")]
    pub fn link(&self) -> Result<String, Problem> {
        Ok(self.sign_in_link()?)
    }
}

#[deprecated(note = "use `update_event`")]
pub fn numbered_event(numbered: &Numbered) -> EventJson {
    crate::update_event(numbered, None)
}

#[deprecated(note = "use `schemas::RideJson::new`")]
pub fn ride_json(ride: &RideView, reveal: bool) -> types::RideJson {
    schemas::RideJson::new(ride, &Default::default(), reveal).into()
}

#[deprecated(note = "use `schemas::Problem`")]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Problem {
    #[serde(rename = "type")]
    #[schema(value_type = String)]
    pub kind: Box<str>,
    #[schema(value_type = String)]
    pub title: Box<str>,
    pub status: u16,
    pub code: Code,
    pub detail: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allowed: Option<Vec<String>>,
}

impl Problem {
    pub fn new(code: Code, detail: impl Into<String>) -> Self {
        schemas::Problem::new(code, detail).into()
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        self.code.response(self)
    }
}

impl From<schemas::Problem> for Problem {
    fn from(
        schemas::Problem { kind, title, status, code, detail, state, allowed, .. }: schemas::Problem,
    ) -> Self {
        Self { kind, title, status, code, detail, state, allowed }
    }
}

impl From<NodeError> for Problem {
    fn from(error: NodeError) -> Self {
        schemas::Problem::from(error).into()
    }
}

impl From<CommandError> for Problem {
    fn from(error: CommandError) -> Self {
        schemas::Problem::from(error).into()
    }
}

impl From<CommandError> for schemas::Problem {
    fn from(error: CommandError) -> Self {
        let detail = error.to_string();
        match error {
            CommandError::UnknownRide(_) => Self::new(Code::UnknownRide, detail),
            CommandError::WrongState { state, allowed, .. } => Self {
                state: Some(state.to_string()),
                allowed: Some(allowed.iter().map(ToString::to_string).collect()),
                ..Self::new(Code::WrongState, detail)
            },
            CommandError::WrongRole(_) => Self::new(Code::WrongRole, detail),
            CommandError::Busy(_) => Self::new(Code::Busy, detail),
            CommandError::BadValue { .. } => Self::new(Code::BadValue, detail),
            CommandError::Boarding(_) | CommandError::Bill(_) => Self::new(Code::Boarding, detail),
            CommandError::TooEarly(_) => Self::new(Code::TooEarly, detail),
            CommandError::StoreUnavailable => Self::new(Code::StoreUnavailable, detail),
            CommandError::Cloned => Self::new(Code::Cloned, detail),
            CommandError::ShuttingDown => Self::new(Code::ShuttingDown, detail),
        }
    }
}
