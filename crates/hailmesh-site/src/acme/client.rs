//! HTTPS to the authority, with a timeout for each request.

use std::error::Error as _;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, Bytes, to_bytes};
use axum::http::{HeaderMap, Request, Response, StatusCode, header};
use futures::future::BoxFuture;
use hailmesh_api::certificates;
use instant_acme::{BodyWrapper, BytesResponse, Error, HttpClient, Problem};
use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;
use parking_lot::{Mutex, MutexGuard};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// The longest `Retry-After` that is followed: no limit of Let's Encrypt lasts longer.
const RETRY_AFTER_MAX: Duration = Duration::from_hours(7 * 24);

/// Clones share their connections, and what the authority has asked for.
#[derive(Debug, Clone)]
pub(super) struct Client {
    http: reqwest::Client,
    /// That of the last answer.
    retry_after: Arc<Mutex<Duration>>,
}

impl Client {
    /// Trusts the certificates of a file, or else the public authorities.
    pub(super) fn new(root: Option<&Path>) -> Result<Self, String> {
        let http = crate::https::client(root.map(certificates).transpose()?, REQUEST_TIMEOUT)?;
        Ok(Self { http, retry_after: Arc::default() })
    }

    /// How long the authority has asked to be left alone; zero if it has not.
    pub(super) fn take_retry_after(&self) -> Duration {
        std::mem::take(&mut *self.retry_after())
    }

    fn retry_after(&self) -> MutexGuard<'_, Duration> {
        self.retry_after.lock()
    }

    async fn send(self, request: Request<BodyWrapper<Bytes>>) -> Result<BytesResponse, Error> {
        let (head, body) = request.into_parts();
        let url = head.uri.to_string();
        let failed = |why: String| Error::Other(format!("{url}: {why}").into());
        let body = to_bytes(Body::new(body), usize::MAX).await.map_err(|error| failed(error.to_string()))?;
        let request = self.http.request(head.method, &url).headers(head.headers).body(body);
        let answer = request.send().await.map_err(|error| failed(cause(&error)))?;
        let (status, headers) = (answer.status(), answer.headers().clone());
        *self.retry_after() = retry_after(&headers).unwrap_or_default().min(RETRY_AFTER_MAX);
        let body = answer.bytes().await.map_err(|error| failed(cause(&error)))?;
        if !status.is_success() {
            let problem = serde_json::from_slice::<Problem>(&body).ok();
            match problem.filter(|problem| problem.detail.is_some() || problem.r#type.is_some()) {
                // The library repeats a request whose nonce was refused.
                Some(_) if status == StatusCode::BAD_REQUEST => {}
                Some(problem) => return Err(problem.into()),
                None => return Err(failed(format!("it answers {status}"))),
            }
        }
        let (mut parts, ()) = Response::new(()).into_parts();
        (parts.status, parts.headers) = (status, headers);
        Ok(BytesResponse { parts, body: Box::new(body) })
    }
}

impl HttpClient for Client {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> BoxFuture<'static, Result<BytesResponse, Error>> {
        Box::pin(self.clone().send(request))
    }
}

/// Seconds or a date (RFC 9110).
fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get(header::RETRY_AFTER)?.to_str().ok()?.trim();
    text.parse().map(Duration::from_secs).ok().or_else(|| {
        DateTimeParser::new().parse_timestamp(text).ok()?.duration_since(Timestamp::now()).try_into().ok()
    })
}

/// The last cause of an error says most.
fn cause(error: &reqwest::Error) -> String {
    if error.is_timeout() {
        return format!("no answer within {} s", REQUEST_TIMEOUT.as_secs());
    }
    let causes = std::iter::successors(error.source(), |error| (*error).source());
    causes.last().map_or_else(|| error.to_string(), ToString::to_string)
}
