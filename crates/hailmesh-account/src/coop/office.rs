//! Questions to the office of the co-op.

use std::fmt::Debug;

use futures::future::BoxFuture;
use hailmesh_coop::Refusal;
use hailmesh_coop::booking::BookingRefusal;
use hailmesh_rt::time::{Duration, timeout};
use hailmesh_types::{Message, visible};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Coop;
use crate::error::{AccountRefusal, Error};

/// How long an answer may take.
const OFFICE_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of characters that are shown of the office's words.
const DETAIL_CHARACTERS_MAX: usize = 200;

/// The status and the body of an answer, or why none came.
pub type HttpAnswer = Result<(u16, Vec<u8>), String>;

/// How a platform makes a request.
pub trait OfficeTransport: Debug + Send + Sync {
    /// `POST` with a body, `GET` without. It reads at most [`hailmesh_coop::ANSWER_BYTES_MAX`] bytes.
    fn call(&self, url: String, body: Option<String>) -> BoxFuture<'static, HttpAnswer>;

    /// Whether it is a browser, which dials other relays than a native node.
    fn is_browser(&self) -> bool;
}

/// Why a sync with the co-op has failed.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum SyncError {
    /// It is worth another try soon.
    Unreachable(String),
    /// The office has refused, or the node has refused its answer.
    Refused(Message),
    /// The node has refused its profile.
    Profile(Message),
}

impl SyncError {
    /// Its stable name.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Unreachable(_) => "unreachable",
            Self::Refused(_) => "refused",
            Self::Profile(_) => "profile",
        }
    }

    /// Its code, its arguments and its English.
    #[must_use]
    pub fn message(&self) -> Message {
        match self {
            Self::Unreachable(why) => {
                let refusal = AccountRefusal::CoopUnreachable;
                refusal.message().with_text(format!("{refusal}: {why}"))
            }
            Self::Refused(message) | Self::Profile(message) => message.clone(),
        }
    }
}

impl From<Error> for SyncError {
    fn from(error: Error) -> Self {
        Self::Refused(error.message())
    }
}

impl Coop {
    pub(crate) async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, SyncError> {
        read(self.call(path, None).await?)
    }

    pub(crate) async fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, SyncError> {
        let body = serde_json::to_string(body).map_err(|error| SyncError::Refused(Message::plain(error)))?;
        read(self.call(path, Some(body)).await?)
    }

    async fn call(&self, path: &str, body: Option<String>) -> Result<(u16, Vec<u8>), SyncError> {
        let answer = timeout(OFFICE_TIMEOUT, self.transport.call(self.profile().url + path, body)).await;
        answer.unwrap_or_else(|_| Err("no answer".to_owned())).map_err(SyncError::Unreachable)
    }
}

fn read<T: DeserializeOwned>((status, bytes): (u16, Vec<u8>)) -> Result<T, SyncError> {
    if status < 300 {
        return serde_json::from_slice(&bytes).map_err(|_| unreadable());
    }
    // Without its words it is a proxy or a portal that answers, not the office.
    let Ok(Refusal { detail, message, .. }) = serde_json::from_slice(&bytes) else {
        return Err(unreadable());
    };
    let detail: String = visible(&detail).chars().take(DETAIL_CHARACTERS_MAX).collect();
    let message = message.map_or_else(|| Message::plain(&detail), |it| it.with_text(&detail));
    // A rider must learn at once that the desk is full.
    let is_temporary = status >= 429 && message.code != BookingRefusal::Full.message().code;
    Err(if is_temporary { SyncError::Unreachable(detail) } else { SyncError::Refused(message) })
}

fn unreadable() -> SyncError {
    SyncError::Unreachable("something else answers at its address".to_owned())
}
