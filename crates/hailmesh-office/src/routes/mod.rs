//! The office over HTTP: `public` for nodes, `staff` for clerks, who come in by `sign_in`.

mod public;
mod sign_in;
mod staff;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Json, Router};
use hailmesh_coop::Refusal;
use serde::de::DeserializeOwned;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::timeout;

use crate::{Office, OfficeError};

/// How long a request may take to send its body, and again to wait for its turn.
const DEADLINE: Duration = Duration::from_secs(20);
/// Most requests without a sign-in that use the store at once, and so stand before a clerk's.
const STRANGERS_MAX: usize = 2;

/// The routes of an office. The first of `maps` that exists is its map. Requests must carry
/// `ConnectInfo<SocketAddr>`.
pub fn routes(office: Office, maps: Vec<PathBuf>) -> Router {
    let desk = Arc::new(Desk { office, maps, turns: Semaphore::new(STRANGERS_MAX) });
    public::routes().merge(staff::routes(&desk)).with_state(desk)
}

struct Desk {
    office: Office,
    maps: Vec<PathBuf>,
    turns: Semaphore,
}

impl Desk {
    async fn turn(&self) -> Answer<SemaphorePermit<'_>> {
        let turn = timeout(DEADLINE, self.turns.acquire()).await.ok().and_then(Result::ok);
        turn.ok_or_else(|| Refused::new(StatusCode::SERVICE_UNAVAILABLE, "the office is busy"))
    }
}

type Answer<T> = Result<T, Refused>;

struct Refused {
    status: StatusCode,
    detail: String,
}

impl Refused {
    fn new(status: StatusCode, detail: impl Into<String>) -> Self {
        Self { status, detail: detail.into() }
    }
}

impl From<OfficeError> for Refused {
    fn from(error: OfficeError) -> Self {
        match error {
            OfficeError::Invalid(why) => Self::new(StatusCode::UNPROCESSABLE_ENTITY, why),
            OfficeError::Unknown(why) => Self::new(StatusCode::NOT_FOUND, why),
            OfficeError::Conflict(why) => Self::new(StatusCode::CONFLICT, why),
            OfficeError::Full(why) => Self::new(StatusCode::TOO_MANY_REQUESTS, why),
            error => {
                tracing::error!(%error, "the office cannot answer");
                Self::new(
                    StatusCode::SERVICE_UNAVAILABLE,
                    "the office cannot use its files; its log says why",
                )
            }
        }
    }
}

impl IntoResponse for Refused {
    fn into_response(self) -> Response {
        (self.status, Json(Refusal { detail: self.detail })).into_response()
    }
}

/// Reads JSON of any content type: a browser posts `text/plain`, which needs no preflight.
async fn read<T: DeserializeOwned>(body: Body, bytes_max: usize) -> Answer<T> {
    // Not 408, after which a node would give up.
    let slow = |_| Refused::new(StatusCode::SERVICE_UNAVAILABLE, "the request took too long to arrive");
    let large = |_| {
        Refused::new(
            StatusCode::PAYLOAD_TOO_LARGE,
            format!("expected a body of at most {} KiB", bytes_max >> 10),
        )
    };
    let bytes = timeout(DEADLINE, to_bytes(body, bytes_max)).await.map_err(slow)?.map_err(large)?;
    serde_json::from_slice(&bytes)
        .map_err(|error| Refused::new(StatusCode::BAD_REQUEST, format!("the body cannot be read: {error}")))
}
