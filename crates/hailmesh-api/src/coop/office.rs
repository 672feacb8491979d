//! Questions to the office of the co-op.

use std::fmt::Debug;

use futures::future::BoxFuture;
use hailmesh_coop::Refusal;
use hailmesh_rt::time::{Duration, timeout};
use hailmesh_types::visible;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Coop;
use crate::types::NamedJson;

/// How long an answer may take.
const PATIENCE: Duration = Duration::from_secs(10);
/// Most characters that are shown of the office's words.
const DETAIL_MAX: usize = 200;

/// The status and the body of an answer, or why none came.
pub type HttpAnswer = Result<(u16, Vec<u8>), String>;

/// How a platform makes a request.
pub trait Http: Debug + Send + Sync {
    /// `POST` with a body, `GET` without. It reads at most [`hailmesh_coop::ANSWER_BYTES_MAX`] bytes.
    fn call(&self, url: String, body: Option<String>) -> BoxFuture<'static, HttpAnswer>;

    /// Whether it is a browser, which dials other relays than a native node.
    fn is_browser(&self) -> bool;
}

/// Why a round has failed.
#[derive(Debug)]
pub(crate) enum Failure {
    /// It is worth another try soon.
    Unreachable(String),
    /// The office has refused, or the node has refused its answer.
    Refused(String),
    /// The node has refused its profile.
    Profile(String),
}

impl Failure {
    pub(super) fn json(&self) -> NamedJson {
        let (name, text) = match self {
            Self::Unreachable(why) => ("unreachable", format!("the co-op cannot be reached: {why}")),
            Self::Refused(why) => ("refused", why.clone()),
            Self::Profile(why) => ("profile", why.clone()),
        };
        NamedJson { name: name.to_owned(), text }
    }
}

impl From<crate::Problem> for Failure {
    fn from(problem: crate::Problem) -> Self {
        Self::Refused(problem.detail)
    }
}

impl Coop {
    pub(crate) async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Failure> {
        serde_json::from_slice(&self.call(path, None).await?).map_err(|_| unreadable())
    }

    pub(super) async fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, Failure> {
        let body = serde_json::to_string(body).map_err(|error| Failure::Refused(error.to_string()))?;
        serde_json::from_slice(&self.call(path, Some(body)).await?).map_err(|_| unreadable())
    }

    async fn call(&self, path: &str, body: Option<String>) -> Result<Vec<u8>, Failure> {
        let answer = timeout(PATIENCE, self.http.call(self.profile().url + path, body)).await;
        let answer = answer.unwrap_or_else(|_| Err("no answer".to_owned()));
        let (status, bytes) = answer.map_err(Failure::Unreachable)?;
        if status < 300 {
            return Ok(bytes);
        }
        // Without its words it is a proxy or a portal that answers, not the office.
        let Ok(Refusal { detail }) = serde_json::from_slice(&bytes) else { return Err(unreadable()) };
        let detail = visible(&detail).chars().take(DETAIL_MAX).collect();
        Err(if status < 429 { Failure::Refused(detail) } else { Failure::Unreachable(detail) })
    }
}

fn unreadable() -> Failure {
    Failure::Unreachable("something else answers at its address".to_owned())
}
