//! HTTPS to the office of a co-op, and to the sites of relays.

use std::error::Error as _;
use std::time::Duration;

use futures::future::BoxFuture;
use hailmesh_account::{HttpAnswer, OfficeTransport};
use hailmesh_coop::ANSWER_BYTES_MAX;
use hailmesh_site::LocalSite;

/// How long a connection may take to open, or stay silent.
const IDLE_TIMEOUT: Duration = Duration::from_secs(20);

/// Trusts the root certificates of the system, or those that `SSL_CERT_FILE` names.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OfficeClient;

impl OfficeClient {
    /// The head of an answer.
    pub(crate) async fn send(url: &str, body: Option<String>) -> Result<reqwest::Response, String> {
        let builder = reqwest::Client::builder().connect_timeout(IDLE_TIMEOUT).read_timeout(IDLE_TIMEOUT);
        let builder = builder.redirect(reqwest::redirect::Policy::none());
        // Plain HTTP is for this machine only, which may have no root certificates.
        let builder = if url.starts_with("http:") { builder.no_proxy().tls_certs_only([]) } else { builder };
        let client = builder.build().map_err(cause)?;
        body.map_or_else(|| client.get(url), |body| client.post(url).body(body)).send().await.map_err(cause)
    }
}

/// The last cause of an error says most.
pub(crate) fn cause(error: reqwest::Error) -> String {
    std::iter::successors(error.source(), |error| (*error).source())
        .last()
        .map_or_else(|| error.to_string(), ToString::to_string)
}

impl OfficeTransport for OfficeClient {
    fn call(&self, url: String, body: Option<String>) -> BoxFuture<'static, HttpAnswer> {
        Box::pin(async move {
            let (mut answer, mut bytes) = (Self::send(&url, body).await?, Vec::new());
            while let Some(piece) = answer.chunk().await.map_err(cause)? {
                bytes.extend_from_slice(&piece);
                if bytes.len() > ANSWER_BYTES_MAX {
                    return Err("its answer is too long".to_owned());
                }
            }
            Ok((answer.status().as_u16(), bytes))
        })
    }

    fn is_browser(&self) -> bool {
        false
    }
}

/// The live links of the site in this process.
#[derive(Debug)]
pub(crate) struct OwnSite(pub(crate) LocalSite);

impl OfficeTransport for OwnSite {
    fn call(&self, url: String, body: Option<String>) -> BoxFuture<'static, HttpAnswer> {
        let site = self.0.clone();
        Box::pin(async move {
            Ok((site.post(&url, body.unwrap_or_default()).await.ok_or("another site")?, Vec::new()))
        })
    }

    fn is_browser(&self) -> bool {
        false
    }
}
