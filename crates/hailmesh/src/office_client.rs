//! The transport from a desk to the site in its own process.

use futures::future::BoxFuture;
use hailmesh_account::{HttpAnswer, OfficeTransport};
use hailmesh_site::LocalSite;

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
