//! The office over HTTP: `public` for nodes, `staff` for clerks, who come in by `sign_in`; `desk` for both.

mod desk;
mod public;
mod sign_in;
mod staff;

use std::fmt::Display;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Json, Router};
use hailmesh_coop::{OfficeRefusal, Refusal};
use hailmesh_types::Message;
use serde::de::DeserializeOwned;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::timeout;

use crate::{Office, OfficeError};

/// How long a request may take to send its body, and again to wait for its turn.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);
/// Maximum number of requests without a sign-in that use the store at once, and so stand before a clerk's.
const ANONYMOUS_REQUESTS_MAX: usize = 2;

/// The routes of an office. The first of `maps` that exists is its map. Requests must carry
/// `ConnectInfo<SocketAddr>`.
pub fn routes(office: Office, maps: Vec<PathBuf>) -> Router {
    let state = RouterState::new(office, maps);
    public::routes().merge(staff::routes(&state)).with_state(state)
}

struct RouterState {
    office: Office,
    maps: Vec<PathBuf>,
    permits: Semaphore,
}

impl RouterState {
    fn new(office: Office, maps: Vec<PathBuf>) -> Arc<Self> {
        Arc::new(Self { office, maps, permits: Semaphore::new(ANONYMOUS_REQUESTS_MAX) })
    }

    async fn permit(&self) -> RouteResult<SemaphorePermit<'_>> {
        let permit = timeout(REQUEST_TIMEOUT, self.permits.acquire()).await.ok().and_then(Result::ok);
        permit.ok_or_else(|| ErrorResponse::new(StatusCode::SERVICE_UNAVAILABLE, OfficeRefusal::Busy))
    }
}

type RouteResult<T> = Result<T, ErrorResponse>;

struct ErrorResponse {
    status: StatusCode,
    message: Message,
}

impl ErrorResponse {
    fn new(status: StatusCode, message: impl Into<Message>) -> Self {
        Self { status, message: message.into() }
    }

    /// For a request that neither the staff page nor a node sends.
    fn plain(status: StatusCode, detail: impl Display) -> Self {
        Self::new(status, Message::plain(detail))
    }
}

impl From<OfficeError> for ErrorResponse {
    fn from(error: OfficeError) -> Self {
        match error {
            OfficeError::Invalid(message) => Self::new(StatusCode::UNPROCESSABLE_ENTITY, message),
            OfficeError::Unknown(message) => Self::new(StatusCode::NOT_FOUND, message),
            OfficeError::Conflict(message) => Self::new(StatusCode::CONFLICT, message),
            OfficeError::Full(message) => Self::new(StatusCode::TOO_MANY_REQUESTS, message),
            error => {
                tracing::error!(%error, "the office cannot answer");
                Self::new(StatusCode::SERVICE_UNAVAILABLE, OfficeRefusal::Failed)
            }
        }
    }
}

impl IntoResponse for ErrorResponse {
    fn into_response(self) -> Response {
        (self.status, Json(Refusal::from(self.message))).into_response()
    }
}

/// Reads JSON of any content type: a browser posts `text/plain`, which needs no preflight.
async fn read<T: DeserializeOwned>(body: Body, bytes_max: usize) -> RouteResult<T> {
    // Not 408, after which a node would give up.
    let slow = |_| {
        let message = OfficeRefusal::Busy.message().with_text("the request took too long to arrive");
        ErrorResponse::new(StatusCode::SERVICE_UNAVAILABLE, message)
    };
    let large = |_| {
        ErrorResponse::plain(
            StatusCode::PAYLOAD_TOO_LARGE,
            format!("expected a body of at most {} KiB", bytes_max >> 10),
        )
    };
    let bytes = timeout(REQUEST_TIMEOUT, to_bytes(body, bytes_max)).await.map_err(slow)?.map_err(large)?;
    serde_json::from_slice(&bytes).map_err(|error| {
        ErrorResponse::plain(StatusCode::BAD_REQUEST, format!("the body cannot be read: {error}"))
    })
}
